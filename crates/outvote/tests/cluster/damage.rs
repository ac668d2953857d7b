//! Tests data on a replica's disk that has valid checksums, but that Outvote would never write.

use crate::support::{Counter, count_up, own, submit, until, until_caught_up};
use crate::wire::{connect_to, say};
use outvote::committee::ReplicaId;
use outvote::protocol::{Nonce, Sequence};
use outvote::{Client, Cluster, NodeDir, PublicKey};
use outvote_storage::{
    Change, DataDir, Log, LogEntry, LogOptions, RealDisk, StateOptions, StateStore, StorageError,
};
use outvote_types::{BoundedVec, CheckpointCertificate, Digest, ToReplica, encode};
use std::collections::BTreeMap;
use std::path::Path;

const LAST: ReplicaId = ReplicaId(3);

/// The first record kind inside a log entry, which belongs to the replica layer.
pub(crate) const REPLICAS_RECORD: u8 = 1;

pub(crate) fn log_of(home: &NodeDir) -> Log<RealDisk> {
    let identity = home.keys().expect("keys").consensus.public_key().0;
    let folder = DataDir::open(home.root()).expect("free");
    Log::open(folder.log_disk().expect("a log"), identity, LogOptions::default()).expect("opened").0
}

/// Returns a directory's files and their contents.
fn files_in(folder: &Path) -> BTreeMap<std::path::PathBuf, Vec<u8>> {
    let entries = std::fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("read").path());
    entries.map(|path| (path.clone(), std::fs::read(path).expect("read"))).collect()
}

fn put_back(folder: &Path, files: &BTreeMap<std::path::PathBuf, Vec<u8>>) {
    files_in(folder).keys().for_each(|path| std::fs::remove_file(path).expect("removed"));
    files.iter().for_each(|(path, content)| std::fs::write(path, content).expect("written"));
}

// B4: records and voting states that this version would never write.
// Faults: F-M10
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unreadable_log_is_reported_and_left_unchanged() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    // The other three replicas formed a quorum without it.
    until("it has a block in its log", || own(&cluster, LAST).executed > 0).await;
    cluster.stop_replica(LAST).await.expect("stopped");
    let home = NodeDir::new(cluster.home(LAST).unwrap());
    let folder = cluster.home(LAST).unwrap().join("data/log");
    let whole = files_in(&folder);
    let log = log_of(&home);
    let records = log.records().map(|entry| match entry.expect("read") {
        LogEntry::Record(stored) => stored,
        LogEntry::Damage(damage) => panic!("nothing is damaged yet: {damage}"),
    });
    let record = records.filter(|stored| stored.kind == REPLICAS_RECORD).last().expect("a record").payload;
    let outvote_storage::VotingStatus::Held(held) = log.promises() else { panic!("it has promised") };
    let promise = held.payload.clone();
    drop(log);
    let misspelt = |whole: &[u8]| {
        let cuts = [0, 1, whole.len() - 1].map(|length| whole[..length].to_vec());
        let other = [[whole, &[0]].concat(), [&[99], &whole[1..]].concat()];
        cuts.into_iter().chain(other).collect::<Vec<_>>()
    };
    let records = misspelt(&record).into_iter().map(|bad| (bad, false));
    // All fields of the voting state are numbers and digests, so only a wrong length makes it
    // invalid.
    let promises = misspelt(&promise).into_iter().filter(|bad| bad.len() != promise.len());
    for (bad, is_promise) in records.chain(promises.map(|bad| (bad, true))) {
        let mut log = log_of(&home);
        let name = if is_promise {
            log.promise(&bad).expect("gathered");
            "voting state ".to_string()
        } else {
            let position = log.append(REPLICAS_RECORD, &bad).expect("gathered");
            format!("record {} of the log", position.index)
        };
        log.sync().expect("written");
        drop(log);
        let spoilt = files_in(&folder);
        let text = cluster.start_replica(LAST).await.expect_err("not readable").to_string();
        let words = [&*name, "cannot read", "newer version"];
        assert!(words.iter().all(|word| text.contains(word)), "{text}");
        assert!(!is_promise || text.contains("Leave data/log unchanged"), "{text}");
        assert!(files_in(&folder) == spoilt, "nothing was cut away: {text}");
        put_back(&folder, &whole);
    }
    assert_eq!(count_up(&client).await, 2, "the others go on");
    cluster.start_replica(LAST).await.expect("with its own log it starts");
    assert_eq!(count_up(&client).await, 3);
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    assert!(!own(&cluster, LAST).observer, "nothing of its promises is lost");
    cluster.stop().await;
}

