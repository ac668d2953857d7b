//! Tests replicas whose application state is wrong, lost or out of date.

use crate::support::{
    Counter, PATIENCE, assert_counts, count_up, leader, own, settled, submit, until, until_caught_up,
};
use crate::wire::{connect_to, receive, say};
use outvote::client::untyped::Outcome;
use outvote::committee::ReplicaId;
use outvote::protocol::{Blob, Sequence};
use outvote::testing::ClusterBuilder;
use outvote::{Application, Cluster, NodeDir};
use outvote_transport::{FrameReader, FrameWriter};
use outvote_types::{ToClient, ToReplica};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

const LAST: ReplicaId = ReplicaId(3);

/// Creates the replicas' counters. The last one counts wrongly while the flag is set.
fn with_a_wrong_one(flag: Arc<AtomicBool>) -> impl Fn() -> Counter + Send + 'static {
    let made = AtomicUsize::new(0);
    move || {
        let is_last = made.fetch_add(1, Ordering::SeqCst) == LAST.index();
        Counter { is_wrong: is_last.then(|| Arc::clone(&flag)) }
    }
}

// C4: a replica whose state is outvoted stops answering, repairs itself, and counts with the others
// again.
// Faults: F-P08
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_miscounted_is_outvoted_and_repairs_itself() {
    let is_wrong = Arc::new(AtomicBool::new(false));
    let make = with_a_wrong_one(Arc::clone(&is_wrong));
    let cluster = Cluster::of(4).checkpoint_interval(4).start(make).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_counts(&client, 1..=3).await;
    is_wrong.store(true, Ordering::SeqCst);
    assert_eq!(count_up(&client).await, 4);
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    is_wrong.store(false, Ordering::SeqCst);
    assert_counts(&client, 5..=30).await;
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    until("its state is that of the others", || {
        let others = own(&cluster, ReplicaId(0));
        let own = own(&cluster, LAST);
        !own.repairing
            && own.state_digest_at == others.state_digest_at
            && own.state_digest == others.state_digest
    })
    .await;
    cluster.stop().await;
}

/// Waits until this replica starts or stops serving its part of the receipt for this block's first
/// operation.
async fn until_receipts(
    (reader, writer): &mut (FrameReader, FrameWriter),
    sequence: Sequence,
    are_given: bool,
) {
    let mut is_given = !are_given;
    while is_given != are_given {
        assert!(say(writer, &ToReplica::ReceiptAt { id: 1, sequence, position: 0 }).await);
        is_given = loop {
            if let ToClient::Receipt { parts, .. } = receive(reader).await.expect("goes on") {
                break parts.is_some();
            }
        };
    }
}

// C4: a replica stops answering queries at the same moment at which it stops signing results.
// Faults: F-P08
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_knows_its_state_is_wrong_answers_no_query() {
    assert_a_wrong_replica_answers_no_query(|counter| counter).await;
}

pub(crate) async fn assert_a_wrong_replica_answers_no_query<A: Application>(wrap: fn(Counter) -> A) {
    let is_wrong = Arc::new(AtomicBool::new(false));
    let counter = with_a_wrong_one(Arc::clone(&is_wrong));
    let make = move || wrap(counter());
    let mut cluster = Cluster::of(4).checkpoint_interval(4).start(make).await.expect("started");
    let client = cluster.client().await.expect("connected");
    // The operation is not in the first block, because a view begins with an empty one.
    let finished = client.submit_bytes(b"up".to_vec()).await.expect("submitted");
    let Outcome::Committed(done) = settled(&client, finished).await.outcome else { panic!("not committed") };
    let mut connection = connect_to(&cluster, LAST).await;
    let given = until_receipts(&mut connection, done.sequence, true);
    tokio::time::timeout(PATIENCE, given).await.expect("in time");
    // With another replica stopped, no checkpoint becomes stable, so the state is not repaired.
    let leads = leader(&cluster);
    let gone = (0..3).map(ReplicaId).find(|id| *id != leads).expect("one that follows");
    cluster.stop_replica(gone).await.expect("stopped");
    is_wrong.store(true, Ordering::SeqCst);
    // One of four blocks in a row is a checkpoint.
    for _ in 0..4 {
        count_up(&client).await;
    }
    let given_no_more = until_receipts(&mut connection, done.sequence, false);
    tokio::time::timeout(PATIENCE, given_no_more).await.expect("in time");
    let (mut reader, mut writer) = connection;
    let query = Blob::new(b"count".to_vec()).unwrap();
    assert!(say(&mut writer, &ToReplica::Query { id: 2, min_sequence: Sequence(0), query }).await);
    let answer = tokio::time::timeout(Duration::from_millis(300), receive(&mut reader)).await;
    assert!(answer.is_err(), "{answer:?}");
    cluster.stop().await;
}

