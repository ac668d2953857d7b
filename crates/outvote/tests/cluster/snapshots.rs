//! Tests saving a custom application's state to a snapshot, and starting replicas from it.

use crate::full_disks::SmallDisk;
use crate::support::{Counter, count_of, count_up, error_of, until};
use outvote::client::{ClientConfig, ClientError};
use outvote::keys::sign_request;
use outvote::protocol::{Blob, BoundedVec, Domain, Nonce, Operation, RequestBody};
use outvote::replica::{RunningNode, start_single};
use outvote::{Client, KeyPair, NodeDir, Snapshot};
use outvote_ledger::SnapshotReader;
use outvote_node::{StoppedReplica, seed_directories};
use outvote_testkit::cannot_be_done_here;
use std::fs;
use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;
use std::thread;

/// Counts to three and stops the replica. Returns the key of the last client.
async fn three(folder: &Path) -> Arc<KeyPair> {
    let counter = start_single(folder, Counter::default()).await.unwrap();
    let client = counter.client().await.unwrap();
    assert_eq!((count_up(&client).await, count_up(&client).await), (1, 2));
    let keys = Arc::new(KeyPair::generate().unwrap());
    let client = client_of(&counter, Arc::clone(&keys)).await;
    let finished = client.start_signed(first_request(&counter, &keys)).finished().await;
    let finished = crate::support::settled(&client, finished.unwrap()).await;
    assert!(matches!(finished.outcome, outvote::client::untyped::Outcome::Committed(_)), "{finished:?}");
    counter.stop().await;
    keys
}

/// Signs the same request each time, which a client would not (R13).
fn first_request(counter: &RunningNode, keys: &KeyPair) -> outvote_types::Request {
    let up = Operation { author: None, query: false, payload: Blob::new(b"up".to_vec()).unwrap() };
    let operations = BoundedVec::new(vec![up]).unwrap();
    let body = RequestBody { session: keys.public_key(), nonce: Nonce(1), salt: None, operations };
    sign_request(keys, &Domain::clients(&counter.handle().committee().committee.cluster_id()), body)
}

