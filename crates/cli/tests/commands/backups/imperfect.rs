//! Backups with damaged files or without permissions, missing disks, and trial runs.

use super::{fails, files_in, generation, json, manual_command, set_daily, words};
use crate::PROGRAM;
use crate::door::get;
use crate::own_machines::texts;
use outvote_testkit::{PATIENCE, Running, Stage, can_trace, chat_goes_on, free_ports, set_mode, until};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

const HOME: &str = "net/replica-0";
const SAVE: &str = "backup backup --home net/replica-0";

/// Starts a chat on one replica, and backs it up with two files. Also returns its HTTP port.
fn backed_up_chat() -> (Stage, Running, u16) {
    let mut stage = Stage::new(PROGRAM);
    let port = free_ports();
    stage.variables = vec![("OUTVOTE_BLOBS__MIN_FREE", "0 KiB")];
    json(&stage, &format!("testnet -o net --mode federated -n 1 --starting-port {port}"));
    let replica = Running::start(&stage, HOME);
    chat_goes_on(&stage, HOME, "ada");
    for name in ["first", "second"] {
        fs::write(stage.path(name), name.repeat(60_000)).unwrap();
        json(&stage, &format!("chat send lobby {name} --file {name} --home {HOME}"));
    }
    until("the backup has both files", PATIENCE, || (json(&stage, SAVE)["blobs"] == 2).then_some(()));
    (stage, replica, port)
}

fn damage(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    bytes[20] ^= 1;
    fs::write(path, bytes).unwrap();
}

fn blobs(stage: &Stage, dir: &str) -> Vec<PathBuf> {
    let mut paths = files_in(&stage.path(dir).join("blobs"));
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "blob"));
    paths
}

fn contents(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    files_in(dir).into_iter().map(|path| (path.clone(), fs::read(path).unwrap())).collect()
}

/// Starts a successor in `home`, whose founder has the keys that are in `keys`.
fn found_successor(stage: &Stage, home: &str, keys: &str) -> Running {
    let code = json(stage, &format!("gather --print-code --home {keys}"))["code"].take();
    let line = format!(
        "restore backup --home {home} --skip-damaged --successor --expect {}",
        code.as_str().unwrap()
    );
    let successor = Running::of(stage.command(&words(&line)), stage, ".");
    successor.says(&["The replica runs until you stop"]);
    successor
}

/// Mounting needs root, so this adds an empty directory to the recorded mount points.
fn an_unmounted_disk_is_noticed(stage: &Stage) {
    let path = stage.path(HOME).join("data/backup.json");
    let mut record: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    fs::create_dir(stage.path("disk")).unwrap();
    record["mount_points"][0] = fs::canonicalize(stage.path("disk")).unwrap().to_str().into();
    fs::write(path, record.to_string()).unwrap();
    fails(stage, &format!("backup disk/monday --home {HOME}"), 1, "is not mounted at");
    assert!(!stage.path("disk/monday").exists());
    assert!(stage.run(&["doctor", "--home", HOME]).out.contains("on the replica's own disk"));
}

/// Like FAT, strace ignores changes of permissions without an error. The replica must be stopped.
fn a_readable_directory_needs_consent(stage: &Stage) {
    if !can_trace("a_readable_directory_needs_consent") {
        return;
    }
    fs::create_dir(stage.path("stick")).unwrap();
    set_mode(&stage.path("stick"), 0o755);
    let save = |option: &str| {
        let mut traced = Command::new("strace");
        traced.args(words("-f -qq -o /dev/null -e trace=/chmod -e inject=/chmod:retval=0")).arg(PROGRAM);
        traced.args(words(&format!("backup stick --home {HOME} {option}"))).current_dir(stage.folder.path());
        outvote_testkit::ended(traced.output().unwrap())
    };
    let refused = save("");
    assert!(refused.code == 2 && refused.err.contains("pass --allow-readable"), "{refused:?}");
    assert!(files_in(&stage.path("stick")).is_empty());
    let saved = save("--allow-readable");
    assert_eq!(saved.code, 0, "{saved:?}");
    assert_eq!(json(stage, "backup verify stick")["blobs"], 2);
}

fn a_dry_run_changes_nothing(stage: &Stage) {
    let before = contents(&stage.path("backup"));
    fs::create_dir(stage.path("tmp")).unwrap();
    let mut command =
        stage.command(&words(&format!("{} --home unused", manual_command("restore --dry-run"))));
    let done = outvote_testkit::ended(command.env("TMPDIR", stage.path("tmp")).output().unwrap());
    assert!(done.code == 0 && done.out.contains("can be restored"), "{done:?}");
    assert!(contents(&stage.path("backup")) == before && !stage.path("unused").exists());
    assert_eq!(fs::read_dir(stage.path("tmp")).unwrap().count(), 0);
}

