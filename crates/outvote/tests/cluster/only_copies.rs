//! Tests data loss in a cluster of one replica: it rebuilds what it can, and otherwise reports the
//! loss and refuses to start.

use crate::damage::{REPLICAS_RECORD, log_of};
use crate::disks::copy;
use crate::support::{Counter, assert_counts, count_up};
use outvote::committee::ReplicaId;
use outvote::protocol::Sequence;
use outvote::replica::start_single;
use outvote::{Cluster, Mode, NodeDir, Snapshot};
use outvote_storage::{Change, LogEntry, StateOptions, StateStore, VotingStatus};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

const ALONE: ReplicaId = ReplicaId(0);

/// Corrupts every block of a file.
fn corrupt(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    bytes.chunks_mut(4096).for_each(|block| block[100] ^= 1);
    fs::write(path, bytes).unwrap();
}

fn state(data: &Path) -> PathBuf {
    data.join("state.redb")
}

/// Returns the files of the log and the state, with their contents.
fn all_in(data: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let log = fs::read_dir(data.join("log")).into_iter().flatten().map(|entry| entry.unwrap().path());
    let files = log.chain([state(data)]).filter(|path| path.is_file());
    files.map(|path| (path.clone(), fs::read(path).unwrap())).collect()
}

// E11: a log that has all blocks rebuilds the same state.
// Faults: F-T11
#[tokio::test(flavor = "multi_thread")]
async fn a_lost_state_is_rebuilt_from_a_log_that_has_all_blocks() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    for round in 0..3 {
        let counter = start_single(folder.path(), Counter::default()).await.unwrap();
        let client = counter.client().await.unwrap();
        assert_eq!((count_up(&client).await, count_up(&client).await), (2 * round + 1, 2 * round + 2));
        counter.stop().await;
        if round == 0 {
            corrupt(&state(&data));
            let rotten = fs::read(state(&data)).unwrap();
            let counter = start_single(folder.path(), Counter::default()).await.unwrap();
            counter.stop().await;
            assert!(fs::read(data.join("state.redb.damaged")).unwrap() == rotten, "not a byte is lost");
        } else {
            fs::remove_file(state(&data)).unwrap();
        }
    }
}

/// Rewrites a log without its certificates.
fn lose_proofs(home: &NodeDir) {
    /// The first byte of an encoded `Record::Certificate`.
    const CERTIFICATE: u8 = 3;
    let log = log_of(home);
    let VotingStatus::Held(held) = log.promises() else { panic!("it has promised") };
    let promise = held.payload.clone();
    let records = log.records().filter_map(|entry| match entry.unwrap() {
        LogEntry::Record(stored) => (stored.kind == REPLICAS_RECORD).then_some(stored.payload),
        LogEntry::Damage(damage) => panic!("nothing is damaged: {damage}"),
    });
    let (proofs, others): (Vec<_>, Vec<_>) =
        records.partition(|record: &Vec<u8>| record.first() == Some(&CERTIFICATE));
    assert!(!proofs.is_empty());
    drop(log);
    fs::remove_dir_all(home.root().join("data/log")).unwrap();
    let mut log = log_of(home);
    log.init_voting_state(&promise).unwrap();
    for record in &others {
        log.append(REPLICAS_RECORD, record).unwrap();
    }
    log.sync().unwrap();
    log.seal().unwrap();
}

// D23: the replica's own voting state names the block, and the lost certificate had only its own
// vote.
// Faults: F-T11
#[tokio::test(flavor = "multi_thread")]
async fn a_single_replica_recreates_the_certificates_that_its_log_has_lost() {
    let folder = tempfile::tempdir().unwrap();
    let home = NodeDir::new(folder.path().join("home"));
    for round in 0..2 {
        let counter = start_single(home.root(), Counter::default()).await.unwrap();
        let client = counter.client().await.unwrap();
        assert_eq!((count_up(&client).await, count_up(&client).await), (2 * round + 1, 2 * round + 2));
        counter.stop().await;
        lose_proofs(&home);
        let file = folder.path().join(format!("{round}.snapshot"));
        let saved = Snapshot::save([home.root()], Counter::default, file).unwrap();
        saved.verify().unwrap();
        assert!(saved.last_block().0 >= Sequence(2 * (round + 1)), "all that was acknowledged");
        fs::remove_file(home.root().join(".outvote-saved")).unwrap();
    }
    // D17: the voting state itself cannot be recovered.
    fs::remove_dir_all(home.root().join("data/log")).unwrap();
    let refused = Snapshot::save([home.root()], Counter::default, folder.path().join("2.snapshot"));
    let refused = refused.unwrap_err().to_string();
    assert!(
        refused.contains("has lost its voting state") && refused.contains("the latest backup"),
        "{refused}"
    );
}

