//! The state as a query sees it: with its caller, the agreed time and a record of its reads.

use crate::state::read_set::ReadSet;
use outvote_application::Members;
use outvote_application::host::{Fault, ReadStorage, Rows};
use outvote_types::{PublicKey, WallTime};
use std::cell::RefCell;

/// A view of the state for one query that does not go through consensus.
pub(crate) struct QueryView<'a> {
    pub(crate) store: &'a dyn ReadStorage,
    pub(crate) caller: Option<PublicKey>,
    pub(crate) time: WallTime,
    /// The reads so far, if the query is watched.
    pub(crate) reads: Option<RefCell<ReadSet>>,
}

impl QueryView<'_> {
    fn record(&self, change: impl FnOnce(&mut ReadSet)) {
        if let Some(reads) = &self.reads {
            change(&mut reads.borrow_mut());
        }
    }
}

impl ReadStorage for QueryView<'_> {
    fn read(&self, key: &[u8], is_counted: bool) -> Result<Option<Vec<u8>>, Fault> {
        self.record(|reads| reads.add(key));
        self.store.read(key, is_counted)
    }

    fn read_range(&self, from: &[u8], to: &[u8], limit: usize, is_descending: bool) -> Result<Rows, Fault> {
        self.record(|reads| reads.add_range(from, to));
        self.store.read_range(from, to, limit, is_descending)
    }

    fn is_ordered(&self) -> bool {
        false
    }

    fn members(&self) -> Option<&Members> {
        // R17: an epoch's final block changes the committee without writing to any key.
        self.record(|reads| reads.changes_with_any_block = true);
        self.store.members()
    }

    fn caller(&self) -> Option<PublicKey> {
        self.caller
    }

    fn time(&self) -> WallTime {
        self.record(|reads| reads.changes_with_any_block = true);
        self.time
    }
}
