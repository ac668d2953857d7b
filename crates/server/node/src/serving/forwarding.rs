//! Lets the application's routes on different replicas exchange messages outside consensus, and
//! respond to clients that have no HTTP.
//!
//! The messages travel over client connections of their own. The application must authenticate and
//! repeat them.

use super::{NodeHandle, ServingState};
use outvote_transport::{FrameReader, FrameWriter, Limits};
use outvote_types::client::MAX_FORWARDED_BYTES;
use outvote_types::{Blob, ReplicaId, ToReplica, encode};
use std::sync::OnceLock;
use tokio::sync::{mpsc, oneshot};

/// B1: the number of messages that wait for the application. At this limit, reading from the
/// connections that send them pauses.
const INCOMING_MAX: usize = 32;
/// The maximum size of a frame from a peer, which sends only short greetings and leader hints.
const FRAME_BYTES_MAX: usize = 64 << 10;

/// A client's message, and the channel for the application's response in JSON.
type RouteMessage = (Vec<u8>, oneshot::Sender<Vec<u8>>);

/// The channels to the application, once it has asked for these messages.
#[derive(Debug, Default)]
pub(crate) struct ForwardedMessages {
    from_replicas: OnceLock<mpsc::Sender<Vec<u8>>>,
    from_clients: OnceLock<mpsc::Sender<RouteMessage>>,
}

impl ForwardedMessages {
    /// Passes a message to the application, or drops it if the application takes none.
    pub(crate) async fn receive(&self, message: Blob<MAX_FORWARDED_BYTES>) {
        if let Some(application) = self.from_replicas.get() {
            // Sending fails only if the node is stopping.
            let _ = application.send(message.into_inner()).await;
        }
    }

    /// Returns the application's response to a client's message, if it gives one that fits.
    pub(crate) async fn respond_to<const MAX: usize>(
        &self,
        message: Blob<MAX_FORWARDED_BYTES>,
    ) -> Option<Blob<MAX>> {
        let (responder, response) = oneshot::channel();
        self.from_clients.get()?.send((message.into_inner(), responder)).await.ok()?;
        Blob::new(response.await.ok()?)
    }
}

/// A connection to another member's client port, on which this replica only sends.
#[doc(hidden)]
pub struct ForwardingConnection {
    reader: FrameReader,
    writer: FrameWriter,
}

impl std::fmt::Debug for ForwardingConnection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ForwardingConnection").finish_non_exhaustive()
    }
}

impl ForwardingConnection {
    pub(super) async fn open(state: &ServingState, peer: ReplicaId) -> Option<Self> {
        let file = &state.identity().committee;
        let limits = Limits { bulk_frame_max: FRAME_BYTES_MAX, ..Limits::default() };
        let key = file.committee.member(peer)?.link_key;
        let (reader, writer) = state.connector.connect(file.address(peer)?, key, &limits).await.ok()?;
        Some(Self { reader, writer })
    }

    pub(super) async fn send_frame(&mut self, frame: Vec<u8>) -> Option<()> {
        self.writer.send(&[frame]).await.ok()
    }

    /// Sends a message to the peer's application. Returns `None` if the connection has ended.
    pub async fn send(&mut self, message: Blob<MAX_FORWARDED_BYTES>) -> Option<()> {
        self.send_frame(encode(&ToReplica::Forwarded(message))).await
    }

    /// Waits until the peer has closed the connection. This method is cancel-safe.
    pub async fn closed(&mut self) {
        while let Ok(Some(_)) = self.reader.next().await {}
    }
}

impl NodeHandle {
    /// Connects to another member, or returns `None` if it is unreachable.
    #[doc(hidden)]
    pub async fn forward_to(&self, peer: ReplicaId) -> Option<ForwardingConnection> {
        if self.state.status.reaches(peer) {
            ForwardingConnection::open(&self.state, peer).await
        } else {
            None
        }
    }

    /// Returns the messages that arrive on the client port for the application. Anybody can send
    /// them. Only the first call's receiver gets any.
    #[doc(hidden)]
    #[must_use]
    pub fn receive_forwarded(&self) -> mpsc::Receiver<Vec<u8>> {
        let (sender, receiver) = mpsc::channel(INCOMING_MAX);
        self.state.forwarded.from_replicas.get_or_init(|| sender);
        receiver
    }

    /// Like `receive_forwarded`, for clients' messages, each of which expects a response.
    #[doc(hidden)]
    #[must_use]
    pub fn receive_route_messages(&self) -> mpsc::Receiver<RouteMessage> {
        let (sender, receiver) = mpsc::channel(INCOMING_MAX);
        self.state.forwarded.from_clients.get_or_init(|| sender);
        receiver
    }

    /// Returns true if this replica has recently heard from that member, or is that member.
    #[doc(hidden)]
    #[must_use]
    pub fn reaches(&self, peer: ReplicaId) -> bool {
        peer == self.me() || self.state.status.reaches(peer)
    }
}
