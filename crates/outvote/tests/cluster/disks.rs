//! Disks that are wiped, restored, damaged or swapped. The other replicas continue in every case.

use crate::support::{
    Counter, PATIENCE, assert_counts, count_up, leader, own, submit, until, until_caught_up,
};
use crate::wire::{connect_to, receive, request_of, say};
use outvote::committee::ReplicaId;
use outvote::protocol::{Blob, Nonce};
use outvote::replica::Settings;
use outvote::{Cluster, CommitteeFile, KeyPair, Node, NodeDir};
use outvote_client::MemberEntry;
use outvote_types::{BoundedVec, ToClient, ToReplica};
use std::path::{Path, PathBuf};
use std::time::Duration;

pub(crate) const LAST: ReplicaId = ReplicaId(3);

pub(crate) fn data(cluster: &Cluster) -> PathBuf {
    cluster.home(LAST).unwrap().join("data")
}

pub(crate) fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("made");
    for entry in std::fs::read_dir(from).expect("a folder").map(Result::unwrap) {
        let to = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy(&entry.path(), &to);
        } else {
            std::fs::copy(entry.path(), to).expect("copied");
        }
    }
}

/// Returns true if this replica signs the result of a request that was sent to the others, for a
/// client that waits for `patience` and also asks for the result.
async fn signs_result(cluster: &Cluster, id: ReplicaId, patience: Duration) -> bool {
    let key = KeyPair::generate().expect("random");
    let (mut reader, mut writer) = connect_to(cluster, id).await;
    let sessions = BoundedVec::new(vec![key.public_key()]).unwrap();
    assert!(say(&mut writer, &ToReplica::Watch(sessions)).await);
    // The report arrives after the replica has registered the waiting client.
    let what = Blob::new(b"status".to_vec()).unwrap();
    assert!(say(&mut writer, &ToReplica::Inspect { id: 1, what }).await);
    while !matches!(receive(&mut reader).await.expect("a report"), ToClient::Report { .. }) {}
    let mut others = Vec::new();
    for other in (0..3).map(ReplicaId) {
        let (reader, mut writer) = connect_to(cluster, other).await;
        let requests = BoundedVec::new(vec![request_of(cluster, &key)]).unwrap();
        assert!(say(&mut writer, &ToReplica::Submit(requests)).await);
        others.push((reader, writer));
    }
    let heard = async {
        while let Some(message) = receive(&mut reader).await {
            if matches!(message, ToClient::Results { .. }) {
                return true;
            }
        }
        false
    };
    // This makes the replica look up the executed request.
    let ask = ToReplica::Ask { session: key.public_key(), nonce: Nonce(1) };
    let asking = async {
        while say(&mut writer, &ask).await {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::select! {
        is_heard = heard => is_heard,
        () = asking => false,
        () = tokio::time::sleep(patience) => false,
    }
}

// Faults: F-S12
// D16, D17: a replica that has only its key never votes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_replica_whose_disk_was_wiped_follows_and_serves_but_never_votes() {
    let mut cluster = Cluster::of(4).checkpoint_interval(8).start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_counts(&client, 1..=20).await;
    cluster.stop_replica(LAST).await.expect("stopped");
    std::fs::remove_dir_all(data(&cluster)).expect("wiped");
    cluster.start_replica(LAST).await.expect("it starts all the same");
    assert_counts(&client, 21..=40).await;
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    until("it is an observer", || own(&cluster, LAST).observer).await;
    // The replica does not vote, so with another one stopped there is never a quorum.
    cluster.stop_replica(ReplicaId(2)).await.expect("stopped");
    let submission = tokio::time::timeout(Duration::from_secs(2), count_up(&client)).await;
    assert!(submission.is_err(), "committed with an observer's vote");
    cluster.start_replica(ReplicaId(2)).await.expect("started");
    let count = count_up(&client).await;
    assert!(count == 42, "the one that waited, then this one: {count}");
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    cluster.stop_replica(LAST).await.expect("stopped");
    cluster.start_replica(LAST).await.expect("started");
    until("it is an observer after another restart", || own(&cluster, LAST).observer).await;
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    // It signs no results for clients either. Another replica's result does arrive, however busy
    // this machine is.
    assert!(signs_result(&cluster, ReplicaId(1), PATIENCE).await);
    assert!(!signs_result(&cluster, LAST, Duration::from_secs(3)).await);
    cluster.stop().await;
}

// Faults: F-S14, F-O06
// D18, D22: the other replicas detect a restored copy, because they remember its later votes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_with_an_old_copy_of_its_disk_becomes_an_observer() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_counts(&client, 1..=5).await;
    cluster.stop_replica(LAST).await.expect("stopped");
    let backup = cluster.home(LAST).unwrap().join("backup");
    copy(&data(&cluster), &backup);
    cluster.start_replica(LAST).await.expect("started");
    // The replica now votes in later views, which its old copy does not know.
    for expected in 6..=8 {
        let old = leader(&cluster);
        let victim = if old == LAST { ReplicaId(0) } else { old };
        cluster.stop_replica(victim).await.expect("stopped");
        assert_eq!(count_up(&client).await, expected);
        cluster.start_replica(victim).await.expect("started");
    }
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    cluster.stop_replica(LAST).await.expect("stopped");
    std::fs::remove_dir_all(data(&cluster)).expect("removed");
    copy(&backup, &data(&cluster));
    cluster.start_replica(LAST).await.expect("started");
    assert_counts(&client, 9..=15).await;
    until("the old copy is noticed", || own(&cluster, LAST).observer).await;
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    // Its log now records that it may not vote, so it needs no further proof.
    cluster.stop_replica(LAST).await.expect("stopped");
    for other in 0..3 {
        cluster.stop_replica(ReplicaId(other)).await.expect("stopped");
    }
    cluster.start_replica(LAST).await.expect("started");
    until("it is an observer after a restart", || own(&cluster, LAST).observer).await;
    cluster.stop().await;
}

