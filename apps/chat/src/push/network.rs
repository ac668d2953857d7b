//! Name resolution and connections, behind a trait so that tests of the address checks cannot
//! contact anything.

use outvote_operator::unstable::web::outgoing::TlsClient;
use std::io;
use std::net::{IpAddr, SocketAddr};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, lookup_host};

/// An open connection.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// The sender's only access to the network.
pub trait Network: Send + Sync {
    /// Returns the addresses of a host.
    fn resolve(&self, host: &str) -> impl Future<Output = io::Result<Vec<IpAddr>>> + Send;

    /// Connects to exactly this address. If `tls_name` is given, the server must present a
    /// certificate for it.
    fn connect(
        &self,
        address: SocketAddr,
        tls_name: Option<&str>,
    ) -> impl Future<Output = io::Result<Box<dyn Stream>>> + Send;
}

/// The operating system's resolver, sockets and root certificates.
#[derive(Debug, Default)]
pub struct SystemNetwork {
    tls: TlsClient,
}

impl Network for SystemNetwork {
    async fn resolve(&self, host: &str) -> io::Result<Vec<IpAddr>> {
        Ok(lookup_host((host, 0)).await?.map(|address| address.ip()).collect())
    }

    async fn connect(&self, address: SocketAddr, tls_name: Option<&str>) -> io::Result<Box<dyn Stream>> {
        let stream = TcpStream::connect(address).await?;
        let Some(name) = tls_name else { return Ok(Box::new(stream)) };
        Ok(Box::new(self.tls.connect(name, stream).await?))
    }
}
