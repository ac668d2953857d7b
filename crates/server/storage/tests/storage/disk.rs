//! Tests disk errors: the message names the file and a fix, and the operation is not retried.

use crate::harness::judged::fingerprint;
use crate::skipped::cannot_be_done_here;
use outvote_storage::{
    Cause, Crash, Disk, Fault, Log, LogOptions, RealDisk, Recovery, SECTOR_BYTES, SimDisk, StorageError,
};
use outvote_util::os::FileAt as _;
use std::collections::BTreeSet;
use std::fs::OpenOptions;

const IDENTITY: [u8; 32] = [2; 32];

fn started() -> Log<SimDisk> {
    let (mut log, _) = Log::open(SimDisk::new(), IDENTITY, LogOptions::default()).unwrap();
    log.init_voting_state(b"first").unwrap();
    log.append(1, b"acknowledged").unwrap();
    log.sync().unwrap();
    log
}

/// Lets the operation after so many fail, and checks that the log is dead from then on without
/// touching the disk.
fn fails_for_good(skip: u64, fault: Fault, operation: &str, remedy: &str) {
    let mut log = started();
    let position = log.append(1, b"never acknowledged").unwrap();
    let now = log.disk().operations();
    log.disk_mut().fail_at(now + skip, fault);
    let first = log.sync().unwrap_err();
    let text = first.to_string();
    assert!(text.contains(operation) && text.contains("log-") && text.contains(remedy), "{text}");
    let operations = log.disk().operations();
    assert_eq!(log.sync(), Err(first.clone()));
    assert_eq!(log.append(1, b"more"), Err(first.clone()));
    assert_eq!(log.promise(b"more"), Err(first.clone()));
    assert_eq!(log.seal(), Err(first.clone()));
    assert_eq!(log.truncate_before(position), Err(first.clone()));
    assert_eq!(log.read(position), Err(first));
    assert_eq!(log.disk().operations(), operations, "a failed disk is never asked again");
}

#[test]
fn a_failed_write_stops_the_log() {
    fails_for_good(0, Fault::Device, "cannot write", "check the disk");
}

// Faults: F-S01
// D20
// Faults: F-S01
#[test]
fn a_failed_sync_is_never_retried() {
    fails_for_good(1, Fault::Device, "cannot sync", "check the disk");
}

// Faults: F-S02
#[test]
fn a_full_disk_stops_the_log_with_a_clear_error() {
    fails_for_good(0, Fault::Full, "cannot write", "free some space");
}

// Faults: F-S02
#[test]
fn a_log_whose_disk_was_full_continues_once_there_is_space() {
    let mut log = started();
    log.disk_mut().set_capacity(Some(8192));
    log.append(1, &[1; 10_000]).unwrap();
    assert!(matches!(log.sync(), Err(StorageError::Io { cause: Cause::Full, .. })));
    let mut disk = log.into_disk();
    disk.set_capacity(None);
    let (mut log, recovery) = Log::open(disk, IDENTITY, LogOptions::default()).unwrap();
    assert!(recovery.torn_tail.is_some());
    assert_eq!(log.records().count(), 1);
    log.append(1, &[1; 10_000]).unwrap();
    log.sync().unwrap();
    assert_eq!(log.records().count(), 2);
}

// Faults: F-S01
#[test]
fn data_cached_after_a_failed_sync_is_made_durable_before_it_is_trusted() {
    let mut log = started();
    log.append(1, b"in the cache alone").unwrap();
    let now = log.disk().operations();
    log.disk_mut().fail_at(now + 1, Fault::Device);
    log.sync().unwrap_err();
    // The process restarts but the machine keeps running, so reads still show the record.
    let mut disk = log.into_disk();
    disk.crash(Crash::KillProcess);
    let (log, _) = Log::open(disk, IDENTITY, LogOptions::default()).unwrap();
    let believed = log.records().count();
    let mut disk = log.into_disk();
    disk.crash(Crash::LoseAll);
    let (log, _) = Log::open(disk, IDENTITY, LogOptions::default()).unwrap();
    assert_eq!(log.records().count(), believed);
}

