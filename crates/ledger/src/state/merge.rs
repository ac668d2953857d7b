//! Ranges over layers: what was written lately, over what lies below.

use crate::state::backend::{BackendError, Value};
use crate::state::key::Key;
use crate::state::layout;
use outvote_types::limits::MAX_VALUE_BYTES;

/// Pairs that are read from the layer below at a time.
const PAGE_PAIRS: usize = 64;
/// Where fewer bytes are wanted, a single pair may have more than that, so they are not read by the
/// page at first.
const FEW_BYTES: usize = MAX_VALUE_BYTES;
/// So many deleted keys in a row are worth a word to the ranges that follow. With fewer they would
/// be read in many small parts.
const RUN_MIN: usize = 8;

/// Pairs in ascending order of their keys.
pub(crate) type Pairs = Vec<(Vec<u8>, Value)>;

/// Where a range ends.
#[derive(Clone, Copy)]
pub(crate) struct Extent {
    pub(crate) limit: usize,
    /// It ends early, behind the pair that exceeds this many bytes.
    pub(crate) bytes_max: usize,
}

/// Collects the pairs of a range up to a count and a size.
pub(crate) struct Page<'a> {
    pairs: Pairs,
    /// Where the range begins.
    from: &'a [u8],
    extent: Extent,
    bytes: usize,
    /// Deleted keys since the last pair.
    run: usize,
    /// Where nothing was found: from the first of these keys up to the second.
    voids: Vec<(Key, Key)>,
}

impl<'a> Page<'a> {
    pub(crate) const fn new(from: &'a [u8], extent: Extent) -> Self {
        Self { pairs: Pairs::new(), from, extent, bytes: 0, run: 0, voids: Vec::new() }
    }

    /// Adds what lies under a key, if anything does.
    fn take(&mut self, key: &[u8], value: Option<&Value>) {
        let Some(value) = value else {
            self.run += 1;
            return;
        };
        self.end_run(key);
        self.bytes += key.len() + value.len();
        self.pairs.push((key.to_vec(), value.clone()));
    }

    /// Passes a stretch that is known to be void. What is void beside it becomes one with it,
    /// however short.
    pub(crate) const fn pass_void(&mut self) {
        self.run += RUN_MIN;
    }

    /// There is a value at `end`, or the range ends there.
    fn end_run(&mut self, end: &[u8]) {
        if std::mem::take(&mut self.run) >= RUN_MIN {
            let last = self.pairs.last();
            let start = last.map_or_else(|| self.from.to_vec(), |(last, _)| layout::just_above(last));
            self.voids.push((Key::of(&[&start]), Key::of(&[end])));
        }
    }

    pub(crate) const fn is_full(&self) -> bool {
        self.pairs.len() >= self.extent.limit || self.bytes > self.extent.bytes_max
    }

    /// It is full, or the range ends at `to`: what it has come to, and where nothing was found.
    pub(crate) fn end(mut self, to: &[u8]) -> (Pairs, Vec<(Key, Key)>) {
        self.end_run(to);
        (self.pairs, self.voids)
    }
}

/// Reads a part of a range, which begins at `from`, until the page is full. `written` has the upper
/// layer's keys of the whole part, in order, with their values or nothing where a key was deleted;
/// `below` reads up to so many pairs of the layer below from a key on.
pub(crate) fn merge<'w>(
    written: impl Iterator<Item = (&'w [u8], Option<&'w Value>)>,
    below: impl Fn(&[u8], usize) -> Result<Pairs, BackendError>,
    from: &[u8],
    page: &mut Page<'_>,
) -> Result<(), BackendError> {
    let mut written = written.peekable();
    let mut next = from.to_vec();
    let first = if page.extent.bytes_max < FEW_BYTES { 1 } else { PAGE_PAIRS };
    let mut wanted = (page.extent.limit - page.pairs.len()).min(first);
    loop {
        let stored = below(&next, wanted)?;
        for (key, value) in &stored {
            // What was written below this stored key comes first.
            while let Some((above, value)) = written.next_if(|(written, _)| *written < &key[..]) {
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
            Some((last, _)) if stored.len() >= wanted => next = layout::just_above(last),
            _ => break,
        }
        // Where some were deleted, more may have been.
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
