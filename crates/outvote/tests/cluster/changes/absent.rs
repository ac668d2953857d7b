//! Tests replicas that were offline during a membership change: they catch up, unless they must no
//! longer vote.

use super::fleet::{Fleet, copy_folder};
use crate::support::Counter;
use outvote::committee::ReplicaId;
use outvote::membership::Learner;
use outvote::replica::status::ChangeObstacle;
use outvote::{Cluster, Mode, Node, NodeDir};

// H19, H20, H25: the replica knows none of the current members, so they contact it.
// Faults: F-T05
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_member_that_was_offline_while_all_others_were_replaced_catches_up_and_votes() {
    let mut fleet = Fleet::of(4, Mode::Byzantine).await;
    fleet.write(3).await;
    fleet.kill(3).await;
    let mut last = 0;
    for old in 0..3 {
        last = fleet.change(None, &[old], 1).await[0];
        fleet.until("who has left deletes its key", || !fleet.has_key(old)).await;
        fleet.kill(old).await;
        fleet.write(3).await;
    }
    fleet.until("its absence is dated", || fleet.report(last).replicas[3].away_since_us.is_some()).await;
    fleet.restart(3).await;
    fleet.until_entered(&[3], 3).await;
    fleet.kill(last).await;
    fleet.write(3).await;
    fleet.assert_nothing_lost().await;
}

// H14, H16
// Faults: F-S12, F-S14, F-O06
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_wiped_disk_and_an_old_copy_regain_no_vote_in_a_new_epoch_and_are_replaced() {
    let mut fleet = Fleet::start(5, Cluster::of(5).mode(Mode::Federated)).await;
    fleet.write(3).await;
    fleet.kill(4).await;
    std::fs::remove_dir_all(fleet.data(4)).unwrap();
    fleet.restart(4).await;
    fleet.kill(3).await;
    let copy = tempfile::tempdir().unwrap();
    copy_folder(&fleet.data(3), copy.path());
    fleet.restart(3).await;
    fleet.change(Some(Mode::Byzantine), &[], 0).await;
    assert_eq!((fleet.may_vote(3), fleet.may_vote(4)), (Some(true), Some(false)));
    // The quorum is four, so machine 3 votes for each of these writes.
    fleet.write(3).await;
    fleet.change(None, &[4], 1).await;
    fleet.kill(2).await;
    fleet.write(3).await;
    fleet.restart(2).await;
    fleet.kill(3).await;
    copy_folder(copy.path(), &fleet.data(3));
    fleet.restart(3).await;
    fleet.until("it is found out", || fleet.report(3).epoch == 2 && fleet.may_vote(3) == Some(false)).await;
    fleet.write(3).await;
    assert!(fleet.members().iter().all(|machine| fleet.report(*machine).evidence.is_empty()));
    let new = fleet.change(None, &[3], 1).await[0];
    assert_eq!(fleet.may_vote(new), Some(true));
    fleet.assert_nothing_lost().await;
}

// H3
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_learner_that_computes_a_different_state_does_not_consent() {
    let mut fleet = Fleet::of(1, Mode::Federated).await;
    let (new, newcomer) = fleet.add_machine().await;
    fleet.kill(new).await;
    fleet.write(3).await;
    let home = NodeDir::new(fleet.cluster.home(ReplicaId(new)).unwrap());
    let other = Node::open(home, Counter::default()).unwrap().start().await.unwrap();
    let epoch = fleet.agree(None, &[], vec![newcomer]).await;
    // The new machine has compared digests by the time that it has copied twice more.
    for _ in 0..3 {
        fleet.write(1).await;
        let executed = *fleet.handle(0).last_executed().borrow();
        fleet.until("it copies", || *other.handle().last_executed().borrow() >= executed).await;
    }
    fleet
        .until("the members say why", || {
            fleet.report(0).changes[0].obstacle == ChangeObstacle::DifferentState
        })
        .await;
    assert_eq!((other.handle().changes()[0].come[0].consented, fleet.report(0).epoch), (false, 0));
    other.stop().await;
    std::fs::remove_file(fleet.data(new).join("state.redb")).unwrap();
    fleet.restart(new).await;
    fleet.until_changed(epoch).await;
    fleet.assert_nothing_lost().await;
}

// H18
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_learner_fetches_a_state_if_the_first_blocks_are_deleted() {
    let cluster = Cluster::of(1).mode(Mode::Federated).checkpoint_interval(8);
    let mut fleet = Fleet::start(1, cluster.configure(|config| config.limits.retain_blocks = 8)).await;
    fleet.write(60).await;
    fleet.change(None, &[], 1).await;
    fleet.write(3).await;
    fleet.assert_nothing_lost().await;
}

// H13, H18, H25
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_learner_signs_its_own_address_and_copies_again_if_its_state_is_lost() {
    let mut fleet = Fleet::of(1, Mode::Federated).await;
    fleet.write(3).await;
    let (new, newcomer) = fleet.add_machine().await;
    // The proposer gives another machine's address.
    let address = fleet.cluster.committee().addresses[0].clone();
    let epoch = fleet.agree(None, &[], vec![Learner { address, ..newcomer.clone() }]).await;
    fleet.until_changed(epoch).await;
    assert_eq!(fleet.handle(0).committee().addresses[1], newcomer.address);
    fleet.write(3).await;
    fleet.kill(new).await;
    std::fs::remove_file(fleet.data(new).join("state.redb")).unwrap();
    fleet.restart(new).await;
    // Both machines are needed for a quorum.
    fleet.write(3).await;
    fleet.assert_nothing_lost().await;
}

// D30
// Faults: F-X21
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn replicas_with_full_disks_replace_a_member_that_is_offline() {
    let mut fleet = Fleet::of(4, Mode::Byzantine).await;
    fleet.write(3).await;
    fleet.kill(3).await;
    (0..3).for_each(|machine| fleet.handle(machine).simulate_free_space(200 << 20));
    fleet.until("writes are refused", || (0..3).all(|machine| fleet.handle(machine).refuses_writes())).await;
    let new = fleet.change(None, &[3], 1).await[0];
    assert_eq!(fleet.may_vote(new), Some(true));
    (0..3).for_each(|machine| fleet.handle(machine).simulate_free_space(9_000 << 20));
    fleet.write(3).await;
    fleet.assert_nothing_lost().await;
}
