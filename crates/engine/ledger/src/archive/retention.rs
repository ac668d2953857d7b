//! Deletes pruned blocks from the database, a portion with each commit.

use super::stored::StoredBlock;
use super::{
    ArchiveSnapshot, ArchiveStore, BLOCKS, CERTIFICATES, IDS, PAGE_ROWS, REQUESTS, Row, finished, key, place,
    rows,
};
use crate::error::ExecutionError;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{Sequence, decode};
use std::collections::BTreeSet;
use std::ops::Bound;

/// Maximum number of pages of blocks that one commit deletes. This is more than a commit adds, so
/// deletion catches up, but small enough to keep the commit short.
const SWEEP_PAGES_MAX: usize = 4;
/// The number of bytes of blocks after which a commit stops deleting. Each block must be read to be
/// deleted, and execution is paused meanwhile.
const SWEEP_BYTES_MAX: usize = 64 << 20;

/// The lower bounds of the archive. Each bound only increases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct PruneBounds {
    /// The archive has no gaps from this block up to the last executed one. This is the value
    /// reported to peers and clients.
    pub(super) oldest: Sequence,
    /// Blocks below this one are never read, because they are pruned or may be wrong.
    pub(super) kept: Sequence,
    /// Blocks below this one have been deleted from the database.
    pub(super) swept: Sequence,
}

impl Default for PruneBounds {
    fn default() -> Self {
        Self { oldest: Sequence(1), kept: Sequence(1), swept: Sequence(1) }
    }
}

/// Returns the deletions for one commit, and the sequence number below which everything is then
/// deleted.
pub(super) fn sweep(
    store: &dyn ArchiveStore,
    floor: PruneBounds,
) -> Result<(Vec<Row>, Sequence), ExecutionError> {
    let mut changes = Vec::new();
    let mut swept = floor.swept;
    let mut bytes = 0;
    if swept >= floor.kept {
        return Ok((changes, swept));
    }
    let now = store.snapshot()?;
    let end = key(floor.kept);
    for _ in 0..SWEEP_PAGES_MAX {
        if swept >= floor.kept {
            break;
        }
        let page = now.range(BLOCKS, Bound::Included(&key(swept)), Bound::Excluded(&end), PAGE_ROWS)?;
        for (at, _) in &page.rows {
            let at = place(BLOCKS, at)?;
            bytes += forget(&*now, at, &mut changes)?;
            if bytes >= SWEEP_BYTES_MAX {
                return Ok((changes, at.next()));
            }
        }
        swept = page.next.map_or(Ok(floor.kept), |next| place(BLOCKS, &next))?;
    }
    Ok((changes, swept))
}

/// Returns the deletions for all blocks above `executed`.
pub(super) fn above(store: &dyn ArchiveStore, executed: Sequence) -> Result<Vec<Row>, ExecutionError> {
    let now = store.snapshot()?;
    let mut changes = Vec::new();
    let mut next = Some(key(executed.next()).to_vec());
    while let Some(from) = next {
        let page = now.range(BLOCKS, Bound::Included(&from), Bound::Unbounded, PAGE_ROWS)?;
        for (at, _) in &page.rows {
            forget(&*now, place(BLOCKS, at)?, &mut changes)?;
        }
        next = page.next;
    }
    Ok(changes)
}

/// Appends the deletions for a block and its index entries to `changes`, and returns the block's
/// size in bytes.
fn forget(
    now: &dyn ArchiveSnapshot,
    sequence: Sequence,
    changes: &mut Vec<Row>,
) -> Result<usize, ExecutionError> {
    let bytes = rows::take(now, sequence, changes)?.unwrap_or_default();
    changes.push((CERTIFICATES, key(sequence).into(), None));
    // Delete an undecodable block too. Its index entries stay behind, but lookups through them
    // correctly find nothing.
    let Ok(StoredBlock(block)) = decode(&bytes) else { return Ok(bytes.len()) };
    // Also delete a malformed index entry, which points to no block.
    if now.get(IDS, &block.id().0)?.is_some_and(|at| at.len() != 8 || at == key(sequence)) {
        changes.push((IDS, block.id().0.into(), None));
    }
    // Delete the index rows whose latest block is this one, since their other entries point to
    // earlier blocks. Deduplicate them, because many requests may share a row.
    let ended = block.ended_requests().map(|(session, nonce)| finished::row_until(&session, nonce, sequence));
    for row in ended.collect::<BTreeSet<_>>() {
        if now.get(REQUESTS, &row)?.is_some() {
            changes.push((REQUESTS, row, None));
        }
    }
    Ok(bytes.len())
}
