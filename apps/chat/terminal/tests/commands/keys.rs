//! Tests where the command-line client stores users' keys, and how it finds them again.

use crate::PROGRAM;
use outvote_operator::unstable::commands::HomeDir;
use outvote_testkit::{Demo, PATIENCE, Stage, cannot_be_done_here, until};
use std::fs::{self, File};
use std::path::Path;
use std::process::Stdio;

fn files_in(folder: &Path) -> Vec<String> {
    let names = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    names.collect()
}

#[test]
fn a_command_without_a_directory_suggests_the_existing_one_and_creates_no_key_elsewhere() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    fs::rename(stage.path("net/replica-0"), stage.path("ada")).unwrap();
    let lost = stage.run(&["chat", "register", "ada"]);
    assert!(lost.code == 2 && lost.err.contains("Pass `--home ada`, or set OUTVOTE_HOME"), "{lost:?}");

    stage.testnet("outvote-demo");
    fs::write(stage.path("old.log"), "[10:00] <oak> one\n").unwrap();
    for command in [&["chat", "register", "ada"][..], &["chat", "import", "old.log", "--room", "old"]] {
        let unsure = stage.run(command);
        assert!(
            unsure.code == 2 && unsure.err.contains("`--home ada` or `--home outvote-demo`"),
            "{unsure:?}"
        );
    }
    assert_eq!(files_in(&stage.path("outvote-demo/client")), ["identities"]);
    assert_eq!(files_in(&stage.path("outvote-demo/client/identities")), [""; 0]);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
#[cfg_attr(target_os = "linux", ignore = "slow")]
fn keys_work_without_case_sensitive_names_or_locks_on_read_only_files() {
    let demo = Demo::start(PROGRAM, &[]);
    let first = demo.json(&["chat", "register", "Ada"]);
    let stranger = demo.run(&["chat", "send", "lobby", "hm", "--as", "ada"]);
    assert!(stranger.code == 2 && stranger.err.contains("Available identities: Ada"), "{stranger:?}");
    assert_eq!(demo.run(&["chat", "register", "ada"]).code, 3, "the name looks like Ada");
    assert_eq!(demo.json(&["chat", "register", "Ada"])["key"], first["key"]);
    // Users from before rules version 11 can have such names.
    let one = first["file"].as_str().unwrap();
    let other = HomeDir::new(demo.stage.path("demo")).dir().identities().path("ada");
    assert!(!other.ends_with("ada.key") && !other.ends_with("Ada.key"), "{other:?}");
    let reserved = demo.json(&["chat", "register", "con"]);
    assert!(reserved["file"].as_str().unwrap().ends_with("%63%6f%6e.key"), "{reserved}");

    // NFS refuses an exclusive lock on a file that is not open for writing. The test makes the
    // command wait for its lock, so that it can inspect how the file was opened.
    let key = demo.stage.path(one).canonicalize().unwrap();
    let held = File::open(&key).unwrap();
    held.lock().unwrap();
    let mut sending = demo.command(&["chat", "create", "hut", "--public", "--as", "Ada"]);
    let mut sending = sending.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let id = sending.id().to_string();
    until("the command waits for its lock", PATIENCE, || {
        let locks = fs::read_to_string("/proc/locks").unwrap();
        let is_waiting = |lock: &str| lock.contains("->") && lock.split_whitespace().any(|word| word == id);
        locks.lines().any(is_waiting).then_some(())
    });
    // The command protects its memory from other processes, which also hides its open files.
    let flags = fs::read_dir(format!("/proc/{id}/fd")).ok().and_then(|open| {
        let file = open.flatten().find(|file| fs::read_link(file.path()).is_ok_and(|path| path == key))?;
        let about =
            fs::read_to_string(Path::new(&format!("/proc/{id}/fdinfo")).join(file.file_name())).ok()?;
        u32::from_str_radix(about.lines().find_map(|line| line.strip_prefix("flags:"))?.trim(), 8).ok()
    });
    drop(held);
    sending.wait().unwrap();
    if flags.is_none() && !outvote_util::os::is_root() {
        let test = "keys_work_without_case_sensitive_names_or_locks_on_read_only_files";
        return cannot_be_done_here(test, "a user who is root");
    }
    assert_ne!(flags.unwrap() & 0b11, 0, "it is open for writing");
}

#[test]
fn a_new_device_without_a_committee_file_gets_setup_instructions() {
    let stage = Stage::new(PROGRAM);
    let recover = || stage.run(&["chat", "recover", "--home", "new"]);
    let alone = recover();
    assert!(alone.code == 2 && alone.err.contains("`outvote join LINK --setup-only`"), "{alone:?}");
    assert!(!alone.err.contains("outvote demo"), "{alone:?}");
    stage.testnet("net");
    fs::rename(stage.path("net/replica-0"), stage.path("ada")).unwrap();
    let beside_a_replica = recover();
    assert!(
        beside_a_replica.code == 2 && beside_a_replica.err.contains("--home ada"),
        "{beside_a_replica:?}"
    );
}
