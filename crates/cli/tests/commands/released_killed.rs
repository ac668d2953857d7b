//! The replicas of an earlier release were killed: one of them three messages before the others,
//! and those after they had prepared a block and before any of them had committed it.

use crate::released::{holds, releases_with};
use crate::released_network::{
    HOMES, both_rooms_work, recorded_commands, start, texts, unpacked_on_free_ports,
};
use crate::successors::open_stopped;
use outvote_testkit::{Stage, all_reach_each_other, files_containing, until_is};
use std::path::Path;

/// The text of the message in the prepared block. Its sender is gone, so nobody sends it again.
const PREPARED: &str = "prepared and never committed";

/// Checks that the archive holds what this test is about.
fn the_block_is_only_prepared(stage: &Stage) {
    let has_text = HOMES.map(|home| !files_containing(&stage.path(home).join("data"), PREPARED).is_empty());
    assert_eq!(has_text, [true, true, true, false]);
    let committed = HOMES.map(|home| {
        let replica = open_stopped(stage, home);
        let (blocks, _) = replica.page_from(outvote_types::Sequence(1), 256).unwrap();
        let bytes = outvote_types::encode(&blocks);
        assert!(!bytes.windows(PREPARED.len()).any(|window| window == PREPARED.as_bytes()), "{home}");
        replica.executed().0
    });
    assert!(committed[..3].iter().all(|block| *block > committed[3]), "{committed:?}");
}

/// Each room has its confirmed messages, and the lobby then has the prepared one.
fn rooms_are_complete(stage: &Stage, release: &Path) {
    for command in recorded_commands(&release.join("expected/killed.json")) {
        let home = HOMES[command.replica];
        let room = command.words[1].as_str();
        let confirmed = command.output["messages"].as_array().unwrap();
        let mut expected: Vec<&str> =
            confirmed.iter().map(|message| message["text"].as_str().unwrap()).collect();
        expected.extend((room == "lobby").then_some(PREPARED));
        until_is(&expected, || texts(stage, home, room));
        let history = stage.json(&["chat", "history", room, "--home", home]);
        for (now, before) in history["messages"].as_array().unwrap().iter().zip(confirmed) {
            assert!(holds(now, before), "{now} instead of {before}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn released_replicas_that_were_killed_commit_their_prepared_block() {
    for release in releases_with("killed.tar.xz") {
        the_block_is_only_prepared(&unpacked_on_free_ports(&release, "killed").0);

        // The block's leader is away at first, so the quorum needs the replica that is behind.
        let (stage, _) = unpacked_on_free_ports(&release, "killed");
        let _followers = [1, 2, 3].map(|id| start(&stage, HOMES[id]));
        rooms_are_complete(&stage, &release);
        let _leader = start(&stage, HOMES[0]);
        all_reach_each_other(&stage, "demo");
        both_rooms_work(&stage);
    }
}
