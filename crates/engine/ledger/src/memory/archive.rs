//! The archive's tables in memory. They share one key space, in which each key is prefixed with its
//! table's name.

use super::{Database, lock};
use crate::archive::{ArchiveCommit, ArchiveSnapshot, ArchiveStore, Page};
use crate::state::{BackendError, Key, Row};
use std::ops::Bound;
use std::sync::{Arc, Mutex};

/// Reads the in-memory archive tables. Its snapshots are not isolated and always show the latest
/// commit, so do not commit while holding one.
pub(super) struct MemoryArchive(pub(super) Arc<Mutex<Database>>);

fn key_of(table: &str, key: &[u8]) -> Key {
    Key::of(&[table.as_bytes(), &[0], key])
}

/// Returns the rows that `commit` changes.
pub(super) fn rows_of(commit: &ArchiveCommit) -> Vec<Row> {
    let mut rows = Vec::new();
    commit.write(|table, key, value| rows.push((key_of(table, key), value.map(Into::into))));
    rows
}

impl ArchiveStore for MemoryArchive {
    fn snapshot(&self) -> Result<Box<dyn ArchiveSnapshot>, BackendError> {
        Ok(Box::new(Self(Arc::clone(&self.0))))
    }
}

impl ArchiveSnapshot for MemoryArchive {
    fn get(&self, table: &'static str, key: &[u8]) -> Result<Option<Vec<u8>>, BackendError> {
        Ok(lock(&self.0).tables.get(&key_of(table, key)).map(|value| value.to_vec()))
    }

    fn range(
        &self,
        table: &'static str,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        limit: usize,
    ) -> Result<Page, BackendError> {
        let name = table.len() + 1;
        // Appending a zero byte gives the smallest key that is greater than `key`.
        let above = |key: &[u8]| Key::of(&[table.as_bytes(), &[0], key, &[0]]);
        let from = match from {
            Bound::Included(from) => key_of(table, from),
            Bound::Excluded(from) => above(from),
            Bound::Unbounded => key_of(table, &[]),
        };
        let to = match to {
            Bound::Included(to) => above(to),
            Bound::Excluded(to) => key_of(table, to),
            Bound::Unbounded => Key::of(&[table.as_bytes(), &[1]]),
        };
        let found = lock(&self.0).tables.range(&from, Some(&to[..]), limit.saturating_add(1));
        let mut rows = found.into_iter().map(|(key, value)| (key[name..].to_vec(), value.to_vec()));
        let page = rows.by_ref().take(limit).collect();
        Ok(Page { rows: page, next: rows.next().map(|(key, _)| key) })
    }
}
