//! Tests replicas whose application state is wrong, lost or out of date.

use crate::support::{Counter, PATIENCE, count_up, leader, own, settled, submit, until, until_level};
use crate::wire::{connect_to, hear, say};
use outvote::{Blob, Cluster, Outcome, ReplicaId, Sequence};
use outvote_transport::{FrameReader, FrameWriter};
use outvote_types::{ToClient, ToReplica};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

const LAST: ReplicaId = ReplicaId(3);

/// Makes the replicas' counters, of which the last one counts wrongly while the flag is set.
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
    for expected in 1..=3 {
        assert_eq!(count_up(&client).await, expected);
    }
    is_wrong.store(true, Ordering::SeqCst);
    assert_eq!(count_up(&client).await, 4);
    until_level(&cluster, LAST, ReplicaId(0)).await;
    is_wrong.store(false, Ordering::SeqCst);
    for expected in 5..=30 {
        assert_eq!(count_up(&client).await, expected);
    }
    until_level(&cluster, LAST, ReplicaId(0)).await;
    until("its state is that of the others", || {
        let (own, others) = (own(&cluster, LAST), own(&cluster, ReplicaId(0)));
        !own.repairing
            && own.state_digest_at == others.state_digest_at
            && own.state_digest == others.state_digest
    })
    .await;
    cluster.stop().await;
}

/// Waits until this replica gives its part of a receipt for the first operation of this block, or
/// gives it no more.
async fn until_receipts(
    (reader, writer): &mut (FrameReader, FrameWriter),
    sequence: Sequence,
    are_given: bool,
) {
    let mut is_given = !are_given;
    while is_given != are_given {
        assert!(say(writer, &ToReplica::ReceiptAt { id: 1, sequence, position: 0 }).await);
        is_given = loop {
            if let ToClient::Receipt { parts, .. } = hear(reader).await.expect("goes on") {
                break parts.is_some();
            }
        };
    }
}

// C4: whoever gets no word of it on what it executed gets no answer to a question either, from the
// same moment on.
// Faults: F-P08
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_knows_its_state_for_wrong_answers_no_question() {
    let is_wrong = Arc::new(AtomicBool::new(false));
    let make = with_a_wrong_one(Arc::clone(&is_wrong));
    let mut cluster = Cluster::of(4).checkpoint_interval(4).start(make).await.expect("started");
    let client = cluster.client().await.expect("connected");
    // Not in the first block: a view begins with an empty one.
    let finished = client.submit_bytes(b"up".to_vec()).await.expect("submitted");
    let Outcome::Committed(done) = settled(&client, finished).await.outcome else { panic!("not committed") };
    let mut connection = connect_to(&cluster, LAST).await;
    let given = until_receipts(&mut connection, done.sequence, true);
    tokio::time::timeout(PATIENCE, given).await.expect("in time");
    // With one of the others gone no checkpoint becomes stable, so nothing repairs it.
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
    let question = Blob::new(b"count".to_vec()).unwrap();
    assert!(say(&mut writer, &ToReplica::Query { id: 2, min_sequence: Sequence(0), question }).await);
    let answer = tokio::time::timeout(Duration::from_millis(300), hear(&mut reader)).await;
    assert!(answer.is_err(), "{answer:?}");
    cluster.stop().await;
}

// C1: bytes bring checkpoints long before the interval ends, at the same blocks after a restart,
// and the log may drop what they cover.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bytes_bring_checkpoints_that_a_restart_does_not_move() {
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
    until_level(&cluster, LAST, ReplicaId(0)).await;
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

// E11: executed blocks are archived before the state that they led to is flushed. A restart
// executes them again, from the log.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn blocks_that_are_archived_ahead_of_the_state_are_executed_again() {
    let mut cluster = Cluster::of(4).start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    let operation = vec![b'x'; 60_000];
    for expected in 1..=80 {
        assert_eq!(submit(&client, &operation).await, expected);
    }
    let id = ReplicaId(1);
    // Each of them has a block, one after the other.
    until("all of it is executed there, too", || own(&cluster, id).executed >= 80).await;
    cluster.stop_replica(id).await.expect("stopped");
    // Its first portion of blocks has four MiB, and the first flush of its state would come at
    // sixteen.
    let bytes = cluster.home(id).unwrap().join("data/state.redb").metadata().expect("there").len();
    assert!(bytes > 3 << 20, "the blocks are there: {bytes} bytes");
    cluster.start_replica(id).await.expect("started again");
    assert_eq!(count_up(&client).await, 81);
    until_level(&cluster, id, ReplicaId(0)).await;
    until("its state is that of the others", || {
        let (own, others) = (own(&cluster, id), own(&cluster, ReplicaId(0)));
        own.state_digest_at == others.state_digest_at && own.state_digest == others.state_digest
    })
    .await;
    cluster.stop().await;
}

