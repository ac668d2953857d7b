//! E20: brings the next checkpoint forward after a start between two checkpoints.
//!
//! Another program may have executed the latest blocks, so a peer that has missed them may be
//! unable to compute this state. Only a checkpoint lets the peer notice that, and copy the state.

use super::Ledger;
use outvote_types::Sequence;
use outvote_types::injected_bugs::{self, Bug};

/// A cluster may rely on `checkpoint_bytes` alone, and have millions of blocks in an interval.
const EMPTY_BLOCKS_MAX: u64 = 8192;

impl<T> Ledger<T> {
    /// Requests empty blocks up to the next checkpoint, if the state was opened between two
    /// checkpoints. Returns true if they start at once. Call this before the first step.
    pub fn request_early_checkpoint(&mut self) -> bool {
        self.needs_checkpoint = self.executor.executed() > Sequence(0)
            && !self.executor.executed.is_checkpoint()
            && !injected_bugs::is_on(Bug::EarlyCheckpointSkipped);
        self.needs_empty_block()
    }

    pub(super) fn needs_empty_block(&self) -> bool {
        self.needs_checkpoint
            && self.executor.is_member
            && self.executor.interrupted_transfer().is_none()
            && self.executor.until_checkpoint().0 <= EMPTY_BLOCKS_MAX
    }
}
