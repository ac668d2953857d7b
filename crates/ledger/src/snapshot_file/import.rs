//! Imports a snapshot into an empty database, as the initial state of a new cluster.

use super::{SnapshotError, SnapshotReader};
use crate::execution::{Executed, FORMAT};
use crate::state::{Backend, BucketSet, Buckets, CommitRows, Key, Writes, layout};
use crate::transfer::rows_of;
use outvote_types::{Digest, SequenceOffset, encode};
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
    import(snapshot, backend, cluster, None, progress)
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
    import(snapshot, backend, cluster, Some(executed), |_| ())
}

fn import(
    mut snapshot: SnapshotReader<impl Read>,
    backend: &mut dyn Backend,
    (genesis, origin): (Digest, SequenceOffset),
    executed: Option<Executed>,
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
