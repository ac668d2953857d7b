//! The bounded queue of frames to be written to one replica.

use outvote_util::bounds::{Budget, Reservation};
use std::sync::Arc;
use tokio::sync::mpsc;

/// The maximum number of queued frames per connection. Further frames are dropped, and the
/// session's timers resend them.
const MAX_FRAMES: usize = 4096;
/// The maximum number of queued bytes per connection, which is enough for a full window of
/// requests. Without this limit, a replica that deliberately reads slowly could make the client
/// buffer gigabytes.
const MAX_BYTES: usize = 64 << 20;

/// An encoded message.
pub(crate) type Frame = Arc<[u8]>;

/// A queued frame. Its bytes count against the queue's limit until it is dropped.
pub(crate) struct Queued {
    frame: Frame,
    _permit: Reservation,
}

impl AsRef<[u8]> for Queued {
    fn as_ref(&self) -> &[u8] {
        &self.frame
    }
}

/// The sending end of an established connection's queue.
pub(crate) struct SendQueue {
    frames: mpsc::Sender<Queued>,
    budget: Budget,
}

/// Creates a connection's queue and the receiver from which its writer takes frames.
pub(crate) fn queue() -> (SendQueue, mpsc::Receiver<Queued>) {
    let (frames, waiting) = mpsc::channel(MAX_FRAMES);
    (SendQueue { frames, budget: Budget::new(MAX_BYTES) }, waiting)
}

impl SendQueue {
    /// Returns true if the queue is at most half full, in both frames and bytes.
    pub(crate) fn has_room(&self) -> bool {
        self.frames.capacity() >= MAX_FRAMES / 2 && self.budget.free() >= MAX_BYTES / 2
    }

    /// B1: appends a frame. Returns false and drops the frame if the queue is full or the
    /// connection has closed.
    pub(crate) fn push(&self, frame: Frame) -> bool {
        let budget = self.budget.take(frame.len());
        budget.is_some_and(|budget| self.frames.try_send(Queued { frame, _permit: budget }).is_ok())
    }
}

#[cfg(test)]
mod tests {
    use super::{Frame, queue};

    // B1
    #[test]
    fn the_send_queue_to_a_replica_that_does_not_read_is_bounded_in_bytes() {
        let (queue, mut waiting) = queue();
        let frame: Frame = vec![0; 1 << 20].into();
        let taken = (0..100).take_while(|_| queue.push(Frame::clone(&frame))).count();
        assert_eq!(taken, 64);
        assert!(waiting.try_recv().is_ok_and(|first| first.as_ref().len() == 1 << 20));
        assert!(queue.push(frame), "there is room again");
        // What was dropped and nobody sends again by itself is put off until it fits for certain.
        assert!(!queue.has_room());
        (0..32).for_each(|_| drop(waiting.try_recv().unwrap()));
        assert!(queue.has_room());
    }
}
