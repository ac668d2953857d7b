//! Tests what each replica reports about the others, and how many may be offline.

use crate::support::{Counter, PATIENCE, count_up, leader, until};
use outvote::Cluster;
use outvote::committee::ReplicaId;
use std::time::Instant;

// D18: a key that has signed conflicting messages no longer votes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn every_replica_reports_which_members_may_vote() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    let may_vote = |id: ReplicaId| {
        let report = cluster.report(id).expect("running");
        report.replicas.iter().map(|entry| entry.may_vote).collect::<Vec<_>>()
    };
    until("all know that all may", || (0..4).all(|id| may_vote(ReplicaId(id)) == [Some(true); 4])).await;
    let liar = leader(&cluster);
    cluster.behave(liar, "equivocate").expect("a demo cluster");
    let begun = Instant::now();
    let mut expected = 0;
    // If the liar stalls for a while, it lies only afterwards.
    while expected < 10
        || (0..4).all(|id| cluster.report(ReplicaId(id)).expect("running").evidence.is_empty())
    {
        assert!(begun.elapsed() < PATIENCE, "the liar is not caught");
        expected += 1;
        assert_eq!(count_up(&client).await, expected);
    }
    cluster.behave(liar, "honest").expect("a demo cluster");
    let mut wanted = [Some(true); 4];
    wanted[liar.index()] = Some(false);
    until("all know that one may not", || (0..4).all(|id| may_vote(ReplicaId(id)) == wanted)).await;
    cluster.stop().await;
}

// The quorum of six replicas is four, so two may be offline, even when a new client connects.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_client_needs_only_a_quorum_of_replicas() {
    let cluster = Cluster::of(6).without(ReplicaId(4)).without(ReplicaId(5));
    let cluster = cluster.start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected to four of six");
    assert_eq!(count_up(&client).await, 1);
    cluster.stop().await;
}
