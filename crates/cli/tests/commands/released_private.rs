//! A released private chat, with an encrypted room and a replaced replica, opens unchanged, and
//! its backup can be restored.
//!
//! Its replicas have signed their addresses, so they run on those ports in a network namespace.

use crate::PROGRAM;
use crate::hosts::{Host, Network};
use crate::released::{holds, read, releases_with, unpacked};
use outvote_chat::{Chat, NEWEST_RULES};
use outvote_testkit::{PATIENCE, cannot_be_done_here, until};
use serde_json::Value;
use std::fs;
use std::path::Path;
use std::thread;

const LARGE_DIGEST: &str = "expected/large.sha256";

/// Waits until the user of this directory reads the room `plans` as the release displayed it.
fn reads_the_room(host: &mut Host, release: &Path, home: &str) {
    let expected = read(release.join("expected/private-plans.json"));
    let history = format!("'{PROGRAM}' chat history plans --home {home} --output json >history.json");
    until("the encrypted room is readable", PATIENCE, || {
        host.run(&history);
        holds(&read(host.directory.join("history.json")), &expected).then_some(())
    });
}

#[test]
#[ignore = "slow"]
fn a_released_encrypted_room_opens_with_its_keys_and_with_the_recovery_code() {
    let test = "a_released_encrypted_room_opens_with_its_keys_and_with_the_recovery_code";
    for release in releases_with("private.tgz") {
        match Network::create(&["ada"], &[]) {
            Ok(mut network) => opens(network.host("ada"), &release),
            Err(needs) => return cannot_be_done_here(test, &needs),
        }
    }
}

pub(crate) fn unpack(host: &mut Host, archive: &Path) {
    // Fresh file times keep the client within its 180 days for following membership changes.
    host.run(&format!("tar xmf '{}' --no-same-owner", archive.display()));
}

/// Runs the program in the background with these arguments.
pub(crate) fn spawn(host: &mut Host, arguments: &str) {
    host.run(&format!("('{PROGRAM}' {arguments} >>~/.background-output 2>&1 &)"));
}

fn status(host: &mut Host) -> Value {
    host.run(&format!("'{PROGRAM}' status --home private/dee --output json >status.json"));
    read(host.directory.join("status.json"))
}

/// Starts the replicas of these directories, and waits until they respond.
fn start(host: &mut Host, homes: &[&str]) {
    for home in homes {
        spawn(host, &format!("start --home private/{home}"));
    }
    until("the replicas respond", PATIENCE, || {
        let status = status(host);
        let responding = status["replicas"].as_array()?.iter().filter(|one| one["reachable"] == true).count();
        (responding == homes.len()).then_some(())
    });
}

/// Until the upgrade, a device writes nothing, and so vouches for no room to the user's others.
fn wait_for_newest_rules(host: &mut Host) {
    until("every replica has the newest rules", PATIENCE, || {
        let status = status(host);
        status["replicas"].as_array()?.iter().all(|one| one["rules"]["active"] == NEWEST_RULES).then_some(())
    });
}

fn fetches_the_large_file(host: &mut Host, release: &Path, home: &str) {
    let digest = fs::read_to_string(release.join(LARGE_DIGEST)).unwrap();
    host.run(&format!("'{PROGRAM}' chat fetch plans 4 --to large.bin --home {home}"));
    assert!(host.run("sha256sum large.bin").starts_with(digest.trim()));
}

/// Makes this directory one of Ada's devices, with her recovery code.
fn recover(host: &mut Host, release: &Path, home: &str) {
    let code = read(release.join("recovery-code.json"));
    fs::write(host.directory.join("code.txt"), code["code"].as_str().unwrap()).unwrap();
    host.run(&format!("'{PROGRAM}' chat recover --home {home} < code.txt"));
}

fn opens(host: &mut Host, release: &Path) {
    unpack(host, &release.join("private.tgz"));
    // This replica must get everything from its peers, across the membership change.
    host.run("rm -r private/replica-2/data");
    start(host, &["replica-0", "replica-1", "replica-2", "dee"]);
    wait_for_newest_rules(host);
    reads_the_room(host, release, "private/replica-0");
    if release.join(LARGE_DIGEST).exists() {
        fetches_the_large_file(host, release, "private/replica-0");
    }

    host.run("mkdir new && cp private/replica-0/data/committee.toml new/");
    recover(host, release, "new");
    reads_the_room(host, release, "new");
    host.run(&format!("'{PROGRAM}' chat send plans 'after the upgrade' --home new"));
    until("the replica without data has the state of its peers", PATIENCE, || {
        let replicas = status(host)["replicas"].as_array()?.clone();
        let state = |one: &Value| (one["state_digest"].clone(), one["state_digest_at"].clone());
        let is_level = |one: &Value| one["state_digest"] != "" && state(one) == state(&replicas[0]);
        replicas.iter().all(is_level).then_some(())
    });
}

#[test]
fn a_released_backup_verifies_and_unpacks_to_its_last_block() {
    for release in releases_with("backup.tgz") {
        let stage = unpacked(&release, "backup");
        let summary = stage.json(&["backup", "verify", "demo"]);
        assert_eq!(summary["state_certified"], true, "{summary}");
        assert!(summary["blobs"] == 2 && summary["missing_blobs"] == 0, "{summary}");
        let scratch = tempfile::tempdir().unwrap();
        let replica =
            crate::backups::intact(&stage.path("demo")).unpack(scratch.path(), Box::new(Chat)).unwrap();
        let (last_block, _) = replica.executed();
        assert_eq!(summary["sequence"], last_block.0);
    }
}

#[test]
#[ignore = "slow"]
fn a_released_backup_restores_a_replica_with_the_encrypted_room_and_its_files() {
    let test = "a_released_backup_restores_a_replica_with_the_encrypted_room_and_its_files";
    // A restored replica waits about ten seconds for its vote, so the releases wait side by side.
    thread::scope(|threads| {
        for release in releases_with("backup.tgz") {
            let mut network = match Network::create(&["ada"], &[]) {
                Ok(network) => network,
                Err(needs) => return cannot_be_done_here(test, &needs),
            };
            let named = thread::Builder::new().name(release.file_name().unwrap().display().to_string());
            named.spawn_scoped(threads, move || restores(network.host("ada"), &release)).unwrap();
        }
    });
}

fn restores(host: &mut Host, release: &Path) {
    unpack(host, &release.join("private.tgz"));
    unpack(host, &release.join("backup.tgz"));
    // Afterwards, only the backup has the files, and Ada's keys if it includes them.
    host.run("rm -r private/replica-0\nrm -r private/*/data/blobs");
    start(host, &["replica-1", "replica-2", "dee"]);
    spawn(host, "restore backup --home restored --yes");
    until("the restored replica votes", PATIENCE, || {
        host.background_output().contains("This machine is replica 0 and votes again").then_some(())
    });
    if !host.directory.join("backup/generation-1/client").exists() {
        recover(host, release, "restored");
    }
    reads_the_room(host, release, "restored");
    fetches_the_large_file(host, release, "restored");
    host.run(&format!("'{PROGRAM}' chat fetch plans 3 --to list.txt --home restored"));
    assert_eq!(fs::read(host.directory.join("list.txt")).unwrap().len(), 20);
    host.run(&format!("'{PROGRAM}' chat send plans 'after the restore' --home restored"));
}