// D18: a copy that was made while the replica was writing is treated like any other old copy,
// whatever write it interrupted.
// Faults: F-O13, F-S14
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_of_a_running_replicas_data_never_resumes_voting() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    let backup = cluster.home(LAST).unwrap().join("backup");
    let from = data(&cluster);
    let to = backup.clone();
    let copying = tokio::task::spawn_blocking(move || copy(&from, &to));
    let mut count = 0;
    while !copying.is_finished() || count < 10 {
        count += 1;
        assert_eq!(count_up(&client).await, count);
    }
    copying.await.expect("copied");
    for _ in 0..3 {
        let old = leader(&cluster);
        let victim = if old == LAST { ReplicaId(0) } else { old };
        cluster.stop_replica(victim).await.expect("stopped");
        count += 1;
        assert_eq!(count_up(&client).await, count);
        cluster.start_replica(victim).await.expect("started");
    }
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    cluster.stop_replica(LAST).await.expect("stopped");
    std::fs::remove_dir_all(data(&cluster)).expect("removed");
    copy(&backup, &data(&cluster));
    cluster.start_replica(LAST).await.expect("it starts");
    for _ in 0..5 {
        count += 1;
        assert_eq!(count_up(&client).await, count);
    }
    until("the copy is noticed", || own(&cluster, LAST).observer).await;
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    cluster.stop().await;
}

// Faults: F-S07
// D23: the log is not truncated at the damage, and the missing data is fetched from the other
// replicas.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_that_is_damaged_in_the_middle_is_repaired_from_the_other_replicas() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    for expected in 1..=30 {
        assert_eq!(submit(&client, &[b'x'; 20_000]).await, expected);
    }
    cluster.stop_replica(LAST).await.expect("stopped");
    let files =
        std::fs::read_dir(data(&cluster).join("log")).expect("a folder").map(|file| file.unwrap().path());
    let file = files.max_by_key(|file| file.metadata().unwrap().len()).expect("a log file");
    let mut bytes = std::fs::read(&file).expect("read");
    let used = bytes.iter().rposition(|byte| *byte != 0).expect("written to");
    bytes[used / 2..used / 2 + 600].fill(0x5A);
    std::fs::write(&file, &bytes).expect("damaged");
    cluster.start_replica(LAST).await.expect("it starts");
    assert_counts(&client, 31..=40).await;
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    cluster.stop().await;
}

// Faults: F-S08
// E11, D11, C6: a corrupt database is moved aside, and a new one is filled from the other replicas.
// The log keeps the voting state.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_state_database_is_moved_aside_and_rebuilt_from_the_other_replicas() {
    let mut cluster = Cluster::of(4).checkpoint_interval(8).start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_counts(&client, 1..=20).await;
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    let file = data(&cluster).join("state.redb");
    let aside = data(&cluster).join("state.redb.damaged");
    cluster.stop_replica(LAST).await.expect("stopped");
    let damaged = corrupt(&file);
    cluster.start_replica(LAST).await.expect("it starts");
    assert!(std::fs::read(&aside).expect("set aside") == damaged, "not a byte is lost");
    assert_counts(&client, 21..=30).await;
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    assert!(!own(&cluster, LAST).observer, "its promises are in the log");
    // The replica repairs itself once. A second corruption needs an operator.
    cluster.stop_replica(LAST).await.expect("stopped");
    let damaged = corrupt(&file);
    let text = cluster.start_replica(LAST).await.expect_err("damaged again").to_string();
    assert!(text.contains("state.redb") && text.contains("move the file away"), "{text}");
    assert!(std::fs::read(&file).unwrap() == damaged, "it stays as it was");
    assert_eq!(count_up(&client).await, 31, "the others go on");
    std::fs::remove_file(&file).expect("removed");
    cluster.start_replica(LAST).await.expect("starts without a state");
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    assert!(!own(&cluster, LAST).observer);
    cluster.stop().await;
}

