//! What one commit writes, row by row.

use crate::state::backend::{Row, Value, Writes};
use crate::state::bucket_set::BucketSet;
use crate::state::key::Key;
use crate::state::layout;
use crate::state::lthash::{BUCKET_BYTES, Buckets};
use crate::state::overlay_entry::OverlayEntry;
use outvote_types::limits::STATE_BUCKETS;
use std::iter::repeat_n;
use std::ops::RangeInclusive;
use std::sync::Arc;

/// The rows of a commit as they come together.
pub(crate) struct CommitRows {
    /// Local facts, sums, and pairs of the agreed state.
    rows: Vec<Row>,
    /// The index by bucket. It stands apart, since only keys that come or go have a row there: the
    /// others may be in order already.
    index: Vec<Row>,
    /// What the index has under each key.
    present: Option<Value>,
}

impl CommitRows {
    /// Begins with these local facts, and has room for so many pairs.
    pub(crate) fn new(mut rows: Vec<Row>, pairs: usize) -> Self {
        // A pair changes the sum of its bucket and no other one.
        rows.reserve(pairs + pairs.min(STATE_BUCKETS));
        Self { rows, index: Vec::new(), present: None }
    }

    /// Adds an entry, if the backend has something else, and notes that it will have this.
    pub(crate) fn add(&mut self, key: &Key, entry: &mut OverlayEntry) {
        if !std::mem::take(&mut entry.is_written) {
            return;
        }
        // The sums count what is there now.
        let before = std::mem::replace(&mut entry.stored, entry.folded.clone());
        if before == entry.stored {
            return;
        }
        if before.is_there() != entry.current.is_some() {
            let present = self.present.get_or_insert_with(|| Value::from(&[][..]));
            let present = entry.current.is_some().then(|| Value::clone(present));
            self.index.push((layout::index_key(entry.bucket, key), present));
        }
        self.rows.push((key.clone(), entry.current.clone()));
    }

    /// Adds the sums of these buckets, with those that share their rows, of which each has so many.
    pub(crate) fn add_sums(&mut self, changed: BucketSet, buckets: &Buckets, sums_per_row: u8) {
        let mut last = None;
        for bucket in changed.iter() {
            let (row, members) = layout::sum_row(sums_per_row, bucket);
            if last.replace(row) != Some(row) {
                self.rows.push((Key::of(&[&row]), Some(sums(members, buckets))));
            }
        }
    }

    /// All of them.
    pub(crate) fn into_writes(mut self) -> Writes {
        self.rows.append(&mut self.index);
        Writes::of(self.rows)
    }
}

/// The sums of these buckets, one after the other.
fn sums(members: RangeInclusive<u8>, buckets: &Buckets) -> Value {
    if members.len() == 1 {
        return buckets.sum(*members.start()).value();
    }
    // In place and whole sums at a time: byte by byte this took half of a simulation.
    let mut sums: Value = repeat_n(0, members.len() * BUCKET_BYTES).collect();
    let places = Arc::make_mut(&mut sums).as_chunks_mut::<BUCKET_BYTES>().0;
    for (bucket, place) in members.zip(places) {
        *place = *buckets.sum(bucket).bytes();
    }
    sums
}
