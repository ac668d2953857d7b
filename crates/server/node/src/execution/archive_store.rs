//! Access to the block archive's tables in the state database.

use crate::process::DataLock;
use outvote_ledger::BackendError;
use outvote_ledger::archive::{ArchiveSnapshot, ArchiveStore, Page};
use outvote_storage::{Snapshot, StateReader};
use std::ops::Bound;
use std::sync::Arc;

/// A reader for the archive's tables that can be used from any thread.
pub(crate) struct DatabaseArchive {
    reader: StateReader,
    /// Keeps the data directory locked. Declared last, so that it is dropped after the database
    /// reader.
    _folder: Option<Arc<DataLock>>,
}

impl DatabaseArchive {
    pub(crate) const fn new(reader: StateReader, directory: Option<Arc<DataLock>>) -> Self {
        Self { reader, _folder: directory }
    }
}

struct DatabaseSnapshot(Snapshot);

fn failed(error: impl std::fmt::Display) -> BackendError {
    BackendError(error.to_string())
}

impl ArchiveStore for DatabaseArchive {
    fn snapshot(&self) -> Result<Box<dyn ArchiveSnapshot>, BackendError> {
        Ok(Box::new(DatabaseSnapshot(self.reader.snapshot().map_err(failed)?)))
    }
}

impl ArchiveSnapshot for DatabaseSnapshot {
    fn get(&self, table: &'static str, key: &[u8]) -> Result<Option<Vec<u8>>, BackendError> {
        self.0.get(table, key).map_err(failed)
    }

    fn range(
        &self,
        table: &'static str,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        limit: usize,
    ) -> Result<Page, BackendError> {
        let page = self.0.first(limit, table, from, to).map_err(failed)?;
        Ok(Page { rows: page.entries, next: page.next })
    }
}
