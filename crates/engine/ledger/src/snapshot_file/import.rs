//! Imports a snapshot into an empty database, as the initial state of a new cluster.

use super::{SnapshotError, SnapshotReader};
use crate::execution::{Executed, FORMAT, without_held_requests};
use crate::state::{Backend, BucketSet, Buckets, CommitRows, Key, LtHash, Value, Writes, layout};
use crate::transfer::rows_of;
use outvote_types::limits::STATE_BUCKETS;
use outvote_types::{Digest, Sequence, SequenceOffset, encode};
use std::io::Read;

/// The approximate number of bytes imported per commit.
const COMMIT_BYTES: usize = 8 << 20;

/// Imports the rest of `snapshot` into an empty backend, for the cluster with the given genesis ID
/// and block numbering offset. After each intermediate commit, calls `progress` with the number of
/// bytes imported so far.
///
/// A failure leaves partial data that is not marked as a valid state, so discard the backend in
/// that case.
///
/// # Errors
/// Fails if the snapshot is truncated or corrupt, or if the database fails.
pub fn import_state(
    snapshot: SnapshotReader<impl Read>,
    backend: &mut dyn Backend,
    cluster: (Digest, SequenceOffset),
    progress: impl FnMut(u64),
) -> Result<(), SnapshotError> {
    import(snapshot, backend, cluster, None, None, progress)
}

/// Like [`import_state`], but for the cluster that wrote the snapshot. Execution continues after
/// the snapshot's last block.
///
/// # Errors
/// See [`import_state`].
pub fn import_checkpoint(
    snapshot: SnapshotReader<impl Read>,
    backend: &mut dyn Backend,
    cluster: (Digest, SequenceOffset),
) -> Result<(), SnapshotError> {
    let executed = Executed::at_checkpoint(snapshot.head().header.clone());
    import(snapshot, backend, cluster, Some(executed), None, |_| ())
}

/// H37: like [`import_state`], but for the only replica of a successor. The first block becomes a
/// checkpoint, and the held requests are dropped, because their clients may renumber them (H40).
/// Both are sound only because no other replica starts from this snapshot.
///
/// # Errors
/// See [`import_state`].
pub fn import_for_successor(
    snapshot: SnapshotReader<impl Read>,
    backend: &mut dyn Backend,
    cluster: (Digest, SequenceOffset),
) -> Result<(), SnapshotError> {
    let executed = Executed {
        sequence: Sequence(0),
        id: cluster.0,
        header: None,
        bytes: u64::MAX,
        has_recent_checkpoint: false,
    };
    import(snapshot, backend, cluster, Some(executed), Some(without_held_requests), |_| ())
}

/// Changes the value of a pair, or drops the pair.
type Filter = fn((Vec<u8>, Value)) -> Option<(Vec<u8>, Value)>;

fn import(
    mut snapshot: SnapshotReader<impl Read>,
    backend: &mut dyn Backend,
    (genesis, origin): (Digest, SequenceOffset),
    executed: Option<Executed>,
    filter: Option<Filter>,
    mut progress: impl FnMut(u64),
) -> Result<(), SnapshotError> {
    let mut rows = Vec::new();
    let mut bytes = 0;
    let mut written = 0;
    let mut filtered = filter.map(|filter| (filter, vec![LtHash::default(); STATE_BUCKETS]));
    while let Some((bucket, mut pairs)) = snapshot.next_pairs()? {
        if let Some((filter, sums)) = &mut filtered {
            pairs = pairs.into_iter().filter_map(*filter).collect();
            pairs.iter().for_each(|(key, value)| sums[usize::from(bucket)].add(key, value));
        }
        bytes += pairs.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>();
        rows.extend(rows_of(bucket, pairs));
        if bytes >= COMMIT_BYTES {
            backend.commit(Writes::of(std::mem::take(&mut rows)))?;
            written += std::mem::take(&mut bytes) as u64;
            progress(written);
        }
    }
    backend.commit(Writes::of(rows))?;
    let mut buckets = Buckets::default();
    let mut changed = BucketSet::default();
    let sums = filtered.map_or_else(|| snapshot.into_parts().1, |(_, sums)| sums);
    for (sum, bucket) in sums.into_iter().zip(0..=u8::MAX) {
        *buckets.sum_mut(bucket) = sum;
        changed.insert(bucket);
    }
    // Write the metadata last and in one commit, because it is what turns the data into this
    // cluster's genesis state.
    let mut facts = vec![
        (Key::of(&[layout::FORMAT]), Some(encode(&FORMAT).into())),
        (Key::of(&[layout::GENESIS]), Some(encode(&genesis).into())),
        (Key::of(&[layout::ORIGIN]), Some(encode(&origin).into())),
    ];
    facts.extend(executed.map(|executed| (Key::of(&[layout::EXECUTED]), Some(encode(&executed).into()))));
    let mut rows = CommitRows::new(facts, 0);
    rows.add_sums(changed, &buckets, backend.hashes_per_row());
    Ok(backend.commit(rows.into_writes())?)
}
