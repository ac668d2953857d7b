//! The archive of committed blocks and their results. It serves receipts, block streams and peers
//! that are catching up.
//!
//! New blocks are buffered in memory until the next state commit stores them, and readers see both
//! buffered and stored blocks. [`Archive::give_up`] prunes old blocks, which are then deleted a
//! portion at a time with each commit.

mod block;
mod bundles;
mod commit;
mod finished;
mod horizon;
mod pending;
#[doc(hidden)]
pub mod probes;
mod receipt_cache;
mod retention;
mod rows;
mod serving;
mod store;
mod stored;
mod withheld;

pub use block::{ArchivedBlock, ArchivedResult};
pub use bundles::{bundles, page};
pub use commit::ArchiveCommit;
pub(crate) use horizon::Horizon;
pub use pending::PendingBlocks;
pub use receipt_cache::{HashedBlock, ReceiptCache};
pub use store::{ArchiveSnapshot, ArchiveStore, Page};

use crate::error::ExecutionError;
use borsh::BorshDeserialize;
use outvote_types::{Block, Certificate, Digest, Nonce, PublicKey, Sequence, decode};
use retention::PruneBounds;
use std::sync::Arc;
use stored::StoredBlock;

const BLOCKS: &str = "blocks";
const PARTS: &str = "parts";
const CERTIFICATES: &str = "certificates";
const REQUESTS: &str = "requests";
const IDS: &str = "ids";
const FLOOR: &str = "floor";
const FLOOR_KEY: &[u8] = b"floor";
/// The number of rows read per page when scanning a whole range.
const PAGE_ROWS: usize = 4096;

