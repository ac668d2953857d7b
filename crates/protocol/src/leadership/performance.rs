//! The performance rule: a leader must propose relayed work as fast as its peers vote (P10, P11).

use crate::leadership::rounds::{Judgement, Rounds};
use crate::leadership::vote_times::VoteTimes;
use crate::limits::PERFORMANCE_PERIOD_US;
use crate::replica::Replica;
use crate::suspicion::Suspicion;
use alloc::vec::Vec;
use outvote_types::{Instant, Rank, Sequence, Vote};

/// After so long everybody joins those who suspect a leader without a break, microseconds.
const SHARED_MAX_US: u64 = 10 * PERFORMANCE_PERIOD_US;
/// After so long without any relayed work a leader is forgiven for what it kept waiting,
/// microseconds.
const FORGIVEN_US: u64 = 5 * PERFORMANCE_PERIOD_US;

/// What is measured of the leader and of its peers.
#[derive(Debug)]
pub(crate) struct Performance {
    votes: VoteTimes,
    rounds: Rounds,
    period_at: Instant,
    /// In a new view the rule waits until then.
    grace_until: Instant,
    /// When relayed work was last pending.
    asked_at: Instant,
    /// Slots in flight that paid nothing of what the leader owes.
    idle: Vec<Sequence>,
    /// Whether this leader is suspected because others do (P11).
    has_joined: bool,
}

impl Performance {
    pub(crate) fn new(now: Instant, n: usize) -> Self {
        Self {
            votes: VoteTimes::new(n),
            rounds: Rounds::new(now),
            period_at: now,
            grace_until: now.plus(PERFORMANCE_PERIOD_US),
            asked_at: now,
            idle: Vec::new(),
            has_joined: false,
        }
    }

    /// A view begins.
    pub(crate) fn begin(&mut self, now: Instant) {
        *self = Self::new(now, self.votes.n());
    }

    /// The estimated round trip to the leader, microseconds; 0 while nothing was measured.
    pub(super) const fn round_trip_us(&self) -> u64 {
        self.votes.round_trip_us()
    }
}

impl Replica {
    /// A PREPARE of this view came in, for a slot that we voted for at `voted_at`.
    pub(crate) fn measure_prepare(&mut self, vote: &Vote, voted_at: Option<Instant>) {
        if vote.replica == self.config.me && voted_at.is_none() {
            // N13: our own late vote took no time, and no honest leader could keep up with that.
            return;
        }
        // P11: a leader that sends a child before its parent would stretch its own debt. Each voter
        // measures itself at least.
        let (chain, now) = (&self.chain, self.now);
        let took_us = || chain.held_since(vote.id).map(|since| now.since(since));
        self.performance.votes.on_prepare(vote.replica, took_us);
    }

    /// A COMMIT of this view came in, for a slot that we voted for at `voted_at`.
    pub(crate) fn measure_commit(&mut self, vote: &Vote, voted_at: Option<Instant>) {
        if let Some(voted_at) = voted_at {
            self.performance.votes.on_commit(vote.replica, self.now.since(voted_at));
        }
    }

    /// Smooths the time from PREPARE to commit (V3).
    pub(crate) fn measure_commit_time(&mut self, rank: Rank) {
        if let Some(voted) = self.slots.get(rank).and_then(|slot| slot.voted_at) {
            // How long no quorum was within reach says nothing of how long commits take.
            let us = self.now.since(self.view_change.reachable_since.map_or(voted, |reach| reach.max(voted)));
            if self.is_leader() && rank.view == self.current.view {
                let most = self.config.tunables.batch_growth;
                self.batch_size.on_commit(us, self.half_window_us(), most, self.now);
            }
            self.timers.smooth_commit_time(us);
        }
    }

    /// P10: how long the leader may take for relayed work; `None` while nothing was measured.
    pub(crate) fn performance_debt_us(&self) -> Option<u64> {
        self.performance.votes.debt_us(self.config.tunables.linger_us)
    }

