//! Tests queries that wait for a future block.

#[path = "../../src/execution/scheduled_queries.rs"]
#[allow(dead_code, reason = "the node reads the rest")]
mod scheduled_queries;

use outvote_ledger::Reading;
use outvote_types::{Instant, Sequence};
use scheduled_queries::{ScheduledQueries, ScheduledQuery};

/// Whom an answer goes to is not looked at.
type LookupCallback = ();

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
            to: (),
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
