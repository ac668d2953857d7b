//! Keeps the blocks of recent receipts decoded and hashed. A client that exports a history asks for
//! every operation of a block in turn, which would otherwise cost the square of the block's size.

use super::{Archive, ArchivedBlock};
use crate::error::ExecutionError;
use outvote_types::merkle::Path;
use outvote_types::nested::PayloadTree;
use outvote_types::{Digest, Operation, PayloadLeaf, Sequence};
use std::collections::VecDeque;
use std::sync::Arc;

/// The maximum number of cached blocks, which keeps the search for one of them short.
const BLOCKS_MAX: usize = 256;

/// An archived block with the Merkle tree of its payloads.
#[derive(Debug)]
pub struct HashedBlock {
    /// The block and its results.
    pub archived: Arc<ArchivedBlock>,
    payloads: PayloadTree,
    bytes: usize,
}

impl HashedBlock {
    fn new(archived: Arc<ArchivedBlock>) -> Self {
        let payloads = PayloadTree::new(archived.block());
        // The tree of the results has about two nodes for each of them.
        let bytes = archived.bytes() + payloads.bytes() + 2 * archived.results.len() * size_of::<Digest>();
        Self { archived, payloads, bytes }
    }

    /// Finds an operation of this block, as [`PayloadTree::prove`] does.
    #[must_use]
    pub fn prove(&self, request: &Digest, index: u32) -> Option<(&Operation, PayloadLeaf, Path)> {
        self.payloads.prove(self.archived.block(), request, index)
    }
}

/// A cache of the most recently used blocks. It returns only what the archive still has.
pub struct ReceiptCache {
    archive: Archive,
    bytes_max: usize,
    /// The cached blocks, most recently used first.
    blocks: VecDeque<Arc<HashedBlock>>,
    /// The archive's revision from before any of the blocks was read.
    revision: u64,
}

impl ReceiptCache {
    /// Creates an empty cache that keeps at most `bytes_max` bytes of this archive.
    #[must_use]
    pub const fn new(archive: Archive, bytes_max: usize) -> Self {
        Self { archive, bytes_max, blocks: VecDeque::new(), revision: 0 }
    }

    /// Returns the block at `sequence`, if the archive has it.
    ///
    /// # Errors
    /// Fails if the database cannot be read or is corrupt.
    pub fn block(&mut self, sequence: Sequence) -> Result<Option<Arc<HashedBlock>>, ExecutionError> {
        self.drop_outdated();
        let position = self.blocks.iter().position(|block| block.archived.sequence() == sequence);
        if let Some(block) = position.and_then(|position| self.blocks.remove(position)) {
            self.blocks.push_front(Arc::clone(&block));
            return Ok(Some(block));
        }
        // C4: a later block is left over from an earlier process, and is replaced without notice.
        let is_settled = sequence <= self.archive.pending.lock().newest;
        let Some(archived) = self.archive.block(sequence)? else { return Ok(None) };
        let block = Arc::new(HashedBlock::new(archived));
        if is_settled && block.bytes <= self.bytes_max {
            self.blocks.push_front(Arc::clone(&block));
            while self.blocks.len() > BLOCKS_MAX || self.bytes() > self.bytes_max {
                self.blocks.pop_back();
            }
        }
        Ok(Some(block))
    }

    /// Returns the approximate size of the cached blocks in bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.blocks.iter().map(|block| block.bytes).sum()
    }

    /// Frees all cached blocks.
    pub fn clear(&mut self) {
        self.blocks.clear();
    }

    /// C4, C22: drops the blocks that the archive has pruned, erased or possibly replaced.
    fn drop_outdated(&mut self) {
        let pending = self.archive.pending.lock();
        let kept = pending.floor.kept;
        let revision = pending.revision;
        // Execution needs this lock, so it must not wait while large blocks are freed.
        drop(pending);
        let is_current = std::mem::replace(&mut self.revision, revision) == revision;
        self.blocks.retain(|block| is_current && block.archived.sequence() >= kept);
    }
}
