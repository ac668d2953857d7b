//! Builds one atomic commit to the state database.

use super::error_guard::checksum;
use super::rewrite::Uncopied;
use super::{Change, KEY_MAX_BYTES, Table, VALUE_MAX_BYTES, check_size};
use crate::error::StorageError;
use redb::{CursorError, Database, Durability, TableHandle as _, WriteTransaction};
use std::collections::BTreeMap;
use std::ops::Bound;

/// The shortest run of new keys that is inserted through a cursor. Elsewhere, the search for a run
/// is repeated after this many changes.
const RUN_ROWS_MIN: usize = 16;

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

impl Written {
    fn record(&mut self, change: &Change<'_>, added_bytes: i64, uncopied: Option<&Uncopied>) {
        self.added_bytes += added_bytes;
        if uncopied.is_some_and(|uncopied| !uncopied.contains(change.table, change.key)) {
            self.to_mirror.entry(change.table.to_owned()).or_default().push(change.key.to_vec());
        }
    }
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

    /// Like [`add`](Self::add) for each change, but faster if many new keys follow each other, in
    /// ascending order and without a stored key between them.
    pub fn add_sorted(&mut self, mut changes: &[Change<'_>]) {
        while !changes.is_empty() && matches!(self.applied, Ok(Ok(()))) {
            match self.insert_run(changes) {
                Ok(0) => {
                    let (scattered, rest) = changes.split_at(changes.len().min(RUN_ROWS_MIN));
                    scattered.iter().for_each(|change| self.add(*change));
                    changes = rest;
                }
                Ok(inserted) => changes = &changes[inserted..],
                Err(error) => self.applied = Err(error),
            }
        }
    }

    /// Inserts the leading changes that fall into one gap between the stored keys, and returns
    /// their number. redb then builds their pages directly, instead of searching its tree for each.
    fn insert_run(&mut self, changes: &[Change<'_>]) -> Result<usize, redb::Error> {
        let Some([first, .., last]) = changes.first_chunk::<RUN_ROWS_MIN>() else { return Ok(0) };
        let at = self.open(first.table)?;
        let mut cursor = self.tables[at].lower_bound_mut(Bound::Included(first.key))?;
        let is_long = cursor.peek_next()?.is_none_or(|(next, _)| last.key < next.value());
        let mut inserted = 0;
        for change in changes {
            let is_eligible = is_long && change.table == first.table && check(change).is_ok();
            let Some(value) = change.value.filter(|_| is_eligible) else { break };
            let stored = with_checksum(&mut self.stored, change, value);
            match cursor.insert_before(change.key, stored) {
                Err(CursorError::UnorderedKey) => break,
                other => other?,
            }
            self.written.record(change, row_bytes(change.key, stored), self.uncopied);
            inserted += 1;
        }
        cursor.close()?;
        Ok(inserted)
    }

    fn make(&mut self, change: Change<'_>) -> Applied {
        if let Err(too_large) = check(&change) {
            return Ok(Err(too_large));
        }
        let at = self.open(change.table)?;
        let table = &mut self.tables[at];
        let stored = change.value.map(|value| with_checksum(&mut self.stored, &change, value));
        let old = match stored {
            Some(stored) => table.insert(change.key, stored)?,
            None => table.remove(change.key)?,
        };
        let new_bytes = stored.map_or(0, |stored| row_bytes(change.key, stored));
        let old_bytes = old.map_or(0, |old| row_bytes(change.key, old.value()));
        self.written.record(&change, new_bytes - old_bytes, self.uncopied);
        Ok(Ok(()))
    }

    /// Opens a table if necessary, and returns its position in `tables`.
    fn open(&mut self, name: &str) -> Result<usize, redb::Error> {
        if let Some(at) = self.tables.iter().position(|table| table.name() == name) {
            return Ok(at);
        }
        self.tables.push(self.transaction.open_table(Table::new(name))?);
        Ok(self.tables.len() - 1)
    }

    /// Closes the tables and returns the result.
    fn end(self) -> Applied<Written> {
        Ok(self.applied?.map(|()| self.written))
    }
}

/// Puts a value and its checksum into `buffer`. redb's `insert_reserve` would allocate, clear and
/// copy a placeholder for each value.
fn with_checksum<'buffer>(buffer: &'buffer mut Vec<u8>, change: &Change<'_>, value: &[u8]) -> &'buffer [u8] {
    buffer.clear();
    buffer.extend_from_slice(value);
    buffer.extend_from_slice(&checksum(change.table, change.key, value));
    buffer
}

fn row_bytes(key: &[u8], stored: &[u8]) -> i64 {
    i64::try_from(key.len() + stored.len()).unwrap_or(0)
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
