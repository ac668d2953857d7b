//! Controls what this replica may sign and send to clients. The core thread sets the policy, and
//! the other threads read it.

use outvote_replica::Replica;
use outvote_types::client::Hint;
use outvote_types::{Sequence, View};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// Shared flags that are checked before each reply or response to a client.
#[derive(Debug, Default)]
pub(crate) struct ReplyPolicy {
    is_diverged: AtomicBool,
    /// True if this replica may send signed replies to clients (C4, D17). The core sets this before
    /// it passes on the first block for execution.
    may_reply: AtomicBool,
    /// R9: the highest sequence number that this replica's COMMIT votes may have reached.
    locked: AtomicU64,
    /// The first value of `locked`, which comes from the log.
    locked_at_start: OnceLock<Sequence>,
    view: AtomicU64,
    window_us: AtomicU64,
}

impl ReplyPolicy {
    /// C4: returns true if a stable checkpoint has shown that this replica's state is wrong. It
    /// then answers no client until its state is repaired.
    pub(crate) fn is_diverged(&self) -> bool {
        self.is_diverged.load(Ordering::Acquire)
    }

    /// Returns true if this replica may send clients signed replies for the blocks that it
    /// executes.
    pub(crate) fn may_reply(&self) -> bool {
        self.may_reply.load(Ordering::Acquire)
    }

    /// Copies the policy from the replica's current state. C4: any change must apply from the
    /// replica's very next action.
    pub(crate) fn update_from(&self, replica: &Replica) {
        self.locked_at_start.get_or_init(|| replica.locked());
        // R9: publish the lock before any COMMIT that depends on it is sent, and before the flags
        // that let clients rely on it.
        if self.locked() != replica.locked() {
            self.locked.store(replica.locked().0, Ordering::SeqCst);
        }
        // Set `is_diverged` before `may_reply`, so that a thread that sees replies disabled also
        // sees that queries are disabled.
        if self.is_diverged() != replica.is_diverged() {
            self.is_diverged.store(replica.is_diverged(), Ordering::Release);
        }
        self.set_may_reply(replica.may_reply());
    }

    /// Disables replies at the end of an epoch, until the next epoch's core enables them. `locked`
    /// is kept, because it remains valid.
    pub(crate) fn rest(&self) {
        self.set_may_reply(false);
        self.is_diverged.store(false, Ordering::Release);
        self.set_hint(View(0), 0);
    }

    /// Returns an upper bound on the sequence numbers of all final blocks for which this replica
    /// has voted COMMIT.
    pub(crate) fn locked(&self) -> Sequence {
        Sequence(self.locked.load(Ordering::SeqCst))
    }

    /// Returns an upper bound on the blocks that an earlier process may have confirmed to clients.
    pub(crate) fn locked_at_start(&self) -> Sequence {
        self.locked_at_start.get().copied().unwrap_or_default()
    }

    /// Enables or disables signed replies to clients.
    pub(crate) fn set_may_reply(&self, may: bool) {
        // Write only on a change, to avoid invalidating a cache line that other threads read
        // constantly.
        if self.may_reply.load(Ordering::Acquire) != may {
            self.may_reply.store(may, Ordering::Release);
        }
    }

    /// Sets the hint for clients: the current view and the view timeout.
    pub(crate) fn set_hint(&self, view: View, window_us: u64) {
        self.view.store(view.0, Ordering::Relaxed);
        self.window_us.store(window_us, Ordering::Relaxed);
    }

    /// Returns the hint that is sent to clients. It is only advisory, so the fields need not be
    /// read atomically together.
    pub(crate) fn hint(&self, is_crowded: bool) -> Hint {
        let view = self.view.load(Ordering::Relaxed);
        let window_us = self.window_us.load(Ordering::Relaxed);
        Hint::new(View(view), window_us, is_crowded)
    }
}
