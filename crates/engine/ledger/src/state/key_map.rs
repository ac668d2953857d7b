//! An ordered map with a hash index that makes lookups of frequently written keys fast.

use crate::state::key::Key;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry as Slot;
use std::ops::Bound;

/// The minimum number of hash index entries per value. With fewer, more keys would find their slot
/// full.
const INDEX_ENTRIES_PER_VALUE: usize = 2;
/// The number of entries in one slot of the hash index, which fills half a cache line.
const ENTRIES_PER_SLOT: usize = 4;

/// An entry of the hash index: a value's position, and a tag that rules out most other keys without
/// loading the key from cold memory.
#[derive(Clone, Copy, Default)]
struct IndexEntry {
    mark: u32,
    at: u32,
}

/// An ordered map from keys to values. With thousands of entries, each step of a tree search misses
/// the CPU cache, which took longer than the rest of a write. A hash index therefore maps each key
/// to a slot (a "place") with hints ("notes") about the value's position.
///
/// Hints may be wrong, so the key at the hinted position is always compared. An attacker who finds
/// colliding keys only causes some lookups to fall back to the tree.
#[derive(Clone)]
pub(crate) struct KeyMap<T> {
    /// The entries, in insertion order.
    values: Vec<(Key, T)>,
    /// The position of each key in `values`, in key order.
    order: BTreeMap<Key, usize>,
    /// The hash index. Its length is zero or a power of two.
    places: Vec<[IndexEntry; ENTRIES_PER_SLOT]>,
}

impl<T> Default for KeyMap<T> {
    fn default() -> Self {
        Self { values: Vec::new(), order: BTreeMap::new(), places: Vec::new() }
    }
}

impl<T> KeyMap<T> {
    pub(crate) const fn len(&self) -> usize {
        self.values.len()
    }

    pub(crate) fn get(&self, key: &Key) -> Option<&T> {
        let at = self.near(key).or_else(|| self.order.get(key).copied())?;
        self.values.get(at).map(|(_, value)| value)
    }

    /// Returns the key and value at position `at`.
    pub(crate) fn get_at(&self, at: usize) -> Option<&(Key, T)> {
        self.values.get(at)
    }

    /// Like `get_at`, but the value can be changed.
    pub(crate) fn at(&mut self, at: usize) -> Option<(&Key, &mut T)> {
        self.values.get_mut(at).map(|(key, value)| (&*key, value))
    }

    /// Returns the position of the value for `key`, creating the value with `make` if necessary.
    /// Positions stay valid until entries are [dropped](Self::retain).
    pub(crate) fn find_or_make<E>(
        &mut self,
        key: &Key,
        make: impl FnOnce() -> Result<T, E>,
    ) -> Result<usize, E> {
        self.near(key).map_or_else(|| self.walk(key, make), Ok)
    }

    /// Returns the entries from `from` up to but excluding `to`, in key order. If `to` is `None`,
    /// there is no upper bound.
    pub(crate) fn range(&self, from: &Key, to: Option<&Key>) -> impl DoubleEndedIterator<Item = (&Key, &T)> {
        let upper = to.map_or(Bound::Unbounded, Bound::Excluded);
        let found = self.order.range((Bound::Included(from), upper));
        found.filter_map(move |(_, at)| self.values.get(*at)).map(|(key, value)| (key, value))
    }

    /// Returns all entries in key order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Key, &T)> {
        self.order.values().filter_map(|at| self.values.get(*at)).map(|(key, value)| (key, value))
    }

    /// Calls `visit` on every entry in key order.
    pub(crate) fn for_each(&mut self, mut visit: impl FnMut(&Key, &mut T)) {
        for at in self.order.values() {
            if let Some((key, value)) = self.values.get_mut(*at) {
                visit(key, value);
            }
        }
    }

    /// Keeps only the entries for which `is_kept` returns true. Returns a table that maps the old
    /// position of each kept entry to its new one.
    pub(crate) fn retain(&mut self, is_kept: impl Fn(&T) -> bool) -> Vec<usize> {
        let mut kept = 0;
        let lies_at = |(_, value): &(Key, T)| {
            let at = kept;
            kept += usize::from(is_kept(value));
            at
        };
        let moved = self.values.iter().map(lies_at).collect();
        self.values.retain(|(_, value)| is_kept(value));
        self.values.shrink_to_fit();
        self.order = self.values.iter().zip(0..).map(|((key, _), at)| (key.clone(), at)).collect();
        self.rebuild_index();
        moved
    }

    /// Looks up the position of `key` in the hash index only.
    fn near(&self, key: &Key) -> Option<usize> {
        let (place, mark) = place(key, self.places.len());
        let notes = self.places.get(place)?.iter().filter(|note| note.mark == mark);
        let mut noted = notes.map(|note| note.at as usize);
        noted.find(|at| self.values.get(*at).is_some_and(|(stored, _)| stored == key))
    }

    /// Looks up `key` in the tree, creates its value if necessary, and adds it to the hash index.
    fn walk<E>(&mut self, key: &Key, make: impl FnOnce() -> Result<T, E>) -> Result<usize, E> {
        let at = match self.order.entry(key.clone()) {
            Slot::Occupied(slot) => *slot.get(),
            Slot::Vacant(slot) => {
                self.values.push((key.clone(), make()?));
                *slot.insert(self.values.len() - 1)
            }
        };
        if self.places.len() * ENTRIES_PER_SLOT < self.values.len() * INDEX_ENTRIES_PER_VALUE {
            self.rebuild_index();
        } else {
            note(&mut self.places, key, at);
        }
        Ok(at)
    }

    /// Rebuilds the hash index, sized for the current number of entries.
    fn rebuild_index(&mut self) {
        let places =
            (self.values.len() * INDEX_ENTRIES_PER_VALUE).div_ceil(ENTRIES_PER_SLOT).next_power_of_two();
        self.places = vec![[IndexEntry::default(); ENTRIES_PER_SLOT]; places];
        for ((key, _), at) in self.values.iter().zip(0..) {
            note(&mut self.places, key, at);
        }
    }
}

/// Returns the key's slot in a hash index with `places` slots, and its tag.
fn place(key: &Key, places: usize) -> (usize, u32) {
    let mixed = key.mixed();
    (mixed as usize & places.wrapping_sub(1), (mixed >> 32) as u32)
}

fn note(places: &mut [[IndexEntry; ENTRIES_PER_SLOT]], key: &Key, at: usize) {
    let (place, mark) = place(key, places.len());
    if let Some((notes, at)) = places.get_mut(place).zip(u32::try_from(at).ok()) {
        // Evict the slot's oldest entry.
        notes.rotate_right(1);
        notes[0] = IndexEntry { mark, at };
    }
}
