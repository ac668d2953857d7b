//! Tests what the operator commands report about blobs and push notifications, and that an uploaded
//! file survives the move to a new cluster.

use crate::PROGRAM;
use outvote::{Client, KeyPair, read_committee};
use outvote_chat::{ChatOperation, PushSubscription};
use outvote_testkit::{Demo, PATIENCE, Stage, all_reach_each_other, until};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const MISSING: &str = "1 of 1 blobs (uploaded files) are missing";

/// Runs a command until it exits with `code` and prints all of `expected`.
fn until_printed(stage: &Stage, line: &str, code: i32, expected: &[&str]) {
    until(&format!("`{line}` prints {expected:?}"), PATIENCE, || {
        let done = stage.run(&line.split(' ').collect::<Vec<_>>());
        let is_printed = |text: &&str| done.out.contains(text) || done.err.contains(text);
        (done.code == code && expected.iter().all(is_printed)).then_some(())
    });
}

/// Returns the file of the only complete blob in a directory.
fn blob_in(directory: &Path) -> PathBuf {
    let mut files = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    files.find(|path| path.extension().is_some_and(|extension| extension == "blob")).unwrap()
}

fn flip(path: &Path, offset: usize) {
    let mut bytes = fs::read(path).unwrap();
    bytes[offset] ^= 1;
    fs::write(path, bytes).unwrap();
}

/// Starts a demo that may contact no push service, and whose replica 1 has no space for blobs.
fn start_demo() -> Demo {
    let mut stage = Stage::new(PROGRAM);
    stage.variables = vec![
        ("OUTVOTE_PUSH__HOSTS", "[]"),
        ("OUTVOTE_PUSH__DELAY_MS", "100"),
        ("OUTVOTE_BLOBS__REPAIR_INTERVAL_MS", "200"),
    ];
    let mut demo = Demo::start_in(stage, &[]);
    assert_eq!(demo.stop(), Some(0));
    for (id, min_free) in ["0 KiB", "1000000 TiB", "0 KiB", "0 KiB"].into_iter().enumerate() {
        let path = demo.stage.path(&format!("demo/replica-{id}/config/config.toml"));
        let config = fs::read_to_string(&path).unwrap();
        fs::write(path, format!("{config}\n[blobs]\nmin_free = \"{min_free}\"\n")).unwrap();
    }
    demo.start_again();
    demo
}

/// Adds a member to the lobby whose push endpoint is not allowed.
fn subscribe_to_unlisted_host(demo: &Demo) {
    let committee = read_committee(demo.stage.path("demo/committee.toml")).unwrap();
    let subscription = PushSubscription::new("https://127.0.0.1/push".into(), [1; 32], [4; 65], Vec::new());
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let keys = Arc::new(KeyPair::generate().unwrap());
        let client = Client::builder(committee).identity(keys).connect().await.unwrap();
        for operation in [
            ChatOperation::Register { name: "ben".into() },
            ChatOperation::Join { room: "lobby".into() },
            ChatOperation::SetPush { subscription: Some(subscription) },
        ] {
            client.submit_bytes(operation.encode()).await.unwrap();
        }
    });
}

fn problems_are_reported(stage: &Stage) {
    let missing = format!("replica 1: {MISSING}");
    let full = "replica 1: its disk is nearly full";
    until_printed(stage, "status --home demo", 0, &[&missing, full]);
    let push = "notifications through an unlisted push service fail for 1 device(s) (endpoint-not-allowed)";
    until_printed(stage, "doctor --home demo", 1, &[MISSING, "FAIL  replica 1: blobs", "push.hosts", push]);

    let warning = format!("stays, but {MISSING}");
    let change =
        stage.json(&["committee", "remove", "3", "--mode", "federated", "--yes", "--home", "demo/replica-0"]);
    assert!(change["warnings"].to_string().contains(&warning), "{change}");
    let approve = format!("committee approve {} --home demo/replica-2", change["id"].as_str().unwrap());
    until_printed(stage, &approve, 2, &[&warning, "keep it running"]);
}

/// Damages the first chunk on all replicas that have the blob, and then repairs one of them and
/// damages its last chunk instead. No replica has a good copy, but the snapshot gets one.
fn save_from_damaged_replicas(stage: &Stage, size: usize) {
    let copies = [0, 2, 3].map(|id| blob_in(&stage.path(&format!("demo/replica-{id}/data/blobs"))));
    copies.iter().for_each(|copy| flip(copy, 0));
    let save = ["snapshot", "save", "--home", "demo", "-o", "chat.snapshot"];
    let refused = stage.run(&save);
    assert!(refused.code == 1 && refused.err.contains("--skip-missing-blobs"), "{refused:?}");
    assert!(!stage.path("chat.snapshot.blobs").exists());

    flip(&copies[2], 0);
    flip(&copies[2], size - 1);
    let saved = stage.json(&save);
    assert_eq!((saved["blobs"].as_u64(), saved["blob_bytes"].as_u64()), (Some(1), Some(size as u64)));
    until_printed(stage, "snapshot verify chat.snapshot", 0, &["are in chat.snapshot.blobs"]);
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn operators_see_missing_blobs_and_push_failures_and_a_file_survives_a_snapshot() {
    let mut demo = start_demo();
    let file: Vec<u8> = (0..300_000_u32).flat_map(u32::to_le_bytes).collect();
    fs::write(demo.stage.path("numbers"), &file).unwrap();
    demo.done(&["chat", "register", "ada"]);
    demo.done(&["chat", "create", "lobby", "--public"]);
    subscribe_to_unlisted_host(&demo);
    let index = demo.json(&["chat", "send", "lobby", "--file", "numbers"])["index"].to_string();
    problems_are_reported(&demo.stage);

    all_reach_each_other(&demo.stage, "demo");
    assert_eq!(demo.stop(), Some(0));
    save_from_damaged_replicas(&demo.stage, file.len());

    let mut stage = Stage::new(PROGRAM);
    stage.variables = demo.stage.variables.clone();
    let snapshot = demo.stage.path("chat.snapshot");
    let new = Demo::start_in(
        stage,
        &["--from", snapshot.to_str().unwrap(), "--mode", "federated", "--replicas", "1"],
    );
    new.done(&["chat", "register", "cy"]);
    new.done(&["chat", "fetch", "lobby", &index]);
    assert!(fs::read(new.stage.path("numbers")).unwrap() == file);
}
