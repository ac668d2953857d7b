//! Fills an empty database with the state that a new cluster goes on from.

use super::{SnapshotError, SnapshotReader};
use crate::execution::FORMAT;
use crate::state::{Backend, BucketSet, Buckets, CommitRows, Key, Writes, layout};
use crate::transfer::rows_of;
use outvote_types::{Digest, Origin, encode};
use std::io::Read;

/// Bytes of pairs in one commit, roughly.
const COMMIT_BYTES: usize = 8 << 20;

/// Puts the rest of a snapshot into a backend that holds nothing, for the cluster with this genesis
/// and this numbering, and tells after each commit how many bytes of pairs there are so far. What
/// fails leaves a part behind, and no sign that it is a state: throw the backend away.
///
/// # Errors
/// When the snapshot is not whole, or the database fails.
pub fn found_state(
    mut snapshot: SnapshotReader<impl Read>,
    backend: &mut dyn Backend,
    (genesis, origin): (Digest, Origin),
    mut progress: impl FnMut(u64),
) -> Result<(), SnapshotError> {
    let (mut rows, mut bytes, mut written) = (Vec::new(), 0, 0);
    while let Some((bucket, pairs)) = snapshot.next_pairs()? {
        bytes += pairs.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>();
        rows.extend(rows_of(bucket, pairs));
        if bytes >= COMMIT_BYTES {
            backend.commit(Writes::of(std::mem::take(&mut rows)))?;
            written += std::mem::take(&mut bytes) as u64;
            progress(written);
        }
    }
    backend.commit(Writes::of(rows))?;
    let (mut buckets, mut changed) = (Buckets::default(), BucketSet::default());
    for (sum, bucket) in snapshot.into_parts().1.into_iter().zip(0..=u8::MAX) {
        *buckets.sum_mut(bucket) = sum;
        changed.insert(bucket);
    }
    // Last, and in one commit: with them it is the state of that cluster at its genesis.
    let facts = vec![
        (Key::of(&[layout::FORMAT]), Some(encode(&FORMAT).into())),
        (Key::of(&[layout::GENESIS]), Some(encode(&genesis).into())),
        (Key::of(&[layout::ORIGIN]), Some(encode(&origin).into())),
    ];
    let mut rows = CommitRows::new(facts, 0);
    rows.add_sums(changed, &buckets, backend.sums_per_row());
    Ok(backend.commit(rows.into_writes())?)
}
