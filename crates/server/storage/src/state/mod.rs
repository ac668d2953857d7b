//! The embedded database for the application's state: ordered key-value tables with atomic batch
//! commits.
//!
//! Each value has a checksum over its table, key and content. Each block of the file has one over
//! its position and content. Corruption therefore causes an error, never a wrong result, and a
//! damaged state can be rebuilt from peers.

pub(crate) mod backend;
mod batch;
mod blocks;
pub(crate) mod error_guard;
pub(crate) mod growth;
mod rewrite;
mod savepoints;
mod scratch;
mod snapshot;

use outvote_util::os::{self, UnixMode as _};
use std::fs::OpenOptions;
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError, RwLock};

use redb::backends::{FileBackend, InMemoryBackend};
use redb::{Database, ReadTransaction, ReadableDatabase, StorageBackend, TableDefinition};

use crate::error::{Poison, StorageError};
pub use batch::Batch;
use blocks::ChecksummedBlocks;
use error_guard::Guard;
use rewrite::Draft;

/// The maximum size of a key.
pub const KEY_MAX_BYTES: usize = 4096;
/// The maximum size of a value.
const VALUE_MAX_BYTES: usize = 64 << 20;
/// The maximum number of entries in a page of results.
pub const PAGE_MAX_ENTRIES: usize = 4096;
/// The size at which a page of results ends. Its last entry may exceed it.
pub const PAGE_MAX_BYTES: usize = 4 << 20;

type OpenTable = redb::ReadOnlyTable<&'static [u8], &'static [u8]>;
type Table<'name> = TableDefinition<'name, &'static [u8], &'static [u8]>;

/// Settings of the state database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StateOptions {
    /// The size of the page cache for reads and writes, in bytes.
    pub cache_bytes: usize,
    /// A file up to this size is fully checked when it is opened. In a larger file, damage is found
    /// when it is read, and the next open then checks the whole file.
    pub check_max_bytes: u64,
}

impl Default for StateOptions {
    /// Uses a 32 MiB cache. That keeps a replica small, and the operating system caches the file
    /// too. One commit's pages should fit into half the cache, or they are evicted and reread for
    /// their checksums.
    ///
    /// Files up to 64 MiB are checked on opening, which takes a fraction of a second. The limit
    /// keeps startup time from growing with the state.
    fn default() -> Self {
        Self { cache_bytes: 32 << 20, check_max_bytes: 64 << 20 }
    }
}

/// One write or deletion in a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Change<'batch> {
    /// The table's name.
    pub table: &'batch str,
    /// The key to write or remove.
    pub key: &'batch [u8],
    /// The new value; `None` removes the key.
    pub value: Option<&'batch [u8]>,
}

/// One page of the results of a range query, in key order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Page {
    /// Keys and values.
    pub entries: Vec<(Vec<u8>, Vec<u8>)>,
    /// The key at which the next page starts, or `None` if this is the last page.
    pub next: Option<Vec<u8>>,
}

/// The state database, which has a single writer.
#[derive(Debug)]
pub struct StateStore {
    reader: StateReader,
    poison: Poison,
    /// `None` if the database is not a real file.
    file: Option<(PathBuf, StateOptions)>,
    /// The rewrite in progress, or the reason why it has failed.
    draft: Option<Result<Box<Draft>, StorageError>>,
    added_bytes: i64,
}

/// A cloneable handle with which other threads read the latest committed state.
#[derive(Debug, Clone)]
pub struct StateReader {
    /// Only the end of a rewrite takes the write lock.
    shared: Arc<RwLock<Shared>>,
    guard: Guard,
}

#[derive(Debug)]
struct Shared {
    /// `None` if the file could not be opened again after a rewrite.
    database: Option<Database>,
    /// Each open snapshot has a clone.
    snapshots: Arc<()>,
}

