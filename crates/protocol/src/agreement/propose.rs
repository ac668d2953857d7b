//! The leader's part: cutting batches and proposing them.

use crate::agreement::current_view::{Above, Mode, Tip};
use crate::limits::UNCERTIFIED_BYTES_MAX;
use crate::output::{Draft, Recipients};
use crate::replica::Replica;
use alloc::vec::Vec;
use outvote_types::block::{BATCH_FRAME_BYTES, payload_leaves};
use outvote_types::limits::{MAX_BATCH_BYTES, MAX_REQUESTS_PER_BATCH};
use outvote_types::{Batch, BatchRef, BoundedVec, Header, Instant, Request, Sealed, Signable, merkle};

/// N2: so many usual commits after the last one a session is expected back at most.
const RETURN_COMMITS: u64 = 2;
/// N2: so many quick commits it is waited for.
const GATHER_COMMITS: u64 = 2;
/// N2: with so many usual batches at hand it is not: a round of votes hardly counts among them, and
/// the processors may have nothing to do meanwhile.
const GATHER_BATCHES: usize = 2;
/// N2: the same where one round of votes is enough: it ends before as many are back.
const GATHER_BATCHES_ONE_ROUND: usize = 6;

impl Replica {
    /// Proposes as much as the rules allow.
    pub(crate) fn try_propose(&mut self) {
        while self.may_propose() {
            let Some(tip) = self.current.voted else { return };
            self.propose_on(tip);
        }
    }

    /// Whether this replica may ever propose in this view.
    pub(crate) fn is_proposer(&self) -> bool {
        // N1, D7: in normal mode, as the process that opened the view, never after a restart in it.
        self.is_leader()
            && self.current.leads
            && self.current.mode == Mode::Normal
            && !self.current.sitting_out
            && !self.is_leaving
            && !self.is_disk_stuck
            && self.may_vote()
    }

    /// Whether the next block is due, and may be proposed.
    fn may_propose(&self) -> bool {
        let Some(tip) = self.current.voted.filter(|_| self.is_proposer()) else { return false };
        // N1, W2: what waits for links grows too old to be voted for.
        if !self.current.proposed && self.waits_for_links() {
            return false;
        }
        // N1: fewer than K in flight, and inside the window.
        // H8: nothing more in the view of a change, or of the empty block above it.
        if tip.sequence >= self.slots_end() || tip.above == Above::Nothing {
            return false;
        }
        // N1: a view's first block is proposed even if it is empty; it shows that the view works
        // and commits what the view before has prepared.
        if !self.current.proposed {
            return true;
        }
        // P12: its turn is over, so that the slots in flight come to an end.
        if self.is_tenure_over(tip.sequence) {
            return false;
        }
        // H7: a change goes at once. E10: where execution lags too far, no payload for now.
        self.change_for(self.next_time(tip.time)).is_some()
            || (!self.is_execution_behind() && self.is_batch_due())
    }

    /// Whether a quorum is still to come within reach. Not for long once anybody has: members that
    /// we cannot reach may hear of a block from others.
    fn waits_for_links(&self) -> bool {
        let has_waited = self.linked > 0 && self.now.since(self.linked_since) >= self.window_us();
        self.view_change.reachable_since.is_none() && !has_waited
    }

    /// N7: whether this leader may propose nothing more, although nothing is in flight.
    pub(crate) fn is_window_full(&self) -> bool {
        let Some(tip) = self.current.voted.filter(|_| self.is_proposer()) else { return false };
        tip.sequence <= self.chain.committed && tip.sequence >= self.slots_end()
    }

    /// N7, B2: whether so many bytes are not agreed on up to this block that the slot above it,
    /// which is open as the first of its view and for no other reason, takes no payload.
    pub(crate) fn is_laden(&self, tip: &Tip, bytes: usize) -> bool {
        let in_flight = tip.sequence.since(self.chain.committed);
        in_flight >= self.config.tunables.in_flight_max.max(1) && self.chain.bytes_up_to(tip.id) >= bytes
    }

    /// Whether committed blocks wait too long for execution (E10).
    pub(crate) fn is_execution_behind(&self) -> bool {
        self.catch_up.withheld.is_some()
            || self.backlog.is_behind()
            || self.chain.committed.since(self.chain.executed) > self.config.tunables.execution_lag_max
    }

    fn is_batch_due(&self) -> bool {
        // N2: when it is full or has waited long enough.
        self.batch_deadline().is_some_and(|due| due <= self.now)
            || self.pool.unproposed() >= self.batch_count()
            || self.pool.unproposed_bytes() >= self.config.tunables.batch_bytes_max
    }

