//! Writes a snapshot file.

use super::{
    BLOBS_MAX, BlobList, FORMAT_WITHOUT_BLOBS, FORMAT_WITHOUT_TYPES, Part, SNAPSHOT_FORMAT, START,
    SnapshotError, damaged,
};
use crate::state::CheckpointState;
use borsh::BorshSerialize;
use outvote_types::limits::MAX_KEY_BYTES;
use outvote_types::{Blob, BlobId, Data, Digest, SnapshotHead, encode};
use std::io::{self, Write};

/// The parts of a snapshot that the committee's signatures do not cover.
#[derive(Clone, Copy, Debug, Default)]
pub struct Attachments<'a> {
    /// The ID and size of each blob that was saved with the snapshot, in ascending order.
    pub blobs: &'a [(BlobId, u64)],
    /// The replica's record of the application's types, or nothing if it has none.
    pub types: &'a [u8],
}

/// Writes `head` and the whole of `state` as a snapshot file. After each part, calls `progress`
/// with the number of bytes written so far.
///
/// # Errors
/// Fails if the state cannot be read or the file cannot be written.
pub fn write_snapshot(
    to: &mut impl Write,
    head: &SnapshotHead,
    state: &CheckpointState,
    progress: impl FnMut(u64),
) -> Result<(), SnapshotError> {
    write_snapshot_with(to, head, Attachments::default(), state, progress)
}

/// Like [`write_snapshot`], but also writes the attachments.
///
/// # Errors
/// Also fails if there are more blobs than a snapshot can list.
pub fn write_snapshot_with(
    to: &mut impl Write,
    head: &SnapshotHead,
    Attachments { blobs, types }: Attachments<'_>,
    state: &CheckpointState,
    mut progress: impl FnMut(u64),
) -> Result<(), SnapshotError> {
    let format = match (blobs, types) {
        ([], []) => FORMAT_WITHOUT_BLOBS,
        (_, []) => FORMAT_WITHOUT_TYPES,
        _ => SNAPSHOT_FORMAT,
    };
    to.write_all(format!("{START}{format}\n").as_bytes())?;
    let mut bytes = write(to, head)?;
    if format > FORMAT_WITHOUT_BLOBS {
        let too_many = || io::Error::other(format!("a snapshot can hold at most {BLOBS_MAX} blobs"));
        bytes += write(to, &BlobList::new(blobs.to_vec()).ok_or_else(too_many)?)?;
    }
    if format > FORMAT_WITHOUT_TYPES {
        bytes += write(to, &(types, Digest::of(types)))?;
    }
    for bucket in 0..=u8::MAX {
        let mut after = Blob::<MAX_KEY_BYTES>::default();
        let mut is_last = false;
        while !is_last {
            let Data::Bucket { pairs, last, .. } = state.chunk(bucket, &after)? else {
                return Err(damaged("a chunk is invalid"));
            };
            is_last = last;
            if let Some((key, _)) = pairs.last() {
                after = key.clone();
                bytes += write(to, &Part { bucket, pairs })?;
                progress(bytes);
            }
        }
    }
    to.write_all(&0u32.to_le_bytes())?;
    Ok(to.flush()?)
}

/// Writes a length-prefixed value and returns the number of bytes written.
fn write(to: &mut impl Write, value: &impl BorshSerialize) -> Result<u64, SnapshotError> {
    let bytes = encode(value);
    let length = u32::try_from(bytes.len()).map_err(|_| damaged("a part exceeds 4 GiB"))?;
    to.write_all(&length.to_le_bytes())?;
    to.write_all(&bytes)?;
    Ok(4 + u64::from(length))
}
