//! Test-only access to the archive's rows for blocks and finished requests.

use super::finished::{self, FinishedRequests};
use super::stored::{self, StoredBlock};
use super::{ArchiveStore, ArchivedBlock, Row, rows};
use crate::error::ExecutionError;
use outvote_types::{Nonce, PublicKey, Sequence, decode};

/// Returns a block's encoding in the database, which may be the compact one.
#[must_use]
pub fn stored_bytes(block: &ArchivedBlock) -> Vec<u8> {
    let mut bytes = Vec::new();
    stored::write(block, &mut bytes);
    bytes
}

/// Decodes a block from either of its encodings in the database.
#[must_use]
pub fn stored_block(bytes: &[u8]) -> Option<ArchivedBlock> {
    decode::<StoredBlock>(bytes).ok().map(|block| block.0)
}

/// Returns the rows in which an encoded block is stored.
#[must_use]
pub fn block_rows(sequence: Sequence, bytes: &[u8]) -> Vec<Row> {
    let mut changes = Vec::new();
    rows::write(
        sequence,
        &mut Vec::new(),
        |room| room.extend_from_slice(bytes),
        |table, key, value| changes.push((table, key.to_vec(), Some(value.to_vec()))),
    );
    changes
}

/// Returns the changes that delete an archived block's rows.
///
/// # Errors
/// Fails if the database cannot be read or is corrupt.
pub fn deleted_rows(store: &dyn ArchiveStore, sequence: Sequence) -> Result<Vec<Row>, ExecutionError> {
    let mut changes = Vec::new();
    rows::take(&*store.snapshot()?, sequence, &mut changes)?;
    Ok(changes)
}

/// Reads an archived block's encoding from its rows.
///
/// # Errors
/// Fails if the database cannot be read or is corrupt.
pub fn read_rows(store: &dyn ArchiveStore, sequence: Sequence) -> Result<Option<Vec<u8>>, ExecutionError> {
    rows::read(&*store.snapshot()?, sequence)
}

/// Returns the index rows that a commit would write for these finished requests, which must be in
/// block order.
#[must_use]
pub fn ended_rows(requests: impl IntoIterator<Item = (PublicKey, Nonce, Sequence)>) -> Vec<Row> {
    let mut ended = FinishedRequests::default();
    let mut changes = Vec::new();
    for (session, nonce, at) in requests {
        ended.add(session, nonce, at);
    }
    ended.write(&mut changes);
    changes
}

/// Looks up in the index the block in which a request finished.
///
/// # Errors
/// Fails if the database cannot be read or is corrupt.
pub fn ended_at(
    store: &dyn ArchiveStore,
    session: &PublicKey,
    nonce: Nonce,
) -> Result<Option<Sequence>, ExecutionError> {
    finished::find(store, session, nonce)
}
