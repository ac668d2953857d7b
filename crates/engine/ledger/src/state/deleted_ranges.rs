//! A cache of key ranges that are known to be empty.

use crate::state::backend::BackendError;
use crate::state::key::Key;
use crate::state::merge::{Extent, Page, Pairs};
use std::cell::RefCell;
use std::collections::BTreeMap;

/// Key ranges that contain no values.
///
/// Recently deleted keys remain in the overlay as tombstones, and in the backend until the next
/// flush, so a range read has to step over all of them. The first read that does so records the
/// range here, and later reads skip it in one step. Otherwise a client could delete thousands of
/// entries, ask for the next entry a thousand times in one request, and keep all replicas busy for
/// minutes (E12).
#[derive(Default)]
pub(crate) struct DeletedRanges {
    /// Maps the start of each empty range to its exclusive end. The ranges never overlap or touch.
    ranges: RefCell<BTreeMap<Key, Key>>,
}

impl DeletedRanges {
    /// Reads the range from `from` to `to`. Calls `read` for each sub-range that is not known to be
    /// empty, and records any empty ranges that it discovers.
    pub(crate) fn read_around(
        &self,
        from: &Key,
        to: &Key,
        extent: Extent,
        read: impl Fn(&Key, &Key, &mut Page<'_>) -> Result<(), BackendError>,
    ) -> Result<Pairs, BackendError> {
        let mut page = Page::new(from, to, extent);
        let mut lower = from.clone();
        let mut upper = to.clone();
        while lower < upper && !page.is_full() {
            let (is_void, start, end);
            if extent.is_descending {
                (is_void, start) = self.look_back(&lower, &upper);
                end = std::mem::replace(&mut upper, start.clone());
            } else {
                (is_void, end) = self.classify(&lower, &upper);
                start = std::mem::replace(&mut lower, end.clone());
            }
            if is_void {
                page.skip_empty_range();
            } else {
                read(&start, &end, &mut page)?;
            }
        }
        let (pairs, found) = page.end();
        found.into_iter().for_each(|(start, end)| self.add(start, end));
        Ok(pairs)
    }

    /// Returns whether `key` is in a known empty range, and the key at which that changes, capped
    /// at `to`.
    fn classify(&self, key: &Key, to: &Key) -> (bool, Key) {
        let ranges = self.ranges.borrow();
        let around = around(&ranges, key);
        let end = match around {
            Some((_, end)) => Some(end),
            None => ranges.range::<Key, _>(key..).next().map(|(start, _)| start),
        };
        (around.is_some(), end.map_or(to, |end| end.min(to)).clone())
    }

    /// Returns whether the keys just below `to` are in a known empty range, and the lowest key down
    /// to which that holds, which is at least `from`.
    fn look_back(&self, from: &Key, to: &Key) -> (bool, Key) {
        let ranges = self.ranges.borrow();
        match ranges.range::<Key, _>(..to).next_back() {
            Some((start, end)) if end >= to => (true, start.max(from).clone()),
            Some((_, end)) => (false, end.max(from).clone()),
            None => (false, from.clone()),
        }
    }

    /// Records that the range from `start` to `end` is empty, merging it with any ranges that it
    /// overlaps or touches.
    fn add(&self, mut start: Key, mut end: Key) {
        let mut ranges = self.ranges.borrow_mut();
        loop {
            let last = ranges.range::<Key, _>(..=&end).next_back();
            let overlapping = last.filter(|(_, other_end)| **other_end >= start);
            let overlapping =
                overlapping.map(|(other_start, other_end)| (other_start.clone(), other_end.clone()));
            let Some((other_start, other_end)) = overlapping else { break };
            ranges.remove(&other_start);
            start = start.min(other_start);
            end = end.max(other_end);
        }
        ranges.insert(start, end);
    }

    /// Splits the empty range around `key`, which has just been given a value.
    pub(crate) fn fill(&mut self, key: &Key) {
        let ranges = self.ranges.get_mut();
        let around = around(ranges, key).map(|(start, end)| (start.clone(), end.clone()));
        let Some((start, end)) = around else { return };
        if start == *key {
            ranges.remove(key);
        } else {
            ranges.insert(start, key.clone());
        }
        let behind = Key::of(&[key, &[0]]);
        if behind < end {
            ranges.insert(behind, end);
        }
    }

    /// Forgets all empty ranges.
    pub(crate) fn clear(&mut self) {
        self.ranges.get_mut().clear();
    }
}

/// Returns the empty range that contains `key`, if there is one.
fn around<'a>(ranges: &'a BTreeMap<Key, Key>, key: &Key) -> Option<(&'a Key, &'a Key)> {
    ranges.range::<Key, _>(..=key).next_back().filter(|(_, end)| *end > key)
}
