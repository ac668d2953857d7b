//! Tests that only one process can open a data directory, and that an older program refuses a newer
//! format.

use outvote_storage::{
    Crash, DATA_VERSION, DataDir, Disk, Fault, SimDisk, StorageError, check_owner, check_version,
};
use std::time::{Duration, Instant};

#[test]
fn a_data_directory_is_created_and_reopened() {
    let home = tempfile::tempdir().unwrap();
    let folder = DataDir::open(home.path().join("node")).unwrap();
    assert!(folder.path().ends_with("node/data"));
    let mut disk = folder.log_disk().unwrap();
    disk.create("a").unwrap();
    assert!(folder.snapshot_disk().unwrap().list().unwrap().is_empty());
    assert!(folder.state_path().starts_with(folder.path()));
    drop(folder);
    let folder = DataDir::open(home.path().join("node")).unwrap();
    assert_eq!(folder.log_disk().unwrap().list().unwrap(), ["a"]);
}

// Faults: F-O02
#[test]
fn a_second_process_on_one_directory_is_rejected_and_told_which_process_holds_it() {
    let home = tempfile::tempdir().unwrap();
    let first = DataDir::open(home.path()).unwrap();
    let error = DataDir::open(home.path()).unwrap_err();
    assert!(matches!(error, StorageError::Locked { .. }));
    let text = error.to_string();
    assert!(text.contains(&format!("process {}", std::process::id())) && text.contains("stop it"), "{text}");
    drop(first);
    DataDir::open(home.path()).unwrap();
}

// Faults: F-O02
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn another_process_holds_the_lock_until_it_ends() {
    let home = tempfile::tempdir().unwrap();
    drop(DataDir::open(home.path()).unwrap());
    let lock = std::fs::File::open(home.path().join("data/LOCK")).unwrap();
    lock.lock().unwrap();
    // A child that inherits the lock keeps it after this process has released it, until it is
    // killed.
    let mut child = std::process::Command::new("sleep").arg("60").stdin(lock).spawn().unwrap();
    let refused = DataDir::open(home.path());
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(matches!(refused, Err(StorageError::Locked { .. })));
    DataDir::open(home.path()).unwrap();
}

#[test]
fn a_lock_that_this_process_just_released_is_waited_for() {
    let home = tempfile::tempdir().unwrap();
    drop(DataDir::open(home.path()).unwrap());
    for _ in 0..10 {
        let copy = std::fs::File::open(home.path().join("data/LOCK")).unwrap();
        copy.lock().unwrap();
        let begun = Instant::now();
        let becoming = std::thread::spawn(move || {
            std::thread::sleep(Duration::from_millis(50));
            drop(copy);
        });
        let opened = DataDir::open(home.path());
        let waited = begun.elapsed();
        becoming.join().unwrap();
        let Err(error) = opened else { return };
        // The machine stood still for as long as it is waited for at most.
        assert!(waited >= Duration::from_secs(1), "{error} after {waited:?}");
    }
    panic!("it is refused each time");
}

// Faults: F-O08
#[test]
fn a_newer_data_directory_is_rejected() {
    let home = tempfile::tempdir().unwrap();
    drop(DataDir::open(home.path()).unwrap());
    std::fs::write(home.path().join("data/VERSION"), format!("outvote data {}\n", DATA_VERSION + 1)).unwrap();
    let error = DataDir::open(home.path()).unwrap_err();
    assert!(matches!(error, StorageError::Newer { found, .. } if found == DATA_VERSION + 1));
    assert!(error.to_string().contains("VERSION") && error.to_string().contains("newer program"), "{error}");
}

#[test]
fn an_invalid_version_file_is_rejected() {
    for content in
        ["", "outvote data", "outvote data x\n", "outvote data 0\n", "something else\n", "outvote data 1"]
    {
        let mut disk = SimDisk::new();
        disk.overwrite("VERSION", content.as_bytes());
        let error = check_version(&mut disk, "home").unwrap_err();
        assert!(matches!(error, StorageError::Damaged { .. }), "{content:?}");
        assert!(error.to_string().contains("home/VERSION"), "{error}");
    }
}

// Faults: F-S19, F-S28
#[test]
fn a_crash_at_any_point_leaves_a_complete_version_file_or_none() {
    for stop_after in 0..8 {
        for seed in 0..40 {
            let mut disk = SimDisk::new();
            disk.fail_at(stop_after, Fault::Stop);
            let is_done = check_version(&mut disk, "home").is_ok();
            disk.clear_faults();
            disk.crash(Crash::Random(seed));
            let was_there = disk.list().unwrap().iter().any(|name| name == "VERSION");
            assert!(was_there || !is_done);
            check_version(&mut disk, "home").unwrap();
            disk.crash(Crash::LoseAll);
            assert!(disk.list().unwrap().iter().any(|name| name == "VERSION"));
            check_version(&mut disk, "home").unwrap();
        }
    }
}

// Faults: F-S13
#[test]
fn a_claimed_directory_is_refused_to_every_other_owner() {
    let home = tempfile::tempdir().unwrap();
    DataDir::open(home.path()).unwrap().check_owner("bb22").unwrap();
    DataDir::open(home.path()).unwrap().claim("aa11").unwrap();
    assert!(DataDir::open(home.path()).unwrap().check_owner("bb22").is_err());
    DataDir::open(home.path()).unwrap().check_owner("aa11").unwrap();
    let folder = DataDir::open(home.path()).unwrap();
    folder.claim("aa11").unwrap();
    let error = folder.claim("bb22").unwrap_err();
    let text = error.to_string();
    assert!(matches!(error, StorageError::OtherOwner { .. }));
    assert!(["data", "aa11", "bb22", "committee file"].iter().all(|word| text.contains(word)), "{text}");
    folder.claim("aa11").unwrap();
    folder.reclaim("bb22").unwrap();
    folder.claim("bb22").unwrap();
    assert!(folder.claim("aa11").is_err());
}

// Faults: F-M10
#[test]
fn a_truncated_or_extended_owner_file_is_reported_as_damage_instead_of_another_owner() {
    for content in ["", "aa1", "aa11", "aa1\n", "aa11\nmore", "aa11\n\n", "a/11\n"] {
        let mut disk = SimDisk::new();
        disk.overwrite("CLUSTER", content.as_bytes());
        let error = check_owner(&mut disk, "home", "aa11").unwrap_err();
        assert!(matches!(error, StorageError::Damaged { .. }), "{content:?}");
        let text = error.to_string();
        assert!(text.contains("home/CLUSTER") && text.contains("remove this file"), "{text}");
    }
}

// Faults: F-S19, F-S28
#[test]
fn a_crash_at_any_point_leaves_a_complete_owner_file_or_none() {
    for stop_after in 0..8 {
        for seed in 0..40 {
            let mut disk = SimDisk::new();
            disk.fail_at(stop_after, Fault::Stop);
            let is_done = check_owner(&mut disk, "home", "aa11").is_ok();
            disk.clear_faults();
            disk.crash(Crash::Random(seed));
            assert!(!is_done || check_owner(&mut disk, "home", "bb22").is_err(), "the claim was durable");
            let was_there = disk.list().unwrap().iter().any(|name| name == "CLUSTER");
            let now = if was_there { "aa11" } else { "bb22" };
            check_owner(&mut disk, "home", now).unwrap();
        }
    }
}
