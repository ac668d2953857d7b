//! The polls, profiles and read marks that an earlier release has stored, in its replica
//! directories and in a backup that has all blocks and no state.

use crate::PROGRAM;
use crate::hosts::{Host, Network};
use crate::released::{holds, read, releases_with, unpacked};
use crate::released_network::{
    HOMES, RecordedCommand, both_rooms_work, prints_all, recorded_commands, start, unpacked_on_free_ports,
};
use crate::released_private::{spawn, unpack};
use outvote_testkit::{PATIENCE, Stage, all_reach_each_other, cannot_be_done_here, until};
use std::fs;
use std::path::Path;

#[test]
#[ignore = "slow"]
fn released_polls_profiles_and_read_marks_are_as_before() {
    for release in releases_with("polls.tar.xz") {
        let (stage, _) = unpacked_on_free_ports(&release, "polls");
        let _replicas = HOMES.map(|home| start(&stage, home));
        all_reach_each_other(&stage, "demo");
        prints_all(&stage, &release.join("expected/polls.json"));
        stage.done(&["chat", "profile", "ada", "--save-picture", "ada.jpg", "--home", HOMES[1]]);
        let picture = fs::read(release.join("expected/polls-picture.jpg")).unwrap();
        assert_eq!(fs::read(stage.path("ada.jpg")).unwrap(), picture);
        both_rooms_work(&stage);
        open_polls_take_votes(&stage, &release);
    }
}

/// Ben has the only place of each open poll's first choice, so Ada does not get it.
fn open_polls_take_votes(stage: &Stage, release: &Path) {
    let commands = recorded_commands(&release.join("expected/polls.json"));
    let polls: Vec<_> = commands.iter().filter(|one| one.replica == 0 && one.words[0] == "result").collect();
    assert_eq!(polls.len(), 2);
    for RecordedCommand { words, .. } in polls {
        let voted = stage.json(&["chat", "vote", &words[1], &words[2], "1", "--home", HOMES[0]]);
        assert_eq!(voted["has_place"], false, "{voted}");
    }
}

#[test]
fn a_released_poll_result_verifies() {
    for release in releases_with("polls-result.json") {
        let result = release.join("polls-result.json");
        let arguments = ["receipt", "verify", result.to_str().unwrap(), "--committee", "demo/committee.toml"];
        let verdict = unpacked(&release, "polls").json(&arguments);
        assert_eq!(verdict["valid"], true, "{verdict}");
    }
}

/// The backup has its replica's ports, so the restored replica runs in a network namespace.
#[test]
#[ignore = "slow"]
fn a_released_backup_without_a_state_starts_a_successor_with_everything() {
    let test = "a_released_backup_without_a_state_starts_a_successor_with_everything";
    for release in releases_with("polls-backup.tar.xz") {
        let stage = unpacked(&release, "polls-backup");
        assert!(stage.path("demo/generation-1/blocks").exists());
        assert!(!stage.path("demo/generation-1/state.snapshot").exists());
        stage.done(&["backup", "verify", "demo"]);
        stage.done(&["restore", "--dry-run", "demo"]);
        match Network::create(&["ada"], &[]) {
            Ok(mut network) => restores_alone(network.host("ada"), &release),
            Err(needs) => return cannot_be_done_here(test, &needs),
        }
    }
}

fn restores_alone(host: &mut Host, release: &Path) {
    unpack(host, &release.join("polls-backup.tar.xz"));
    // The backup has this replica's keys, and so its code.
    unpack(host, &release.join("polls.tar.xz"));
    host.run(&format!("'{PROGRAM}' gather --print-code --home polls/replica-0 >code.txt && rm -r polls"));
    spawn(host, "restore polls-backup --successor --home restored --expect $(cat code.txt)");
    until("the successor runs", PATIENCE, || {
        host.background_output().contains("The replica runs until you stop").then_some(())
    });
    // A backup has no read marks, which `readers` and `rooms` show.
    let commands = recorded_commands(&release.join("expected/polls.json"));
    let is_restored = |one: &&RecordedCommand| match one.words[0].as_str() {
        "history" | "result" => one.replica == 0,
        command => command == "profile",
    };
    for RecordedCommand { words, output, .. } in commands.iter().filter(is_restored) {
        let command =
            format!("'{PROGRAM}' chat {} --home restored --output json >output.json", words.join(" "));
        until(&command, PATIENCE, || {
            host.try_run(&command).ok()?;
            holds(&read(host.directory.join("output.json")), output).then_some(())
        });
    }
    host.run(&format!("'{PROGRAM}' chat send plans 'after the restore' --home restored"));
}
