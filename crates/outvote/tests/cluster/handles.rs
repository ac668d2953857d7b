//! Tests the handles through which a program uses its embedded replica, including after the replica
//! has stopped.

use crate::support::{Counter, PATIENCE, count_up};
use outvote::committee::ReplicaId;
use outvote::{Client, Cluster, KeyPair, Node, NodeDir};
use outvote_testkit::until_async;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

const LAST: ReplicaId = ReplicaId(3);

/// Creates the node of a member that the test cluster does not start.
fn node(cluster: &Cluster) -> Node {
    let home = NodeDir::new(cluster.home(LAST).expect("a member"));
    Node::open(home, Counter::default()).expect("configured")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_handle_reports_that_its_node_has_stopped() {
    let cluster = Cluster::of(4).without(LAST).start(Counter::default).await.expect("started");
    let running = node(&cluster).start().await.expect("started");
    let handle = running.handle().clone();
    let mut executed = handle.executed();
    running.stop().await;
    let ended = async { while executed.next().await.is_some() {} };
    timeout(PATIENCE, ended).await.expect("the blocks end with the node");
    assert!(handle.executed().next().await.is_none(), "whoever comes later hears it at once");
    assert!(handle.query(Vec::new()).await.is_none());
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_panic_while_building_routes_leaves_no_replica_running() {
    let cluster = Cluster::of(4).without(LAST).start(Counter::default).await.expect("started");
    let start = tokio::spawn(node(&cluster).routes(|_| panic!("the injected panic")).start());
    assert!(start.await.is_err_and(|error| error.is_panic()));
    // The node's threads are stopping, and soon release the directory and the ports.
    until_async("the home is free", PATIENCE, async || node(&cluster).start().await.ok()).await.stop().await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_configuration_built_in_code_is_also_validated() {
    // Otherwise every request would be refused as busy, without an explanation.
    let builder = Cluster::of(4).configure(|config| config.limits.pool_requests = 0);
    let error = builder.start(Counter::default).await.err().expect("refused");
    assert!(error.to_string().contains("limits.pool_requests must be at least"), "{error}");
}

async fn count_in(cluster: Arc<Cluster>) -> u64 {
    let client = cluster.client().await.expect("connected");
    count_up(&client).await
}

/// Runs on the single thread of `#[tokio::test]`, as a user's first test does.
#[tokio::test]
async fn tasks_share_a_cluster() {
    let cluster = Arc::new(Cluster::start(4, Counter::default).await.expect("started"));
    let tasks: Vec<_> = (0..3).map(|_| tokio::spawn(count_in(Arc::clone(&cluster)))).collect();
    let mut counts = Vec::new();
    for task in tasks {
        counts.push(task.await.expect("counted"));
    }
    counts.sort_unstable();
    assert_eq!(counts, [1, 2, 3]);
    Arc::into_inner(cluster).expect("no task has it any more").stop().await;
}

#[tokio::test]
async fn a_client_with_an_unlimited_timeout_connects() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let keys = Arc::new(KeyPair::generate().expect("random"));
    let builder = Client::builder(cluster.committee().clone()).identity(keys).connect_timeout(Duration::MAX);
    assert_eq!(count_up(&builder.connect().await.expect("connected")).await, 1);
    cluster.stop().await;
}

#[tokio::test]
async fn three_replicas_are_too_few_and_the_error_says_what_is_enough() {
    let error = Cluster::start(3, Counter::default).await.err().expect("refused").to_string();
    assert!(error.starts_with("3 replicas") && error.contains("at least 4"), "{error}");
}
