//! Flushing checkpoints to disk, and taking and keeping their snapshots (C1, C16, D5).

use super::Executor;
use crate::error::ExecutionError;
use crate::state::{CheckpointState, MAX_SNAPSHOTS, PendingCheckpoint};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{BoundedVec, CheckpointCertificate, Data, Digest, Fetch, Sequence};
use std::sync::Arc;

impl Executor {
    /// Returns true if a checkpoint is due at the last executed block and has not been started.
    pub(crate) const fn is_checkpoint_due(&self) -> bool {
        self.is_checkpoint_due
    }

    /// If a checkpoint is due, starts flushing it and returns its state root.
    pub(crate) fn begin_checkpoint(&mut self) -> Result<Option<Digest>, ExecutionError> {
        if !std::mem::take(&mut self.is_checkpoint_due) {
            return Ok(None);
        }
        if !injected_bugs::is_on(Bug::SnapshotBeforeFlush) {
            self.begin_flush()?;
        }
        // The flush took all changes from the overlay, so the bucket hashes match the checkpoint
        // until the next block is executed.
        let due = self.current_checkpoint();
        let root = due.as_ref().map_or_else(|| self.store.root(), |due| due.state_root);
        if let Some(due) = due.as_ref().filter(|_| injected_bugs::is_on(Bug::CheckpointToldEarly)) {
            self.unreported_checkpoints.push((due.sequence(), due.state_root));
        }
        self.due = due;
        if injected_bugs::is_on(Bug::SnapshotBeforeFlush) {
            self.take_due_snapshot()?;
        }
        // With a fast database, the flush may already be complete.
        self.is_flush_done()?;
        Ok(Some(root))
    }

    /// Describes the current state as a checkpoint. Returns `None` at genesis.
    fn current_checkpoint(&mut self) -> Option<PendingCheckpoint> {
        let header = self.executed.header.clone()?;
        Some(PendingCheckpoint {
            header,
            buckets: self.store.bucket_digests(),
            state_root: self.store.root(),
        })
    }

    /// Takes a snapshot of the durable state, which must be up to date with the last executed
    /// block.
    pub(crate) fn take_snapshot(&mut self) -> Result<(), ExecutionError> {
        self.due = self.current_checkpoint();
        self.take_due_snapshot()
    }

    /// Flushes the current state and returns a snapshot of it that later blocks do not affect.
    /// Returns `None` if this cluster has not executed any block yet.
    ///
    /// # Errors
    /// Fails if a state transfer is in progress, or if the database fails or has failed before.
    pub fn freeze(&mut self) -> Result<Option<Arc<CheckpointState>>, ExecutionError> {
        self.refuse_if_unreadable()?;
        self.flush()?;
        self.take_snapshot()?;
        Ok(self.checkpoints.all().last().cloned())
    }

    /// Like `freeze`, but the snapshot is neither kept nor reported as a checkpoint, so a running
    /// replica can take one.
    pub(crate) fn copy_state(&mut self) -> Result<Option<CheckpointState>, ExecutionError> {
        self.refuse_if_unreadable()?;
        self.save_state(true)?;
        self.wait_for_flush()?;
        let Some(state) = self.current_checkpoint() else { return Ok(None) };
        let snapshot = self.store.backend().snapshot();
        Ok(Some(state.with(self.stop_on_error(snapshot)?)))
    }

    /// D5: takes the pending checkpoint's snapshot. Call this when the checkpoint is durable and no
    /// later block is.
    pub(crate) fn take_due_snapshot(&mut self) -> Result<(), ExecutionError> {
        let Some(due) = self.due.take() else { return Ok(()) };
        let snapshot = self.store.backend().snapshot();
        let snapshot = self.stop_on_error(snapshot)?;
        self.unreported_checkpoints.push((due.sequence(), due.state_root));
        let surplus = self.unreported_checkpoints.len().saturating_sub(MAX_SNAPSHOTS);
        self.unreported_checkpoints.drain(..surplus);
        let sequence = due.sequence();
        self.checkpoints.add(due.with(snapshot));
        if !self.keeps_all_snapshots(sequence) {
            self.checkpoints.discard_surplus();
        }
        Ok(())
    }

