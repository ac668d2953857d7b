//! Tests crash-tolerant ("federated") mode, in which a majority decides, with one or more replicas.

use crate::support::{Counter, assert_counts, count_up, final_count, own, submit, until, until_caught_up};
use outvote::client::ClientConfig;
use outvote::client::untyped::Outcome;
use outvote::committee::ReplicaId;
use outvote::protocol::Nonce;
use outvote::testing::ClusterBuilder;
use outvote::{Client, Cluster, KeyPair, Mode};
use outvote_node::Behaviour;
use std::sync::Arc;
use std::time::Duration;

fn of(n: usize) -> ClusterBuilder {
    Cluster::of(n).mode(Mode::Federated)
}

/// Returns the configuration with the shortest deadline that a client allows.
fn short_deadline() -> ClientConfig {
    ClientConfig { deadline_ms: 400, ..ClientConfig::default() }
}

// Q1: any minority may be offline, even before the first client connects.
// Faults: F-T08
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn from_one_to_seven_replicas_a_majority_decides() {
    for n in 1..=7 {
        let away = (n - 1) / 2;
        let absent = (n - away..n).map(|id| ReplicaId(id as u16));
        let cluster = absent.fold(of(n), ClusterBuilder::without);
        let cluster = cluster.start(Counter::default).await.expect("started");
        let client = cluster.client().await.expect("connected to a majority");
        for expected in 1..=3 {
            assert_eq!(count_up(&client).await, expected, "of {n} with {away} away");
        }
        let report = cluster.report(ReplicaId(0)).expect("running");
        let reported = (report.mode, report.n, report.f, report.quorum);
        assert_eq!(reported, (outvote::Mode::Federated, n, 0, n - away), "nobody is outvoted here");
        cluster.stop().await;
    }
}

// Faults: F-T01
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_returning_follower_does_not_disturb_the_cluster() {
    // A pause of this machine must not cause a view change.
    let builder = of(3).configure(|config| config.timeouts.view_ms = 10_000);
    let mut cluster = builder.start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    let leads = |cluster: &Cluster, id| own(cluster, ReplicaId(id)).leader;
    until("all know who leads", || (0..3).any(|id| leads(&cluster, id))).await;
    let leader = (0..3).find(|id| leads(&cluster, *id)).map(ReplicaId).expect("somebody leads");
    let follower = ReplicaId((leader.0 + 1) % 3);
    let view = own(&cluster, leader).view;
    for round in 0..3 {
        cluster.stop_replica(follower).await.expect("stopped");
        assert_eq!(count_up(&client).await, 2 * round + 2);
        cluster.start_replica(follower).await.expect("started");
        assert_eq!(count_up(&client).await, 2 * round + 3);
        until_caught_up(&cluster, follower, leader).await;
    }
    assert_eq!(own(&cluster, leader).view, view, "nobody wanted another leader");
    cluster.stop().await;
}

// R3: without a majority, clients get no false result, and the cluster continues when the majority
// returns.
// Faults: F-T08
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_cluster_of_two_stops_without_one_replica_and_resumes_with_it() {
    let mut cluster = of(2).start(Counter::default).await.expect("started");
    let keys = Arc::new(KeyPair::generate().expect("random"));
    let client = Client::builder(cluster.committee().clone()).identity(keys).tunables(short_deadline());
    let client = client.connect().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    cluster.stop_replica(ReplicaId(1)).await.expect("stopped");
    let waits = client.submit_bytes("up").await.expect("taken");
    assert!(matches!(waits.outcome, Outcome::Pending), "{:?}", waits.outcome);
    cluster.start_replica(ReplicaId(1)).await.expect("started");
    assert_eq!(final_count(&client, waits).await, 2);
    cluster.stop().await;
}

// D17: a replica that has lost its voting state follows the others, but does not count towards a
// majority.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_wiped_disk_costs_its_replica_the_vote() {
    let mut cluster = of(3).start(Counter::default).await.expect("started");
    let keys = Arc::new(KeyPair::generate().expect("random"));
    let client = Client::builder(cluster.committee().clone()).identity(keys).tunables(short_deadline());
    let client = client.connect().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    let wiped = ReplicaId(2);
    cluster.stop_replica(wiped).await.expect("stopped");
    std::fs::remove_dir_all(cluster.home(wiped).expect("a home").join("data")).expect("removed");
    cluster.start_replica(wiped).await.expect("started");
    until("it knows what it lost", || own(&cluster, wiped).observer).await;
    assert_eq!(count_up(&client).await, 2);
    until_caught_up(&cluster, wiped, ReplicaId(0)).await;
    cluster.stop_replica(ReplicaId(1)).await.expect("stopped");
    let waits = client.submit_bytes("up").await.expect("taken");
    assert!(matches!(waits.outcome, Outcome::Pending), "{:?}", waits.outcome);
    cluster.start_replica(ReplicaId(1)).await.expect("started");
    assert_eq!(final_count(&client, waits).await, 3);
    cluster.stop().await;
}

// B4: a single replica can lie only to clients, and does not crash when it has no peers to lie to.
// Faults: F-T06
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_single_replica_starts_and_stops_every_lie() {
    let mut cluster = of(1).start(Counter::default).await.expect("started");
    for behaviour in Behaviour::ALL {
        cluster.behave(ReplicaId(0), behaviour.name()).expect("a demo cluster");
        let keys = Arc::new(KeyPair::generate().expect("random"));
        let client = Client::builder(cluster.committee().clone()).identity_at(keys, Nonce(1));
        // The replica may send any response, or none.
        if let Ok(client) =
            client.tunables(short_deadline()).connect_timeout(Duration::from_secs(1)).connect().await
        {
            drop(client.submit_bytes("up").await);
        }
        cluster.behave(ReplicaId(0), "honest").expect("it runs");
    }
    assert!(count_up(&cluster.client().await.expect("connected")).await > 0);
    cluster.stop_replica(ReplicaId(0)).await.expect("stopped in order");
    cluster.stop().await;
}

// C6: a replica that was offline for longer than blocks are kept fetches the complete state.
// Faults: F-T09
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_was_offline_for_long_reaches_the_same_state() {
    let builder = of(3).checkpoint_interval(4).configure(|config| config.limits.retain_blocks = 4);
    let mut cluster = builder.start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    let last = ReplicaId(2);
    cluster.stop_replica(last).await.expect("stopped");
    assert_counts(&client, 1..=60).await;
    for id in (0..2).map(ReplicaId) {
        until("the first blocks are given up", || own(&cluster, id).stable_checkpoint > 40).await;
        // Otherwise the replica could serve blocks from memory instead of the state.
        cluster.stop_replica(id).await.expect("stopped");
        cluster.start_replica(id).await.expect("started");
    }
    cluster.start_replica(last).await.expect("started");
    assert_eq!(submit(&client, b"up").await, 61);
    until_caught_up(&cluster, last, ReplicaId(0)).await;
    // A quorum needs the returned replica from now on.
    cluster.stop_replica(ReplicaId(1)).await.expect("stopped");
    assert_eq!(count_up(&client).await, 62);
    cluster.stop().await;
}
