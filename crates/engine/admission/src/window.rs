//! Limits the requests in progress to what the cluster executes in a short time (P14).
//!
//! Consensus then sees the same load at ten times its capacity as at its capacity. Its blocks stay
//! quick, so followers can share the verification (C21) and have no reason to suspect the leader.

use crate::facts::Candidate;
use crate::queue::Lane;
use crate::raw_request::RawRequest;
use crate::space::Space;
use outvote_types::Instant;

/// The work in progress, as a duration at the recent speed, in addition to two unloaded commits.
const TARGET_US: u64 = 100_000;
/// The period over which the speed is measured, in addition to one unloaded commit.
const PERIOD_US: u64 = 250_000;
/// A cluster that executes fewer requests than this during one commit counts as unloaded.
const UNLOADED_REQUESTS: u64 = 64;
/// Those requests must also have less than this size.
const UNLOADED_SIZE: usize = 256 << 10;
/// Newcomers may fill only this fraction of a window.
const NEWCOMERS_DIVISOR: usize = 16;
/// The window for a follower's overdue copies. It can forward only half as many at once (P3).
const OVERDUE_WINDOW: usize = 128;
/// A lane whose window is full still gets one turn after this many turns of the lanes above it.
const PRIORITY_TURNS: usize = 15;
/// The same for newcomers, whose requests cost more, because followers often have to forward them.
const NEWCOMERS_PRIORITY_TURNS: usize = 63;

/// What the consensus core reports about itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Load {
    /// The number of requests from this replica's clients that are in its request pool.
    pub pooled: usize,
    /// The total length of those requests.
    pub pooled_bytes: usize,
    /// The number of committed requests that are not executed yet.
    pub unexecuted: usize,
    /// The number of operations in the pooled and the unexecuted requests.
    pub operations: usize,
    /// The limit on `pooled`, or 0 if it is unknown.
    pub pooled_max: usize,
    /// P1: how long this replica would wait before it forwards a request. This is 0 unless it is a
    /// follower that would only wait for the leader's proposal.
    pub relay_after_us: u64,
    /// The average time from a block's proposal to its commit, or 0 if it is unknown.
    pub commit_us: u64,
}

/// The part of the window and of the memory that requests use on their way to the pool.
#[derive(Clone, Copy, Debug, Default)]
pub struct Reserved {
    requests: usize,
    pub(crate) size: usize,
    pub(crate) bypassing_size: usize,
    pub(crate) memory_bytes: usize,
}

/// Why a request starts.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Start {
    Turn,
    /// P8: the request needs no turn, because its nonce is already executed.
    Bypass,
}

#[derive(Debug, Default)]
pub(crate) struct Window {
    pub(crate) load: Load,
    /// The number of requests that have had their turn, and have not reached the pool yet.
    verifying: usize,
    space: Space,
    /// The number of turns that higher lanes have had since each lane's last turn.
    passed_over: [usize; Lane::ALL.len()],
    period_began: Instant,
    executed: u64,
    per_second: u64,
    /// The commit time without queues, which depends on the network and the disks.
    unloaded_us: u64,
}

impl Window {
    pub(crate) fn on_executed(&mut self, now: Instant, requests: u64) {
        self.executed += requests;
        let elapsed_us = now.since(self.period_began);
        if elapsed_us >= PERIOD_US + self.unloaded_us {
            self.per_second = self.executed * 1_000_000 / elapsed_us;
            self.period_began = now;
            self.executed = 0;
            self.space.end_period(&self.load, elapsed_us);
            let commit_us = self.load.commit_us;
            let is_unloaded = self.per_second.saturating_mul(commit_us) < UNLOADED_REQUESTS * 1_000_000
                && self.space.started_in(commit_us) < UNLOADED_SIZE;
            if is_unloaded || self.unloaded_us == 0 || commit_us < self.unloaded_us {
                self.unloaded_us = commit_us;
            }
        }
    }

    /// Returns how long a request normally takes if the window is full.
    pub(crate) const fn target_us(&self) -> u64 {
        TARGET_US + 2 * self.unloaded_us
    }

    fn requests_max(&self, minimum: usize, divisor: usize) -> usize {
        let us = self.target_us() - TARGET_US + TARGET_US / divisor as u64;
        let executed = usize::try_from(self.per_second.saturating_mul(us) / 1_000_000);
        executed.unwrap_or(usize::MAX).max(minimum / divisor)
    }

    pub(crate) fn was_passed_over(&self, lane: Lane) -> bool {
        self.passed_over[lane as usize] > 0
    }

    pub(crate) fn is_owed_a_turn(&self, lane: Lane) -> bool {
        let turns = if lane == Lane::Newcomers { NEWCOMERS_PRIORITY_TURNS } else { PRIORITY_TURNS };
        self.passed_over[lane as usize] >= turns
    }

    /// Returns true if a request from this lane may start. Newcomers are limited only while the
    /// replica `is_protecting` established sessions.
    pub(crate) fn has_room(&self, lane: Lane, minimum: usize, is_protecting: bool) -> bool {
        if self.is_pool_full(minimum) || (lane == Lane::Large && !self.has_space_for_large()) {
            return false;
        }
        let is_following = self.load.relay_after_us > 0;
        let used = self.verifying + self.load.pooled + if is_following { 0 } else { self.load.unexecuted };
        let divisor = if lane == Lane::Newcomers && is_protecting { NEWCOMERS_DIVISOR } else { 1 };
        used < if matches!(lane, Lane::Large | Lane::Regular) || self.is_owed_a_turn(lane) {
            self.requests_max(minimum, 1)
        } else if is_following {
            OVERDUE_WINDOW / divisor
        } else {
            self.requests_max(minimum, divisor)
        }
    }

    fn is_pool_full(&self, minimum: usize) -> bool {
        self.verifying + self.load.pooled >= self.load.pooled_max.max(minimum)
            || self.space.is_pool_full(&self.load)
    }

    pub(crate) fn has_space_for_large(&self) -> bool {
        self.space.admits_large(&self.load, self.target_us())
    }

    pub(crate) const fn has_space_for_bypassing(&self, request: &Candidate) -> bool {
        self.space.admits_bypassing(&self.load, request)
    }

    /// Counts a request as in progress, until `reserved` is released.
    pub(crate) fn reserve(&mut self, request: &RawRequest, start: Start, reserved: &mut Reserved) {
        self.space.reserve(request, start, reserved);
        self.verifying += 1;
        reserved.requests += 1;
        reserved.memory_bytes += request.memory_bytes();
    }

    pub(crate) const fn release(&mut self, reserved: Reserved) {
        self.verifying -= reserved.requests;
        self.space.release(reserved);
    }

    pub(crate) fn note_turn(&mut self, lane: Lane) {
        if lane == Lane::Large {
            // The request's first lane has already counted this turn.
            return;
        }
        self.passed_over[lane as usize] = 0;
        for turns in &mut self.passed_over[lane as usize + 1..] {
            *turns = turns.saturating_add(1);
        }
    }
}
