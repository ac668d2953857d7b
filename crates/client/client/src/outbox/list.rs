//! An ordered list of an outbox's entries. A change takes logarithmic time, and the list remembers
//! it, so that the file needs only the difference.

use super::entry_id::EntryId;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};

pub(crate) trait Entry: Clone {
    fn id(&self) -> EntryId;

    /// Returns an upper bound of the entry's size in the file.
    fn file_bytes(&self) -> usize;

    /// Returns true if the entry has a nonce.
    fn is_numbered(&self) -> bool {
        false
    }
}

#[derive(Clone, Debug)]
pub(crate) struct List<T> {
    /// The entries by their positions, which are valid only in this value.
    entries: BTreeMap<u64, T>,
    positions: BTreeMap<EntryId, u64>,
    /// The positions of the entries that have a nonce.
    numbered: BTreeSet<u64>,
    file_bytes: usize,
    /// The entries that were added, changed or removed since the last `take_difference`.
    touched: BTreeSet<EntryId>,
}

/// The changes of a list.
#[derive(Debug, Serialize, Deserialize)]
#[serde(default, bound(deserialize = "T: Deserialize<'de>"))]
pub(crate) struct Difference<T> {
    /// Each of these replaces the entry with its ID, or goes to the end of the list.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    put: Vec<T>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    removed: Vec<EntryId>,
}

impl<T> Difference<T> {
    pub(crate) const fn is_empty(&self) -> bool {
        self.put.is_empty() && self.removed.is_empty()
    }
}

impl<T> List<T> {
    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &T> {
        self.entries.values()
    }
}

impl<T: Entry> List<T> {
    pub(crate) const fn file_bytes(&self) -> usize {
        self.file_bytes
    }

    pub(crate) fn get(&self, id: EntryId) -> Option<&T> {
        self.entries.get(self.positions.get(&id)?)
    }

    /// Returns a number that is greater for later entries.
    pub(crate) fn position(&self, id: EntryId) -> Option<u64> {
        self.positions.get(&id).copied()
    }

    pub(crate) fn numbered(&self) -> impl Iterator<Item = &T> {
        self.numbered.iter().filter_map(|position| self.entries.get(position))
    }

    pub(crate) fn unnumbered(&self) -> impl Iterator<Item = &T> {
        self.iter().filter(|entry| !entry.is_numbered())
    }

    /// Replaces the entry with the same ID, or appends this one.
    pub(crate) fn put(&mut self, entry: T) {
        let end = self.entries.last_key_value().map_or(0, |(last, _)| last + 1);
        let position = self.position(entry.id()).unwrap_or(end);
        self.remove(entry.id());
        if entry.is_numbered() {
            self.numbered.insert(position);
        }
        self.file_bytes += entry.file_bytes();
        self.touched.insert(entry.id());
        self.positions.insert(entry.id(), position);
        self.entries.insert(position, entry);
    }

    /// Changes an entry, if it exists. Its ID must stay the same.
    pub(crate) fn modify(&mut self, id: EntryId, change: impl FnOnce(&mut T)) {
        if let Some(mut entry) = self.get(id).cloned() {
            change(&mut entry);
            self.put(entry);
        }
    }

    pub(crate) fn remove(&mut self, id: EntryId) -> Option<T> {
        let position = self.positions.remove(&id)?;
        let entry = self.entries.remove(&position)?;
        self.numbered.remove(&position);
        self.file_bytes -= entry.file_bytes();
        self.touched.insert(id);
        Some(entry)
    }

    /// Returns the changes since the last call.
    pub(crate) fn take_difference(&mut self) -> Difference<T> {
        let touched = std::mem::take(&mut self.touched);
        let (mut put, removed): (Vec<_>, Vec<_>) =
            touched.into_iter().partition(|id| self.positions.contains_key(id));
        put.sort_by_key(|id| self.position(*id));
        Difference { put: put.into_iter().filter_map(|id| self.get(id).cloned()).collect(), removed }
    }

    /// Repeats changes that the file already has.
    pub(crate) fn apply(&mut self, difference: Difference<T>) {
        for id in difference.removed {
            self.remove(id);
        }
        for entry in difference.put {
            self.put(entry);
        }
        self.touched.clear();
    }

    /// Performs a three-way merge: returns `self` with the changes from `before` to `after`.
    pub(crate) fn with_changes(&self, before: &Self, after: &Self) -> Self {
        let has = |list: &Self, entry: &T| list.positions.contains_key(&entry.id());
        let kept = self.iter().filter(|entry| !has(before, entry) || has(after, entry));
        let kept = kept.map(|entry| after.get(entry.id()).unwrap_or(entry));
        let added = after.iter().filter(|entry| !has(before, entry) && !has(self, entry));
        kept.chain(added).cloned().collect()
    }
}

impl<T: Entry> FromIterator<T> for List<T> {
    fn from_iter<I: IntoIterator<Item = T>>(entries: I) -> Self {
        let mut list = Self::default();
        list.apply(Difference { put: entries.into_iter().collect(), removed: Vec::new() });
        list
    }
}

impl<T> Default for List<T> {
    fn default() -> Self {
        Self {
            entries: BTreeMap::new(),
            positions: BTreeMap::new(),
            numbered: BTreeSet::new(),
            file_bytes: 0,
            touched: BTreeSet::new(),
        }
    }
}

impl<T> Default for Difference<T> {
    fn default() -> Self {
        Self { put: Vec::new(), removed: Vec::new() }
    }
}

impl<T: PartialEq> PartialEq for List<T> {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl<T: Serialize> Serialize for List<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.iter())
    }
}

impl<'de, T: Entry + Deserialize<'de>> Deserialize<'de> for List<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Vec::deserialize(deserializer)?.into_iter().collect())
    }
}
