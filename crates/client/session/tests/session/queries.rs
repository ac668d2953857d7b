//! Tests queries, which are settled by `f + 1` matching responses.

use crate::pools::{answered, connected, nonces, pass_time, says};
use crate::support::{Cluster, answer, at, distrusted, key, operation, verify};
use outvote_session::{Output, SubmitError};
use outvote_types::client::ToReplica;
use outvote_types::{Nonce, Operation, ReplicaId, Sequence};
use std::sync::Arc;

// R7: each response names its sequence number, the reader demands a minimum, and `f + 1` must
// agree.
// Faults: F-K16, F-L15
#[test]
fn two_equal_and_recent_signed_responses_settle_a_query() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let id = pool.query(at(0), b"how many?".to_vec(), Sequence(10)).unwrap();
    let asked = pool
        .drain()
        .into_iter()
        .filter(|o| matches!(o, Output::Send { message: ToReplica::Query { .. }, .. }));
    assert_eq!(asked.count(), 4);
    pool.on_message(at(1), ReplicaId(3), says(&cluster, 3, id, 12, "a lie"));
    pool.on_message(at(1), ReplicaId(0), says(&cluster, 0, id, 9, "old"));
    pool.on_message(at(1), ReplicaId(0), says(&cluster, 0, id, 11, "42"));
    let outputs = pool.drain();
    assert!(answered(&outputs).is_empty());
    assert_eq!(distrusted(&outputs), [0], "an answer older than what was demanded is no honest one");
    pool.on_message(at(2), ReplicaId(2), says(&cluster, 2, id, 13, "42"));
    let outputs = answered(&pool.drain());
    let [Some(settled)] = &outputs[..] else { panic!("{outputs:?}") };
    assert_eq!((settled.answer.clone(), settled.sequence), (answer("42"), Sequence(11)));
    assert_eq!(settled.proof.len(), 2);
}

// Faults: F-K16
#[test]
fn responses_to_another_query_are_ignored() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let id = pool.query(at(0), b"how few?".to_vec(), Sequence(10)).unwrap();
    for replica in [0, 1] {
        pool.on_message(at(1), ReplicaId(replica), says(&cluster, replica, id, 11, "42"));
    }
    let outputs = pool.drain();
    assert!(answered(&outputs).is_empty(), "they say how many");
    assert_eq!(distrusted(&outputs), [0, 1]);
}

#[test]
fn a_response_in_another_replicas_name_does_not_count() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let id = pool.query(at(0), b"how many?".to_vec(), Sequence(0)).unwrap();
    let _ = pool.drain();
    for claimed in [0, 1, 2, 3] {
        pool.on_message(at(1), ReplicaId(3), says(&cluster, claimed, id, 5, "a lie"));
    }
    let outputs = pool.drain();
    assert!(answered(&outputs).is_empty());
    assert_eq!(distrusted(&outputs), [3, 3, 3]);
}

// R7, R14
// Faults: F-K16, F-L15
#[test]
fn a_query_without_agreement_is_repeated() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let id = pool.query(at(0), b"how many?".to_vec(), Sequence(0)).unwrap();
    for (replica, text) in [(0, "1"), (1, "2"), (2, "3")] {
        pool.on_message(at(1), ReplicaId(replica), says(&cluster, replica, id, 5, text));
    }
    let _ = pool.drain();
    let outputs = pass_time(&mut pool, 700);
    let asked = |output: &&Output| matches!(output, Output::Send { message: ToReplica::Query { .. }, .. });
    assert_eq!(outputs.iter().filter(asked).count(), 4);
    pool.on_message(at(701), ReplicaId(0), says(&cluster, 0, id, 6, "3"));
    assert!(matches!(&answered(&pool.drain())[..], [Some(settled)] if settled.answer == answer("3")));
}

// R14
#[test]
fn a_request_with_an_ordered_query_is_not_sent_and_leaves_its_nonce_free() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let session = pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    let operations = vec![operation("x"), Operation { query: true, ..operation("how many?") }];
    assert_eq!(pool.submit(at(0), &session, operations), Err(SubmitError::OrderedQuery));
    assert!(nonces(&pool.drain()).is_empty());
    assert_eq!(pool.next_nonce(&session), Some(Nonce(1)));
}

#[test]
fn an_unanswered_query_ends_at_its_deadline() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let _ = pool.query(at(0), b"how many?".to_vec(), Sequence(0)).unwrap();
    let mut answers = Vec::new();
    while let Some(due) = pool.wake_at() {
        assert!(due <= at(10_000));
        pool.tick(due);
        answers.extend(answered(&pool.drain()));
    }
    assert_eq!(answers, [None]);
}
