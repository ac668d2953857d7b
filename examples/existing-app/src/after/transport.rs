//! Carries Outvote's streams over the app's endpoint. A replica's link key is its endpoint's ID.

use iroh::endpoint::{Connection, RecvStream, SendStream};
use iroh::protocol::{AcceptError, ProtocolHandler};
use iroh::{Endpoint, EndpointId};
use outvote::{PublicKey, transport::Transport};
use std::io;
use tokio::sync::{Mutex, mpsc};

pub(super) const PROTOCOL: &[u8] = b"messenger/outvote/1";

type Stream = tokio::io::Join<RecvStream, SendStream>;

pub(super) struct IrohTransport(Endpoint, Mutex<mpsc::Receiver<(Stream, Option<PublicKey>)>>);

#[derive(Debug)]
pub(super) struct Streams(Vec<EndpointId>, mpsc::Sender<(Stream, Option<PublicKey>)>);

impl IrohTransport {
    pub(super) fn new(endpoint: &Endpoint, friends: &[EndpointId]) -> (Self, Streams) {
        let (sender, receiver) = mpsc::channel(16);
        (Self(endpoint.clone(), Mutex::new(receiver)), Streams(friends.to_vec(), sender))
    }
}

impl Transport for IrohTransport {
    type Stream = Stream;

    async fn open(&self, replica: PublicKey) -> io::Result<Stream> {
        let peer = EndpointId::from_bytes(&replica.0).map_err(io::Error::other)?;
        let connection = self.0.connect(peer, PROTOCOL).await.map_err(io::Error::other)?;
        let (send, receive) = connection.open_bi().await?;
        Ok(tokio::io::join(receive, send))
    }

    async fn accept(&self) -> io::Result<(Stream, Option<PublicKey>)> {
        self.1.lock().await.recv().await.ok_or(io::ErrorKind::NotConnected.into())
    }
}

impl ProtocolHandler for Streams {
    async fn accept(&self, connection: Connection) -> Result<(), AcceptError> {
        let peer = connection.remote_id();
        if self.0.contains(&peer) {
            let (send, receive) = connection.accept_bi().await?;
            let stream = (tokio::io::join(receive, send), Some(PublicKey(*peer.as_bytes())));
            self.1.send(stream).await.map_err(AcceptError::from_err)?;
        }
        Ok(())
    }
}
