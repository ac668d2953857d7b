//! Interrupts uploads and repairs at every disk operation. A replica approves a complete blob, so a
//! blob that ever looks complete must survive a power failure at that moment.

use crate::Sample;
use outvote_blobs::{BlobStore, Files, StoreError, WriteError};
use outvote_storage::{Crash, Disk as _, Fault, SimDisk, StorageError};
use outvote_types::BLOB_CHUNK_BYTES as CHUNK;
use std::cell::RefCell;
use std::io::{self, ErrorKind};
use std::path::Path;

struct Simulated<'a>(&'a RefCell<SimDisk>);

impl Simulated<'_> {
    fn on_file<T>(
        &self,
        name: &str,
        call: impl FnOnce(&mut SimDisk) -> Result<T, StorageError>,
    ) -> io::Result<T> {
        let mut disk = self.0.borrow_mut();
        disk.content(name).ok_or(ErrorKind::NotFound)?;
        call(&mut disk).map_err(io::Error::other)
    }
}

impl Files for Simulated<'_> {
    fn path(&self) -> &Path {
        Path::new("blobs")
    }

    fn for_each_name(&self, mut visit: impl FnMut(&str)) -> io::Result<()> {
        self.0.borrow().list().map_err(io::Error::other)?.iter().for_each(|name| visit(name));
        Ok(())
    }

    fn length(&self, name: &str) -> io::Result<u64> {
        self.on_file(name, |disk| disk.length(name))
    }

    fn read(&self, name: &str, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        let count = self.on_file(name, |disk| disk.read_at(name, offset, &mut bytes))?;
        bytes.truncate(count);
        Ok(bytes)
    }

    fn create(&mut self, name: &str) -> io::Result<()> {
        let mut disk = self.0.borrow_mut();
        if disk.content(name).is_some() { Ok(()) } else { disk.create(name).map_err(io::Error::other) }
    }

    fn write_and_sync(&mut self, name: &str, offset: u64, bytes: &[u8]) -> Result<(), WriteError> {
        // On a real disk, writing nothing makes no system call and cannot fail.
        if !bytes.is_empty() {
            self.on_file(name, |disk| disk.write_at(name, offset, bytes)).map_err(WriteError::BeforeSync)?;
        }
        self.on_file(name, |disk| disk.sync_data(name)).map_err(WriteError::Sync)
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        self.on_file(from, |disk| disk.rename(from, to))
    }

    fn remove(&mut self, name: &str) -> io::Result<()> {
        self.on_file(name, |disk| disk.remove(name))
    }

    fn sync_directory(&mut self) -> io::Result<()> {
        self.0.borrow_mut().sync_directory().map_err(io::Error::other)
    }

    fn free_bytes(&self) -> io::Result<u64> {
        Ok(u64::MAX)
    }
}

type Store<'a> = BlobStore<Simulated<'a>>;

fn open(disk: &RefCell<SimDisk>) -> Store<'_> {
    BlobStore::with_files(Simulated(disk))
}

/// Sends the chunks from last to first, so that the file has its full length before it is complete.
fn upload(store: &mut Store<'_>, sample: &Sample) -> Result<(), StoreError> {
    store.put_manifest(sample.id, &sample.manifest)?;
    for chunk in store.missing_chunks(sample.id)?.unwrap().into_iter().rev() {
        store.put_chunk(sample.id, chunk, sample.chunk(chunk))?;
    }
    assert!(store.is_complete(sample.id)?);
    Ok(())
}

/// Returns the outcomes of a crash: a killed process, and power failures that keep every subset of
/// the unsynced changes or tear one of them.
fn crashes(disk: &SimDisk) -> Vec<Crash> {
    let changes = disk.unsynced_changes();
    let mut crashes = vec![Crash::KillProcess, Crash::Random(changes)];
    crashes.extend((0..1 << changes).map(Crash::Subset));
    crashes.extend((0..changes).map(|change| Crash::Torn { change, sectors: 1 }));
    crashes
}

fn crashed(disk: &RefCell<SimDisk>, crash: Crash) -> RefCell<SimDisk> {
    let copy = disk.clone();
    copy.borrow_mut().crash(crash);
    copy
}

fn assert_durable(disk: &RefCell<SimDisk>, sample: &Sample, context: &str) {
    let disk = crashed(disk, Crash::LoseAll);
    assert_eq!(open(&disk).missing_chunks(sample.id).unwrap(), Some(vec![]), "{context}");
    assert!(disk.borrow().content(&format!("{}.blob", sample.id)) == Some(&sample.bytes), "{context}");
}

