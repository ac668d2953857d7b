//! Lets an application's tasks on different replicas exchange messages outside consensus, and
//! respond to clients that have no HTTP.
//!
//! The messages travel over client connections of their own. The application must authenticate and
//! repeat them.

use crate::serving::{NodeHandle, ServingState};
use outvote_transport::{FrameReader, FrameWriter, Limits};
use outvote_types::{Blob, ReplicaId, ToReplica, encode};
use std::sync::OnceLock;
use tokio::sync::{mpsc, oneshot};

/// B1: the number of messages of each kind that wait for the application.
const INCOMING_MAX: usize = 32;
/// The maximum size of a frame from a peer, which sends only short greetings and leader hints.
const FRAME_BYTES_MAX: usize = 64 << 10;

/// The reason why a message to another replica was not sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SendError {
    /// The message exceeds the size limit.
    #[error("the message is longer than {bytes_max} bytes: split it")]
    TooLong {
        /// The limit.
        bytes_max: usize,
    },
    /// The connection has ended.
    #[error("the connection to the other replica has ended: open a new one")]
    Closed,
}

pub(super) fn limited<const MAX: usize>(message: Vec<u8>) -> Result<Blob<MAX>, SendError> {
    Blob::new(message).ok_or(SendError::TooLong { bytes_max: MAX })
}

/// A queue to the application, once it has asked for these messages. While the queue is full,
/// reading from the connections that send them pauses.
#[derive(Debug)]
pub(crate) struct Inbox<T>(OnceLock<mpsc::Sender<T>>);

impl<T> Default for Inbox<T> {
    fn default() -> Self {
        Self(OnceLock::new())
    }
}

impl<T> Inbox<T> {
    pub(super) fn open(&self, capacity: usize) -> mpsc::Receiver<T> {
        let (sender, receiver) = mpsc::channel(capacity);
        self.0.get_or_init(|| sender);
        receiver
    }

    /// Passes a message to the application, or drops it if the application takes none.
    pub(crate) async fn deliver(&self, message: T) {
        if let Some(application) = self.0.get() {
            // Sending fails only if the node is stopping.
            let _ = application.send(message).await;
        }
    }
}

/// The queues for messages that are addressed to this replica alone.
#[derive(Debug, Default)]
pub(crate) struct Inboxes {
    pub(crate) from_replicas: Inbox<Vec<u8>>,
    from_clients: Inbox<ClientCall>,
}

impl Inboxes {
    /// Returns the application's response to a client's message, if it gives one that fits.
    pub(crate) async fn respond_to<const MAX: usize>(&self, message: Vec<u8>) -> Option<Blob<MAX>> {
        let (responder, response) = oneshot::channel();
        self.from_clients.deliver(ClientCall { message, responder }).await;
        Blob::new(response.await.ok()?)
    }
}

/// A client's message that waits for the application's response. Dropping it closes the client's
/// connection.
#[derive(Debug)]
pub struct ClientCall {
    /// The bytes that the client has sent.
    pub message: Vec<u8>,
    responder: oneshot::Sender<Vec<u8>>,
}

impl ClientCall {
    /// Sends the response. One of more than 1 MiB closes the client's connection instead.
    pub fn respond(self, json: &serde_json::Value) {
        // Sending fails only if the client has gone.
        let _ = self.responder.send(json.to_string().into_bytes());
    }
}

/// A connection on which this replica sends messages to the application on another member.
pub struct Connection {
    reader: FrameReader,
    writer: FrameWriter,
}

impl std::fmt::Debug for Connection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Connection").finish_non_exhaustive()
    }
}

impl Connection {
    /// Connects to another member, or returns `None` if it is unreachable.
    pub async fn open(handle: &NodeHandle, peer: ReplicaId) -> Option<Self> {
        if handle.state.status.reaches(peer) { Self::connect(&handle.state, peer).await } else { None }
    }

    pub(super) async fn connect(state: &ServingState, peer: ReplicaId) -> Option<Self> {
        let file = &state.identity().committee;
        let limits = Limits { bulk_frame_max: FRAME_BYTES_MAX, ..Limits::default() };
        let key = file.committee.member(peer)?.link_key;
        let (reader, writer) = state.connector.connect(file.address(peer)?, key, &limits).await.ok()?;
        Some(Self { reader, writer })
    }

    /// Sends a message, which the other replica's application gets from [`receive`]. Nothing
    /// confirms its arrival.
    ///
    /// # Errors
    /// Fails if the message is longer than a request with one operation can be, or if the
    /// connection has ended.
    pub async fn send(&mut self, message: Vec<u8>) -> Result<(), SendError> {
        self.write(ToReplica::Forwarded(limited(message)?)).await
    }

    pub(super) async fn write(&mut self, message: ToReplica) -> Result<(), SendError> {
        self.writer.send(&[encode(&message)]).await.map_err(|_| SendError::Closed)
    }

    /// Waits until the peer has closed the connection. This method is cancel-safe.
    pub async fn closed(&mut self) {
        while let Ok(Some(_)) = self.reader.next().await {}
    }
}

/// Returns the messages that other replicas send through a [`Connection`]. Anybody can send them,
/// so authenticate each one. Only the first call's receiver gets any.
#[must_use]
pub fn receive(handle: &NodeHandle) -> mpsc::Receiver<Vec<u8>> {
    handle.state.extension.inboxes.from_replicas.open(INCOMING_MAX)
}

/// Like [`receive`], for clients' messages, each of which expects a response.
#[must_use]
pub fn receive_client_calls(handle: &NodeHandle) -> mpsc::Receiver<ClientCall> {
    handle.state.extension.inboxes.from_clients.open(INCOMING_MAX)
}

/// Returns true if this replica has recently heard from that member, or is that member.
#[must_use]
pub fn is_reachable(handle: &NodeHandle, peer: ReplicaId) -> bool {
    peer == handle.me() || handle.state.status.reaches(peer)
}
