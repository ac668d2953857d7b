//! Tests when a pool nests its requests, and the receipts of nested requests.

use crate::pools::connected;
use crate::support::{Cluster, at, key, operation, outcomes, request, verify};
use outvote_crypto::{Check, Verifier, Verify, sign_nested_request};
use outvote_session::{Outcome, Output, Pool, Receipt};
use outvote_types::client::{FEATURES_ID, ToReplica};
use outvote_types::nested::{self, is_nested};
use outvote_types::{Batch, Block, BoundedVec, Nonce, ReplicaId, Request, RequestBody};
use std::sync::Arc;

/// Returns a pool to which the `accepting` replicas have reported support for the nested form.
fn pool_with(cluster: &Cluster, accepting: &[u16]) -> Pool {
    let mut pool = connected(cluster, verify());
    pool.set_nesting(true);
    pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    accepting.iter().for_each(|replica| pool.on_nesting_support(ReplicaId(*replica), true));
    pool
}

fn submit(pool: &mut Pool, now_ms: u64, operations: usize) -> Vec<Output> {
    let _ = pool.submit(at(now_ms), &key(1).public_key(), vec![operation("x"); operations]).unwrap();
    pool.drain()
}

/// Returns the requests in `outputs` with their recipients.
fn sent(outputs: &[Output]) -> Vec<(u16, Request)> {
    let mut found = Vec::new();
    for output in outputs {
        if let Output::Send { to, message: ToReplica::Submit(requests) } = output {
            found.extend(requests.iter().map(|request| (to.0, request.clone())));
        }
    }
    found
}

fn forms(outputs: &[Output]) -> Vec<bool> {
    sent(outputs).iter().map(|(_, request)| is_nested(request)).collect()
}

fn questions(outputs: &[Output]) -> usize {
    let is_question = |output: &&Output| {
        matches!(output, Output::Send { message: ToReplica::Inspect { id: FEATURES_ID, .. }, .. })
    };
    outputs.iter().filter(is_question).count()
}

fn is_valid(cluster: &Cluster, request: &Request) -> bool {
    let signatures = request.signatures(cluster.keyring.client_domain());
    let checks: Vec<Check> =
        signatures.map(|(key, bytes, signature)| Check { key, bytes, signature }).collect();
    Verify::verify(&Verifier::default(), &checks) == [true]
}

fn nested_request(cluster: &Cluster, texts: &[&str]) -> Request {
    let body = RequestBody::clone(&request(cluster, &key(1), 1, texts).body);
    sign_nested_request(&key(1), cluster.keyring.client_domain(), body)
}

/// M17
#[test]
fn a_large_request_is_nested_only_if_all_connected_replicas_accept_that() {
    let cluster = Cluster::new(4);
    assert_eq!(forms(&submit(&mut pool_with(&cluster, &[]), 0, 16)), [false; 2]);
    assert_eq!(forms(&submit(&mut pool_with(&cluster, &[0, 1, 2]), 0, 16)), [false; 2]);
    let after = |change: fn(&mut Pool), operations: usize| {
        let mut pool = pool_with(&cluster, &[0, 1, 2, 3]);
        change(&mut pool);
        forms(&submit(&mut pool, 0, operations))
    };
    assert_eq!(after(|_| {}, 15), [false; 2]);
    assert_eq!(after(|_| {}, 16), [true; 2]);
    assert_eq!(after(|pool| pool.on_link(ReplicaId(3), false), 16), [true; 2]);
    assert_eq!(after(|pool| pool.on_nesting_support(ReplicaId(3), false), 16), [false; 2]);
    assert_eq!(after(|pool| pool.set_nesting(false), 16), [false; 2]);
}

/// M17
#[test]
fn a_liar_alone_cannot_make_a_request_nested() {
    let mut pool = pool_with(&Cluster::new(4), &[0]);
    (1..4).for_each(|replica| pool.on_link(ReplicaId(replica), false));
    assert_eq!(forms(&submit(&mut pool, 0, 16)), [false]);
}

