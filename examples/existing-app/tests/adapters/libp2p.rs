//! Carries Outvote's streams over a libp2p swarm. Each key is a friend's Ed25519 key in libp2p.

use futures_util::StreamExt as _;
use libp2p_identity::{PeerId, ed25519};
use libp2p_stream::{AlreadyRegistered, Control, IncomingStreams};
use libp2p_swarm::{Stream, StreamProtocol};
use outvote::{PublicKey, transport::Transport};
use std::collections::BTreeSet;
use std::io;
use tokio::sync::{Mutex, watch};
use tokio_util::compat::{Compat, FuturesAsyncReadCompatExt as _};

const PROTOCOL: StreamProtocol = StreamProtocol::new("/messenger/outvote/1");

pub(crate) struct Libp2pTransport {
    control: Control,
    incoming: Mutex<IncomingStreams>,
    friends: watch::Receiver<BTreeSet<PublicKey>>,
}

impl Libp2pTransport {
    /// Get `control` from the `libp2p_stream::Behaviour` in your swarm. Keep `friends` current.
    pub(crate) fn new(
        mut control: Control,
        friends: watch::Receiver<BTreeSet<PublicKey>>,
    ) -> Result<Self, AlreadyRegistered> {
        Ok(Self { incoming: Mutex::new(control.accept(PROTOCOL)?), control, friends })
    }

    fn friend(&self, peer: PeerId) -> Option<PublicKey> {
        self.friends.borrow().iter().copied().find(|key| peer_id(*key) == Some(peer))
    }
}

fn peer_id(key: PublicKey) -> Option<PeerId> {
    Some(PeerId::from_public_key(&ed25519::PublicKey::try_from_bytes(&key.0).ok()?.into()))
}

impl Transport for Libp2pTransport {
    type Stream = Compat<Stream>;

    async fn open(&self, friend: PublicKey) -> io::Result<Self::Stream> {
        let peer = peer_id(friend).ok_or(io::ErrorKind::InvalidInput)?;
        let stream = self.control.clone().open_stream(peer, PROTOCOL).await.map_err(io::Error::other)?;
        Ok(stream.compat())
    }

    async fn accept(&self) -> io::Result<(Self::Stream, Option<PublicKey>)> {
        let mut incoming = self.incoming.lock().await;
        loop {
            let (peer, stream) = incoming.next().await.ok_or(io::ErrorKind::NotConnected)?;
            // libp2p has authenticated the peer. Dropping a stranger's stream closes it.
            if let Some(friend) = self.friend(peer) {
                return Ok((stream.compat(), Some(friend)));
            }
        }
    }
}
