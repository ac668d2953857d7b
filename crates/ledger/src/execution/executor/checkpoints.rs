//! Checkpoints on their way to the disk (C1, D5).

use super::Executor;
use crate::error::ExecutionError;
use crate::state::{CheckpointState, Due, MAX_SNAPSHOTS};
use outvote_types::planted::{self, Bug};
use outvote_types::{Digest, Sequence};
use std::sync::Arc;

impl Executor {
    /// Whether a checkpoint is due after the last block, and was not begun.
    pub(crate) const fn is_checkpoint_due(&self) -> bool {
        self.is_checkpoint_due
    }

    /// Begins to make a checkpoint durable if one is due, and says its root.
    pub(crate) fn begin_checkpoint(&mut self) -> Result<Option<Digest>, ExecutionError> {
        if !std::mem::take(&mut self.is_checkpoint_due) {
            return Ok(None);
        }
        if !planted::is_on(Bug::SnapshotBeforeFlush) {
            self.begin_flush()?;
        }
        // The overlay went into that flush, so the sums are those of the checkpoint until the next
        // block.
        let due = self.due_here();
        let root = due.as_ref().map_or_else(|| self.store.root(), |due| due.state_root);
        if let Some(due) = due.as_ref().filter(|_| planted::is_on(Bug::CheckpointToldEarly)) {
            self.untold.push((due.sequence(), due.state_root));
        }
        self.due = due;
        if planted::is_on(Bug::SnapshotBeforeFlush) {
            self.take_due_snapshot()?;
        }
        // Where the database is quick it is done already.
        self.is_settled()?;
        Ok(Some(root))
    }

    /// The state as it is now, if it is one after a block.
    fn due_here(&mut self) -> Option<Due> {
        let header = self.executed.header.clone()?;
        Some(Due { header, buckets: self.store.bucket_digests(), state_root: self.store.root() })
    }

    /// Takes the snapshot of the state that is durable, which is the one after the last executed
    /// block.
    pub(crate) fn take_snapshot(&mut self) -> Result<(), ExecutionError> {
        self.due = self.due_here();
        self.take_due_snapshot()
    }

    /// The state as it is now, made durable and to be read at leisure; `None` if this cluster has
    /// executed nothing yet.
    ///
    /// # Errors
    /// When a state transfer is under way or the database fails, now or before.
    pub fn freeze(&mut self) -> Result<Option<Arc<CheckpointState>>, ExecutionError> {
        self.refuse_if_unreadable()?;
        self.flush()?;
        self.take_snapshot()?;
        Ok(self.checkpoints.all().last().cloned())
    }

    /// D5: what is due is durable, and nothing later is yet.
    pub(crate) fn take_due_snapshot(&mut self) -> Result<(), ExecutionError> {
        let Some(due) = self.due.take() else { return Ok(()) };
        let snapshot = self.store.backend().snapshot();
        let snapshot = self.stop_on_error(snapshot)?;
        self.untold.push((due.sequence(), due.state_root));
        let surplus = self.untold.len().saturating_sub(MAX_SNAPSHOTS);
        self.untold.drain(..surplus);
        self.checkpoints.add(due.with(snapshot));
        Ok(())
    }

    /// D5: the checkpoints whose snapshots became durable since this was last asked for, with their
    /// roots: only now may a replica vote for them. [`is_settled`](Self::is_settled) and the next
    /// block find out. One at which the state was opened is among them, since the process may have
    /// ended before it could vote.
    pub fn new_checkpoints(&mut self) -> Vec<(Sequence, Digest)> {
        std::mem::take(&mut self.untold)
    }

    /// How many blocks, and how many bytes of blocks, may follow before the next checkpoint is due
    /// at the latest (C1).
    #[must_use]
    pub const fn until_checkpoint(&self) -> (u64, u64) {
        let parameters = &self.config.parameters;
        let blocks =
            parameters.checkpoint_interval - self.executed.sequence.0 % parameters.checkpoint_interval;
        (blocks, parameters.checkpoint_bytes.saturating_sub(self.executed.bytes))
    }

    /// The state's root at this checkpoint, if that is on its way to the disk.
    pub(crate) fn root_under_way(&self, checkpoint: Sequence) -> Option<Digest> {
        self.due.as_ref().filter(|due| due.sequence() == checkpoint).map(|due| due.state_root)
    }

    /// Whether a checkpoint is on its way to the disk.
    #[must_use]
    pub const fn is_checkpoint_under_way(&self) -> bool {
        self.due.is_some()
    }
}
