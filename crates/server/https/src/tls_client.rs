//! Outgoing TLS connections, to an ACME authority, this replica's own address or a server that the
//! application calls.

use crate::certificate;
use crate::error::Error;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::ServerName;
use rustls::version::{TLS12, TLS13};
use rustls::{ClientConfig, ConfigBuilder, RootCertStore, WantsVerifier};
use rustls_platform_verifier::BuilderVerifierExt as _;
use std::io;
use std::path::Path;
use std::sync::Arc;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

pub(crate) fn builder() -> Result<ConfigBuilder<ClientConfig, WantsVerifier>, Error> {
    let builder = ClientConfig::builder_with_provider(default_provider().into());
    // Some services offer only TLS 1.2. Naming it makes a build without that feature fail.
    builder.with_protocol_versions(&[&TLS13, &TLS12]).map_err(|error| Error::Tls(error.to_string()))
}

/// Builds settings that trust the certificates in the file `root`, or else the operating system's.
///
/// # Errors
/// Fails if there are no usable certificates.
pub fn trusting(root: Option<&Path>) -> Result<Arc<ClientConfig>, Error> {
    let Some(path) = root else {
        let builder = builder()?.with_platform_verifier().map_err(|error| {
            Error::Tls(format!(
                "this system has no root certificates ({error}). Install the package ca-certificates, or \
                 name a PEM file with --acme-root or SSL_CERT_FILE"
            ))
        })?;
        return Ok(Arc::new(builder.with_no_client_auth()));
    };
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificate::parse_chain(path, &certificate::read(path)?)?);
    if roots.is_empty() {
        return Err(Error::file(path, "its certificates are damaged. Replace the file"));
    }
    Ok(Arc::new(builder()?.with_root_certificates(roots).with_no_client_auth()))
}

/// Performs the handshake with the server `host`, which is a DNS name or an IP address.
///
/// # Errors
/// Fails if the connection breaks or the server's certificate is not valid for `host`.
pub async fn handshake(
    config: Arc<ClientConfig>,
    host: &str,
    stream: TcpStream,
) -> io::Result<TlsStream<TcpStream>> {
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    TlsConnector::from(config).connect(name, stream).await
}
