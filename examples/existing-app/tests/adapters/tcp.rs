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
    /// The address of each replica, by its link key.
    pub(crate) addresses: HashMap<PublicKey, SocketAddr>,
    pub(crate) incoming: Mutex<mpsc::Receiver<TcpStream>>,
}

impl Transport for TcpTransport {
    type Stream = TcpStream;

    async fn open(&self, replica: PublicKey) -> io::Result<TcpStream> {
        let address = self.addresses.get(&replica).ok_or(io::Error::other("unknown link key"))?;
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
