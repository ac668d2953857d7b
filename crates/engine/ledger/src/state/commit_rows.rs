//! Assembles the rows of one state commit.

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

/// A builder for the rows of a commit.
pub(crate) struct CommitRows {
    /// Local metadata, bucket hashes, and pairs of the replicated state.
    rows: Vec<Row>,
    /// Changes to the bucket index, which only inserted and deleted keys cause. They are collected
    /// separately so that `rows` may stay sorted.
    index: Vec<Row>,
    /// The shared empty value that every index entry stores.
    present: Option<Value>,
}

impl CommitRows {
    /// Starts with the metadata `rows`, and reserves space for `pairs` pairs.
    pub(crate) fn new(mut rows: Vec<Row>, pairs: usize) -> Self {
        // Each pair changes at most one bucket hash.
        rows.reserve(pairs + pairs.min(STATE_BUCKETS));
        Self { rows, index: Vec::new(), present: None }
    }

    /// Adds an overlay entry if it differs from the backend's value, and marks it as stored.
    pub(crate) fn add(&mut self, key: &Key, entry: &mut OverlayEntry) {
        if !std::mem::take(&mut entry.is_written) {
            return;
        }
        // The bucket hashes are up to date, so `folded` describes the current value.
        let before = std::mem::replace(&mut entry.stored, entry.folded.clone());
        if before == entry.stored {
            return;
        }
        if before.exists() != entry.current.is_some() {
            let present = self.present.get_or_insert_with(|| Value::from(&[][..]));
            let present = entry.current.is_some().then(|| Value::clone(present));
            self.index.push((layout::index_key(entry.bucket, key), present));
        }
        self.rows.push((key.clone(), entry.current.clone()));
    }

    /// Adds every row that holds the hash of a bucket in `changed`. Each row holds `hashes_per_row`
    /// hashes.
    pub(crate) fn add_sums(&mut self, changed: BucketSet, buckets: &Buckets, sums_per_row: u8) {
        let mut last = None;
        for bucket in changed.iter() {
            let (row, members) = layout::sum_row(sums_per_row, bucket);
            if last.replace(row) != Some(row) {
                self.rows.push((Key::of(&[&row]), Some(sums(members, buckets))));
            }
        }
    }

    /// Returns all collected rows.
    pub(crate) fn into_writes(mut self) -> Writes {
        self.rows.append(&mut self.index);
        Writes::of(self.rows)
    }
}

/// Returns the concatenated hashes of the buckets in `members`.
fn sums(members: RangeInclusive<u8>, buckets: &Buckets) -> Value {
    if members.len() == 1 {
        return buckets.sum(*members.start()).value();
    }
    // Copy whole hashes directly into the final allocation. Copying byte by byte took half of the
    // simulator's running time.
    let mut sums: Value = repeat_n(0, members.len() * BUCKET_BYTES).collect();
    let places = Arc::make_mut(&mut sums).as_chunks_mut::<BUCKET_BYTES>().0;
    for (bucket, place) in members.zip(places) {
        *place = *buckets.sum(bucket).bytes();
    }
    sums
}
