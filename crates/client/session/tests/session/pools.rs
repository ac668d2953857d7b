//! Tests many sessions that share connections, including their queries and receipts.

use crate::support::{Cluster, answer, at, distrusted, key, operation, outcomes, request, result, verify};
use outvote_crypto::{Verifier, sign_body};
use outvote_session::{
    ClientConfig, Outcome, Output, Pool, QueryId, QueryResponse, RequestId, SharedVerify, SubmitError,
};
use outvote_types::client::{Hint, ToClient, ToReplica};
use outvote_types::reply::ResponseStatement;
use outvote_types::{Answer, Digest, Mode, Nonce, PublicKey, ReplicaId, ResultKind, Sequence, View};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

pub(crate) fn connected(cluster: &Cluster, verify: SharedVerify) -> Pool {
    let mut pool = Pool::new(&cluster.committee, verify, ClientConfig::default()).unwrap();
    for replica in 0..4 {
        pool.on_link(ReplicaId(replica), true);
    }
    pool
}

/// Counts how many signatures are judged.
struct Counting(Verifier, Arc<AtomicUsize>);

impl outvote_crypto::Verify for Counting {
    fn verify(&self, checks: &[outvote_crypto::Check]) -> Vec<bool> {
        self.1.fetch_add(checks.len(), Ordering::Relaxed);
        self.0.verify_all(checks)
    }
    fn is_usable_key(&self, key: &PublicKey) -> bool {
        outvote_crypto::Verify::is_usable_key(&self.0, key)
    }
}

#[test]
fn one_signature_per_block_and_replica_serves_all_sessions() {
    let mut cluster = Cluster::new(4);
    let count = Arc::new(AtomicUsize::new(0));
    let mut pool = connected(&cluster, Arc::new(Counting(Verifier::default(), count.clone())));
    let requests: Vec<_> = (0..100u8)
        .map(|seed| {
            let session = pool.open(at(0), Arc::new(key(seed)), Some(Nonce(1)));
            let _ = pool.submit(at(0), &session, vec![operation("x")]).unwrap();
            request(&cluster, &key(seed), 1, &["x"])
        })
        .collect();
    let sent = crate::support::submitted(&pool.drain());
    assert_eq!(sent.len(), 2, "a hundred requests travel in one message to each of two replicas");
    let block = cluster.applied(&requests);
    // A bundle cut in two, and the late words of the other replicas, cost nothing.
    for replica in [0, 1, 2, 3] {
        for part in [0..50, 50..100] {
            let reply = cluster.reply(replica, &block);
            let bundle = cluster.bundle(&block, part);
            let hint = Hint::new(View(0), 500_000, false);
            pool.on_message(at(1), ReplicaId(replica), ToClient::Results { reply, hint, bundle });
        }
    }
    assert_eq!(outcomes(&pool.drain()).len(), 100);
    assert_eq!(count.load(Ordering::Relaxed), 2);
}

#[test]
fn a_replica_is_told_which_sessions_to_watch_when_it_connects() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    for seed in 0..5 {
        pool.open(at(0), Arc::new(key(seed)), Some(Nonce(1)));
    }
    let watched = |outputs: &[Output], replica: u16| {
        outputs
            .iter()
            .filter_map(|output| match output {
                Output::Send { to, message: ToReplica::Watch(keys) } if to.0 == replica => Some(keys.len()),
                _ => None,
            })
            .sum::<usize>()
    };
    let outputs = pool.drain();
    assert!((0..4).all(|replica| watched(&outputs, replica) == 5));
    pool.on_link(ReplicaId(2), false);
    pool.on_link(ReplicaId(2), true);
    let outputs = pool.drain();
    assert_eq!((watched(&outputs, 2), watched(&outputs, 1)), (5, 0));
    // What it was told may be lost while the link stands.
    pool.resubscribe(ReplicaId(1));
    let outputs = pool.drain();
    assert_eq!((watched(&outputs, 2), watched(&outputs, 1)), (0, 5));
}

/// Whose results a replica is asked to send, and which requests it gets.
fn asked_for(outputs: &[Output], replica: u16) -> Vec<&'static str> {
    let messages = outputs.iter().filter_map(|output| match output {
        Output::Send { to, message } if to.0 == replica => Some(message),
        _ => None,
    });
    let words = messages.map(|message| match message {
        ToReplica::Watch(_) => "watch",
        ToReplica::Submit(_) => "submit",
        _ => "else",
    });
    words.collect()
}

