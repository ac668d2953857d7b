//! A chat of an earlier release is still on an old rules version, because one of its four replicas
//! is gone and has not approved the next one.

use crate::released::{releases_with, wait_for_rules};
use crate::released_network::{HOMES, both_rooms_work, prints_all, start, unpacked_on_free_ports};
use outvote_chat::NEWEST_RULES;
use outvote_testkit::{Stage, all_reach_each_other};
use std::fs;
use std::path::Path;

const STORED_RULES: u16 = 5;

fn rooms_are_as_before(stage: &Stage, release: &Path, file: &str) {
    prints_all(stage, &release.join("expected/old-rules.json"));
    stage.done(&["chat", "fetch", "plans", "6", "--to", file, "--home", HOMES[1]]);
    assert_eq!(fs::read_to_string(stage.path(file)).unwrap(), "tent, rope and tea\n");
}

// G2
#[test]
#[ignore = "slow"]
fn a_released_chat_with_old_rules_is_readable_and_upgrades_when_a_quorum_runs() {
    for release in releases_with("old-rules.tar.xz") {
        let (stage, port) = unpacked_on_free_ports(&release, "old-rules");
        // Two replicas cannot upgrade, however old their stored approvals have become.
        let _awake = [0, 1].map(|id| start(&stage, HOMES[id]));
        wait_for_rules(port, STORED_RULES);
        rooms_are_as_before(&stage, &release, "before.txt");
        let _third = start(&stage, HOMES[2]);
        wait_for_rules(port, NEWEST_RULES);

        // This replica has keys but no data, so it executes the blocks of the old rules.
        let _last = start(&stage, HOMES[3]);
        for id in 0..4 {
            wait_for_rules(port + id, NEWEST_RULES);
        }
        rooms_are_as_before(&stage, &release, "after.txt");
        both_rooms_work(&stage);
        all_reach_each_other(&stage, "demo");
    }
}
