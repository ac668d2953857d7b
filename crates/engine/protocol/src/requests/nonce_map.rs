//! A small map keyed by nonce, optimised for nonces that arrive in order.

use alloc::collections::VecDeque;
use outvote_types::Nonce;

/// A deque sorted by nonce. Appending the highest nonce and removing the lowest take constant time.
#[derive(Debug)]
pub(crate) struct NonceMap<T> {
    entries: VecDeque<(Nonce, T)>,
    /// The highest nonce ever inserted. Most lookups are for a higher one, and can then skip
    /// `entries`, which is probably not in the CPU cache.
    highest: Nonce,
}

impl<T> Default for NonceMap<T> {
    fn default() -> Self {
        Self { entries: VecDeque::new(), highest: Nonce(0) }
    }
}

impl<T> NonceMap<T> {
    /// Returns the nonce's index, or in `Err` the index at which to insert it.
    fn find(&self, nonce: Nonce) -> Result<usize, usize> {
        if nonce > self.highest {
            return Err(self.entries.len());
        }
        self.entries.binary_search_by_key(&nonce, |(held, _)| *held)
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub(crate) fn get(&self, nonce: Nonce) -> Option<&T> {
        self.entries.get(self.find(nonce).ok()?).map(|(_, value)| value)
    }

    pub(crate) fn get_mut(&mut self, nonce: Nonce) -> Option<&mut T> {
        let at = self.find(nonce).ok()?;
        self.entries.get_mut(at).map(|(_, value)| value)
    }

    /// Iterates over the entries in nonce order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Nonce, &T)> {
        self.entries.iter().map(|(nonce, value)| (*nonce, value))
    }

    /// Inserts a value and returns the previous value for `nonce`.
    pub(crate) fn insert(&mut self, nonce: Nonce, value: T) -> Option<T> {
        let place = self.find(nonce);
        self.highest = self.highest.max(nonce);
        match place {
            Ok(at) => self.entries.get_mut(at).map(|(_, held)| core::mem::replace(held, value)),
            Err(at) => {
                self.entries.insert(at, (nonce, value));
                None
            }
        }
    }

    pub(crate) fn remove(&mut self, nonce: Nonce) -> Option<T> {
        let at = self.find(nonce).ok()?;
        let (_, value) = self.entries.remove(at)?;
        if self.entries.is_empty() {
            // Free the allocation, because the session may now stay idle for a long time.
            self.entries = VecDeque::new();
        }
        Some(value)
    }

    pub(crate) fn pop_first(&mut self) {
        self.entries.pop_front();
    }

    pub(crate) fn retain(&mut self, mut keep: impl FnMut(&mut T) -> bool) {
        self.entries.retain_mut(|(_, value)| keep(value));
    }
}
