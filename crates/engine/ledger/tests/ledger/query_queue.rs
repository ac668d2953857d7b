//! Tests the scheduling of unordered queries between the execution of blocks.

use outvote_ledger::steps::QueryQueue;
use outvote_types::{Instant, PublicKey, Sequence};
use std::rc::Rc;

/// Everything is asked now.
const BEGUN: Instant = Instant(1_000_000);
const MS: u64 = 1_000;
const NOW: Sequence = Sequence(7);

type Queries = QueryQueue<()>;

fn ask(queries: &mut Queries, at: Sequence, text: &str) {
    queries.add(BEGUN, None, at, text.into(), ());
}

/// The next query, if it is its turn.
fn next(queries: &mut Queries, executed: Sequence, now: Instant) -> Option<String> {
    queries.take(now, executed).map(|(text, _)| String::from_utf8(text).unwrap())
}

// B3
// Faults: F-K09, F-X13
#[test]
fn many_queries_do_not_delay_a_block_for_long() {
    let mut queries = Queries::default();
    let begun = BEGUN;
    (0..100).for_each(|_| ask(&mut queries, NOW, "dear"));
    assert!(next(&mut queries, NOW, begun).is_some());
    let done = begun.plus(5 * MS);
    queries.answered(done, 5 * MS, true);
    assert_eq!(next(&mut queries, NOW, done.plus(14 * MS)), None, "blocks have their time");
    let turn = queries.next_turn(NOW).unwrap();
    assert_eq!(turn, done.plus(15 * MS));
    assert!(next(&mut queries, NOW, turn).is_some());
    // Where no block is executed, nobody needs the time.
    queries.answered(turn.plus(5 * MS), 5 * MS, false);
    assert!(next(&mut queries, NOW, turn.plus(5 * MS)).is_some());
}

// B3: a session lookup also reads the state, and thousands of clients request one at once.
// Faults: F-X13
#[test]
fn session_lookups_run_after_blocks_and_before_expensive_queries() {
    let mut queries = Queries::default();
    let begun = BEGUN;
    let key = |number| PublicKey([number; 32]);
    ask(&mut queries, NOW, "dear");
    (1..4).for_each(|number| queries.add_session(begun, key(number), ()));
    assert!(queries.take_session(begun).is_some_and(|(first, _)| first == key(1)));
    let done = begun.plus(5 * MS);
    queries.answered(done, 5 * MS, true);
    assert!(queries.take_session(done).is_none(), "blocks have their time");
    let turn = queries.next_turn(NOW).unwrap();
    assert_eq!(turn, done.plus(15 * MS));
    assert!(queries.take_session(turn).is_some_and(|(second, _)| second == key(2)));
    // A lookup that waits too long is dropped.
    queries.expire(begun.plus(60_000 * MS));
    assert!(queries.take_session(turn).is_none() && queries.next_expiry().is_none());
}

// R7
#[test]
fn queries_run_in_order_and_not_before_their_required_block() {
    let mut queries = Queries::default();
    let now = BEGUN;
    ask(&mut queries, NOW.next(), "later");
    ask(&mut queries, NOW, "first");
    ask(&mut queries, NOW, "second");
    let answered = [NOW, NOW, NOW, NOW.next()].map(|executed| next(&mut queries, executed, now));
    assert_eq!(answered, [Some("first".into()), Some("second".into()), None, Some("later".into())]);
    assert_eq!((queries.next_turn(NOW.next()), queries.next_expiry()), (None, None));
}

// B3: a connection with 64 queries must not have them all answered before another connection's next
// query.
#[test]
fn a_client_with_many_queries_does_not_delay_other_clients() {
    let mut queries = Queries::default();
    let now = BEGUN;
    let mut ask = |requester, at, text: &str| queries.add(now, Some(requester), at, text.into(), ());
    (0..64).for_each(|_| ask(1, NOW, "greedy"));
    // Blocks are executed meanwhile.
    ask(2, NOW.next(), "other");
    ask(2, NOW.next(), "other's second");
    let mut answered = |count: usize| -> Vec<String> {
        (0..count).map_while(|_| next(&mut queries, NOW.next(), now)).collect()
    };
    assert_eq!(answered(4), ["greedy", "other", "greedy", "other's second"]);
    assert_eq!(answered(100).len(), 62);
}

// B1: each caller holds resources that are freed when its query is dropped.
#[test]
fn queries_are_dropped_if_the_queue_is_full_or_they_wait_too_long() {
    let mut queries = QueryQueue::default();
    let requester = Rc::new(());
    (0..5_000).for_each(|_| queries.add(BEGUN, None, NOW, vec![0; 100], Rc::clone(&requester)));
    let waiting = Rc::strong_count(&requester) - 1;
    assert!((1..5_000).contains(&waiting), "{waiting}");
    queries.expire(queries.next_expiry().unwrap());
    assert_eq!((Rc::strong_count(&requester), queries.next_expiry()), (1, None));
}

// B3: any client can ask for a state that will never exist.
// Faults: F-X13
#[test]
fn queries_that_wait_for_a_later_state_do_not_block_answerable_ones() {
    let mut queries = Queries::default();
    (0..5_000).for_each(|_| ask(&mut queries, Sequence(u64::MAX), "never"));
    ask(&mut queries, NOW, "now");
    assert_eq!(next(&mut queries, NOW, BEGUN), Some("now".into()));
}
