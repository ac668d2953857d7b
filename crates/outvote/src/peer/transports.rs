//! Connects a peer's replica, which dials link keys, to the app's network, which dials people.

use super::people::People;
use outvote_transport::Transport;
use outvote_types::PublicKey;
use std::error::Error;
use std::io;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::{Mutex, mpsc};

/// Makes a [`Transport`] from a function and a channel.
///
/// `open` opens a new stream to the friend with that Ed25519 key. `incoming` delivers the streams
/// that friends have opened, each with its friend's key. Let only friends in. The group refuses
/// the commands and queries of others, but those still cost its voters some work.
pub fn transport<S, E, F>(
    open: impl Fn([u8; 32]) -> F + Send + Sync + 'static,
    incoming: mpsc::Receiver<([u8; 32], S)>,
) -> impl Transport
where
    S: AsyncRead + AsyncWrite + Send + 'static,
    E: Into<Box<dyn Error + Send + Sync>> + 'static,
    F: Future<Output = Result<S, E>> + Send + 'static,
{
    Parts { open, incoming: Mutex::new(incoming) }
}

struct Parts<O, S> {
    open: O,
    incoming: Mutex<mpsc::Receiver<([u8; 32], S)>>,
}

impl<O, S, E, F> Transport for Parts<O, S>
where
    O: Fn([u8; 32]) -> F + Send + Sync + 'static,
    S: AsyncRead + AsyncWrite + Send + 'static,
    E: Into<Box<dyn Error + Send + Sync>> + 'static,
    F: Future<Output = Result<S, E>> + Send + 'static,
{
    type Stream = S;

    async fn open(&self, friend: PublicKey) -> io::Result<S> {
        (self.open)(friend.0).await.map_err(io::Error::other)
    }

    async fn accept(&self) -> io::Result<(S, Option<PublicKey>)> {
        let (friend, stream) = self.incoming.lock().await.recv().await.ok_or(io::ErrorKind::NotConnected)?;
        Ok((stream, Some(PublicKey(friend))))
    }
}

/// Translates between link keys and the keys of people.
pub(super) struct ByPerson<T> {
    pub(super) transport: T,
    pub(super) people: People,
    pub(super) me: PublicKey,
}

impl<T: Transport> Transport for ByPerson<T> {
    type Stream = T::Stream;

    async fn open(&self, link_key: PublicKey) -> io::Result<T::Stream> {
        let owner = self.people.find_owner(link_key).await;
        if owner == self.me {
            // Streams to the running replica never get here, because they stay in memory.
            return Err(io::Error::other("this replica was lost with this peer's earlier directory"));
        }
        self.transport.open(owner).await
    }

    async fn accept(&self) -> io::Result<(T::Stream, Option<PublicKey>)> {
        let (stream, person) = self.transport.accept().await?;
        Ok((stream, person.map(|person| self.people.link_key(person))))
    }
}

/// The transport of a peer that is alone.
pub(super) struct NoNetwork;

impl Transport for NoNetwork {
    type Stream = tokio::io::Empty;

    async fn open(&self, _: PublicKey) -> io::Result<Self::Stream> {
        Err(io::Error::other("this peer was opened without a transport"))
    }

    async fn accept(&self) -> io::Result<(Self::Stream, Option<PublicKey>)> {
        std::future::pending().await
    }
}