#[test]
fn a_failed_read_is_reported_and_does_not_stop_the_log() {
    let mut log = started();
    let position = log.append(1, b"a record").unwrap();
    log.sync().unwrap();
    let name = log.disk().list().unwrap()[0].clone();
    log.disk_mut().set_unreadable(&name, true);
    let error = log.read(position).unwrap_err();
    assert!(error.to_string().contains(&name), "{error}");
    log.disk_mut().set_unreadable(&name, false);
    assert_eq!(log.read(position).unwrap().payload, b"a record");
    log.append(1, b"still working").unwrap();
    log.sync().unwrap();
}

#[test]
fn a_buffered_record_can_be_read_before_it_is_durable() {
    let mut log = started();
    let long: Vec<u8> = (0..3000_u32).map(|byte| byte as u8).collect();
    let positions =
        [b"short".as_slice(), &long, b""].map(|payload| (log.append(4, payload).unwrap(), payload.to_vec()));
    for round in 0..2 {
        for (position, payload) in &positions {
            let record = log.read(*position).unwrap();
            assert_eq!((record.kind, &record.payload), (4, payload), "round {round}");
        }
        log.sync().unwrap();
    }
    let reader = log.reader(log.disk().clone());
    assert_eq!(reader.read(positions[1].0).unwrap().payload, long);
}

// D6
#[test]
fn many_records_cost_one_write_and_one_sync() {
    let mut log = started();
    let before = log.disk().operations();
    for number in 0..500_u32 {
        log.append(1, &number.to_le_bytes()).unwrap();
    }
    assert_eq!(log.disk().operations(), before);
    log.sync().unwrap();
    assert_eq!(log.disk().operations(), before + 2);
    log.sync().unwrap();
    assert_eq!(log.disk().operations(), before + 2, "nothing gathered, nothing written");
}

#[test]
fn buffered_records_never_exceed_their_limit() {
    let options = LogOptions { group_max_bytes: 10_000, ..LogOptions::default() };
    let (mut log, _) = Log::open(SimDisk::new(), IDENTITY, options).unwrap();
    for _ in 0..100 {
        log.append(1, &[0; 900]).unwrap();
        assert!(log.pending_bytes() < 12_000);
    }
    let too_long = vec![0; outvote_storage::RECORD_MAX_BYTES + 1];
    assert!(matches!(log.append(1, &too_long), Err(StorageError::TooLarge { .. })));
}

#[test]
fn a_log_works_in_a_real_directory() {
    let folder = tempfile::tempdir().unwrap();
    let options = LogOptions { segment_bytes: 10_000, ..LogOptions::default() };
    let open =
        || Log::open(RealDisk::open(folder.path().join("a/b/log")).unwrap(), IDENTITY, options).unwrap();
    let (mut log, recovery) = open();
    assert!(recovery.is_empty);
    log.init_voting_state(b"first").unwrap();
    let positions: Vec<_> = (0..60_u32)
        .map(|number| {
            let position = log.append(1, &number.to_le_bytes().repeat(200)).unwrap();
            log.sync().unwrap();
            position
        })
        .collect();
    assert!(log.segment_count() > 3);
    let reader = log.reader(log.disk().reader());
    assert_eq!(reader.read(positions[7]).unwrap().payload, 7_u32.to_le_bytes().repeat(200));
    log.truncate_before(positions[50]).unwrap();
    drop(log);
    let (log, recovery) = open();
    assert_eq!((recovery.torn_tail, log.records().count()), (None, 10));
    assert!(log.disk().free_bytes().unwrap() > 0);
}

