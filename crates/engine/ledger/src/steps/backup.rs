//! Chooses the state from which a backup starts.

use super::Ledger;
use crate::error::ExecutionError;
use crate::state::CheckpointState;
use outvote_types::{CheckpointCertificate, Data, Fetch, Sequence, SequenceOffset};
use std::sync::Arc;

/// The state from which a backup starts. The archive has every block after it.
pub enum BackupBase {
    /// The empty state before the first block.
    Genesis,
    /// A stable checkpoint.
    Stable(Arc<CheckpointState>, CheckpointCertificate),
    /// The state after the last executed block, whose root no quorum has signed.
    Own(Arc<CheckpointState>),
}

impl<T> Ledger<T> {
    /// Returns a state that a quorum's signatures prove, or else the replica's own state. Returns
    /// `None` during a state transfer, and before the first block of a cluster that started from a
    /// snapshot.
    ///
    /// # Errors
    /// Fails if the database fails.
    pub fn backup_base(&mut self) -> Result<Option<BackupBase>, ExecutionError> {
        self.end_block()?;
        if self.executor.interrupted_transfer().is_some() {
            return Ok(None);
        }
        let oldest = self.archive.oldest();
        let replica = self.config.me;
        if let Data::Manifest(manifest) = self.executor.serve(&Fetch::Manifest { replica }, oldest)?
            // E23: no program can execute the blocks on both sides of a switch.
            && self.executor.logic.switched_at.is_none_or(|switch| switch <= manifest.certificate.sequence)
            && oldest <= manifest.certificate.sequence.next()
            && let Some(state) = self.snapshot(manifest.certificate.sequence)
        {
            return Ok(Some(BackupBase::Stable(Arc::clone(state), manifest.certificate)));
        }
        // E23: no program may be able to replay blocks that two programs have executed in turn.
        let has_executed_all = self.executor.opened_at == Sequence(0)
            && self.executor.logic.record.as_ref().is_none_or(|record| record.switches <= 1);
        if has_executed_all
            && oldest <= Sequence(1)
            && self.executor.config.origin == SequenceOffset::default()
        {
            return Ok(Some(BackupBase::Genesis));
        }
        self.request_early_checkpoint();
        Ok(self.executor.copy_state()?.map(|state| BackupBase::Own(Arc::new(state))))
    }
}
