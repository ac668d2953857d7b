//! Tests `outvote backup`, and `outvote restore` from its backups.

mod imperfect;
mod incremental;

use crate::PROGRAM;
use outvote::NodeDir;
use outvote_kv::Kv;
use outvote_node::StoppedReplica;
use outvote_node::backup::{Backup, Summary};
use outvote_testkit::{
    PATIENCE, Running, Stage, all_reach_each_other, assert_mode, chat_goes_on, free_ports, set_mode, until,
    wait_for_quorum,
};
use outvote_types::Digest;
use serde_json::Value;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Stdio;

const MANUAL: &str = include_str!("../../../../docs/operating.md");
/// The backup directory in the manual's commands.
const MANUAL_DIR: &str = "/mnt/backup/outvote";

fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

fn json(stage: &Stage, line: &str) -> Value {
    stage.json(&words(line))
}

fn fails(stage: &Stage, line: &str, code: i32, reason: &str) {
    let done = stage.run(&words(line));
    assert!(done.code == code && done.err.contains(reason), "{line}: {reason}: {done:?}");
}

fn testnet(stage: &Stage, options: &str) {
    json(stage, &format!("testnet --starting-port {} {options}", free_ports()));
}

fn manual_section() -> &'static str {
    MANUAL.split("\n## ").find(|section| section.starts_with("Back up and restore")).unwrap()
}

/// Returns the arguments of the manual's command `name`, for the directory `backup`.
fn manual_command(name: &str) -> String {
    let lines = manual_section().lines().filter_map(|line| line.strip_prefix("outvote "));
    let mut commands = lines.filter_map(|line| line.split('#').next());
    commands
        .find(|line| line.starts_with(&format!("{name} {MANUAL_DIR}")))
        .unwrap()
        .replace(MANUAL_DIR, "backup")
}

pub(crate) fn files_in(dir: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] }).collect()
}

pub(crate) fn intact(dir: &Path) -> Backup {
    let backup = Backup::salvage(dir).unwrap();
    assert!(backup.damage().is_empty(), "{:?}", backup.damage());
    backup
}

fn generation(stage: &Stage) -> PathBuf {
    intact(&stage.path("backup")).home().root().into()
}

fn set_daily(stage: &Stage, home: &str, dir: &str) {
    let (_, setting) = manual_section().split_once("```toml\n").unwrap();
    let setting = setting.split("```").next().unwrap().replace(MANUAL_DIR, stage.path(dir).to_str().unwrap());
    let path = NodeDir::new(stage.path(home)).config();
    let text = fs::read_to_string(&path).unwrap();
    fs::write(path, format!("{}\n{setting}", text.split("[backup]").next().unwrap())).unwrap();
}

fn each_damage_is_named(stage: &Stage) {
    let root = stage.path("backup");
    assert_mode(&root, 0o700);
    for path in files_in(&root) {
        let whole = fs::read(&path).unwrap();
        let name = path.to_str().unwrap();
        assert_mode(&path, 0o600);
        assert!(!name.contains("/log/") && !name.ends_with(".redb"), "a backup has no voting state: {name}");
        let Some((_, shorter)) = whole.split_last() else { continue };
        let mut changed = whole.clone();
        changed[whole.len() / 2] ^= 1;
        let is_named = || {
            let found = Backup::salvage(&root)
                .map_or_else(|error| error.to_string(), |backup| backup.damage().concat());
            assert!(found.contains(name), "{name}: {found}");
        };
        for damaged in [&changed[..], shorter, &[&whole[..], b"\n"].concat()] {
            fs::write(&path, damaged).unwrap();
            is_named();
        }
        fs::rename(&path, stage.path("away")).unwrap();
        is_named();
        fs::rename(stage.path("away"), &path).unwrap();
        fs::write(&path, whole).unwrap();
    }
}