// C1: the size limit triggers checkpoints long before the interval ends, at the same blocks after a
// restart, and the log may drop the blocks that they cover.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn the_size_limit_triggers_checkpoints_that_a_restart_does_not_move() {
    let builder = Cluster::of(4).checkpoint_interval(1_000_000).checkpoint_bytes(20_000);
    let mut cluster = builder.start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    let mut operation = vec![b'u'; 1_500];
    for round in 0..3u16 {
        for _ in 0..10 {
            submit(&client, &operation).await;
            operation.push(b'p');
        }
        let id = ReplicaId(round + 1);
        cluster.stop_replica(id).await.expect("stopped");
        cluster.start_replica(id).await.expect("started");
    }
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    let before = own(&cluster, LAST).executed;
    for _ in 0..30 {
        submit(&client, &operation).await;
    }
    // A checkpoint needs three equal votes, and three of the four were restarted in the middle of
    // an interval.
    for id in (0..4).map(ReplicaId) {
        until("the checkpoints are stable", || own(&cluster, id).stable_checkpoint > before).await;
        assert!(!own(&cluster, id).repairing, "replica {id} went with the others");
    }
    cluster.stop().await;
}

// E11: executed blocks are archived before their state is flushed. A restart executes them again
// from the log.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn blocks_that_are_archived_ahead_of_the_state_are_executed_again() {
    let mut cluster = Cluster::of(4).start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    let operation = vec![b'x'; 60_000];
    for expected in 1..=80 {
        assert_eq!(submit(&client, &operation).await, expected);
    }
    let id = ReplicaId(1);
    // Each operation has its own block.
    until("all of it is executed there, too", || own(&cluster, id).executed >= 80).await;
    cluster.kill_replica(id).await.expect("stopped");
    // The first batch of archived blocks has 4 MiB, and no checkpoint has flushed the state yet.
    let bytes = cluster.home(id).unwrap().join("data/state.redb").metadata().expect("there").len();
    assert!(bytes > 3 << 20, "the blocks are there: {bytes} bytes");
    cluster.start_replica(id).await.expect("started again");
    assert_eq!(count_up(&client).await, 81);
    until_caught_up(&cluster, id, ReplicaId(0)).await;
    until("its state is that of the others", || {
        let others = own(&cluster, ReplicaId(0));
        let own = own(&cluster, id);
        own.state_digest_at == others.state_digest_at && own.state_digest == others.state_digest
    })
    .await;
    cluster.stop().await;
}

