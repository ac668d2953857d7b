//! Assembles a block from its header and batches, which may arrive separately.

use crate::agreement::member_set::MemberSet;
use alloc::sync::Arc;
use alloc::vec::Vec;
use outvote_types::{Batch, Block, BoundedVec, Digest, Hashed, Instant, SignedHeader, WallTime};

/// A known header, together with the batches received for it so far.
#[derive(Debug)]
pub(crate) struct HeldBlock {
    pub(crate) header: SignedHeader,
    /// The received batches, in the header's order. Emptied once the block is complete.
    pub(crate) parts: Vec<Option<Hashed<Batch>>>,
    /// The block, once it is complete and its batches match its header.
    pub(crate) block: Option<Arc<Block>>,
    /// Whether the header is already known to match the batches: this replica built it, compared
    /// them earlier, or trusts the leader.
    pub(crate) is_compared: bool,
    /// Whether the batches break a validity rule (N8). An invalid block never gets a vote.
    pub(crate) invalid: bool,
    /// Whether the block has been queued for writing to the log.
    pub(crate) written: bool,
    /// Whether the block was read from the log at startup.
    pub(crate) from_log: bool,
    /// Whether all uncommitted ancestors are stored too. Caches the result of
    /// [`Chain::holds`](super::Chain::holds).
    pub(super) attached: bool,
    /// The wall-clock time at which the header first arrived, for the timestamp check (W2).
    pub(crate) received_wall: WallTime,
    /// When the block became complete. Until then, when its latest part arrived.
    pub(super) whole_at: Instant,
    /// Whether the block's requests have been marked as ordered in this view.
    pub(crate) ordered: bool,
    /// The replicas that prepared the block and can therefore supply it. Updated only while some
    /// block is incomplete.
    pub(crate) holders: MemberSet,
    /// When to request the missing batches next. `fetches` counts the attempts so far.
    pub(crate) fetch_due: Instant,
    pub(crate) fetches: usize,
    /// Whether the caller holds the missing batches, so that fetching them would be a waste (C21).
    pub(crate) is_deferred: bool,
}

impl HeldBlock {
    pub(crate) fn new(header: SignedHeader, now: Instant, wall: WallTime, fetch_due: Instant) -> Self {
        let parts = header.body.batches.iter().map(|_| None).collect();
        let mut entry = Self {
            header,
            parts,
            block: None,
            is_compared: false,
            invalid: false,
            written: false,
            from_log: false,
            attached: false,
            received_wall: wall,
            whole_at: now,
            ordered: false,
            holders: MemberSet::default(),
            fetch_due,
            fetches: 0,
            is_deferred: false,
        };
        entry.try_complete();
        entry
    }

    /// Returns the total size of the batches received so far.
    pub(super) fn held(&self) -> usize {
        let is_held = |at: usize| self.block.is_some() || self.parts.get(at).is_some_and(Option::is_some);
        let named = self.header.body.batches.iter().enumerate().filter(|(at, _)| is_held(*at));
        named.map(|(_, batch)| usize::try_from(batch.bytes).unwrap_or(usize::MAX)).sum()
    }

    /// Returns the digests of the batches that are still missing.
    pub(crate) fn missing(&self) -> Vec<Digest> {
        if self.block.is_some() {
            return Vec::new();
        }
        let named = self.header.body.batches.iter().zip(&self.parts);
        named.filter(|(_, part)| part.is_none()).map(|(named, _)| named.digest).collect()
    }

    /// Adds a batch, which may complete the block or reveal that it is invalid.
    pub(crate) fn fill(&mut self, batch: &Hashed<Batch>, now: Instant) {
        if self.block.is_some() || self.invalid {
            return;
        }
        for (named, part) in self.header.body.batches.iter().zip(&mut self.parts) {
            if named.digest == batch.digest() && part.is_none() {
                // N8, B2: a header that understates a batch's size could bypass the memory budget
                // for as long as the block stays incomplete.
                if usize::try_from(named.bytes) != Ok(batch.encoded_bytes()) {
                    self.invalid = true;
                    return;
                }
                *part = Some(batch.clone());
            }
        }
        self.whole_at = now;
        self.try_complete();
    }

    fn try_complete(&mut self) {
        if self.parts.iter().any(Option::is_none) {
            return;
        }
        let batches = core::mem::take(&mut self.parts).into_iter().flatten().collect();
        let block = Block { header: self.header.clone(), batches: BoundedVec::truncated(batches) };
        // N8: the header's counts, sizes and payload root must match the batches.
        if self.is_compared || block.is_consistent() {
            self.block = Some(Arc::new(block));
        } else {
            self.invalid = true;
        }
    }
}