/// Changes one byte of a file, and corrects the checksums as a forger would. Returns a function
/// that undoes both.
fn forge(stage: &Stage, name: &str, offset: fn(&[u8]) -> usize) -> impl FnOnce() {
    let path = generation(stage).join(name);
    let index_path = stage.path("backup/backup.index");
    let whole = fs::read(&path).unwrap();
    let index = fs::read_to_string(&index_path).unwrap();
    let mut forged = whole.clone();
    forged[offset(&whole)] ^= 1;
    let checksum = |bytes: &[u8]| Digest::of_parts(&[&[0; 32], bytes]).to_hex();
    let body = index.trim_end().rsplit_once('\n').unwrap().0.replace(&checksum(&whole), &checksum(&forged));
    fs::write(&path, forged).unwrap();
    fs::write(&index_path, format!("{body}\n{}\n", Digest::of(body.as_bytes()).to_hex())).unwrap();
    move || fs::write(path, whole).and_then(|()| fs::write(index_path, index)).unwrap()
}

fn forgery_is_refused(stage: &Stage, name: &str, offset: fn(&[u8]) -> usize, reason: &str) {
    let undo = forge(stage, name, offset);
    fails(stage, "backup verify backup", 1, reason);
    fails(stage, "restore backup --home new --yes", 1, reason);
    assert!(!stage.path("new").exists());
    undo();
}

/// Finds a message's text in a snapshot. No fixed offset is always inside a value, because random
/// keys decide the order of the pairs, and some values are empty.
fn offset_of_message(snapshot: &[u8]) -> usize {
    snapshot.windows(5).rposition(|bytes| bytes == b"hello").unwrap()
}

fn interrupt(stage: &Stage, home: &str) {
    let previous = generation(stage);
    kill_during_backup(stage, home);
    assert_eq!(generation(stage), previous);
}

/// Kills a backup while it copies a file that is too large to finish.
fn kill_during_backup(stage: &Stage, home: &str) {
    let large = stage.path(home).join("config/large");
    File::create(&large).unwrap().set_len(16 << 30).unwrap();
    let mut command = stage.command(&["backup", "backup", "--home", home]);
    let mut child = command.stdout(Stdio::null()).spawn().unwrap();
    until("the next generation is begun", PATIENCE, || {
        let mut entries = fs::read_dir(stage.path("backup")).unwrap().flatten();
        entries.any(|entry| entry.path().join("config/large.outvote-new").exists()).then_some(())
    });
    child.kill().and_then(|()| child.wait()).unwrap();
    fs::remove_file(large).unwrap();
}

/// Takes backups while messages are written, until they have started from two checkpoints.
fn back_up_under_load(stage: &Stage, save: &str) {
    let mut checkpoints = std::collections::BTreeSet::new();
    until("backups start from two checkpoints", PATIENCE, || {
        std::thread::scope(|scope| {
            scope.spawn(|| (0..4).for_each(|_| drop(json(stage, "chat send lobby hello --home net"))));
            let saved = json(stage, save);
            let verified = json(stage, &manual_command("backup verify"));
            assert!(saved == verified && saved["state_certified"] == true, "{saved} {verified}");
            checkpoints.extend(saved["checkpoint"].as_u64());
        });
        (checkpoints.len() >= 2).then_some(())
    });
}

/// Returns the index of the message whose file stays.
fn only_new_blobs_are_copied_and_deleted_ones_leave(stage: &Stage, save: &str) -> String {
    let send = |name: &str, blobs: u64| {
        fs::write(stage.path(name), name.repeat(100_000)).unwrap();
        let index = json(stage, &format!("chat send lobby --file {name} --home net"))["index"].to_string();
        until("the backup has the file", PATIENCE, || (json(stage, save)["blobs"] == blobs).then_some(()));
        index
    };
    let stored = || {
        let mut paths = files_in(&stage.path("backup/blobs"));
        paths.sort();
        paths
            .into_iter()
            .map(|path| (fs::metadata(&path).unwrap().modified().unwrap(), path))
            .collect::<Vec<_>>()
    };
    let kept = send("kept", 1);
    let first = stored();
    json(stage, &format!("chat delete lobby {} --home net", send("deleted", 2)));
    until("the deleted file leaves", PATIENCE, || (json(stage, save)["blobs"] == 1).then_some(()));
    assert_eq!(stored(), first);
    kept
}

