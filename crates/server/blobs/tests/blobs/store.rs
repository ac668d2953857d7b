//! The blob store on a real disk.

use crate::Sample;
use outvote_blobs::{BlobReader, BlobStore, ManifestError, StoreError};
use outvote_testkit::symlink;
use outvote_types::{BLOB_CHUNK_BYTES as CHUNK, BlobId};
use std::fs;
use std::path::{Path, PathBuf};

fn open(directory: &Path) -> BlobStore {
    let mut store = BlobStore::open(directory).unwrap();
    store.set_min_free_bytes(0);
    store
}

/// Stores the manifest and the missing chunks, and returns the numbers of those chunks.
fn upload(store: &mut BlobStore, sample: &Sample) -> Vec<u32> {
    store.put_manifest(sample.id, &sample.manifest).unwrap();
    let missing = store.missing_chunks(sample.id).unwrap().unwrap();
    for &chunk in &missing {
        let is_complete = store.put_chunk(sample.id, chunk, sample.chunk(chunk)).unwrap();
        assert_eq!(is_complete, Some(&chunk) == missing.last());
    }
    assert!(store.verify(sample.id).unwrap());
    missing
}

fn file(directory: &Path, sample: &Sample, extension: &str) -> PathBuf {
    directory.join(format!("{}.{extension}", sample.id))
}

fn edit(path: &Path, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(path).unwrap();
    change(&mut bytes);
    fs::write(path, bytes).unwrap();
}

#[test]
fn an_upload_in_any_order_resumes_after_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let sample = Sample::new(1, 2 * CHUNK + 9);
    let mut store = open(directory.path());
    assert_eq!(store.missing_chunks(sample.id).unwrap(), None);
    assert!(!store.put_manifest(sample.id, &sample.manifest).unwrap());
    assert!(!store.put_chunk(sample.id, 2, sample.chunk(2)).unwrap());
    assert!(!store.put_chunk(sample.id, 2, sample.chunk(2)).unwrap());

    let mut store = open(directory.path());
    assert!(!store.is_complete(sample.id).unwrap());
    assert_eq!(store.read_chunk(sample.id, 2).unwrap().unwrap(), sample.chunk(2));
    assert_eq!(store.read_chunk(sample.id, 0).unwrap(), None);
    assert_eq!(upload(&mut store, &sample), [0, 1]);

    assert_eq!(store.read_chunk(sample.id, u32::MAX).unwrap(), None);
    assert!(open(directory.path()).is_complete(sample.id).unwrap());
    assert!(fs::read(file(directory.path(), &sample, "blob")).unwrap() == sample.bytes);
}

#[test]
fn an_empty_blob_is_complete_with_its_manifest() {
    let directory = tempfile::tempdir().unwrap();
    let sample = Sample::new(1, 0);
    let mut store = open(directory.path());
    assert!(!store.is_complete(sample.id).unwrap());
    assert!(store.put_manifest(sample.id, &sample.manifest).unwrap());
    assert!(store.verify(sample.id).unwrap());
}

#[test]
fn wrong_manifests_and_chunks_are_not_stored() {
    let directory = tempfile::tempdir().unwrap();
    let sample = Sample::new(1, 9);
    let mut store = open(directory.path());
    assert!(matches!(store.put_chunk(sample.id, 0, sample.chunk(0)), Err(StoreError::NoManifest)));
    let foreign = store.put_manifest(sample.id, &Sample::new(1, 8).manifest);
    assert!(matches!(foreign, Err(StoreError::Invalid(ManifestError::WrongManifest))));
    assert_eq!(store.read_chunk(sample.id, 0).unwrap(), None);
    assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 0);

    store.put_manifest(sample.id, &sample.manifest).unwrap();
    for chunk in [0, 1, u32::MAX] {
        assert!(matches!(store.put_chunk(sample.id, chunk, b"not right"), Err(StoreError::Invalid(_))));
    }
    assert_eq!(store.missing_chunks(sample.id).unwrap(), Some(vec![0]));
}

#[test]
fn a_corrupted_chunk_is_never_returned_and_becomes_missing() {
    let directory = tempfile::tempdir().unwrap();
    let sample = Sample::new(1, 2 * CHUNK + 9);
    let mut store = open(directory.path());
    let blob = file(directory.path(), &sample, "blob");
    upload(&mut store, &sample);

    edit(&blob, |bytes| bytes[CHUNK] ^= 1);
    let reader = BlobReader::new(directory.path());
    assert_eq!(reader.read_chunk(sample.id, &sample.manifest, 1).unwrap(), None);
    assert!(blob.exists(), "a reader changes nothing");
    assert_eq!(store.read_chunk(sample.id, 1).unwrap(), None);
    assert!(!open(directory.path()).is_complete(sample.id).unwrap());
    assert_eq!(store.read_chunk(sample.id, 0).unwrap().unwrap(), sample.chunk(0));
    assert_eq!(upload(&mut store, &sample), [1]);

    edit(&blob, |bytes| bytes[2 * CHUNK] ^= 1);
    assert!(!store.verify(sample.id).unwrap());
    assert_eq!(upload(&mut store, &sample), [2]);
}

