//! Tests the dispatcher's record of recent requests, and its rate limit on repeated ones.

// No part of the crate's face, and they know next to nothing of the rest of it.
#[path = "../../src/process/activity.rs"]
#[allow(dead_code, reason = "whoever executes blocks says so")]
pub(crate) mod activity;
#[path = "../../src/serving/clients/fresh_nonces.rs"]
mod fresh_nonces;
#[path = "../../src/serving/clients/inline_verify.rs"]
mod inline_verify;
#[path = "../../src/serving/clients/new_block_signal.rs"]
mod new_block_signal;
#[path = "../../src/serving/clients/pending_replies.rs"]
mod pending_replies;
#[path = "../../src/serving/clients/query_budget.rs"]
mod query_budget;
#[path = "../../src/serving/clients/queue_latency.rs"]
mod queue_latency;
#[path = "../../src/serving/clients/recent_requests.rs"]
mod recent_requests;
#[path = "../../src/serving/clients/repeat_limit.rs"]
#[allow(dead_code, reason = "answers are looked up for real connections")]
mod repeat_limit;
#[path = "../../src/serving/clients/throttle.rs"]
#[allow(dead_code, reason = "the thread of lookups rests by itself")]
mod throttle;

use fresh_nonces::FreshNonces;
use inline_verify::InlineVerify;
use new_block_signal::NewBlockSignal;
use outvote_types::limits::MAX_QUERY_BYTES;
use outvote_types::{Answer, Digest, Nonce, PublicKey, ReplicaId, Reply, ResultKind, ResultLeaf, Sequence};
use pending_replies::PendingReplies;
use query_budget::QueryBudget;
use queue_latency::{QueueLatency, TimedRequests};
use recent_requests::RecentRequests;
use repeat_limit::{RepeatLimit, Repeated, Repeats};
use std::future::{pending, ready};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};
use tokio::sync::mpsc::unbounded_channel;

/// As the constant of the file says.
const PER_GENERATION: usize = 65_536;

fn request(number: usize) -> Digest {
    Digest::of(&number.to_le_bytes())
}

/// Says that this came of these requests.
fn note(done: &RecentRequests, kind: ResultKind, answer: &Answer, numbers: impl IntoIterator<Item = usize>) {
    let leaf = |number| ResultLeaf { request: request(number), index: 0, kind, answer: Digest::ZERO };
    let leaves: Vec<ResultLeaf> = numbers.into_iter().map(leaf).collect();
    done.note(leaves.iter().map(|leaf| (leaf, answer)));
}

// E4
// Faults: F-K04
#[test]
fn executed_requests_are_remembered_for_a_generation_and_deferred_ones_are_not() {
    let (done, no) = (RecentRequests::default(), Answer::refused("no", "the application says so"));
    let kinds = [ResultKind::Applied, ResultKind::Held, ResultKind::TooFar, ResultKind::Duplicate];
    kinds.into_iter().zip(0..).for_each(|(kind, number)| note(&done, kind, &no, [number]));
    // A client that repeats what the application refused has missed the answer, and gets it.
    note(&done, ResultKind::Refused, &no, [4]);
    note(&done, ResultKind::Refused, &Answer::too_many_new_sessions(), [5]);
    let known = |number: usize| done.has(&request(number));
    assert_eq!([0, 1, 2, 3, 4, 5].map(known), [true, false, false, true, true, false]);
    let many = |from: usize| note(&done, ResultKind::Applied, &no, from..from + PER_GENERATION);
    many(10);
    assert!(known(0), "the generation before is kept");
    many(10 + PER_GENERATION);
    assert!(!known(3) && known(10 + 2 * PER_GENERATION - 1), "and no more than that");
}

// P9: otherwise clients that repeat a request for longer than a generation would look like users
// with waiting requests.
// Faults: F-K11
#[test]
fn a_constantly_repeated_request_stays_known_as_executed() {
    let (done, no) = (RecentRequests::default(), Answer::refused("no", "the application says so"));
    note(&done, ResultKind::Applied, &no, [0]);
    for generation in 1..=3 {
        let first = generation * PER_GENERATION;
        note(&done, ResultKind::Applied, &no, first..first + PER_GENERATION);
        assert!(done.has(&request(0)), "after {generation} generations");
    }
}

/// A replica's word that this came of a block.
fn word(sequence: u64, result_root: Digest) -> Reply {
    Reply { sequence: Sequence(sequence), id: Digest::ZERO, result_root, replica: ReplicaId(0) }
}

// R1, E10: this many blocks can be executed before the core and the task that notifies clients get
// to run.
#[test]
fn results_wait_for_their_reply_while_hundreds_of_blocks_are_executed() {
    let replies = PendingReplies::default();
    let put = |at, bytes| replies.put(word(at, Digest::ZERO), bytes, bytes);
    let take = |at| replies.take(&word(at, Digest::ZERO));
    (1..=300).for_each(|at| put(at, 100_000));
    assert_eq!([take(1), take(2), take(299)], [Some(100_000); 3]);
    assert_eq!([take(298), take(298)], [Some(100_000), None], "each has a reply of its own");
    // B1: the task that notifies clients may be far behind.
    (301..=400).for_each(|at| put(at, 1 << 20));
    put(400, 2 << 20);
    assert_eq!([take(337), take(338), take(400)], [None, Some(1 << 20), Some(2 << 20)]);
    (500..=501).for_each(|at| put(at, 1 << 30));
    assert_eq!([take(500), take(501)], [None, Some(1 << 30)], "the latest always has room");
    (1_001..=3_000).for_each(|at| put(at, 0));
    assert_eq!([take(1_976), take(1_977)], [None, Some(0)]);
}

