//! Tests replacing, adding and removing replicas, and changing the mode, under write load.

use super::fleet::Fleet;
use outvote::committee::ReplicaId;
use outvote::testing::ClusterError;
use outvote::{Cluster, Mode, NodeError};

// H3, H6, H13, H17, H18, H19
// Faults: F-O05
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_dead_member_is_replaced_under_load() {
    let mut fleet = Fleet::of(4, Mode::Byzantine).await;
    fleet.kill(3).await;
    fleet.write(20).await;
    fleet.until("its absence is dated", || fleet.report(0).replicas[3].away_since_us.is_some()).await;
    let version = fleet.data(0).join("VERSION");
    assert_eq!(
        std::fs::read_to_string(&version).unwrap(),
        "outvote data 1\n",
        "older programs still open it"
    );
    fleet.begin_writing(3);
    fleet.until_written(10).await;
    let new = fleet.change(None, &[3], 1).await[0];
    fleet.until_written(20).await;
    println!("the longest pause of a writer: {:?}", fleet.end_writing().await);
    assert_eq!(fleet.handle(new).place(), Some(ReplicaId(3)));
    fleet.until("all know that all have entered", || fleet.report(0).entered == [0, 1, 2, 3]).await;
    assert_eq!(fleet.report(0).replicas[3].address, fleet.report(new).replicas[3].address);
    fleet.until("the old log goes", || !fleet.data(0).join("log").exists()).await;
    assert_eq!(std::fs::read_to_string(&version).unwrap(), "outvote data 2\n");
    // A quorum now needs the new machine's vote.
    fleet.kill(1).await;
    fleet.write(3).await;
    fleet.assert_nothing_lost().await;
}

// H1, H4, H13, H21
// Faults: F-O15
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn all_four_are_replaced_and_the_cluster_grows_to_seven_and_shrinks_to_four() {
    let mut fleet = Fleet::start(4, Cluster::of(4).checkpoint_interval(32)).await;
    fleet.begin_writing(2);
    for old in 0..4 {
        let (new, newcomer) = fleet.add_machine().await;
        let epoch = fleet.agree(None, &[old], vec![newcomer]).await;
        // Each round kills a different machine, as soon as any machine has the epoch's final block.
        let victim = if old % 2 == 0 { new } else { old + 1 };
        fleet.until("the border", || fleet.cluster.committee().committee.epoch().0 == epoch).await;
        fleet.restart(victim).await;
        fleet.until_changed(epoch).await;
        fleet.until("who has left deletes its key", || !fleet.has_key(old)).await;
        assert_eq!(fleet.report(old).standing, outvote::replica::status::Standing::Former);
        fleet.kill(old).await;
        fleet.until_written(4).await;
    }
    let refused = fleet.cluster.start_replica(ReplicaId(0)).await;
    assert!(matches!(refused, Err(ClusterError::Node(NodeError::Left { .. }))), "{refused:?}");
    fleet.change(None, &[], 1).await;
    fleet.change(None, &[], 2).await;
    let report = fleet.report(4);
    assert_eq!((report.n, report.f, report.quorum), (7, 2, 5));
    for machine in fleet.members() {
        fleet.restart(machine).await;
    }
    fleet.until_written(4).await;
    fleet.change(None, &[4, 6], 0).await;
    fleet.change(None, &[5], 0).await;
    assert_eq!((fleet.members(), fleet.report(7).n), (vec![7, 8, 9, 10], 4));
    fleet.until_written(4).await;
    fleet.assert_nothing_lost().await;
}

// H4, H6, H15
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn one_federated_replica_becomes_three_and_then_four_that_outvote_a_liar() {
    let mut fleet = Fleet::of(1, Mode::Federated).await;
    fleet.write(10).await;
    fleet.begin_writing(2);
    fleet.change(None, &[], 2).await;
    assert_eq!((fleet.report(1).mode, fleet.report(1).quorum), (Mode::Federated, 2));
    fleet.until_written(10).await;
    fleet.change(Some(Mode::Byzantine), &[], 1).await;
    fleet.until_written(10).await;
    println!("the longest pause of a writer: {:?}", fleet.end_writing().await);
    assert_eq!((fleet.report(3).mode, fleet.report(3).f), (Mode::Byzantine, 1));
    let view = fleet.report(0).replicas[0].view;
    let liar = *fleet
        .members()
        .iter()
        .find(|machine| u64::from(fleet.handle(**machine).me().0) == view % 4)
        .unwrap();
    fleet.cluster.behave(ReplicaId(liar), "equivocate").unwrap();
    fleet.begin_writing(2);
    // A replica that received both proposals holds the evidence.
    let holder = || (0..4).find(|machine| *machine != liar && !fleet.report(*machine).evidence.is_empty());
    fleet.until("the liar is caught", || holder().is_some()).await;
    let other = holder().unwrap();
    fleet.until_written(5).await;
    fleet.end_writing().await;
    let evidence = format!("evidence-2-{:.8}.json", fleet.report(other).evidence[0].id.to_hex());
    // Return to crash-tolerant mode without the liar.
    fleet.change(Some(Mode::Federated), &[liar], 0).await;
    // X4: the liar has left, so the alarm ends, but the proof is kept.
    assert!(fleet.report(other).evidence.is_empty() && fleet.data(other).join(evidence).is_file());
    fleet.write(3).await;
    fleet.assert_nothing_lost().await;
}