#[test]
#[ignore = "slow"]
fn a_backup_repairs_its_files_notices_a_missing_disk_and_survives_a_trial_run() {
    let (stage, replica, port) = backed_up_chat();
    damage(&blobs(&stage, "backup")[0]);
    fails(&stage, "backup verify backup", 1, "its history is intact");
    assert_eq!(json(&stage, SAVE)["repaired_blobs"], 1);
    assert!(!get(port, "/metrics").1.contains("outvote_last_backup_timestamp_seconds 0"));
    damage(&stage.path("backup/backup.index"));
    fails(&stage, SAVE, 1, "Delete that file");
    fs::remove_file(stage.path("backup/backup.index")).unwrap();
    json(&stage, SAVE);
    a_dry_run_changes_nothing(&stage);
    set_daily(&stage, HOME, "backup");
    // The successor inherits that setting from the backup.
    json(&stage, SAVE);
    an_unmounted_disk_is_noticed(&stage);
    replica.stop();
    fails(&stage, &format!("restore --successor --home {HOME}"), 2, "its only replica is this one");

    let before = contents(&stage.path("backup"));
    let successor = found_successor(&stage, "trial", HOME);
    successor.says(&["may be running although this machine cannot reach them"]);
    let is_failing = || get(port, "/metrics").1.contains("outvote_is_backup_failing 1");
    until("the daily backup is refused", PATIENCE, || is_failing().then_some(()));
    assert!(stage.run(&words("status --home trial")).out.contains("run `outvote backup` once"));
    assert!(contents(&stage.path("backup")) == before);
    json(&stage, "backup --home trial");
    assert!(!is_failing());
}

#[test]
#[ignore = "slow"]
fn a_backup_needs_only_its_history_to_be_restored() {
    let (stage, replica, _) = backed_up_chat();
    let written = texts(&stage, "lobby", HOME);
    let root = generation(&stage);
    replica.stop();
    a_readable_directory_needs_consent(&stage);
    damage(&blobs(&stage, "backup")[0]);
    fs::remove_file(root.join("keys/http.token")).unwrap();
    File::create(root.join("config/stray")).unwrap().set_len(1 << 30).unwrap();
    files_in(&stage.path("backup")).iter().for_each(|path| set_mode(path, 0o644));
    for reason in ["http.token is missing", ".blob was modified", "add --skip-damaged"] {
        fails(&stage, "restore backup --home new --successor --yes", 1, reason);
    }
    assert!(!stage.path("new").exists());
    let is_restored = |home: &str, keys: &str| {
        let _successor = found_successor(&stage, home, keys);
        assert_eq!(texts(&stage, "lobby", home), written);
        json(&stage, &format!("chat send lobby back --home {home}"));
        assert_eq!(blobs(&stage, &format!("{home}/data")).len(), 1);
        assert!(
            ["config/stray", ".outvote-restoring"].iter().all(|name| !stage.path(home).join(name).exists())
        );
    };
    is_restored("new", HOME);
    // A directory that has lost only its data gets the backup's files too.
    crate::restoring::copy_keys_and_settings(&stage, HOME, "kept");
    is_restored("kept", HOME);

    fs::remove_file(root.join("config/stray")).unwrap();
    fs::rename(stage.path("backup/backup.index"), stage.path("index")).unwrap();
    assert_eq!(json(&stage, "restore backup --dry-run --skip-damaged")["blobs"], 1);
    fs::rename(stage.path("index"), stage.path("backup/backup.index")).unwrap();
    ["keys/consensus.key", "config/config.toml", "blob-list"]
        .iter()
        .for_each(|name| damage(&root.join(name)));
    fails(&stage, "restore backup --home bare --skip-damaged --successor", 2, "with --expect");
    is_restored("bare", "bare");

    damage(&root.join("config/committee.toml"));
    fails(
        &stage,
        "restore backup --dry-run --skip-damaged",
        1,
        "committee.toml was modified. Use another copy",
    );

    let rejected = File::create(stage.path(HOME).join("data/rejected-commands")).unwrap();
    rejected.set_len(1 << 36).unwrap();
    fails(&stage, &format!("start --home {HOME}"), 2, "rejected-commands");
}