/// A consistent read-only view that later commits do not affect. Drop it soon, because it prevents
/// the space of overwritten data from being reused.
#[derive(Debug)]
pub struct Snapshot {
    transaction: ReadTransaction,
    guard: Guard,
    /// A cache of opened tables, because opening one costs as much as reading a key.
    tables: Mutex<Vec<(String, Arc<OpenTable>)>>,
    /// Declared last, so that the snapshot counts as open until its transaction has ended.
    _counted: Arc<()>,
}

impl StateStore {
    /// Opens the database file at `path`, creating it if necessary.
    pub fn open(path: impl AsRef<Path>, options: StateOptions) -> Result<Self, StorageError> {
        let path = path.as_ref();
        let guard = Guard::of_file(path);
        let is_new = !path.exists();
        if is_new {
            // Damage recorded for a deleted file does not apply to the new one. Clear it first, in
            // case the process crashes during creation.
            guard.remove_damage_marker();
        }
        let suspicion = guard.recorded_damage().filter(|_| !is_new);
        let (database, is_checked) = guard.run("open", || open_file(path, options, suspicion.is_some()))?;
        if is_checked {
            guard.clear_damage_marker(suspicion)?;
        }
        if is_new {
            let above = path.parent().filter(|above| !above.as_os_str().is_empty()).unwrap_or(Path::new("."));
            crate::disk::real::sync_dir(above)?;
        }
        Ok(Self { file: Some((path.into(), options)), ..Self::new(database, guard) })
    }

    /// Creates an in-memory database.
    pub fn in_memory(options: StateOptions) -> Result<Self, StorageError> {
        Self::on_backend(InMemoryBackend::new(), "the state in memory", options)
    }

    /// Opens a database on any backend, such as a [`crate::DiskFile`]. `name` is used in error
    /// messages.
    pub fn on_backend(
        storage: impl StorageBackend,
        name: &str,
        options: StateOptions,
    ) -> Result<Self, StorageError> {
        let guard = Guard::new(name.to_owned());
        let database = guard.run("open", || {
            let is_checked = storage.len()? <= options.check_max_bytes;
            create(ChecksummedBlocks::open(storage)?, options, is_checked)
        })?;
        Ok(Self::new(database, guard))
    }

    fn new(database: Database, guard: Guard) -> Self {
        let shared = Arc::new(RwLock::new(Shared { database: Some(database), snapshots: Arc::default() }));
        let reader = StateReader { shared, guard };
        Self { reader, poison: Poison::default(), file: None, draft: None, added_bytes: 0 }
    }

    /// Atomically and durably commits a batch of changes. The last change to a key wins. After a
    /// storage failure, every later commit returns the same error.
    pub fn commit<'batch>(
        &mut self,
        changes: impl IntoIterator<Item = Change<'batch>>,
    ) -> Result<(), StorageError> {
        self.commit_all(|batch| changes.into_iter().for_each(|change| batch.add(change)))
    }

    /// Like [`commit`](Self::commit), but `add` supplies the changes one at a time. Use this for
    /// batches that are too large to keep in memory.
    pub fn commit_all(&mut self, add: impl FnOnce(&mut Batch<'_>)) -> Result<(), StorageError> {
        self.poison.check()?;
        let uncopied = self.draft.iter().flatten().map(|draft| &draft.uncopied).next();
        let written = self
            .poison
            .keep(self.reader.run("commit", |database| batch::write(database, uncopied, add)))??;
        self.added_bytes += written.added_bytes;
        if !written.to_mirror.is_empty() {
            self.mirror(&written.to_mirror);
        }
        Ok(())
    }

    /// Returns the disk space that the file takes, or 0 if that is unknown. If the file is sparse,
    /// its length can be much greater.
    pub fn disk_bytes(&self) -> u64 {
        let metadata = self.file.as_ref().and_then(|(path, _)| path.metadata().ok());
        metadata.map_or(0, |metadata| os::allocated_bytes(&metadata))
    }

    /// Returns the size of the rows that this handle has added, less those that it has removed.
    pub const fn added_bytes(&self) -> i64 {
        self.added_bytes
    }

    /// Returns a read handle for other threads.
    pub fn reader(&self) -> StateReader {
        self.reader.clone()
    }

    /// Returns the value of a key.
    pub fn get(&self, table: &str, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.reader.get(table, key)
    }

    /// Returns the first page of a table's entries between two bounds.
    pub fn range(&self, table: &str, from: Bound<&[u8]>, to: Bound<&[u8]>) -> Result<Page, StorageError> {
        self.reader.range(table, from, to)
    }

    /// Returns a consistent view of the current state.
    pub fn snapshot(&self) -> Result<Snapshot, StorageError> {
        self.reader.snapshot()
    }
}

