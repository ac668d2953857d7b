//! Who is connected, as one of the threads that answer clients knows it.

use super::ConnectionId;
use super::client_queue::{ClientQueue, largest_queue};
use crate::process::{Clock, Lies};
use crate::serving::Recorder;
use outvote_types::{ToClient, encode};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;

/// One thread's handles to the clients' queues.
pub(super) struct Connections {
    by_id: BTreeMap<ConnectionId, ClientQueue>,
    /// Bytes that wait for all connections together, whichever thread put them there.
    waiting_bytes: Arc<AtomicUsize>,
    lies: Lies,
    /// In a demonstration, it sees answers as they leave: made up, if this replica lies.
    recorder: Option<Arc<Recorder>>,
}

impl Connections {
    pub(super) fn new(waiting_bytes: Arc<AtomicUsize>, lies: Lies, recorder: Option<Arc<Recorder>>) -> Self {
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

    pub(super) fn has(&self, id: ConnectionId) -> bool {
        self.by_id.contains_key(&id)
    }

    /// Whether so much waits for this client already that its stream should wait too, or it is
    /// gone.
    pub(super) fn should_pause(&self, id: ConnectionId) -> bool {
        self.by_id.get(&id).is_none_or(ClientQueue::should_pause)
    }

    /// Whether this client has yet to read what it was told, or it is gone.
    pub(super) fn is_behind(&self, id: ConnectionId) -> bool {
        self.by_id.get(&id).is_none_or(ClientQueue::is_behind)
    }

    /// Whether a long message may be sent to this client, however little it has read.
    pub(super) fn has_room(&self, id: ConnectionId) -> bool {
        self.by_id.get(&id).is_some_and(ClientQueue::has_room)
    }

    /// Answers in this way from now on (demonstration clusters only).
    pub(super) fn behave(&mut self, behaviour: &str) {
        // The core's liar was asked first and its word is what the user hears.
        drop(self.lies.switch(behaviour));
    }

    /// Queues a message; says which client must be disconnected now, if any: one that does not
    /// read. It asks again on a new connection.
    #[must_use]
    pub(super) fn send(&mut self, id: ConnectionId, message: ToClient) -> Option<ConnectionId> {
        let outgoing = self.by_id.get(&id)?;
        let message = self.lies.answer(message)?;
        if let (Some(recorder), ToClient::Results { reply, .. }) = (&self.recorder, &message) {
            recorder.answer(Clock::wall(), &reply.body);
        }
        if !outgoing.push(encode(&message), &self.waiting_bytes) {
            return Some(id);
        }
        largest_queue(&self.by_id, &self.waiting_bytes)
    }
}
