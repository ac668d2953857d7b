//! Replicas of an earlier release have erased their old history. Today's program opens their
//! directories, although it cannot replay the log from the first block.

use crate::released::{read, releases_with};
use crate::released_network::{HOMES, both_rooms_work, prints, start, unpacked_on_free_ports};
use outvote_testkit::{Stage, all_reach_each_other, files_containing};
use std::fs;
use std::path::{Path, PathBuf};

/// The text of the message that Ada deleted before the replicas erased their history.
const DELETED: &str = "zqxsecret";
const ADA: &str = HOMES[0];
const BEN: &str = HOMES[1];

fn rooms_are_as_before(stage: &Stage, release: &Path) {
    let expected = |name: &str| release.join(format!("expected/forgotten-{name}.json"));
    prints(stage, ADA, &["rooms"], &expected("rooms"));
    for home in [ADA, BEN] {
        for room in ["lobby", "plans"] {
            prints(stage, home, &["history", room], &expected(room));
        }
    }
}

/// The block of the lobby's first message is erased, and only the saved receipt still proves it.
fn only_the_saved_receipt_proves_an_erased_block(stage: &Stage, release: &Path) {
    let receipt = release.join("forgotten-receipt.json");
    let verdict =
        stage.json(&["receipt", "verify", receipt.to_str().unwrap(), "--committee", "demo/committee.toml"]);
    let first = &read(release.join("expected/forgotten-lobby.json"))["messages"][0];
    assert_eq!(verdict["sequence"], first["sequence"]);
    assert_eq!(verdict["message"]["text"], first["text"]);
    let block = first["sequence"].to_string();
    let fetched = stage.run(&["receipt", "get", &block, "0", "--home", ADA]);
    assert!(
        fetched.code != 0 && fetched.err.contains(&format!("have deleted block {block}.")),
        "{fetched:?}"
    );
}

#[test]
#[ignore = "slow"]
fn released_replicas_that_erased_their_history_keep_their_state_and_pass_it_on() {
    for release in releases_with("forgotten.tar.xz") {
        let (stage, _) = unpacked_on_free_ports(&release, "forgotten");
        let mut replicas = Vec::from(HOMES.map(|home| start(&stage, home)));
        all_reach_each_other(&stage, "demo");
        rooms_are_as_before(&stage, &release);
        only_the_saved_receipt_proves_an_erased_block(&stage, &release);

        // No peer has the first blocks, so a replica without data must copy the stored state.
        replicas.remove(3).stop();
        fs::remove_dir_all(stage.path(HOMES[3]).join("data")).unwrap();
        replicas.push(start(&stage, HOMES[3]));
        both_rooms_work(&stage);
        all_reach_each_other(&stage, "demo");
        for replica in replicas {
            replica.stop();
        }
        assert_eq!(files_containing(&stage.path("demo"), DELETED), Vec::<PathBuf>::new());
    }
}