#[test]
fn if_one_reply_suffices_only_the_contacted_replica_sends_results() {
    // R8
    let mut cluster = Cluster::of(Mode::Federated, 3);
    let mut pool = connected(&cluster, verify());
    let session = pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    assert!(pool.drain().iter().all(|output| !matches!(output, Output::Send { .. })));
    pool.submit(at(0), &session, vec![operation("x")]).unwrap();
    let outputs = pool.drain();
    assert_eq!(asked_for(&outputs, 0), ["watch", "submit"], "it hears whom to tell before it executes");
    assert!(asked_for(&outputs, 1).is_empty() && asked_for(&outputs, 2).is_empty());
    let asked = request(&cluster, &key(1), 1, &["x"]);
    let block = cluster.applied(&[asked]);
    pool.on_message(at(1), ReplicaId(0), cluster.results(0, &block));
    assert_eq!(outcomes(&pool.drain()).len(), 1);

    pool.submit(at(2), &session, vec![operation("y")]).unwrap();
    assert_eq!(asked_for(&pool.drain(), 0), ["submit"], "it knows whom to tell");
    // The leader is gone or has changed, so the next one immediately gets the requests in flight.
    pool.on_link(ReplicaId(0), false);
    assert_eq!(asked_for(&pool.drain(), 1), ["watch", "submit"]);
    pool.on_message(at(3), ReplicaId(1), ToClient::NotYet(Hint::new(View(2), 500_000, false)));
    assert_eq!(asked_for(&pool.drain(), 2), ["watch", "submit"]);
    // A process that is there again knows nothing of what the last one was told.
    pool.on_link(ReplicaId(0), true);
    pool.on_message(at(4), ReplicaId(1), ToClient::NotYet(Hint::new(View(3), 500_000, false)));
    assert_eq!(asked_for(&pool.drain(), 0), ["watch", "submit"]);
}

pub(crate) fn says(cluster: &Cluster, replica: u16, id: QueryId, sequence: u64, text: &str) -> ToClient {
    let body = ResponseStatement {
        question: Digest::of(b"how many?"),
        sequence: Sequence(sequence),
        answer: answer(text).digest(),
        replica: ReplicaId(replica),
    };
    let outcome = sign_body(&cluster.replicas[usize::from(replica)], cluster.keyring.replica_domain(), body);
    ToClient::Answer { id: id.0, outcome, answer: answer(text) }
}

pub(crate) fn answered(outputs: &[Output]) -> Vec<Option<QueryResponse>> {
    outputs
        .iter()
        .filter_map(|output| match output {
            Output::Answered { answer, .. } => Some(answer.clone()),
            _ => None,
        })
        .collect()
}

// Faults: F-R20
#[test]
fn a_receipt_is_built_from_two_matching_parts_and_not_from_a_liars() {
    let mut cluster = Cluster::new(4);
    let asked = request(&cluster, &key(1), 1, &["hello"]);
    let other = request(&cluster, &key(2), 1, &["another"]);
    let block = cluster.applied(&[asked.clone(), other]);
    let mut pool = connected(&cluster, verify());
    let ticket = RequestId { session: asked.body.session, nonce: Nonce(1) };
    let id = pool.receipt(at(0), ticket, 0);
    assert_eq!(pool.drain().len(), 4);
    let parts = |replica: u16, request: usize| ToClient::Receipt {
        id: id.0,
        parts: Some(Box::new(cluster.parts(replica, &[&block], request, 0))),
    };
    pool.on_message(at(1), ReplicaId(3), parts(3, 1));
    assert_eq!(distrusted(&pool.drain()), [3], "a sound receipt for something else");
    pool.on_message(at(1), ReplicaId(0), parts(0, 0));
    pool.on_message(at(1), ReplicaId(2), ToClient::Receipt { id: id.0, parts: None });
    assert!(pool.drain().is_empty());
    pool.tick(at(250));
    let asked_again: Vec<u16> = pool
        .drain()
        .iter()
        .filter_map(|output| match output {
            Output::Send { to, message: ToReplica::Receipt { .. } } => Some(to.0),
            _ => None,
        })
        .collect();
    assert_eq!(asked_again, [1, 2, 3]);
    pool.on_message(at(260), ReplicaId(2), parts(2, 0));
    let outputs = pool.drain();
    let [Output::Receipt { result: Some(receipt), .. }] = &outputs[..] else { panic!("{outputs:?}") };
    assert_eq!(receipt.verify(&cluster.committee).unwrap().payload, b"hello");
}

