//! A backend in memory, for tests, the simulator and trying things out.

mod archive;
mod contents;

use crate::archive::{ArchiveCommit, ArchiveStore, PendingBlocks};
use crate::state::{Backend, BackendError, BackendSnapshot, Value, Writes};
use archive::MemoryArchive;
use contents::{Contents, Moment, Pairs};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

/// Keeps everything in memory. Clones share their contents, as two openings of one file would: keep
/// a clone, drop the executor, open another one on the clone, and a crash has been played. What was
/// begun and not settled is lost in it, unless it [landed](Self::land). As strict as the
/// [`Backend`] says: whoever asks for what must wait for a commit gets an error.
#[derive(Default)]
pub struct MemoryBackend {
    inner: Arc<Mutex<Database>>,
    /// What each commit takes along.
    pending: PendingBlocks,
    /// How often somebody must ask whether a commit is done before it is.
    settles_after: u32,
    /// How often the commit under way will still be asked for in vain, if there is one.
    asks_left: Option<u32>,
}

/// The state, and the archive's tables beside it.
#[derive(Default)]
struct Database {
    state: Contents,
    tables: Contents,
    /// What an opening has begun.
    begun: Option<Begun>,
}

/// A commit that is not durable yet.
struct Begun {
    writes: Arc<Writes>,
    archive: ArchiveCommit,
    /// Whoever has to hear of its end.
    pending: PendingBlocks,
}

impl Database {
    fn commit(&mut self, Begun { writes, archive, pending }: Begun) {
        self.state.commit(Arc::unwrap_or_clone(writes).into_rows());
        self.tables.commit(archive::rows_of(&archive));
        pending.end_commit(&archive);
    }
}

impl Clone for MemoryBackend {
    /// Another opening of the same contents: it knows nothing of what this one has begun.
    fn clone(&self) -> Self {
        Self { inner: Arc::clone(&self.inner), settles_after: self.settles_after, ..Self::default() }
    }
}

impl MemoryBackend {
    /// An empty one.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// One whose commits take a while: whoever begins one must ask so often in vain before it is
    /// done.
    #[must_use]
    pub fn that_settles_after(asks: u32) -> Self {
        Self { settles_after: asks, ..Self::default() }
    }

    /// A copy that shares nothing with this one: a backup of what is durable now.
    #[must_use]
    pub fn copy(&self) -> Self {
        let database = self.lock();
        let copy = Database { state: database.state.copy(), tables: database.tables.copy(), begun: None };
        let inner = Arc::new(Mutex::new(copy));
        Self { inner, settles_after: self.settles_after, ..Self::default() }
    }

    /// The blocks that its commits take along.
    #[must_use]
    pub fn pending_blocks(&self) -> PendingBlocks {
        self.pending.clone()
    }

    /// Reads the archive's tables.
    #[must_use]
    pub fn archive_store(&self) -> Arc<dyn ArchiveStore> {
        Arc::new(MemoryArchive(Arc::clone(&self.inner)))
    }

    fn lock(&self) -> MutexGuard<'_, Database> {
        lock(&self.inner)
    }

    /// What a commit of these writes is made of.
    fn begin(&self, writes: Arc<Writes>) -> Result<Begun, BackendError> {
        self.refuse_during_commit()?;
        let archive = self.pending.begin_commit(&MemoryArchive(Arc::clone(&self.inner)));
        let archive = archive.map_err(|error| BackendError(error.to_string()))?;
        Ok(Begun { writes, archive, pending: self.pending.clone() })
    }

    /// The power failed when what was begun had just become durable, and before whoever began it
    /// heard of that. For a clone of an opening that is gone.
    pub fn land(&self) {
        let mut database = self.lock();
        if let Some(begun) = database.begun.take() {
            database.commit(begun);
        }
    }

    /// The power failed before what was begun became durable: it never does.
    pub fn lose(&self) {
        self.lock().begun = None;
    }

    /// Ends what was begun.
    fn end_commit(&mut self) {
        if self.asks_left.take().is_some() {
            self.land();
        }
    }

    /// What must be settled before.
    fn refuse_during_commit(&self) -> Result<(), BackendError> {
        if self.asks_left.is_some() {
            return Err(BackendError("it was asked for more than reading during a commit".into()));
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

    fn sums_per_row(&self) -> u8 {
        1
    }

    fn commit(&mut self, writes: Writes) -> Result<(), BackendError> {
        let commit = self.begin(Arc::new(writes))?;
        let mut database = self.lock();
        database.begun = None;
        database.commit(commit);
        Ok(())
    }

    fn begin_commit(&mut self, writes: Arc<Writes>) -> Result<(), BackendError> {
        let begun = self.begin(writes)?;
        self.lock().begun = Some(begun);
        self.asks_left = Some(self.settles_after);
        Ok(())
    }

    fn is_settled(&mut self) -> Result<bool, BackendError> {
        if let Some(asks_left @ 1..) = &mut self.asks_left {
            *asks_left -= 1;
            return Ok(false);
        }
        self.end_commit();
        Ok(true)
    }

    fn settle(&mut self) -> Result<(), BackendError> {
        self.end_commit();
        Ok(())
    }

    fn snapshot(&self) -> Result<Box<dyn BackendSnapshot>, BackendError> {
        self.refuse_during_commit()?;
        let moment = self.lock().state.hold();
        Ok(Box::new(MemorySnapshot { inner: Arc::clone(&self.inner), moment, pairs: OnceLock::new() }))
    }

    fn mark(&mut self) -> Result<(), BackendError> {
        self.refuse_during_commit()?;
        let mut database = self.lock();
        database.state.mark();
        database.tables.mark();
        Ok(())
    }

    fn unmark(&mut self) -> Result<(), BackendError> {
        self.refuse_during_commit()?;
        let mut database = self.lock();
        database.state.unmark();
        database.tables.unmark();
        Ok(())
    }

    fn is_marked(&self) -> Result<bool, BackendError> {
        self.refuse_during_commit()?;
        Ok(self.lock().state.is_marked())
    }

    fn go_back(&mut self) -> Result<bool, BackendError> {
        self.refuse_during_commit()?;
        let mut database = self.lock();
        database.tables.go_back();
        Ok(database.state.go_back())
    }
}

struct MemorySnapshot {
    inner: Arc<Mutex<Database>>,
    moment: Moment,
    /// Most snapshots are never read.
    pairs: OnceLock<Pairs>,
}

impl MemorySnapshot {
    fn pairs(&self) -> &Pairs {
        self.pairs.get_or_init(|| lock(&self.inner).state.pairs_at(self.moment))
    }
}

impl Drop for MemorySnapshot {
    fn drop(&mut self) {
        lock(&self.inner).state.let_go(self.moment);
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
}
