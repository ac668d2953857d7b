//! Tests a replicated counter through leader failures, restarts and lies.

use crate::support::{Counter, assert_counts, count_up, leader, until, until_caught_up};
use outvote::Cluster;
use outvote::committee::ReplicaId;

// Faults: F-P01
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_counter_keeps_counting_while_the_leader_stops_and_returns() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_counts(&client, 1..=5).await;
    let first = leader(&cluster);
    cluster.stop_replica(first).await.expect("stopped");
    assert_counts(&client, 6..=10).await;
    until("the others crowned a new leader", || leader(&cluster) != first).await;
    cluster.start_replica(first).await.expect("started again");
    assert_counts(&client, 11..=15).await;
    cluster.stop().await;
}

// X4: a replica still reports its evidence after a restart.
// Faults: F-L01
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_equivocating_leader_is_outvoted_and_identified() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    let liar = leader(&cluster);
    cluster.behave(liar, "equivocate").expect("a demo cluster");
    assert_counts(&client, 2..=10).await;
    let holds_proof = |cluster: &Cluster, id: ReplicaId| {
        let report = cluster.report(id).expect("running");
        report.evidence.iter().any(|evidence| evidence.accused == liar.0)
    };
    // Two honest replicas sufficed for the results, so the replica that received both proposals may
    // find the evidence later.
    let mut holder = None;
    until("an honest replica holds the proof", || {
        holder = (0..4).map(ReplicaId).find(|id| *id != liar && holds_proof(&cluster, *id));
        holder.is_some()
    })
    .await;
    let holder = holder.expect("found");
    cluster.stop_replica(holder).await.expect("stopped");
    cluster.start_replica(holder).await.expect("started again");
    assert!(holds_proof(&cluster, holder), "it is in its log");
    cluster.stop().await;
}

// Faults: F-R01
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn the_cluster_works_if_f_replicas_never_start_including_the_first_leader() {
    for absent in [ReplicaId(0), ReplicaId(3)] {
        let mut cluster = Cluster::of(4).without(absent).start(Counter::default).await.expect("started");
        let client = cluster.client().await.expect("connected");
        assert_counts(&client, 1..=5).await;
        cluster.start_replica(absent).await.expect("started late");
        assert_eq!(count_up(&client).await, 6);
        until_caught_up(&cluster, absent, ReplicaId(1)).await;
        cluster.stop().await;
    }
}
