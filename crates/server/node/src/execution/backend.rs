//! Stores the executor's state in the redb database. An archived block is committed together with
//! the state that it produced, or earlier. If the process stops in between, a restart drops the
//! block from the archive, and executes and archives it again.

use super::archive_store::DatabaseArchive;
use super::committer::{Commit, Committer, Outcome};
use super::reclaiming::{Reclaimer, exceeds};
use crate::process::{DiskWatch, Writer};
use outvote_ledger::archive::ArchiveCommit;
use outvote_ledger::{
    Backend, BackendError, BackendSnapshot, HASHES_PER_DISK_ROW, PendingBlocks, RewriteProgress, Value,
    Writes,
};
use outvote_storage::{Batch, Change, Snapshot, StateReader, StateStore, StorageError};
use outvote_types::ReplicaId;
use std::cell::RefCell;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

/// The name of the table that holds the application's state.
const STATE: &str = "state";
/// The maximum size of the blocks that are committed together with the state. A larger amount,
/// which can accumulate before a checkpoint, is committed separately first. Data that exceeds half
/// of the database's cache would be written, evicted, read back for its checksums, and written
/// again.
const BLOCKS_WITH_STATE_MAX: usize = 12 << 20;
/// The delay between successive replicas' writes of a large checkpoint. It is about as long as one
/// such write takes.
const TURN: Duration = Duration::from_millis(100);
/// The number of staggered time slots. In larger clusters, several replicas share a slot.
const TURNS: u16 = 4;
/// A checkpoint counts as large from this many state rows plus KiB of blocks. Smaller ones are
/// written within milliseconds.
const LONG_ROWS: usize = 4096;
const LOST: &str = "the state database cannot be used, because an earlier commit was interrupted";

/// Returns how long this replica delays writing a large checkpoint. All replicas have the same data
/// to write, but a client needs only `f + 1` replies and a block needs only a quorum of votes. It
/// is therefore better for the replicas to be slow one at a time than all at once.
pub(crate) fn turn(me: ReplicaId) -> Duration {
    TURN * u32::from(me.0 % TURNS)
}

/// The executor's storage backend. Each commit writes the state's changes and the archive's new
/// blocks.
pub(crate) struct RedbBackend {
    store: Committer<StateStore, Changes>,
    reader: StateReader,
    watch: Arc<DiskWatch>,
    pending: PendingBlocks,
    /// Used to find the archive entries that a commit deletes.
    archive: DatabaseArchive,
    /// See [`turn`].
    turn: Duration,
    /// Dropping this sender ends the current checkpoint's staggering delay, which is done as soon
    /// as the executor has to wait for that checkpoint.
    stagger_guard: Option<Sender<()>>,
    /// A cached snapshot of the last committed state, so that reads do not each open a new one.
    current: RefCell<Option<Snapshot>>,
    /// The disk space that the file took when this process last set a savepoint, or else 0.
    bytes_at_savepoint: u64,
    reclaimer: Reclaimer,
}

impl RedbBackend {
    /// Creates the backend and spawns its commit thread.
    ///
    /// # Errors
    /// Fails if the operating system cannot create a thread.
    pub(crate) fn new(
        store: StateStore,
        pending: PendingBlocks,
        watch: Arc<DiskWatch>,
        turn: Duration,
    ) -> std::io::Result<Self> {
        let reader = store.reader();
        let current = RefCell::new(None);
        let archive = DatabaseArchive::new(store.reader(), None);
        let reclaimer = Reclaimer::new(&store);
        let store = Committer::start(store)?;
        Ok(Self {
            store,
            reader,
            watch,
            pending,
            archive,
            turn,
            stagger_guard: None,
            current,
            bytes_at_savepoint: 0,
            reclaimer,
        })
    }
}

impl Drop for RedbBackend {
    /// Waits for the last commit, because another process may lock the directory only after all
    /// writes have finished. The writer is dropped afterwards.
    fn drop(&mut self) {
        if let Err(error) = self.wait_for_flush() {
            tracing::error!(%error, "the last commit of the state failed");
        }
    }
}

fn failed(error: impl std::fmt::Display) -> BackendError {
    BackendError(error.to_string())
}

impl RedbBackend {
    fn read<T>(&self, read: impl FnOnce(&Snapshot) -> Result<T, BackendError>) -> Result<T, BackendError> {
        let mut current = self.current.borrow_mut();
        match &mut *current {
            Some(now) => read(now),
            none => read(none.insert(self.reader.snapshot().map_err(failed)?)),
        }
    }