// A replica that was offline for longer than the others keep blocks fetches the state, and offers
// no block from before the gap.
// Faults: F-X05, F-P13
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_replica_that_was_offline_for_long_fetches_the_state_even_if_interrupted() {
    let builder = Cluster::of(4).checkpoint_interval(4).configure(|config| config.limits.retain_blocks = 4);
    let mut cluster = builder.start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    cluster.stop_replica(LAST).await.expect("stopped");
    assert_counts(&client, 2..=100).await;
    // A client needs only two results, so the third replica may lag, and no replica deletes blocks
    // before executing them.
    for id in (0..3).map(ReplicaId) {
        until("the first blocks are given up", || own(&cluster, id).stable_checkpoint > 80).await;
    }
    // Restart the replicas, or they could serve blocks from memory instead of the state. They then
    // take new checkpoints.
    for id in (0..3).map(ReplicaId) {
        cluster.stop_replica(id).await.expect("stopped");
        cluster.start_replica(id).await.expect("started");
    }
    assert_counts(&client, 101..=112).await;
    for _ in 0..3 {
        // Stop the replica in the middle of its work.
        cluster.start_replica(LAST).await.expect("started");
        tokio::time::sleep(std::time::Duration::from_millis(60)).await;
        cluster.stop_replica(LAST).await.expect("stopped");
    }
    cluster.start_replica(LAST).await.expect("started");
    assert_counts(&client, 113..=122).await;
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    // The replica's history now has a gap, and it reports the first block after the gap.
    let (mut reader, mut writer) = connect_to(&cluster, LAST).await;
    assert!(say(&mut writer, &ToReplica::Follow { from: Sequence(2) }).await);
    let oldest = loop {
        match receive(&mut reader).await.expect("goes on") {
            ToClient::StreamGone { oldest } => break oldest,
            ToClient::Block { header, .. } => {
                assert!(header.body.sequence < Sequence(50), "no block is left out")
            }
            _ => {}
        }
    };
    assert!(oldest > Sequence(50), "the state was fetched: {oldest}");
    // The replica votes again, because a quorum needs it once another one is stopped.
    cluster.stop_replica(ReplicaId(1)).await.expect("stopped");
    assert_counts(&client, 123..=127).await;
    cluster.stop().await;
}

// By default, blocks are kept forever, including those from before a gap.
// Faults: F-X05
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn blocks_from_before_a_state_transfer_survive_the_next_restart() {
    let pruning = (0..3).map(ReplicaId);
    let builder = pruning.clone().fold(Cluster::of(4).checkpoint_interval(4), ClusterBuilder::without);
    let mut cluster = builder.start(Counter::default).await.expect("started");
    for id in pruning {
        let config = NodeDir::new(cluster.home(id).expect("exists")).config();
        std::fs::write(config, "limits.retain_blocks = 4").expect("written");
        cluster.start_replica(id).await.expect("started");
    }
    let client = cluster.client().await.expect("connected");
    assert_counts(&client, 1..=3).await;
    until("it has the first blocks, too", || own(&cluster, LAST).executed >= 3).await;
    cluster.stop_replica(LAST).await.expect("stopped");
    assert_counts(&client, 4..=100).await;
    // Restart the replicas, or they could serve blocks from memory instead of the state.
    for id in (0..3).map(ReplicaId) {
        until("the first blocks are given up", || own(&cluster, id).stable_checkpoint > 80).await;
        cluster.stop_replica(id).await.expect("stopped");
        cluster.start_replica(id).await.expect("started");
    }
    assert_counts(&client, 101..=112).await;
    cluster.start_replica(LAST).await.expect("started");
    assert_eq!(count_up(&client).await, 113);
    for _ in 0..2 {
        until_caught_up(&cluster, LAST, ReplicaId(0)).await;
        let (mut reader, mut writer) = connect_to(&cluster, LAST).await;
        assert!(say(&mut writer, &ToReplica::Follow { from: Sequence(1) }).await);
        let mut shown = Vec::new();
        let oldest = loop {
            match receive(&mut reader).await.expect("goes on") {
                ToClient::StreamGone { oldest } => break oldest,
                ToClient::Block { header, .. } => shown.push(header.body.sequence.0),
                _ => {}
            }
        };
        assert!(oldest > Sequence(50), "the state was fetched: {oldest}");
        assert!(shown.starts_with(&[1, 2, 3]), "{shown:?}");
        cluster.stop_replica(LAST).await.expect("stopped");
        cluster.start_replica(LAST).await.expect("started");
    }
    cluster.stop().await;
}
