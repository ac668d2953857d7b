//! Where ranges find nothing any more.

use crate::state::backend::BackendError;
use crate::state::key::Key;
use crate::state::merge::{Extent, Page, Pairs};
use std::cell::RefCell;
use std::collections::BTreeMap;

/// Stretches of keys without a value. What was deleted lately is still in the overlay, and in the
/// backend until the next flush, so that a range goes through all of it for what lies behind. The
/// first one that does says so here, and those that follow pass it in one step. Else a client that
/// has thousands of entries deleted, and asks for the next one a thousand times in a request, would
/// keep all replicas busy for minutes (E12).
#[derive(Default)]
pub(crate) struct DeletedRanges {
    /// By where each begins, the first key behind it. No two of them meet.
    stretches: RefCell<BTreeMap<Key, Key>>,
}

impl DeletedRanges {
    /// Reads a range: `read` adds what it finds from one key up to another, and is not asked for
    /// what is known to be void.
    pub(crate) fn read_around(
        &self,
        from: &Key,
        to: &Key,
        extent: Extent,
        read: impl Fn(&Key, &Key, &mut Page<'_>) -> Result<(), BackendError>,
    ) -> Result<Pairs, BackendError> {
        let mut page = Page::new(from, extent);
        let mut next = from.clone();
        while next < *to && !page.is_full() {
            let (is_void, end) = self.look(&next, to);
            if is_void {
                page.pass_void();
            } else {
                read(&next, &end, &mut page)?;
            }
            next = end;
        }
        let (pairs, found) = page.end(to);
        found.into_iter().for_each(|(start, end)| self.add(start, end));
        Ok(pairs)
    }

    /// Whether this key is known to be in a void, and where that, or what lies before the next one,
    /// ends: at `to` at the latest.
    fn look(&self, key: &Key, to: &Key) -> (bool, Key) {
        let stretches = self.stretches.borrow();
        let around = around(&stretches, key);
        let end = match around {
            Some((_, end)) => Some(end),
            None => stretches.range::<Key, _>(key..).next().map(|(start, _)| start),
        };
        (around.is_some(), end.map_or(to, |end| end.min(to)).clone())
    }

    /// There is nothing from `start` up to `end`. Those that it meets become one with it.
    fn add(&self, mut start: Key, mut end: Key) {
        let mut stretches = self.stretches.borrow_mut();
        loop {
            let last = stretches.range::<Key, _>(..=&end).next_back();
            let met = last.filter(|(_, its_end)| **its_end >= start);
            let met = met.map(|(its_start, its_end)| (its_start.clone(), its_end.clone()));
            let Some((its_start, its_end)) = met else { break };
            stretches.remove(&its_start);
            (start, end) = (start.min(its_start), end.max(its_end));
        }
        stretches.insert(start, end);
    }

    /// There is a value under this key now, and was none.
    pub(crate) fn fill(&mut self, key: &Key) {
        let stretches = self.stretches.get_mut();
        let around = around(stretches, key).map(|(start, end)| (start.clone(), end.clone()));
        let Some((start, end)) = around else { return };
        if start == *key {
            stretches.remove(key);
        } else {
            stretches.insert(start, key.clone());
        }
        let behind = Key::of(&[key, &[0]]);
        if behind < end {
            stretches.insert(behind, end);
        }
    }

    /// Forgets all of them.
    pub(crate) fn clear(&mut self) {
        self.stretches.get_mut().clear();
    }
}

/// The stretch that this key is in.
fn around<'a>(stretches: &'a BTreeMap<Key, Key>, key: &Key) -> Option<(&'a Key, &'a Key)> {
    stretches.range::<Key, _>(..=key).next_back().filter(|(_, end)| *end > key)
}
