//! Connects to a host name that resolves to several addresses.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::time::timeout;

/// Tries the addresses in order, and returns the first connection that succeeds.
///
/// Each address gets only a share of `within`, because a firewall may silently drop all IPv4 or all
/// IPv6 traffic. The caller must apply a timeout for the last address.
///
/// # Errors
/// Returns the last address's error if none could be reached.
pub(crate) async fn first_to_answer(found: &[SocketAddr], within: Duration) -> io::Result<TcpStream> {
    let nowhere = || io::Error::new(ErrorKind::InvalidInput, "the host name did not resolve to any address");
    let (last, others) = found.split_last().ok_or_else(nowhere)?;
    // Reserve one share of the time for each address, and one for the handshake.
    let parts = u32::try_from(found.len()).unwrap_or(u32::MAX).saturating_add(1);
    for address in others {
        if let Ok(Ok(socket)) = timeout(within / parts, TcpStream::connect(*address)).await {
            return Ok(socket);
        }
    }
    TcpStream::connect(*last).await
}
