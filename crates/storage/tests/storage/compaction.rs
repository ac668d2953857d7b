//! Tests that compaction shrinks the state database and never changes its contents.

use crate::harness::SharedDisk;
use outvote_storage::{Change, Crash, Disk as _, DiskFile, Fault, SimDisk, StateOptions, StateStore};
use std::ops::Bound::Unbounded;
use std::time::Duration;

const ROUNDS: u8 = 24;
const ROWS_PER_ROUND: u8 = 12;

fn open(disk: &SharedDisk) -> StateStore {
    let file = DiskFile::open(disk.0.clone(), "state").unwrap();
    StateStore::on_backend(file, "state", StateOptions::default()).unwrap()
}

/// Inserts scattered rows while a savepoint exists, as a state transfer does.
fn swollen(disk: &SharedDisk) -> StateStore {
    let mut store = open(disk);
    store.set_savepoint().unwrap();
    for round in 0..ROUNDS {
        let (keys, value): (Vec<_>, _) =
            ((0..ROWS_PER_ROUND).map(|row| [row, round]).collect(), [round; 100]);
        store.commit(keys.iter().map(|key| Change { table: "state", key, value: Some(&value) })).unwrap();
    }
    store
}

fn assert_is_complete(store: &StateStore) {
    let rows = (0..ROWS_PER_ROUND)
        .flat_map(|row| (0..ROUNDS).map(move |round| (vec![row, round], vec![round; 100])));
    assert!(rows.eq(store.range("state", Unbounded, Unbounded).unwrap().entries));
}

#[test]
fn compaction_shrinks_the_file_once_no_savepoint_or_snapshot_needs_it() {
    let disk = SharedDisk::of(SimDisk::new());
    let mut store = swollen(&disk);
    assert!(!store.compact(Duration::ZERO).unwrap());
    store.delete_savepoint().unwrap();
    let (snapshot, before) = (store.snapshot().unwrap(), disk.length("state").unwrap());
    assert!(!store.compact(Duration::ZERO).unwrap());
    drop(snapshot);
    assert!(store.compact(Duration::ZERO).unwrap());
    let after = disk.length("state").unwrap();
    assert!(after < before / 2, "from {before} to {after} bytes");
    assert_is_complete(&store);
}

#[test]
fn a_crash_or_a_full_disk_at_any_point_of_a_compaction_loses_nothing() {
    let base = SharedDisk::of(SimDisk::new());
    let mut original = swollen(&base);
    original.delete_savepoint().unwrap();
    for fault in [Fault::Stop, Fault::Full] {
        for point in 0.. {
            let disk = SharedDisk::of(base.copy());
            let mut store = open(&disk);
            let failing = disk.operations() + point;
            disk.fail_in(point, fault.clone());
            let is_over = store.compact(Duration::ZERO).is_ok() && disk.operations() <= failing;
            for crash in [Crash::LoseAll, Crash::KillProcess, Crash::Random(point)] {
                let mut crashed = disk.copy();
                crashed.crash(crash);
                crashed.clear_faults();
                assert_is_complete(&open(&SharedDisk::of(crashed)));
            }
            if is_over {
                assert!(point > 20, "the compaction had only {point} steps");
                break;
            }
        }
    }
}
