//! Tests transferable signed responses and linearizable reads, against real replicas.

use crate::support::{Counter, count_of, count_up};
use outvote::committee::ReplicaId;
use outvote::proofs::SignedResponse;
use outvote::{Client, Cluster, Mode};

/// Connects a client without an identity.
async fn stranger(cluster: &Cluster) -> Client {
    Client::builder(cluster.committee().clone()).connect().await.expect("connected")
}

// R10
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_anonymous_client_reads_the_latest_state_without_a_block_while_a_replica_is_offline() {
    for (mode, replicas) in [(Mode::Byzantine, 4), (Mode::Federated, 3)] {
        let mut cluster = Cluster::of(replicas).mode(mode).start(Counter::default).await.expect("started");
        let writer = cluster.client().await.expect("connected");
        let reader = stranger(&cluster).await;
        for round in 0..20 {
            if round == 10 {
                cluster.stop_replica(ReplicaId(0)).await.expect("stopped");
            }
            let written = count_up(&writer).await;
            let answered = reader.query_latest("").await.expect("answered");
            assert_eq!(count_of(&answered.answer), written, "{mode:?}");
        }
        cluster.stop().await;
    }
}

// R7, R11: every block changes the response.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn responses_have_transferable_proofs_under_load_and_with_a_liar() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    cluster.behave(ReplicaId(3), "corrupt-answers").expect("a demo cluster");
    let mut load = tokio::task::JoinSet::new();
    for _ in 0..4 {
        let writer = cluster.client().await.expect("connected");
        load.spawn(async move { while writer.submit_bytes("up").await.is_ok() {} });
    }
    let reader = stranger(&cluster).await;
    let mut counts = vec![0];
    while counts.len() < 30 {
        let json = reader.query_stale("count").await.expect("answered").signed().expect("a proof").to_json();
        let signed = SignedResponse::from_json(&json).expect("its own form");
        let count =
            count_of(&signed.verify(&cluster.committee().committee, b"count").expect("it holds").answer);
        assert!(Some(&count) >= counts.last());
        counts.push(count);
        counts.dedup();
    }
    load.shutdown().await;
    cluster.stop().await;
}

// R10, R12: more concurrent reads than one connection allows, and one has a long response.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_reads_see_the_latest_state_despite_a_liar() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    cluster.behave(ReplicaId(3), "corrupt-answers").expect("a demo cluster");
    let writer = cluster.client().await.expect("connected");
    let reader = stranger(&cluster).await;
    for _ in 0..4 {
        let written = count_up(&writer).await;
        let mut reads = tokio::task::JoinSet::new();
        for number in 0..150 {
            let reader = reader.clone();
            reads.spawn(async move {
                let query = if number == 70 { "big" } else { "count" };
                let answered = reader.read_latest(query).await.expect("answered");
                assert!(answered.signed().is_none());
                match query {
                    "big" => assert!(answered.answer.length() > 500_000),
                    _ => assert_eq!(count_of(&answered.answer), written),
                }
            });
        }
        reads.join_all().await;
        assert_eq!(count_of(&reader.read_stale("count").await.expect("answered").answer), written);
    }
    cluster.stop().await;
}
