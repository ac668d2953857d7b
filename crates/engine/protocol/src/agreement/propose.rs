//! Step 1, PROPOSE: the leader collects pending requests into a block and signs it (N1 to N3).
//!
//! Replicas receive requests in different orders, so one leader picks an order and the others only
//! vote on it. Two techniques keep this fast. *Batching* shares one round of votes among many
//! requests. *Pipelining* proposes the next block before the previous one is committed.

use crate::agreement::current_view::{AllowedChildren, Mode, Tip};
use crate::limits::UNCERTIFIED_BYTES_MAX;
use crate::output::{Draft, Recipients};
use crate::replica::Replica;
use alloc::vec::Vec;
use outvote_types::batch_digest;
use outvote_types::block::{BATCH_FRAME_BYTES, payload_leaves};
use outvote_types::limits::{MAX_BATCH_BYTES, MAX_REQUESTS_PER_BATCH};
use outvote_types::{
    Batch, BatchRef, BoundedVec, Digest, EngineRules, Hashed, Header, Instant, Request, Signable, WallTime,
    merkle,
};

/// N2: a client that got a reply is expected to send its next request within this many typical
/// commit times.
const RETURN_COMMITS: u64 = 2;
/// N2: how long the leader waits for such clients, in multiples of the fastest commit time.
const GATHER_COMMITS: u64 = 2;
/// N2: `GATHER_COMMITS` under a light load whose clients rarely return. Without any wait, the many
/// tiny blocks would keep the processors so busy that latency rose again.
const GATHER_COMMITS_LIGHT_LOAD: u64 = 1;
/// N2: the leader stops waiting once this many times `batch_count_max` requests are pending. Voting
/// is then a small share of the cost, and waiting could leave the processors idle.
const GATHER_BATCHES: usize = 6;
/// N2: the leader counts the requests of this many typical commit times to predict whether they
/// could fill the pipeline.
const RECENT_COMMITS: u64 = 2;
/// N2: the shortest period in which it counts them. With fast commits, frequent small blocks would
/// exhaust the processors long before the pipeline.
const RECENT_MIN_US: u64 = 250_000;

impl Replica {
    /// Proposes as many blocks as the rules allow.
    pub(crate) fn try_propose(&mut self) {
        while self.may_propose() {
            let Some(tip) = self.current.voted else { return };
            self.propose_on(tip, None);
        }
        self.try_propose_final_block();
    }

    /// Returns true if this replica is the leader and is allowed to propose in this view.
    pub(crate) fn is_proposer(&self) -> bool {
        // N1, D7: only the process that started the view may propose, never one that restarted in
        // it.
        self.is_leader()
            && self.current.leads
            && self.current.mode == Mode::Normal
            && !self.current.sitting_out
            && !self.is_leaving
            && !self.is_disk_stuck
            && self.may_vote()
    }

    /// Returns true if the next block is due and may be proposed now.
    fn may_propose(&self) -> bool {
        let Some(tip) = self.current.voted.filter(|_| self.is_proposer()) else { return false };
        // N1, W2: a block proposed before peers connect would arrive too old to be voted for.
        if !self.current.proposed && self.waits_for_links() {
            return false;
        }
        // N1: keep fewer than K slots in flight, and stay near the stable checkpoint. H8: propose
        // nothing more in this view after a membership change or the empty block that commits it.
        if tip.sequence >= self.slots_end() || tip.above == AllowedChildren::Nothing {
            return false;
        }
        // N1: propose a view's first block even if it is empty. It shows that the view works, and
        // it commits the blocks prepared in the previous view.
        if !self.current.proposed {
            return true;
        }
        // P12: this leader's turn is over, so let the slots in flight finish. H41: they must also
        // finish before the state root of a final block can be computed.
        if self.is_tenure_over(tip.sequence) || self.plans_final_block(&tip) {
            return false;
        }
        // H7: propose a membership change immediately. E10: propose no requests while execution is
        // too far behind.
        self.wanted_at(self.next_time(tip.time)).is_some()
            || (!self.is_execution_behind() && self.is_batch_due())
    }

