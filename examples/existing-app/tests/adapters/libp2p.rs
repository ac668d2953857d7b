//! Carries Outvote's streams over a libp2p swarm. A replica's link key is its peer's Ed25519 key.

use futures_util::StreamExt as _;
use libp2p_identity::{PeerId, ed25519};
use libp2p_stream::{AlreadyRegistered, Control, IncomingStreams};
use libp2p_swarm::{Stream, StreamProtocol};
use outvote::{PublicKey, transport::Transport};
use std::io;
use tokio::sync::Mutex;
use tokio_util::compat::{Compat, FuturesAsyncReadCompatExt as _};

const PROTOCOL: StreamProtocol = StreamProtocol::new("/messenger/outvote/1");

pub(crate) struct Libp2pTransport {
    control: Control,
    incoming: Mutex<IncomingStreams>,
}

impl Libp2pTransport {
    /// Get `control` from the `libp2p_stream::Behaviour` in your swarm.
    pub(crate) fn new(mut control: Control) -> Result<Self, AlreadyRegistered> {
        Ok(Self { incoming: Mutex::new(control.accept(PROTOCOL)?), control })
    }
}

impl Transport for Libp2pTransport {
    type Stream = Compat<Stream>;

    async fn open(&self, replica: PublicKey) -> io::Result<Self::Stream> {
        let key = ed25519::PublicKey::try_from_bytes(&replica.0).map_err(io::Error::other)?;
        let peer = PeerId::from_public_key(&key.into());
        let stream = self.control.clone().open_stream(peer, PROTOCOL).await.map_err(io::Error::other)?;
        Ok(stream.compat())
    }

    async fn accept(&self) -> io::Result<(Self::Stream, Option<PublicKey>)> {
        let (_, stream) = self.incoming.lock().await.next().await.ok_or(io::ErrorKind::NotConnected)?;
        Ok((stream.compat(), None))
    }
}
