//! Keeps old blocks for the new and lagging replicas of a proposed committee (H18).
//!
//! With a small `retain_blocks`, the blocks that follow a copied state could be deleted before the
//! copy is complete. The new machine would then start again, for as long as the load lasts.
//! A liar that reports a low position can cause the same delay, until the change closes.

use outvote_types::Sequence;
use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// B1: deletion is delayed by at most this many stable checkpoints, so a machine that never catches
/// up cannot fill the members' disks.
const CHECKPOINTS_HELD_MAX: usize = 64;

/// Delays the deletion of blocks that a replica of the next committee still needs.
#[derive(Debug, Default)]
pub(crate) struct RetentionHold(Mutex<Hold>);

#[derive(Debug, Default)]
struct Hold {
    needed_from: Option<Sequence>,
    /// The protocol's limit at each recent stable checkpoint, the oldest first.
    recent: VecDeque<Sequence>,
}

impl RetentionHold {
    fn hold(&self) -> MutexGuard<'_, Hold> {
        // Any combination of the two fields is valid.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sets the lowest block that such a replica needs, or releases the hold.
    pub(crate) fn set(&self, needed_from: Option<Sequence>) {
        self.hold().needed_from = needed_from;
    }

    /// Takes the lowest block that the protocol needs after a new stable checkpoint, and returns
    /// the lowest block to keep. The result is never higher than the argument.
    pub(crate) fn on_stable(&self, retain_from: Sequence) -> Sequence {
        let mut hold = self.hold();
        hold.recent.push_back(retain_from);
        let expired = (hold.recent.len() > CHECKPOINTS_HELD_MAX).then(|| hold.recent.pop_front()).flatten();
        let floor = expired.unwrap_or_default();
        hold.needed_from.map_or(retain_from, |needed| needed.max(floor).min(retain_from))
    }
}

#[cfg(test)]
mod tests {
    use super::RetentionHold;
    use outvote_types::Sequence;

    // H18, B1
    #[test]
    fn a_machine_that_never_catches_up_holds_blocks_for_64_checkpoints() {
        let hold = RetentionHold::default();
        assert_eq!(hold.on_stable(Sequence(100)), Sequence(100));
        hold.set(Some(Sequence(150)));
        assert_eq!(hold.on_stable(Sequence(120)), Sequence(120), "the protocol's own limit is never raised");
        let kept: Vec<u64> =
            (2..=100).map(|checkpoint| hold.on_stable(Sequence(100 * checkpoint)).0).collect();
        assert!(kept[..64].iter().all(|from| *from == 150), "{kept:?}");
        assert_eq!(kept.last(), Some(&(100 * (100 - 64))));
        hold.set(None);
        assert_eq!(hold.on_stable(Sequence(10_100)), Sequence(10_100));
    }
}
