//! Builds one atomic commit to the state database.

use super::error_guard::checksum;
use super::rewrite::Uncopied;
use super::{Change, KEY_MAX_BYTES, Table, VALUE_MAX_BYTES, check_size};
use crate::error::StorageError;
use redb::{Database, Durability, TableHandle as _, WriteTransaction};
use std::collections::BTreeMap;

/// The result of applying changes. The inner error means that a change was too large, in which case
/// nothing is committed but the database remains usable.
type Applied<T = ()> = Result<Result<T, StorageError>, redb::Error>;

/// A summary of a commit's changes.
#[derive(Default)]
pub(super) struct Written {
    /// The size of the new rows, less that of the replaced and deleted ones.
    pub(super) added_bytes: i64,
    /// The changed keys that a rewrite has already passed, for each table.
    pub(super) to_mirror: BTreeMap<String, Vec<Vec<u8>>>,
}

/// The changes of one commit. Each is written to the transaction immediately, so the caller need
/// not keep it in memory.
pub struct Batch<'commit> {
    transaction: &'commit WriteTransaction,
    /// The tables opened so far.
    tables: Vec<redb::Table<'commit, &'static [u8], &'static [u8]>>,
    applied: Applied,
    /// `None` unless a rewrite is in progress.
    uncopied: Option<&'commit Uncopied>,
    written: Written,
    /// A reusable buffer for a value and its checksum.
    stored: Vec<u8>,
}

impl Batch<'_> {
    /// Adds a change, which overrides any earlier change to the same key. After one change fails,
    /// later ones are ignored and the commit returns that error.
    pub fn add(&mut self, change: Change<'_>) {
        if matches!(self.applied, Ok(Ok(()))) {
            self.applied = self.make(change);
        }
    }

    fn make(&mut self, change: Change<'_>) -> Applied {
        if let Err(too_large) = check(&change) {
            return Ok(Err(too_large));
        }
        let Change { table: name, key, value } = change;
        let at = match self.tables.iter().position(|table| table.name() == name) {
            Some(at) => at,
            None => {
                self.tables.push(self.transaction.open_table(Table::new(name))?);
                self.tables.len() - 1
            }
        };
        let table = &mut self.tables[at];
        let size = |stored: &[u8]| i64::try_from(key.len() + stored.len()).unwrap_or(0);
        let old = match value {
            Some(value) => {
                // `insert_reserve` would allocate, clear and copy a placeholder for each value.
                self.stored.clear();
                self.stored.extend_from_slice(value);
                self.stored.extend_from_slice(&checksum(name, key, value));
                self.written.added_bytes += size(&self.stored);
                table.insert(key, &self.stored[..])?
            }
            None => table.remove(key)?,
        };
        self.written.added_bytes -= old.map_or(0, |old| size(old.value()));
        if self.uncopied.is_some_and(|uncopied| !uncopied.contains(name, key)) {
            self.written.to_mirror.entry(name.to_owned()).or_default().push(key.to_vec());
        }
        Ok(Ok(()))
    }

    /// Closes the tables and returns the result.
    fn end(self) -> Applied<Written> {
        Ok(self.applied?.map(|()| self.written))
    }
}

fn check(change: &Change<'_>) -> Result<(), StorageError> {
    check_size("a state key", change.key.len(), KEY_MAX_BYTES)?;
    check_size("a state value", change.value.map_or(0, <[u8]>::len), VALUE_MAX_BYTES)
}

/// Atomically commits the changes that `add` puts into the batch.
pub(super) fn write(
    database: &Database,
    uncopied: Option<&Uncopied>,
    add: impl FnOnce(&mut Batch<'_>),
) -> Applied<Written> {
    let mut transaction = database.begin_write()?;
    transaction.set_durability(Durability::Immediate)?;
    // With quick repair, opening after a crash does not have to scan the whole file.
    transaction.set_quick_repair(true);
    let mut batch = Batch {
        transaction: &transaction,
        tables: Vec::new(),
        applied: Ok(Ok(())),
        uncopied,
        written: Written::default(),
        stored: Vec::new(),
    };
    add(&mut batch);
    let applied = batch.end()?;
    if applied.is_ok() {
        transaction.commit()?;
    } else {
        transaction.abort()?;
    }
    Ok(applied)
}