// A replica that was away for longer than the others keep blocks fetches the state, and names no
// block below the hole.
// Faults: F-X05, F-P13
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_was_away_for_long_fetches_the_state_also_when_interrupted() {
    let builder = Cluster::of(4).checkpoint_interval(4).configure(|config| config.limits.retain_blocks = 4);
    let mut cluster = builder.start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    cluster.stop_replica(LAST).await.expect("stopped");
    for expected in 2..=100 {
        assert_eq!(count_up(&client).await, expected);
    }
    // A client needs two answers, so a third replica may execute late, and nobody gives up blocks
    // before it has.
    for id in (0..3).map(ReplicaId) {
        until("the first blocks are given up", || own(&cluster, id).stable_checkpoint > 80).await;
    }
    // What they still have in memory would do instead of the state, so they begin with an empty
    // one, and take checkpoints anew.
    for id in (0..3).map(ReplicaId) {
        cluster.stop_replica(id).await.expect("stopped");
        cluster.start_replica(id).await.expect("started");
    }
    for expected in 101..=112 {
        assert_eq!(count_up(&client).await, expected);
    }
    for _ in 0..3 {
        // Stopped in the middle of whatever it is doing.
        cluster.start_replica(LAST).await.expect("started");
        tokio::time::sleep(std::time::Duration::from_millis(60)).await;
        cluster.stop_replica(LAST).await.expect("stopped");
    }
    cluster.start_replica(LAST).await.expect("started");
    for expected in 113..=122 {
        assert_eq!(count_up(&client).await, expected);
    }
    until_level(&cluster, LAST, ReplicaId(0)).await;
    // There is a hole in its history now, and it says where the history goes on.
    let (mut reader, mut writer) = connect_to(&cluster, LAST).await;
    assert!(say(&mut writer, &ToReplica::Follow { from: Sequence(2) }).await);
    let oldest = loop {
        match hear(&mut reader).await.expect("goes on") {
            ToClient::StreamGone { oldest } => break oldest,
            ToClient::Block { header, .. } => {
                assert!(header.body.sequence < Sequence(50), "no block is left out")
            }
            _ => {}
        }
    };
    assert!(oldest > Sequence(50), "the state was fetched: {oldest}");
    // It carries its share: without one of the others, it is needed.
    cluster.stop_replica(ReplicaId(1)).await.expect("stopped");
    for expected in 123..=127 {
        assert_eq!(count_up(&client).await, expected);
    }
    cluster.stop().await;
}

// Blocks are kept for good unless told otherwise: those from before a hole, too.
// Faults: F-X05
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_was_kept_before_a_state_was_fetched_outlives_the_next_restart() {
    let configured = AtomicUsize::new(0);
    let builder = Cluster::of(4).checkpoint_interval(4).configure(move |config| {
        let is_last = configured.fetch_add(1, Ordering::SeqCst) == LAST.index();
        config.limits.retain_blocks = if is_last { 0 } else { 4 };
    });
    let mut cluster = builder.start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    for expected in 1..=3 {
        assert_eq!(count_up(&client).await, expected);
    }
    until("it has the first blocks, too", || own(&cluster, LAST).executed >= 3).await;
    cluster.stop_replica(LAST).await.expect("stopped");
    for expected in 4..=100 {
        assert_eq!(count_up(&client).await, expected);
    }
    // What they still have in memory would do instead of the state, so they begin with an empty
    // one.
    for id in (0..3).map(ReplicaId) {
        until("the first blocks are given up", || own(&cluster, id).stable_checkpoint > 80).await;
        cluster.stop_replica(id).await.expect("stopped");
        cluster.start_replica(id).await.expect("started");
    }
    for expected in 101..=112 {
        assert_eq!(count_up(&client).await, expected);
    }
    cluster.start_replica(LAST).await.expect("started");
    assert_eq!(count_up(&client).await, 113);
    for _ in 0..2 {
        until_level(&cluster, LAST, ReplicaId(0)).await;
        let (mut reader, mut writer) = connect_to(&cluster, LAST).await;
        assert!(say(&mut writer, &ToReplica::Follow { from: Sequence(1) }).await);
        let mut shown = Vec::new();
        let oldest = loop {
            match hear(&mut reader).await.expect("goes on") {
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
