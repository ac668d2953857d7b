//! Tests the fair queues, caches and rate limits that stop one client from starving the others.

#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

use outvote_util::bounds::{Budget, DutyCycle, FairQueue, RecentMap, TokenBucket, largest_above};
use std::time::{Duration, Instant};

const GREEDY: u8 = 1;

fn drain(queue: &mut FairQueue<u8, i32>) -> Vec<(u8, i32)> {
    std::iter::from_fn(|| queue.pop()).collect()
}

// B3: a connection with 64 queries must not have them all answered before another connection's next
// query.
#[test]
fn a_busy_client_does_not_delay_others_in_a_fair_queue() {
    let mut queue = FairQueue::default();
    (0..64).for_each(|query| queue.push(GREEDY, query));
    queue.push(2, 100);
    queue.push(3, 200);
    queue.push(3, 201);
    assert_eq!(queue.owners(), 3);
    let turns: Vec<(u8, i32)> = (0..6).map_while(|_| queue.pop()).collect();
    assert_eq!(turns, [(1, 0), (2, 100), (3, 200), (1, 1), (3, 201), (1, 2)], "each in its own order");
    queue.push(2, 101);
    queue.forget(GREEDY);
    assert_eq!(drain(&mut queue), [(2, 101)], "what waited for somebody who is gone");
    // A sender that pushes again is queued only once.
    queue.push(2, 102);
    assert_eq!((queue.owners(), queue.pop()), (1, Some((2, 102))));
}

#[test]
fn a_paused_sender_gets_no_turn_and_loses_no_items() {
    let mut queue = FairQueue::default();
    queue.push(GREEDY, 1);
    queue.hold(GREEDY);
    queue.push(GREEDY, 2);
    queue.push(2, 100);
    assert_eq!(drain(&mut queue), [(2, 100)]);
    assert!(queue.is_empty() && queue.has(GREEDY));
    queue.resume(GREEDY);
    queue.resume(GREEDY);
    assert_eq!(drain(&mut queue), [(GREEDY, 1), (GREEDY, 2)]);
    queue.hold(GREEDY);
    queue.push(GREEDY, 3);
    queue.forget(GREEDY);
    queue.push(GREEDY, 4);
    assert!(queue.pop().is_none(), "what is dropped ends no hold");
}

#[test]
fn an_item_that_is_put_back_keeps_its_position() {
    let mut queue = FairQueue::default();
    (1..=3).for_each(|number| queue.push(GREEDY, number));
    let first = queue.pop().unwrap().1;
    let second = queue.pop().unwrap().1;
    for begun in [second, first] {
        queue.put_back(GREEDY, begun, |other| *other < begun);
    }
    assert_eq!(drain(&mut queue), [(GREEDY, 1), (GREEDY, 2), (GREEDY, 3)]);
}

// B1
#[test]
fn a_budget_is_never_exceeded_and_is_fully_returned() {
    let budget = Budget::new(10);
    let mut share = budget.clone().take(6).unwrap();
    assert!(budget.take(5).is_none() && !share.grow(5) && !share.grow(usize::MAX));
    assert!(share.grow(4) && budget.take(0).is_some());
    assert_eq!(budget.free(), 0);
    drop(share);
    assert_eq!(budget.free(), 10);
}

// B1
#[test]
fn renewed_entries_are_kept_and_the_others_are_evicted() {
    let mut recent = RecentMap::new(100);
    (0..100).for_each(|key| recent.insert(key, key));
    for generation in 1..=3 {
        let first = generation * 100;
        (first..first + 100).for_each(|key| recent.insert(key, key));
        assert_eq!(recent.renew(&0), Some(&0), "after {generation} generations");
    }
    assert_eq!([1, 399].map(|key| recent.get(&key).copied()), [None, Some(399)]);
    recent.insert(0, 7);
    assert_eq!(recent.renew(&0), Some(&7), "the latest counts");
    // One of the young ones, and one of the old.
    for key in [0, 350] {
        assert!(recent.get(&key).is_some());
        recent.remove(&key);
        assert_eq!(recent.renew(&key), None);
    }
}

// B1, B3
#[test]
fn the_largest_holder_is_evicted_unless_the_newcomer_would_hold_as_much() {
    let sizes = [(3, 'a'), (5, 'b'), (4, 'c')];
    assert_eq!([4, 5].map(|above| largest_above(sizes, above)), [Some('b'), None]);
}

// P8, B3
#[test]
fn a_burst_is_not_delayed_and_the_wait_on_a_shared_bucket_is_bounded() {
    let now = Instant::now();
    let burst = Duration::from_millis(250);
    let mut bucket = TokenBucket::new(100, burst, now);
    assert_eq!(bucket.charge(now, 25), None);
    assert_eq!(bucket.charge(now, 5_000), Some(Duration::from_secs(50)));
    let mut shared = TokenBucket::new(100, burst, now);
    let longest = Duration::from_secs(10);
    assert!((0..1_000).all(|_| shared.charge_shared(now, 100, longest) <= Some(longest)));
    assert_eq!(shared.charge_shared(now, 1, longest), Some(longest));
    assert_eq!(shared.charge_shared(now, 0, longest), None, "whoever brings nothing waits for nobody");
}

// B3
#[test]
fn background_work_gets_a_quarter_of_the_time() {
    let mut cycle = DutyCycle::new(Duration::from_millis(1), 3);
    let worked = [400, 400, 400].map(|us| cycle.worked(Duration::from_micros(us)));
    assert_eq!(worked, [None, None, Some(Duration::from_micros(3_600))]);
    assert_eq!(cycle.worked(Duration::from_micros(999)), None, "counted anew");
}
