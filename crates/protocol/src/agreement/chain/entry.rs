//! A block as its parts come in.

use crate::agreement::member_set::MemberSet;
use alloc::sync::Arc;
use alloc::vec::Vec;
use outvote_types::{Batch, Block, BoundedVec, Digest, Instant, Sealed, SignedHeader, WallTime};

/// A header that was heard of, and its batches as they come in.
#[derive(Debug)]
pub(crate) struct HeldBlock {
    pub(crate) header: SignedHeader,
    /// By the header's positions; emptied when the block is whole.
    pub(crate) parts: Vec<Option<Sealed<Batch>>>,
    /// The whole, consistent block.
    pub(crate) block: Option<Arc<Block>>,
    /// The header is known to tell the truth of the batches: it was just made from them here, they
    /// were compared before, or its leader is trusted.
    pub(crate) is_compared: bool,
    /// Breaks a rule that only its batches show (N8); never voted for.
    pub(crate) invalid: bool,
    /// Whether the block was handed to the disk.
    pub(crate) written: bool,
    /// Whether it was read from the log at the start.
    pub(crate) from_log: bool,
    /// Whether all ancestors down to the committed block are held too. A memory of
    /// [`Chain::holds`](super::Chain::holds).
    pub(super) attached: bool,
    /// The wall-clock time of first receipt, which the timely rule judges (W2).
    pub(crate) received_wall: WallTime,
    /// When it became whole, or its header came.
    pub(super) whole_at: Instant,
    /// Whether its requests were taken note of in this view.
    pub(crate) ordered: bool,
    /// Who prepared it, hence holds it; of no use, and not kept, once all blocks are whole.
    pub(crate) echoers: MemberSet,
    /// When its missing batches are asked for next, and how often they were.
    pub(crate) fetch_due: Instant,
    pub(crate) fetches: usize,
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
            echoers: MemberSet::default(),
            fetch_due,
            fetches: 0,
        };
        entry.try_complete();
        entry
    }

    /// Bytes of the batches that are here.
    pub(super) fn held(&self) -> usize {
        let is_here = |at: usize| self.block.is_some() || self.parts.get(at).is_some_and(Option::is_some);
        let named = self.header.body.batches.iter().enumerate().filter(|(at, _)| is_here(*at));
        named.map(|(_, batch)| usize::try_from(batch.bytes).unwrap_or(usize::MAX)).sum()
    }

    /// The digests of batches that are not here yet.
    pub(crate) fn missing(&self) -> Vec<Digest> {
        if self.block.is_some() {
            return Vec::new();
        }
        let named = self.header.body.batches.iter().zip(&self.parts);
        named.filter(|(_, part)| part.is_none()).map(|(named, _)| named.digest).collect()
    }

    /// Puts a batch in its place. The block may be whole then, or found invalid.
    pub(crate) fn fill(&mut self, batch: &Sealed<Batch>, now: Instant) {
        if self.block.is_some() || self.invalid {
            return;
        }
        for (named, part) in self.header.body.batches.iter().zip(&mut self.parts) {
            if named.digest == batch.digest() && part.is_none() {
                // N8, B2: under a false size it would be held uncounted for as long as the rest
                // does not come.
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
        // N8: counts, sizes and payload root must be those of the batches.
        if self.is_compared || block.is_consistent() {
            self.block = Some(Arc::new(block));
        } else {
            self.invalid = true;
        }
    }
}
