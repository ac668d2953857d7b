//! A map for what comes one after the other and leaves in the same order, as slots and committed
//! blocks do.

use alloc::collections::VecDeque;
use outvote_types::{Rank, Sequence};

/// A key that others follow.
pub(crate) trait SequentialKey: Copy + Ord {
    /// How many places before `later` it lies in a row without gaps; `None` where that cannot be
    /// said.
    fn before(self, later: Self) -> Option<u64>;
}

impl SequentialKey for Sequence {
    fn before(self, later: Self) -> Option<u64> {
        later.0.checked_sub(self.0)
    }
}

impl SequentialKey for Rank {
    fn before(self, later: Self) -> Option<u64> {
        if self.view == later.view { self.sequence.before(later.sequence) } else { None }
    }
}

/// Entries in the order of their keys: the next one goes to the end and the oldest leaves at the
/// front, and neither moves the others.
#[derive(Debug)]
pub(crate) struct SequentialMap<K, T>(VecDeque<(K, T)>);

impl<K, T> Default for SequentialMap<K, T> {
    fn default() -> Self {
        Self(VecDeque::new())
    }
}

impl<K: SequentialKey, T> SequentialMap<K, T> {
    /// Where the entry is, or belongs.
    fn find(&self, key: K) -> Result<usize, usize> {
        let Some((last, _)) = self.0.back() else { return Err(0) };
        if key > *last {
            return Err(self.0.len());
        }
        // As a rule none is missing between it and the last one, and then that says where it is.
        let before = key.before(*last).and_then(|places| usize::try_from(places).ok());
        let guess = before.and_then(|places| self.0.len().checked_sub(places.saturating_add(1)));
        match guess {
            Some(at) if self.0.get(at).is_some_and(|(held, _)| *held == key) => Ok(at),
            _ => self.0.binary_search_by_key(&key, |(held, _)| *held),
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn get(&self, key: K) -> Option<&T> {
        self.0.get(self.find(key).ok()?).map(|(_, value)| value)
    }

    pub(crate) fn get_mut(&mut self, key: K) -> Option<&mut T> {
        let at = self.find(key).ok()?;
        self.0.get_mut(at).map(|(_, value)| value)
    }

    /// What is there, or what is put there now.
    pub(crate) fn get_or_insert_with(&mut self, key: K, make: impl FnOnce() -> T) -> &mut T {
        let place = self.find(key);
        let at = place.unwrap_or_else(|at| {
            self.0.insert(at, (key, make()));
            at
        });
        &mut self.0[at].1
    }

    /// Gives back what was there.
    pub(crate) fn insert(&mut self, key: K, value: T) -> Option<T> {
        match self.find(key) {
            Ok(at) => Some(core::mem::replace(&mut self.0[at].1, value)),
            Err(at) => {
                self.0.insert(at, (key, value));
                None
            }
        }
    }

    pub(crate) fn pop_first(&mut self) -> Option<T> {
        self.0.pop_front().map(|(_, value)| value)
    }

    /// Takes the first one out, if it goes.
    pub(crate) fn pop_first_if(&mut self, goes: impl Fn(K) -> bool) -> Option<T> {
        self.0.pop_front_if(|(key, _)| goes(*key)).map(|(_, value)| value)
    }

    /// Drops the others. Where two that stay could lie in a row without gaps, so must all between
    /// them.
    pub(crate) fn retain(&mut self, stays: impl Fn(K) -> bool) {
        // As a rule what goes lies at the front, and the others need no look.
        while self.pop_first_if(|key| !stays(key)).is_some() {}
        let is_stretch = self
            .0
            .front()
            .zip(self.0.back())
            .is_some_and(|((first, _), (last, _))| first.before(*last).is_some() && stays(*last));
        if !is_stretch {
            self.0.retain(|(key, _)| stays(*key));
        }
    }

    /// In the order of the keys.
    pub(crate) fn values(&self) -> impl DoubleEndedIterator<Item = &T> {
        self.0.iter().map(|(_, value)| value)
    }

    /// Those with this key or a higher one, in their order.
    pub(crate) fn onwards(&self, first: K) -> impl Iterator<Item = (K, &T)> {
        let (Ok(at) | Err(at)) = self.find(first);
        self.0.range(at..).map(|(key, value)| (*key, value))
    }
}
