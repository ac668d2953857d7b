//! The table of connected clients. The dispatcher and the lookup thread each have their own copy.

use super::ConnectionId;
use super::client_queue::{ClientQueue, largest_queue};
use crate::process::{Clock, DemoBehaviour};
use crate::serving::Recorder;
use outvote_types::{ToClient, encode};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;

/// One thread's handles to the clients' outgoing queues.
pub(super) struct Connections {
    by_id: BTreeMap<ConnectionId, ClientQueue>,
    /// The total bytes queued for all connections, by any thread.
    waiting_bytes: Arc<AtomicUsize>,
    lies: DemoBehaviour,
    /// In a demo cluster, records replies as they are sent, including falsified ones if this
    /// replica lies.
    recorder: Option<Arc<Recorder>>,
}

impl Connections {
    pub(super) fn new(
        waiting_bytes: Arc<AtomicUsize>,
        lies: DemoBehaviour,
        recorder: Option<Arc<Recorder>>,
    ) -> Self {
        Self { by_id: BTreeMap::new(), waiting_bytes, lies, recorder }
    }

    pub(super) fn open(&mut self, id: ConnectionId, frames: ClientQueue) {
        self.by_id.insert(id, frames);
    }

    pub(super) fn close(&mut self, id: ConnectionId) {
        self.by_id.remove(&id);
    }

    pub(super) fn ids(&self) -> Vec<ConnectionId> {
        self.by_id.keys().copied().collect()
    }

    /// Returns true if the client is still connected. A busy thread gets `Close` much later.
    pub(super) fn has(&self, id: ConnectionId) -> bool {
        self.by_id.get(&id).is_some_and(|queue| !queue.is_closed())
    }

    /// Returns true if the client's queue is so long that its block stream should pause, or if the
    /// client has disconnected.
    pub(super) fn should_pause(&self, id: ConnectionId) -> bool {
        self.by_id.get(&id).is_none_or(ClientQueue::should_pause)
    }

    /// Returns true if the client has a backlog of unread messages or has disconnected.
    pub(super) fn is_behind(&self, id: ConnectionId) -> bool {
        self.by_id.get(&id).is_none_or(|queue| queue.is_closed() || queue.is_behind())
    }

    /// Returns true if the client's queue has room for a message of the maximum size.
    pub(super) fn has_room(&self, id: ConnectionId) -> bool {
        self.by_id.get(&id).is_some_and(ClientQueue::has_room)
    }

    /// Switches the behaviour used for responses (demo clusters only).
    pub(super) fn behave(&mut self, behaviour: &str) {
        // Ignore the result, because the core has already accepted this behaviour and reported that
        // to the user.
        drop(self.lies.switch(behaviour));
    }

    /// Queues a message. Returns the ID of a client that must now be disconnected because it does
    /// not read, if there is one. That client can ask again on a new connection.
    #[must_use]
    pub(super) fn send(&mut self, id: ConnectionId, message: ToClient) -> Option<ConnectionId> {
        let outgoing = self.by_id.get(&id)?;
        let message = self.lies.answer(message)?;
        if let Some(recorder) = &self.recorder
            && let ToClient::Results { reply, .. } = &message
        {
            recorder.answer(Clock::wall(), &reply.body);
        }
        if !outgoing.push(encode(&message), &self.waiting_bytes) {
            return Some(id);
        }
        largest_queue(&self.by_id, &self.waiting_bytes)
    }
}
