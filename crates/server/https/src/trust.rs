//! Checks whether clients can verify a certificate chain, using this system's root certificates.

use crate::certificate::Certificate;
use crate::diagnosis::Check;
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::UnixTime;
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, RootCertStore};

const INCOMPLETE: &str = "use the file with the whole chain, which is often called fullchain.pem, or append the \
    authority's intermediate certificates. A self-signed certificate, or one from a private or staging \
    authority, works only on devices that trust its root. To check such a chain, name the root's file in \
    SSL_CERT_FILE";
const OUTDATED: &str = "download the current chain from the authority. The server's own certificate must be \
    issued for TLS servers, and must not be an authority's or a self-signed certificate";

/// Verifies the chain of a certificate whose own validity period has already been checked.
pub(crate) fn check(certificate: &Certificate) -> Check {
    let result = |ok, message: &str, fix: &str| Check {
        subject: "HTTPS chain",
        ok,
        message: message.into(),
        fix: fix.into(),
    };
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    if roots.is_empty() {
        let fix = "install the package ca-certificates, or name a PEM file in SSL_CERT_FILE";
        return result(true, "not checked, because this system has no root certificates", fix);
    }
    match verify(certificate, &roots) {
        Ok(()) => result(true, "it leads to a root certificate that this system trusts", ""),
        Err(rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer)) => result(
            false,
            "clients cannot verify the certificate, because its chain does not lead to a root that this \
             system trusts",
            INCOMPLETE,
        ),
        Err(error) => result(false, &format!("clients reject the certificate's chain ({error})"), OUTDATED),
    }
}

fn verify(certificate: &Certificate, roots: &RootCertStore) -> Result<(), rustls::Error> {
    let (own, intermediates) =
        certificate.key.cert.split_first().ok_or(rustls::Error::NoCertificatesPresented)?;
    let algorithms = default_provider().signature_verification_algorithms.all;
    let own = ParsedCertificate::try_from(own)?;
    verify_server_cert_signed_by_trust_anchor(&own, roots, intermediates, UnixTime::now(), algorithms)
}