    /// Performs a blocking write, whose duration is monitored to detect a stuck disk (D28).
    fn write<T>(
        &mut self,
        work: impl FnOnce(&mut StateStore) -> Result<T, StorageError>,
    ) -> Result<T, BackendError> {
        self.wait_for_flush()?;
        let store = self.store.writer_mut().ok_or_else(|| failed(LOST))?;
        self.watch.during(Writer::State, || work(store)).map_err(failed)
    }

    /// D28: unlike a `write`, this takes long on a healthy disk too, so it never counts as stuck.
    fn reclaim<T>(
        &mut self,
        work: impl FnOnce(&mut Reclaimer, &mut StateStore) -> Result<T, StorageError>,
    ) -> Result<T, BackendError> {
        self.wait_for_flush()?;
        *self.current.get_mut() = None;
        work(&mut self.reclaimer, self.store.writer_mut().ok_or_else(|| failed(LOST))?).map_err(failed)
    }

    /// Handles the result of a finished commit.
    fn on_flush_done(&mut self, done: Outcome<StorageError>) -> Result<(), BackendError> {
        // Discard the cached snapshot, so that the next read sees the committed changes.
        *self.current.get_mut() = None;
        done.map_err(failed)
    }

    /// Collects the state writes and the pending archive changes for one commit.
    fn changes(&mut self, writes: Arc<Writes>) -> Result<Changes, BackendError> {
        // Close the cached snapshot first, because the database cannot reuse pages that an open
        // reader can see.
        *self.current.get_mut() = None;
        let archived = self.pending.begin_commit(&self.archive).map_err(failed)?;
        Ok(Changes { writes, archived, pending: self.pending.clone(), turn: None })
    }
}

/// The changes to the state and to the archive that make up one commit.
struct Changes {
    writes: Arc<Writes>,
    archived: ArchiveCommit,
    pending: PendingBlocks,
    /// The staggering delay before this commit. Dropping the channel's sender ends the delay early.
    turn: Option<(Duration, Receiver<()>)>,
}

impl Commit<StateStore> for Changes {
    type Error = StorageError;

    fn commit(&self, store: &mut StateStore) -> Result<(), StorageError> {
        if let Some((turn, stagger_guard)) = &self.turn {
            let _ = stagger_guard.recv_timeout(*turn);
        }
        let add_blocks = |batch: &mut Batch<'_>| {
            self.archived.write(|table, key, value| batch.add(Change { table, key, value }));
            if let Some((key, value)) = self.archived.format_row() {
                batch.add(Change { table: STATE, key, value: Some(&value) });
            }
        };
        let add_state = |batch: &mut Batch<'_>| {
            let rows = self.writes.rows().map(|(key, value)| Change { table: STATE, key, value });
            batch.add_sorted(&rows.collect::<Vec<_>>());
        };
        if self.writes.is_empty() || self.archived.bytes() <= BLOCKS_WITH_STATE_MAX {
            store.commit_all(|batch| {
                add_blocks(batch);
                add_state(batch);
            })?;
        } else {
            // E11: if the process dies between these two commits, the restart drops the blocks and
            // executes them again.
            store.commit_all(add_blocks)?;
            store.commit_all(add_state)?;
        }
        self.pending.end_commit(&self.archived);
        if self.writes.is_empty() {
            store.continue_rewrite();
        }
        Ok(())
    }
}

impl Backend for RedbBackend {
    fn hashes_per_row(&self) -> u8 {
        HASHES_PER_DISK_ROW
    }

    fn get(&self, key: &[u8]) -> Result<Option<Value>, BackendError> {
        self.read(|now| now.get(STATE, key).map(|value| value.map(Value::from)).map_err(failed))
    }

    fn range(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        self.read(|now| page(now, from, to, limit))
    }