/// M17
#[test]
fn replicas_are_asked_once_a_second_while_requests_are_large() {
    let mut pool = pool_with(&Cluster::new(4), &[]);
    let asked = [(0, 15), (0, 16), (999, 16), (1_000, 16)]
        .map(|(now, size)| questions(&submit(&mut pool, now, size)));
    assert_eq!(asked, [0, 4, 0, 4]);
}

/// M17, R3
#[test]
fn a_timeout_resends_the_flat_form_and_a_result_for_either_form_counts() {
    let mut cluster = Cluster::new(4);
    let mut pool = pool_with(&cluster, &[0, 1, 2, 3]);
    let (_, first) = sent(&submit(&mut pool, 0, 16)).remove(0);
    assert!(is_nested(&first) && is_valid(&cluster, &first));
    pool.tick(at(2_000));
    let flat = request(&cluster, &key(1), 1, &["x"; 16]);
    let outputs = pool.drain();
    assert_eq!(sent(&outputs), [0, 1, 2, 3].map(|to| (to, flat.clone())));
    assert_eq!(forms(&outputs), [false; 4]);
    let block = cluster.applied(&[first]);
    for replica in [0, 1] {
        pool.on_message(at(2_001), ReplicaId(replica), cluster.results(replica, &block));
    }
    assert!(matches!(outcomes(&pool.drain())[..], [(1, Outcome::Committed(_))]));
}

/// M17
#[test]
fn a_replica_that_reconnects_gets_the_flat_form_because_it_may_be_older() {
    let cluster = Cluster::new(4);
    let mut pool = pool_with(&cluster, &[0, 1, 2, 3]);
    assert_eq!(forms(&submit(&mut pool, 0, 16)), [true; 2]);
    pool.on_link(ReplicaId(0), false);
    pool.on_link(ReplicaId(0), true);
    let _ = pool.drain();
    pool.on_link(ReplicaId(3), false);
    let to_leader: Vec<_> = sent(&pool.drain()).into_iter().filter(|(to, _)| *to == 0).collect();
    assert!(matches!(&to_leader[..], [(_, request)] if !is_nested(request) && is_valid(&cluster, request)));
}

/// M17
#[test]
fn a_nested_request_from_elsewhere_is_never_signed_again() {
    let cluster = Cluster::new(4);
    let (mut pool, request) = (pool_with(&cluster, &[]), nested_request(&cluster, &["x"]));
    let _ = pool.submit_signed(at(0), request.clone()).unwrap();
    let outputs = pool.drain();
    assert_eq!((sent(&outputs).len(), questions(&outputs)), (0, 2), "the pool must ask for support first");
    pool.on_nesting_support(ReplicaId(2), true);
    pool.tick(at(2_000));
    assert_eq!(sent(&pool.drain()), [(2, request)]);
}

/// M15, R5
#[test]
fn a_receipt_has_the_format_of_its_request() {
    let mut cluster = Cluster::new(4);
    let texts: Vec<String> = (0..21).map(|index| format!("text {index}")).collect();
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    let requests = [nested_request(&cluster, &texts), request(&cluster, &key(2), 1, &texts)];
    let executed = cluster.applied(&requests);
    let batch = Batch { requests: BoundedVec::truncated(requests.to_vec()), ..Batch::default() };
    let header = cluster.signed_header(&executed.header);
    let block = Block { header, batches: BoundedVec::truncated(vec![batch.into()]) };
    for (position, format) in [(0, "outvote-receipt/3"), (1, "outvote-receipt/1")] {
        for (index, text) in (0..).zip(&texts) {
            let [first, second] = [0, 1].map(|replica| {
                let mut parts = cluster.parts(replica, &[&executed], position, index);
                parts.payload_path = nested::prove(&block, &requests[position].digest(), index).unwrap().2;
                parts
            });
            let receipt = Receipt::build(&cluster.keyring, &[&first, &second], &Verifier::default()).unwrap();
            let proven = Receipt::from_json(&receipt.to_json()).unwrap().verify(&cluster.committee).unwrap();
            assert_eq!(
                (&*receipt.format, proven.index, &proven.payload[..]),
                (format, index, text.as_bytes())
            );
        }
    }
}
