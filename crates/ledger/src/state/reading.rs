//! What questions that take their place in the order read of the state: every replica reads it
//! while it executes their block.

use crate::state::access::{Fault, FaultCell, note};
use crate::state::backend::{BackendError, Value};
use crate::state::key::Key;
use crate::state::members::Members;
use crate::state::merge::Pairs;
use crate::state::state_source::StateSource;
use std::cell::Cell;

/// Entries that a question may always read, for nothing: as few as an operation does.
const FREE_ENTRIES: usize = 4;
/// What each further one takes of the room for answers. All questions of a block together read no
/// more entries than it may have operations, about.
const ENTRY_BYTES: usize = 256;
/// So many bytes of an entry count as another one: to copy them takes about as long as to find it.
/// A few long values would else keep every replica as busy as millions of short ones.
const PART_BYTES: usize = 4096;

/// The state as such a question sees it.
pub(crate) struct Reading<'a> {
    source: &'a dyn StateSource,
    faults: &'a FaultCell,
    /// Entries that may be read.
    most: usize,
    /// Entries that were read, also those for which the question is refused.
    entries: &'a Cell<usize>,
}

impl<'a> Reading<'a> {
    /// With so much left of the room for answers, or with nothing that may be read at all.
    pub(crate) fn new(
        source: &'a dyn StateSource,
        faults: &'a FaultCell,
        room: Option<usize>,
        entries: &'a Cell<usize>,
    ) -> Self {
        let most = room.map_or(0, |room| FREE_ENTRIES + room / ENTRY_BYTES);
        Self { source, faults, most, entries }
    }

    /// What so many entries take of the room.
    pub(crate) const fn room_of(entries: usize) -> usize {
        entries.saturating_sub(FREE_ENTRIES).saturating_mul(ENTRY_BYTES)
    }

    /// Entries that may still be read.
    fn left(&self) -> usize {
        self.most.saturating_sub(self.entries.get())
    }

    /// Counts entries that were read, and each further part of a long one as another. If they are
    /// too many the question is refused.
    fn may_keep(&self, entries: usize) -> bool {
        let may = entries <= self.left();
        self.entries.set(self.entries.get().saturating_add(entries));
        if !may {
            self.refuse();
        }
        may
    }

    /// The question is refused, whatever it answers.
    fn refuse(&self) {
        let message = "the ordered questions of this request, or block, read too much: ask fewer at once";
        note(self.faults, Fault::Limit("reads-too-much", message));
    }
}

impl StateSource for Reading<'_> {
    fn is_ordered(&self) -> bool {
        true
    }

    fn members(&self) -> Option<&Members> {
        self.source.members()
    }

    fn get(&self, key: &Key) -> Result<Option<Value>, BackendError> {
        if self.left() == 0 {
            self.refuse();
            return Ok(None);
        }
        let value = self.source.get(key)?;
        let further = value.as_ref().map_or(0, |value| value.len() / PART_BYTES);
        Ok(if self.may_keep(1 + further) { value } else { None })
    }

    fn get_uncounted(&self, key: &Key) -> Result<Option<Value>, BackendError> {
        self.source.get_uncounted(key)
    }

    fn range(&self, from: &Key, to: &Key, limit: usize, bytes_max: usize) -> Result<Pairs, BackendError> {
        let left = self.left();
        if left == 0 {
            self.refuse();
            return Ok(Pairs::new());
        }
        // One more than may be read shows that there are too many. So do more bytes than that many
        // parts have: what ends early for them is refused below.
        let bytes_max = bytes_max.min(left.saturating_mul(PART_BYTES));
        let pairs = self.source.range(from, to, limit.min(left + 1), bytes_max)?;
        let parts = pairs.iter().map(|(key, value)| 1 + (key.len() + value.len()) / PART_BYTES);
        Ok(if self.may_keep(parts.sum::<usize>().max(1)) { pairs } else { Pairs::new() })
    }
}