/// Corrupts the database's non-empty pages, and returns the file's new contents.
fn corrupt(file: &Path) -> Vec<u8> {
    let mut bytes = std::fs::read(file).expect("read");
    let pages = bytes.chunks_mut(4096).skip(1).filter(|page| page.iter().any(|byte| *byte != 0));
    pages.for_each(|page| page[40..60].fill(0x5A));
    std::fs::write(file, &bytes).expect("damaged");
    bytes
}

/// Returns the committee file of another cluster with the same members.
pub(crate) fn other_committee(cluster: &Cluster, demo: bool) -> CommitteeFile {
    let ours = cluster.committee();
    let members = ours.committee.members.iter().zip(&ours.addresses);
    let members =
        members.map(|(member, address)| MemberEntry { member: *member, address: address.clone() }).collect();
    CommitteeFile::create_in(
        outvote::Mode::Byzantine,
        members,
        [7; 32],
        demo,
        outvote_types::Parameters::default(),
    )
    .expect("a committee")
}

// Data from one cluster is invalid in another, even if the keys are the same.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_data_of_another_cluster_is_rejected_and_works_again_with_the_right_committee_file() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_counts(&client, 1..=3).await;
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    cluster.stop_replica(LAST).await.expect("stopped");
    let other = other_committee(&cluster, true);
    let installed = NodeDir::new(cluster.home(LAST).unwrap()).committee();
    std::fs::write(&installed, other.to_toml()).expect("installed");
    let text = cluster.start_replica(LAST).await.expect_err("of another cluster").to_string();
    let found = ours_id(&cluster);
    let expected = other.committee.cluster_id().to_hex();
    assert!(
        text.contains(&format!("holds the data of cluster {found}")) && text.contains(&expected),
        "{text}"
    );
    // If the marker file is missing, as in a partial copy, the state itself identifies its cluster.
    std::fs::remove_file(data(&cluster).join("CLUSTER")).expect("removed");
    let text = cluster.start_replica(LAST).await.expect_err("of another cluster").to_string();
    assert!(text.contains("another cluster") || text.contains("other cluster"), "{text}");
    assert_eq!(count_up(&client).await, 4, "the others go on");
    std::fs::write(&installed, cluster.committee().to_toml()).expect("installed");
    cluster.start_replica(LAST).await.expect("its own cluster's file");
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    cluster.stop().await;
}

fn ours_id(cluster: &Cluster) -> String {
    cluster.committee().committee.cluster_id().to_hex()
}

// Faults: F-S13
// Every sector of a log names its owner, so swapped logs are refused and left unchanged.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn swapped_data_directories_are_refused_and_work_again_once_put_back() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_counts(&client, 1..=5).await;
    let pair = [ReplicaId(2), LAST];
    for id in pair {
        cluster.stop_replica(id).await.expect("stopped");
    }
    let folders = pair.map(|id| cluster.home(id).unwrap().join("data"));
    let swap = || {
        let between = folders[0].with_file_name("data-between");
        std::fs::rename(&folders[0], &between).expect("renamed");
        std::fs::rename(&folders[1], &folders[0]).expect("renamed");
        std::fs::rename(&between, &folders[1]).expect("renamed");
    };
    swap();
    for id in pair {
        let text = cluster.start_replica(id).await.expect_err("another's data").to_string();
        assert!(text.contains("belongs to another replica") && text.contains("swapped"), "{text}");
    }
    swap();
    for id in pair {
        cluster.start_replica(id).await.expect("its own data");
    }
    assert_eq!(count_up(&client).await, 6);
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    assert!(pair.into_iter().all(|id| !own(&cluster, id).observer));
    cluster.stop().await;
}

// Faults: F-O02, F-O13
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_second_process_on_one_replica_directory_is_refused() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let mut config = Settings::default();
    config.network.listen = "127.0.0.1:0".parse().unwrap();
    config.network.http = "127.0.0.1:0".parse().unwrap();
    let home = NodeDir::new(cluster.home(LAST).unwrap());
    let error =
        Node::with_settings(home, config, Box::new(Counter::default())).start().await.expect_err("in use");
    let text = error.to_string();
    assert!(text.contains("data is in use by process") && text.contains("stop it first"), "{text}");
    assert_eq!(count_up(&cluster.client().await.expect("connected")).await, 1);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_address_in_use_is_reported_with_its_setting() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    cluster.stop_replica(LAST).await.expect("stopped");
    let address = cluster.http(LAST).unwrap();
    let _taken = std::net::TcpListener::bind(address).expect("free now");
    let text = cluster.start_replica(LAST).await.expect_err("in use").to_string();
    assert!(text.contains(&address.to_string()) && text.contains("network.http"), "{text}");
    assert_eq!(count_up(&cluster.client().await.expect("connected")).await, 1);
    cluster.stop().await;
}
