//! What a backend in memory holds: the newest values, and of older ones those that somebody may
//! still ask for.

use crate::state::{Key, KeyMap, Row, Value};
use std::collections::{BTreeMap, VecDeque};
use std::convert::Infallible;

/// How many commits there were until then.
pub(super) type Moment = u64;

/// Pairs in ascending order of their keys.
pub(super) type Pairs = Vec<(Vec<u8>, Value)>;

/// What a commit left under a key.
#[derive(Clone)]
struct Written {
    value: Option<Value>,
    since: Moment,
}

/// What a later commit took the place of.
#[derive(Clone)]
struct Former {
    key: Key,
    written: Written,
    until: Moment,
}

/// All pairs, now and at the moments that are held. A snapshot is taken at every few blocks and
/// hardly ever read, so it costs nothing but the values that are overwritten after it.
#[derive(Clone, Default)]
pub(super) struct Contents {
    /// What was deleted leaves its key.
    newest: KeyMap<Written>,
    now: Moment,
    /// Moments of which everything stays known, and for how many.
    held: BTreeMap<Moment, usize>,
    /// In the order in which it was overwritten.
    former: VecDeque<Former>,
    marked: Option<Moment>,
}

impl Contents {
    pub(super) fn get(&self, key: &[u8]) -> Option<Value> {
        self.newest.get(&Key::of(&[key]))?.value.clone()
    }

    pub(super) fn range(&self, from: &[u8], to: Option<&[u8]>, limit: usize) -> Pairs {
        if to.is_some_and(|to| to <= from) {
            return Pairs::new();
        }
        let (from, to) = (Key::of(&[from]), to.map(|to| Key::of(&[to])));
        let found = self.newest.range(&from, to.as_ref());
        found.filter_map(|(key, written)| Some((key.to_vec(), written.value.clone()?))).take(limit).collect()
    }

    pub(super) fn commit(&mut self, rows: Vec<Row>) {
        self.now += 1;
        let since = self.now;
        let last_held = self.held.last_key_value().map(|(moment, _)| *moment);
        for (key, value) in rows {
            let make = || Ok::<_, Infallible>(Written { value: None, since });
            let Ok(at) = self.newest.find_or_make(&key, make);
            let Some((_, newest)) = self.newest.at(at) else { continue };
            let written = std::mem::replace(newest, Written { value, since });
            // What came after the last of the moments is asked for by nobody.
            if last_held.is_some_and(|held| written.since <= held) {
                self.former.push_back(Former { key, written, until: since });
            }
        }
    }

    /// Each key with what was under it at a moment that is held, and whether that is still there.
    fn then(&self, moment: Moment) -> impl Iterator<Item = (&Key, Option<&Value>, bool)> {
        let was_there = move |former: &&Former| former.written.since <= moment && moment < former.until;
        let former = self.former.iter().filter(was_there);
        let former: BTreeMap<_, _> = former.map(|one| (&one.key, one.written.value.as_ref())).collect();
        self.newest.iter().map(move |(key, written)| {
            let is_still = written.since <= moment;
            let value = if is_still { written.value.as_ref() } else { former.get(key).copied().flatten() };
            (key, value, is_still)
        })
    }

    /// All pairs as they were at a moment that is held.
    pub(super) fn pairs_at(&self, moment: Moment) -> Pairs {
        self.then(moment).filter_map(|(key, value, _)| Some((key.to_vec(), value?.clone()))).collect()
    }

    /// From now on everything stays known as it is at this moment, until somebody [lets
    /// go](Self::let_go) of it.
    pub(super) fn hold(&mut self) -> Moment {
        *self.held.entry(self.now).or_default() += 1;
        self.now
    }

    pub(super) fn let_go(&mut self, moment: Moment) {
        if let Some(holders) = self.held.get_mut(&moment) {
            *holders -= 1;
            if *holders == 0 {
                self.held.remove(&moment);
            }
        }
        self.forget();
    }

    /// Forgets what went before the first of the moments.
    fn forget(&mut self) {
        let first_held = self.held.first_key_value().map_or(Moment::MAX, |(moment, _)| *moment);
        while self.former.pop_front_if(|former| former.until <= first_held).is_some() {}
    }

    /// The same for somebody else, who has a mark in common with these and no other moment.
    pub(super) fn copy(&self) -> Self {
        let held = self.marked.into_iter().map(|moment| (moment, 1)).collect();
        let mut copy = Self { held, ..self.clone() };
        copy.forget();
        copy
    }

    pub(super) fn mark(&mut self) {
        self.unmark();
        self.marked = Some(self.hold());
    }

    pub(super) fn unmark(&mut self) {
        if let Some(moment) = self.marked.take() {
            self.let_go(moment);
        }
    }

    pub(super) const fn is_marked(&self) -> bool {
        self.marked.is_some()
    }

    /// Restores what was marked, if anything was.
    pub(super) fn go_back(&mut self) -> bool {
        let Some(moment) = self.marked else { return false };
        let changed = self.then(moment).filter(|(.., is_still)| !is_still);
        let before = changed.map(|(key, value, _)| (key.clone(), value.cloned())).collect();
        self.commit(before);
        self.unmark();
        true
    }
}