    /// Returns true while the leader waits for connections to a quorum. Once any peer is connected,
    /// the wait is limited, because unreachable replicas may learn of a block from that peer.
    fn waits_for_links(&self) -> bool {
        let has_waited = self.linked > 0 && self.now.since(self.linked_since) >= self.view_timeout_us();
        self.view_change.reachable_since.is_none() && !has_waited
    }

    /// N7: returns true if this leader has nothing in flight but is too far ahead of the stable
    /// checkpoint to propose.
    pub(crate) fn is_window_full(&self) -> bool {
        let Some(tip) = self.current.voted.filter(|_| self.is_proposer()) else { return false };
        tip.sequence <= self.chain.committed && tip.sequence >= self.slots_end()
    }

    /// N7, B2: returns true if the block after `tip` must be empty. That is the case when the
    /// pipeline is full, so that the slot is allowed only as the first of its view, and at least
    /// `bytes` bytes are uncommitted.
    pub(crate) fn must_be_empty(&self, tip: &Tip, bytes: usize) -> bool {
        let in_flight = tip.sequence.since(self.chain.committed);
        in_flight >= self.config.tunables.in_flight_max.max(1) && self.chain.bytes_up_to(tip.id) >= bytes
    }

    /// Returns true if too many committed blocks are waiting for execution (E10).
    pub(crate) fn is_execution_behind(&self) -> bool {
        self.catch_up.withheld.is_some()
            || self.backlog.is_behind()
            || self.chain.committed.since(self.chain.executed) > self.config.tunables.execution_lag_max
    }

    fn is_batch_due(&self) -> bool {
        // N2: a batch is due when it is full or has waited long enough.
        self.batch_deadline().is_some_and(|due| due <= self.now)
            || self.pool.unproposed() >= self.batch_count()
            || self.pool.unproposed_bytes() >= self.config.tunables.batch_bytes_max
    }

    /// Returns when the pending requests must be proposed, or `None` if there are none.
    pub(crate) fn batch_deadline(&self) -> Option<Instant> {
        let since = self.pool.oldest_unproposed()?;
        let is_idle = self.current.voted.is_none_or(|tip| tip.sequence <= self.chain.committed);
        Some(if is_idle { self.gathers_until(since) } else { since.plus(self.linger_us()) })
    }

    /// N2: returns the batch deadline when no slot is in flight. The leader waits only for clients
    /// that just got a reply, because most will send another request, which would otherwise need
    /// its own round of votes.
    fn gathers_until(&self, since: Instant) -> Instant {
        let committed_at = self.timers.committed_at;
        let is_late = since.since(committed_at) > self.timers.commit_time_us.saturating_mul(RETURN_COMMITS);
        let many = self.config.tunables.batch_count_max.saturating_mul(GATHER_BATCHES);
        // P10: never delay requests that peers have relayed.
        let has_nothing_to_await = !self.returning.is_expected() || self.pool.relayed() > 0;
        if has_nothing_to_await || is_late || self.pool.unproposed() >= many {
            return self.now;
        }
        let commits = if self.returning.is_light_load() { GATHER_COMMITS_LIGHT_LOAD } else { GATHER_COMMITS };
        let rounds_us =
            if self.is_waiting_useful() { self.batch_size.least_us().saturating_mul(commits) } else { 0 };
        since.max(committed_at).plus(rounds_us.min(self.view_timeout_us() / 16))
    }

    /// N2: returns false if batches do not grow, or if requests are so rare that the pipeline has
    /// room even if each gets its own block.
    fn is_waiting_useful(&self) -> bool {
        let tunables = &self.config.tunables;
        let pending = self.pool.unproposed();
        let period_us = self.timers.commit_time_us.saturating_mul(RECENT_COMMITS).max(RECENT_MIN_US);
        tunables.batch_growth > 1
            && !self.recent_requests.are_fewer_than(tunables.in_flight_max, pending, period_us, self.now)
    }

    /// N2: returns the number of requests in a full batch. The limit grows under load while commits
    /// stay fast, because a busy cluster benefits from fewer rounds of votes.
    fn batch_count(&self) -> usize {
        let tunables = &self.config.tunables;
        let times = self.batch_size.times(tunables.batch_growth);
        let max = tunables.batch_count_max.max(1).saturating_mul(times);
        max.min(MAX_REQUESTS_PER_BATCH)
    }