// R1, C4: a repaired replica executes blocks again, while its reply for the wrong results may still
// be queued.
#[test]
fn a_reply_from_before_a_repair_is_not_paired_with_later_results() {
    let (replies, [wrong, right]) = (PendingReplies::default(), [1, 2].map(request));
    for result in [wrong, right] {
        replies.put(word(7, result), 100, result);
    }
    assert_eq!(replies.take(&word(7, wrong)), None);
    assert_eq!(replies.take(&word(7, right)), Some(right));
}

// B3: the task that writes to clients may share a thread with the task that produces their results.
#[tokio::test]
async fn a_task_with_many_results_to_send_yields_to_others() {
    const JOBS: usize = 100;
    let (sender, jobs) = unbounded_channel();
    (0..JOBS).for_each(|job| sender.send(job).unwrap());
    drop(sender);
    let done = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&done);
    let telling = tokio::spawn(throttle::run_throttled(jobs, move |job| {
        thread::sleep(Duration::from_millis(1));
        assert_eq!(counted.fetch_add(1, Ordering::Relaxed), job, "in their order");
    }));
    tokio::task::yield_now().await;
    let first = done.load(Ordering::Relaxed);
    assert!((1..JOBS).contains(&first), "{first} jobs in one go");
    telling.await.unwrap();
    assert_eq!(done.load(Ordering::Relaxed), JOBS);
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

// E2, V2: a request executed before a restart is looked up, even if its session has sent a new one
// since. Otherwise it would be relayed to a leader that remembers it, and that leader would be
// blamed.
// Faults: F-K04, F-K07
#[test]
fn a_new_request_does_not_make_an_earlier_one_look_new() {
    let (mut fresh, session, other) = (FreshNonces::default(), PublicKey([1; 32]), PublicKey([2; 32]));
    fresh.add(session, Nonce(65));
    let known = |fresh: &FreshNonces| [64, 65, 66].map(|nonce| fresh.has(&session, Nonce(nonce)));
    assert_eq!(known(&fresh), [false, true, true]);
    assert!(!fresh.has(&other, Nonce(65)));
    // Requests may come out of order.
    fresh.add(session, Nonce(64));
    fresh.add(session, Nonce(70));
    assert_eq!(known(&fresh), [true, true, true]);
}

// Signatures that arrive more often go to the workers, which verify them in batches.
#[test]
fn a_single_signature_per_millisecond_is_verified_inline() {
    let (inline, now) = (InlineVerify::default(), Instant::now());
    let at = |us| now + Duration::from_micros(us);
    let may = [0, 999, 1_000, 1_500, 2_000].map(|us| inline.needs_no_worker(at(us), 1, 1));
    assert_eq!(may, [true, false, true, false, true]);
    let may = [(1, 2), (2, 1), (2, 2)].map(|(requests, signatures)| {
        // A multi-operation request whose author signed as well, one new request among others, and
        // two of them.
        inline.needs_no_worker(at(9_000), requests, signatures)
    });
    assert_eq!(may, [false; 3]);
}

// P8: they have nothing left to verify, so they delay no other request.
// Faults: F-K04, F-K11
#[test]
fn repeated_requests_bypass_the_signature_queue() {
    let (inline, now) = (InlineVerify::default(), Instant::now());
    assert!((1..=256).all(|requests| inline.needs_no_worker(now, requests, 0)));
    assert!(inline.needs_no_worker(now, 1, 1), "and take no lone one's place");
}

// P5: clients are told about congestion when even the quickest request waited long. A request that
// needs no verification does not wait at all.
// Faults: F-X08
#[test]
fn requests_that_bypass_the_queue_do_not_hide_its_length() {
    let (latency, now) = (Arc::new(QueueLatency::default()), Instant::now());
    let pass = |since, is_in_line| drop(TimedRequests::begin("room", since, is_in_line, &latency));
    let long_ago = now.checked_sub(Duration::from_millis(200)).unwrap();
    // However long this test itself is held up, it has not begun yet.
    let to_come = now + Duration::from_secs(3_600);
    assert!(!latency.was_high(), "nobody came");
    pass(long_ago, true);
    pass(to_come, false);
    assert!(latency.was_high());
    assert!(!latency.was_high(), "what was told once is of then");
    pass(long_ago, true);
    pass(to_come, true);
    assert!(!latency.was_high(), "one of them came through quickly");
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
    assert_eq!(idler.charge(now, executed(20_000)), None, "a crowd that connects anew asks at once");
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
    assert!(matches!(earned, Some((0, None))), "whoever has earned them needs no place");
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

// B1: hashing a large state can leave queries unprocessed for minutes, and a thousand connections
// may have 64 queries each.
// Faults: F-X13
#[test]
fn unprocessed_queries_use_bounded_memory() {
    let room = QueryBudget::default();
    let held: Vec<_> = (0..65_536).map_while(|_| room.take(MAX_QUERY_BYTES)).collect();
    assert!((1_024..4_096).contains(&held.len()), "{}", held.len());
    // Session lookups have another queue, which also keeps the lookups of clients that have
    // disconnected.
    let mut sessions: Vec<_> = (0..1_000_000).map_while(|_| room.take_session()).collect();
    assert!((65_536..500_000).contains(&sessions.len()), "{}", sessions.len());
    drop(held);
    sessions.pop();
    assert!(room.take(MAX_QUERY_BYTES).is_some(), "those that were answered leave theirs");
    assert!(room.take_session().is_some());
}