// B3: each verification covers all parts received so far, with dozens of signatures.
// Faults: F-R20
#[test]
fn receipt_parts_that_a_replica_keeps_resending_are_verified_once() {
    let mut cluster = Cluster::new(4);
    let asked = request(&cluster, &key(1), 1, &["hello"]);
    let block = cluster.applied(core::slice::from_ref(&asked));
    let count = Arc::new(AtomicUsize::new(0));
    let mut pool = connected(&cluster, Arc::new(Counting(Verifier::default(), count.clone())));
    let id = pool.receipt(at(0), RequestId { session: asked.body.session, nonce: Nonce(1) }, 0);
    let mut tell = |replica: u16, text: &str| {
        let mut parts = cluster.parts(replica, &[&block], 0, 0);
        parts.answer = answer(text);
        let message = ToClient::Receipt { id: id.0, parts: Some(Box::new(parts)) };
        pool.on_message(at(1), ReplicaId(replica), message);
        count.load(Ordering::Relaxed)
    };
    let _ = tell(0, "done");
    let judged = tell(3, "a lie");
    assert!(judged > 0);
    assert_eq!((0..9).map(|_| tell(3, "a lie")).max(), Some(judged));
}

// Faults: F-M01
#[test]
fn junk_from_a_replica_changes_nothing() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let session = pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    let _ = pool.submit(at(0), &session, vec![operation("x")]).unwrap();
    let _ = pool.drain();
    let nobody = PublicKey([3; 32]);
    for from in [ReplicaId(0), ReplicaId(77), ReplicaId(u16::MAX)] {
        for message in [
            ToClient::Busy { session: nobody, nonce: Nonce(u64::MAX), retry_after_ms: 1 },
            ToClient::Session { session: nobody, next: Nonce(0), sequence: Sequence(u64::MAX) },
            ToClient::Receipt { id: u64::MAX, parts: None },
            ToClient::StreamGone { oldest: Sequence(0) },
            ToClient::Welcome {
                cluster: cluster.committee.cluster_id(),
                hint: Hint { view: View(u64::MAX), window_ms: u32::MAX, is_crowded: true },
                executed: Sequence(u64::MAX),
            },
        ] {
            pool.on_message(at(1), from, message);
        }
    }
    assert!(outcomes(&pool.drain()).is_empty());
    assert_eq!(pool.view(), View(0), "one replica's view is no view");
    let refusal = Answer::refused("x", "y");
    assert_ne!(refusal.digest(), answer("x").digest());
}

/// What became of an operation of this session: applied, says replica after replica.
pub(crate) fn commit(cluster: &mut Cluster, pool: &mut Pool, now: u64, nonce: u64, text: &str) {
    let block = cluster.applied(&[request(cluster, &key(1), nonce, &[text])]);
    for replica in [0, 1] {
        pool.on_message(at(now), ReplicaId(replica), cluster.results(replica, &block));
    }
}

pub(crate) fn pass_time(pool: &mut Pool, until: u64) -> Vec<Output> {
    let mut outputs = Vec::new();
    while let Some(due) = pool.wake_at().filter(|due| *due <= at(until)) {
        pool.tick(due);
        outputs.extend(pool.drain());
    }
    outputs
}

pub(crate) fn nonces(outputs: &[Output]) -> Vec<u64> {
    let mut nonces: Vec<u64> =
        crate::support::submitted(outputs).into_iter().flat_map(|(_, nonces)| nonces).collect();
    nonces.sort_unstable();
    nonces.dedup();
    nonces
}

// R3: a session's operations run in order, so an abandoned one must not block those after it.
#[test]
fn an_abandoned_request_is_resent_along_with_later_ones() {
    let mut cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let session = pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    (0..4).for_each(|replica| pool.on_link(ReplicaId(replica), false));
    let _ = pool.submit(at(0), &session, vec![operation("abandoned")]).unwrap();
    assert_eq!(outcomes(&pass_time(&mut pool, 15_000)), [(1, Outcome::Pending)]);
    (0..4).for_each(|replica| pool.on_link(ReplicaId(replica), true));
    assert!(nonces(&pool.drain()).is_empty(), "nobody waits for anything");
    let _ = pool.submit(at(20_000), &session, vec![operation("x")]).unwrap();
    assert_eq!(nonces(&pool.drain()), [1, 2]);
    commit(&mut cluster, &mut pool, 20_001, 2, "x");
    assert_eq!(outcomes(&pool.drain()).len(), 1);
}

