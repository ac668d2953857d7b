//! Detects a slow leader: it must propose relayed requests about as fast as its peers vote (P10,
//! P11).
//!
//! Timeouts alone would let a liar stay in office by proposing just before each one. The time
//! allowed for a proposal is called the leader's "debt" in identifiers.

use crate::leadership::rounds::{Rounds, SpeedVerdict};
use crate::leadership::vote_times::VoteTimes;
use crate::limits::PERFORMANCE_PERIOD_US;
use crate::replica::Replica;
use crate::suspicion::Suspicion;
use alloc::vec::Vec;
use outvote_types::{Instant, Rank, Sequence, Vote};

/// If others suspect the leader continuously for this long, every follower joins them. In
/// microseconds.
const SHARED_MAX_US: u64 = 10 * PERFORMANCE_PERIOD_US;
/// A suspicion of slowness expires after this long without relayed requests, in microseconds.
const FORGIVEN_US: u64 = 5 * PERFORMANCE_PERIOD_US;
/// A leader is *productive* if it proposes the requests of this many full blocks per allowance.
const PRODUCTIVE_BLOCKS: u64 = 2;

/// Speed measurements of the leader and the other replicas.
#[derive(Debug)]
pub(crate) struct Performance {
    votes: VoteTimes,
    rounds: Rounds,
    period_at: Instant,
    /// The number of new requests that the leader has proposed in this period.
    requests: u64,
    /// The end of the grace period in a new view.
    grace_until: Instant,
    /// The time from which another pause of this replica is excused (V23).
    excuses_from: Instant,
    /// When relayed requests were last pending.
    asked_at: Instant,
    /// The slots in flight that did not count towards the leader's deadline.
    idle: Vec<Sequence>,
    /// Whether this replica suspects the leader only because others do (P11).
    has_joined: bool,
}

impl Performance {
    pub(crate) fn new(now: Instant, n: usize) -> Self {
        Self {
            votes: VoteTimes::new(n),
            rounds: Rounds::new(now),
            period_at: now,
            requests: 0,
            grace_until: now.plus(PERFORMANCE_PERIOD_US),
            excuses_from: now,
            asked_at: now,
            idle: Vec::new(),
            has_joined: false,
        }
    }

    /// Resets the measurements for a new view.
    pub(crate) fn begin(&mut self, now: Instant) {
        *self = Self::new(now, self.votes.n());
    }

    /// V23: does not count this replica's own pause against the leader. Only one pause per period
    /// is excused, or a leader that can cause pauses would never be found slow.
    pub(super) fn excuse_pause(&mut self, from: Instant, until: Instant) {
        if from >= self.excuses_from {
            self.excuses_from = until.plus(PERFORMANCE_PERIOD_US);
            self.rounds.skip(until.since(from));
        }
    }

    /// Returns the estimated round-trip time to the leader in microseconds, or 0 if it is unknown.
    pub(super) const fn round_trip_us(&self) -> u64 {
        self.votes.round_trip_us()
    }
}

impl Replica {
    /// Measures a PREPARE of this view. `voted_at` is when this replica voted for the same slot.
    pub(crate) fn measure_prepare(&mut self, vote: &Vote, voted_at: Option<Instant>) {
        if vote.replica == self.config.me && voted_at.is_none() {
            // N13: skip this replica's own late vote. It took no time, and would set a deadline
            // that no honest leader could meet.
            return;
        }
        // P11: measure from when the block and its ancestors were complete. A leader could
        // otherwise extend its deadline by sending a child before its parent. Each voter has at
        // least its own sample.
        let chain = &self.chain;
        let now = self.now;
        let took_us = || chain.held_since(vote.id).map(|since| now.since(since));
        self.performance.votes.on_prepare(vote.replica, took_us);
    }

    /// Measures a COMMIT of this view. `voted_at` is when this replica voted for the same slot.
    pub(crate) fn measure_commit(&mut self, vote: &Vote, voted_at: Option<Instant>) {
        if let Some(voted_at) = voted_at {
            self.performance.votes.on_commit(vote.replica, self.now.since(voted_at));
        }
    }

    /// Updates the moving average of the time from PREPARE to commit (V3).
    pub(crate) fn measure_commit_time(&mut self, rank: Rank) {
        if let Some(voted) = self.slots.get(rank).and_then(|slot| slot.voted_at) {
            // Exclude the time during which no quorum was reachable.
            let us = self.now.since(self.view_change.reachable_since.map_or(voted, |reach| reach.max(voted)));
            if self.is_leader() && rank.view == self.current.view {
                let max = self.config.tunables.batch_growth;
                self.batch_size.on_commit(us, self.half_view_timeout_us(), max, self.now);
            }
            self.timers.smooth_commit_time(us);
        }
    }

    /// P10: returns the time that the leader is allowed for proposing relayed requests, or `None`
    /// if nothing has been measured.
    pub(crate) fn proposal_allowance_us(&self) -> Option<u64> {
        self.performance.votes.allowance_us(self.config.tunables.linger_us)
    }

