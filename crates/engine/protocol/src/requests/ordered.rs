//! Updates the request pool when blocks are proposed, committed or dropped (P7, N17).
//!
//! A repeated request has no effect when it is executed, so it is no reason to reject a block or to
//! blame its leader.

use crate::agreement::bytes_of;
use crate::replica::Replica;
use crate::requests::execution_backlog::Work;
use crate::requests::expected_sessions::ExpectedSessions;
use crate::requests::pool::Source;
use crate::requests::relay::TIMEOUT_IN_VIEW_TIMEOUTS;
use crate::requests::session::Admission;
use alloc::vec::Vec;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Block, Digest, Instant};

impl Replica {
    /// Marks the requests in a block and its ancestors as ordered, once this replica has voted for
    /// the block or seen its certificate.
    pub(crate) fn on_ordered(&mut self, id: Digest) {
        // Skip blocks that were already marked, since a vote is usually followed by a certificate.
        for id in self.chain.path_to(id, |entry| !entry.ordered) {
            let Some(entry) = self.chain.entries.get_mut(&id) else { continue };
            entry.ordered = true;
            let Some(block) = entry.block.clone() else { continue };
            let outstanding_before = self.relays.len();
            let fresh = self.mark_block_proposed(&block);
            self.on_proposed(block.header.body.sequence, fresh, outstanding_before);
        }
    }

    /// V2: marks the requests of a block that was committed before this replica could vote for it.
    /// The block does not count towards the leader's speed, because the delay may not be the
    /// leader's fault (P11).
    pub(crate) fn on_ordered_late(&mut self, id: &Digest, block: &Block) {
        if self.chain.entries.get(id).is_some_and(|entry| !entry.ordered) {
            self.mark_block_proposed(block);
        }
    }

    /// Marks a block's requests as proposed. Returns the count and total size of the new ones.
    fn mark_block_proposed(&mut self, block: &Block) -> (usize, usize) {
        self.space.on_ordered(block);
        let mut fresh = 0usize;
        let mut bytes = 0usize;
        let max_us = self.view_timeout_us().saturating_mul(TIMEOUT_IN_VIEW_TIMEOUTS);
        for request in block.batches.iter().flat_map(|batch| batch.requests.iter()) {
            let name = (request.body.session, request.body.nonce);
            self.relays.measure(&name, self.now);
            // N17: a repeated request is allowed. P11: the leader gets no credit for it.
            let Some(since) = self.pool.note_proposed(&name, self.now) else { continue };
            self.relays.on_earlier(&name, self.now, max_us);
            fresh = fresh.saturating_add(1);
            bytes = bytes.saturating_add(request.encoded_bytes());
            self.relays.newest_ordered = self.relays.newest_ordered.max(since);
        }
        if fresh > 0 {
            self.relays.ordered_at = self.now;
        }
        (fresh, bytes)
    }

    pub(crate) fn on_requests_committed(&mut self, block: &Block) {
        let sequence = block.header.body.sequence;
        let leads = self.is_leader();
        let mut work = Work { bytes: bytes_of(block), ..Work::default() };
        for request in block.batches.iter().flat_map(|batch| batch.requests.iter()) {
            let name = (request.body.session, request.body.nonce);
            self.relays.outstanding.remove(&name);
            if self.pool.commit(&name, request.digest(), sequence) {
                work.requests = work.requests.saturating_add(1);
                work.operations = work.operations.saturating_add(request.body.operations.len());
            }
            if leads && !self.pool.has_waiting(&name.0) {
                self.returning.add(name.0);
            }
        }
        self.add_to_backlog(sequence, work);
        self.report_forwarders(block);
    }

    /// P7: on entering a view, returns the uncommitted requests of earlier views to the pool, ahead
    /// of newer requests.
    pub(crate) fn return_requests(&mut self) {
        let leads = self.is_leader();
        self.returning = ExpectedSessions::default();
        self.pool.release_all(self.now, leads);
        let me = self.config.me;
        self.forwarding.abandon(|forwarder| !leads || forwarder == me);
        let mut returned = Vec::new();
        for entry in self.chain.entries.values_mut() {
            entry.ordered = false;
            if leads
                && entry.header.body.view < self.current.view
                && let Some(block) = &entry.block
            {
                let requests = block.batches.iter().flat_map(|batch| batch.requests.iter());
                returned.extend(requests.map(|request| (entry.header.body.leader, request.clone())));
            }
        }
        if injected_bugs::is_on(Bug::RequestsForgotten) {
            returned.clear();
        }
        returned.retain(|(_, request)| self.admits(request));
        for (proposer, request) in returned {
            // P21: a liar must not be able to pass its junk on to the next leader for free.
            if self.has_budget_for_returned(proposer, &request)
                && self.pool.offer(request.clone(), Source::Returned, self.now) == Admission::Added
                && self.limits_replicas()
                && !injected_bugs::is_on(Bug::DroppedBlocksFree)
            {
                self.forwarding.reserve(proposer, &request);
            }
        }
        // P1: relay all pending requests to the new leader immediately.
        for entry in &mut self.pool.lowest {
            entry.0 = Instant(0);
        }
    }
}
