//! A client's outgoing queue, limited in bytes. A client that does not read is disconnected before
//! it uses much memory, and all queues together also have a limit.

use crate::sync::Arc;
use crate::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use crate::sync::tasks::{mpsc, oneshot};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::limits::MAX_MESSAGE_BYTES;
use outvote_util::bounds::largest_above;
use std::collections::BTreeMap;
use std::convert::Infallible;

/// The maximum bytes queued for one client.
pub(crate) const CLIENT_BYTES_MAX: usize = 24 << 20;
/// The maximum bytes queued for all clients together. Above this limit, the client with the largest
/// queue is disconnected.
pub(crate) const ALL_CLIENTS_BYTES_MAX: usize = 64 << 20;
/// A block stream pauses while this many bytes are queued for its client.
pub(crate) const STREAM_BYTES_MAX: usize = 256 << 10;
/// While this many bytes are queued for a client, its repeated outcome lookups are ignored.
/// Otherwise, many clients that resend and read slowly could use up the shared limit.
const REPEATED_BYTES_MAX: usize = 16 << 10;
/// The memory overhead of one queued frame.
const FRAME_OVERHEAD_BYTES: usize = 128;

/// A queued, encoded message. It counts against the byte limits until it is dropped.
pub(crate) struct QueuedFrame {
    bytes: Arc<[u8]>,
    own: Arc<AtomicUsize>,
    all: Arc<AtomicUsize>,
}

impl AsRef<[u8]> for QueuedFrame {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl QueuedFrame {
    fn cost(&self) -> usize {
        self.bytes.len() + FRAME_OVERHEAD_BYTES
    }
}

impl Drop for QueuedFrame {
    fn drop(&mut self) {
        self.own.fetch_sub(self.cost(), Ordering::Relaxed);
        self.all.fetch_sub(self.cost(), Ordering::Relaxed);
    }
}

/// The sending end of a client's queue. The channel itself is unbounded, because the queued bytes
/// are limited instead.
pub(crate) struct ClientQueue {
    frames: mpsc::UnboundedSender<QueuedFrame>,
    own: Arc<AtomicUsize>,
    is_paused: Arc<AtomicBool>,
    /// Held only by the first handle. Dropping it completes [`QueueDropped`].
    _alive: Option<oneshot::Sender<Infallible>>,
}

/// The receiving end of a client's queue, owned by the connection's writer.
pub(crate) struct QueueReceiver {
    pub(crate) frames: mpsc::UnboundedReceiver<QueuedFrame>,
    own: Arc<AtomicUsize>,
    is_paused: Arc<AtomicBool>,
}

/// Completes when the dispatcher drops its handle. The connection then closes without flushing its
/// queue, because the client is not reading.
pub(crate) type QueueDropped = oneshot::Receiver<Infallible>;

/// Creates the outgoing queue for one client.
pub(crate) fn queue() -> (ClientQueue, QueueReceiver, QueueDropped) {
    let (sender, frames) = mpsc::unbounded_channel();
    let (alive, given_up) = oneshot::channel();
    let own = Arc::new(AtomicUsize::new(0));
    let is_paused = Arc::new(AtomicBool::new(false));
    let outgoing = ClientQueue {
        frames: sender,
        own: Arc::clone(&own),
        is_paused: Arc::clone(&is_paused),
        _alive: Some(alive),
    };
    (outgoing, QueueReceiver { frames, own, is_paused }, given_up)
}

impl ClientQueue {
    /// Returns another handle to the same queue, for a second thread. Only dropping the first
    /// handle disconnects the client.
    pub(crate) fn second_handle(&self) -> Self {
        let own = Arc::clone(&self.own);
        let is_paused = Arc::clone(&self.is_paused);
        Self { frames: self.frames.clone(), own, is_paused, _alive: None }
    }

    /// Queues a message. Returns false if this client must be disconnected. Call [`largest_queue`]
    /// to find out whether another client must be.
    pub(crate) fn push(&self, bytes: Vec<u8>, all: &Arc<AtomicUsize>) -> bool {
        let frame = QueuedFrame { bytes: bytes.into(), own: Arc::clone(&self.own), all: Arc::clone(all) };
        let own = self.own.fetch_add(frame.cost(), Ordering::Relaxed) + frame.cost();
        all.fetch_add(frame.cost(), Ordering::Relaxed);
        own <= CLIENT_BYTES_MAX && self.frames.send(frame).is_ok()
    }

    /// Returns true if the connection has ended.
    pub(crate) fn is_closed(&self) -> bool {
        self.frames.is_closed()
    }

    /// Returns true if the client has a backlog of unread messages.
    pub(crate) fn is_behind(&self) -> bool {
        self.own.load(Ordering::Relaxed) >= REPEATED_BYTES_MAX
    }

    /// Returns true if a message of the maximum size fits within this client's own limit.
    pub(crate) fn has_room(&self) -> bool {
        self.own.load(Ordering::Relaxed) + MAX_MESSAGE_BYTES + FRAME_OVERHEAD_BYTES <= CLIENT_BYTES_MAX
    }

    /// Returns true if so much is queued that the block stream should pause. The writer then
    /// signals when the stream may resume.
    ///
    /// This method sets the flag and then reads the byte count. The writer decreases the count and
    /// then reads the flag. At least one side must see the other's write, or the stream would stay
    /// paused forever. Release and acquire ordering do not guarantee that, because a processor may
    /// delay a store past a later load, so both sides could read stale values. All four accesses
    /// therefore use `SeqCst`. If this method reads a count that pauses the stream, that read
    /// precedes the writer's read of the lowered count, so the flag was set before the writer
    /// checks it.
    pub(crate) fn should_pause(&self) -> bool {
        if self.own.load(Ordering::Relaxed) < STREAM_BYTES_MAX {
            return false;
        }
        self.is_paused.store(true, Ordering::SeqCst);
        // Check again, because the writer may have drained the queue before it could see the flag.
        self.own.load(Ordering::SeqCst) >= STREAM_BYTES_MAX / 2 || injected_bugs::is_on(Bug::PausedUnseen)
    }
}

/// Returns the client with the largest queue if the total limit is exceeded. Disconnecting the
/// latest recipient instead would punish clients that do read, because a few non-reading clients
/// could fill the limit exactly and then request nothing more.
pub(crate) fn largest_queue<I: Copy + Ord>(
    queues: &BTreeMap<I, ClientQueue>,
    all: &AtomicUsize,
) -> Option<I> {
    if all.load(Ordering::Relaxed) <= ALL_CLIENTS_BYTES_MAX {
        return None;
    }
    let sizes = || queues.iter().map(|(id, queue)| (queue.own.load(Ordering::Relaxed), *id));
    // Exclude the queues of clients that are already disconnected. They are about to be freed, so
    // no other client should be dropped because of them.
    let total: usize = sizes().map(|(own, _)| own).sum();
    if total > ALL_CLIENTS_BYTES_MAX { largest_above(sizes(), 0) } else { None }
}

impl QueueReceiver {
    /// Returns true, once per pause, if a paused stream may resume. Must be called each time that
    /// queued bytes have been released.
    pub(crate) fn may_resume(&self) -> bool {
        if injected_bugs::is_on(Bug::MarkClearedEarly) {
            return self.is_paused.swap(false, Ordering::SeqCst)
                && self.own.load(Ordering::SeqCst) < STREAM_BYTES_MAX / 2;
        }
        self.own.load(Ordering::SeqCst) < STREAM_BYTES_MAX / 2 && self.is_paused.swap(false, Ordering::SeqCst)
    }
}