impl Shared {
    fn database(&self) -> Result<&Database, redb::Error> {
        self.database.as_ref().ok_or(redb::Error::DatabaseClosed)
    }
}

impl StateReader {
    fn run<T>(
        &self,
        operation: &'static str,
        call: impl FnOnce(&Database) -> Result<T, redb::Error>,
    ) -> Result<T, StorageError> {
        let shared = self.shared.read().unwrap_or_else(PoisonError::into_inner);
        self.guard.run(operation, || call(shared.database()?))
    }

    /// Returns the value of a key.
    pub fn get(&self, table: &str, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.snapshot()?.get(table, key)
    }

    /// Returns the first page of a table's entries between two bounds.
    pub fn range(&self, table: &str, from: Bound<&[u8]>, to: Bound<&[u8]>) -> Result<Page, StorageError> {
        self.snapshot()?.range(table, from, to)
    }

    /// Returns a consistent view of the current state.
    pub fn snapshot(&self) -> Result<Snapshot, StorageError> {
        let shared = self.shared.read().unwrap_or_else(PoisonError::into_inner);
        let transaction =
            self.guard.run("read", || Ok::<_, redb::Error>(shared.database()?.begin_read()?))?;
        let guard = self.guard.clone();
        let tables = Mutex::default();
        Ok(Snapshot { transaction, guard, tables, _counted: Arc::clone(&shared.snapshots) })
    }
}

/// Opens or creates a database file. Also returns whether the whole file was checked.
fn open_file(path: &Path, options: StateOptions, is_suspect: bool) -> Result<(Database, bool), redb::Error> {
    let mut file = OpenOptions::new();
    // Like the log, the file is private, because it holds the application's data.
    let file = file.read(true).write(true).create(true).truncate(false).unix_mode(0o600).open(path)?;
    let is_checked = is_suspect || file.metadata()?.len() <= options.check_max_bytes;
    let file = FileBackend::new(file);
    // redb locks the file too, but only after `ChecksummedBlocks` has already accessed it.
    if !file.try_lock_range(Bound::Unbounded, Bound::Unbounded)? {
        return Err(redb::Error::DatabaseAlreadyOpen);
    }
    let blocks = ChecksummedBlocks::open(file)?;
    blocks.unlock_range(Bound::Unbounded, Bound::Unbounded)?;
    Ok((create(blocks, options, is_checked)?, is_checked))
}

/// Opens or creates a database on `blocks`.
fn create(
    blocks: ChecksummedBlocks<impl StorageBackend>,
    options: StateOptions,
    is_checked: bool,
) -> Result<Database, redb::Error> {
    let mut builder = Database::builder();
    builder.set_cache_size(options.cache_bytes).set_check_integrity_on_open(is_checked);
    Ok(builder.create_with_backend(blocks)?)
}

fn check_size(what: &'static str, size: usize, max: usize) -> Result<(), StorageError> {
    if size <= max {
        return Ok(());
    }
    let cure = "the application must split it";
    Err(StorageError::TooLarge { what, size: size as u64, max: max as u64, cure })
}
