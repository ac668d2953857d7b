//! Raw connections for attackers, each attacker using its own source address.

use super::Targets;
use outvote_transport::{FrameReader, FrameWriter, Limits, connect_client_over};
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::net::{TcpSocket, TcpStream};
use tokio::task::{AbortHandle, JoinSet};

/// A writable connection. Incoming data is read and discarded until this value is dropped.
pub(super) struct Link {
    pub(super) writer: FrameWriter,
    reading: AbortHandle,
}

impl Drop for Link {
    fn drop(&mut self) {
        self.reading.abort();
    }
}

impl Targets {
    /// Opens a plain TCP connection for attacker `number`.
    pub(super) async fn tcp(&self, number: usize, address: SocketAddr) -> Option<TcpStream> {
        let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }.ok()?;
        if let Some(own) = self.own_address(number) {
            // If the address is unavailable, the default one will do.
            let _ = socket.bind(SocketAddr::new(own, 0));
        }
        let stream = socket.connect(address).await.ok();
        Self::count(if stream.is_some() { &self.counts.connections } else { &self.counts.cut_off });
        stream
    }

    /// Connects to a replica and completes the handshake.
    pub(super) async fn connect(&self, number: usize, replica: usize) -> Option<(FrameReader, FrameWriter)> {
        let address = *self.links.get(replica)?;
        let key = self.file.committee.members.get(replica)?.link_key;
        let stream = self.tcp(number, address).await?;
        let connected = connect_client_over(stream, &address.to_string(), key, &Limits::default()).await;
        if connected.is_err() {
            Self::count(&self.counts.cut_off);
        }
        connected.ok()
    }

    /// Connects to a replica, and spawns a task that discards its messages.
    pub(super) async fn link(&self, number: usize, replica: usize) -> Option<Link> {
        let (mut reader, writer) = self.connect(number, replica).await?;
        let reading = tokio::spawn(async move { while let Ok(Some(_)) = reader.next().await {} });
        Some(Link { writer, reading: reading.abort_handle() })
    }

    /// Sends frames, connecting first if necessary. Returns false on failure.
    pub(super) async fn send(
        &self,
        link: &mut Option<Link>,
        number: usize,
        replica: usize,
        frames: &[Arc<[u8]>],
    ) -> bool {
        if link.is_none() {
            *link = self.link(number, replica).await;
        }
        let Some(open) = link else { return false };
        if open.writer.send(frames).await.is_err() {
            Self::count(&self.counts.cut_off);
            *link = None;
            return false;
        }
        frames.iter().for_each(|_| self.sent());
        true
    }
}

/// Runs one attacker for each number; all end when this is dropped.
pub(super) async fn crowd<F: Future<Output = ()> + Send + 'static>(
    targets: &Arc<Targets>,
    count: usize,
    attacker: impl Fn(Arc<Targets>, usize) -> F,
) {
    let mut attackers = JoinSet::new();
    for number in 0..count {
        attackers.spawn(attacker(Arc::clone(targets), number));
    }
    while attackers.join_next().await.is_some() {}
}
