//! Splits an encoded block into database rows. The first row goes in the `blocks` table, and any
//! others go in the `parts` table.

use super::{ArchiveSnapshot, BLOCKS, PARTS, Row, key};
use crate::error::ExecutionError;
use outvote_types::Sequence;

/// Maximum number of block bytes in a small row, which fits in 16 KiB together with its overhead.
/// The database rounds a large value up to a power of two, so a 34 KB block in a single row would
/// occupy and write 64 KiB.
const ROW_BYTES_MAX: usize = 16_000;
/// The number of bytes in a large row, which fits in 64 KiB. Each row costs an update of the tree
/// and two system calls, so a long block is stored in large rows as far as it fills them.
const LARGE_ROW_BYTES: usize = 65_000;
/// The size of the first row's prefix, which holds the number of further rows.
const COUNT_BYTES: usize = 4;

fn part_key(sequence: Sequence, part: u32) -> Vec<u8> {
    [&key(sequence)[..], &part.to_be_bytes()].concat()
}

/// Calls `show` with the table, key and value of each of a block's rows. `encode` writes the block
/// into `room`, a buffer that the caller reuses for the next block.
pub(super) fn write(
    sequence: Sequence,
    room: &mut Vec<u8>,
    encode: impl FnOnce(&mut Vec<u8>),
    mut show: impl FnMut(&'static str, &[u8], &[u8]),
) {
    room.clear();
    room.extend([0; COUNT_BYTES]);
    encode(room);
    let first_ends = room.len().min(COUNT_BYTES + ROW_BYTES_MAX);
    let (first, rest) = room.split_at_mut(first_ends);
    let (large, small) = rest.split_at(rest.len() - rest.len() % LARGE_ROW_BYTES);
    let parts = large.chunks(LARGE_ROW_BYTES).chain(small.chunks(ROW_BYTES_MAX));
    let more = u32::try_from(parts.clone().count()).unwrap_or(u32::MAX);
    first[..COUNT_BYTES].copy_from_slice(&more.to_le_bytes());
    show(BLOCKS, &key(sequence), first);
    for (part, number) in parts.zip(0u32..) {
        show(PARTS, &part_key(sequence, number), part);
    }
}

/// Reassembles a block from its rows, or returns `None` if there is no such block. It reads from a
/// snapshot, because a concurrent commit may delete the rows.
pub(super) fn read(now: &dyn ArchiveSnapshot, sequence: Sequence) -> Result<Option<Vec<u8>>, ExecutionError> {
    Ok(joined(now, sequence)?.map(|(bytes, _)| bytes))
}

/// Appends the deletions of a block's rows to `changes`, and returns the block's encoding.
pub(super) fn take(
    now: &dyn ArchiveSnapshot,
    sequence: Sequence,
    changes: &mut Vec<Row>,
) -> Result<Option<Vec<u8>>, ExecutionError> {
    let Some((bytes, more)) = joined(now, sequence)? else { return Ok(None) };
    changes.push((BLOCKS, key(sequence).into(), None));
    changes.extend((0..more).map(|number| (PARTS, part_key(sequence, number), None)));
    Ok(Some(bytes))
}

/// Returns a block's encoding and the number of its rows after the first.
fn joined(now: &dyn ArchiveSnapshot, sequence: Sequence) -> Result<Option<(Vec<u8>, u32)>, ExecutionError> {
    let Some(mut bytes) = now.get(BLOCKS, &key(sequence))? else { return Ok(None) };
    let more = bytes.first_chunk::<COUNT_BYTES>().ok_or_else(|| damaged("a block's header is missing"))?;
    let more = u32::from_le_bytes(*more);
    bytes.drain(..COUNT_BYTES);
    for number in 0..more {
        let part = now.get(PARTS, &part_key(sequence, number))?;
        bytes.extend(part.ok_or_else(|| damaged("a part of a block is missing"))?);
    }
    Ok(Some((bytes, more)))
}

fn damaged(reason: &str) -> ExecutionError {
    ExecutionError::Archive { table: BLOCKS, reason: reason.into() }
}
