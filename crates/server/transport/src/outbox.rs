//! The bounded send queue of one connection, which never blocks the sender.

use crate::sync::atomic::{AtomicU64, Ordering};
use crate::sync::tasks::Notify;
use crate::sync::{Arc, Mutex, MutexGuard, PoisonError};
use outvote_types::injected_bugs::{self, Bug};
use std::collections::VecDeque;

/// The overhead counted for each queued frame, on both sides, so that empty frames are limited too.
pub(crate) const FRAME_COST_BYTES: usize = 64;

#[derive(Debug)]
struct Queued {
    frame: Arc<[u8]>,
    /// Whether the frame is meant only for the current connection.
    is_perishable: bool,
}

impl Queued {
    fn cost(&self) -> usize {
        self.frame.len() + FRAME_COST_BYTES
    }
}

#[derive(Debug, Default)]
struct Queue {
    frames: VecDeque<Queued>,
    bytes: usize,
    connected: bool,
}

/// A send queue with a byte limit. When it is full, the oldest frames are dropped, and the protocol
/// retransmits those that still matter.
#[derive(Debug)]
pub struct Outbox {
    queue: Mutex<Queue>,
    wake: Notify,
    dropped: AtomicU64,
    bytes_max: usize,
    idle_bytes_max: usize,
}

impl Outbox {
    /// Creates a queue that holds `bytes_max` bytes while connected and `idle_bytes_max` while
    /// disconnected.
    #[must_use]
    pub fn new(bytes_max: usize, idle_bytes_max: usize) -> Self {
        let queue = Mutex::default();
        let wake = Notify::new();
        let dropped = AtomicU64::new(0);
        Self { queue, wake, dropped, bytes_max, idle_bytes_max: idle_bytes_max.min(bytes_max) }
    }

    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Queues a frame without blocking, and drops the oldest frames if the queue is over its limit.
    pub fn push(&self, frame: Arc<[u8]>) {
        self.enqueue(Queued { frame, is_perishable: false });
    }

    /// Queues a frame that would mislead the peer if it waited for a later connection. It is
    /// dropped when the connection changes.
    pub fn push_perishable(&self, frame: Arc<[u8]>) {
        self.enqueue(Queued { frame, is_perishable: true });
    }

    fn enqueue(&self, queued: Queued) {
        if injected_bugs::is_on(Bug::FrameAnnouncedEarly) {
            self.wake.notify_one();
        }
        let mut queue = self.lock();
        queue.bytes += queued.cost();
        queue.frames.push_back(queued);
        self.shed(&mut queue);
        drop(queue);
        if !injected_bugs::is_on(Bug::FrameAnnouncedEarly) {
            self.wake.notify_one();
        }
    }

    fn shed(&self, queue: &mut Queue) {
        let bound = if queue.connected { self.bytes_max } else { self.idle_bytes_max };
        while queue.bytes > bound {
            let dropped = queue.frames.pop_front();
            let Some(oldest) = dropped else { break };
            queue.bytes -= oldest.cost();
            self.dropped.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Records that a connection has opened or closed. This selects the byte limit, and drops the
    /// perishable frames.
    pub fn set_connected(&self, connected: bool) {
        let mut queue = self.lock();
        queue.connected = connected;
        queue.frames.retain(|queued| !queued.is_perishable);
        queue.bytes = queue.frames.iter().map(Queued::cost).sum();
        self.shed(&mut queue);
    }

    /// Waits until a frame is queued. Then takes frames up to about `bytes_max` bytes, and at least
    /// one.
    pub async fn take(&self, bytes_max: usize, frames: &mut Vec<Arc<[u8]>>) {
        frames.clear();
        loop {
            {
                let mut queue = self.lock();
                let mut taken = 0;
                while let Some(Queued { frame, .. }) = queue.frames.front() {
                    if taken > 0 && taken + frame.len() > bytes_max {
                        break;
                    }
                    taken += frame.len();
                    let Some(queued) = queue.frames.pop_front() else { break };
                    queue.bytes -= queued.cost();
                    frames.push(queued.frame);
                }
                if !queue.frames.is_empty() && !injected_bugs::is_on(Bug::WakeNotPassedOn) {
                    // Pass the notification on. While one connection replaces another, both take
                    // frames, and this one may exit after consuming the notification for a frame
                    // that it leaves behind.
                    self.wake.notify_one();
                }
            }
            if !frames.is_empty() {
                return;
            }
            // A frame queued after the lock was released has stored a permit in `wake`, so it is
            // not missed.
            self.wake.notified().await;
        }
    }

    /// Returns the number of queued bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.lock().bytes
    }

    /// Returns the number of frames dropped so far.
    #[must_use]
    pub fn dropped(&self) -> u64 {
        self.dropped.load(Ordering::Relaxed)
    }
}
