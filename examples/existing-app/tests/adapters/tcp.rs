//! Carries Outvote's streams over the TCP port of the app's own protocol.

use outvote::{PublicKey, transport::Transport};
use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::sync::{Mutex, mpsc};

/// The first byte of a connection that belongs to Outvote.
pub(crate) const MARKER: u8 = 0xFF;

pub(crate) struct TcpTransport {
    /// Each friend's address, by the key of her `Peer`, or by the link key of her `Node`.
    pub(crate) addresses: HashMap<PublicKey, SocketAddr>,
    pub(crate) incoming: Mutex<mpsc::Receiver<TcpStream>>,
}

impl Transport for TcpTransport {
    type Stream = TcpStream;

    async fn open(&self, friend: PublicKey) -> io::Result<TcpStream> {
        let address = self.addresses.get(&friend).ok_or(io::Error::other("no address for this key"))?;
        let mut stream = TcpStream::connect(address).await?;
        // Without this, the system can hold back each vote for tens of milliseconds.
        stream.set_nodelay(true)?;
        stream.write_u8(MARKER).await?;
        Ok(stream)
    }

    async fn accept(&self) -> io::Result<(TcpStream, Option<PublicKey>)> {
        let stream = self.incoming.lock().await.recv().await.ok_or(io::ErrorKind::NotConnected)?;
        stream.set_nodelay(true)?;
        Ok((stream, None))
    }
}
