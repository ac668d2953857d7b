//! Tests transferable signed responses and linearizable reads, against real replicas.

use crate::support::{Counter, count_of, count_up};
use outvote::{Client, Cluster, Mode, ReplicaId, SignedAnswer};

/// It has no identity, so it cannot order a question that replicas differ on.
async fn stranger(cluster: &Cluster) -> Client {
    Client::builder(cluster.committee().clone()).connect().await.expect("connected")
}

// R10
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stranger_sees_the_latest_without_a_block_while_a_replica_is_away() {
    for (mode, replicas) in [(Mode::Byzantine, 4), (Mode::Federated, 3)] {
        let mut cluster = Cluster::of(replicas).mode(mode).start(Counter::default).await.expect("started");
        let (writer, reader) = (cluster.client().await.expect("connected"), stranger(&cluster).await);
        for round in 0..20 {
            if round == 10 {
                cluster.stop_replica(ReplicaId(0)).await.expect("stopped");
            }
            let told = count_up(&writer).await;
            let answered = reader.query_latest("").await.expect("answered");
            assert_eq!((count_of(&answered.answer), answered.ordered), (told, false), "{mode:?}");
        }
        cluster.stop().await;
    }
}

// R7, R11: every block changes the answer.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn under_load_and_beside_a_liar_answers_come_signed_for_a_third_party() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    cluster.behave(ReplicaId(3), "corrupt-answers").expect("a demo cluster");
    let mut load = tokio::task::JoinSet::new();
    for _ in 0..4 {
        let writer = cluster.client().await.expect("connected");
        load.spawn(async move { while writer.submit_bytes("up").await.is_ok() {} });
    }
    let (reader, mut counts) = (stranger(&cluster).await, vec![0]);
    while counts.len() < 30 {
        let json = reader.query("count").await.expect("answered").signed().expect("not ordered").to_json();
        let signed = SignedAnswer::from_json(&json).expect("its own form");
        let count =
            count_of(&signed.verify(&cluster.committee().committee, b"count").expect("it holds").answer);
        assert!(Some(&count) >= counts.last());
        counts.push(count);
        counts.dedup();
    }
    load.shutdown().await;
    cluster.stop().await;
}

// R10, R12: more reads than a connection may have answered at once, one with a long answer.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_reads_at_once_show_the_latest_beside_a_liar() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    cluster.behave(ReplicaId(3), "corrupt-answers").expect("a demo cluster");
    let (writer, reader) = (cluster.client().await.expect("connected"), stranger(&cluster).await);
    for _ in 0..4 {
        let (told, mut reads) = (count_up(&writer).await, tokio::task::JoinSet::new());
        for number in 0..150 {
            let reader = reader.clone();
            reads.spawn(async move {
                let question = if number == 70 { "big" } else { "count" };
                let answered = reader.read_latest(question).await.expect("answered");
                assert!(answered.signed().is_none());
                match question {
                    "big" => assert!(answered.answer.length() > 500_000),
                    _ => assert_eq!(count_of(&answered.answer), told),
                }
            });
        }
        reads.join_all().await;
        assert_eq!(count_of(&reader.read("count").await.expect("answered").answer), told);
    }
    cluster.stop().await;
}
