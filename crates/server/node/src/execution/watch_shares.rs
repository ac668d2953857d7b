//! Shares a replica's watches between accounts. Nobody is limited until all watches are taken.

use outvote_types::Digest;
use std::collections::{BTreeMap, BTreeSet};

/// An account, or `None` for all strangers together.
type Holder = Option<Digest>;

/// The watches that each account has beyond its connections' guaranteed ones.
#[derive(Default)]
pub(super) struct WatchShares<Id> {
    by_holder: BTreeMap<Holder, BTreeSet<Id>>,
    by_count: BTreeSet<(usize, Holder)>,
}

impl<Id: Copy + Ord> WatchShares<Id> {
    pub(super) fn insert(&mut self, holder: Holder, id: Id) {
        self.change(holder, |held| held.insert(id));
    }

    pub(super) fn remove(&mut self, holder: Holder, id: Id) {
        self.change(holder, |held| held.remove(&id));
    }

    /// Returns a watch of the largest holder, if that has at least two more than `claimant`.
    pub(super) fn evictable_by(&self, claimant: Holder) -> Option<Id> {
        let own = self.by_holder.get(&claimant).map_or(0, BTreeSet::len);
        let (_, largest) = self.by_count.last().filter(|(count, _)| *count > own + 1)?;
        self.by_holder.get(largest)?.last().copied()
    }

    fn change(&mut self, holder: Holder, change: impl FnOnce(&mut BTreeSet<Id>) -> bool) {
        let mut held = self.by_holder.remove(&holder).unwrap_or_default();
        self.by_count.remove(&(held.len(), holder));
        change(&mut held);
        if !held.is_empty() {
            self.by_count.insert((held.len(), holder));
            self.by_holder.insert(holder, held);
        }
    }
}
