//! Copies the live rows to a new file, the *draft*, which then replaces the database's file.
//!
//! redb leaves deleted data in its free pages, and its compaction need not overwrite them. Nothing
//! but a rename touches the old file, so a crash or a full disk during a rewrite loses nothing.

use std::collections::BTreeMap;
use std::io;
use std::ops::Bound::{Included, Unbounded};
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError};
use std::time::{Duration, Instant};

use outvote_util::os;
use redb::TableHandle as _;

use super::error_guard::Guard;
use super::growth::Growth;
use super::{Batch, Change, Snapshot, StateOptions, StateStore, open_file};
use crate::disk::real::sync_dir;
use crate::error::StorageError;

/// One step copies about this many bytes. A row counts as at least `ROW_BYTES_MIN`, because small
/// rows take longer than their size suggests.
const STEP_BYTES: usize = 2 << 20;
const ROW_BYTES_MIN: usize = 128;
const DRAFT_OPTIONS: StateOptions = StateOptions { cache_bytes: 16 << 20, check_max_bytes: 0 };
/// The draft leaves this much space, or a twelfth of a small disk, for the log and the database.
const RESERVE_BYTES: u64 = 320 << 20;
/// How often to check whether the open snapshots have been dropped.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// The first and the last key of the rows that are still to be copied, for each table.
#[derive(Debug)]
pub(super) struct Uncopied(BTreeMap<String, (Vec<u8>, Vec<u8>)>);

impl Uncopied {
    fn of(source: &Snapshot) -> Result<Self, StorageError> {
        let tables = source.guard.run("read", || source.transaction.list_tables())?;
        let mut ranges = BTreeMap::new();
        for table in tables {
            if let Some((last, _)) = source.last(1, table.name(), Unbounded, Unbounded)?.entries.pop() {
                ranges.insert(table.name().to_owned(), (Vec::new(), last));
            }
        }
        Ok(Self(ranges))
    }

    pub(super) fn contains(&self, table: &str, key: &[u8]) -> bool {
        self.0.get(table).is_some_and(|(first, last)| (&first[..]..=&last[..]).contains(&key))
    }

    fn copy_some(&mut self, source: &Snapshot, batch: &mut Batch<'_>) -> Result<(), StorageError> {
        let mut bytes = 0;
        while let Some(mut entry) = self.0.first_entry().filter(|_| bytes < STEP_BYTES) {
            let table = entry.key();
            let (first, last) = entry.get();
            let page = source.range(table, Included(first), Included(last))?;
            for (key, value) in &page.entries {
                bytes += (key.len() + value.len()).max(ROW_BYTES_MIN);
                batch.add(Change { table, key, value: Some(value) });
            }
            match page.next {
                Some(next) => entry.get_mut().0 = next,
                None => drop(entry.remove()),
            }
        }
        Ok(())
    }
}

/// The draft's path. Dropping it deletes the file.
#[derive(Debug)]
struct DraftPath(PathBuf);

impl Drop for DraftPath {
    fn drop(&mut self) {
        // If this fails, the next rewrite or start removes the file.
        let _ = os::remove_file(&self.0);
    }
}

/// A copy that equals the database, apart from the `uncopied` rows.
#[derive(Debug)]
pub(super) struct Draft {
    store: StateStore,
    pub(super) uncopied: Uncopied,
    /// The file to replace, which is never a symbolic link.
    target: PathBuf,
    /// The growth of the file to replace. The draft's own needs no reserve, because a draft that
    /// cannot grow is only deleted.
    growth: Growth,
    /// Declared after `store`, so that the file is closed before it is deleted.
    path: DraftPath,
}

impl Draft {
    fn create(of: &Path, source: &Snapshot) -> Result<Box<Self>, StorageError> {
        let target = of.canonicalize().map_err(|error| StorageError::io("find", of.display(), &error))?;
        let path = DraftPath(target.with_added_extension("new"));
        if path.0.symlink_metadata().is_ok() {
            os::remove_file(&path.0).map_err(|error| StorageError::io("remove", path.0.display(), &error))?;
        }
        let guard = Guard::new(path.0.display().to_string());
        let (database, _) = guard.run("create", || open_file(&path.0, DRAFT_OPTIONS, false))?;
        let store = StateStore::new(database, guard);
        let growth = Growth::of(target.clone());
        Ok(Box::new(Self { store, uncopied: Uncopied::of(source)?, target, growth, path }))
    }

