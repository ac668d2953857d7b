//! Tests concurrent reads: which work they may share, and which they must not.

use crate::latest::{lock, stated};
use crate::pools::{answered, connected, says};
use crate::support::{Cluster, answer, at, distrusted, verify};
use outvote_crypto::sign_body;
use outvote_session::{Output, Pool, QueryId};
use outvote_types::client::{SHARES_SIGNATURE, ToClient, ToReplica};
use outvote_types::reply::QueryResponses;
use outvote_types::{BoundedVec, ReplicaId, Sequence};
use std::collections::BTreeMap;

const QUERY: &[u8] = b"how many?";

fn ten_reads(pool: &mut Pool, ms: u64) -> Vec<QueryId> {
    (0..10).map(|_| pool.read(at(ms), QUERY.to_vec()).unwrap()).collect()
}

/// The same answer to all of these in the name of `named`, under one signature of `signer`.
fn say(cluster: &Cluster, signer: u16, named: u16, ids: &[QueryId], text: &str) -> ToClient {
    let ToClient::Answer { outcome, answer, .. } = says(cluster, named, ids[0], 8, text) else { panic!() };
    let each = BoundedVec::new(ids.iter().map(|id| (id.0 | SHARES_SIGNATURE, outcome.body)).collect());
    let body = QueryResponses { each: each.unwrap(), replica: ReplicaId(signer) };
    let outcomes = sign_body(&cluster.replicas[usize::from(signer)], cluster.keyring.replica_domain(), body);
    ToClient::Answers { outcomes, answers: BoundedVec::new(vec![answer; ids.len()]).unwrap() }
}

fn hear(pool: &mut Pool, from: u16, message: ToClient) -> Vec<Output> {
    pool.on_message(at(1), ReplicaId(from), message);
    pool.drain()
}

/// The number of queries that each replica gets.
fn asked(outputs: &[Output]) -> Vec<(u16, usize)> {
    let mut counts = BTreeMap::new();
    for output in outputs {
        if let Output::Send { to, message: ToReplica::Query { .. } } = output {
            *counts.entry(to.0).or_default() += 1;
        }
    }
    counts.into_iter().collect()
}

// R12
#[test]
fn two_replicas_settle_many_reads_and_the_others_are_asked_if_one_lies() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let ids = ten_reads(&mut pool, 0);
    assert_eq!(asked(&pool.drain()), [(1, 10), (2, 10)]);
    assert_eq!(hear(&mut pool, 1, say(&cluster, 1, 1, &ids, "42")), []);
    assert_eq!(answered(&hear(&mut pool, 2, say(&cluster, 2, 2, &ids[..4], "42"))).len(), 4);
    let outputs = hear(&mut pool, 2, say(&cluster, 2, 2, &ids[4..], "a lie"));
    assert_eq!((asked(&outputs), answered(&outputs)), (vec![(0, 6), (3, 6)], vec![]));
    let settled = answered(&hear(&mut pool, 3, say(&cluster, 3, 3, &ids[..9], "42")));
    assert_eq!(settled.len(), 5);
    for settled in settled.into_iter().map(Option::unwrap) {
        assert_eq!((&settled.answer, settled.sequence, settled.signed()), (&answer("42"), Sequence(8), None));
    }
    // A replica that knows no shared signatures.
    let alone = says(&cluster, 0, QueryId(ids[9].0 | SHARES_SIGNATURE), 8, "42");
    assert_eq!(answered(&hear(&mut pool, 0, alone)).len(), 1);
}

// R12
#[test]
fn after_a_late_response_all_replicas_are_asked_for_a_while() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let first = ten_reads(&mut pool, 0);
    let _ = pool.drain();
    pool.tick(at(50));
    assert_eq!(asked(&pool.drain()), [(0, 10), (3, 10)]);
    let ids = ten_reads(&mut pool, 51);
    assert_eq!(asked(&pool.drain()).len(), 4);
    for from in [0, 1] {
        pool.on_message(at(151), ReplicaId(from), say(&cluster, from, from, &ids, "42"));
    }
    // Ends the first ten, which would be repeated.
    for from in [0, 1] {
        pool.on_message(at(151), ReplicaId(from), say(&cluster, from, from, &first, "42"));
    }
    ten_reads(&mut pool, 1050);
    assert_eq!(asked(&pool.drain()).len(), 2);
    assert_eq!(pool.wake_at(), Some(at(1250)), "twice what it took to ask all");
}

