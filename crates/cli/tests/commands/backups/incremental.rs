//! Tests that a repeated backup writes only what has changed.

use super::{assert_unpacks_to, files_in, forgery_is_refused, generation, json, testnet};
use crate::PROGRAM;
use outvote_testkit::{PATIENCE, Running, Stage, until, wait_for_quorum};
use std::fs::{self, File};
use std::time::SystemTime;

const HOME: &str = "one/replica-0";
const SAVE: &str = "backup backup --home one/replica-0";
const LARGE_BYTES: usize = 20_000;

fn put(stage: &Stage, key: &str, bytes: usize) {
    stage.done(&["kv", "put", key, &"x".repeat(bytes), "--home", "one"]);
}

/// Repeats the backup, and returns the size of the state and the blocks that it has written.
fn history_bytes_written(stage: &Stage) -> usize {
    let history = || {
        let files = files_in(&generation(stage)).into_iter();
        files.filter(|path| {
            let name = path.file_name().unwrap().to_str().unwrap();
            name.starts_with("blocks") || name == "state.snapshot"
        })
    };
    // A file that is not written again keeps this time.
    let old = SystemTime::UNIX_EPOCH;
    history().for_each(|path| File::options().write(true).open(path).unwrap().set_modified(old).unwrap());
    json(stage, SAVE);
    let written = history().map(|path| fs::metadata(path).unwrap());
    written.filter(|file| file.modified().unwrap() != old).map(|file| file.len() as usize).sum()
}

#[test]
fn a_repeated_backup_writes_only_new_blocks_and_replaces_damaged_ones() {
    let stage = Stage::new(PROGRAM);
    testnet(&stage, "-o one --mode federated -n 1 --app kv");
    let replica = Running::start(&stage, HOME);
    wait_for_quorum(&stage, "one");
    put(&stage, "large", LARGE_BYTES);
    json(&stage, SAVE);
    put(&stage, "small", 1);
    let written = history_bytes_written(&stage);
    assert!((1..LARGE_BYTES / 4).contains(&written), "{written}");
    assert!(fs::read_to_string(stage.path("backup/backup.index")).unwrap().starts_with("outvote backup 2\n"));
    forgery_is_refused(&stage, "blocks-1", |bytes| bytes.len() - 1, "block");

    let first = generation(&stage).join("blocks");
    let mut bytes = fs::read(&first).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::write(first, bytes).unwrap();
    json(&stage, SAVE);
    assert!(!generation(&stage).join("blocks-1").exists());
    replica.stop();
}

#[test]
#[ignore = "slow"]
fn a_repeated_backup_keeps_the_state_of_the_same_checkpoint_and_restores_all_blocks() {
    let stage = Stage::new(PROGRAM);
    testnet(&stage, "-o one --mode federated -n 1 --app kv --checkpoint-interval 16");
    let replica = Running::start(&stage, HOME);
    wait_for_quorum(&stage, "one");
    put(&stage, "large", LARGE_BYTES);
    until("a state is followed by two files of blocks", PATIENCE, || {
        put(&stage, "small", 1);
        let has_state = !json(&stage, SAVE)["checkpoint"].is_null();
        (has_state && generation(&stage).join("blocks-1").exists()).then_some(())
    });
    put(&stage, "last", 1);
    let written = history_bytes_written(&stage);
    assert!((1..LARGE_BYTES / 4).contains(&written), "{written}");
    replica.stop();
    assert_unpacks_to(&stage, HOME);
}
