//! An in-memory backend for tests, the simulator and experiments.

mod archive;
mod contents;

use crate::archive::{ArchiveCommit, ArchiveStore, PendingBlocks};
use crate::state::{Backend, BackendError, BackendSnapshot, Value, Writes};
use archive::MemoryArchive;
use contents::{Contents, Pairs, Version};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

/// A backend that keeps everything in memory.
///
/// Clones share their contents, like two handles to one file. To simulate a crash, keep a clone,
/// drop the executor, and open a new executor on the clone. An unfinished commit is lost in the
/// crash unless you [complete it](Self::land). This backend enforces the [`Backend`] contract
/// strictly: during a commit, calls that must wait for it return an error.
#[derive(Default)]
pub struct MemoryBackend {
    inner: Arc<Mutex<Database>>,
    /// The archived blocks that each commit includes.
    pending: PendingBlocks,
    /// The number of times that `is_flush_done` returns false before a background commit completes.
    settles_after: u32,
    /// The remaining number of times that `is_flush_done` returns false, if a commit is in
    /// progress.
    polls_left: Option<u32>,
}

/// The state and the archive's tables.
#[derive(Default)]
struct Database {
    state: Contents,
    tables: Contents,
    /// The commit in progress, started through one of the handles.
    pending_commit: Option<PendingCommit>,
}

/// A commit that is not durable yet.
struct PendingCommit {
    writes: Arc<Writes>,
    archive: ArchiveCommit,
    /// The block buffer to notify when the commit completes.
    pending: PendingBlocks,
}

impl Database {
    fn commit(&mut self, PendingCommit { writes, archive, pending }: PendingCommit) {
        self.state.commit(Arc::unwrap_or_clone(writes).into_rows());
        self.tables.commit(archive::rows_of(&archive));
        pending.end_commit(&archive);
    }
}

impl Clone for MemoryBackend {
    /// Returns another handle to the same contents. It does not know about this handle's commit in
    /// progress.
    fn clone(&self) -> Self {
        Self { inner: Arc::clone(&self.inner), settles_after: self.settles_after, ..Self::default() }
    }
}

impl MemoryBackend {
    /// Creates an empty backend.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates an empty backend that simulates slow commits: `is_flush_done` returns false `polls`
    /// times before each one completes.
    #[must_use]
    pub fn with_commit_delay(polls: u32) -> Self {
        Self { settles_after: polls, ..Self::default() }
    }

    /// Returns an independent copy of the durable contents, like a backup.
    #[must_use]
    pub fn copy(&self) -> Self {
        let database = self.lock();
        let copy =
            Database { state: database.state.copy(), tables: database.tables.copy(), pending_commit: None };
        let inner = Arc::new(Mutex::new(copy));
        Self { inner, settles_after: self.settles_after, ..Self::default() }
    }

    /// Returns the buffer of archived blocks that this backend's commits include.
    #[must_use]
    pub fn pending_blocks(&self) -> PendingBlocks {
        self.pending.clone()
    }

    /// Returns read access to the archive's tables.
    #[must_use]
    pub fn archive_store(&self) -> Arc<dyn ArchiveStore> {
        Arc::new(MemoryArchive(Arc::clone(&self.inner)))
    }

    fn lock(&self) -> MutexGuard<'_, Database> {
        lock(&self.inner)
    }

    /// Assembles a commit from `writes` and the pending archive changes.
    fn begin(&self, writes: Arc<Writes>) -> Result<PendingCommit, BackendError> {
        self.refuse_during_commit()?;
        let archive = self.pending.begin_commit(&MemoryArchive(Arc::clone(&self.inner)));
        let archive = archive.map_err(|error| BackendError(error.to_string()))?;
        Ok(PendingCommit { writes, archive, pending: self.pending.clone() })
    }

    /// Simulates a power failure just after the commit in progress became durable, but before its
    /// caller was notified. Call this on a clone after dropping the handle that started the commit.
    pub fn land(&self) {
        let mut database = self.lock();
        if let Some(pending_commit) = database.pending_commit.take() {
            database.commit(pending_commit);
        }
    }

    /// Simulates a power failure before the commit in progress became durable, by discarding that
    /// commit.
    pub fn lose(&self) {
        self.lock().pending_commit = None;
    }

    /// Completes this handle's commit in progress, if there is one.
    fn end_commit(&mut self) {
        if self.polls_left.take().is_some() {
            self.land();
        }
    }

    /// Fails if a commit is in progress. Guards the operations that require `wait_for_flush` to be
    /// called first.
    fn refuse_during_commit(&self) -> Result<(), BackendError> {
        if self.polls_left.is_some() {
            return Err(BackendError("only reads are allowed during a commit".into()));
        }
        Ok(())
    }
}