/// A change to one of the archive's tables: the table, the key, and the new value or `None` for a
/// deletion.
pub type Row = (&'static str, Vec<u8>, Option<Vec<u8>>);

fn key(sequence: Sequence) -> [u8; 8] {
    sequence.0.to_be_bytes()
}

/// Decodes a sequence number from a key or value of `table`.
fn place(table: &'static str, bytes: &[u8]) -> Result<Sequence, ExecutionError> {
    let place = bytes.try_into().map(|bytes| Sequence(u64::from_be_bytes(bytes)));
    place.map_err(|_| ExecutionError::Archive {
        table,
        reason: format!("a block location must have 8 bytes, but has {}", bytes.len()),
    })
}

fn decoded<T: BorshDeserialize>(table: &'static str, bytes: &[u8]) -> Result<T, ExecutionError> {
    decode(bytes).map_err(|error| ExecutionError::Archive { table, reason: error.to_string() })
}

fn read<T: BorshDeserialize>(
    store: &dyn ArchiveStore,
    table: &'static str,
    key: &[u8],
) -> Result<Option<T>, ExecutionError> {
    store.snapshot()?.get(table, key)?.map(|bytes| decoded(table, &bytes)).transpose()
}

/// The location in which a block was found.
enum BlockLocation {
    /// The block is buffered in memory and not yet stored.
    Waiting(Arc<ArchivedBlock>),
    /// The block is in the database, with this encoding.
    Stored(Vec<u8>),
}

/// A handle to the archive. It can be cloned for each thread that reads blocks.
#[derive(Clone)]
pub struct Archive {
    pending: PendingBlocks,
    store: Arc<dyn ArchiveStore>,
}

impl Archive {
    /// Opens the archive of a database whose state has been executed up to `executed`. The state's
    /// commits must store the blocks in `pending`.
    ///
    /// # Errors
    /// Fails if the database cannot be read or is corrupt.
    pub fn open(
        pending: PendingBlocks,
        store: Arc<dyn ArchiveStore>,
        executed: Sequence,
    ) -> Result<Self, ExecutionError> {
        let mut floor = read::<PruneBounds>(&*store, FLOOR, FLOOR_KEY)?.unwrap_or_default();
        let has_latest = executed == Sequence(0) || store.snapshot()?.get(BLOCKS, &key(executed))?.is_some();
        if !has_latest {
            // The state came from a state transfer, and the process crashed before the archive's
            // floor was written.
            floor.oldest = floor.oldest.max(executed.next());
        }
        pending.lock().floor = floor;
        pending.lock().newest = executed;
        Ok(Self { pending, store })
    }

    /// Schedules all blocks above `executed` for deletion in the next commit, and returns true if
    /// there are any.
    ///
    /// An earlier process archived those blocks before their effect on the state was durable. They
    /// will be re-executed or superseded by a state transfer. Their archived results may be wrong,
    /// so they must not be signed again (C4).
    ///
    /// # Errors
    /// Fails if the database cannot be read or is corrupt.
    pub fn drop_above(&self, executed: Sequence) -> Result<bool, ExecutionError> {
        let dropped = retention::above(&*self.store, executed)?;
        let is_any = !dropped.is_empty();
        let mut pending = self.pending.lock();
        pending.extra_rows = dropped;
        pending.newest = pending.newest.min(executed);
        pending.revision += 1;
        Ok(is_any)
    }

    /// Adds an executed block.
    pub fn add(&self, block: Arc<ArchivedBlock>) {
        let mut pending = self.pending.lock();
        if block.sequence() < pending.floor.kept {
            // This block is being re-executed after a state repair. Do not store it, because it
            // will never be read (C4) and pruning may already have passed it.
            return;
        }
        if let Some(certificate) = &block.ordered.certificate {
            pending.certificates.insert(certificate.sequence, certificate.clone());
        }
        pending.add(block);
    }

    /// Adds the commit certificate of a block that is or will be archived.
    pub fn certify(&self, certificate: Certificate) {
        self.pending.lock().certificates.insert(certificate.sequence, certificate);
    }

    /// Returns the number of bytes waiting for the next commit, excluding those in a commit in
    /// progress.
    #[must_use]
    pub fn pending_bytes(&self) -> usize {
        self.pending.lock().fresh_bytes()
    }

    /// Returns the lowest sequence number from which the archive has no gaps.
    #[must_use]
    pub fn oldest(&self) -> Sequence {
        self.pending.lock().floor.oldest
    }

    /// Prunes all blocks below `below`. They become unreadable immediately, and the next commits
    /// delete them.
    pub fn give_up(&self, below: Sequence) {
        let mut pending = self.pending.lock();
        let floor = &mut pending.floor;
        floor.kept = floor.kept.max(below);
        floor.oldest = floor.oldest.max(below);
    }

    /// Updates the archive after a state transfer installed `checkpoint`. If the replaced state was
    /// wrong rather than just outdated, `outvoted` is the block that it had reached.
    pub(crate) fn on_state_installed(&self, checkpoint: Sequence, outvoted: Option<Sequence>) {
        if let Some(outvoted) = outvoted {
            // Any result that the wrong state produced may be wrong too, and must never be signed
            // again.
            return self.give_up(checkpoint.max(outvoted).next());
        }
        // The replica was only behind, so the archive now has a gap. The blocks below the gap are
        // correct, but do not connect to the current state.
        let mut pending = self.pending.lock();
        pending.floor.oldest = pending.floor.oldest.max(checkpoint.next());
    }

    /// Updates the archive after the database was rolled back to its savepoint. Rows deleted since
    /// then have reappeared and must be deleted again, and the next commit rewrites the floor.
    pub(crate) fn on_state_kept(&self) -> Result<(), ExecutionError> {
        let stored = read::<PruneBounds>(&*self.store, FLOOR, FLOOR_KEY)?.unwrap_or_default();
        self.pending.lock().on_rolled_back(stored);
        Ok(())
    }

    /// Returns the block at `sequence`, if the archive has it.
    ///
    /// # Errors
    /// Fails if the database cannot be read or is corrupt.
    pub fn block(&self, sequence: Sequence) -> Result<Option<Arc<ArchivedBlock>>, ExecutionError> {
        Ok(match self.find(sequence)? {
            Some(BlockLocation::Waiting(block)) => Some(block),
            Some(BlockLocation::Stored(bytes)) => Some(Arc::new(decoded::<StoredBlock>(BLOCKS, &bytes)?.0)),
            None => None,
        })
    }

    /// Like `block`, but skips the results, which peers do not need.
    fn ordered_block(&self, sequence: Sequence) -> Result<Option<Block>, ExecutionError> {
        Ok(match self.find(sequence)? {
            Some(BlockLocation::Waiting(block)) => Some(block.block().clone()),
            Some(BlockLocation::Stored(bytes)) => Some(
                ArchivedBlock::ordered_in(&bytes)
                    .map_err(|error| ExecutionError::Archive { table: BLOCKS, reason: error.to_string() })?,
            ),
            None => None,
        })
    }

    fn find(&self, sequence: Sequence) -> Result<Option<BlockLocation>, ExecutionError> {
        {
            let pending = self.pending.lock();
            if sequence < pending.floor.kept {
                return Ok(None);
            }
            if let Some(block) = pending.blocks.get(&sequence) {
                return Ok(Some(BlockLocation::Waiting(Arc::clone(block))));
            }
        }
        Ok(rows::read(&*self.store.snapshot()?, sequence)?.map(BlockLocation::Stored))
    }

    /// Returns the sequence number at which the block with this ID was archived. A different block
    /// may have replaced it since.
    ///
    /// # Errors
    /// Fails if the database cannot be read or is corrupt.
    pub fn place_of(&self, id: &Digest) -> Result<Option<Sequence>, ExecutionError> {
        if let Some(at) = self.pending.lock().ids.get(id) {
            return Ok(Some(*at));
        }
        self.store.snapshot()?.get(IDS, &id.0)?.map(|at| place(IDS, &at)).transpose()
    }

    /// Returns the block with this ID, if the archive has it.
    ///
    /// # Errors
    /// Fails if the database cannot be read or is corrupt.
    pub fn block_by_id(&self, id: &Digest) -> Result<Option<Arc<ArchivedBlock>>, ExecutionError> {
        let found = self.place_of(id)?.map(|at| self.block(at)).transpose()?.flatten();
        // A state repair may have replaced the block at that sequence number.
        Ok(found.filter(|block| block.id() == *id))
    }

    /// Returns the block's own commit certificate, if the archive has one.
    ///
    /// # Errors
    /// Fails if the database cannot be read or is corrupt.
    pub fn certificate(&self, sequence: Sequence) -> Result<Option<Certificate>, ExecutionError> {
        if let Some(certificate) = self.pending.lock().certificates.get(&sequence) {
            return Ok(Some(certificate.clone()));
        }
        read(&*self.store, CERTIFICATES, &key(sequence))
    }

    /// Returns the sequence number of the block that executed this request, unless that block has
    /// been pruned.
    ///
    /// # Errors
    /// Fails if the database cannot be read or is corrupt.
    pub fn executed_at(&self, session: &PublicKey, nonce: Nonce) -> Result<Option<Sequence>, ExecutionError> {
        let (waiting, kept) = {
            let pending = self.pending.lock();
            (pending.executed_at(session, nonce), pending.floor.kept)
        };
        let at = match waiting {
            Some(at) => Some(at),
            None => finished::find(&*self.store, session, nonce)?,
        };
        // An index row is only deleted with its last block, so it may still point to a pruned
        // block.
        Ok(at.filter(|at| *at >= kept))
    }
}
