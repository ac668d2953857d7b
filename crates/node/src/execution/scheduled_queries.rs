//! Queries that are answered at a future block (R11). Under load, replicas are at different blocks
//! and keep no earlier states. To get matching responses, a client therefore asks all replicas to
//! answer at the same later block.

use super::LookupCallback;
use outvote_ledger::Reading;
use outvote_types::{Instant, Sequence};

/// The maximum number of waiting queries (B1).
const WAITING_MAX: usize = 1024;
/// Without a block for twice the last interval between blocks, the other replicas are assumed to be
/// at the same block, and the queries stop waiting. That time stays within these bounds, in
/// microseconds. It must follow the interval, because distant replicas commit blocks less often.
const IDLE_RANGE_US: (u64, u64) = (25_000, 250_000);
/// The maximum time that a query waits for its block, in microseconds.
const WAIT_MAX_US: u64 = 500_000;
/// B3: answering these queries delays block execution, so they may use at most `1 / PARTS` of the
/// thread's time.
const PARTS: u64 = 8;
/// The burst allowance of that time budget, which permits 5 ms of queries in a row.
const AHEAD_US: u64 = 5_000 * PARTS;

/// A query for the ledger, and the block at which it is to be answered.
pub struct ScheduledQuery {
    pub(super) requester: Option<u64>,
    pub(super) query: Vec<u8>,
    pub(super) reading: Reading,
    pub(super) min_sequence: Sequence,
    pub(super) at: Sequence,
    pub(super) to: LookupCallback,
}

/// The waiting queries with their arrival times, oldest first.
#[derive(Default)]
pub struct ScheduledQueries {
    waiting: Vec<(Instant, ScheduledQuery)>,
    /// The time at which the last block was executed.
    block_at: Instant,
    /// The time after which no further block is expected.
    idle_at: Instant,
    /// The time until which these queries' time budget is used up.
    used_until: Instant,
}

impl ScheduledQueries {
    pub(super) fn add(&mut self, now: Instant, query: ScheduledQuery) {
        self.waiting.push((now, query));
    }

    pub(super) fn on_block(&mut self, now: Instant) {
        let interval = now.since(std::mem::replace(&mut self.block_at, now));
        // A block after a long pause is no sign that another one will follow.
        let expected = if interval <= IDLE_RANGE_US.1 { 2 * interval } else { 0 };
        self.idle_at = self.idle_at.max(now.plus(expected.clamp(IDLE_RANGE_US.0, IDLE_RANGE_US.1)));
    }

    /// Removes and returns the queries whose block has been executed or that have waited long
    /// enough.
    pub(super) fn take_due(&mut self, now: Instant, executed: Sequence) -> Vec<ScheduledQuery> {
        let are_all_due = now >= self.idle_at || self.waiting.len() > WAITING_MAX;
        let is_due = |(arrived_at, query): &mut (Instant, ScheduledQuery)| {
            are_all_due || query.at <= executed || arrived_at.plus(WAIT_MAX_US) <= now
        };
        self.waiting.extract_if(.., is_due).map(|(_, query)| query).collect()
    }

    /// Returns the time at which the next query becomes due if no block arrives.
    pub(super) fn wake_at(&self) -> Option<Instant> {
        self.waiting.first().map(|(arrived_at, _)| arrived_at.plus(WAIT_MAX_US).min(self.idle_at))
    }

    pub(super) fn has_time(&self, now: Instant) -> bool {
        self.used_until <= now.plus(AHEAD_US)
    }

    pub(super) fn answered(&mut self, started: Instant, now: Instant) {
        self.used_until = self.used_until.max(started).plus(now.since(started).saturating_mul(PARTS));
    }
}
