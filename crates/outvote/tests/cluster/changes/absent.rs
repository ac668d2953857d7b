//! Whoever was away finds the way, and who must not come back does not.

use super::fleet::{Fleet, copy_folder};
use outvote::{Cluster, Mode};

// H19, H20, H25: it knows none of the present members, and they find it.
// Faults: F-T05
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_slept_while_all_others_were_replaced_follows_and_votes() {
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
    assert!(fleet.report(last).replicas[3].away_since_us.is_some());
    fleet.restart(3).await;
    fleet.until_entered(&[3], 3).await;
    fleet.kill(last).await;
    fleet.write(3).await;
    fleet.assert_nothing_lost().await;
}

// H14, H16
// Faults: F-S12, F-S14, F-O06
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_wiped_disk_and_an_old_copy_get_no_vote_from_a_border_and_are_replaced() {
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
    // Four decide, so machine 3 votes for each of these.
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