// R3: "pending" is reported once, and a later outcome is kept for a caller that asks.
#[test]
fn a_resumed_request_reports_no_second_outcome() {
    let mut cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let session = pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    let first = pool.submit(at(0), &session, vec![operation("x")]).unwrap();
    assert_eq!(outcomes(&pass_time(&mut pool, 10_000)), [(1, Outcome::Pending)]);
    assert!(!pool.is_active(&session));
    pool.resume_session(at(11_000), &session);
    assert_eq!(nonces(&pool.drain()), [1]);
    let outputs = pass_time(&mut pool, 21_000);
    assert!(outcomes(&outputs).is_empty());
    assert!(outputs.contains(&Output::Late { request_id: first }), "given up again");
    pool.resume_session(at(22_000), &session);
    commit(&mut cluster, &mut pool, 22_001, 1, "x");
    let outputs = pool.drain();
    assert!(outcomes(&outputs).is_empty());
    assert!(outputs.contains(&Output::Late { request_id: first }));
    pool.retry(at(22_002), first).unwrap();
    assert!(crate::support::single::is_committed(&outcomes(&pool.drain())[0].1));
}

// R2, R3: one replica may lie. If more contradict each other, waiting will never produce an
// outcome.
// Faults: F-P08
#[test]
fn more_contradictions_than_f_liars_can_cause_are_detected() {
    let mut cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let session = pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    let ticket = pool.submit(at(0), &session, vec![operation("x")]).unwrap();
    let request = request(&cluster, &key(1), 1, &["x"]);
    let before = (cluster.tip, cluster.sequence);
    for replica in 0..3 {
        (cluster.tip, cluster.sequence) = before;
        let own = result(&request, 0, ResultKind::Applied, answer(&format!("by replica {replica}")));
        let block = cluster.block(core::slice::from_ref(&request), vec![own]);
        pool.on_message(at(1), ReplicaId(replica), cluster.results(replica, &block));
        assert_eq!(pool.is_contradicted(&ticket), replica == 2);
    }
    assert!(outcomes(&pool.drain()).is_empty());
}

#[test]
fn a_closed_session_leaves_no_state_for_the_next_session_with_its_key() {
    let mut cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let session = pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    let _ = pool.submit(at(0), &session, vec![operation("forgotten")]).unwrap();
    let _ = pass_time(&mut pool, 1_000);
    pool.close(&session);
    let session = pool.open(at(1_000), Arc::new(key(1)), Some(Nonce(1)));
    let _ = pool.submit(at(1_000), &session, vec![operation("x")]).unwrap();
    commit(&mut cluster, &mut pool, 1_001, 1, "x");
    assert_eq!(outcomes(&pool.drain()).len(), 1, "the submission has its own outcome");
    assert!(outcomes(&pass_time(&mut pool, 20_000)).is_empty(), "the closed session reports nothing");
}

// With one shared seed, clients that are rejected together would retry together, and all would
// start with the same replica besides the leader.
#[test]
fn a_client_without_a_seed_derives_one_from_its_key() {
    let [first, second] = [1, 2].map(|seed| ClientConfig::default().seeded_by(&key(seed).public_key()));
    assert_ne!(first.seed, second.seed);
    let chosen = ClientConfig { seed: 7, ..ClientConfig::default() };
    assert_eq!(chosen.seeded_by(&key(1).public_key()), chosen);
}

// E2: another program has meanwhile sent requests with the same key.
#[test]
fn an_open_session_continues_from_an_updated_nonce() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let session = pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    let later = request(&cluster, &key(1), 100, &["x"]);
    assert_eq!(pool.submit_signed(at(0), later.clone()), Err(SubmitError::WindowFull));
    assert_eq!(pool.open(at(1), Arc::new(key(1)), Some(Nonce(100))), session);
    assert_eq!(pool.next_nonce(&session), Some(Nonce(100)));
    assert!(pool.submit_signed(at(1), later).is_ok());
    // Nor does it go back.
    pool.open(at(2), Arc::new(key(1)), Some(Nonce(7)));
    assert_eq!(pool.next_nonce(&session), Some(Nonce(101)));
}
