//! Tests `outvote restore`, which brings back a member that has lost its disk.

use crate::PROGRAM;
use outvote::NodeDir;
use outvote_testkit::{
    PATIENCE, Running, Stage, all_reach_each_other, chat_goes_on, copy_all, free_ports, until, until_is,
};
use serde_json::json;
use std::fs;

pub(crate) fn copy_keys_and_settings(stage: &Stage, from: &str, to: &str) {
    fs::create_dir(stage.path(to)).unwrap();
    for part in ["config", "keys"] {
        copy_all(&stage.path(from).join(part), &stage.path(to).join(part));
    }
}

fn restore(stage: &Stage, arguments: &[&str]) -> Running {
    Running::of(stage.command(&[&["restore", "--yes"], arguments].concat()), stage, ".")
}

fn refuses(stage: &Stage, arguments: &[&str], reason: &str) {
    let done = stage.run(&[&["restore"], arguments].concat());
    assert!(done.code == 2 && done.err.contains(reason), "{arguments:?}: {done:?}");
}

// H33, H34
#[test]
#[ignore = "slow"]
fn members_that_lost_their_disk_or_their_data_vote_again_without_the_other_operators() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let [first, second, third, last] =
        [0, 1, 2, 3].map(|id| Running::start(&stage, &format!("net/replica-{id}")));
    chat_goes_on(&stage, "net", "ada");
    copy_keys_and_settings(&stage, "net/replica-3", "backup");
    outvote_testkit::set_mode(&stage.path("backup/keys/consensus.key"), 0o644);
    drop(last);
    refuses(&stage, &["backup", "--home", "net/replica-3", "--yes"], "still has its data");
    refuses(&stage, &["backup", "--home", "net/replica-2", "--yes"], "belongs to another replica");
    fs::remove_dir_all(stage.path("net/replica-3")).unwrap();
    refuses(&stage, &["backup", "--home", "new"], "Add --yes");
    refuses(&stage, &["backup/keys", "--home", "new", "--yes"], "has no config/committee.toml");
    assert!(!stage.path("new").exists());

    // The same command continues after it was killed.
    restore(&stage, &["backup", "--home", "new"]).says(&["replica 3 of cluster"]);
    let restored = restore(&stage, &["backup", "--home", "new"]);
    restored.says(&["This machine is replica 3 and votes again"]);
    first.says(&["replica 3 was restored from a backup"]);
    until("the old key is deleted", PATIENCE, || {
        (!stage.path("new/keys/previous-consensus.key").exists()).then_some(())
    });
    until("the status reports the new keys", PATIENCE, || {
        stage.run(&["status", "--home", "net"]).out.contains("replica 3 got new keys").then_some(())
    });

    // From here on, every quorum needs the restored member.
    drop(third);
    fs::remove_dir_all(stage.path("net/replica-2/data")).unwrap();
    chat_goes_on(&stage, "net", "ben");
    let observer = Running::start(&stage, "net/replica-2");
    all_reach_each_other(&stage, "net");
    let beside = stage.run(&["restore", "--home", "net/replica-2", "--yes"]);
    assert!(
        beside.code != 0 && beside.err.contains(&format!("process {}", observer.child.id())),
        "{beside:?}"
    );
    observer.stop();
    // This is what an interruption right after the first step leaves behind.
    let keys = stage.path("net/replica-2/keys");
    fs::rename(keys.join("consensus.key"), keys.join("previous-consensus.key")).unwrap();
    let in_place = restore(&stage, &["--home", "net/replica-2"]);
    in_place.says(&["This machine is replica 2 and votes again"]);
    drop(second);
    chat_goes_on(&stage, "net", "cy");

    drop(restored);
    refuses(&stage, &["backup", "--home", "again", "--yes"], "no longer a member's");
    assert!(["config", "keys", "data"].iter().all(|part| !stage.path("again").join(part).exists()));
}

