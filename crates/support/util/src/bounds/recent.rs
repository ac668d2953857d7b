//! A bounded cache with two generations.

use std::collections::HashMap;
use std::hash::Hash;

/// A bounded map of recent entries. When the young generation is full, it replaces the old
/// generation, whose entries are dropped. This avoids tracking the age of each entry.
#[derive(Debug)]
pub struct RecentMap<K, V = ()> {
    young: HashMap<K, V>,
    old: HashMap<K, V>,
    per_generation: usize,
}

impl<K: Eq + Hash, V> RecentMap<K, V> {
    /// Creates a cache that keeps at least the last `per_generation` entries, and at most twice as
    /// many.
    #[must_use]
    pub fn new(per_generation: usize) -> Self {
        Self { young: HashMap::new(), old: HashMap::new(), per_generation }
    }

    /// Returns the value for `key`, if it is still cached.
    #[must_use]
    pub fn get(&self, key: &K) -> Option<&V> {
        self.young.get(key).or_else(|| self.old.get(key))
    }

    /// Like `get`, but also moves the entry to the young generation, so that it stays cached while
    /// it is in use.
    pub fn renew(&mut self, key: &K) -> Option<&V> {
        if !self.young.contains_key(key) {
            let (key, value) = self.old.remove_entry(key)?;
            self.insert(key, value);
        }
        self.young.get(key)
    }

    /// Inserts `value`, replacing any previous value for `key`.
    pub fn insert(&mut self, key: K, value: V) {
        if self.young.len() >= self.per_generation && !self.young.contains_key(&key) {
            // Reuse the old generation's allocation. A new map would rehash its entries about a
            // dozen times as it grew.
            std::mem::swap(&mut self.young, &mut self.old);
            self.young.clear();
        }
        self.young.insert(key, value);
    }

    /// Removes the entry for `key`.
    pub fn remove(&mut self, key: &K) {
        self.young.remove(key);
        self.old.remove(key);
    }
}
