//! C27: brings the next checkpoint forward after a start between two checkpoints.
//!
//! Such a replica has no checkpoint that a peer could copy or that a backup could start from, and
//! an idle cluster would never take one.

use super::Ledger;
use outvote_types::Sequence;
use outvote_types::injected_bugs::{self, Bug};

/// Whether this replica needs a checkpoint because of its start.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum EarlyCheckpoint {
    /// This process has executed all blocks since the last checkpoint that peers can copy.
    Unnecessary,
    /// The replica adds no block until a peer or a backup needs the checkpoint.
    OnRequest,
    Requested,
}

impl<T> Ledger<T> {
    /// Enables [`request_early_checkpoint`](Self::request_early_checkpoint) if the state was opened
    /// between two checkpoints. Call this before the first step.
    pub fn allow_early_checkpoint(&mut self) {
        if self.executor.executed() > Sequence(0) && !self.executor.executed.is_checkpoint() {
            self.early_checkpoint = EarlyCheckpoint::OnRequest;
        }
    }

    /// Requests the first checkpoint since the start, if that is allowed.
    pub fn request_early_checkpoint(&mut self) {
        if self.early_checkpoint == EarlyCheckpoint::OnRequest
            && !injected_bugs::is_on(Bug::EarlyCheckpointSkipped)
        {
            self.early_checkpoint = EarlyCheckpoint::Requested;
        }
    }

    pub(super) fn needs_early_checkpoint(&mut self) -> bool {
        if self.checkpoint_requests.own > Sequence(0) && !self.is_checkpoint_unsettled() {
            self.early_checkpoint = EarlyCheckpoint::Unnecessary;
        }
        self.early_checkpoint == EarlyCheckpoint::Requested
    }
}
