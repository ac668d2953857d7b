//! The multi-version storage of the in-memory backend: the latest values, plus the older values
//! that a snapshot or savepoint still needs.

use crate::state::{Key, KeyMap, Row, Value};
use outvote_types::counters::{self, Counter};
use std::collections::{BTreeMap, VecDeque};
use std::convert::Infallible;

/// A version number: the number of commits so far.
pub(super) type Version = u64;

/// Pairs in ascending order of their keys.
pub(super) type Pairs = Vec<(Vec<u8>, Value)>;

/// A key's value, or its deletion, and the version that wrote it.
#[derive(Clone)]
struct Written {
    value: Option<Value>,
    since: Version,
}

/// An old value, and the version that overwrote it.
#[derive(Clone)]
struct OldValue {
    key: Key,
    written: Written,
    until: Version,
}

/// All key-value pairs, at the latest version and at each pinned version. Snapshots are taken every
/// few blocks and rarely read, so a snapshot costs only the values that are overwritten after it.
#[derive(Clone, Default)]
pub(super) struct Contents {
    /// The latest value of each key. A deleted key stays as a tombstone.
    newest: KeyMap<Written>,
    now: Version,
    /// The pinned versions, each with its reference count.
    held: BTreeMap<Version, usize>,
    /// The old values, in the order in which they were overwritten.
    former: VecDeque<OldValue>,
    /// The versions of the savepoints, oldest first.
    savepoints: Vec<Version>,
}

impl Contents {
    pub(super) fn get(&self, key: &[u8]) -> Option<Value> {
        self.newest.get(&Key::of(&[key]))?.value.clone()
    }

    pub(super) fn range(&self, from: &[u8], to: Option<&[u8]>, limit: usize) -> Pairs {
        if to.is_some_and(|to| to <= from) {
            return Pairs::new();
        }
        let from = Key::of(&[from]);
        let to = to.map(|to| Key::of(&[to]));
        let found = self.newest.range(&from, to.as_ref());
        found.filter_map(|(key, written)| Some((key.to_vec(), written.value.clone()?))).take(limit).collect()
    }

    pub(super) fn range_rev(&self, from: &[u8], to: &[u8], limit: usize) -> Pairs {
        if to <= from {
            return Pairs::new();
        }
        let from = Key::of(&[from]);
        let to = Key::of(&[to]);
        let found = self.newest.range(&from, Some(&to)).rev();
        found.filter_map(|(key, written)| Some((key.to_vec(), written.value.clone()?))).take(limit).collect()
    }

    pub(super) fn commit(&mut self, rows: Vec<Row>) {
        self.now += 1;
        let since = self.now;
        let last_held = self.held.last_key_value().map(|(moment, _)| *moment);
        for (key, value) in rows {
            counters::add(Counter::StoredBytes, key.len() + value.as_ref().map_or(0, |value| value.len()));
            let make = || Ok::<_, Infallible>(Written { value: None, since });
            let Ok(at) = self.newest.find_or_make(&key, make);
            let Some((_, newest)) = self.newest.at(at) else { continue };
            let written = std::mem::replace(newest, Written { value, since });
            // Keep the old value only if a pinned version might see it. A value that was written
            // after the last pinned version is never needed.
            if last_held.is_some_and(|held| written.since <= held) {
                self.former.push_back(OldValue { key, written, until: since });
            }
        }
    }

    /// Returns each key, its value at the pinned version `moment`, and whether that value is still
    /// the latest.
    fn then(&self, moment: Version) -> impl Iterator<Item = (&Key, Option<&Value>, bool)> {
        let existed = move |former: &&OldValue| former.written.since <= moment && moment < former.until;
        let former = self.former.iter().filter(existed);
        let former: BTreeMap<_, _> = former.map(|item| (&item.key, item.written.value.as_ref())).collect();
        self.newest.iter().map(move |(key, written)| {
            let is_still = written.since <= moment;
            let value = if is_still { written.value.as_ref() } else { former.get(key).copied().flatten() };
            (key, value, is_still)
        })
    }

    /// Returns all pairs as they were at the pinned version `moment`.
    pub(super) fn pairs_at(&self, moment: Version) -> Pairs {
        self.then(moment).filter_map(|(key, value, _)| Some((key.to_vec(), value?.clone()))).collect()
    }

    /// Pins the current version, so that it stays readable until it is [released](Self::unpin).
    pub(super) fn hold(&mut self) -> Version {
        *self.held.entry(self.now).or_default() += 1;
        self.now
    }

    pub(super) fn unpin(&mut self, moment: Version) {
        if let Some(holders) = self.held.get_mut(&moment) {
            *holders -= 1;
            if *holders == 0 {
                self.held.remove(&moment);
            }
        }
        self.forget();
    }

    /// Drops the values that were overwritten before the oldest pinned version.
    fn forget(&mut self) {
        let first_held = self.held.first_key_value().map_or(Version::MAX, |(moment, _)| *moment);
        while self.former.pop_front_if(|former| former.until <= first_held).is_some() {}
    }

    /// Returns an independent copy that keeps the savepoints but no other pinned version.
    pub(super) fn copy(&self) -> Self {
        let mut copy = Self { held: BTreeMap::new(), ..self.clone() };
        for moment in &self.savepoints {
            *copy.held.entry(*moment).or_default() += 1;
        }
        copy.forget();
        copy
    }

    pub(super) fn set_savepoint(&mut self) {
        self.delete_savepoint();
        self.add_savepoint();
    }

    pub(super) fn add_savepoint(&mut self) {
        let moment = self.hold();
        self.savepoints.push(moment);
    }

    pub(super) fn keep_latest_savepoint(&mut self) {
        let latest = self.savepoints.pop();
        self.delete_savepoint();
        self.savepoints.extend(latest);
    }

    pub(super) fn delete_savepoint(&mut self) {
        for moment in std::mem::take(&mut self.savepoints) {
            self.unpin(moment);
        }
    }

    pub(super) const fn has_savepoint(&self) -> bool {
        !self.savepoints.is_empty()
    }

    /// Rolls back to the oldest savepoint. Returns false if there is none.
    pub(super) fn restore_savepoint(&mut self) -> bool {
        let Some(moment) = self.savepoints.first().copied() else { return false };
        let changed = self.then(moment).filter(|(.., is_still)| !is_still);
        let before = changed.map(|(key, value, _)| (key.clone(), value.cloned())).collect();
        self.commit(before);
        self.delete_savepoint();
        true
    }
}
