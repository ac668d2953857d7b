//! Tests that a pool's timers follow the round trip and the size of its requests.

use crate::pools::connected;
use crate::support::{Cluster, at, key, operation, request, submitted, verify};
use outvote_session::{Output, Pool};
use outvote_types::{Nonce, PublicKey, ReplicaId, Sequence, ToClient, ToReplica};
use std::ops::Range;
use std::sync::Arc;

/// Returns a pool at this distance, and its session.
fn distant(cluster: &Cluster, round_trip_ms: u64, next: Option<Nonce>) -> (Pool, PublicKey) {
    let mut pool = connected(cluster, verify());
    pool.set_round_trip_ms(round_trip_ms);
    let session = pool.open(at(0), Arc::new(key(1)), next);
    (pool, session)
}

/// Returns the outputs during these milliseconds.
fn during(pool: &mut Pool, milliseconds: Range<u64>) -> Vec<Output> {
    let tick = |now| {
        pool.tick(at(now));
        pool.drain()
    };
    milliseconds.step_by(10).flat_map(tick).collect()
}

fn copies(pool: &mut Pool, milliseconds: Range<u64>) -> usize {
    submitted(&during(pool, milliseconds)).len()
}

// R4
#[test]
fn a_distant_write_is_sent_once_and_still_reaches_all_replicas_if_the_leader_ignores_it() {
    let (mut pool, session) = distant(&Cluster::new(4), 300, Some(Nonce(1)));
    let _ = pool.submit(at(0), &session, vec![operation("hello")]).unwrap();
    assert_eq!(copies(&mut pool, 0..1_200), 2);
    assert_eq!(copies(&mut pool, 1_200..1_300), 4);
}

// R4
#[test]
fn a_large_request_is_not_repeated_while_it_may_be_on_its_way() {
    let cluster = Cluster::new(4);
    let text = "x".repeat(10_000);
    let large = || vec![operation(&text); 40];
    let (mut pool, session) = distant(&cluster, 0, Some(Nonce(1)));
    let ticket = pool.submit(at(0), &session, large()).unwrap();
    // The leader may hang, so the other replicas do not wait for the slowest transfer.
    assert_eq!(copies(&mut pool, 0..4_000), 2);
    assert_eq!(copies(&mut pool, 4_000..10_100), 4);
    // Five copies of 400 kB take 16 s at 1 Mbit/s. The caller retries at its deadline.
    pool.retry(at(10_100), ticket).unwrap();
    assert_eq!(copies(&mut pool, 10_100..20_000), 0);

    // A closed connection may have lost the request.
    let (mut pool, session) = distant(&cluster, 0, Some(Nonce(1)));
    let _ = pool.submit(at(0), &session, large()).unwrap();
    assert_eq!(copies(&mut pool, 0..100), 2);
    pool.on_link(ReplicaId(3), false);
    assert_eq!(copies(&mut pool, 100..700), 2);
    assert!(copies(&mut pool, 700..800) >= 3);
}

// R4
#[test]
fn a_fast_network_keeps_the_short_timers_for_large_requests() {
    let mut cluster = Cluster::new(4);
    let text = "x".repeat(10_000);
    let (mut pool, session) = distant(&cluster, 0, Some(Nonce(1)));
    let _ = pool.submit(at(0), &session, vec![operation(&text); 40]).unwrap();
    let first = request(&cluster, &key(1), 1, &[&*text; 40]);
    let block = cluster.applied(&[first]);
    [0, 1]
        .into_iter()
        .for_each(|from| pool.on_message(at(20), ReplicaId(from), cluster.results(from, &block)));
    let _ = pool.drain();
    let _ = pool.submit(at(20), &session, vec![operation(&text); 40]).unwrap();
    assert_eq!(copies(&mut pool, 20..700), 2);
    assert_eq!(copies(&mut pool, 700..800), 4);
}

// R7
#[test]
fn a_query_whose_responses_may_be_arriving_is_repeated_ever_more_rarely() {
    let (mut pool, _) = distant(&Cluster::new(4), 0, Some(Nonce(1)));
    let _ = pool.query(at(0), b"a long page".to_vec(), Sequence(0));
    let is_query = |output: &&Output| matches!(output, Output::Send { message: ToReplica::Query { .. }, .. });
    // It is sent at 0, 0.6, 1.2 and 2.4 s.
    assert_eq!(during(&mut pool, 0..4_000).iter().filter(is_query).count(), 4 * 4);
}

#[test]
fn a_session_waits_for_an_absent_replica_only_if_that_could_change_its_nonce() {
    for (reported, expected) in
        [([7, 7, 7], Some(7)), ([7, 1, 7], Some(7)), ([7, 1, 6], None), ([99, 7, 7], None)]
    {
        let (mut pool, session) = distant(&Cluster::new(4), 30, None);
        for (from, next) in (0..).zip(reported) {
            let response = ToClient::Session { session, next: Nonce(next), sequence: Sequence(9) };
            pool.on_message(at(30), ReplicaId(from), response);
        }
        assert_eq!(pool.next_nonce(&session), expected.map(Nonce), "{reported:?}");
    }
}