    fn range_rev(&self, from: &[u8], to: &[u8], limit: usize) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        self.read(|now| page_rev(now, from, to, limit))
    }

    fn commit(&mut self, writes: Writes) -> Result<(), BackendError> {
        self.wait_for_flush()?;
        let changes = self.changes(Arc::new(writes))?;
        self.write(|store| changes.commit(store))
    }

    fn begin_commit(&mut self, writes: Arc<Writes>) -> Result<(), BackendError> {
        self.wait_for_flush()?;
        // Collect the changes on this thread, because the archive matches this state only until the
        // next block is executed.
        let changes = self.changes(writes)?;
        self.store.begin(changes).map_err(failed)
    }

    fn begin_checkpoint(&mut self, writes: Arc<Writes>) -> Result<(), BackendError> {
        self.wait_for_flush()?;
        let mut changes = self.changes(writes)?;
        if changes.writes.len() + changes.archived.bytes() / 1024 >= LONG_ROWS {
            let (stagger_guard, ends) = channel();
            self.stagger_guard = Some(stagger_guard);
            changes.turn = Some((self.turn, ends));
        }
        self.store.begin(changes).map_err(failed)
    }

    fn is_flush_done(&mut self) -> Result<bool, BackendError> {
        match self.store.poll_flush() {
            Some(done) => self.on_flush_done(done).map(|()| true),
            None if self.store.is_lost() => Err(failed(LOST)),
            None => Ok(!self.store.is_committing()),
        }
    }

    fn wait_for_flush(&mut self) -> Result<(), BackendError> {
        if self.is_flush_done()? {
            return Ok(());
        }
        self.stagger_guard = None;
        // D28: a background commit counts as stuck only from the moment that the executor waits for
        // it.
        let done = self.watch.during(Writer::State, || self.store.wait_for_flush());
        done.map_or(Ok(()), |done| self.on_flush_done(done))
    }

    fn snapshot(&self) -> Result<Box<dyn BackendSnapshot>, BackendError> {
        Ok(Box::new(RedbSnapshot(self.reader.snapshot().map_err(failed)?)))
    }

    fn set_savepoint(&mut self) -> Result<(), BackendError> {
        self.bytes_at_savepoint = self.write(|store| store.set_savepoint().map(|()| store.disk_bytes()))?;
        Ok(())
    }

    fn add_savepoint(&mut self) -> Result<(), BackendError> {
        self.write(StateStore::add_savepoint)
    }

    fn keep_latest_savepoint(&mut self) -> Result<(), BackendError> {
        self.write(StateStore::keep_latest_savepoint)
    }

    fn delete_savepoint(&mut self) -> Result<(), BackendError> {
        self.write(StateStore::delete_savepoint)
    }

    fn reclaim_space(&mut self) -> Result<(), BackendError> {
        let before = self.bytes_at_savepoint;
        self.reclaim(
            |reclaimer, store| if exceeds(store, before) { reclaimer.rewrite_now(store) } else { Ok(()) },
        )
    }

    fn is_wasteful(&self) -> bool {
        self.store.writer().is_some_and(|store| self.reclaimer.is_wasteful(store))
    }

    fn rewrite(&mut self) -> RewriteProgress {
        self.store.writer_mut().map_or(RewriteProgress::Failed, |store| self.reclaimer.poll(store))
    }

    fn finish_rewrite(&mut self) -> Result<bool, BackendError> {
        self.reclaim(Reclaimer::finish)
    }

    fn cancel_rewrite(&mut self) {
        self.store.writer_mut().into_iter().for_each(StateStore::cancel_rewrite);
    }

    fn has_savepoint(&self) -> Result<bool, BackendError> {
        let store = self.store.writer().ok_or_else(|| {
            failed("the state database's savepoint cannot be read while a commit is in progress")
        })?;
        store.has_savepoint().map_err(failed)
    }

    fn restore_savepoint(&mut self) -> Result<bool, BackendError> {
        *self.current.get_mut() = None;
        self.write(StateStore::restore_savepoint)
    }
}

struct RedbSnapshot(Snapshot);

impl BackendSnapshot for RedbSnapshot {
    fn get(&self, key: &[u8]) -> Result<Option<Value>, BackendError> {
        self.0.get(STATE, key).map(|value| value.map(Value::from)).map_err(failed)
    }

    fn range(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        page(&self.0, from, to, limit)
    }

    fn range_rev(&self, from: &[u8], to: &[u8], limit: usize) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        page_rev(&self.0, from, to, limit)
    }
}

fn page(
    snapshot: &Snapshot,
    from: &[u8],
    to: Option<&[u8]>,
    limit: usize,
) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
    let end = to.map_or(Bound::Unbounded, Bound::Excluded);
    let mut pairs = Vec::new();
    let mut start = from.to_vec();
    while pairs.len() < limit {
        // Read no more rows than needed, because most ranges are short and the table can be
        // arbitrarily large.
        let room = limit - pairs.len();
        let page = snapshot.first(room, STATE, Bound::Included(&start), end).map_err(failed)?;
        pairs.extend(page.entries.into_iter().map(|(key, value)| (key, Value::from(value))));
        match page.next {
            Some(next) => start = next,
            None => break,
        }
    }
    Ok(pairs)
}

fn page_rev(
    snapshot: &Snapshot,
    from: &[u8],
    to: &[u8],
    limit: usize,
) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
    let mut pairs: Vec<(Vec<u8>, Value)> = Vec::new();
    while pairs.len() < limit {
        let end = Bound::Excluded(pairs.last().map_or(to, |(key, _)| key));
        let page = snapshot.last(limit - pairs.len(), STATE, Bound::Included(from), end).map_err(failed)?;
        pairs.extend(page.entries.into_iter().map(|(key, value)| (key, Value::from(value))));
        if page.next.is_none() {
            break;
        }
    }
    Ok(pairs)
}
