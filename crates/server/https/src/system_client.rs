//! TLS connections to public servers, for an application's own requests.

use crate::tls_client::{handshake, trusting};
use rustls::ClientConfig;
use std::io;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::OnceCell;

/// Secures connections that the caller has opened, and trusts the operating system's root
/// certificates.
#[derive(Debug, Default)]
pub struct TlsClient {
    /// Loaded on first use, because many replicas never call another server.
    config: OnceCell<Arc<ClientConfig>>,
}

impl TlsClient {
    /// Performs the handshake with the server `host`, which is a DNS name or an IP address.
    ///
    /// # Errors
    /// Fails if the system has no root certificates, if the connection breaks, or if the server's
    /// certificate is not valid for `host`.
    pub async fn connect(
        &self,
        host: &str,
        stream: TcpStream,
    ) -> io::Result<impl AsyncRead + AsyncWrite + Send + Unpin + use<>> {
        let config = self.config.get_or_try_init(load_roots).await?;
        handshake(Arc::clone(config), host, stream).await
    }
}

async fn load_roots() -> io::Result<Arc<ClientConfig>> {
    let loaded = tokio::task::spawn_blocking(|| trusting(None).ok()).await?;
    loaded.ok_or_else(|| io::Error::other("the replica has no root certificates: install ca-certificates"))
}
