//! Reads keys and ranges from one version of the database.

use std::ops::Bound;
use std::sync::{Arc, PoisonError};

use redb::TableError;

use super::error_guard::checked;
use super::{OpenTable, PAGE_MAX_BYTES, PAGE_MAX_ENTRIES, Page, Snapshot, Table};
use crate::error::StorageError;

impl Snapshot {
    /// Returns the value of a key. A table that was never written counts as empty.
    pub fn get(&self, table: &str, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        let stored = self.guard.run("read", || -> Result<_, redb::Error> {
            let Some(table) = self.table(table)? else { return Ok(None) };
            Ok(table.get_owned(key)?.map(|value| value.value().to_vec()))
        })?;
        stored.map(|stored| checked(&self.guard, table, key, stored)).transpose()
    }

    /// Returns the first page of a table's entries between two bounds. It has at most
    /// [`PAGE_MAX_ENTRIES`] entries and about [`PAGE_MAX_BYTES`] bytes, and is empty only if the
    /// range is.
    pub fn range(&self, table: &str, from: Bound<&[u8]>, to: Bound<&[u8]>) -> Result<Page, StorageError> {
        self.first(PAGE_MAX_ENTRIES, table, from, to)
    }

    /// Like `range`, but returns at most `entries` entries and reads little more than those.
    pub fn first(
        &self,
        entries: usize,
        table: &str,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
    ) -> Result<Page, StorageError> {
        self.page(entries, table, from, to, false)
    }

    /// Like `first`, but starts at the end of the range and returns entries in descending order.
    pub fn last(
        &self,
        entries: usize,
        table: &str,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
    ) -> Result<Page, StorageError> {
        self.page(entries, table, from, to, true)
    }

    fn page(
        &self,
        entries: usize,
        table: &str,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        is_descending: bool,
    ) -> Result<Page, StorageError> {
        let entries_max = entries.clamp(1, PAGE_MAX_ENTRIES);
        if is_void(from, to) {
            return Ok(Page::default());
        }
        let mut page = self.guard.run("read", || -> Result<_, redb::Error> {
            let mut page = Page::default();
            let Some(table) = self.table(table)? else { return Ok(page) };
            let mut bytes = 0;
            let mut range = table.range_owned((from, to))?;
            while let Some(entry) = if is_descending { range.next_back() } else { range.next() } {
                let (key, value) = entry?;
                if page.entries.len() == entries_max || bytes >= PAGE_MAX_BYTES {
                    page.next = Some(key.value().to_vec());
                    break;
                }
                bytes += key.value().len() + value.value().len();
                page.entries.push((key.value().to_vec(), value.value().to_vec()));
            }
            Ok(page)
        })?;
        for (key, value) in &mut page.entries {
            *value = checked(&self.guard, table, key, std::mem::take(value))?;
        }
        Ok(page)
    }

    fn table(&self, name: &str) -> Result<Option<Arc<OpenTable>>, redb::Error> {
        // Ignoring poisoning is safe, because no panic can leave the cache half updated.
        let mut tables = self.tables.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, table)) = tables.iter().find(|(known, _)| known == name) {
            return Ok(Some(Arc::clone(table)));
        }
        match self.transaction.open_table(Table::new(name)) {
            Ok(table) => {
                let table = Arc::new(table);
                tables.push((name.to_owned(), Arc::clone(&table)));
                Ok(Some(table))
            }
            Err(TableError::TableDoesNotExist(_)) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}

/// Returns true if the bounds are reversed or enclose no possible key.
fn is_void(from: Bound<&[u8]>, to: Bound<&[u8]>) -> bool {
    match (from, to) {
        (Bound::Unbounded, _) | (_, Bound::Unbounded) => false,
        (Bound::Included(start), Bound::Included(end)) => start > end,
        (Bound::Included(start) | Bound::Excluded(start), Bound::Included(end) | Bound::Excluded(end)) => {
            start >= end
        }
    }
}