// H34
#[test]
#[ignore = "slow"]
fn a_copy_of_a_running_replica_is_reported_and_never_approved_automatically() {
    const REAL: &str = "net/replica-2";
    const REFUSAL: &[&str] = &["replica 2 was still running", "never approve"];
    let stage = Stage::new(PROGRAM);
    let port = free_ports();
    stage.json(&[
        "testnet",
        "-o",
        "net",
        "--mode",
        "federated",
        "--app",
        "kv",
        "--starting-port",
        &free_ports().to_string(),
    ]);
    let [first, second, real] = [0, 1, 2].map(|id| Running::start(&stage, &format!("net/replica-{id}")));
    all_reach_each_other(&stage, "net");
    let doctor_says = |home: &str, text: &str| {
        until(text, PATIENCE, || {
            Some(stage.run(&["doctor", "--home", home]).out).filter(|out| out.contains(text))
        })
    };
    let [planned, address, http] = [101, 100, 0].map(|offset| format!("127.0.0.1:{}", port + offset));
    let identity = stage.json(&["init", "--home", "planned", "--address", &planned]).to_string();
    let change = stage.json(&["committee", "replace", "2", &identity, "--yes", "--home", REAL]);
    assert!(!doctor_says(REAL, &planned).contains("has a copy"), "the owner's own proposal is no alarm");
    stage.json(&["committee", "withdraw", change["id"].as_str().unwrap(), "--yes", "--home", REAL]);

    copy_keys_and_settings(&stage, REAL, "backup");
    let mut command = stage.command(&["restore", "backup", "--home", "copy", "--yes", "--address", &address]);
    command.env("OUTVOTE_NETWORK__LISTEN", &address).env("OUTVOTE_NETWORK__HTTP", http);
    let _copy = Running::of(command, &stage, ".");
    real.says(&["own key has asked to replace it"]);
    doctor_says(REAL, &format!("FAIL  replica-2: keys: a machine at {address} has a copy"));
    doctor_says("net/replica-0", "only if the owner of replica 2 asks you to");
    let key = NodeDir::new(stage.path("copy")).keys().unwrap().consensus.public_key();
    until("the other members have saved their refusal", PATIENCE, || {
        let saved =
            |id| fs::read(stage.path(&format!("net/replica-{id}/data/rejoining"))).unwrap_or_default();
        (0..2).all(|id| saved(id).windows(32).any(|bytes| bytes == key.0)).then_some(())
    });
    first.says(REFUSAL);

    drop((real, first, second));
    let restarted = Running::start(&stage, "net/replica-0");
    restarted.says(REFUSAL);
    doctor_says("net/replica-0", "`outvote restore --successor`");
}

// H34
#[test]
#[ignore = "slow"]
fn a_restarted_member_withdraws_its_automatic_approval_when_the_old_replica_returns() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let port = free_ports();
    let start = |id: usize| {
        let home = format!("net/replica-{id}");
        let mut command = stage.command(&["start", "--with-parent", "--home", &home]);
        // With one automatic approval, the request stays short of a quorum.
        command.env("OUTVOTE_RECOVERY__APPROVE_REJOINING", (id == 0).to_string());
        Running::of(command, &stage, &home)
    };
    let [first, _second, _third, real] = [0, 1, 2, 3].map(start);
    chat_goes_on(&stage, "net", "ada");
    copy_keys_and_settings(&stage, "net/replica-3", "backup");
    real.stop();
    let [address, http] = [100, 0].map(|offset| format!("127.0.0.1:{}", port + offset));
    let mut command = stage.command(&["restore", "backup", "--home", "copy", "--yes", "--address", &address]);
    command.env("OUTVOTE_NETWORK__LISTEN", &address).env("OUTVOTE_NETWORK__HTTP", http);
    let _copy = Running::of(command, &stage, ".");
    let approvers =
        || stage.json(&["committee", "show", "--home", "net/replica-1"])["changes"][0]["approved_by"].clone();
    until_is(&json!([0, 3]), approvers);

    first.stop();
    let _running = [0, 3].map(start);
    until_is(&json!([3]), approvers);
}