/// A way of damaging a row.
#[derive(Clone, Copy)]
enum Corruption {
    Cut,
    Longer,
    Removed,
}

/// Damages all rows of a table, and returns the middle key.
fn corrupt_table(store: &mut StateStore, table: &str, harm: Corruption) -> Vec<u8> {
    let all = (std::ops::Bound::Unbounded, std::ops::Bound::Unbounded);
    let mut rows = store.range(table, all.0, all.1).expect("read").entries;
    if table == "floor" && rows.is_empty() {
        // This row exists only if the replica has fetched a state. Whether it did that or fetched
        // blocks depends on timing.
        rows.push((b"floor".to_vec(), vec![0]));
    }
    assert!(!rows.is_empty(), "there is something in the table {table}");
    let spoilt = rows.iter().map(|(key, value)| match harm {
        Corruption::Cut => (key, Some(value[..value.len() - 1].to_vec())),
        Corruption::Longer => (key, Some([&value[..], &[0]].concat())),
        Corruption::Removed => (key, None),
    });
    let spoilt: Vec<_> = spoilt.collect();
    let changes = spoilt.iter().map(|(key, value)| Change { table, key, value: value.as_deref() });
    store.commit(changes).expect("written");
    rows[rows.len() / 2].0.clone()
}

/// Commits some blocks, one of them longer than a row, and stops the last replica once they are all
/// in its database. Release the database before its directory, because a restarted replica waits
/// for the directory's lock and not for the database's.
async fn filled_and_stopped(cluster: &mut Cluster, client: &Client) -> (StateStore, DataDir) {
    let before = own(cluster, LAST).stable_checkpoint;
    let long = vec![b'u'; 40_000];
    for _ in 0..20 {
        submit(client, &long).await;
    }
    // Blocks up to a checkpoint are in the database, and later ones are replayed from the log. A
    // checkpoint may be stable before this replica has executed it.
    until("its checkpoint is stable", || {
        let own = own(cluster, LAST);
        own.stable_checkpoint >= before + 16 && own.executed >= own.stable_checkpoint
    })
    .await;
    cluster.stop_replica(LAST).await.expect("stopped");
    let home = cluster.home(LAST).unwrap();
    // A process that another test is just starting holds a copy of each lock until it calls `exec`.
    let mut opened = None;
    until("nobody else holds the folder", || {
        let outcome = DataDir::open(&home);
        let is_free = !matches!(outcome, Err(StorageError::Locked { .. }));
        opened = Some(outcome);
        is_free
    })
    .await;
    let folder = opened.expect("tried").expect("opened");
    let mut store = StateStore::open(folder.state_path(), StateOptions::default()).expect("opened");
    // A replica that has fetched a state would otherwise roll the damage back when it starts (C15).
    store.delete_savepoint().expect("deleted");
    (store, folder)
}

/// Returns a query that reads the row with this key.
fn query(table: &str, key: &[u8]) -> ToReplica {
    let number = |bytes: &[u8]| u64::from_be_bytes(bytes[..8].try_into().unwrap());
    match table {
        "requests" => {
            // The row is for 256 nonces of the session.
            let (session, span) = key.split_at(32);
            let nonce = Nonce(number(span) * 256);
            ToReplica::Ask { session: PublicKey(session.try_into().unwrap()), nonce }
        }
        "certificates" => ToReplica::ReceiptAt { id: 1, sequence: Sequence(number(key)), position: 0 },
        _ => ToReplica::Follow { from: Sequence(number(key)) },
    }
}

