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

#[cfg(test)]
mod tests {
    use super::first_to_answer;
    use std::net::SocketAddr;
    use std::pin::pin;
    use std::time::Duration;
    use tokio::net::{TcpListener, TcpSocket, TcpStream};
    use tokio::time::timeout;

    const PATIENCE: Duration = Duration::from_secs(6);

    /// Like `timeout`, but counts short steps, so that a pause of the whole machine does not use up
    /// `time`.
    async fn within<T>(time: Duration, future: impl Future<Output = T>) -> Option<T> {
        let mut future = pin!(future);
        let step = Duration::from_millis(10);
        for _ in 0..time.as_millis() / step.as_millis() {
            if let Ok(output) = timeout(step, future.as_mut()).await {
                return Some(output);
            }
        }
        None
    }

    /// Returns a listener whose backlog is full, so that further connection attempts hang.
    async fn silent() -> (TcpListener, Vec<TcpStream>) {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(SocketAddr::from(([127, 0, 0, 1], 0))).unwrap();
        let listener = socket.listen(0).unwrap();
        let address = listener.local_addr().unwrap();
        let mut waiting = Vec::new();
        while let Ok(connected) = timeout(Duration::from_millis(500), TcpStream::connect(address)).await {
            waiting.push(connected.unwrap());
        }
        (listener, waiting)
    }

    // A machine may have two addresses, and its firewall may allow only one.
    #[tokio::test]
    #[ignore = "slow"]
    async fn a_silent_address_leaves_time_to_try_the_hosts_next_address() {
        let (silent, waiting) = silent().await;
        let answers = TcpListener::bind("127.0.0.1:0").await.unwrap();
        // However many of them are silent.
        let mut found = vec![silent.local_addr().unwrap(); 5];
        found.push(answers.local_addr().unwrap());
        let reached = within(PATIENCE, first_to_answer(&found, PATIENCE)).await.unwrap().unwrap();
        assert_eq!(reached.peer_addr().unwrap(), found[5]);
        drop(waiting);
    }
}
