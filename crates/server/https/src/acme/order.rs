//! Orders one certificate: proves control of the host, and sends the certificate request.

use super::failure::{OrderError, problem_type};
use crate::resolver::Resolver;
use instant_acme::{
    Account, AuthorizationStatus, CertificateIdentifier, ChallengeType, Error, Identifier, NewOrder, Order,
    OrderStatus, RetryPolicy,
};
use outvote_node::HttpsHost;
use rcgen::{CertificateParams, CustomExtension, DistinguishedName, KeyPair};
use rustls::crypto::aws_lc_rs::sign::any_ecdsa_type;
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::sign::CertifiedKey;
use std::time::Duration;

/// The only profile in which Let's Encrypt issues certificates for IP addresses.
const IP_PROFILE: &str = "shortlived";
/// How the order is polled while the authority validates the host or signs the certificate.
const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.5).timeout(Duration::from_secs(120));

/// Orders a certificate, and returns its new private key followed by its chain, in PEM format.
/// Naming the certificate that it `replaces` exempts the order from most rate limits.
pub(super) async fn order(
    account: &Account,
    host: &HttpsHost,
    replaces: Option<CertificateIdentifier<'_>>,
    resolver: &Resolver,
) -> Result<String, OrderError> {
    let mut order = create(account, host, replaces).await?;
    let validated = validate(&mut order, host, resolver).await;
    resolver.set_challenge(None);
    validated?;
    let key = KeyPair::generate().map_err(other)?;
    order.finalize_csr(parameters(host)?.serialize_request(&key).map_err(other)?.der()).await?;
    Ok(key.serialize_pem() + &order.poll_certificate(&POLLING).await?)
}

async fn create(
    account: &Account,
    host: &HttpsHost,
    replaces: Option<CertificateIdentifier<'_>>,
) -> Result<Order, Error> {
    let identifiers = [host.ip().map_or_else(|| Identifier::Dns(host.name().into()), Identifier::Ip)];
    let needs_profile = host.ip().is_some() && account.profiles().any(|profile| profile.name == IP_PROFILE);
    let request = || {
        let request = NewOrder::new(&identifiers);
        if needs_profile { request.profile(IP_PROFILE) } else { request }
    };
    if let Some(replaces) = replaces {
        match account.new_order(&request().replaces(replaces)).await {
            // The old certificate may be unknown there, or an earlier order may have named it.
            Err(error) if problem_type(&error) != Some("rateLimited") => {
                tracing::debug!(%error, "the authority refused a replacement, so a new certificate is ordered");
            }
            result => return result,
        }
    }
    account.new_order(&request()).await
}

/// Answers the order's challenge, and waits until the authority has verified it.
async fn validate(order: &mut Order, host: &HttpsHost, resolver: &Resolver) -> Result<(), OrderError> {
    // An order for one host has one authorization, which may still be valid from an earlier order.
    if let Some(mut authorization) = order.authorizations().next().await.transpose()?
        && authorization.status == AuthorizationStatus::Pending
    {
        let challenge = authorization.challenge(ChallengeType::TlsAlpn01);
        let mut challenge = challenge.ok_or(Error::Unsupported("the TLS-ALPN-01 challenge"))?;
        resolver.set_challenge(Some(challenge_certificate(
            host,
            challenge.key_authorization().digest().as_ref(),
        )?));
        challenge.set_ready().await?;
    }
    let error = match order.poll_ready(&POLLING).await {
        Ok(OrderStatus::Ready) => return Ok(()),
        Ok(_) => Error::Other("the authority marked the order as invalid".into()),
        Err(error) => error,
    };
    // The challenge has the more precise reason.
    if let Some(Ok(mut authorization)) = order.authorizations().next().await
        && let Ok(state) = authorization.refresh().await
        && let Some(problem) = state.challenges.iter().find_map(|challenge| challenge.error.clone())
    {
        return Err(OrderError { error: problem.into(), is_validation: true });
    }
    Err(error.into())
}

/// Builds the self-signed certificate that contains the digest of the key authorization.
fn challenge_certificate(host: &HttpsHost, digest: &[u8]) -> Result<CertifiedKey, Error> {
    let mut parameters = parameters(host)?;
    let key = KeyPair::generate().map_err(other)?;
    parameters.custom_extensions.push(CustomExtension::new_acme_identifier(digest));
    // An X.509 issuer must not be empty.
    parameters.distinguished_name = CertificateParams::default().distinguished_name;
    let certificate = parameters.self_signed(&key).map_err(other)?;
    let key = any_ecdsa_type(&PrivatePkcs8KeyDer::from(key.serialize_der()).into()).map_err(other)?;
    Ok(CertifiedKey::new(vec![certificate.der().clone()], key))
}

fn parameters(host: &HttpsHost) -> Result<CertificateParams, Error> {
    let mut parameters = CertificateParams::new([host.name().to_owned()]).map_err(other)?;
    parameters.distinguished_name = DistinguishedName::new();
    Ok(parameters)
}

fn other(error: impl std::error::Error + Send + Sync + 'static) -> Error {
    Error::Other(Box::new(error))
}
