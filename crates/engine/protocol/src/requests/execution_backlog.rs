//! Backpressure from execution (E10). The number of requests that may wait equals the number
//! recently executed in half the initial view timeout.

use crate::agreement::bytes_of;
use crate::limits::{QUEUED_BYTES_MAX, UNEXECUTED_BYTES_MAX, WAITING_MIN};
use crate::replica::Replica;
use alloc::collections::VecDeque;
use outvote_types::{Block, Instant, Sequence};

/// The maximum number of decay steps, after which the throughput estimate is almost zero.
const DECAY_STEPS_MAX: u64 = 32;

/// The amount of execution work in one or more blocks.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Work {
    /// The number of new requests. Duplicates are excluded, because they cost almost nothing and
    /// would let a leader look busy (P11).
    pub(crate) requests: usize,
    /// The number of operations in those requests.
    pub(crate) operations: usize,
    /// The total size of all batches.
    pub(crate) bytes: usize,
}

impl Work {
    /// Returns the work in a block, counting every request as new.
    pub(crate) fn of(block: &Block) -> Self {
        let requests = block.batches.iter().map(|batch| batch.requests.len()).sum();
        Self { requests, operations: block.operations(), bytes: bytes_of(block) }
    }

    const fn and(self, other: Self) -> Self {
        Self {
            requests: self.requests.saturating_add(other.requests),
            operations: self.operations.saturating_add(other.operations),
            bytes: self.bytes.saturating_add(other.bytes),
        }
    }

    const fn without(self, other: Self) -> Self {
        Self {
            requests: self.requests.saturating_sub(other.requests),
            operations: self.operations.saturating_sub(other.operations),
            bytes: self.bytes.saturating_sub(other.bytes),
        }
    }
}

/// The recent execution throughput, and the blocks waiting for execution.
#[derive(Debug, Default)]
pub(crate) struct ExecutionBacklog {
    /// The start of the current measurement interval.
    since: Instant,
    /// The number of requests executed in the current interval.
    count: usize,
    /// The recent peak throughput, in requests per half view timeout.
    per_half_window: usize,
    /// The committed blocks queued for execution, each with its work (E10).
    waiting: VecDeque<(Sequence, Work)>,
    /// The total work in `waiting`.
    unexecuted: Work,
}

impl ExecutionBacklog {
    /// Updates the throughput estimate if the measurement interval has ended.
    fn roll(&mut self, now: Instant, half_view_timeout_us: u64) {
        let us = now.since(self.since);
        if us < half_view_timeout_us {
            return;
        }
        let count =
            u64::try_from(self.count).unwrap_or(u64::MAX).saturating_mul(half_view_timeout_us) / us.max(1);
        // Decay the estimate slowly, because an idle period or a network outage says nothing about
        // capacity.
        let steps = (us / half_view_timeout_us.max(1)).min(DECAY_STEPS_MAX);
        let decayed = (0..steps).fold(self.per_half_window, |known, _| known.saturating_sub(known / 4));
        self.per_half_window = usize::try_from(count).unwrap_or(usize::MAX).max(decayed);
        self.since = now;
        self.count = 0;
    }

    /// Returns how many requests may wait in one queue. A leader can be suspected for a delay of
    /// one view timeout (V2, V3, P10), so a queue must hold less work than that.
    pub(super) fn allowance(&self) -> usize {
        self.per_half_window.max(WAITING_MIN)
    }

    /// E10: returns true if the execution queue exceeds the allowance or uses too much memory.
    pub(crate) fn is_behind(&self) -> bool {
        self.unexecuted.requests > self.allowance() || self.unexecuted.bytes > UNEXECUTED_BYTES_MAX
    }

    /// E10: returns true if no more blocks may be queued for execution.
    pub(crate) const fn is_full(&self) -> bool {
        self.unexecuted.bytes >= QUEUED_BYTES_MAX
    }

    /// Clears the backlog after the state was replaced. The blocks will be queued again.
    pub(crate) fn reset(&mut self) {
        self.waiting.clear();
        self.unexecuted = Work::default();
    }

    /// Removes the executed blocks up to `upto` from the backlog.
    fn on_executed(&mut self, upto: Sequence) {
        while let Some((_, work)) = self.waiting.pop_front_if(|(sequence, _)| *sequence <= upto) {
            self.count = self.count.saturating_add(work.requests);
            self.unexecuted = self.unexecuted.without(work);
        }
    }
}

/// P14: the work that admission control counts against its window.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InProgress {
    /// The number of requests from this replica's clients that are in the pool.
    pub pooled: usize,
    /// The total length of those requests.
    pub pooled_bytes: usize,
    /// The number of committed requests that are not executed yet.
    pub unexecuted: usize,
    /// The number of operations in the pooled and the unexecuted requests.
    pub operations: usize,
    /// The limit on `pooled`.
    pub pooled_max: usize,
}

impl Replica {
    /// Returns the work that waits for consensus or for execution.
    #[must_use]
    pub const fn requests_in_progress(&self) -> InProgress {
        let own = self.pool.own();
        let unexecuted = self.backlog.unexecuted;
        InProgress {
            pooled: own.count,
            pooled_bytes: own.bytes,
            unexecuted: unexecuted.requests,
            operations: own.operations.saturating_add(unexecuted.operations),
            pooled_max: self.config.tunables.pool_requests_max,
        }
    }

    /// Returns the average time from a block's proposal to its commit, or 0 before the first one.
    #[must_use]
    pub const fn commit_time_us(&self) -> u64 {
        self.timers.commit_time_us
    }

    /// Adds a committed block to the execution backlog.
    pub(crate) fn add_to_backlog(&mut self, sequence: Sequence, work: Work) {
        self.backlog.waiting.push_back((sequence, work));
        self.backlog.unexecuted = self.backlog.unexecuted.and(work);
    }

    /// Removes the executed blocks up to `upto` from the backlog.
    pub(crate) fn shorten_backlog(&mut self, upto: Sequence) {
        self.backlog.on_executed(upto);
        self.backlog.roll(self.now, self.half_view_timeout_us());
    }

    /// Returns half the initial view timeout. The current timeout is not used, because it grows
    /// when the cluster is slow, which must not admit more requests.
    pub(crate) fn half_view_timeout_us(&self) -> u64 {
        (self.config.tunables.timeout_base_us / 2).max(1)
    }
}
