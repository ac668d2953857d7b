//! Range reads that merge the overlay of recent writes with the backend below it.

use crate::state::backend::{BackendError, Value};
use crate::state::key::Key;
use crate::state::layout;
use outvote_types::limits::MAX_VALUE_BYTES;

/// The number of pairs read from the backend at a time.
const PAGE_PAIRS: usize = 64;
/// With a byte limit below this, a single pair could exceed the limit, so reading starts with one
/// pair instead of a full page.
const FEW_BYTES: usize = MAX_VALUE_BYTES;
/// The minimum number of consecutive deleted keys that is recorded as an empty range. Recording
/// shorter runs would split later reads into many small pieces.
const RUN_MIN: usize = 8;

/// Pairs in the order in which they were read.
pub(crate) type Pairs = Vec<(Vec<u8>, Value)>;

/// The limits and the direction of a range read.
#[derive(Clone, Copy)]
pub(crate) struct Extent {
    pub(crate) limit: usize,
    /// The read stops after the pair that takes the total size above this many bytes.
    pub(crate) bytes_max: usize,
    /// Whether the read starts at the end of the range and moves towards its start.
    pub(crate) is_descending: bool,
}

/// Collects the pairs of a range read, up to a count and a size limit.
pub(crate) struct Page<'a> {
    pairs: Pairs,
    /// The start of the range.
    from: &'a [u8],
    /// The exclusive end of the range.
    to: &'a [u8],
    extent: Extent,
    bytes: usize,
    /// The number of deleted keys seen since the last pair.
    run: usize,
    /// The empty ranges discovered so far, each as a start and an exclusive end.
    empty_ranges: Vec<(Key, Key)>,
}

impl<'a> Page<'a> {
    pub(crate) const fn new(from: &'a [u8], to: &'a [u8], extent: Extent) -> Self {
        Self { pairs: Pairs::new(), from, to, extent, bytes: 0, run: 0, empty_ranges: Vec::new() }
    }

    /// Adds a pair, or counts a deleted key if `value` is `None`.
    fn take(&mut self, key: &[u8], value: Option<&Value>) {
        let Some(value) = value else {
            self.run += 1;
            return;
        };
        self.end_run(Some(key));
        self.bytes += key.len() + value.len();
        self.pairs.push((key.to_vec(), value.clone()));
    }

    /// Skips a range that is known to be empty. Adjacent deleted keys are merged with it, however
    /// few they are.
    pub(crate) const fn skip_empty_range(&mut self) {
        self.run += RUN_MIN;
    }

    /// Ends the current run of deleted keys at the key `next` or at the edge of the range, and
    /// records it as an empty range if it is long enough.
    fn end_run(&mut self, next: Option<&[u8]>) {
        if std::mem::take(&mut self.run) >= RUN_MIN {
            let previous = self.pairs.last().map(|(key, _)| &key[..]);
            let (lower, upper) = if self.extent.is_descending { (next, previous) } else { (previous, next) };
            let start = lower.map_or_else(|| self.from.to_vec(), layout::just_above);
            self.empty_ranges.push((Key::of(&[&start]), Key::of(&[upper.unwrap_or(self.to)])));
        }
    }

    pub(crate) const fn is_full(&self) -> bool {
        self.pairs.len() >= self.extent.limit || self.bytes > self.extent.bytes_max
    }

    /// Finishes a read that is full or has covered its range. Returns the pairs and the empty
    /// ranges that were discovered.
    pub(crate) fn end(mut self) -> (Pairs, Vec<(Key, Key)>) {
        self.end_run(None);
        (self.pairs, self.empty_ranges)
    }
}

/// Merges the overlay and the backend into `page`, starting at the bound `from`, until the page is
/// full or the range ends. `written` yields the overlay's entries in the page's direction, with
/// `None` for a deleted key. `below` reads a given number of pairs from the backend in the same
/// direction, starting at a given bound. A lower bound is inclusive and an upper bound exclusive.
pub(crate) fn merge<'w>(
    written: impl Iterator<Item = (&'w [u8], Option<&'w Value>)>,
    below: impl Fn(&[u8], usize) -> Result<Pairs, BackendError>,
    from: &[u8],
    page: &mut Page<'_>,
) -> Result<(), BackendError> {
    let mut written = written.peekable();
    let mut next = from.to_vec();
    let is_descending = page.extent.is_descending;
    let precedes = |item: &[u8], other: &[u8]| if is_descending { item > other } else { item < other };
    let first = if page.extent.bytes_max < FEW_BYTES { 1 } else { PAGE_PAIRS };
    let mut wanted = (page.extent.limit - page.pairs.len()).min(first);
    loop {
        let stored = below(&next, wanted)?;
        for (key, value) in &stored {
            // First emit the overlay entries that come before this stored key.
            while let Some((above, value)) = written.next_if(|(written, _)| precedes(written, key)) {
                page.take(above, value);
                if page.is_full() {
                    return Ok(());
                }
            }
            let above = written.next_if(|(written, _)| *written == &key[..]);
            page.take(key, above.map_or(Some(value), |(_, value)| value));
            if page.is_full() {
                return Ok(());
            }
        }
        match stored.last() {
            Some((last, _)) if stored.len() >= wanted => {
                next = if is_descending { last.clone() } else { layout::just_above(last) };
            }
            _ => break,
        }
        // Read more next time, because if some keys were deleted, more probably were too.
        wanted = (2 * wanted).min(PAGE_PAIRS);
    }
    for (key, value) in written {
        page.take(key, value);
        if page.is_full() {
            break;
        }
    }
    Ok(())
}
