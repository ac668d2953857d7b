//! Tests the admission of large requests by real replicas.

use crate::support::{Counter, PATIENCE, count_up};
use crate::wire::{connect_to, receive, say};
use outvote::committee::ReplicaId;
use outvote::protocol::{Blob, Nonce, Operation};
use outvote::{Cluster, KeyPair};
use outvote_crypto::sign_request;
use outvote_testkit::until_async;
use outvote_transport::{FrameReader, FrameWriter};
use outvote_types::{BoundedVec, Domain, RequestBody, ToClient, ToReplica};

/// A client that sends each request once, and to one replica.
struct RawClient {
    key: KeyPair,
    reader: FrameReader,
    writer: FrameWriter,
}

impl RawClient {
    async fn submit(&mut self, cluster: &Cluster, nonce: u64, operations: usize) {
        let operation =
            Operation { author: None, query: false, payload: Blob::new(vec![0; 60_000]).unwrap() };
        let operations = BoundedVec::new(vec![operation; operations]).unwrap();
        let body =
            RequestBody { session: self.key.public_key(), nonce: Nonce(nonce), salt: None, operations };
        let domain = Domain::clients(&cluster.committee().committee.cluster_id());
        let requests = vec![sign_request(&self.key, &domain, body)];
        assert!(say(&mut self.writer, &ToReplica::Submit(BoundedVec::new(requests).unwrap())).await);
    }

    /// Asks for a request's outcome until the expected response arrives.
    async fn ask_until(&mut self, what: &str, nonce: u64, is_expected: impl Fn(&ToClient) -> bool) {
        let ask = ToReplica::Ask { session: self.key.public_key(), nonce: Nonce(nonce) };
        until_async(what, PATIENCE, async || {
            assert!(say(&mut self.writer, &ask).await);
            let response = receive(&mut self.reader).await.expect("the connection stays open");
            assert!(!matches!(response, ToClient::Busy { .. }), "{response:?}");
            is_expected(&response).then_some(())
        })
        .await;
    }
}

fn result(is_crowded: bool) -> impl Fn(&ToClient) -> bool {
    move |response| matches!(response, ToClient::Results { hint, .. } if hint.is_crowded == is_crowded)
}

// P5, P14
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn large_requests_wait_for_space_and_lookups_repeat_the_warning_of_congestion() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let (reader, writer) = connect_to(&cluster, ReplicaId(0)).await;
    let mut raw = RawClient { key: KeyPair::generate().expect("random"), reader, writer };
    raw.submit(&cluster, 1, 1).await;
    raw.ask_until("the first request is executed", 1, result(false)).await;

    let stopped = [ReplicaId(2), ReplicaId(3)];
    for id in stopped {
        cluster.stop_replica(id).await.expect("stopped");
    }
    // These requests would all fit into the pool, so only the window's size makes them wait.
    for nonce in 2..=17 {
        raw.submit(&cluster, nonce, 15).await;
    }
    let is_warning = |response: &ToClient| matches!(response, ToClient::NotYet(hint) if hint.is_crowded);
    raw.ask_until("the response about a waiting request has a warning", 17, is_warning).await;
    raw.ask_until("an old result has a warning", 1, result(true)).await;

    for id in stopped {
        cluster.start_replica(id).await.expect("started again");
    }
    raw.ask_until("the last request is executed", 17, result(false)).await;
    assert_eq!(count_up(&cluster.client().await.expect("connected")).await, 1 + 16 * 15 + 1);
    cluster.stop().await;
}