/// Checks that the blob is durable if it looks complete, and again after the upload has resumed.
fn check_and_resume(disk: &RefCell<SimDisk>, store: &mut Store<'_>, sample: &Sample, context: &str) {
    if store.is_complete(sample.id).unwrap() {
        assert_durable(disk, sample, context);
    }
    upload(store, sample).unwrap();
    assert_durable(disk, sample, context);
}

/// Injects each fault into each operation of an upload that starts from the disk `start`.
fn interrupt_everywhere(start: &SimDisk, sample: &Sample) {
    let undisturbed = RefCell::new(start.clone());
    upload(&mut open(&undisturbed), sample).unwrap();
    let operations = start.operations()..undisturbed.borrow().operations();
    assert!(operations.clone().count() >= 5, "completing a blob alone takes five operations");
    for operation in operations {
        for fault in [Fault::Stop, Fault::Device, Fault::Full] {
            let disk = RefCell::new(start.clone());
            disk.borrow_mut().fail_at(operation, fault.clone());
            let mut store = open(&disk);
            let context = format!("{fault:?} at operation {operation}");
            assert!(upload(&mut store, sample).is_err(), "{context}");
            for crash in crashes(&disk.borrow()) {
                let restarted = crashed(&disk, crash);
                check_and_resume(&restarted, &mut open(&restarted), sample, &format!("{context}, {crash:?}"));
            }
            if fault != Fault::Stop {
                check_and_resume(&disk, &mut store, sample, &context);
            }
        }
    }
}

fn uploaded(sample: &Sample) -> RefCell<SimDisk> {
    let disk = RefCell::default();
    upload(&mut open(&disk), sample).unwrap();
    disk
}

#[test]
fn an_interrupted_upload_never_looks_complete_too_early() {
    for size in [0, CHUNK + 2000] {
        interrupt_everywhere(&SimDisk::new(), &Sample::new(1, size));
    }
}

#[test]
fn an_interrupted_repair_never_looks_complete_too_early() {
    let sample = Sample::new(1, 2000);
    for extension in ["blob", "manifest"] {
        let disk = uploaded(&sample);
        assert!(disk.borrow_mut().flip(&format!("{}.{extension}", sample.id), 20, 1));
        assert!(!open(&disk).verify(sample.id).unwrap());
        interrupt_everywhere(&disk.borrow(), &sample);
    }
}

#[test]
fn an_interrupted_removal_leaves_a_whole_blob_or_an_incomplete_one() {
    let sample = Sample::new(1, 2000);
    let disk = uploaded(&sample);
    open(&disk).remove(sample.id).unwrap();
    for crash in crashes(&disk.borrow()) {
        let restarted = crashed(&disk, crash);
        check_and_resume(&restarted, &mut open(&restarted), &sample, &format!("{crash:?}"));
    }
}

#[test]
fn a_chunk_costs_one_write_and_one_sync_and_is_then_durable() {
    let sample = Sample::new(1, CHUNK + 9);
    let disk = RefCell::<SimDisk>::default();
    let mut store = open(&disk);
    store.put_manifest(sample.id, &sample.manifest).unwrap();
    let before = disk.borrow().operations();
    store.put_chunk(sample.id, 0, sample.chunk(0)).unwrap();
    assert_eq!(disk.borrow().operations() - before, 2);
    assert_eq!(open(&crashed(&disk, Crash::LoseAll)).missing_chunks(sample.id).unwrap(), Some(vec![1]));
}

#[test]
fn a_failed_write_keeps_the_earlier_chunks_and_a_failed_sync_discards_them() {
    let sample = Sample::new(1, CHUNK + 9);
    for (step, missing) in [(0, vec![1]), (1, vec![0, 1])] {
        let disk = RefCell::<SimDisk>::default();
        let mut store = open(&disk);
        store.put_manifest(sample.id, &sample.manifest).unwrap();
        store.put_chunk(sample.id, 0, sample.chunk(0)).unwrap();
        let write = disk.borrow().operations();
        disk.borrow_mut().fail_at(write + step, Fault::Device);
        assert!(store.put_chunk(sample.id, 1, sample.chunk(1)).is_err());
        assert_eq!(store.missing_chunks(sample.id).unwrap(), Some(missing));
    }
}