#[test]
fn only_the_lost_parts_of_a_blob_are_needed_again() {
    let parent = tempfile::tempdir().unwrap();
    let sample = Sample::new(1, CHUNK + 9);
    let directory = parent.path().join("blobs");
    let blob = file(&directory, &sample, "blob");
    let manifest = file(&directory, &sample, "manifest");
    let mut store = open(&directory);
    upload(&mut store, &sample);
    let losses: [(&dyn Fn(), &[u32]); 5] = [
        (&|| edit(&blob, |bytes| bytes.truncate(CHUNK + 8)), &[1]),
        (&|| fs::remove_file(&blob).unwrap(), &[0, 1]),
        (&|| edit(&manifest, |bytes| bytes.push(0)), &[]),
        (&|| fs::remove_file(&manifest).unwrap(), &[]),
        (&|| fs::remove_dir_all(&directory).unwrap(), &[0, 1]),
    ];
    for (lose, missing) in losses {
        lose();
        assert!(!store.is_complete(sample.id).unwrap());
        assert_eq!(upload(&mut store, &sample), missing);
    }
}

#[test]
fn a_partial_file_that_is_deleted_during_an_upload_starts_again() {
    let directory = tempfile::tempdir().unwrap();
    let sample = Sample::new(1, CHUNK + 9);
    let mut store = open(directory.path());
    store.put_manifest(sample.id, &sample.manifest).unwrap();
    store.put_chunk(sample.id, 0, sample.chunk(0)).unwrap();
    fs::remove_file(file(directory.path(), &sample, "part")).unwrap();
    assert!(!store.put_chunk(sample.id, 1, sample.chunk(1)).unwrap());
    assert_eq!(upload(&mut store, &sample), [0]);
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_partial_file_that_cannot_be_opened_for_a_while_keeps_its_chunks() {
    let directory = tempfile::tempdir().unwrap();
    let sample = Sample::new(1, CHUNK + 9);
    let mut store = open(directory.path());
    store.put_manifest(sample.id, &sample.manifest).unwrap();
    store.put_chunk(sample.id, 0, sample.chunk(0)).unwrap();
    // A link to a directory can be removed, but not even root can open it for writing.
    let partial = file(directory.path(), &sample, "part");
    let [target, saved] = ["target", "saved"].map(|name| directory.path().join(name));
    fs::rename(&partial, &saved).unwrap();
    fs::create_dir(&target).unwrap();
    symlink(&target, &partial);
    assert!(matches!(store.put_chunk(sample.id, 1, sample.chunk(1)), Err(StoreError::Io { .. })));

    fs::remove_dir(&target).unwrap();
    fs::rename(&saved, &target).unwrap();
    assert_eq!(upload(&mut store, &sample), [1]);
}

#[test]
fn a_full_disk_stops_only_new_data() {
    let directory = tempfile::tempdir().unwrap();
    let [stored, started, new] = [1, 2, 3].map(|sequence| Sample::new(sequence, 9));
    let mut store = open(directory.path());
    upload(&mut store, &stored);
    store.put_manifest(started.id, &started.manifest).unwrap();

    store.set_min_free_bytes(u64::MAX);
    assert!(store.is_full().unwrap());
    assert!(matches!(store.put_manifest(new.id, &new.manifest), Err(StoreError::DiskFull { .. })));
    assert!(matches!(store.put_chunk(started.id, 0, started.chunk(0)), Err(StoreError::DiskFull { .. })));
    assert!(store.put_chunk(stored.id, 0, stored.chunk(0)).unwrap());
    assert_eq!(store.read_chunk(stored.id, 0).unwrap().unwrap(), stored.bytes);
    store.remove(stored.id).unwrap();

    store.set_min_free_bytes(0);
    assert_eq!(upload(&mut store, &started), [0]);
}

#[test]
fn blobs_are_listed_in_pages_and_removed_without_a_trace() {
    let directory = tempfile::tempdir().unwrap();
    let samples = [1, 2, 256].map(|sequence| Sample::new(sequence, 9));
    let ids = samples.each_ref().map(|sample| sample.id);
    let mut store = open(directory.path());
    upload(&mut store, &samples[2]);
    store.put_manifest(ids[0], &samples[0].manifest).unwrap();
    fs::write(file(directory.path(), &samples[1], "part"), "a file without a manifest").unwrap();
    fs::write(directory.path().join("notes.blob"), "an operator's file").unwrap();

    assert_eq!(store.list(BlobId::MIN, 2).unwrap(), ids[..2]);
    assert_eq!(store.list(ids[1], 9).unwrap(), ids[1..]);
    for id in [ids, ids].concat() {
        store.remove(id).unwrap();
    }
    assert_eq!(store.list(BlobId::MIN, 9).unwrap(), []);
    assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 1);
}
