//! Tests that a rewrite survives a crash or a full disk at any point, and syncs its changes in a
//! safe order (C24). A rewrite needs real files, so it runs in a child process under strace.

use crate::skipped::can_trace;
use outvote_storage::{Change, StateOptions, StateStore, StorageError};
use std::collections::BTreeMap;
use std::ops::Bound::Unbounded;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::Duration;
use std::{env, fs};

/// Gives the child process the path of its database.
const DATABASE_VARIABLE: &str = "REWRITE_TEST_DATABASE";
const CHILD_TEST: &str = "rewrite_faults::a_rewrite_loses_no_commit_if_the_process_is_killed_at_any_write";
/// The system calls that change a file or make a change durable.
const TRACED: &str = "trace=/^(pwrite.*|ftruncate|fallocate|f(data)?sync|rename.*)$";
const ROWS: u8 = 50;
/// The child commits the versions from 1 to this one.
const LAST_VERSION: u8 = 3;

fn commit(store: &mut StateStore, version: u8) -> Result<(), StorageError> {
    let keys: Vec<_> = (0..ROWS).map(|key| [key]).collect();
    let value = [version; 100];
    store.commit(keys.iter().map(|key| Change { table: "state", key, value: Some(&value) }))
}

/// Commits before the copying, after it, and after the switch.
/// Like a replica, it ignores a failed copy.
#[allow(clippy::print_stdout, reason = "the parent process counts these lines")]
fn run_child(path: &Path) -> Result<(), StorageError> {
    let mut store = StateStore::open(path, StateOptions::default())?;
    let confirm = |store: &mut StateStore, version| commit(store, version).map(|()| println!("committed"));
    drop(store.poll_rewrite());
    confirm(&mut store, 1)?;
    store.continue_rewrite();
    confirm(&mut store, 2)?;
    store.finish_rewrite(Duration::ZERO)?;
    confirm(&mut store, LAST_VERSION)
}

/// A finished child process.
struct Run {
    /// The traced calls, as in `fdatasync(3</data/state.redb>) = 0`.
    calls: Vec<String>,
    confirmed: usize,
    /// strace ends in the same way as the child.
    status: ExitStatus,
    path: PathBuf,
    _directory: tempfile::TempDir,
}

impl Run {
    fn new(inject: Option<&str>) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("state.redb");
        let log = directory.path().join("calls.txt");
        commit(&mut StateStore::open(&path, StateOptions::default()).unwrap(), 0).unwrap();
        let mut strace = Command::new("strace");
        strace.args(["-f", "-qq", "-y", "-s", "0", "-e", "signal=none", "-e", TRACED, "-o"]).arg(&log);
        strace.args(inject.map(|inject| format!("--inject={inject}")));
        strace.arg(env::current_exe().unwrap()).args([
            "--include-ignored",
            "--exact",
            CHILD_TEST,
            "--nocapture",
        ]);
        let output = strace.env(DATABASE_VARIABLE, &path).output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(!errors.contains("panicked"), "{inject:?}: {errors}");
        let confirmed = String::from_utf8_lossy(&output.stdout).matches("committed").count();
        let log = fs::read_to_string(log).unwrap();
        let calls = log.lines().map(|line| line.split_once(' ').unwrap().1.trim().to_owned());
        // strace prints question marks for a thread that ends while it is stopped.
        let calls = calls.filter(|call| !call.starts_with("???")).collect();
        Self { calls, confirmed, status: output.status, path, _directory: directory }
    }

    /// Checks that the database has the last confirmed commit or the next, and can be rewritten.
    fn assert_recovers(&self, fault: &str) {
        let mut store = StateStore::open(&self.path, StateOptions::default()).expect(fault);
        while !store.poll_rewrite().expect(fault) {
            store.continue_rewrite();
        }
        assert!(store.finish_rewrite(Duration::ZERO).expect(fault), "{fault}");
        let rows = store.range("state", Unbounded, Unbounded).unwrap().entries;
        let version = rows.first().expect(fault).1[0];
        assert!((self.confirmed..=self.confirmed + 1).contains(&version.into()), "{fault}: has {version}");
        assert!(rows.into_iter().eq((0..ROWS).map(|key| (vec![key], vec![version; 100]))), "{fault}");
    }
}

/// Runs the child once for each of its traced calls, and injects `effect` into that call.
fn inject_everywhere(effect: &str, check: impl Fn(&Run, &str)) {
    let undisturbed = Run::new(None);
    assert_eq!(undisturbed.confirmed, usize::from(LAST_VERSION));
    let mut counts = BTreeMap::new();
    for call in &undisturbed.calls {
        let name = call.split('(').next().unwrap();
        let count = counts.entry(name).and_modify(|count| *count += 1).or_insert(1);
        let fault = format!("{name}:{effect}:when={count}");
        let run = Run::new(Some(&fault));
        check(&run, &fault);
        run.assert_recovers(&fault);
    }
}

#[test]
#[ignore = "slow"]
fn a_rewrite_loses_no_commit_if_the_process_is_killed_at_any_write() {
    if let Some(path) = env::var_os(DATABASE_VARIABLE) {
        return drop(run_child(path.as_ref()));
    }
    if can_trace("a_rewrite_loses_no_commit_if_the_process_is_killed_at_any_write") {
        inject_everywhere("signal=KILL", |run, fault| assert_eq!(run.status.signal(), Some(9), "{fault}"));
    }
}

#[test]
#[ignore = "slow"]
fn a_full_disk_at_any_write_loses_no_commit_and_a_failed_copy_stops_none() {
    if can_trace("a_full_disk_at_any_write_loses_no_commit_and_a_failed_copy_stops_none") {
        inject_everywhere("error=ENOSPC", |run, fault| {
            let failed = run.calls.iter().find(|call| call.ends_with("(INJECTED)")).expect(fault);
            if failed.contains("state.redb.new") {
                assert_eq!(run.confirmed, usize::from(LAST_VERSION), "{failed}");
            }
        });
    }
}

// A power cut may undo any change that was not synced. With this order, the name always refers to
// a complete file, and no commit goes to a file that could lose the name.
#[test]
fn the_copy_is_synced_before_the_rename_and_the_directory_before_the_next_write() {
    if !can_trace("the_copy_is_synced_before_the_rename_and_the_directory_before_the_next_write") {
        return;
    }
    let run = Run::new(None);
    let rename = run.calls.iter().position(|call| call.starts_with("rename")).unwrap();
    let before = &run.calls[..rename];
    let after = &run.calls[rename + 1..];
    let is_sync_of =
        |call: &str, path: &Path| call.contains("sync(") && call.contains(&format!("<{}>", path.display()));
    let database = run.path.canonicalize().unwrap();
    let last_to_copy = before.iter().rfind(|call| call.contains("state.redb.new")).unwrap();
    assert!(is_sync_of(last_to_copy, &database.with_added_extension("new")), "{before:#?}");
    assert!(is_sync_of(&after[0], database.parent().unwrap()), "{after:#?}");
}
