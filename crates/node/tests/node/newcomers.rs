//! Tests which requests wait while established sessions are active, and for how long (P14).

#[path = "../../src/serving/clients/newcomers.rs"]
mod source;

use outvote_types::{Nonce, PublicKey};
use source::{Demand, NewcomerCredit, Newcomers, Schedule};
use std::time::{Duration, Instant};

const VIEW_TIMEOUT: Duration = Duration::from_millis(500);
/// Requests are late after this time.
const LATE: Duration = Duration::from_millis(100);
const ESTABLISHED: PublicKey = PublicKey([1; 32]);
const NEW: PublicKey = PublicKey([2; 32]);

fn one(session: PublicKey, nonce: u64) -> impl Iterator<Item = (PublicKey, Nonce)> {
    std::iter::once((session, Nonce(nonce)))
}

fn with_established_session(now: Instant) -> Schedule {
    let mut schedule = Schedule::default();
    schedule.note_executed(now, one(ESTABLISHED, 64));
    schedule
}

/// Returns the demand of a request that is not its connection's first.
fn demand(schedule: &mut Schedule, now: Instant, session: PublicKey, nonce: u64) -> Option<Demand> {
    let mut credit = NewcomerCredit::default();
    assert!(schedule.demand(now, &mut credit, std::iter::empty()).is_none());
    schedule.demand(now, &mut credit, one(session, nonce))
}

/// Admits messages with this demand until one has to wait, and returns their number.
fn admit_all(schedule: &mut Schedule, now: Instant, demand: Demand) -> usize {
    (0..10_000).take_while(|_| schedule.try_admit(now, VIEW_TIMEOUT, demand)).count()
}

#[test]
fn only_a_newcomer_with_several_outstanding_requests_waits_and_only_beside_established_sessions() {
    let now = Instant::now();
    assert!(demand(&mut Schedule::default(), now, NEW, 9).is_none());
    let mut schedule = with_established_session(now);
    schedule.note_executed(now, one(NEW, 5).chain(one(NEW, u64::MAX)));
    for (nonce, waits) in [(1, false), (6, false), (7, false), (8, true), (1_000, true)] {
        assert_eq!(demand(&mut schedule, now, NEW, nonce).is_some(), waits, "nonce {nonce}");
    }
    assert!(demand(&mut schedule, now, ESTABLISHED, 128).is_none());
    assert!(demand(&mut schedule, now + Duration::from_secs(2), NEW, 8).is_none());
}

#[test]
fn a_connection_earns_one_newcomer_request_by_connecting_and_one_per_established_request() {
    let now = Instant::now();
    let (mut schedule, mut credit) = (with_established_session(now), NewcomerCredit::default());
    let mut waits = |session, nonce| schedule.demand(now, &mut credit, one(session, nonce)).is_some();
    assert!(!waits(NEW, 10) && waits(NEW, 11));
    assert!(!waits(ESTABLISHED, 64) && waits(NEW, 12), "a replayed request earns nothing");
    assert!(!waits(ESTABLISHED, 65) && !waits(NEW, 13) && waits(NEW, 14));
}

#[test]
fn an_overloaded_cluster_gives_newcomers_one_turn_in_ten_and_never_starves_them() {
    let now = Instant::now();
    let mut schedule = with_established_session(now);
    // A message with one request takes two turns.
    let message = demand(&mut schedule, now, NEW, 3).unwrap();
    assert_eq!(admit_all(&mut schedule, now, message), 64);
    for round in 1..4 {
        assert_eq!(admit_all(&mut schedule, now + LATE * round, message), 8, "nothing was executed");
    }
    let (now, mut admitted) = (now + LATE * 3, 0);
    for nonce in 65..65 + 900 {
        assert!(demand(&mut schedule, now, ESTABLISHED, nonce).is_none());
        admitted += admit_all(&mut schedule, now, message);
    }
    assert_eq!(2 * admitted, 100);
}

#[test]
fn newcomers_get_more_turns_while_the_cluster_keeps_up() {
    let now = Instant::now();
    let mut schedule = with_established_session(now);
    for (nonce, expected) in [(3, 64), (6, 128), (9, 256), (12, 512)] {
        let message = demand(&mut schedule, now, NEW, nonce).unwrap();
        assert_eq!(admit_all(&mut schedule, now, message), expected);
        schedule.note_executed(now, one(NEW, nonce));
    }
}

#[test]
fn late_requests_halve_the_newcomers_turns_and_pause_their_growth() {
    let start = Instant::now();
    let mut schedule = with_established_session(start);
    let lost = demand(&mut schedule, start, PublicKey([3; 32]), 3).unwrap();
    assert!(schedule.try_admit(start, VIEW_TIMEOUT, lost));
    for (nonce, lates, expected) in [(3, 1, 32), (6, 2, 32), (9, 10, 32), (12, 11, 64)] {
        let now = start + LATE * lates;
        let message = demand(&mut schedule, now, NEW, nonce).unwrap();
        assert_eq!(admit_all(&mut schedule, now, message), expected, "nonce {nonce}");
        schedule.note_executed(now, one(NEW, nonce));
    }
}

#[tokio::test]
async fn a_waiting_connection_continues_when_earlier_requests_are_executed() {
    // No turn can end by being late, because the admissions are dated an hour ahead.
    let (newcomers, now) = (Newcomers::default(), Instant::now() + Duration::from_secs(3_600));
    *newcomers.schedule() = with_established_session(now);
    let message = demand(&mut newcomers.schedule(), now, NEW, 3).unwrap();
    admit_all(&mut newcomers.schedule(), now, message);
    let mut waiting = std::pin::pin!(newcomers.wait(VIEW_TIMEOUT, message));
    assert!(tokio::time::timeout(Duration::from_millis(10), &mut waiting).await.is_err());
    newcomers.schedule().note_executed(now, one(NEW, 3));
    waiting.await;
}
