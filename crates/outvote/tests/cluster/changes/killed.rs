//! Tests crashes at each step of entering a new epoch (H13). An obstacle placed before a step makes
//! the node stop exactly there.

use super::fleet::{Fleet, copy_folder};
use outvote::Mode;
use outvote::committee::ReplicaId;
use std::fs;
use std::time::Duration;
use tokio::time::timeout;

/// Waits until one of these machines has failed, then kills them all and removes the obstacle. A
/// lagging machine may never reach that step, because the failed ones no longer serve it.
async fn until_failed(fleet: &mut Fleet, machines: &[u16], obstacle: &str) {
    let first = async {
        for machine in machines.iter().cycle() {
            let failure = fleet.cluster.failure(ReplicaId(*machine));
            if let Ok(error) = timeout(Duration::from_millis(5), failure).await {
                return error;
            }
        }
        None
    };
    let error = timeout(2 * crate::support::PATIENCE, first).await.expect("one comes that far");
    let error = error.unwrap().to_string();
    assert!(error.contains(obstacle), "{error}");
    for machine in machines {
        fleet.kill(*machine).await;
        let path = fleet.data(*machine).join(obstacle);
        fs::remove_dir(&path).or_else(|_| fs::remove_file(&path)).unwrap();
    }
}

// H13, H21: the last blocks exist in only one log.
// Faults: F-O15
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_single_replica_enters_the_next_epoch_wherever_it_was_killed() {
    let mut fleet = Fleet::of(1, Mode::Federated).await;
    fleet.write(3).await;
    fleet.kill(0).await;
    let data = fleet.data(0);
    let old_state = tempfile::NamedTempFile::new().unwrap();
    fs::copy(data.join("state.redb"), &old_state).unwrap();
    fleet.restart(0).await;
    fleet.write(3).await;
    // Fail before the proof is durable, so that the old epoch ends again.
    fs::create_dir(data.join("committee.toml")).unwrap();
    let (new, newcomer) = fleet.add_machine().await;
    for machine in [0, new] {
        fs::write(fleet.data(machine).join("log.new"), "").unwrap();
    }
    fleet.agree(None, &[], vec![newcomer]).await;
    until_failed(&mut fleet, &[0], "committee.toml").await;
    fleet.kill(new).await;
    fs::remove_file(fleet.data(new).join("log.new")).unwrap();
    // Fail before the new log exists.
    fleet.restart(0).await;
    until_failed(&mut fleet, &[0], "log.new").await;
    assert!(data.join("committee.toml").is_file() && !data.join("log-1").exists());
    // Fail before the epoch's final state is durable, and with an incomplete new log.
    fs::copy(&old_state, data.join("state.redb")).unwrap();
    copy_folder(&data.join("log"), &data.join("log.new"));
    fleet.restart(0).await;
    fleet.until_entered(&[0], 1).await;
    fleet.restart(new).await;
    fleet.write(3).await;
    fleet.assert_nothing_lost().await;
}

// H13, H14, H16
// Faults: F-O15
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_replicas_are_killed_before_creating_new_logs_and_one_that_loses_its_log_stops_voting() {
    let mut fleet = Fleet::of(4, Mode::Byzantine).await;
    fleet.write(3).await;
    for machine in 0..4 {
        fs::write(fleet.data(machine).join("log.new"), "").unwrap();
        // The old logs stay.
        fs::write(fleet.data(machine).join("log.old"), "").unwrap();
    }
    let (_, newcomer) = fleet.add_machine().await;
    fleet.agree(None, &[], vec![newcomer]).await;
    until_failed(&mut fleet, &[0, 1, 2, 3], "log.new").await;
    let open_log = tempfile::tempdir().unwrap();
    copy_folder(&fleet.data(3).join("log"), open_log.path());
    for machine in 0..4 {
        fleet.restart(machine).await;
    }
    fleet.until_changed(1).await;
    fleet.write(3).await;
    for machine in 0..5 {
        fleet.kill(machine).await;
    }
    // Machine 3 was killed before it closed the old log.
    copy_folder(open_log.path(), &fleet.data(3).join("log"));
    fleet.restart(3).await;
    fleet.until_entered(&[3], 1).await;
    assert_eq!(fleet.may_vote(3), Some(true));
    fleet.kill(3).await;
    // No running replica could report the earlier votes of these two.
    let new_log = tempfile::tempdir().unwrap();
    for machine in [2, 3] {
        let path = fleet.data(machine).join("log-1");
        copy_folder(&path, new_log.path());
        fs::remove_dir_all(&path).unwrap();
        fleet.restart(machine).await;
        fleet.until_entered(&[machine], 1).await;
        assert_eq!(fleet.may_vote(machine), Some(false), "machine {machine}");
        fleet.kill(machine).await;
        copy_folder(new_log.path(), &path);
    }
    for machine in 0..5 {
        fleet.restart(machine).await;
    }
    fleet.write(3).await;
    fleet.assert_nothing_lost().await;
}
