//! Changes the program of a replica that has voted for a block, but has not executed it.

use super::{Adds, FIRST, PENDING_REFUSAL, Story};
use crate::support::until;
use outvote::committee::ReplicaId;
use outvote::{Mode, NodeDir};
use outvote_node::{ChangedCommands, Replay, check_replay, rebuild_state};
use std::fs;
use std::io::{Seek as _, SeekFrom, Write as _};
use std::path::PathBuf;

const COMMAND: &str = "a command that waits for a quorum";

impl Story {
    pub(super) fn last_run(&self, id: ReplicaId) -> PathBuf {
        self.cluster.home(id).unwrap().join("data/last-run.json")
    }

    /// All programs of a test are in one file, so this gives the killed one another identity.
    pub(super) async fn crash_before_upgrade(&mut self, id: ReplicaId) {
        self.cluster.kill_replica(id).await.unwrap();
        let record = fs::read_to_string(self.last_run(id)).unwrap();
        fs::write(self.last_run(id), record.replace(r#""program":""#, r#""program":"old-"#)).unwrap();
    }
}

/// Returns a running leader that has logged a block, and a stopped follower that lacks it. For all
/// they know, the third replica has confirmed that block just before going offline.
async fn quorum_with_pending_block(has_stopped_before: bool) -> (Story, [ReplicaId; 2]) {
    let mut story = Story::start(3, Mode::Federated, 0).await;
    let all = story.members.clone();
    if has_stopped_before {
        story.restart(&all, 1).await.unwrap();
    }
    let client = story.cluster.client().await.unwrap();
    story.write(&client).await;
    story.until_intact(&all).await.unwrap();
    let leads = |id: &u16| story.cluster.report(FIRST).unwrap().replicas[usize::from(*id)].leader;
    let leader = (0..3).find(leads).unwrap();
    let [leader, follower, third] = [0, 1, 2].map(|offset| ReplicaId((leader + offset) % 3));
    story.cluster.stop_replica(third).await.unwrap();
    story.cluster.stop_replica(follower).await.unwrap();
    let log = story.cluster.home(leader).unwrap().join("data/log");
    let is_logged = || {
        let mut files = fs::read_dir(&log).unwrap().flat_map(|entry| fs::read(entry.unwrap().path()));
        files.any(|bytes| String::from_utf8_lossy(&bytes).contains(COMMAND))
    };
    tokio::select! {
        confirmed = client.execute(COMMAND) => panic!("{confirmed:?}"),
        () = until("the leader has logged the command", is_logged) => {}
    }
    story.totals.push(story.confirmed);
    story.confirmed += 1;
    (story, [leader, follower])
}

// E22
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_program_that_would_change_a_pending_command_is_refused_until_the_old_one_has_executed_it() {
    let (mut story, quorum) = quorum_with_pending_block(false).await;
    for _ in 0..2 {
        let refusal = story.restart(&quorum, 1000).await.unwrap_err();
        assert!(refusal.contains(PENDING_REFUSAL) && refusal.contains("position 0 of block"), "{refusal}");
    }
    let home = NodeDir::new(story.cluster.home(quorum[0]).unwrap());
    assert!(check_replay(&home, Box::new(Adds(1000))).is_err());
    story.restart(&quorum, 1).await.unwrap();
    story.restart(&quorum, 1000).await.unwrap();
    story.cluster.stop().await;
}

// E22
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_outcome_of_a_pending_command_survives_a_restart_and_a_crash() {
    let (mut story, quorum) = quorum_with_pending_block(false).await;
    story.cluster.stop_replica(quorum[0]).await.unwrap();
    story.cluster.start_replica(quorum[0]).await.unwrap();
    story.cluster.kill_replica(quorum[0]).await.unwrap();
    let home = NodeDir::new(story.cluster.home(quorum[0]).unwrap());
    let mut listed = 0;
    let decline = |changed: &ChangedCommands| {
        listed = changed.count;
        false
    };
    rebuild_state(&home, [Box::new(Adds(1000)), Box::new(Adds(1000))], |_, _| {}, decline).unwrap();
    assert_eq!(listed, 2, "a rebuild lists the executed and the pending command");
}

// E22: this also shows that the stop has not stored the pending command's write.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_operator_can_accept_the_change_of_a_pending_command() {
    let (mut story, quorum) = quorum_with_pending_block(false).await;
    story.restart(&quorum, 1000).await.unwrap_err();
    fs::remove_file(story.last_run(quorum[0])).unwrap();
    story.confirmed = 1001;
    story.restart(&quorum, 1000).await.unwrap();
    story.cluster.stop().await;
}

// E22
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_program_is_refused_after_a_crash_with_a_pending_command() {
    let (mut story, quorum) = quorum_with_pending_block(true).await;
    let (home, file) = (NodeDir::new(story.cluster.home(quorum[0]).unwrap()), story.last_run(quorum[0]));
    story.cluster.kill_replica(quorum[0]).await.unwrap();
    assert_eq!(check_replay(&home, Box::new(Adds(1))).unwrap(), Replay::Unchecked);
    story.crash_before_upgrade(quorum[0]).await;
    for record in [fs::read_to_string(&file).unwrap(), "damaged".into()] {
        fs::write(&file, record).unwrap();
        let refusal = story.restart(&quorum, 1).await.unwrap_err();
        assert!(
            refusal.contains("ended before it executed") && refusal.contains("last-run.json"),
            "{refusal}"
        );
    }
    fs::remove_file(file).unwrap();
    story.restart(&quorum, 1).await.unwrap();
    story.restart(&quorum, 1000).await.unwrap();
    story.cluster.stop().await;
}

// E22
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_embedding_program_that_never_stops_cleanly_can_still_be_upgraded() {
    let (mut story, quorum) = quorum_with_pending_block(false).await;
    story.crash_before_upgrade(quorum[0]).await;
    story.restart(&quorum, 1).await.unwrap();
    story.cluster.stop().await;
}

// E22
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unreadable_database_does_not_hide_a_crash_with_a_pending_command() {
    let (mut story, [leader, _]) = quorum_with_pending_block(true).await;
    story.crash_before_upgrade(leader).await;
    fs::write(story.cluster.home(leader).unwrap().join("data/state.redb"), "damaged").unwrap();
    let refusal = story.cluster.start_replica(leader).await.unwrap_err().to_string();
    assert!(refusal.contains(PENDING_REFUSAL), "{refusal}");
}

// E22
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_clean_stop_allows_no_upgrade_if_the_log_has_lost_a_pending_block() {
    let (mut story, [leader, _]) = quorum_with_pending_block(false).await;
    for entry in fs::read_dir(story.cluster.home(leader).unwrap().join("data/log")).unwrap() {
        let path = entry.unwrap().path();
        let bytes = fs::read(&path).unwrap_or_default();
        if let Some(offset) = bytes.windows(COMMAND.len()).position(|text| text == COMMAND.as_bytes()) {
            let mut file = fs::File::options().write(true).open(path).unwrap();
            file.seek(SeekFrom::Start(offset as u64)).unwrap();
            file.write_all(b"damaged").unwrap();
        }
    }
    story.cluster.stop_replica(leader).await.unwrap();
    story.crash_before_upgrade(leader).await;
    let refusal = story.cluster.start_replica(leader).await.unwrap_err().to_string();
    assert!(refusal.contains(PENDING_REFUSAL), "{refusal}");
}

// E22
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rebuild_after_a_crash_allows_the_upgrade_only_if_it_could_list_every_change() {
    let (mut story, [leader, follower]) = quorum_with_pending_block(true).await;
    story.crash_before_upgrade(leader).await;
    story.cluster.start_replica(follower).await.unwrap();
    story.crash_before_upgrade(follower).await;
    let may_start = [leader, follower].map(|id| {
        let home = NodeDir::new(story.cluster.home(id).unwrap());
        rebuild_state(&home, [Box::new(Adds(1)), Box::new(Adds(1))], |_, _| {}, |_| true).unwrap();
        check_replay(&home, Box::new(Adds(1))).is_ok()
    });
    assert_eq!(may_start, [false, true]);
}
