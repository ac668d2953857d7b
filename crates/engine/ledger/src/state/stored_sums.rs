//! Loads the bucket hashes from the backend.

use crate::state::backend::{Backend, BackendError};
use crate::state::layout;
use crate::state::lthash::{BUCKET_BYTES, Buckets, LtHash, is_empty_sum};
use std::iter::from_fn;

/// Returns `None` if a hash is corrupt.
pub(super) fn read_sums(backend: &dyn Backend) -> Result<Option<Buckets>, BackendError> {
    let mut buckets = Buckets::default();
    // Use one range read instead of separate lookups, because most rows are missing while the state
    // is small.
    let (from, to) = layout::SUMS;
    let mut stored = backend.range(from, Some(to), usize::MAX)?.into_iter().peekable();
    for (row, members) in layout::sum_rows(backend.hashes_per_row()) {
        let found = from_fn(|| stored.next_if(|(key, _)| key[..] <= row[..])).last();
        let Some((_, value)) = found.filter(|(key, _)| key[..] == row[..]) else { continue };
        if value.len() != members.len() * BUCKET_BYTES {
            return Ok(None);
        }
        for (bucket, bytes) in members.zip(value.as_chunks::<BUCKET_BYTES>().0) {
            // Leave empty buckets alone, so that they keep sharing one hash and its digest.
            if !is_empty_sum(bytes) {
                let sum = LtHash::of_value(&value).or_else(|| LtHash::from_bytes(bytes));
                let Some(sum) = sum else { return Ok(None) };
                *buckets.sum_mut(bucket) = sum;
            }
        }
    }
    Ok(Some(buckets))
}
