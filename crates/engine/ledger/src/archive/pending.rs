//! The buffer of executed blocks that have not been stored in the database yet.

use super::block::ArchivedBlock;
use super::commit::ArchiveCommit;
use super::finished::FinishedRequests;
use super::retention::{PruneBounds, sweep};
use super::{ArchiveStore, Row};
use crate::error::ExecutionError;
use outvote_types::{Certificate, Digest, Nonce, PublicKey, Sequence};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The blocks that are waiting for the next state commit. The archive's readers and the state's
/// [`Backend`](crate::Backend) share this buffer.
#[derive(Clone, Debug, Default)]
pub struct PendingBlocks(Arc<Mutex<Pending>>);

/// The mutex-protected contents of `PendingBlocks`.
#[derive(Debug, Default)]
pub(super) struct Pending {
    pub(super) blocks: BTreeMap<Sequence, Arc<ArchivedBlock>>,
    pub(super) certificates: BTreeMap<Sequence, Certificate>,
    pub(super) ids: BTreeMap<Digest, Sequence>,
    /// The requests that finished in blocks which are not part of any commit yet.
    ended: FinishedRequests,
    /// The finished requests that are part of the commit in progress.
    committing_ended: Arc<FinishedRequests>,
    bytes: usize,
    /// The portion of `bytes` that belongs to the commit in progress.
    committing_bytes: usize,
    /// Rows that the next commit writes or deletes regardless of the floor.
    pub(super) extra_rows: Vec<Row>,
    pub(super) floor: PruneBounds,
    stored_floor: PruneBounds,
    /// The block that was executed last.
    pub(super) newest: Sequence,
    /// Grows whenever a block up to `newest` may have been replaced or rolled back.
    pub(super) revision: u64,
}

impl Pending {
    pub(super) fn add(&mut self, block: Arc<ArchivedBlock>) {
        let sequence = block.sequence();
        self.revision += u64::from(sequence <= self.newest);
        self.newest = sequence;
        for (session, nonce) in block.ended_requests() {
            self.ended.add(session, nonce, sequence);
        }
        self.ids.insert(block.id(), sequence);
        self.bytes += block.bytes();
        if let Some(replaced) = self.blocks.insert(sequence, block) {
            self.bytes -= replaced.bytes();
        }
    }

    /// Returns the block in which a request finished, if that block is still buffered.
    pub(super) fn executed_at(&self, session: &PublicKey, nonce: Nonce) -> Option<Sequence> {
        self.ended.find(session, nonce).or_else(|| self.committing_ended.find(session, nonce))
    }

    /// Returns the number of buffered bytes that are not part of any commit yet.
    pub(super) const fn fresh_bytes(&self) -> usize {
        self.bytes.saturating_sub(self.committing_bytes)
    }

    /// Records that a database rollback restored the floor `stored`, which is no higher than the
    /// one in memory.
    pub(super) const fn on_rolled_back(&mut self, stored: PruneBounds) {
        self.floor.swept = stored.swept;
        self.stored_floor = stored;
        self.revision += 1;
    }

    /// Builds a commit from everything buffered. The blocks stay readable here until the commit is
    /// durable. `swept` is the sequence number below which the same commit deletes blocks.
    fn take(&mut self, swept: Sequence) -> ArchiveCommit {
        self.committing_bytes = self.bytes;
        // No other commit can be in progress, because a failed commit stops the replica (D20).
        self.committing_ended = Arc::new(std::mem::take(&mut self.ended));
        // Blocks that this commit inserts may already be pruned. Keep `swept` from passing them, so
        // that a later commit deletes them.
        let swept = self.blocks.keys().next().map_or(swept, |first| swept.min(*first));
        let floor = PruneBounds { swept: self.floor.swept.max(swept), ..self.floor };
        ArchiveCommit {
            rows: std::mem::take(&mut self.extra_rows),
            blocks: self.blocks.values().cloned().collect(),
            bytes: self.bytes,
            ended: Arc::clone(&self.committing_ended),
            certificates: self.certificates.clone(),
            floor,
            is_floor_new: floor != self.stored_floor,
        }
    }

    fn remove(&mut self, stored: &Arc<ArchivedBlock>) {
        let sequence = stored.sequence();
        // A state repair may have replaced the block since the commit started.
        if !self.blocks.get(&sequence).is_some_and(|block| Arc::ptr_eq(block, stored)) {
            return;
        }
        self.blocks.remove(&sequence);
        self.bytes -= stored.bytes();
        self.committing_bytes = self.committing_bytes.saturating_sub(stored.bytes());
        self.ids.remove(&stored.id());
    }
}

impl PendingBlocks {
    pub(super) fn lock(&self) -> MutexGuard<'_, Pending> {
        // Ignore poisoning: the lock only guards a buffer and its indexes, which replaying the log
        // rebuilds.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the archive changes that the next state commit must include.
    ///
    /// # Errors
    /// Fails if the database cannot be read or is corrupt.
    pub fn begin_commit(&self, store: &dyn ArchiveStore) -> Result<ArchiveCommit, ExecutionError> {
        let floor = self.lock().floor;
        let (given_up, swept) = sweep(store, floor)?;
        let mut commit = self.lock().take(swept);
        commit.rows.extend(given_up);
        Ok(commit)
    }

    /// Drops the buffered data of a commit that has become durable. Readers now find it in the
    /// database.
    pub fn end_commit(&self, commit: &ArchiveCommit) {
        for block in &commit.blocks {
            // Take the lock once per block, so that execution, which also needs it for each block,
            // is not held up.
            self.lock().remove(block);
        }
        let mut pending = self.lock();
        pending.committing_bytes = 0;
        pending.committing_ended = Arc::default();
        // Keep any certificate that has been added or replaced since the commit started.
        pending.certificates.retain(|sequence, held| commit.certificates.get(sequence) != Some(held));
        pending.floor.swept = pending.floor.swept.max(commit.floor.swept);
        pending.stored_floor = commit.floor;
    }
}