    /// A block with this many new requests, of so many bytes, was proposed here while so many
    /// relays were outstanding.
    pub(crate) fn on_proposed(&mut self, sequence: Sequence, fresh: (usize, usize), relayed_before: usize) {
        let (fresh, bytes) = fresh;
        let tunables = &self.config.tunables;
        // P10: full, or some of what was relayed; anything else pays only the relays that it holds.
        // N2: a batch ends where the next request finds no room, so a full one may have only half
        // of the bytes.
        let is_full =
            fresh >= tunables.batch_count_max || bytes.saturating_mul(2) >= tunables.batch_bytes_max;
        let relayed = self.relays.len();
        let holds_relays = relayed == 0 || relayed < relayed_before;
        if fresh == 0 || !(is_full || holds_relays) {
            return self.performance.idle.push(sequence);
        }
        self.performance.rounds.end(relayed > 0, self.now);
    }

    /// Whether the leader owes a proposal.
    fn is_owed(&self) -> bool {
        let in_flight = self.current.voted.map_or(0, |tip| tip.sequence.since(self.chain.committed));
        // P10: a leader could always have its pipeline full of blocks with next to nothing in them,
        // and would owe nothing.
        let idle = self.performance.idle.len();
        let in_flight = in_flight.saturating_sub(u64::try_from(idle).unwrap_or(u64::MAX));
        // First what is seldom so: each step asks.
        self.relays.len() > 0
            && self.is_open()
            && !self.is_leader()
            && !self.is_execution_behind()
            // H8: with slow disks no view would live to agree on a change.
            && !self.is_closing()
            && in_flight < self.config.tunables.in_flight_max
    }

    pub(crate) fn performance_on_time(&mut self) {
        let committed = self.chain.committed;
        self.performance.idle.retain(|sequence| *sequence > committed);
        if self.relays.len() > 0 {
            self.performance.asked_at = self.now;
        }
        let is_owed = self.is_owed();
        self.performance.rounds.follow(is_owed, self.now);
        if self.now.since(self.performance.period_at) >= PERFORMANCE_PERIOD_US {
            self.end_period();
        }
    }

    fn end_period(&mut self) {
        let debt_before = self.performance_debt_us();
        let (leader, view) = (self.leader(), self.current.view);
        self.performance.votes.end_period(self.quorum, leader, self.config.me);
        self.performance.period_at = self.now;
        // P11: by the medians of that same second. Where the leader proposed nothing, no turnaround
        // was measured, and those of the second before count.
        let debt = self.performance_debt_us().or(debt_before);
        self.join_others();
        if self.current.view > view {
            return;
        }
        self.forgive();
        match self.performance.rounds.judge(debt, self.now) {
            // V10: the leader does what it owes again.
            Judgement::InTime if !self.performance.has_joined => self.trust_its_speed(),
            // V5, P10.
            Judgement::Late if self.now >= self.performance.grace_until => {
                self.suspect(Suspicion::LeaderSlow);
            }
            _ => {}
        }
    }

    /// V10: the leader is not suspected for its slowness any more.
    fn trust_its_speed(&mut self) {
        self.view_change.reason.take_if(|reason| *reason == Suspicion::LeaderSlow);
    }

    /// P11: a replica that gets each proposal too late to vote measures no replica, so it joins
    /// others who have suspected this leader for a period. After ten periods every follower joins:
    /// a leader could otherwise serve one of them well, and let all others wait.
    fn join_others(&mut self) {
        let is_blind = self.performance.votes.is_blind();
        // V10: a reason of one's own is given up when it has gone. Where too few are left to end
        // the view, all would otherwise go on for each other's sake.
        let has_own = self.view_change.reason.is_some() && !self.performance.has_joined;
        let joins = !has_own
            && ((is_blind && self.view_change.is_shared_for(PERFORMANCE_PERIOD_US, self.now))
                || (!self.is_leader() && self.view_change.is_shared_for(SHARED_MAX_US, self.now)));
        if core::mem::replace(&mut self.performance.has_joined, joins) && !joins {
            self.trust_its_speed();
        }
        if joins {
            self.suspect(Suspicion::LeaderSlow);
        }
    }

    /// V10: where nothing has to be relayed there are no rounds that could show that the leader
    /// does what it owes again. Doubts of minutes apart would add up to f + 1, and bring everybody
    /// along (P11).
    fn forgive(&mut self) {
        let is_over = self.now.since(self.performance.asked_at) >= FORGIVEN_US;
        if is_over && !self.performance.has_joined {
            self.trust_its_speed();
        }
    }

    pub(crate) fn performance_due(&self) -> Option<Instant> {
        (self.relays.len() > 0).then(|| self.performance.period_at.plus(PERFORMANCE_PERIOD_US))
    }
}
