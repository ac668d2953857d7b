//! What clients may be told in this replica's name. Ordering decides it, and all others obey.

use outvote_replica::Replica;
use outvote_types::client::Hint;
use outvote_types::{Sequence, View};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// Flags that are read for each answer.
#[derive(Debug, Default)]
pub(crate) struct ReplyPolicy {
    is_diverged: AtomicBool,
    /// Whether clients may be given this replica's word (C4, D17). The core says so, before it
    /// hands out the first block.
    may_reply: AtomicBool,
    /// R9: how far its votes may have gone.
    locked: AtomicU64,
    view: AtomicU64,
    window_us: AtomicU64,
    /// Whether clients are told that much waits here (P5).
    is_crowded: AtomicBool,
}

impl ReplyPolicy {
    /// Whether this replica's state was outvoted: then it answers nobody until it is repaired.
    pub(crate) fn is_diverged(&self) -> bool {
        self.is_diverged.load(Ordering::Acquire)
    }

    /// Whether clients may be given this replica's word on what it executes.
    pub(crate) fn may_reply(&self) -> bool {
        self.may_reply.load(Ordering::Acquire)
    }

    /// The replica may have changed its mind on whom to answer. C4: that counts from its very next
    /// action on.
    pub(crate) fn update_from(&self, replica: &Replica) {
        // R9: before a COMMIT leaves that rests on it, and before the flags by which it counts.
        if self.locked() != replica.locked() {
            self.locked.store(replica.locked().0, Ordering::SeqCst);
        }
        // Next: a thread that finds that this replica no longer gives its word then also finds that
        // it answers no question.
        if self.is_diverged() != replica.is_diverged() {
            self.is_diverged.store(replica.is_diverged(), Ordering::Release);
        }
        self.let_reply(replica.may_reply());
    }

    /// The replica has ended with its epoch. Until the next one says otherwise, nobody is given a
    /// word. How far its votes may have gone stays true.
    pub(crate) fn rest(&self) {
        self.let_reply(false);
        self.is_diverged.store(false, Ordering::Release);
        self.set_hint(View(0), 0, false);
    }

    /// No final block that this replica has voted COMMIT for lies beyond this one.
    pub(crate) fn locked(&self) -> Sequence {
        Sequence(self.locked.load(Ordering::SeqCst))
    }

    /// From now on they may, or may not.
    pub(crate) fn let_reply(&self, may: bool) {
        // It hardly ever changes, and others read what stands beside it all the time.
        if self.may_reply() != may {
            self.may_reply.store(may, Ordering::Release);
        }
    }

    /// The replica's term, and whether much waits here.
    pub(crate) fn set_hint(&self, view: View, window_us: u64, is_crowded: bool) {
        self.view.store(view.0, Ordering::Relaxed);
        self.window_us.store(window_us, Ordering::Relaxed);
        self.is_crowded.store(is_crowded, Ordering::Relaxed);
    }

    /// What clients are told of the replica's term. They take it for a hint, so view and window
    /// need not be of one moment.
    pub(crate) fn hint(&self) -> Hint {
        let (view, window_us) = (self.view.load(Ordering::Relaxed), self.window_us.load(Ordering::Relaxed));
        Hint::new(View(view), window_us, self.is_crowded.load(Ordering::Relaxed))
    }
}
