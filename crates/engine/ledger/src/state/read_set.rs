//! R17: records which keys a watched query reads, and which keys blocks write.

use crate::state::key::Key;
use std::cell::Cell;
use std::collections::BTreeSet;

/// The maximum number of prefixes in a read set.
const PREFIXES_MAX: usize = 32;
/// The maximum length of a prefix in bytes.
const PREFIX_BYTES_MAX: usize = 128;
/// The maximum number of recorded writes. Beyond it, every key counts as written.
const WRITES_MAX: usize = 1 << 18;

/// Key prefixes that cover everything that a query has read. They may cover more: if there are too
/// many, they are shortened until enough of them coincide.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReadSet {
    /// The prefixes.
    pub prefixes: BTreeSet<Vec<u8>>,
    /// The number of bytes by which the limit on a prefix's length has been lowered.
    shortened: usize,
    /// Whether the query read the agreed time or the committee, which any block may change.
    pub changes_with_any_block: bool,
}

impl ReadSet {
    pub(crate) fn add(&mut self, prefix: &[u8]) {
        let cut = |prefix: &[u8], by: usize| prefix[..prefix.len().min(PREFIX_BYTES_MAX - by)].to_vec();
        self.prefixes.insert(cut(prefix, self.shortened));
        while self.prefixes.len() > PREFIXES_MAX {
            self.shortened += 1;
            self.prefixes = self.prefixes.iter().map(|prefix| cut(prefix, self.shortened)).collect();
        }
    }

    /// Adds the prefix that all keys with `from <= key < to` share. An empty `to` is no bound.
    pub(crate) fn add_range(&mut self, from: &[u8], to: &[u8]) {
        // No key in the range is above `to` with its last byte lowered, followed by endless 0xFF.
        let last: Vec<u8> = match to.split_last() {
            Some((end, start)) => start.iter().copied().chain(end.checked_sub(1)).collect(),
            None => Vec::new(),
        };
        let padded = last.iter().chain(std::iter::repeat(&u8::MAX));
        let shared = from.iter().zip(padded).take_while(|(low, high)| low == high).count();
        self.add(&from[..shared]);
    }
}

/// The application's keys that were written, including writes that were rolled back.
#[derive(Default)]
pub struct WrittenKeys {
    /// Writes are recorded only from the first watched query on.
    is_wanted: Cell<bool>,
    keys: Vec<Key>,
}

impl WrittenKeys {
    /// Returns the keys, or `None` if there were too many to record.
    #[must_use]
    pub fn keys(&self) -> Option<impl Iterator<Item = &[u8]>> {
        // Skip the byte that marks application keys.
        (self.keys.len() < WRITES_MAX).then(|| self.keys.iter().map(|key| &key[1..]))
    }

    pub(crate) fn start(&self) {
        self.is_wanted.set(true);
    }

    pub(crate) fn note(&mut self, key: &Key) {
        if self.is_wanted.get() && self.keys.len() < WRITES_MAX {
            self.keys.push(key.clone());
        }
    }

    pub(crate) fn take(&mut self, is_still_wanted: bool) -> Self {
        std::mem::replace(self, Self { is_wanted: Cell::new(is_still_wanted), keys: Vec::new() })
    }
}
