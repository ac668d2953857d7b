//! An ordered map optimised for keys that are inserted and removed in ascending order, such as
//! slots and committed blocks.

use alloc::collections::VecDeque;
use outvote_types::{Rank, Sequence};

/// A key type with consecutive values.
pub(crate) trait SequentialKey: Copy + Ord {
    /// Returns the number of consecutive steps from `self` to `later`, or `None` if it is
    /// undefined.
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

/// A deque sorted by key. Appending the highest key and removing the lowest take constant time.
#[derive(Debug)]
pub(crate) struct SequentialMap<K, T>(VecDeque<(K, T)>);

impl<K, T> Default for SequentialMap<K, T> {
    fn default() -> Self {
        Self(VecDeque::new())
    }
}

impl<K: SequentialKey, T> SequentialMap<K, T> {
    /// Returns the key's index, or in `Err` the index at which to insert it.
    fn find(&self, key: K) -> Result<usize, usize> {
        let Some((last, _)) = self.0.back() else { return Err(0) };
        if key > *last {
            return Err(self.0.len());
        }
        // Keys are usually consecutive, so the distance from the last key gives the index.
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

    /// Returns the value for `key`, inserting one if there is none.
    pub(crate) fn get_or_insert_with(&mut self, key: K, make: impl FnOnce() -> T) -> &mut T {
        let place = self.find(key);
        let at = place.unwrap_or_else(|at| {
            self.0.insert(at, (key, make()));
            at
        });
        &mut self.0[at].1
    }

    /// Inserts a value and returns the previous value for `key`.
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

    /// Removes and returns the first entry if its key satisfies `should_pop`.
    pub(crate) fn pop_first_if(&mut self, should_pop: impl Fn(K) -> bool) -> Option<T> {
        self.0.pop_front_if(|(key, _)| should_pop(*key)).map(|(_, value)| value)
    }

    /// Keeps only the keys that satisfy `keep`. If two kept keys are in one consecutive series,
    /// `keep` must also accept every key between them.
    pub(crate) fn retain(&mut self, keep: impl Fn(K) -> bool) {
        // Usually only entries at the front are removed, so the rest need not be checked.
        while self.pop_first_if(|key| !keep(key)).is_some() {}
        let is_contiguous = self
            .0
            .front()
            .zip(self.0.back())
            .is_some_and(|((first, _), (last, _))| first.before(*last).is_some() && keep(*last));
        if !is_contiguous {
            self.0.retain(|(key, _)| keep(*key));
        }
    }

    /// Iterates over the values in key order.
    pub(crate) fn values(&self) -> impl DoubleEndedIterator<Item = &T> {
        self.0.iter().map(|(_, value)| value)
    }

    /// Iterates in order over the entries whose key is at least `first`.
    pub(crate) fn onwards(&self, first: K) -> impl Iterator<Item = (K, &T)> {
        let (Ok(at) | Err(at)) = self.find(first);
        self.0.range(at..).map(|(key, value)| (*key, value))
    }
}

#[cfg(test)]
mod tests {
    use super::SequentialMap;
    use crate::tests::Dice;
    use alloc::collections::BTreeMap;
    use outvote_types::{Rank, Sequence, View};

    const ROWS: u64 = 64;
    const OPERATIONS: u64 = 2_000;

    /// Ranks as a replica meets them: most belong to the last slots of a view, some to views beside
    /// it or far ahead.
    fn rank(dice: &mut Dice, at: u64) -> Rank {
        let view = if dice.below(8) == 0 { dice.below(3) } else { 1 };
        let ahead = if dice.below(50) == 0 { dice.below(200) } else { dice.below(8) };
        Rank { view: View(view), sequence: Sequence((at + ahead).saturating_sub(dice.below(20))) }
    }

    #[test]
    fn a_sequential_map_behaves_like_a_btree_map() {
        for seed in 0..ROWS {
            let mut dice = Dice(seed);
            let mut row = SequentialMap::<Rank, u64>::default();
            let mut map = BTreeMap::new();
            for operation in 0..OPERATIONS {
                let at = operation / 10;
                let key = rank(&mut dice, at);
                match dice.below(8) {
                    0..4 => assert_eq!(row.insert(key, operation), map.insert(key, operation)),
                    4 => {
                        assert_eq!(
                            row.get_or_insert_with(key, || operation),
                            map.entry(key).or_insert(operation)
                        )
                    }
                    5 => assert_eq!(row.get_mut(key), map.get_mut(&key)),
                    6 if dice.below(20) == 0 => {
                        assert_eq!(row.pop_first(), map.pop_first().map(|(_, value)| value));
                    }
                    6 if dice.below(20) == 0 => {
                        let goes = |key: Rank| key.sequence.0.is_multiple_of(2);
                        let is_next = map.first_key_value().is_some_and(|(key, _)| goes(*key));
                        let first = if is_next { map.pop_first() } else { None };
                        assert_eq!(row.pop_first_if(goes), first.map(|(_, value)| value));
                    }
                    _ => {
                        let stays = |key: Rank| key.sequence.0 + 30 > at;
                        row.retain(stays);
                        map.retain(|key, _| stays(*key));
                    }
                }
                let asked = rank(&mut dice, at);
                assert_eq!(row.get(asked), map.get(&asked));
                assert_eq!(row.len(), map.len());
                assert!(row.values().eq(map.values()));
                assert!(row.onwards(asked).eq(map.range(asked..).map(|(key, value)| (*key, value))));
            }
        }
    }
}