    /// Returns the maximum size of a batch's requests. N8: exceeding the limit by even one byte
    /// would make the header evidence against this leader.
    fn batch_bytes(&self) -> usize {
        self.config.tunables.batch_bytes_max.min(MAX_BATCH_BYTES).saturating_sub(BATCH_FRAME_BYTES)
    }

    /// N2: returns how long a batch waits for more requests while other slots are in flight.
    fn linger_us(&self) -> u64 {
        let tunables = &self.config.tunables;
        let busy = if self.is_waiting_useful() { self.timers.commit_time_us } else { 0 };
        // Cap the wait, so that peers do not suspect the leader of being deliberately slow.
        tunables.linger_us.saturating_add(busy.min(self.view_timeout_us() / 16))
    }

    /// Proposes the child of `tip`. `previewed` is a final block's time and state root (H41).
    pub(super) fn propose_on(&mut self, tip: Tip, previewed: Option<(WallTime, Digest)>) {
        let (planned_time, state_root) = previewed.unzip();
        let sequence = tip.sequence.next();
        // W6: this timestamp is the only time that the application ever sees.
        let time = planned_time.unwrap_or_else(|| self.next_time(tip.time));
        // H7, H8: a chain has at most one membership change, with no requests in or after it.
        let is_open = tip.above == AllowedChildren::Anything;
        let wanted = self.wanted_at(time).filter(|it| is_open && it.certifies_state == state_root.is_some());
        let control = wanted.map(|wanted| wanted.control.clone());
        // N7: stop at half the limit at which followers refuse to vote, because they may not know
        // yet that some of these blocks are committed.
        let is_full = self.is_execution_behind() || self.must_be_empty(&tip, UNCERTIFIED_BYTES_MAX / 2);
        let could_wait = self.is_waiting_useful();
        let requests = if is_full || !is_open || self.wanted_at(time).is_some() {
            Vec::new()
        } else {
            let count = self.batch_count();
            let bytes = self.batch_bytes();
            self.pool.take(count, bytes)
        };
        self.returning.end(requests.len(), could_wait);
        self.recent_requests.add(requests.len(), self.now);
        let (batches, references) = self.cut(requests);
        let leaves = payload_leaves(batches.iter().map(|batch| &**batch));
        let first = !self.current.proposed;
        let opening = self.current.new_view.as_ref().map(|new_view| new_view.signed.body.digest());
        let header = Header {
            epoch: self.config.committee.epoch(),
            view: self.current.view,
            sequence,
            parent: tip.id,
            time,
            leader: self.config.me,
            batches: references,
            payload_root: merkle::root(&leaves),
            new_view_digest: state_root.or(opening.filter(|_| first)),
            control,
        };
        // D3: a proposal includes the leader's PREPARE, so it also needs a durable lease.
        let gate = self.lease_gate(sequence).max(state_root.and_then(|_| self.final_state_gate()));
        self.current.proposed = true;
        // N3, N10: advance the tip now, so that no other block is ever proposed or prepared in this
        // slot.
        let above = tip.above.after(&header).unwrap_or(AllowedChildren::Nothing);
        self.current.voted = Some(Tip { sequence, id: header.id(), time, above });
        self.slots.at(header.rank()).voted_at = Some(self.now);
        self.timers.proposed_at = self.now;
        self.send(Recipients::Others, Draft::Propose { header: header.into(), batches }, gate);
        // N19: send the pending COMMIT together with the proposal.
        self.share_commit();
    }

    fn cut(&mut self, requests: Vec<Request>) -> (Vec<Hashed<Batch>>, References) {
        if requests.is_empty() {
            return (Vec::new(), References::default());
        }
        self.pool.lane_sequence = self.pool.lane_sequence.saturating_add(1);
        let batch = Batch {
            author: self.config.me,
            lane_sequence: self.pool.lane_sequence,
            requests: BoundedVec::truncated(requests),
        };
        // M12: version 1 is only accepted, never proposed.
        let batch = batch_digest::hashed(batch, EngineRules::V2);
        let references = BoundedVec::truncated(alloc::vec![batch.reference()]);
        (alloc::vec![batch], references)
    }
}

type References = BoundedVec<BatchRef, { outvote_types::limits::MAX_BATCHES_PER_HEADER }>;