async fn client_of(counter: &RunningNode, keys: Arc<KeyPair>) -> Client {
    // Use the shortest deadline that a client allows.
    let tunables = ClientConfig { deadline_ms: 400, ..ClientConfig::default() };
    let builder = Client::builder(counter.handle().committee().clone()).identity(keys);
    builder.tunables(tunables).connect().await.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn a_users_application_continues_from_a_snapshot() {
    let folder = tempfile::tempdir().unwrap();
    let [old, new, file] = ["old", "new", "counter.snapshot"].map(|name| folder.path().join(name));
    let keys = three(&old).await;
    let saved = Snapshot::save([&old], Counter::default, &file).unwrap();
    let refused = start_single(&old, Counter::default()).await.unwrap_err().to_string();
    assert!(refused.contains(".outvote-saved") && refused.contains("conflicting history"), "{refused}");
    let read = Snapshot::open(&file).unwrap();
    read.verify().unwrap();
    // Without blobs, the snapshot keeps the format that older programs read.
    assert!(fs::read(&file).unwrap().starts_with(b"outvote snapshot 1\n") && !read.blob_directory().exists());
    assert_eq!((read.application(), read.last_block()), (String::new(), saved.last_block()));
    read.restore_single(&new).unwrap();
    let counter = start_single(&new, Counter::default()).await.unwrap();
    let answered = counter.client().await.unwrap().query_stale("").await.unwrap();
    assert_eq!(count_of(&answered.answer), 3);

    // R3: an earlier request is not executed again, and its client does not wait forever.
    let client = client_of(&counter, Arc::clone(&keys)).await;
    let again = client.start_signed(first_request(&counter, &keys)).finished().await;
    let gone = error_of(&client, again).await;
    assert!(matches!(gone, ClientError::Contradicted { .. }), "{gone}");
    assert_eq!(count_up(&client).await, 4);
    counter.stop().await;

    // The log lacks the earlier blocks, so only the snapshot has that state.
    fs::remove_file(new.join("data/state.redb")).unwrap();
    let refused = start_single(&new, Counter::default()).await.unwrap_err().to_string();
    assert!(refused.contains("Snapshot::restore") && refused.contains("were left unchanged"), "{refused}");
    read.restore(&NodeDir::new(&new)).unwrap();
    let counter = start_single(&new, Counter::default()).await.unwrap();
    assert_eq!(count_up(&counter.client().await.unwrap()).await, 5);
    counter.stop().await;
}

/// A file that calls a function whenever it is read.
struct Watched<F>(fs::File, F);

impl<F: FnMut()> Read for Watched<F> {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        (self.1)();
        self.0.read(bytes)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_state_is_restored_whole_or_not_at_all_and_never_in_the_place_of_another() {
    let folder = tempfile::tempdir().unwrap();
    let [old, new, file, aside] =
        ["old", "new", "counter.snapshot", "aside"].map(|name| folder.path().join(name));
    three(&old).await;
    let saved = Snapshot::save([&old], Counter::default, &file).unwrap();
    saved.restore_single(&new).unwrap();
    let home = NodeDir::new(&new);
    let data = new.join("data");
    let state = data.join("state.redb");
    let left = || {
        let names =
            fs::read_dir(&data).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
        names.filter(|name| name.starts_with("state")).collect::<Vec<_>>()
    };
    let whole = fs::read(&state).unwrap();
    let refused = saved.restore(&home).unwrap_err().to_string();
    assert!(refused.contains("state.redb already exists"), "{refused}");

    // Another process restores the database from a copy during the restore.
    fs::rename(&state, &aside).unwrap();
    let put_back = || {
        if left() == ["state.redb.new"] {
            fs::copy(&aside, &state).unwrap();
        }
    };
    let snapshot = SnapshotReader::open(Watched(fs::File::open(&file).unwrap(), put_back)).unwrap();
    let committee = home.load_committee().unwrap();
    let origin = home.handovers().unwrap()[0].record.origin;
    let homes = std::slice::from_ref(&home);
    let refused =
        seed_directories(homes, &committee.committee, snapshot, origin, |_| ()).unwrap_err().to_string();
    assert!(refused.contains("state.redb already exists"), "{refused}");
    assert!(fs::read(&state).unwrap() == whole && left() == ["state.redb"]);

    // The snapshot is truncated, and a later attempt is killed.
    fs::remove_file(&state).unwrap();
    let bytes = fs::read(&file).unwrap();
    fs::write(&file, &bytes[..bytes.len() - 1]).unwrap();
    saved.restore(&home).unwrap_err();
    assert!(left().is_empty(), "{:?}", left());
    fs::write(&file, bytes).unwrap();
    fs::write(data.join("state.redb.new"), "half of").unwrap();
    fs::write(data.join("state.redb.suspect"), "what was seen in the lost one").unwrap();
    // Exactly one of several concurrent restores succeeds, and the others delete nothing.
    let restored = thread::scope(|scope| {
        let all = [(); 3].map(|()| scope.spawn(|| saved.restore(&home).is_ok()));
        all.map(|one| one.join().unwrap())
    });
    assert_eq!((restored.iter().filter(|done| **done).count(), left()), (1, vec!["state.redb".to_owned()]));
    let counter = start_single(&new, Counter::default()).await.unwrap();
    assert_eq!(count_up(&counter.client().await.unwrap()).await, 4);
    counter.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
async fn a_failed_save_reports_its_cause_and_leaves_no_files() {
    let folder = tempfile::tempdir().unwrap();
    let [home, small] = ["home", "small"].map(|name| folder.path().join(name));
    three(&home).await;
    fs::create_dir(&small).unwrap();
    let file = small.join("counter.snapshot");
    let refused = |file: &Path| Snapshot::save([&home], Counter::default, file).unwrap_err().to_string();
    let names = || fs::read_dir(&small).unwrap().count();

    for there in ["counter.snapshot", "counter.snapshot.key"] {
        fs::write(small.join(there), "mine").unwrap();
        let text = refused(&file);
        assert!(text.contains(&format!("{there} already exists")), "{text}");
        assert_eq!((fs::read(small.join(there)).unwrap(), names()), (b"mine".to_vec(), 1));
        fs::remove_file(small.join(there)).unwrap();
    }
    let text = refused(&small.join("nowhere/counter.snapshot"));
    assert!(text.contains("cannot write") && text.contains("check that the directory exists"), "{text}");
    let counter = start_single(&home, Counter::default()).await.unwrap();
    let text = refused(&file);
    assert!(text.contains("in use by process"), "{text}");
    counter.stop().await;
    assert_eq!(names(), 0);

    // The file system is smaller than the state.
    let Some(tiny) = SmallDisk::empty(&small, "size=8k") else {
        let test = "snapshots::a_failed_save_reports_its_cause_and_leaves_no_files";
        return cannot_be_done_here(test, "the right to mount a tmpfs");
    };
    let text = refused(&file);
    assert!(text.contains("cannot write") && text.contains("No space left"), "{text}");
    assert!(text.contains("free space"), "{text}");
    assert_eq!(names(), 0, "half a snapshot is none");
    until("nobody writes there, and it is read-only", || tiny.remount("ro")).await;
    let text = refused(&file);
    assert!(text.contains("cannot write") && text.contains("Read-only"), "{text}");
    assert_eq!(names(), 0);
    drop(tiny);
    Snapshot::save([&home], Counter::default, &file).unwrap();
}

// Stopping replicas may still elect a leader, whose empty block may end up only partly committed.
#[tokio::test(flavor = "multi_thread")]
async fn empty_blocks_do_not_count_as_pending_requests() {
    let folder = tempfile::tempdir().unwrap();
    let stopped =
        || StoppedReplica::open(&NodeDir::new(folder.path()), Box::new(Counter::default())).unwrap();
    three(folder.path()).await;
    let third = stopped().executed();

    let counter = start_single(folder.path(), Counter::default()).await.unwrap();
    until("a new view begins", || *counter.handle().last_executed().borrow() > third.0).await;
    counter.stop().await;
    assert!(stopped().certified() > third && stopped().is_idle_since(third.1));

    let counter = start_single(folder.path(), Counter::default()).await.unwrap();
    count_up(&counter.client().await.unwrap()).await;
    counter.stop().await;
    assert!(!stopped().is_idle_since(third.1));
}
