//! Checks that the public HTTPS address leads to this replica, by connecting to it.

use crate::certificate::Certificate;
use crate::diagnosis::Check;
use crate::error::Error;
use crate::http_exchange::exchange;
use crate::tls_client;
use bytes::Bytes;
use http_body_util::Empty;
use hyper::Request;
use outvote_node::{HttpsConfig, HttpsHost, Status};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, SignatureScheme};
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpStream, lookup_host};
use tokio_rustls::client::TlsStream;

/// The time limit for each of the DNS lookup, the connection and the handshake.
const STEP_TIMEOUT: Duration = Duration::from_secs(5);
/// The number of a host's addresses that are tried.
const ADDRESSES_MAX: usize = 4;

/// Connects to the replica's own HTTPS port, which works even where the public address cannot be
/// reached from inside. Returns a failed check unless the port presents the certificate `own`.
pub(crate) async fn check_listener(config: &HttpsConfig, own: &Certificate) -> Option<Check> {
    let mut address = config.listen.unwrap_or((Ipv4Addr::UNSPECIFIED, config.host.port()).into());
    if address.ip().is_unspecified() {
        address.set_ip(Ipv4Addr::LOCALHOST.into());
    }
    let tls = pinned(own).ok()?;
    let connect =
        async { tls_client::handshake(tls, config.host.name(), TcpStream::connect(address).await?).await };
    let error = within_time(connect).await.err()?;
    Some(Check {
        subject: "HTTPS address",
        ok: false,
        message: format!("the running replica does not serve this certificate at {address} ({error})"),
        fix: "read the replica's log, and check that its user may read the certificate and the key. If you \
              changed the HTTPS settings, restart the replica"
            .into(),
    })
}

/// Requests the status report from `host`, and expects the certificate `own`. Behind a proxy, where
/// `own` is `None`, it expects any certificate that this system trusts.
pub(crate) async fn check(host: &HttpsHost, own: Option<&Certificate>) -> Check {
    let result = |ok, message, fix| Check { subject: "HTTPS address", ok, message, fix };
    let name = host.name();
    let url = host.url();
    let addresses: Vec<SocketAddr> = match within_time(lookup_host((name, host.port()))).await {
        Ok(addresses) => addresses.take(ADDRESSES_MAX).collect(),
        Err(error) => {
            let fix = format!("create an A or AAAA record for {name} with this machine's public address");
            return result(false, format!("cannot find {name} in DNS: {error}"), fix);
        }
    };
    let config = match own.map_or_else(|| tls_client::trusting(None), pinned) {
        Ok(config) => config,
        Err(error) => {
            return result(true, format!("not checked: {error}"), format!("open {url} in a browser"));
        }
    };
    let mut is_reached = false;
    let mut failures = Vec::new();
    for address in addresses {
        let stream = match within_time(TcpStream::connect(address)).await {
            Ok(stream) => stream,
            Err(error) => {
                failures.push(format!("{address}: {error}"));
                continue;
            }
        };
        match (within_time(tls_client::handshake(Arc::clone(&config), name, stream)).await, own) {
            (Ok(stream), _) => match request_status(stream, &url).await {
                Ok(()) => is_reached = true,
                Err(error) if own.is_some() => {
                    let message =
                        format!("{url} presents this replica's certificate, but a request fails: {error}");
                    return result(false, message, "read the log of the replica, and of any tunnel".into());
                }
                Err(error) => {
                    let message = format!("the proxy at {address} does not lead to a replica: {error}");
                    let fix = "let the proxy forward this host to the address in network.http".into();
                    return result(false, message, fix);
                }
            },
            (Err(_), Some(_)) => {
                let message =
                    format!("{url} leads to {address}, which does not present this replica's certificate");
                let fix = format!(
                    "point {name} and its port to this machine. A tunnel must forward raw TCP to the address \
                     in --https-listen"
                );
                return result(false, message, fix);
            }
            (Err(error), None) => {
                let message = format!(
                    "the proxy at {address} has no certificate for {name} that this system trusts: {error}"
                );
                return result(
                    false,
                    message,
                    "check the proxy's certificate, and that it allows TLS 1.3".into(),
                );
            }
        }
    }
    if is_reached {
        let server =
            if own.is_some() { "this replica" } else { "a replica behind a proxy with a valid certificate" };
        return result(true, format!("{url} leads to {server}"), String::new());
    }
    // Many routers do not forward connections from their own network, so this is not a failure.
    let fix = format!(
        "open {url} on a phone without Wi-Fi. If that fails too, check that {name} points to this machine, and \
         that your router and firewall let TCP port {} through",
        host.port()
    );
    result(true, format!("cannot connect to {url} from this machine ({})", failures.join("; ")), fix)
}

/// Requests the status report, which a proxy's own pages cannot be mistaken for.
async fn request_status(stream: TlsStream<TcpStream>, url: &str) -> io::Result<()> {
    let url = format!("{}/status", url.trim_end_matches('/'));
    let request = Request::get(&url).body(Empty::<Bytes>::new()).map_err(io::Error::other)?;
    let response = within_time(async { exchange(stream, request).await.map_err(io::Error::other) }).await?;
    let status = Status::from_json(String::from_utf8_lossy(response.body())).unwrap_or_default();
    // A private application, or a proxy that asks for a password, may hide the report.
    if !status.replicas.is_empty() || matches!(response.status().as_u16(), 401 | 403) {
        return Ok(());
    }
    Err(io::Error::other(format!("{url} returns {} without a status report", response.status())))
}

async fn within_time<T>(step: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    tokio::time::timeout(STEP_TIMEOUT, step).await.unwrap_or_else(|_| Err(ErrorKind::TimedOut.into()))
}

/// Builds settings that accept only a server that holds the key of exactly this certificate.
fn pinned(own: &Certificate) -> Result<Arc<ClientConfig>, Error> {
    let algorithms = default_provider().signature_verification_algorithms;
    let verifier = Arc::new(Pinned { chain: own.key.cert.clone(), algorithms });
    Ok(Arc::new(
        tls_client::builder()?.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth(),
    ))
}

#[derive(Debug)]
struct Pinned {
    chain: Vec<CertificateDer<'static>>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Pinned {
    fn verify_server_cert(
        &self,
        presented: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        if self.chain.first() == Some(presented) {
            Ok(ServerCertVerified::assertion())
        } else {
            Err(CertificateError::ApplicationVerificationFailure.into())
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
