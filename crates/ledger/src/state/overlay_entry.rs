//! What the overlay has under a key, and what changed since the last flush.

use crate::state::backend::Value;
use crate::state::deleted_ranges::DeletedRanges;
use crate::state::former_value::FormerValue;
use crate::state::hash_memo::Element;
use crate::state::key::Key;
use crate::state::lthash::{Seed, bucket_of};
use std::collections::VecDeque;

/// What an entry of the overlay costs besides its key and value, roughly.
const ENTRY_BYTES: usize = 224;

/// A key's value, and what of it is summed up and stored.
pub(crate) struct OverlayEntry {
    /// What readers see.
    pub(crate) current: Option<Value>,
    /// What the bucket's sum counts.
    pub(crate) folded: FormerValue,
    /// The seed of the pair that the sum counts, if it was hashed here.
    pub(crate) seed: Option<Seed>,
    /// What that pair adds, if others in this process remember it, too.
    pub(crate) element: Element,
    /// What the backend has, or will have once what it is at is done.
    pub(crate) stored: FormerValue,
    /// Whether it was written since the last flush. If not, the backend has it, or will have.
    pub(crate) is_written: bool,
    /// Whether it stands in [`Change::unfolded`].
    pub(crate) is_listed: bool,
    /// Whether it was written again since it was put there.
    pub(crate) is_busy: bool,
    /// The key's bucket.
    pub(crate) bucket: u8,
}

impl OverlayEntry {
    /// Nothing changed yet.
    pub(crate) fn of(key: &Key, current: Option<Value>) -> Self {
        let stored = FormerValue::of(key, current.as_ref());
        let (folded, bucket) = (stored.clone(), bucket_of(key));
        let (is_written, is_listed, is_busy) = (false, false, false);
        let (seed, element) = (None, None);
        Self { current, folded, seed, element, stored, is_written, is_listed, is_busy, bucket }
    }

    /// What it takes in memory, roughly.
    pub(crate) fn bytes(&self, key: &Key) -> usize {
        ENTRY_BYTES + key.len() + self.current.as_ref().map_or(0, |value| value.len())
    }
}

/// What was written since the last flush, and what the sums do not count yet.
#[derive(Default)]
pub(crate) struct Change {
    /// Bytes of the entries that were written.
    pub(crate) bytes: usize,
    /// Where entries lie whose current value the sums may not count yet, each behind the number of
    /// writes at which it was listed; oldest first.
    pub(crate) unfolded: VecDeque<(u64, usize)>,
    /// Where the entries lie that were written.
    pub(crate) written: Vec<usize>,
    /// Writes since the last flush.
    pub(crate) writes: u64,
    /// Where nothing is left, whatever was flushed.
    pub(crate) voids: DeletedRanges,
}

impl Change {
    /// Sets the entry that lies there; says what it had before.
    pub(crate) fn set(
        &mut self,
        at: usize,
        (key, entry): (&Key, &mut OverlayEntry),
        value: Option<Value>,
    ) -> Option<Value> {
        if value.is_some() && entry.current.is_none() {
            self.voids.fill(key);
        }
        self.writes += 1;
        entry.is_busy = entry.is_listed;
        if !entry.is_listed {
            entry.is_listed = true;
            self.unfolded.push_back((self.writes, at));
        }
        let counted = if std::mem::replace(&mut entry.is_written, true) {
            entry.bytes(key)
        } else {
            self.written.push(at);
            0
        };
        let before = std::mem::replace(&mut entry.current, value);
        self.bytes = (self.bytes + entry.bytes(key)).saturating_sub(counted);
        before
    }

    /// Entries lie elsewhere now: by where each lay, `moved` says where. What was deleted before
    /// the last flush is nowhere any more.
    pub(crate) fn follow(&mut self, moved: &[usize]) {
        self.voids.clear();
        let listed = self.unfolded.iter_mut().map(|(_, at)| at);
        for at in listed.chain(&mut self.written) {
            *at = moved.get(*at).copied().unwrap_or(*at);
        }
    }

    /// All of it is in a flush, and the sums count it. The room is used again.
    pub(crate) fn clear(&mut self) {
        (self.bytes, self.writes) = (0, 0);
        self.unfolded.clear();
        self.written.clear();
    }
}
