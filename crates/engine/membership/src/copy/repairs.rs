//! H3: decides when a new machine whose state differs from the members' copies a checkpoint.
//!
//! The blocks after an old checkpoint may stem from another program, so the state can differ again.
//! If it also differs after a checkpoint that covers those blocks, this machine's program is wrong.

use outvote_types::Sequence;

#[derive(Default)]
pub(super) struct Repairs {
    /// The last executed block when the state first differed.
    differed_at: Option<Sequence>,
    /// The checkpoint of the latest repair.
    repaired_from: Option<Sequence>,
}

impl Repairs {
    pub(super) fn on_difference(&mut self, executed: Sequence) {
        self.differed_at.get_or_insert(executed);
    }

    pub(super) const fn on_repair(&mut self, checkpoint: Sequence) {
        self.repaired_from = Some(checkpoint);
    }

    /// Returns true if a repair may succeed, given the latest stable checkpoint.
    pub(super) fn is_worth_trying(&self, stable: Option<Sequence>) -> bool {
        self.repaired_from.is_none() || self.repaired_from < self.differed_at.min(stable)
    }

    /// Returns false for a checkpoint that is no newer than the last, which a liar may offer.
    pub(super) fn accepts(&self, checkpoint: Sequence) -> bool {
        self.repaired_from < Some(checkpoint)
    }
}