    fn write(
        &mut self,
        add: impl FnOnce(&mut Uncopied, &mut Batch<'_>) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let path = &self.path.0;
        let [growth_bytes, _] = self.growth.next_steps();
        let needed_bytes = |total_bytes: u64| RESERVE_BYTES.min(total_bytes / 12) + growth_bytes;
        if os::disk_space(path).is_ok_and(|disk| disk.free_bytes < needed_bytes(disk.total_bytes)) {
            return Err(StorageError::io("write", path.display(), &io::ErrorKind::StorageFull.into()));
        }
        let mut added = Ok(());
        self.store.commit_all(|batch| added = add(&mut self.uncopied, batch))?;
        added
    }
}

impl StateStore {
    /// Starts a rewrite unless one is in progress, and returns true once its copy is complete.
    /// After an error, the draft is gone and the database is as usable as before.
    pub fn poll_rewrite(&mut self) -> Result<bool, StorageError> {
        let draft = match (self.draft.take(), &self.file) {
            (Some(draft), _) => draft?,
            (None, Some((path, _))) => Draft::create(path, &self.snapshot()?)?,
            (None, None) => {
                return Err(StorageError::io(
                    "rewrite",
                    "a database in memory",
                    &io::ErrorKind::Unsupported.into(),
                ));
            }
        };
        let is_complete = draft.uncopied.0.is_empty();
        self.draft = Some(Ok(draft));
        Ok(is_complete)
    }

    /// Copies a few MiB to the draft, if there is one. [`Self::poll_rewrite`] reports a failure.
    pub fn continue_rewrite(&mut self) {
        self.write_draft(Uncopied::copy_some);
    }

    /// Returns the size of the rows in the draft.
    pub fn rewritten_bytes(&self) -> i64 {
        self.draft.iter().flatten().map(|draft| draft.store.added_bytes).sum()
    }

    /// Repeats a commit's changes to rows that the copying will not reach any more.
    pub(super) fn mirror(&mut self, changed: &BTreeMap<String, Vec<Vec<u8>>>) {
        self.write_draft(|_, source, batch| {
            for (table, keys) in changed {
                for key in keys {
                    batch.add(Change { table, key, value: source.get(table, key)?.as_deref() });
                }
            }
            Ok(())
        });
    }

    fn write_draft(
        &mut self,
        add: impl FnOnce(&mut Uncopied, &Snapshot, &mut Batch<'_>) -> Result<(), StorageError>,
    ) {
        if let Some(Ok(draft)) = &mut self.draft
            && let Err(error) = draft.write(|uncopied, batch| add(uncopied, &self.reader.snapshot()?, batch))
        {
            self.draft = Some(Err(error));
        }
    }

    /// Deletes the draft, if there is one.
    pub fn cancel_rewrite(&mut self) {
        self.draft = None;
    }

    /// Replaces the file with the draft, while new readers wait. Returns false if the draft is
    /// incomplete or has failed, if a savepoint exists, or if a snapshot stays open for longer than
    /// `patience`. After an error, the database must be opened again.
    pub fn finish_rewrite(&mut self, patience: Duration) -> Result<bool, StorageError> {
        self.poison.check()?;
        if self.has_savepoint()? || !matches!(&self.draft, Some(Ok(draft)) if draft.uncopied.0.is_empty()) {
            return Ok(false);
        }
        let mut shared = self.reader.shared.write().unwrap_or_else(PoisonError::into_inner);
        let started = Instant::now();
        while Arc::strong_count(&shared.snapshots) > 1 {
            if started.elapsed() >= patience {
                return Ok(false);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        let Some(Ok(draft)) = self.draft.take() else { return Ok(false) };
        let Some((_, options)) = &self.file else { return Ok(false) };
        let Draft { store, target, path, .. } = *draft;
        // Not every system can rename open files.
        let renamed = store.close().and_then(|()| {
            shared.database = None;
            os::rename(&path.0, &target).map_err(|error| StorageError::io("rename", path.0.display(), &error))
        });
        if shared.database.is_none() {
            // No commit may go to a file whose name a power cut could take away again.
            self.poison.keep(sync_dir(target.parent().unwrap_or(&target)))?;
            let options = StateOptions { check_max_bytes: 0, ..*options };
            let opened = self.reader.guard.run("open", || open_file(&target, options, false));
            shared.database = Some(self.poison.keep(opened)?.0);
        }
        self.draft = renamed.err().map(Err);
        Ok(self.draft.is_none())
    }

    /// Unlike dropping, this reports a failure of the last writes.
    fn close(self) -> Result<(), StorageError> {
        let database = self.reader.shared.write().unwrap_or_else(PoisonError::into_inner).database.take();
        self.reader.guard.run("close", || database.map_or(Ok(()), redb::Database::close))
    }
}
