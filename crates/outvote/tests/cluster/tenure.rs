//! Tests scheduled leader rotation, which the committee can enable.

use crate::support::{Counter, assert_counts, count_up, until_caught_up, view};
use outvote::Cluster;
use outvote::committee::ReplicaId;
use std::time::{Duration, Instant};

const FOLLOWER: ReplicaId = ReplicaId(3);

/// Starts a cluster with leader rotation. The view timeout is long, so that only rotation changes
/// the view.
async fn rotating(blocks: u64, time: Duration) -> Cluster {
    let builder = Cluster::of(4).tenure(blocks, time).configure(|config| config.timeouts.view_ms = 10_000);
    builder.start(Counter::default).await.expect("started")
}

fn nobody_is_accused(cluster: &Cluster) {
    for id in (0..4).map(ReplicaId) {
        assert!(
            cluster.report(id).expect("running").evidence.is_empty(),
            "a turn that ends is nobody's fault"
        );
    }
}

// P12: under load, each leader proposes its share of blocks without disturbing clients. An idle
// leader is not rotated.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn leaders_rotate_after_a_number_of_blocks_but_not_when_idle() {
    let cluster = rotating(10, Duration::ZERO).await;
    let client = cluster.client().await.expect("connected");
    assert_counts(&client, 1..=100).await;
    until_caught_up(&cluster, FOLLOWER, ReplicaId(0)).await;
    // The last block may have ended a turn, and the next leader is idle, so at most one more turn
    // follows.
    tokio::time::sleep(Duration::from_millis(2_500)).await;
    let turns = view(&cluster);
    // Each consecutive operation takes one block, and each view begins with a block that does not
    // count.
    assert!((9..=10).contains(&turns), "{turns} turns for a hundred blocks");
    nobody_is_accused(&cluster);
    cluster.stop().await;
}

// P12: rotation by time, counted from the leader's first work.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn leaders_rotate_after_a_time_but_not_when_idle() {
    let cluster = rotating(0, Duration::from_millis(500)).await;
    let client = cluster.client().await.expect("connected");
    tokio::time::sleep(Duration::from_millis(1_500)).await;
    assert_eq!(view(&cluster), 0, "without any work nobody's turn begins");
    let begun = Instant::now();
    let mut expected = 0;
    while view(&cluster) < 4 {
        assert!(begun.elapsed() < Duration::from_secs(30), "nobody's turn ends");
        expected += 1;
        assert_eq!(count_up(&client).await, expected);
    }
    let busy = begun.elapsed();
    // Reports lag, so one more turn may have ended before the work did.
    tokio::time::sleep(Duration::from_secs(1)).await;
    let turns = view(&cluster);
    assert!(u128::from(turns) <= busy.as_millis() / 500 + 1, "{turns} turns of half a second in {busy:?}");
    // The last leader's turn still ends, but the next leader is idle, so its turn never begins. If
    // idle leaders rotated, there would be six turns in this time.
    tokio::time::sleep(Duration::from_secs(3)).await;
    let last = view(&cluster);
    assert!(last <= turns + 1, "{last} after {turns}: an idle cluster does not rotate");
    nobody_is_accused(&cluster);
    cluster.stop().await;
}