    /// When the batch that waits has waited long enough, if there is one.
    pub(crate) fn batch_deadline(&self) -> Option<Instant> {
        let since = self.pool.oldest_unproposed()?;
        let is_idle = self.current.voted.is_none_or(|tip| tip.sequence <= self.chain.committed);
        Some(if is_idle { self.gathers_until(since) } else { since.plus(self.linger_us()) })
    }

    /// N2: with nothing in flight a batch waits only for sessions that were answered just now: most
    /// of them have more to ask, and would pay for a round of votes of their own.
    fn gathers_until(&self, since: Instant) -> Instant {
        let committed_at = self.timers.committed_at;
        let is_late = since.since(committed_at) > self.timers.commit_time_us.saturating_mul(RETURN_COMMITS);
        let is_one_round = self.quorum.prepares_alone();
        let batches = if is_one_round { GATHER_BATCHES_ONE_ROUND } else { GATHER_BATCHES };
        let many = self.config.tunables.batch_count_max.saturating_mul(batches);
        // P10: what peers relay waits for nobody.
        let waits_for_nobody = !self.returning.is_expected() || self.pool.relayed() > 0;
        if waits_for_nobody || is_late || self.pool.unproposed() >= many {
            return self.now;
        }
        let is_fixed = self.config.tunables.batch_growth <= 1;
        let rounds_us = if is_fixed { 0 } else { self.batch_size.least_us().saturating_mul(GATHER_COMMITS) };
        since.max(committed_at).plus(rounds_us.min(self.window_us() / 16))
    }

    /// N2: how many requests make a batch full. A slot in flight says that the cluster is busy, and
    /// a busy cluster is better served by fewer rounds of votes, as long as commits stay quick.
    fn batch_count(&self) -> usize {
        let tunables = &self.config.tunables;
        let times = self.batch_size.times(tunables.batch_growth);
        let most = tunables.batch_count_max.max(1).saturating_mul(times);
        most.min(MAX_REQUESTS_PER_BATCH)
    }

    /// How many bytes of requests a batch may hold. N8: one byte too many, and its header convicts
    /// its leader.
    fn batch_bytes(&self) -> usize {
        self.config.tunables.batch_bytes_max.min(MAX_BATCH_BYTES).saturating_sub(BATCH_FRAME_BYTES)
    }

    /// N2: how long a batch waits for more while others are under way.
    fn linger_us(&self) -> u64 {
        let tunables = &self.config.tunables;
        let busy = if tunables.batch_growth > 1 { self.timers.commit_time_us } else { 0 };
        // A leader that lingers must not look like one that is slow on purpose.
        tunables.linger_us.saturating_add(busy.min(self.window_us() / 16))
    }

    fn propose_on(&mut self, tip: Tip) {
        let sequence = tip.sequence.next();
        // W6: the only time that applications ever see.
        let time = self.next_time(tip.time);
        // H7, H8: one change on a chain, and no payload in it or above it.
        let is_open = tip.above == Above::Anything;
        let control = self.change_for(time).filter(|_| is_open).cloned();
        // N7: well before others refuse it, who may not know yet that some of it is agreed on.
        let is_full = self.is_execution_behind() || self.is_laden(&tip, UNCERTIFIED_BYTES_MAX / 2);
        let requests = if is_full || !is_open || control.is_some() {
            Vec::new()
        } else {
            let (count, bytes) = (self.batch_count(), self.batch_bytes());
            self.pool.take(count, bytes)
        };
        self.returning.end(requests.len());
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
            new_view_digest: opening.filter(|_| first),
            control,
        };
        // D3: a proposal carries our PREPARE, so it needs the lease as well.
        let gate = self.lease_gate(sequence);
        self.current.proposed = true;
        // N3, N10: the tip moves on with the draft; nothing else is ever proposed or prepared in
        // this slot.
        let above = tip.above.after(&header).unwrap_or(Above::Nothing);
        self.current.voted = Some(Tip { sequence, id: header.id(), time, above });
        self.slots.at(header.rank()).voted_at = Some(self.now);
        self.timers.proposed_at = self.now;
        self.send(Recipients::Others, Draft::Propose { header: header.into(), batches }, gate);
        // N19: both leave together.
        self.share_commit();
    }

    fn cut(&mut self, requests: Vec<Request>) -> (Vec<Sealed<Batch>>, References) {
        if requests.is_empty() {
            return (Vec::new(), References::default());
        }
        self.pool.lane_sequence = self.pool.lane_sequence.saturating_add(1);
        let batch = Sealed::new(Batch {
            author: self.config.me,
            lane_sequence: self.pool.lane_sequence,
            requests: BoundedVec::truncated(requests),
        });
        let references = BoundedVec::truncated(alloc::vec![batch.reference()]);
        (alloc::vec![batch], references)
    }
}

type References = BoundedVec<BatchRef, { outvote_types::limits::MAX_BATCHES_PER_HEADER }>;
