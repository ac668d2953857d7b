//! Fetches blocks individually when no peer can send them as a range (C5, D23).

use crate::limits::ONE_BY_ONE_MAX;
use crate::replica::Replica;
use alloc::vec::Vec;
use outvote_types::{Certificate, Digest, ReplicaId, Sequence};

impl Replica {
    /// Returns true if this replica knows of committed blocks that it does not have.
    pub(crate) const fn is_lagging(&self) -> bool {
        self.catch_up.committed.is_some()
    }

    /// Returns the highest sequence number known to be committed, even if its block is missing.
    pub(crate) fn known_final(&self) -> Sequence {
        let agreed = self.agreed();
        self.catch_up.committed.as_ref().map_or(agreed, |certificate| certificate.sequence.max(agreed))
    }

    /// Starts fetching a view's base block and its ancestors.
    pub(crate) fn need_base(&mut self, id: Digest, sequence: Sequence, sources: Vec<ReplicaId>) {
        let is_new = sequence > self.chain.committed && !self.catch_up.needs.contains_key(&id);
        if is_new && !self.is_lagging() {
            // C9: like a committed block, the base may evict a block that was perhaps dropped.
            // Committed blocks take priority, or the two fetches would keep evicting each other.
            self.catch_up.has_room(true, sequence);
        }
        self.need(id, sequence, sources);
    }

    /// Returns true if the blocks up to `height` are being fetched individually.
    pub(super) fn takes_one_by_one(&self, height: Sequence) -> bool {
        if let Some(end) = &self.catch_up.one_by_one_until {
            return height <= end.sequence;
        }
        // D23: there is no distance limit for uncommitted blocks. Each failed view may leave one
        // more certified block, and all of them are needed.
        let is_near =
            self.catch_up.committed.is_none() || height.since(self.chain.committed) <= ONE_BY_ONE_MAX;
        // B2: these blocks are certified, so they may exceed the budget if nothing else makes
        // progress.
        let has_room = self.catch_up.failed_rounds > 1 || self.chain.has_room_for(0);
        self.catch_up.failed_rounds > 0 && is_near && has_room
    }

    /// D23: returns true if a failed range fetch should fall back to fetching blocks individually.
    pub(crate) fn may_gather(&self) -> bool {
        self.catch_up.failed_rounds == 0 || (self.catch_up.failed_rounds == 1 && !self.chain.has_room_for(0))
    }

    /// D23: switches to individual fetches. No peer has the whole range, but each block may survive
    /// on some peer.
    pub(crate) fn gather_one_by_one(&mut self) {
        self.catch_up.failed_rounds = self.catch_up.failed_rounds.saturating_add(1);
        self.catch_up.end_range(self.now);
        self.request_all_missing();
    }

    /// C5: fetches the blocks up to `end` individually, because they do not fit into one message.
    pub(crate) fn gather_up_to(&mut self, end: &Certificate) {
        self.catch_up.one_by_one_until = Some(end.clone());
        self.need_certified(end, None);
        self.gather_one_by_one();
    }

    /// C5: returns to range fetches once the individually fetched blocks have all arrived.
    pub(super) fn end_one_by_one(&mut self) {
        let chain = &mut self.chain;
        let is_held = |end: &mut Certificate| chain.holds(end.id, end.sequence);
        if let Some(end) = self.catch_up.one_by_one_until.take_if(is_held) {
            self.on_certificate(end, None);
            self.catch_up.wake(self.now);
        }
    }

    /// C10: records who delivered a missing block, so that a fast peer is asked first next time.
    pub(crate) fn on_missing_block(&mut self, id: &Digest, from: ReplicaId) {
        let quick_us = self.fetch_retry_us() / 2;
        if let Some(piece_fetch) = self.catch_up.piece_fetches.get(id) {
            self.catch_up.first = piece_fetch.next_first(from, self.now, quick_us);
        }
    }

    /// C10: returns true if `source` may be asked for this block. A "gone" response would also
    /// cancel a state transfer from that peer. During a transfer, a block up to the checkpoint is
    /// therefore requested only if it is committed and the peer has not reported discarding it.
    pub(super) fn may_ask_for_block(&self, source: ReplicaId, piece: Digest, height: Sequence) -> bool {
        let is_replaced = self.checkpoints.is_fetching() && height <= self.checkpoints.stable_sequence();
        if !is_replaced {
            return true;
        }
        let is_agreed =
            self.catch_up.needs.values().any(|need| need.is_agreed && need.piece() == Some(piece));
        let is_given_up = self.catch_up.gone.get(&source).is_some_and(|oldest| height < *oldest);
        is_agreed && !is_given_up
    }
}
