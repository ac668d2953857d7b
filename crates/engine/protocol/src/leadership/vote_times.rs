//! Measures how long replicas take to vote, which determines the leader's deadline for proposing
//! (P10, P11).

use crate::limits::TURNAROUND_SAMPLES;
use alloc::vec::Vec;
use outvote_types::{Quorum, ReplicaId};

/// The accumulated timings of one replica in the current period.
#[derive(Clone, Copy, Debug, Default)]
struct Sample {
    sum_us: u64,
    count: u64,
}

impl Sample {
    const fn is_full(self) -> bool {
        self.count >= TURNAROUND_SAMPLES as u64
    }

    fn add(&mut self, us: u64) {
        if !self.is_full() {
            self.sum_us = self.sum_us.saturating_add(us);
            self.count = self.count.saturating_add(1);
        }
    }

    fn mean(self) -> Option<u64> {
        (self.count > 0).then(|| self.sum_us / self.count.max(1))
    }
}

/// Every replica's timings in the current period, and the medians of the previous period.
#[derive(Debug)]
pub(super) struct VoteTimes {
    /// The time from having a block and its ancestors to receiving each replica's PREPARE.
    prepare: Vec<Sample>,
    /// The time from this replica's PREPARE to each replica's COMMIT, which is at least a round
    /// trip.
    commit: Vec<Sample>,
    /// The number of PREPARE votes in this period that arrived before their blocks.
    unmeasured: usize,
    /// Whether all PREPARE votes of the previous period arrived before their blocks.
    is_blind: bool,
    round_trip_us: u64,
    turnaround_us: Option<u64>,
}

impl VoteTimes {
    pub(super) fn new(n: usize) -> Self {
        Self {
            prepare: alloc::vec![Sample::default(); n],
            commit: alloc::vec![Sample::default(); n],
            unmeasured: 0,
            is_blind: false,
            round_trip_us: 0,
            turnaround_us: None,
        }
    }

    /// Returns the number of replicas.
    pub(super) const fn n(&self) -> usize {
        self.prepare.len()
    }

    /// Records a PREPARE. `took_us` is called only if more samples are needed, and returns `None`
    /// if the block has not arrived yet.
    pub(super) fn on_prepare(&mut self, replica: ReplicaId, took_us: impl FnOnce() -> Option<u64>) {
        let sample = self.prepare.get_mut(replica.index()).filter(|sample| !sample.is_full());
        let Some(sample) = sample else { return };
        match took_us() {
            Some(us) => sample.add(us),
            None => self.unmeasured = self.unmeasured.saturating_add(1),
        }
    }

    /// Records a COMMIT that arrived `took_us` after this replica's PREPARE.
    pub(super) fn on_commit(&mut self, replica: ReplicaId, took_us: u64) {
        if let Some(sample) = self.commit.get_mut(replica.index()) {
            sample.add(took_us);
        }
    }

    /// Computes the medians and starts the next period.
    pub(super) fn end_period(&mut self, quorum: Quorum, leader: ReplicaId, me: ReplicaId) {
        let of = |samples: &[Sample], skip: &[ReplicaId]| -> Vec<u64> {
            let members = quorum.members().filter(|id| !skip.contains(id));
            members.filter_map(|id| samples.get(id.index()).and_then(|sample| sample.mean())).collect()
        };
        // P11: take this period's median over all replicas except the leader, including this one.
        self.turnaround_us = median(of(&self.prepare, &[leader]));
        // Cap the estimate by the peers' times, so that a leader cannot extend its deadline by
        // voting late.
        let cap = median(of(&self.commit, &[leader, me])).map(|us| us.saturating_mul(2));
        let leaders = self.commit.get(leader.index()).and_then(|sample| sample.mean());
        self.round_trip_us = leaders.into_iter().chain(cap).min().unwrap_or(0);
        self.is_blind = core::mem::take(&mut self.unmeasured) > 0 && self.turnaround_us.is_none();
        self.prepare.fill(Sample::default());
        self.commit.fill(Sample::default());
    }

    /// Returns the estimated round-trip time to the leader in microseconds, or 0 if it is unknown.
    pub(super) const fn round_trip_us(&self) -> u64 {
        self.round_trip_us
    }

    /// P11: returns true if all proposals arrived too late to measure any replica.
    pub(super) const fn is_blind(&self) -> bool {
        self.is_blind
    }

    /// P10: returns the time that the leader is allowed for proposing relayed requests, or `None`
    /// if nothing has been measured.
    pub(super) fn allowance_us(&self, linger_us: u64) -> Option<u64> {
        let turnaround = self.turnaround_us?;
        let round_trips = self.round_trip_us.saturating_mul(3);
        Some(linger_us.saturating_add(round_trips).saturating_add(turnaround.saturating_mul(4)))
    }
}

fn median(mut values: Vec<u64>) -> Option<u64> {
    values.sort_unstable();
    values.get(values.len() / 2).copied()
}