    /// Credits the leader for a proposal. `fresh` is the count and size of its new requests, and
    /// `relayed_before` is the number of relayed requests that were outstanding before it.
    pub(crate) fn on_proposed(&mut self, sequence: Sequence, fresh: (usize, usize), relayed_before: usize) {
        let (fresh, bytes) = fresh;
        self.performance.requests = self.performance.requests.saturating_add(fresh as u64);
        let tunables = &self.config.tunables;
        // P10: a block counts only if it is full or contains relayed requests. N2: a batch is
        // closed when the next request does not fit, so half the byte limit counts as full.
        let is_full =
            fresh >= tunables.batch_count_max || bytes.saturating_mul(2) >= tunables.batch_bytes_max;
        let relayed = self.relays.len();
        let holds_relays = relayed == 0 || relayed < relayed_before;
        if fresh == 0 || !(is_full || holds_relays) {
            return self.performance.idle.push(sequence);
        }
        self.performance.rounds.end(relayed > 0, self.now);
    }

    /// Returns true if the leader is currently required to propose.
    fn must_propose(&self) -> bool {
        let in_flight = self.current.voted.map_or(0, |tip| tip.sequence.since(self.chain.committed));
        // P10: ignore nearly empty blocks, or a leader could avoid its deadline by filling the
        // pipeline with them.
        let idle = self.performance.idle.len();
        let in_flight = in_flight.saturating_sub(u64::try_from(idle).unwrap_or(u64::MAX));
        // This runs at every step, so test the condition that is usually false first.
        self.relays.len() > 0
            && self.is_open()
            && !self.is_leader()
            && !self.is_execution_behind()
            // H8: otherwise, with slow disks, no view would last long enough to commit a change.
            && !self.is_closing()
            && !self.is_draining()
            && in_flight < self.config.tunables.in_flight_max
    }

    pub(crate) fn performance_on_time(&mut self) {
        let committed = self.chain.committed;
        self.performance.idle.retain(|sequence| *sequence > committed);
        if self.relays.len() > 0 {
            self.performance.asked_at = self.now;
        }
        let is_proposal_due = self.must_propose();
        self.performance.rounds.follow(is_proposal_due, self.now);
        if self.now.since(self.performance.period_at) >= PERFORMANCE_PERIOD_US {
            self.end_period();
        }
    }

    fn end_period(&mut self) {
        let debt_before = self.proposal_allowance_us();
        let leader = self.leader();
        let view = self.current.view;
        self.performance.votes.end_period(self.quorum, leader, self.config.me);
        let period_us = self.now.since(core::mem::replace(&mut self.performance.period_at, self.now));
        // P11: use the medians of the period just ended. If the leader proposed nothing, there are
        // no samples, so use those of the previous period.
        let debt = self.proposal_allowance_us().or(debt_before);
        let requests = core::mem::take(&mut self.performance.requests);
        let required = PRODUCTIVE_BLOCKS.saturating_mul(self.config.tunables.batch_count_max as u64);
        let is_productive = requests.saturating_mul(debt.unwrap_or(0)) >= required.saturating_mul(period_us);
        self.join_others();
        if self.current.view > view {
            return;
        }
        self.forgive();
        match self.performance.rounds.evaluate(debt, is_productive, self.now) {
            // V10: the leader is on time again.
            SpeedVerdict::InTime if !self.performance.has_joined => self.clear_slow_suspicion(),
            // V5, P10: the leader is too slow.
            SpeedVerdict::Late if self.now >= self.performance.grace_until => {
                self.suspect(Suspicion::LeaderSlow);
            }
            _ => {}
        }
    }

    /// V10: withdraws a suspicion that the leader is slow.
    fn clear_slow_suspicion(&mut self) {
        self.view_change.reason.take_if(|reason| *reason == Suspicion::LeaderSlow);
    }

    /// P11: joins other replicas that keep suspecting the leader.
    ///
    /// A replica that gets every proposal too late has no measurements, so it joins after one
    /// period. After ten periods every follower joins, because a leader could otherwise serve one
    /// follower well and delay all others.
    fn join_others(&mut self) {
        let is_blind = self.performance.votes.is_blind();
        // V10: a replica with its own reason does not join, so that it withdraws once that reason
        // is gone. Otherwise a group too small to end the view could keep each other suspecting.
        let has_own = self.view_change.reason.is_some() && !self.performance.has_joined;
        let joins = !has_own
            && ((is_blind && self.view_change.is_shared_for(PERFORMANCE_PERIOD_US, self.now))
                || (!self.is_leader() && self.view_change.is_shared_for(SHARED_MAX_US, self.now)));
        if core::mem::replace(&mut self.performance.has_joined, joins) && !joins {
            self.clear_slow_suspicion();
        }
        if joins {
            self.suspect(Suspicion::LeaderSlow);
        }
    }

    /// V10: withdraws a suspicion of slowness when nothing has been relayed for a while, since the
    /// leader then has no way to show that it recovered. Otherwise suspicions from minutes apart
    /// could add up to `f + 1` and make every replica join (P11).
    fn forgive(&mut self) {
        let is_over = self.now.since(self.performance.asked_at) >= FORGIVEN_US;
        if is_over && !self.performance.has_joined {
            self.clear_slow_suspicion();
        }
    }

    pub(crate) fn performance_due(&self) -> Option<Instant> {
        (self.relays.len() > 0).then(|| self.performance.period_at.plus(PERFORMANCE_PERIOD_US))
    }
}