// R12
#[test]
fn a_shared_signature_covers_only_its_signers_own_responses_to_reads() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let read = [pool.read(at(0), QUERY.to_vec()).unwrap()];
    let query = pool.query(at(0), QUERY.to_vec(), Sequence(0)).unwrap();
    assert_eq!(asked(&pool.drain()), [0, 1, 2, 3].map(|to| (to, 2)), "few are asked of all");
    hear(&mut pool, 3, say(&cluster, 3, 3, &[read[0], query], "a lie"));
    let ToClient::Answers { outcomes: truth, .. } = say(&cluster, 0, 0, &read, "42") else { panic!() };
    let lie = say(&cluster, 0, 0, &read, "a lie");
    let ToClient::Answers { outcomes: mut forged, answers } = lie.clone() else { panic!() };
    forged.signature = truth.signature;
    for (from, message) in [
        (0, ToClient::Answers { outcomes: forged, answers: answers.clone() }),
        (0, ToClient::Answers { outcomes: truth, answers }),
        (1, say(&cluster, 1, 0, &read, "a lie")),
        (1, lie),
    ] {
        let outputs = hear(&mut pool, from, message);
        assert_eq!((answered(&outputs), distrusted(&outputs)), (vec![], vec![from]));
    }
    // It would be handed on with a signature that holds for nobody.
    assert_eq!(hear(&mut pool, 0, says(&cluster, 0, query, 8, "a lie")), []);
}

// R10: a client learns of block 8 after the first locks were requested, and before the late read.
// Faults: F-K16
#[test]
fn latest_queries_share_only_locks_that_were_requested_after_they_started() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let early = pool.query_latest(at(0), QUERY.to_vec()).unwrap();
    let last = pool.read_latest(at(0), QUERY.to_vec()).unwrap();
    let is_for_lock = |sent: &Output| matches!(sent, Output::Send { message: ToReplica::Inspect { id, .. }, .. } if *id == last.0);
    assert_eq!(pool.drain().iter().map(is_for_lock).collect::<Vec<_>>(), [true; 4]);
    let late = pool.read_latest(at(1), QUERY.to_vec()).unwrap();
    let mut queries_after = |id: QueryId, locked: u64| -> Vec<(u64, u64)> {
        let outputs = (0..3).flat_map(|from| hear(&mut pool, from, stated(&cluster, id, lock(from, locked))));
        let to_one = |sent| match sent {
            Output::Send { to: ReplicaId(0), message: ToReplica::Query { id, min_sequence, .. } } => {
                Some((id, min_sequence.0))
            }
            _ => None,
        };
        outputs.filter_map(to_one).collect()
    };
    assert_eq!(queries_after(last, 7), [(early.0, 7), (last.0 | SHARES_SIGNATURE, 7)]);
    assert_eq!(queries_after(late, 8), [(late.0 | SHARES_SIGNATURE, 8)]);
}

// B3
#[test]
fn an_unsolicited_statement_is_ignored() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let id = pool.read_latest(at(0), QUERY.to_vec()).unwrap();
    let _ = pool.drain();
    let far = lock(3, u64::MAX);
    for (from, id, statement) in
        [(0, id, lock(0, 8)), (1, id, lock(1, 8)), (3, QueryId(u64::MAX), far.clone())]
    {
        assert_eq!(hear(&mut pool, from, stated(&cluster, id, statement)), []);
    }
    assert_eq!(asked(&hear(&mut pool, 3, stated(&cluster, id, far))).len(), 4);
    for from in [0, 1] {
        assert_eq!(hear(&mut pool, from, say(&cluster, from, from, &[id], "42")), []);
    }
    assert_eq!(hear(&mut pool, 3, stated(&cluster, id, lock(3, 8))), [], "it was asked once");
    assert_eq!(answered(&hear(&mut pool, 2, stated(&cluster, id, lock(2, 8)))).len(), 1);
}