// Faults: F-S04, F-S05
#[test]
fn small_writes_use_preallocated_space_and_leave_no_torn_tail() {
    let folder = tempfile::tempdir().unwrap();
    let open = || Log::open(RealDisk::open(folder.path()).unwrap(), IDENTITY, LogOptions::default()).unwrap();
    let (mut log, _) = open();
    log.init_voting_state(b"first").unwrap();
    log.append(1, &[7; 300_000]).unwrap();
    log.sync().unwrap();
    let name = log.disk().list().unwrap().pop().unwrap();
    let path = folder.path().join(&name);
    let lengths = (0..40_u32).map(|number| {
        log.append(1, &number.to_le_bytes()).unwrap();
        log.sync().unwrap();
        path.metadata().unwrap().len()
    });
    let lengths: BTreeSet<u64> = lengths.collect();
    assert_eq!(lengths.len(), 1, "the file was made longer once, and not by each write: {lengths:?}");
    let end = log.disk().length(&name).unwrap();
    assert!(end < path.metadata().unwrap().len(), "what is only room does not count");
    drop(log);
    let (log, recovery) = open();
    assert_eq!((recovery.torn_tail, log.records().count()), (None, 41));
    // The power failed before anything of the last write was on the disk.
    let file = OpenOptions::new().write(true).open(&path).unwrap();
    file.write_all_at(&[0; SECTOR_BYTES], end - SECTOR_BYTES as u64).unwrap();
    let (log, recovery) = open();
    assert_eq!((recovery.torn_tail, log.records().count()), (None, 40));
}

/// The result of opening a log: what was torn, the voting state, and the number of records.
fn told(disk: impl Disk) -> (Recovery, String, usize) {
    let (log, recovery) = Log::open(disk, IDENTITY, LogOptions::default()).unwrap();
    (recovery, format!("{:?}", log.promises()), log.records().count())
}

// D13: preallocated space after a torn write does not count as a later write.
// Faults: F-S04, F-S06
#[test]
fn a_torn_write_is_treated_the_same_before_preallocated_space_as_at_the_end_of_a_file() {
    let folder = tempfile::tempdir().unwrap();
    let disk = || RealDisk::open(folder.path()).unwrap();
    let (mut log, _) = Log::open(disk(), IDENTITY, LogOptions::default()).unwrap();
    log.init_voting_state(b"first").unwrap();
    log.append(1, &[7; 300_000]).unwrap();
    log.sync().unwrap();
    log.append(1, b"finished").unwrap();
    log.sync().unwrap();
    let name = log.disk().list().unwrap().pop().unwrap();
    let start = log.disk().length(&name).unwrap() as usize;
    log.append(1, b"torn").unwrap();
    log.promise(b"second").unwrap();
    log.sync().unwrap();
    let end = log.disk().length(&name).unwrap() as usize;
    drop(log);
    let path = folder.path().join(&name);
    let whole = std::fs::read(&path).unwrap();
    assert!(end == start + 9 * SECTOR_BYTES && end < whole.len(), "{start} to {end} of {}", whole.len());
    // The record and one copy of the voting state are in the first sector, and the other copy is in
    // the last.
    for kept in [0, 0b1, 0b10, 0b1111_1110, 0b1111_1111, 0b1_0000_0000, 0b1_1111_1110, 0b1_1111_1111] {
        let mut content = whole.clone();
        for (number, sector) in content[start..end].chunks_mut(SECTOR_BYTES).enumerate() {
            if kept >> number & 1 == 0 {
                sector.fill(0);
            }
        }
        std::fs::write(&path, &content).unwrap();
        let found = told(disk());
        let last = content.iter().rposition(|byte| *byte != 0).unwrap();
        content.truncate((last + 1).next_multiple_of(SECTOR_BYTES));
        let mut short = SimDisk::new();
        short.overwrite(&name, &content);
        assert_eq!(found, told(short), "{kept:b}");
    }
}

// Faults: F-S01
#[test]
fn a_real_disk_that_failed_keeps_returning_the_same_error() {
    let folder = tempfile::tempdir().unwrap();
    let mut disk = RealDisk::open(folder.path()).unwrap();
    disk.create("a").unwrap();
    disk.write_at("a", 3, b"text").unwrap();
    disk.sync_data("a").unwrap();
    let error = disk.create("a").unwrap_err();
    assert!(error.to_string().contains("already exists"), "{error}");
    let other = disk.reader();
    assert_eq!(disk.write_at("a", 0, b"more"), Err(error.clone()));
    assert_eq!(disk.sync_data("a"), Err(error.clone()));
    assert_eq!(disk.sync_directory(), Err(error.clone()));
    assert_eq!(disk.length("a"), Err(error.clone()));
    assert_eq!(other.list(), Err(error));
}

