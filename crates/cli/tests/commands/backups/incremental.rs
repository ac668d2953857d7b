//! Tests that a repeated backup takes over an unchanged history, but no damaged or forged one.

use super::{assert_unpacks_to, forge, generation, json, testnet};
use crate::PROGRAM;
use outvote_testkit::{PATIENCE, Running, Stage, until, wait_for_quorum};
use std::fs::{self, File};
use std::time::SystemTime;

const HOME: &str = "one/replica-0";
const SAVE: &str = "backup backup --home one/replica-0";

/// Repeats the backup, and returns true if it has kept the file of the state.
fn keeps_state(stage: &Stage) -> bool {
    let path = || generation(stage).join("state.snapshot");
    // A file that is not written again keeps this time.
    let old = SystemTime::UNIX_EPOCH;
    File::options().write(true).open(path()).unwrap().set_modified(old).unwrap();
    json(stage, SAVE);
    fs::metadata(path()).unwrap().modified().unwrap() == old
}

#[test]
fn a_repeated_backup_keeps_the_state_of_the_same_checkpoint_unless_it_is_damaged() {
    let stage = Stage::new(PROGRAM);
    testnet(&stage, "-o one --mode federated -n 1 --app kv --checkpoint-interval 16");
    let replica = Running::start(&stage, HOME);
    wait_for_quorum(&stage, "one");
    let mut count = 0;
    let mut put = || {
        count += 1;
        stage.done(&["kv", "put", "count", &count.to_string(), "--home", "one"]);
    };
    until("a backup starts from a checkpoint", PATIENCE, || {
        put();
        json(&stage, SAVE)["checkpoint"].as_u64()
    });
    put();
    assert!(keeps_state(&stage));

    // Each step starts with `generation`, which checks that the step before it has repaired all.
    for name in ["state.snapshot", "blocks"] {
        let path = generation(&stage).join(name);
        let mut bytes = fs::read(&path).unwrap();
        *bytes.last_mut().unwrap() ^= 1;
        fs::write(path, bytes).unwrap();
        json(&stage, SAVE);
        let _undo = forge(&stage, name, |bytes| bytes.len() - 1);
        json(&stage, SAVE);
    }
    put();
    assert!(keeps_state(&stage));
    replica.stop();
    assert_unpacks_to(&stage, HOME);
}
