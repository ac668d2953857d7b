//! Changes the program while a crash-tolerant replica sleeps.

use super::{Adds, FIRST, StoppedReplica, Story};
use crate::support::until;
use outvote::committee::ReplicaId;
use outvote::{Mode, NodeDir};
use std::sync::atomic::Ordering;

// E21
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_crash_tolerant_replica_that_slept_through_an_upgrade_answers_only_once_it_is_repaired() {
    let mut story = Story::start(3, Mode::Federated, 0).await;
    let (awake, sleeper) = ([FIRST, ReplicaId(1)], ReplicaId(2));
    story.cluster.stop_replica(sleeper).await.unwrap();
    story.write(&story.cluster.client().await.unwrap()).await;
    story.until_intact(&awake).await.unwrap();
    story.cluster.stop_replica(awake[1]).await.unwrap();
    let missed = story.cluster.handle(FIRST).unwrap().last_executed().borrow().0;
    // The first replica and the sleeper are a quorum, but cannot agree on a checkpoint.
    story.restart(&[FIRST], 1000).await.unwrap();
    story.cluster.start_replica(sleeper).await.unwrap();
    let executed = || story.cluster.report(sleeper).unwrap().replicas[sleeper.index()].executed;
    until("the sleeper has executed the missed command", || executed() > missed).await;
    assert_eq!(story.cluster.handle(sleeper).unwrap().query(Vec::new()).await, None);
    story.restart(&[awake[1]], 1000).await.unwrap();
    story.until_intact(&[sleeper]).await.unwrap();
    story.cluster.stop().await;
}

// E21
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_crash_tolerant_replica_that_is_upgraded_first_is_silent_until_its_peers_follow() {
    let mut story = Story::start(3, Mode::Federated, 0).await;
    let (awake, sleeper) = ([FIRST, ReplicaId(1)], ReplicaId(2));
    story.cluster.stop_replica(sleeper).await.unwrap();
    story.write(&story.cluster.client().await.unwrap()).await;
    story.until_intact(&awake).await.unwrap();
    story.program.store(1000, Ordering::SeqCst);
    story.cluster.start_replica(sleeper).await.unwrap();
    let executed = |id| *story.cluster.handle(id).unwrap().last_executed().borrow();
    until("the sleeper has executed the missed command", || executed(sleeper) >= executed(FIRST)).await;
    assert_eq!(story.cluster.handle(sleeper).unwrap().query(Vec::new()).await, None);
    story.restart(&awake, 1000).await.unwrap();
    story.until_intact(&[sleeper]).await.unwrap();
    story.cluster.stop().await;
}

// E20
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn replicas_that_have_not_noticed_their_upgrade_make_a_checkpoint_for_a_peer_that_needs_one() {
    let mut story = Story::start(3, Mode::Federated, 0).await;
    let (awake, sleeper) = ([FIRST, ReplicaId(1)], ReplicaId(2));
    // The sleeper first misses no checkpoint, and then one. Finally, a new machine joins.
    for (program, commands) in [(2, 1), (3, 9), (4, 1)] {
        story.cluster.stop_replica(sleeper).await.unwrap();
        let client = story.cluster.client().await.unwrap();
        for _ in 0..commands {
            story.write(&client).await;
        }
        story.until_intact(&awake).await.unwrap();
        for id in awake {
            story.cluster.stop_replica(id).await.unwrap();
            // This deletes the savepoint, so the start has no block to compare.
            StoppedReplica::open(&NodeDir::new(story.cluster.home(id).unwrap()), Box::new(Adds(program)))
                .unwrap();
        }
        story.restart(&awake, program).await.unwrap();
        if program == 4 {
            let new = story.invite().await;
            story.until_intact(&[new]).await.unwrap();
        } else {
            story.restart(&[sleeper], program).await.unwrap();
        }
    }
    story.cluster.stop().await;
}