// Faults: F-S02
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_full_real_disk_is_reported_as_full() {
    // A device that is always full stands in for a full disk.
    if !std::path::Path::new("/dev/full").exists() {
        return cannot_be_done_here("a_full_real_disk_is_reported_as_full", "a device /dev/full");
    }
    let folder = tempfile::tempdir().unwrap();
    let mut disk = RealDisk::open(folder.path()).unwrap();
    #[cfg(unix)]
    std::os::unix::fs::symlink("/dev/full", folder.path().join("full")).unwrap();
    let error = disk.write_at("full", 0, b"text").unwrap_err();
    assert!(matches!(&error, StorageError::Io { cause: Cause::Full, .. }), "{error}");
    assert!(error.to_string().contains("free some space"), "{error}");
    assert_eq!(disk.create("b"), Err(error));
}

#[test]
fn a_directory_in_place_of_a_file_is_rejected_with_its_name() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("taken"), b"").unwrap();
    let error = RealDisk::open(folder.path().join("taken")).unwrap_err();
    assert!(error.to_string().contains("taken"), "{error}");
}

// Faults: F-S18
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn a_read_only_file_system_is_refused_at_the_start() {
    // The kernel's device and process file systems accept no new files from any user.
    let error = RealDisk::open("/proc/sys").unwrap_err();
    assert!(error.to_string().contains("/proc/sys"), "{error}");
}

// Faults: F-S28
#[test]
fn an_unsynced_name_can_be_lost_and_a_synced_one_cannot() {
    let mut disk = SimDisk::new();
    disk.create("old").unwrap();
    disk.write_at("old", 0, b"content").unwrap();
    disk.sync_data("old").unwrap();
    let mut lost = disk.clone();
    lost.crash(Crash::LoseAll);
    assert!(lost.list().unwrap().is_empty());
    disk.sync_directory().unwrap();
    disk.rename("old", "new").unwrap();
    disk.crash(Crash::LoseAll);
    assert_eq!(disk.list().unwrap(), ["old"]);
    disk.rename("old", "new").unwrap();
    disk.sync_directory().unwrap();
    disk.crash(Crash::LoseAll);
    assert_eq!(
        (disk.list().unwrap(), disk.content("new")),
        (vec!["new".to_owned()], Some(b"content".as_slice()))
    );
}

#[test]
fn disk_fingerprints_depend_on_possible_crash_states_and_not_on_history() {
    let disk = |texts: &[&[u8]], is_synced: bool| {
        let mut disk = SimDisk::new();
        disk.create("file").unwrap();
        disk.sync_directory().unwrap();
        for text in texts {
            disk.write_at("file", 0, text).unwrap();
        }
        if is_synced {
            disk.sync_data("file").unwrap();
        }
        fingerprint(&disk)
    };
    assert_eq!(disk(&[b"new"], true), disk(&[b"old", b"new"], true));
    assert_ne!(disk(&[b"new"], true), disk(&[b"old"], true));
    assert_ne!(disk(&[b"new"], true), disk(&[b"new"], false));
    assert_ne!(disk(&[b"new"], false), disk(&[b"old", b"new"], false), "the old text may survive alone");
    let mut ill = SimDisk::new();
    ill.overwrite("file", b"new");
    let healthy = fingerprint(&ill);
    ill.set_unreadable_sector("file", 0);
    assert_ne!(fingerprint(&ill), healthy);
    // A block that is multiplied by nothing must not take along what came before it.
    let last = 0x9e37_79b9_7f4a_7c15_u128 << 64;
    assert_ne!(fingerprint([1, last]), fingerprint([2, last]));
}

#[test]
fn a_log_can_move_to_the_writer_thread() {
    fn moves<T: Send + 'static>() {}
    moves::<Log<RealDisk>>();
    moves::<Log<SimDisk>>();
    moves::<outvote_storage::LogReader<RealDisk>>();
    moves::<outvote_storage::StateStore>();
    moves::<outvote_storage::Snapshot>();
}
