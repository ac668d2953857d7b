//! Tests the paths that make commits of many new keys cheap.

use std::ops::Bound::Unbounded;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

use outvote_storage::{
    Change, Crash, Disk as _, DiskFile, Fault, SimDisk, StateOptions, StateStore, StorageError,
};
use proptest::collection::vec;
use proptest::prelude::*;
use redb::backends::InMemoryBackend;
use redb::{BackendError, StorageBackend};

const TABLE: &str = "state";
const SMALL_CACHE: StateOptions = StateOptions { cache_bytes: 1 << 20, check_max_bytes: u64::MAX };

type Rows = Vec<(Vec<u8>, Vec<u8>)>;

fn rows(keys: impl Iterator<Item = u32>, value: &[u8]) -> Rows {
    keys.map(|key| (key.to_be_bytes().into(), value.into())).collect()
}

fn commit(store: &mut StateStore, rows: &Rows) -> Result<(), StorageError> {
    let changes = rows.iter().map(|(key, value)| Change { table: TABLE, key, value: Some(value) });
    store.commit_all(|batch| batch.add_sorted(&changes.collect::<Vec<_>>()))
}

fn stored(store: &StateStore) -> Rows {
    store.range(TABLE, Unbounded, Unbounded).unwrap().entries
}

fn open(disk: &Arc<Mutex<SimDisk>>, options: StateOptions) -> StateStore {
    StateStore::on_backend(DiskFile::open(Arc::clone(disk), "state").unwrap(), "state", options).unwrap()
}

/// A file in memory that counts the bytes that are written to it.
#[derive(Debug, Default)]
struct Counting {
    file: InMemoryBackend,
    written_bytes: Arc<AtomicUsize>,
}

impl StorageBackend for Counting {
    fn len(&self) -> Result<u64, BackendError> {
        self.file.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.file.read(offset, out)
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.file.set_len(len)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.file.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.written_bytes.fetch_add(data.len(), Relaxed);
        self.file.write(offset, data)
    }
}

fn counted(options: StateOptions) -> (StateStore, Arc<AtomicUsize>) {
    let file = Counting::default();
    let written_bytes = Arc::clone(&file.written_bytes);
    (StateStore::on_backend(file, "state", options).unwrap(), written_bytes)
}

/// Returns how much `counter` grows during `work`.
fn growth(counter: &AtomicUsize, work: impl FnOnce()) -> usize {
    let before = counter.load(Relaxed);
    work();
    counter.load(Relaxed) - before
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    // The runs overlap and come in any order, so most commits are only partly sorted.
    #[test]
    fn runs_of_changes_have_the_same_effect_as_single_ones(
        commits in vec(vec((0..1000u32, 1..100u32, 1..4usize, proptest::option::of(0..300usize)), 0..6), 1..5),
    ) {
        let mut store = StateStore::in_memory(SMALL_CACHE).unwrap();
        let mut model = StateStore::in_memory(SMALL_CACHE).unwrap();
        for runs in commits {
            let mut rows = Vec::new();
            for (first, length, step, size) in runs {
                let value = size.map(|size| vec![first.to_le_bytes()[0]; size]);
                rows.extend((first..first + length).step_by(step).map(|key| (key.to_be_bytes(), value.clone())));
            }
            let changes: Vec<_> =
                rows.iter().map(|(key, value)| Change { table: TABLE, key, value: value.as_deref() }).collect();
            store.commit_all(|batch| batch.add_sorted(&changes)).unwrap();
            model.commit(changes).unwrap();
            prop_assert_eq!(stored(&store), stored(&model));
            prop_assert_eq!(store.added_bytes(), model.added_bytes());
        }
    }
}

#[test]
fn a_run_of_new_keys_fills_its_pages() {
    let (mut store, written_bytes) = counted(StateOptions::default());
    // Single insertions before this key would leave each page half empty.
    commit(&mut store, &rows([u32::MAX].into_iter(), b"last")).unwrap();
    let bytes = growth(&written_bytes, || commit(&mut store, &rows(0..4000, &[7; 240])).unwrap());
    assert!(bytes < 4000 * 350, "{bytes} bytes were written");
}

// Faults: F-S05, F-S06
#[test]
fn a_commit_that_exceeds_the_cache_is_atomic_at_every_crash_point() {
    let old = rows(0..10, b"old");
    let new = rows(0..200, &[7; 500]);
    // The cache is so small that pages are written early and read back, and the file has to grow.
    let options = StateOptions { cache_bytes: 64 << 10, ..SMALL_CACHE };
    let start = Arc::new(Mutex::new(SimDisk::new()));
    commit(&mut open(&start, options), &old).unwrap();
    for stop_after in 0.. {
        let disk = Arc::new(Mutex::new(start.lock().unwrap().clone()));
        let mut store = open(&disk, options);
        let now = disk.lock().unwrap().operations();
        disk.lock().unwrap().fail_at(now + stop_after, Fault::Stop);
        let is_done = commit(&mut store, &new).is_ok();
        drop(store);
        for crash in [Crash::LoseAll, Crash::KillProcess].into_iter().chain((0..6).map(Crash::Random)) {
            let mut left = disk.lock().unwrap().clone();
            left.clear_faults();
            left.crash(crash);
            let found = stored(&open(&Arc::new(Mutex::new(left)), options));
            assert!(
                found == new || (found == old && !is_done),
                "after {stop_after} operations and {crash:?}"
            );
        }
        if disk.lock().unwrap().length("state").is_ok() {
            assert!(is_done && stop_after > 30, "only {stop_after} operations");
            break;
        }
    }
}
