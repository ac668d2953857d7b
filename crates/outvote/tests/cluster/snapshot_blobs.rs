//! Tests saving, verifying and restoring the blobs of a snapshot.

use crate::support::count_up;
use outvote::application::Logic;
use outvote::protocol::{Sequence, WallTime};
use outvote::replica::start_single;
use outvote::snapshot::{SnapshotError, steps::SnapshotWriter};
use outvote::{Answer, Application, Context, NodeDir, Snapshot, StateReader, StateWriter};
use outvote_blobs::{BlobStore, Manifest};
use outvote_ledger::KeptBlob;
use outvote_node::StoppedReplica;
use outvote_types::{BLOB_CHUNK_BYTES, BlobId, Digest};
use std::fs;
use std::path::{Path, PathBuf};

/// Its first operation adds more reservations than one call lists, and then the posted blobs.
struct Album;

/// Returns the posted blobs: an empty one, a short one and one with two chunks.
fn posted() -> [(BlobId, Vec<u8>); 3] {
    [0, 9, BLOB_CHUNK_BYTES + 9].map(|size| {
        let bytes = vec![7; size];
        (BlobId::new(Sequence(1), 2000 + size as u32, Manifest::of(&bytes).unwrap().digest()), bytes)
    })
}

impl Application for Album {
    fn apply(&self, _: &Context, _: &[u8], state: &mut StateWriter<'_>) -> Answer {
        for position in 0..1100 {
            state.put(&BlobId::new(Sequence(1), position, Digest::ZERO).to_bytes(), b"reserved");
        }
        for (id, bytes) in posted() {
            state.put(&id.to_bytes(), &(bytes.len() as u32).to_le_bytes());
        }
        Answer::done(vec![0; 8])
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn blobs(&self, from: BlobId, limit: usize, state: &StateReader<'_>) -> Vec<KeptBlob> {
        let kept = |(key, value): (Vec<u8>, Vec<u8>)| {
            let id = BlobId::from_bytes(&key).unwrap();
            match value.try_into() {
                Ok(size) => KeptBlob::posted(id, u32::from_le_bytes(size).into()),
                Err(_) => KeptBlob::reserved(id, 1, WallTime(u64::MAX)),
            }
        };
        state.range(&from.to_bytes(), &[0xff], limit).into_iter().map(kept).collect()
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

/// Creates a stopped replica that has all posted blobs.
async fn create_replica(home: &Path) {
    let replica = start_single(home, Album).await.unwrap();
    count_up(&replica.client().await.unwrap()).await;
    replica.stop().await;
    let mut store = BlobStore::open(home.join("data/blobs")).unwrap();
    store.set_min_free_bytes(0);
    for (id, bytes) in posted() {
        store.put_manifest(id, &Manifest::of(&bytes).unwrap()).unwrap();
        for (chunk, bytes) in (0..).zip(bytes.chunks(BLOB_CHUNK_BYTES)) {
            store.put_chunk(id, chunk, bytes).unwrap();
        }
    }
}

fn file_of(directory: &Path, id: BlobId) -> PathBuf {
    directory.join(format!("{id}.blob"))
}

fn flip_last_byte(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    fs::write(path, bytes).unwrap();
}

/// Returns which of the posted blobs a replica directory has.
fn intact(home: &Path) -> [bool; 3] {
    let mut store = BlobStore::open(home.join("data/blobs")).unwrap();
    posted().map(|(id, _)| store.verify(id).unwrap())
}

fn missing<T: std::fmt::Debug>(result: Result<T, SnapshotError>) -> (usize, BlobId) {
    match result {
        Err(SnapshotError::MissingBlobs { missing, total: 3, first, .. }) => (missing, first),
        other => panic!("expected missing blobs: {other:?}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn blobs_are_restored_from_a_snapshot_and_their_loss_is_noticed() {
    let directory = tempfile::tempdir().unwrap();
    let [old, new, file, aside] =
        ["old", "new", "a.snapshot", "aside"].map(|name| directory.path().join(name));
    let [empty, _, long] = posted().map(|(id, _)| id);
    create_replica(&old).await;
    Snapshot::save([&old], || Album, &file).unwrap();
    fs::remove_dir_all(&old).unwrap();

    let snapshot = Snapshot::open(&file).unwrap();
    let blobs = directory.path().join("a.snapshot.blobs");
    assert_eq!((snapshot.blob_count(), snapshot.blob_bytes()), (3, BLOB_CHUNK_BYTES as u64 + 18));
    snapshot.verify().unwrap();

    // The operator forgot to copy the directory.
    fs::rename(&blobs, &aside).unwrap();
    assert_eq!(missing(snapshot.verify()), (3, empty));
    assert_eq!(missing(snapshot.restore_single(&new)), (3, empty));
    assert!(!new.exists() && !blobs.exists());
    fs::rename(&aside, &blobs).unwrap();
    snapshot.restore_single(&new).unwrap();
    assert_eq!(intact(&new), [true; 3]);

    // A failed restore leaves no state, so it can be repeated.
    fs::remove_dir_all(new.join("data")).unwrap();
    flip_last_byte(&file_of(&blobs, long));
    assert_eq!(missing(snapshot.verify()), (1, long));
    assert_eq!(missing(snapshot.restore(&NodeDir::new(&new))), (1, long));
    assert_eq!(snapshot.restore_or_skip(&NodeDir::new(&new), true, |_| ()).unwrap(), 1);
    assert_eq!(intact(&new), [true, true, false]);

    flip_last_byte(&file_of(&blobs, long));
    fs::remove_file(new.join("data/state.redb")).unwrap();
    snapshot.restore(&NodeDir::new(&new)).unwrap();
    assert_eq!(intact(&new), [true; 3]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_lacks_a_blob_only_if_the_operator_allows_it() {
    let directory = tempfile::tempdir().unwrap();
    let [old, file, blobs] =
        ["old", "a.snapshot", "a.snapshot.blobs"].map(|name| directory.path().join(name));
    let [_, _, long] = posted().map(|(id, _)| id);
    create_replica(&old).await;
    flip_last_byte(&file_of(&old.join("data/blobs"), long));
    assert_eq!(missing(Snapshot::save([&old], || Album, &file)), (1, long));
    assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 1, "a failed save leaves no files");

    fs::create_dir(&blobs).unwrap();
    let refused = Snapshot::save([&old], || Album, &file).unwrap_err().to_string();
    assert!(refused.contains("a.snapshot.blobs already exists"), "{refused}");
    fs::remove_dir(&blobs).expect("an existing directory is left alone");

    let mut writer = SnapshotWriter::begin(&file).unwrap();
    writer.skip_missing_blobs();
    let replica = StoppedReplica::open(&NodeDir::new(&old), Box::new(Album)).unwrap();
    let (saved, _) = writer.run(vec![replica], |_| ()).unwrap();
    drop(writer);
    assert_eq!((saved.blob_count(), saved.skipped_blobs()), (2, 1));
    assert_eq!(fs::read_dir(&blobs).unwrap().count(), 4, "two files for each saved blob");
    Snapshot::open(&file).unwrap().verify().unwrap();
}
