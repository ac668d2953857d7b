//! Tests when a pool nests its requests, and the receipts of nested requests.

use crate::pools::connected;
use crate::support::{Cluster, at, key, operation, outcomes, request, verify};
use outvote_crypto::{Check, Verifier, Verify, sign_nested_request};
use outvote_session::{Outcome, Output, Pool, Receipt};
use outvote_types::client::ToReplica;
use outvote_types::nested::{self, is_nested};
use outvote_types::{Batch, Block, BoundedVec, Nonce, ReplicaId, Request, RequestBody};
use std::sync::Arc;

fn open_pool(cluster: &Cluster) -> Pool {
    let mut pool = connected(cluster, verify());
    pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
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
fn a_request_is_nested_from_sixteen_operations() {
    let cluster = Cluster::new(4);
    assert_eq!(forms(&submit(&mut open_pool(&cluster), 0, 15)), [false; 2]);
    assert_eq!(forms(&submit(&mut open_pool(&cluster), 0, 16)), [true; 2]);
}

/// M17, R3
#[test]
fn a_timeout_resends_the_nested_form_and_a_result_for_either_form_counts() {
    let mut cluster = Cluster::new(4);
    let mut pool = open_pool(&cluster);
    let (_, first) = sent(&submit(&mut pool, 0, 16)).remove(0);
    assert!(is_valid(&cluster, &first));
    pool.tick(at(2_000));
    assert_eq!(forms(&pool.drain()), [true; 4]);
    let flat = request(&cluster, &key(1), 1, &["x"; 16]);
    let block = cluster.applied(&[flat]);
    for replica in [0, 1] {
        pool.on_message(at(2_001), ReplicaId(replica), cluster.results(replica, &block));
    }
    assert!(matches!(outcomes(&pool.drain())[..], [(1, Outcome::Committed(_))]));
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
                parts.payload_path = nested::PayloadTree::new(&block)
                    .prove(&block, &requests[position].digest(), index)
                    .unwrap()
                    .2;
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
