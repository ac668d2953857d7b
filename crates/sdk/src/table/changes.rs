//! Tables that record the order of their changes, so that a reader can keep a copy up to date.
//!
//! Each write gives its row the table's next revision, and drops the row's earlier one. The record
//! therefore grows with the number of keys, not of writes. Its tables' names are stored.
//!
//! A table may have rows from before it was tracked. Each write also scans a few rows for those,
//! and the record is not served until that scan has reached the table's end.

use crate::codec::Codec;
use crate::table::{Key, ReadState, Table, prefix_end};
use crate::typed_client::Cursor;
use outvote_application::{StateReader, StateWriter};
use outvote_types::Digest;
use serde::{Deserialize, Serialize};

/// The state key of each changed row, by its table's name and its revision.
pub(super) const CHANGES: Table<(String, u64), Vec<u8>> = Table::new("outvote/changes");
/// The latest revision of each changed row, by the digest of its state key, which may be long.
pub(super) const REVISIONS: Table<Digest, u64> = Table::new("outvote/revisions");
/// The state key at which each table's scan continues, or `None` once it has ended.
pub(super) const SCANS: Table<String, Option<Vec<u8>>> = Table::new("outvote/scans");

/// A write adds at most one row, so a scan that takes two steps reaches the end. This number is
/// replicated, and must never change.
const SCAN_ROWS: usize = 2;

/// A page ends at either limit, which keeps it below the size limit of a response.
const PAGE_ROWS: usize = 512;
const PAGE_BYTES: usize = 256 << 10;

/// One page of a [tracked](Table::tracked) table's changes, from [`Table::changes`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Changes<K, V> {
    /// The rows in the order of their latest changes, each with its current value. A removed row
    /// has `None`. A query may leave out the rows that its caller must not see.
    pub rows: Vec<(K, Option<V>)>,
    /// The first revision after this page.
    next: u64,
}

impl<K, V> Changes<K, V> {
    /// Returns the cursor after this page, unless the page ends where it began, at `from`.
    #[doc(hidden)]
    #[must_use]
    pub fn cursor_after(&self, from: Cursor) -> Option<Cursor> {
        (self.next > from.sequence.0)
            .then_some(Cursor { sequence: outvote_types::Sequence(self.next), ..from })
    }

    /// Returns true if this page, which began at `from`, may have ended at the limit on its rows.
    #[doc(hidden)]
    #[must_use]
    pub const fn is_full(&self, from: Cursor) -> bool {
        self.next.saturating_sub(from.sequence.0) >= PAGE_ROWS as u64
    }
}

impl<K: Key, V: Codec> Table<K, V> {
    /// Makes the table record the order of its changes for [`changes`](Self::changes), as in
    /// `Table::new("messages").tracked()`. Each row then takes two more entries in the state, and
    /// the key of a removed row stays there.
    ///
    /// If the table already has rows, add a command that inserts each of them again, in any order
    /// and in as many batches as you like. Queries fail until the record has every row. A replica
    /// refuses a program that removes `tracked()` again, because the record would lack its writes.
    #[must_use]
    pub const fn tracked(mut self) -> Self {
        self.is_tracked = true;
        self
    }

    /// Returns a page of the rows that were inserted, changed or removed since `from`. Return it
    /// from a query, and `Peer::events` delivers every change without gaps.
    ///
    /// The query is rejected with the code `untracked-table` unless the table is
    /// [`tracked`](Self::tracked), and the record has all of its earlier rows.
    #[must_use]
    pub fn changes(&self, state: &impl ReadState, from: Cursor) -> Changes<K, V> {
        let state = self.checked(state);
        let mut page = Changes { rows: Vec::new(), next: from.sequence.0 };
        if !self.is_fully_tracked(state) {
            // This text is replicated if a lying leader orders the query, and must never change.
            let message = format!(
                "table `{}` has no record of its changes. Declare it with `tracked()`, and insert any earlier \
                 rows again",
                self.name
            );
            state.reject("untracked-table", &message);
            return page;
        }
        let mut bytes = 0;
        let later = CHANGES.range(&state, (self.name, page.next)..=(self.name, u64::MAX));
        for ((_, revision), state_key) in later.take(PAGE_ROWS) {
            let stored = state.get(&state_key);
            bytes += state_key.len() + stored.as_ref().map_or(0, Vec::len);
            if bytes > PAGE_BYTES && !page.rows.is_empty() {
                break;
            }
            // A key or value that cannot be decoded rejects the query.
            let Some(key) = self.decode_key(state, &state_key) else { break };
            page.rows.push((key, stored.and_then(|stored| self.decode_value(state, &state_key, &stored))));
            page.next = revision + 1;
        }
        page
    }

    fn is_fully_tracked(&self, state: StateReader<'_>) -> bool {
        self.is_tracked && self.unscanned(state, 1).is_none_or(|rows| rows.is_empty())
    }

    /// Returns the state keys of the scan's next rows, or `None` if the scan has ended.
    fn unscanned(&self, state: StateReader<'_>, limit: usize) -> Option<Vec<Vec<u8>>> {
        let from = SCANS.get(&state, self.name).unwrap_or_else(|| Some(self.start()))?;
        let rows = state.range(&from, &prefix_end(&self.start()), limit);
        Some(rows.into_iter().map(|(state_key, _)| state_key).collect())
    }

    /// Records a write to the row with this state key, and continues the scan.
    pub(super) fn record(&self, state: &mut StateWriter<'_>, state_key: Vec<u8>) {
        revise(state, self.name, state_key);
        let Some(rows) = self.unscanned(state.reader(), SCAN_ROWS) else { return };
        let next = rows.get(SCAN_ROWS - 1).map(|last| [last.as_slice(), &[0]].concat());
        SCANS.insert(state, self.name, &next);
        for row in rows {
            if !REVISIONS.contains_key(state, &Digest::of(&row)) {
                revise(state, self.name, row);
            }
        }
    }
}

/// Gives the row with this state key the next revision of its table.
fn revise(state: &mut StateWriter<'_>, table: &str, state_key: Vec<u8>) {
    let latest = CHANGES.prefix(state, table).next_back().map_or(0, |((_, revision), _)| revision);
    let row = Digest::of(&state_key);
    if let Some(earlier) = REVISIONS.get(state, &row) {
        CHANGES.remove(state, &(table, earlier));
    }
    REVISIONS.insert(state, &row, &(latest + 1));
    CHANGES.insert(state, &(table, latest + 1), &state_key);
}