// H33
#[test]
#[ignore = "slow"]
fn the_manuals_commands_back_up_a_busy_replica_and_restore_its_dead_disk() {
    let mut stage = Stage::new(PROGRAM);
    stage.variables = vec![("OUTVOTE_BLOBS__MIN_FREE", "0 KiB")];
    testnet(&stage, "-o net --app chat --demo --checkpoint-interval 4");
    let [first, _second, _third, last] =
        [0, 1, 2, 3].map(|id| Running::start(&stage, &format!("net/replica-{id}")));
    chat_goes_on(&stage, "net", "ada");
    json(&stage, "chat create lobby --public --home net");
    let save = format!("{} --home net/replica-3", manual_command("backup"));
    back_up_under_load(&stage, &save);
    let index = only_new_blobs_are_copied_and_deleted_ones_leave(&stage, &save);
    each_damage_is_named(&stage);
    forgery_is_refused(&stage, "state.snapshot", offset_of_message, "does not match its signed digest");
    fails(&stage, "backup backup --home net/replica-2", 2, "has the backup of another replica");
    set_daily(&stage, "net/replica-3", "backup");
    let lost = json(&stage, &save);

    drop(last);
    fs::remove_dir_all(stage.path("net/replica-3")).unwrap();
    let restore = format!("{} --home new", manual_command("restore"));
    fails(&stage, &restore, 2, &format!("old, and ends at block {}", lost["block"]));
    fails(&stage, "restore --home backup --yes", 2, "--home names a backup");
    let restored = Running::of(stage.command(&words(&format!("{restore} --yes"))), &stage, ".");
    restored.says(&["should approve within ten seconds"]);
    assert_eq!(files_in(&stage.path("new/data/blobs")).len(), 2);
    // The others wait ten seconds, so this backup normally has the keys of a pending restore.
    json(&stage, "backup pending --home new");
    restored.says(&["This machine is replica 3 and votes again"]);
    until("the daily backup has the new keys and members", PATIENCE, || {
        Summary::of(&stage.path("backup")).filter(|new| new.epoch == 1 && new.key != lost["key"])
    });
    assert_eq!(json(&stage, "backup verify backup")["blobs"], 1);

    // From here on, every quorum needs the restored member.
    first.stop();
    fs::remove_file(stage.path("kept")).unwrap();
    stage.done(&words("chat send lobby again --home net"));
    json(&stage, &format!("chat fetch lobby {index} --home net"));
    assert!(fs::read_to_string(stage.path("kept")).unwrap() == "kept".repeat(100_000));
    let _first = Running::start(&stage, "net/replica-0");
    assert_eq!(json(&stage, "backup --home new")["state_certified"], true);

    drop(restored);
    let again = Running::of(stage.command(&words("restore pending --home again --yes")), &stage, ".");
    until("the key from the pending restore asks to rejoin", PATIENCE, || {
        assert!(!again.said().contains("no longer a member's"), "{}", again.said());
        let status = json(&stage, "status --home net");
        (status["epoch"] == 1 && status["changes"].as_array().is_some_and(|open| !open.is_empty()))
            .then_some(())
    });
}

/// Checks that the backup rebuilds exactly the state of the stopped replica in `home`.
fn assert_unpacks_to(stage: &Stage, home: &str) {
    let scratch = tempfile::tempdir().unwrap();
    let mut unpacked = intact(&stage.path("backup")).unpack(scratch.path(), Box::new(Kv)).unwrap();
    let mut original = StoppedReplica::open(&NodeDir::new(stage.path(home)), Box::new(Kv)).unwrap();
    assert!(unpacked.executed() == original.executed() && !unpacked.votes());
    let [unpacked, original] =
        [&mut unpacked, &mut original].map(|one| one.state().unwrap().unwrap().state_root());
    assert_eq!(unpacked, original);
}

