//! Tests of `client_queue`, `new_block_signal` and `repeat_limit`. Those files cannot contain their
//! own tests, because `testing/schedules` also compiles them with simulated threads.

use super::ConnectionId;
use super::client_queue::{ClientQueue, largest_queue, queue};
use super::new_block_signal::NewBlockSignal;
use super::repeat_limit::{RepeatLimit, Repeated, Repeats};
use std::collections::BTreeMap;
use std::future::{pending, ready};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::{Duration, Instant};

// B1, B3: three clients that read nothing could keep the shared budget almost full, so that the
// next recipient of any message would be evicted.
// Faults: F-K12
#[test]
fn the_client_with_most_unread_data_is_evicted_instead_of_the_latest_recipient() {
    let (all, mut clients, mut ends) = (Arc::new(AtomicUsize::new(0)), BTreeMap::new(), Vec::new());
    for id in 0..100 {
        let (outgoing, drain, given_up) = queue();
        clients.insert(id, outgoing);
        ends.push((drain, given_up));
    }
    let tell = |clients: &BTreeMap<ConnectionId, ClientQueue>, id: ConnectionId, mib: usize| {
        (0..mib).all(|_| clients[&id].push(vec![0; 1 << 20], &all))
    };
    assert!([1, 2, 3].into_iter().all(|deaf| tell(&clients, deaf, 20 + usize::from(deaf == 2))));
    assert_eq!(largest_queue(&clients, &all), None, "there is room for all of it");
    assert!(tell(&clients, 7, 4));
    assert_eq!(largest_queue(&clients, &all), Some(2));
    clients.remove(&2);
    assert_eq!(largest_queue(&clients, &all), None, "what was for that one is about to be dropped");
    assert!(!tell(&clients, 3, 4), "nobody alone may leave so much");
}

// B1, B3: the task that streams blocks to subscribers may be slower than consensus, and also has
// queries to answer.
// Faults: F-K12
#[test]
fn a_thousand_new_blocks_cause_one_notification_until_it_is_consumed() {
    let new_blocks = NewBlockSignal::default();
    let told = || (0..1_000).filter(|_| new_blocks.clone().needs_notification()).count();
    assert_eq!(told(), 1);
    new_blocks.heard();
    assert_eq!(told(), 1, "those after it may not have been looked for");
}

fn waiting(others: usize) -> Repeated {
    Repeated { executed: 0, others }
}

// P9: clients that only repeat requests share one queue. A connection that brought new work may
// repeat that work freely.
// Faults: F-K04, F-K11
#[test]
fn repeats_are_free_with_earned_credit_and_all_others_share_one_queue() {
    let now = Instant::now();
    let line = RepeatLimit::new(now);
    let (worker, idlers) = (Repeats::new(&line), [Repeats::new(&line), Repeats::new(&line)]);
    worker.resend_credit().add(500);
    assert_eq!(
        idlers[0].charge(now, waiting(20_000)),
        None,
        "what a quiet second leaves may be repeated at once"
    );
    let waits: Vec<Duration> =
        idlers.iter().map(|idler| idler.charge(now, waiting(10_000)).unwrap()).collect();
    assert_eq!(waits, [Duration::from_millis(500), Duration::from_secs(1)], "the second behind the first");
    assert_eq!(worker.charge(now, waiting(500)), None);
    assert_eq!(
        worker.charge(now, waiting(100)),
        Some(Duration::from_millis(1_005)),
        "beyond it in the line, as others"
    );
}

// P9: honest users repeat pending requests. Repeats of executed requests are useless, and have
// their own slower queue.
// Faults: F-K04
#[test]
fn repeats_of_executed_requests_are_slower_and_do_not_delay_pending_ones() {
    let now = Instant::now();
    let line = RepeatLimit::new(now);
    let idler = Repeats::new(&line);
    let executed = |executed| Repeated { executed, others: 0 };
    idler.resend_credit().add(100);
    assert_eq!(idler.charge(now, executed(100)), None, "what was earned is free, executed or not");
    assert_eq!(idler.charge(now, executed(20_000)), None, "reconnecting clients may ask at once");
    assert_eq!(idler.charge(now, executed(4_000)), Some(Duration::from_secs(1)));
    assert_eq!(idler.charge(now, waiting(20_000)), None, "another line");
    idler.resend_credit().add(4_000);
    // Earned credit pays for pending requests first.
    let both = Repeated { executed: 1_000, others: 4_000 };
    assert_eq!(idler.charge(now, both), Some(Duration::from_millis(1_250)));
}

// B3: a client that ran up a large charge and disconnected does not delay the others forever.
// Faults: F-K04
#[test]
fn the_wait_in_the_repeat_queue_is_bounded() {
    let now = Instant::now();
    let line = RepeatLimit::new(now);
    for _ in 0..1_000 {
        let _ = Repeats::new(&line).charge(now, Repeated { executed: 256, others: 256 });
    }
    let wait = Repeats::new(&line).charge(now, Repeated { executed: 1, others: 1 });
    assert_eq!(wait, Some(Duration::from_secs(10)));
}

// P9, B3: if the core rarely runs, repeated requests would pile up in its queue, with new requests
// behind them.
// Faults: F-K11
#[tokio::test]
async fn few_repeated_requests_are_in_flight_to_the_core_at_once() {
    let line = RepeatLimit::new(Instant::now());
    let (worker, idler) = (Repeats::new(&line), Repeats::new(&line));
    let waits = Some(Duration::from_millis(25));
    let mut places = Vec::new();
    for _ in 0..16 {
        places.push(idler.places(waits, 256, 0, ready(Some(0))).await);
    }
    assert!(places.iter().all(Option::is_some));
    let room = Arc::new(());
    let held = Arc::downgrade(&room);
    let mut next = pin!(idler.places(waits, 256, room, ready(Some(Arc::new(())))));
    let early = tokio::time::timeout(Duration::from_millis(20), next.as_mut()).await;
    assert!(early.is_err(), "the next one waits until the core has dealt with some");
    assert!(held.upgrade().is_none(), "and new requests have its room meanwhile");
    let earned = worker.places(None, 256, 0, pending()).await;
    assert!(matches!(earned, Some((0, None))), "a client with credit needs no slot");
    drop(places.pop());
    assert!(next.await.is_some());
}

// B1: the credit for repeats has a limit.
#[test]
fn earned_credit_is_bounded() {
    let now = Instant::now();
    let line = RepeatLimit::new(now);
    let worker = Repeats::new(&line);
    (0..1_000).for_each(|_| worker.resend_credit().add(256));
    assert_eq!(worker.charge(now, waiting(65_536)), None);
    assert_eq!(
        worker.charge(now, waiting(40_000)),
        Some(Duration::from_secs(1)),
        "the line takes 20,000 at once"
    );
}