fn lock(database: &Mutex<Database>) -> MutexGuard<'_, Database> {
    // Nothing panics while the lock is held.
    database.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Backend for MemoryBackend {
    fn get(&self, key: &[u8]) -> Result<Option<Value>, BackendError> {
        Ok(self.lock().state.get(key))
    }

    fn range(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        Ok(self.lock().state.range(from, to, limit))
    }

    fn range_rev(&self, from: &[u8], to: &[u8], limit: usize) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        Ok(self.lock().state.range_rev(from, to, limit))
    }

    fn hashes_per_row(&self) -> u8 {
        1
    }

    fn commit(&mut self, writes: Writes) -> Result<(), BackendError> {
        let commit = self.begin(Arc::new(writes))?;
        let mut database = self.lock();
        database.pending_commit = None;
        database.commit(commit);
        Ok(())
    }

    fn begin_commit(&mut self, writes: Arc<Writes>) -> Result<(), BackendError> {
        let pending_commit = self.begin(writes)?;
        self.lock().pending_commit = Some(pending_commit);
        self.polls_left = Some(self.settles_after);
        Ok(())
    }

    fn is_flush_done(&mut self) -> Result<bool, BackendError> {
        if let Some(polls_left @ 1..) = &mut self.polls_left {
            *polls_left -= 1;
            return Ok(false);
        }
        self.end_commit();
        Ok(true)
    }

    fn wait_for_flush(&mut self) -> Result<(), BackendError> {
        self.end_commit();
        Ok(())
    }

    fn snapshot(&self) -> Result<Box<dyn BackendSnapshot>, BackendError> {
        self.refuse_during_commit()?;
        self.snapshot_during_commit()
    }

    fn snapshot_during_commit(&self) -> Result<Box<dyn BackendSnapshot>, BackendError> {
        let moment = self.lock().state.hold();
        Ok(Box::new(MemorySnapshot { inner: Arc::clone(&self.inner), moment, pairs: OnceLock::new() }))
    }

    fn set_savepoint(&mut self) -> Result<(), BackendError> {
        self.refuse_during_commit()?;
        let mut database = self.lock();
        database.state.set_savepoint();
        database.tables.set_savepoint();
        Ok(())
    }

    fn add_savepoint(&mut self) -> Result<(), BackendError> {
        self.refuse_during_commit()?;
        let mut database = self.lock();
        database.state.add_savepoint();
        database.tables.add_savepoint();
        Ok(())
    }

    fn keep_latest_savepoint(&mut self) -> Result<(), BackendError> {
        self.refuse_during_commit()?;
        let mut database = self.lock();
        database.state.keep_latest_savepoint();
        database.tables.keep_latest_savepoint();
        Ok(())
    }

    fn delete_savepoint(&mut self) -> Result<(), BackendError> {
        self.refuse_during_commit()?;
        let mut database = self.lock();
        database.state.delete_savepoint();
        database.tables.delete_savepoint();
        Ok(())
    }

    fn has_savepoint(&self) -> Result<bool, BackendError> {
        self.refuse_during_commit()?;
        Ok(self.lock().state.has_savepoint())
    }

    fn restore_savepoint(&mut self) -> Result<bool, BackendError> {
        self.refuse_during_commit()?;
        let mut database = self.lock();
        database.tables.restore_savepoint();
        Ok(database.state.restore_savepoint())
    }
}

struct MemorySnapshot {
    inner: Arc<Mutex<Database>>,
    moment: Version,
    /// Loaded lazily, because most snapshots are never read.
    pairs: OnceLock<Pairs>,
}

impl MemorySnapshot {
    fn pairs(&self) -> &Pairs {
        self.pairs.get_or_init(|| lock(&self.inner).state.pairs_at(self.moment))
    }
}

impl Drop for MemorySnapshot {
    fn drop(&mut self) {
        lock(&self.inner).state.unpin(self.moment);
    }
}

impl BackendSnapshot for MemorySnapshot {
    fn get(&self, key: &[u8]) -> Result<Option<Value>, BackendError> {
        let pairs = self.pairs();
        let at = pairs.binary_search_by(|(known, _)| known.as_slice().cmp(key));
        Ok(at.ok().map(|at| Value::clone(&pairs[at].1)))
    }

    fn range(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        let pairs = self.pairs();
        let first = pairs.partition_point(|(key, _)| key.as_slice() < from);
        let found = pairs[first..].iter().take_while(|(key, _)| to.is_none_or(|to| key.as_slice() < to));
        Ok(found.take(limit).cloned().collect())
    }

    fn range_rev(&self, from: &[u8], to: &[u8], limit: usize) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        let pairs = self.pairs();
        let below = &pairs[..pairs.partition_point(|(key, _)| key.as_slice() < to)];
        Ok(below.iter().rev().take_while(|(key, _)| key.as_slice() >= from).take(limit).cloned().collect())
    }
}