    /// C16: returns true if `latest` is a checkpoint of this member's current epoch, and no stable
    /// one can be served yet. A liar can make any of those checkpoints the first stable one, and a
    /// lagging peer may have no other source of a state.
    fn keeps_all_snapshots(&self, latest: Sequence) -> bool {
        self.config.restarts_at_checkpoint
            && self.is_member
            && !self.is_in_past_epoch(latest)
            && !self.serves_current_epoch()
            && !injected_bugs::is_on(Bug::FirstSnapshotsDiscarded)
    }

    fn serves_current_epoch(&self) -> bool {
        self.checkpoints.served().is_some_and(|served| !self.is_in_past_epoch(served.sequence))
    }

    /// Like [`serve`](Self::serve), but for a node that copies the state outside of consensus.
    /// `gossiped` is the latest verified checkpoint certificate that this node has seen.
    ///
    /// C17: that node may refuse the states of earlier epochs, even if a liar has kept the
    /// certificate from consensus.
    ///
    /// C18: if the node would accept none of the stable checkpoints, the manifest describes the
    /// state after the previous epoch's final block. Its certificate has no votes, and the caller
    /// must sign it.
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    pub fn serve_copy(
        &self,
        fetch: &Fetch,
        oldest: Sequence,
        gossiped: Option<&CheckpointCertificate>,
    ) -> Result<Data, ExecutionError> {
        let needs_gossip = matches!(fetch, Fetch::Manifest { .. })
            && !self.serves_current_epoch()
            && !injected_bugs::is_on(Bug::GossipedCheckpointIgnored);
        let served = self.checkpoints.served().map(|served| served.sequence);
        let later = gossiped.filter(|stable| needs_gossip && Some(stable.sequence) > served);
        let manifest = later.and_then(|stable| self.checkpoints.manifest(stable));
        let data = manifest.map_or_else(|| self.serve(fetch, oldest), Ok)?;
        let previous_epoch = self.committees.iter().rev().nth(1).map_or(Sequence(0), |(base, _)| *base);
        let is_useless = match &data {
            Data::Manifest(manifest) => manifest.certificate.sequence < previous_epoch,
            _ => matches!(fetch, Fetch::Manifest { .. }),
        };
        Ok(is_useless.then(|| self.final_state_manifest()).flatten().unwrap_or(data))
    }

    /// Returns the unsigned manifest of the state after the previous epoch's final block.
    fn final_state_manifest(&self) -> Option<Data> {
        let (sequence, _) =
            self.committees.last().filter(|_| !injected_bugs::is_on(Bug::FinalStateWithheld))?;
        let state = self.checkpoints.all().iter().find(|state| state.sequence() == *sequence)?;
        let id = state.header().body.id();
        let state_root = state.state_root();
        let votes = BoundedVec::default();
        self.checkpoints.manifest(&CheckpointCertificate { sequence: *sequence, id, state_root, votes })
    }

    /// D5: returns the sequence number and state root of each checkpoint whose snapshot has become
    /// durable since the last call. A replica may only vote for a checkpoint after this has
    /// reported it.
    ///
    /// Calling [`is_flush_done`](Self::is_flush_done) or executing a block detects completed
    /// flushes. If the state was opened at a checkpoint, that checkpoint is reported too, because
    /// the previous process may have exited before voting for it.
    pub fn new_checkpoints(&mut self) -> Vec<(Sequence, Digest)> {
        std::mem::take(&mut self.unreported_checkpoints)
    }

    /// Returns the number of blocks and the number of bytes until the next checkpoint, which is due
    /// when either runs out (C1).
    #[must_use]
    pub const fn until_checkpoint(&self) -> (u64, u64) {
        let parameters = &self.config.parameters;
        let blocks =
            parameters.checkpoint_interval - self.executed.sequence.0 % parameters.checkpoint_interval;
        (blocks, parameters.checkpoint_bytes.saturating_sub(self.executed.bytes))
    }

    /// Returns the state root of `checkpoint` if that checkpoint is currently being flushed.
    pub(crate) fn flushing_root(&self, checkpoint: Sequence) -> Option<Digest> {
        self.due.as_ref().filter(|due| due.sequence() == checkpoint).map(|due| due.state_root)
    }

    /// Returns true if a checkpoint is being flushed.
    #[must_use]
    pub const fn is_checkpoint_flushing(&self) -> bool {
        self.due.is_some()
    }
}
