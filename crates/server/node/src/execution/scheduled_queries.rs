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
pub(crate) struct ScheduledQuery {
    pub(super) requester: Option<u64>,
    pub(super) query: Vec<u8>,
    pub(super) reading: Reading,
    pub(super) min_sequence: Sequence,
    pub(super) at: Sequence,
    pub(super) to: LookupCallback,
}

/// The waiting queries with their arrival times, oldest first.
#[derive(Default)]
pub(crate) struct ScheduledQueries {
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

#[cfg(test)]
mod tests {
    use super::{ScheduledQueries, ScheduledQuery};
    use outvote_ledger::Reading;
    use outvote_types::{Instant, Sequence};

    fn ms(milliseconds: u64) -> Instant {
        Instant(milliseconds * 1000)
    }

    /// Starts with one executed block, and schedules a query for each of these blocks.
    fn waiting_for(blocks: impl IntoIterator<Item = u64>) -> ScheduledQueries {
        let mut queries = ScheduledQueries::default();
        queries.on_block(ms(0));
        for at in blocks.into_iter().map(Sequence) {
            let query = ScheduledQuery {
                requester: None,
                query: Vec::new(),
                reading: Reading::Anonymous,
                min_sequence: Sequence(0),
                at,
                to: Box::new(|_, _| ()),
            };
            queries.add(ms(0), query);
        }
        queries
    }

    fn due(queries: &mut ScheduledQueries, now: Instant, executed: u64) -> Vec<u64> {
        queries.take_due(now, Sequence(executed)).iter().map(|query| query.at.0).collect()
    }

    // R11
    #[test]
    fn a_query_is_due_at_its_block_or_when_blocks_stop() {
        let mut queries = waiting_for([3, 2, 9]);
        for (block, expected) in [(1, vec![]), (2, vec![2]), (3, vec![3])] {
            queries.on_block(ms(block * 20));
            assert_eq!(due(&mut queries, ms(block * 20), block), expected);
        }
        assert_eq!(queries.wake_at(), Some(ms(100)));
        assert_eq!(due(&mut queries, ms(100), 3), [9]);
        assert_eq!(queries.wake_at(), None);
    }

    // B1
    #[test]
    fn scheduled_queries_are_bounded_in_time_and_number() {
        let mut queries = waiting_for([1000]);
        queries.on_block(ms(490));
        assert_eq!(queries.wake_at(), Some(ms(500)));
        assert_eq!(due(&mut queries, ms(500), 40), [1000]);
        assert_eq!(due(&mut waiting_for([9; 1024]), ms(1), 1).len(), 0);
        assert_eq!(due(&mut waiting_for([9; 1025]), ms(1), 1).len(), 1025);
    }

    // B3
    #[test]
    fn scheduled_queries_get_an_eighth_of_the_time() {
        let mut queries = ScheduledQueries::default();
        let mut worked = 0;
        for now in 0..8000 {
            if queries.has_time(ms(now)) {
                queries.answered(ms(now), ms(now + 1));
                worked += 1;
            }
        }
        assert!((1000..1010).contains(&worked), "{worked}");
    }

    #[test]
    fn scheduled_queries_wait_longer_if_blocks_are_far_apart() {
        let mut queries = waiting_for([9]);
        queries.on_block(Instant(100_000));
        queries.on_block(Instant(200_000));
        assert!(due(&mut queries, Instant(399_000), 2).is_empty());
        assert_eq!(due(&mut queries, Instant(400_000), 2).len(), 1);
    }
}