// B4, E11, D11: archive rows that the database accepts, but that this program would never write.
// The fix in the error message works: the state is fetched from the other replicas, and the voting
// state is kept.
// Faults: F-S08, F-M10
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_damaged_archive_is_reported_and_fetched_again_once_removed() {
    let mut cluster = Cluster::of(4).checkpoint_interval(16).start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    let file = cluster.home(LAST).unwrap().join("data/state.redb");
    for (table, harm, named) in [
        ("blocks", Corruption::Cut, "blocks"),
        ("parts", Corruption::Removed, "blocks"),
        ("certificates", Corruption::Cut, "certificates"),
        ("certificates", Corruption::Longer, "certificates"),
        ("requests", Corruption::Cut, "requests"),
        ("requests", Corruption::Longer, "requests"),
        ("floor", Corruption::Longer, "floor"),
    ] {
        let (mut store, folder) = filled_and_stopped(&mut cluster, &client).await;
        let key = corrupt_table(&mut store, table, harm);
        drop((store, folder));
        let text = match cluster.start_replica(LAST).await {
            Err(error) => error.to_string(),
            // No query has read the row yet.
            Ok(()) => {
                let (_reader, mut writer) = connect_to(&cluster, LAST).await;
                assert!(say(&mut writer, &query(table, &key)).await);
                let failure = cluster.failure(LAST).await.expect("running").to_string();
                cluster.stop_replica(LAST).await.expect("stopped");
                failure
            }
        };
        let name = format!("table {named} is damaged");
        for words in [&*name, "Move data/state.redb away and keep it", "leave data/log unchanged"] {
            assert!(text.contains(words), "{table}: {text}");
        }
        count_up(&client).await;
        std::fs::remove_file(&file).expect("removed");
        cluster.start_replica(LAST).await.expect("starts without a state");
        for _ in 0..16 {
            count_up(&client).await;
        }
        until_caught_up(&cluster, LAST, ReplicaId(0)).await;
        assert!(!own(&cluster, LAST).observer, "its promises are in the log");
    }
    cluster.stop().await;
}

// Index rows are deleted with their blocks, even if they are unreadable.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unreadable_index_rows_are_deleted_with_their_blocks() {
    let builder = Cluster::of(4).checkpoint_interval(4).configure(|config| config.limits.retain_blocks = 4);
    let mut cluster = builder.start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    // A lookup of a pending nonce reads the rows of its session, and a damaged row would stop the
    // replica. The damaged rows therefore belong to a client that sends nothing afterwards.
    let earlier = cluster.client().await.expect("connected");
    let (mut store, folder) = filled_and_stopped(&mut cluster, &earlier).await;
    drop(earlier);
    let tables = ["ids", "requests"];
    // A row holds either one position, or several nonces with their positions.
    let is_whole = |table: &str, row: &[u8]| match table {
        "ids" => row.len() == 8,
        _ => row.len() % 16 == 4,
    };
    let spoilt = tables.map(|table| corrupt_table(&mut store, table, Corruption::Cut));
    for (table, key) in tables.iter().zip(&spoilt) {
        assert!(!is_whole(table, &store.get(table, key).expect("read").expect("there")));
    }
    drop((store, folder));
    cluster.start_replica(LAST).await.expect("nobody asks for them");
    // Run twice, so that a commit follows the one with the last damaged block.
    for _ in 0..2 {
        filled_and_stopped(&mut cluster, &client).await;
        cluster.start_replica(LAST).await.expect("started");
    }
    let (store, _folder) = filled_and_stopped(&mut cluster, &client).await;
    for (table, key) in tables.iter().zip(&spoilt) {
        assert_eq!(store.get(table, key).expect("read"), None, "{table}");
        let all = store.range(table, std::ops::Bound::Unbounded, std::ops::Bound::Unbounded);
        assert!(all.expect("read").entries.iter().all(|(_, row)| is_whole(table, row)), "{table}");
    }
    cluster.stop().await;
}

// C4: a process that exits while replacing a wrong state leaves a mixture of two states. The next
// process answers no client until that is repaired, and reports the repair, although its core has
// seen no fault.
// Faults: F-P13
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_repair_that_a_restart_interrupts_is_reported_until_it_is_done() {
    let mut cluster = Cluster::of(4).checkpoint_interval(16).start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    let (mut store, folder) = filled_and_stopped(&mut cluster, &client).await;
    let id = Digest::ZERO;
    let state_root = Digest::ZERO;
    let votes = BoundedVec::default();
    let begun = encode(&CheckpointCertificate { sequence: Sequence(1), id, state_root, votes });
    let mark = Change { table: "state", key: b"\x00minstalling", value: Some(&begun) };
    store.commit([mark]).expect("written");
    drop((store, folder));
    for id in 0..3 {
        cluster.stop_replica(ReplicaId(id)).await.expect("stopped");
    }
    cluster.start_replica(LAST).await.expect("it starts");
    until("it says that it repairs its state", || own(&cluster, LAST).repairing).await;
    for id in 0..3 {
        cluster.start_replica(ReplicaId(id)).await.expect("started again");
    }
    // The other replicas can serve a state at their next checkpoint.
    for _ in 0..32 {
        count_up(&client).await;
    }
    until("its state is repaired", || !own(&cluster, LAST).repairing).await;
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    cluster.stop().await;
}
