//! The executor's state in the kept database. Archived blocks go into the same commit as the state
//! that they led to, or into an earlier one: then a restart drops them, and executes and archives
//! them again.

use super::archive_store::DatabaseArchive;
use super::committer::{Commit, Committer, Outcome};
use crate::process::{DiskWatch, Writer};
use outvote_ledger::archive::ArchiveCommit;
use outvote_ledger::{
    Backend, BackendError, BackendSnapshot, PendingBlocks, SUMS_PER_DISK_ROW, Value, Writes,
};
use outvote_storage::{Batch, Change, Snapshot, StateReader, StateStore, StorageError};
use outvote_types::ReplicaId;
use std::cell::RefCell;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

/// The table of the executed state.
const STATE: &str = "state";
/// Bytes of blocks that go into one commit with the state. More of them, as gather before a
/// checkpoint, go into one of their own before it: what does not fit into half of the database's
/// cache is written, dropped, read again for its checksums, and written once more.
const BLOCKS_WITH_STATE_MAX: usize = 12 << 20;
/// By so much later each replica writes a long checkpoint than the one before it: about as long as
/// that takes.
const TURN: Duration = Duration::from_millis(100);
/// So many replicas take turns. Of more than that some write at the same time.
const TURNS: u16 = 4;
/// Rows of the state, or KiB of blocks, from which on a checkpoint is long. Fewer are written
/// within milliseconds.
const LONG_ROWS: usize = 4096;
const LOST: &str = "an earlier commit broke off";

/// How long others write a checkpoint before this replica does. A client needs answers of `f + 1`
/// of them only, and a block votes of a quorum: better one of them is slow at a time than all at
/// once, for all have the same to write.
pub(crate) fn turn(me: ReplicaId) -> Duration {
    TURN * u32::from(me.0 % TURNS)
}

/// The state table and, with each commit, the archive's new blocks.
pub(crate) struct RedbBackend {
    store: Committer<StateStore, Changes>,
    reader: StateReader,
    watch: Arc<DiskWatch>,
    pending: PendingBlocks,
    /// For what a commit deletes of the archive.
    archive: DatabaseArchive,
    /// See [`turn`].
    turn: Duration,
    /// While it is there, nobody waits for the checkpoint under way.
    leisure: Option<Sender<()>>,
    /// The state since the last commit: opened once, not at every read.
    current: RefCell<Option<Snapshot>>,
}

impl RedbBackend {
    /// Starts the thread that commits.
    ///
    /// # Errors
    /// When the system has no thread left.
    pub(crate) fn new(
        store: StateStore,
        pending: PendingBlocks,
        watch: Arc<DiskWatch>,
        turn: Duration,
    ) -> std::io::Result<Self> {
        let (reader, current) = (store.reader(), RefCell::new(None));
        let archive = DatabaseArchive::new(store.reader(), None);
        let store = Committer::start(store)?;
        Ok(Self { store, reader, watch, pending, archive, turn, leisure: None, current })
    }
}

impl Drop for RedbBackend {
    /// The folder is locked, and another process may have it, only once nobody writes to it: the
    /// writer goes after this.
    fn drop(&mut self) {
        if let Err(error) = self.settle() {
            tracing::error!(%error, "the last commit of the state failed");
        }
    }
}

fn failed(error: impl std::fmt::Display) -> BackendError {
    BackendError(error.to_string())
}

impl RedbBackend {
    fn read<T>(&self, look: impl FnOnce(&Snapshot) -> Result<T, BackendError>) -> Result<T, BackendError> {
        let mut current = self.current.borrow_mut();
        match &mut *current {
            Some(now) => look(now),
            none => look(none.insert(self.reader.snapshot().map_err(failed)?)),
        }
    }

    /// Has the writer do something that others wait for: D28 counts for how long.
    fn write<T>(
        &mut self,
        work: impl FnOnce(&mut StateStore) -> Result<T, StorageError>,
    ) -> Result<T, BackendError> {
        self.settle()?;
        let store = self.store.writer_mut().ok_or_else(|| failed(LOST))?;
        self.watch.during(Writer::State, || work(store)).map_err(failed)
    }

    /// The commit is done.
    fn was_settled(&mut self, done: Outcome<StorageError>) -> Result<(), BackendError> {
        // What was read so far is older; what was committed is in the next snapshot.
        *self.current.get_mut() = None;
        done.map_err(failed)
    }

