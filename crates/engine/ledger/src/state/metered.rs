//! The read budget for queries that go through consensus. Every replica performs their reads while
//! executing the block, so the reads must be limited.

use crate::state::application_storage::{read, read_range};
use crate::state::backend::{BackendError, Value};
use crate::state::key::Key;
use crate::state::merge::{Extent, Pairs};
use crate::state::state_source::StateSource;
use crate::state::store::Store;
use outvote_application::Members;
use outvote_application::host::{Fault, FaultCell, ReadStorage, Rows};
use outvote_types::WallTime;
use std::cell::Cell;

/// The number of entries that a query may read free of charge, about as many as a typical operation
/// reads.
const FREE_ENTRIES: usize = 4;
/// The number of bytes charged to the result budget for each further entry. All queries of a block
/// together can thus read about as many entries as the block may have operations.
const ENTRY_BYTES: usize = 256;
/// Every this many bytes of an entry count as one more entry, because copying them takes about as
/// long as a lookup. Otherwise a few long values could keep replicas as busy as millions of short
/// ones.
const PART_BYTES: usize = 4096;

/// A view of the state that enforces the read budget of an ordered query.
pub(crate) struct MeteredState<'a> {
    source: &'a Store,
    faults: &'a FaultCell,
    /// The maximum number of entries that the query may read.
    most: usize,
    /// The number of entries read so far, including those that exceeded the budget.
    entries: &'a Cell<usize>,
}

impl<'a> MeteredState<'a> {
    /// Creates a view whose read budget corresponds to `room` bytes of the result budget. If `room`
    /// is `None`, the query may not read at all.
    pub(crate) fn new(
        source: &'a Store,
        faults: &'a FaultCell,
        room: Option<usize>,
        entries: &'a Cell<usize>,
    ) -> Self {
        let most = room.map_or(0, |room| FREE_ENTRIES + room / ENTRY_BYTES);
        Self { source, faults, most, entries }
    }

    /// Returns the number of bytes charged to the result budget for reading `entries` entries.
    pub(crate) const fn room_of(entries: usize) -> usize {
        entries.saturating_sub(FREE_ENTRIES).saturating_mul(ENTRY_BYTES)
    }

    /// Returns the number of entries that may still be read.
    fn left(&self) -> usize {
        self.most.saturating_sub(self.entries.get())
    }

    /// Charges `entries` to the budget. If they exceed it, rejects the query and returns false.
    fn may_keep(&self, entries: usize) -> bool {
        let may = entries <= self.left();
        self.entries.set(self.entries.get().saturating_add(entries));
        if !may {
            self.refuse();
        }
        may
    }

    /// Rejects the query, whatever response it returns.
    fn refuse(&self) {
        let message = "the ordered questions of this request, or block, read too much: ask fewer at once";
        self.faults.record(Fault::rejected("reads-too-much", message));
    }
}

impl ReadStorage for MeteredState<'_> {
    fn read(&self, key: &[u8], is_counted: bool) -> Result<Option<Vec<u8>>, Fault> {
        if is_counted { read(self, key) } else { read(self.source, key) }
    }

    fn read_range(&self, from: &[u8], to: &[u8], limit: usize, is_descending: bool) -> Result<Rows, Fault> {
        read_range(self, from, to, limit, is_descending)
    }

    fn is_ordered(&self) -> bool {
        true
    }

    fn members(&self) -> Option<&Members> {
        self.source.committee()
    }

    fn time(&self) -> WallTime {
        self.source.time
    }
}

impl StateSource for MeteredState<'_> {
    fn get(&self, key: &Key) -> Result<Option<Value>, BackendError> {
        if self.left() == 0 {
            self.refuse();
            return Ok(None);
        }
        let value = self.source.get(key)?;
        let further = value.as_ref().map_or(0, |value| value.len() / PART_BYTES);
        Ok(if self.may_keep(1 + further) { value } else { None })
    }

    fn range(&self, from: &Key, to: &Key, extent: Extent) -> Result<Pairs, BackendError> {
        let left = self.left();
        if left == 0 {
            self.refuse();
            return Ok(Pairs::new());
        }
        // Read one entry more than the budget allows, to detect that it is exceeded. Limit the
        // bytes in the same way. A read that stops early at either limit is rejected below.
        let bytes_max = extent.bytes_max.min(left.saturating_mul(PART_BYTES));
        let limit = extent.limit.min(left + 1);
        let pairs = self.source.range(from, to, Extent { limit, bytes_max, ..extent })?;
        let parts = pairs.iter().map(|(key, value)| 1 + (key.len() + value.len()) / PART_BYTES);
        Ok(if self.may_keep(parts.sum::<usize>().max(1)) { pairs } else { Pairs::new() })
    }
}