fn unsuitable_directories_are_refused(stage: &Stage, home: &str) {
    fs::create_dir_all(stage.path("photos/2020")).unwrap();
    testnet(stage, "-o other --mode federated -n 1 --app kv");
    for (line, code, reason) in [
        (format!("backup photos --home {home}"), 2, "is neither empty nor a backup"),
        (format!("backup {home}/config/copy --home {home}"), 2, "is inside the replica directory"),
        (format!("backup unmounted/backup --home {home}"), 1, "cannot create"),
        (format!("backup --home {home}"), 2, "set backup.dir"),
        ("backup backup --home other/replica-0".into(), 2, "has the backup of another cluster"),
        ("backup backup --home other".into(), 2, "is not a replica directory"),
        ("backup verify photos".into(), 2, "has no backup.index"),
    ] {
        fails(stage, &line, code, reason);
    }
    if cfg!(unix) {
        let request = stage.path(home).join("data/backup.request");
        set_mode(&request, 0o666);
        fails(stage, &format!("backup backup --home {home}"), 2, "other users can change");
        fs::remove_file(request).unwrap();
    }
}

#[test]
#[ignore = "slow"]
fn a_backup_has_every_block_of_a_young_stopped_or_moved_cluster_and_survives_interruptions() {
    let stage = Stage::new(PROGRAM);
    let home = "one/replica-0";
    let put = |net: &str, key: &str| stage.done(&["kv", "put", key, "value", "--home", net]);
    let save = format!("backup backup --home {home}");
    let doctor = || stage.run(&["doctor", "--home", home]).out;
    testnet(&stage, "-o one --mode federated -n 1 --app kv --checkpoint-interval 8");
    assert!(doctor().contains("no backup is known"));
    assert_eq!(json(&stage, &save)["block"], 0);
    let replica = Running::start(&stage, home);
    wait_for_quorum(&stage, "one");
    put("one", "young");
    assert!(json(&stage, &save)["checkpoint"].is_null());
    // The offset is inside the first signature of the certificate.
    forgery_is_refused(&stage, "blocks", |_| 80, "lacks a quorum's signatures");
    forgery_is_refused(&stage, "blocks", |bytes| bytes.len() - 1, "block");
    unsuitable_directories_are_refused(&stage, home);
    interrupt(&stage, home);
    until("blocks follow a checkpoint", PATIENCE, || {
        put("one", "later");
        let saved = json(&stage, &save);
        (saved["checkpoint"].as_u64()? < saved["sequence"].as_u64()?).then_some(())
    });
    assert!(stage.run(&["status", "--home", home]).out.contains("the last backup is"));
    replica.stop();
    assert_unpacks_to(&stage, home);
    interrupt(&stage, home);
    json(&stage, &save);
    assert_unpacks_to(&stage, home);
    assert_eq!(fs::read_dir(stage.path("backup")).unwrap().count(), 4, "one generation is left");
    let copy = stage.path("backup/generation-1.copy");
    fs::create_dir(&copy).unwrap();
    json(&stage, &save);
    assert!(copy.exists(), "the owner's own files stay");
    let previous = generation(&stage);
    let index = stage.path("backup/backup.index");
    fs::rename(&index, stage.path("index")).unwrap();
    kill_during_backup(&stage, home);
    fs::rename(stage.path("index"), index).unwrap();
    assert_eq!(generation(&stage), previous, "a generation outlives its index");

    set_daily(&stage, home, "unmounted/backup");
    let replica = Running::start(&stage, home);
    until("doctor reports the failure", PATIENCE, || {
        doctor().contains("the daily backup failed").then_some(())
    });
    replica.stop();

    json(&stage, "snapshot save --home one -o state.snapshot");
    testnet(&stage, "-o moved --from state.snapshot --mode federated");
    let replicas = [0, 1, 2].map(|id| Running::start(&stage, &format!("moved/replica-{id}")));
    wait_for_quorum(&stage, "moved");
    put("moved", "moved");
    all_reach_each_other(&stage, "moved");
    let save = "backup backup --home moved/replica-1";
    assert_eq!(json(&stage, save)["state_certified"], false);
    put("moved", "last");
    replicas.into_iter().for_each(Running::stop);
    json(&stage, save);
    assert_unpacks_to(&stage, "moved/replica-1");
    let asked = stage.run(&words("restore backup --home new"));
    let says = |text: &str| asked.err.contains(text);
    assert!(says("no quorum has signed this backup's state") && says("old, and ends at block"), "{asked:?}");
}