/// Damages the data of a stopped replica. `early` is a much older copy.
type Corruption = fn(data: &Path, early: &Path);

fn a_later_program_wrote_it(data: &Path, _: &Path) {
    let mut store = StateStore::open(state(data), StateOptions::default()).unwrap();
    store.commit([Change { table: "state", key: b"\x00mformat", value: Some(&[9, 0, 0, 0]) }]).unwrap();
}

fn in_which_nobody_can_read(data: &Path, _: &Path) {
    fs::remove_file(state(data)).unwrap();
    fs::create_dir(state(data)).unwrap();
}

fn with_an_early_state(data: &Path, early: &Path) {
    fs::copy(state(early), state(data)).unwrap();
}

fn with_an_early_log(data: &Path, early: &Path) {
    fs::remove_dir_all(data.join("log")).unwrap();
    copy(&early.join("log"), &data.join("log"));
}

// D17, C3: no other replica can restore the data, so it must not be replaced.
// Faults: F-T11
#[tokio::test(flavor = "multi_thread")]
async fn a_single_replica_reports_lost_data_and_does_not_start_over() {
    let builder = Cluster::of(1).mode(Mode::Federated).checkpoint_interval(4);
    let mut cluster = builder.start(Counter::default).await.expect("started");
    let home = cluster.home(ALONE).unwrap();
    let data = home.join("data");
    let aside = tempfile::tempdir().unwrap();
    let [early, whole] = ["early", "whole"].map(|name| aside.path().join(name));
    let client = cluster.client().await.expect("connected");
    // The state is written at checkpoints.
    assert_counts(&client, 1..=10).await;
    cluster.stop_replica(ALONE).await.expect("stopped");
    copy(&data, &early);
    cluster.start_replica(ALONE).await.expect("started");
    assert_counts(&client, 11..=50).await;
    cluster.stop_replica(ALONE).await.expect("stopped");
    copy(&data, &whole);

    let harms: [(&str, Corruption, &[&str]); 9] = [
        ("damaged", |data, _| corrupt(&state(data)), &["state.redb is damaged", "cannot be rebuilt"]),
        ("missing", |data, _| fs::remove_file(state(data)).unwrap(), &["state.redb is missing"]),
        ("empty", |data, _| fs::write(state(data), "").unwrap(), &["data/log", "only goes back to block"]),
        ("older", with_an_early_state, &["data/log", "only goes back to block", "the state ends at block"]),
        ("unreadable", in_which_nobody_can_read, &["cannot open", "state.redb"]),
        ("newer", a_later_program_wrote_it, &["has format 9", "newer program"]),
        ("its log older", with_an_early_log, &["data/log", "an older copy"]),
        (
            "its log missing",
            |data, _| fs::remove_dir_all(data.join("log")).unwrap(),
            &["has lost this replica's voting state"],
        ),
        (
            "both damaged",
            |data, _| all_in(data).keys().for_each(|path| corrupt(path)),
            &["state.redb is damaged", "cannot be rebuilt"],
        ),
    ];
    for (what, harm, words) in harms {
        harm(&data, &early);
        let left = all_in(&data);
        let refused = match start_single(&home, Counter::default()).await {
            Err(refused) => refused.to_string().replace(std::path::MAIN_SEPARATOR, "/"),
            Ok(_) => panic!("{what}: it goes on as if nothing were wrong"),
        };
        for word in words {
            assert!(refused.contains(word), "{what}: {word}: {refused}");
        }
        if !["newer", "unreadable"].contains(&what) {
            assert!(refused.contains("were left unchanged") && refused.contains("latest"), "{refused}");
        }
        for (path, bytes) in &left {
            // An intact database records that it was opened.
            let is_opened = *path == state(&data) && !refused.contains("state.redb is damaged");
            assert!(
                is_opened || fs::read(path).unwrap() == *bytes,
                "{what}: {} is as it was",
                path.display()
            );
        }
        assert_eq!(state(&data).is_file(), left.contains_key(&state(&data)), "{what}");
        fs::remove_dir_all(&data).unwrap();
        copy(&whole, &data);
    }
    cluster.start_replica(ALONE).await.expect("the latest copy");
    assert_eq!(count_up(&client).await, 51);
    cluster.stop().await;
}
