//! The entries of the write overlay, and the tracking of changes since the last flush.

use crate::state::backend::Value;
use crate::state::deleted_ranges::DeletedRanges;
use crate::state::former_value::FormerValue;
use crate::state::hash_memo::Element;
use crate::state::key::Key;
use crate::state::lthash::{Seed, bucket_of};
use std::collections::VecDeque;

/// The approximate memory overhead of an overlay entry, excluding its key and value.
const ENTRY_BYTES: usize = 224;

/// A key's current value, and the versions of it that the bucket hash and the backend have.
pub(crate) struct OverlayEntry {
    /// The value that readers see.
    pub(crate) current: Option<Value>,
    /// The value that is included in the bucket's hash.
    pub(crate) folded: FormerValue,
    /// The digest of the pair in `folded`, if it has been computed here.
    pub(crate) seed: Option<Seed>,
    /// That pair's contribution to the bucket hash, if it is shared through the `HashMemo`.
    pub(crate) element: Element,
    /// The value that the backend has, or will have once the flush in progress completes.
    pub(crate) stored: FormerValue,
    /// Whether the entry has been written since the last flush started. If not, `stored` matches
    /// `current`.
    pub(crate) is_written: bool,
    /// Whether the entry is queued in [`Change::unfolded`].
    pub(crate) is_listed: bool,
    /// The key's bucket.
    pub(crate) bucket: u8,
}

impl OverlayEntry {
    /// Creates an unmodified entry for a value read from the backend.
    pub(crate) fn of(key: &Key, current: Option<Value>) -> Self {
        let stored = FormerValue::of(key, current.as_ref());
        let folded = stored.clone();
        let bucket = bucket_of(key);
        let is_written = false;
        let is_listed = false;
        let seed = None;
        let element = None;
        Self { current, folded, seed, element, stored, is_written, is_listed, bucket }
    }

    /// Returns the entry's approximate memory use in bytes.
    pub(crate) fn bytes(&self, key: &Key) -> usize {
        ENTRY_BYTES + key.len() + self.current.as_ref().map_or(0, |value| value.len())
    }
}

/// Tracks the entries written since the last flush, and those not yet included in the bucket
/// hashes.
#[derive(Default)]
pub(crate) struct Change {
    /// The total size of the written entries in bytes.
    pub(crate) bytes: usize,
    /// The overlay positions of the entries whose current value may be missing from the bucket
    /// hashes, oldest first.
    pub(crate) unfolded: VecDeque<usize>,
    /// The overlay positions of the written entries.
    pub(crate) written: Vec<usize>,
    /// The number of writes since the last block or flush.
    pub(crate) writes: usize,
    /// The key ranges that are known to be empty. They remain valid across flushes.
    pub(crate) empty_ranges: DeletedRanges,
}

impl Change {
    /// Sets the value of the entry at position `at`, and returns its previous value.
    pub(crate) fn set(
        &mut self,
        at: usize,
        (key, entry): (&Key, &mut OverlayEntry),
        value: Option<Value>,
    ) -> Option<Value> {
        if value.is_some() && entry.current.is_none() {
            self.empty_ranges.fill(key);
        }
        self.writes += 1;
        if !entry.is_listed {
            entry.is_listed = true;
            self.unfolded.push_back(at);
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

    /// Updates the stored positions after the overlay was compacted, where `moved` maps old
    /// positions to new ones. Also clears the empty ranges, because keys deleted before the last
    /// flush are now gone entirely.
    pub(crate) fn follow(&mut self, moved: &[usize]) {
        self.empty_ranges.clear();
        for at in self.unfolded.iter_mut().chain(&mut self.written) {
            *at = moved.get(*at).copied().unwrap_or(*at);
        }
    }

    /// Resets the tracking once all changes are hashed and included in a flush. Keeps the
    /// allocations.
    pub(crate) fn clear(&mut self) {
        self.bytes = 0;
        self.writes = 0;
        self.unfolded.clear();
        self.written.clear();
    }
}