    /// Everything that a commit with these writes changes.
    fn changes(&mut self, writes: Arc<Writes>) -> Result<Changes, BackendError> {
        // Pages that an open reader sees are not used again, so it ends first.
        *self.current.get_mut() = None;
        let archived = self.pending.begin_commit(&self.archive).map_err(failed)?;
        Ok(Changes { writes, archived, pending: self.pending.clone(), turn: None })
    }
}

/// One commit: the state's changes, and the archive's.
struct Changes {
    writes: Arc<Writes>,
    archived: ArchiveCommit,
    pending: PendingBlocks,
    /// How long it waits for its turn, unless the other side of this is gone.
    turn: Option<(Duration, Receiver<()>)>,
}

impl Commit<StateStore> for Changes {
    type Error = StorageError;

    fn commit(&self, store: &mut StateStore) -> Result<(), StorageError> {
        if let Some((turn, leisure)) = &self.turn {
            let _ = leisure.recv_timeout(*turn);
        }
        let add_blocks = |batch: &mut Batch<'_>| {
            self.archived.write(|table, key, value| batch.add(Change { table, key, value }));
        };
        let add_state = |batch: &mut Batch<'_>| {
            let rows = self.writes.rows().map(|(key, value)| Change { table: STATE, key, value });
            rows.for_each(|change| batch.add(change));
        };
        if self.writes.is_empty() || self.archived.bytes() <= BLOCKS_WITH_STATE_MAX {
            store.commit_all(|batch| {
                add_blocks(batch);
                add_state(batch);
            })?;
        } else {
            // E11: a process that dies between the two drops the blocks at its start, and executes
            // them again.
            store.commit_all(add_blocks)?;
            store.commit_all(add_state)?;
        }
        self.pending.end_commit(&self.archived);
        Ok(())
    }
}

impl Backend for RedbBackend {
    fn sums_per_row(&self) -> u8 {
        SUMS_PER_DISK_ROW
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

    fn commit(&mut self, writes: Writes) -> Result<(), BackendError> {
        self.settle()?;
        let changes = self.changes(Arc::new(writes))?;
        self.write(|store| changes.commit(store))
    }

    fn begin_commit(&mut self, writes: Arc<Writes>) -> Result<(), BackendError> {
        self.settle()?;
        // On this thread: the archive is at this very block now, and will be further in a moment.
        let changes = self.changes(writes)?;
        self.store.begin(changes).map_err(failed)
    }

    fn begin_checkpoint(&mut self, writes: Arc<Writes>) -> Result<(), BackendError> {
        self.settle()?;
        let mut changes = self.changes(writes)?;
        if changes.writes.len() + changes.archived.bytes() / 1024 >= LONG_ROWS {
            let (leisure, ends) = channel();
            self.leisure = Some(leisure);
            changes.turn = Some((self.turn, ends));
        }
        self.store.begin(changes).map_err(failed)
    }

    fn is_settled(&mut self) -> Result<bool, BackendError> {
        match self.store.try_settle() {
            Some(done) => self.was_settled(done).map(|()| true),
            None if self.store.is_lost() => Err(failed(LOST)),
            None => Ok(!self.store.is_away()),
        }
    }

    fn settle(&mut self) -> Result<(), BackendError> {
        if self.is_settled()? {
            return Ok(());
        }
        self.leisure = None;
        // D28: only now does somebody wait for it.
        let done = self.watch.during(Writer::State, || self.store.settle());
        done.map_or(Ok(()), |done| self.was_settled(done))
    }

    fn snapshot(&self) -> Result<Box<dyn BackendSnapshot>, BackendError> {
        Ok(Box::new(RedbSnapshot(self.reader.snapshot().map_err(failed)?)))
    }

    fn mark(&mut self) -> Result<(), BackendError> {
        self.write(StateStore::mark)
    }

    fn unmark(&mut self) -> Result<(), BackendError> {
        self.write(StateStore::unmark)
    }

    fn is_marked(&self) -> Result<bool, BackendError> {
        let store = self.store.writer().ok_or_else(|| failed("it was asked for its mark during a commit"))?;
        store.is_marked().map_err(failed)
    }

    fn go_back(&mut self) -> Result<bool, BackendError> {
        *self.current.get_mut() = None;
        self.write(StateStore::go_back)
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
        // No more than is wanted: most ranges are short, and lie in a table of any length.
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
