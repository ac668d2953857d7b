//! Tests every Byzantine behaviour of `outvote traitor`, in the leader and in a follower.

use crate::support::{Counter, count_of, count_up, leader, own};
use outvote::Cluster;
use outvote::committee::ReplicaId;
use outvote::testing::Lie;
use std::time::Duration;

/// The time limit for one operation while a lie is outvoted. It is shorter than that of `count_up`,
/// so that a failure can be diagnosed.
const PATIENCE: Duration = Duration::from_secs(25);

/// Tests the lie once from the leader and once from a follower. Each needs its own cluster, because
/// f is 1 and a replica that has lied counts as faulty from then on.
async fn lie(lie: Lie) {
    for step in [0, 1] {
        let cluster = Cluster::start(4, Counter::default).await.expect("started");
        let client = cluster.client().await.expect("connected");
        assert_eq!(count_up(&client).await, 1);
        let liar = ReplicaId((leader(&cluster).0 + step) % 4);
        assert_eq!(cluster.handle(liar).expect("running").demo().lies_told(lie.name()), 0);
        cluster.start_lying(liar, lie).expect("a demo cluster");
        for expected in 2..=6 {
            let counted = tokio::time::timeout(PATIENCE, count_up(&client)).await;
            let views = || (0..4).map(|id| own(&cluster, ReplicaId(id))).collect::<Vec<_>>();
            assert_eq!(counted.ok(), Some(expected), "while {liar} does {lie:?}: {:#?}", views());
        }
        let answer = client.query_stale("").await.expect("a question is answered");
        assert_eq!(count_of(&answer.answer), 6, "while {liar} does {lie:?}");
        if step == 0 {
            assert!(cluster.has_lied(liar, lie).await, "the leader never did {lie:?}");
        }
        cluster.stop_lying(liar).expect("a demo cluster");
        assert_eq!(count_up(&client).await, 7, "after {liar} did {lie:?}");
        cluster.stop().await;
    }
}

// Faults: F-R01, F-L03
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn silence_and_slowness_are_outvoted() {
    lie(Lie::Mute).await;
    lie(Lie::Slow).await;
}

// Faults: F-L01, F-R08
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn forks_and_forgeries_are_outvoted() {
    lie(Lie::Equivocate).await;
    lie(Lie::Forge).await;
}

// Faults: F-L09, F-L05
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn halved_batches_and_censorship_are_outvoted() {
    lie(Lie::HalfBatch).await;
    lie(Lie::Censor).await;
}

// Faults: F-R20, F-N02
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn false_responses_and_replays_are_outvoted() {
    lie(Lie::CorruptAnswers).await;
    lie(Lie::Replay).await;
}
