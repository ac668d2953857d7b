//! Lazy iteration over part of a table, from either end.

use crate::codec::Codec;
use crate::table::{Key, Table};
use outvote_application::{MAX_RANGE_BYTES, StateReader};
use outvote_types::limits::{MAX_KEY_BYTES, MAX_VALUE_BYTES};
use std::iter::FusedIterator;
use std::vec;

/// The largest page that can never exceed the size limit of a range read.
const MAX_PAGE_ROWS: usize = MAX_RANGE_BYTES / (MAX_KEY_BYTES + MAX_VALUE_BYTES);

type Row = (Vec<u8>, Vec<u8>);

/// An iterator over the keys and values of a [`Table`], in key order. Use `.rev()` to start with
/// the greatest key.
///
/// It reads only a few entries at a time, so `.rev().take(50)` is fast in a table of any size.
/// Methods that visit every entry, such as `count`, take time proportional to the range. The
/// iterator borrows the state, so collect the entries first if you want to change them.
#[must_use = "iterators are lazy and do nothing unless consumed"]
pub struct Iter<'a, K, V> {
    table: Table<K, V>,
    state: StateReader<'a>,
    /// The unread part of the range is `from <= key < to`.
    from: Vec<u8>,
    to: Vec<u8>,
    /// Rows that were read from the lower end, in ascending order.
    front: vec::IntoIter<Row>,
    /// Rows that were read from the upper end, in descending order.
    back: vec::IntoIter<Row>,
    page_rows: usize,
}

impl<'a, K: Key, V: Codec> Iter<'a, K, V> {
    pub(super) fn new(table: Table<K, V>, state: StateReader<'a>, from: Vec<u8>, to: Vec<u8>) -> Self {
        let (front, back) = Default::default();
        Self { table, state, from, to, front, back, page_rows: 1 }
    }

    /// Reads the next page from one end of the unread range, and shrinks that range.
    fn read_page(&mut self, is_descending: bool) -> vec::IntoIter<Row> {
        if self.from >= self.to {
            return vec::IntoIter::default();
        }
        let read = if is_descending { StateReader::range_rev } else { StateReader::range };
        let rows = read(&self.state, &self.from, &self.to, self.page_rows);
        match rows.last().filter(|_| rows.len() == self.page_rows) {
            Some((key, _)) if is_descending => self.to.clone_from(key),
            Some((key, _)) => {
                self.from.clone_from(key);
                self.from.push(0);
            }
            None => self.to.clear(),
        }
        // A query that goes through consensus is charged for each row, so it must not read ahead.
        if !self.state.is_ordered() {
            self.page_rows = (4 * self.page_rows).min(MAX_PAGE_ROWS);
        }
        rows.into_iter()
    }

    /// Decodes a row. If that fails, the operation has been rejected and the iteration ends.
    fn decode(&mut self, (state_key, value): Row) -> Option<(K, V)> {
        let key = self.table.decode_key(self.state, &state_key);
        let entry = key.and_then(|key| Some((key, self.table.decode_value(self.state, &state_key, &value)?)));
        if entry.is_none() {
            (self.to, self.front, self.back) = Default::default();
        }
        entry
    }
}

impl<K: Key, V: Codec> Iterator for Iter<'_, K, V> {
    type Item = (K, V);

    fn next(&mut self) -> Option<(K, V)> {
        if self.front.len() == 0 {
            self.front = self.read_page(false);
        }
        let row = self.front.next().or_else(|| self.back.next_back())?;
        self.decode(row)
    }

    fn last(mut self) -> Option<(K, V)> {
        self.next_back()
    }
}

impl<K: Key, V: Codec> DoubleEndedIterator for Iter<'_, K, V> {
    fn next_back(&mut self) -> Option<(K, V)> {
        if self.back.len() == 0 {
            self.back = self.read_page(true);
        }
        let row = self.back.next().or_else(|| self.front.next_back())?;
        self.decode(row)
    }
}

impl<K: Key, V: Codec> FusedIterator for Iter<'_, K, V> {}
