//! A round-robin queue. Each owner has its own FIFO queue and the owners take turns, so an owner
//! with a large backlog delays only itself.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// Per-owner FIFO queues that are served round-robin.
///
/// The scheduling ignores how expensive an owner's earlier turns were. A new owner has used no time
/// yet, so an attacker who used a new identity for each query would otherwise always go first.
#[derive(Debug)]
pub struct FairQueue<K, T> {
    /// The queue of each owner that has pending items.
    lines: BTreeMap<K, VecDeque<T>>,
    /// The order in which owners are served. Every owner with pending items appears once, unless it
    /// is on hold.
    turns: VecDeque<K>,
    on_hold: BTreeSet<K>,
}

impl<K, T> Default for FairQueue<K, T> {
    fn default() -> Self {
        Self { lines: BTreeMap::new(), turns: VecDeque::new(), on_hold: BTreeSet::new() }
    }
}

impl<K: Copy + Ord, T> FairQueue<K, T> {
    /// Appends `item` to its owner's queue.
    pub fn push(&mut self, owner: K, item: T) {
        self.line(owner).push_back(item);
    }

    /// Reinserts a previously popped item into its owner's queue, after the leading items for which
    /// `before` returns true.
    pub fn put_back(&mut self, owner: K, item: T, before: impl Fn(&T) -> bool) {
        let line = self.line(owner);
        line.insert(line.partition_point(before), item);
    }

    /// Returns the owner's queue and schedules the owner if necessary. The caller must add an item.
    fn line(&mut self, owner: K) -> &mut VecDeque<T> {
        let line = self.lines.entry(owner).or_default();
        if line.is_empty() && !self.on_hold.contains(&owner) {
            self.turns.push_back(owner);
        }
        line
    }

    /// Removes and returns the first item of the owner that has waited longest for its turn.
    pub fn pop(&mut self) -> Option<(K, T)> {
        let owner = self.turns.pop_front()?;
        let line = self.lines.get_mut(&owner)?;
        let item = line.pop_front()?;
        if line.is_empty() {
            self.lines.remove(&owner);
        } else {
            self.turns.push_back(owner);
        }
        Some((owner, item))
    }

    /// Suspends `owner`, which gets no turns until `resume` is called.
    pub fn hold(&mut self, owner: K) {
        if self.on_hold.insert(owner) {
            self.turns.retain(|other| *other != owner);
        }
    }

    /// Lets a suspended owner take turns again.
    pub fn resume(&mut self, owner: K) {
        if self.on_hold.remove(&owner) && self.lines.contains_key(&owner) {
            self.turns.push_back(owner);
        }
    }

    /// Drops all of the owner's pending items.
    pub fn forget(&mut self, owner: K) {
        if self.lines.remove(&owner).is_some() {
            self.turns.retain(|other| *other != owner);
        }
    }

    /// Returns true if `owner` has pending items.
    pub fn has(&self, owner: K) -> bool {
        self.lines.contains_key(&owner)
    }

    /// Returns the number of owners waiting for a turn, excluding those on hold.
    #[must_use]
    pub fn owners(&self) -> usize {
        self.turns.len()
    }

    /// Returns true if no owner is waiting for a turn. Owners on hold may still have pending items.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.turns.is_empty()
    }
}
