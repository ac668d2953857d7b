//! Tests that the configured retention limits the stored history.

use crate::support::{Counter, count_up, own, submit, until};
use crate::typed::Board;
use outvote::client::{ClientError, SubscriptionError};
use outvote::committee::ReplicaId;
use outvote::protocol::Sequence;
use outvote::{ClientExt, Cluster, Cursor};
use std::path::Path;

const MIB: u64 = 1 << 20;

fn bytes_in(folder: &Path) -> u64 {
    let files = std::fs::read_dir(folder).expect("a folder").filter_map(Result::ok);
    files.map(|file| file.metadata().map_or(0, |metadata| metadata.len())).sum()
}

// Faults: F-X06
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn the_log_and_the_archive_stay_bounded_and_a_restart_works() {
    let builder = Cluster::of(4).checkpoint_interval(4).configure(|config| {
        config.limits.retain_blocks = 12;
        config.limits.log_segment_mib = 1;
    });
    let mut cluster = builder.start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    let payload = vec![b'x'; 60_000];
    for expected in 1..=150 {
        assert_eq!(submit(&client, &payload).await, expected);
    }
    // 9 MB went through each log, and through each archive.
    for id in (0..4).map(ReplicaId) {
        let log = cluster.home(id).unwrap().join("data/log");
        until(&format!("the log of {id} is short"), || bytes_in(&log) < 5 * MIB).await;
    }
    // The checkpoint determines which blocks are deleted. It becomes stable once its state is on
    // three disks, which may be slow.
    for id in (0..4).map(ReplicaId) {
        until("the last checkpoint is stable", || own(&cluster, id).stable_checkpoint >= 148).await;
    }
    // The replicas may still be deleting blocks. A request for a deleted block returns the oldest
    // available one.
    let mut oldest = Sequence(1);
    let block = loop {
        let reader = cluster.client().await.expect("connected");
        let mut follow = reader.follow(oldest).await.expect("followed");
        match follow.next().await.expect("an answer") {
            Err(ClientError::StreamGone { oldest: later }) => {
                assert!(later > oldest, "{later} is the oldest and was asked for as {oldest}");
                oldest = later;
            }
            other => break other.expect("the oldest block"),
        }
    };
    assert_eq!(block.header.sequence, oldest);
    let pruned = client.typed::<Board>().subscribe(Cursor::START).next().await;
    let is_reported =
        matches!(pruned, Some(Err(SubscriptionError::Pruned { oldest, .. })) if oldest > Cursor::START);
    assert!(is_reported, "{pruned:?}");
    // The report may be 100 ms old, and a resent request may add a block.
    let executed = || own(&cluster, ReplicaId(0)).executed;
    until(&format!("twelve blocks are kept from {oldest} on"), || oldest.0 + 12 <= executed() + 1).await;
    assert!(oldest.0 + 40 > executed(), "{oldest} of {}", executed());

    for id in (0..4).map(ReplicaId) {
        cluster.stop_replica(id).await.expect("stopped");
    }
    for id in (0..4).map(ReplicaId) {
        let bytes = cluster.home(id).unwrap().join("data/state.redb").metadata().expect("there").len();
        assert!(bytes < 8 * MIB, "what was given up is deleted: {bytes} bytes");
        cluster.start_replica(id).await.expect("started again");
    }
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 151);
    cluster.stop().await;
}
