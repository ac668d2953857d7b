//! Room keys that arrive in a share also reach the user's recovery code.

use super::all_lie::room_of;
use super::devices::Waiting;
use super::lying::{DECEIVED, LyingReplicas};
use crate::PROGRAM;
use crate::level::wait_until_level;
use outvote_chat::{ChatAnswer, ChatOperation};
use outvote_testkit::Demo;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;

const OLD_TEXT: &str = "before anybody joined";

/// Recovers a user in a new directory, and checks the room's history there. No other client runs
/// meanwhile, so the room keys can only come from the code.
fn assert_code_restores_history(demo: &Demo, home: &str, code: &Value, room: &str) {
    let stage = &demo.stage;
    fs::create_dir(stage.path(home)).unwrap();
    fs::copy(stage.path(DECEIVED).join("committee.toml"), stage.path(home).join("committee.toml")).unwrap();
    wait_until_level(demo.port..demo.port + 4);
    let recovered = Waiting::start(stage, home, &["recover"]).end(code["code"].as_str().unwrap());
    assert_eq!(recovered.code, 0, "{recovered:?}");
    wait_until_level(demo.port..demo.port + 4);
    let history = stage.done(&["chat", "history", room, "--home", home]);
    assert!(history.out.contains(OLD_TEXT), "{home}: {history:?}");
}

// K7
#[test]
#[ignore = "slow"]
fn a_recovery_code_restores_history_that_arrived_late_from_a_member_who_is_gone() {
    let demo = Demo::start(PROGRAM, &[]);
    let replicas = LyingReplicas::in_front_of(&demo);
    let run = |name: &str, words: &[&str]| {
        wait_until_level(demo.port..demo.port + 4);
        replicas.json(name, words)
    };
    room_of(&replicas, ["ada", "hal"]);
    run("ivy", &["register", "ivy"]);
    let sent = run("ada", &["send", "plans", OLD_TEXT]);
    let room = sent["room_id"].as_str().unwrap();

    // Ivy's device requests the history, and is lost before Ada answers.
    let ivys_code = run("ivy", &["devices", "code"]);
    let link = run("ada", &["invite", "plans", "--history", "--page", "https://chat.example.org"]);
    run("ivy", &["join", link["link"].as_str().unwrap()]);
    run("ivy", &["rooms"]);
    run("ada", &["rooms"]);
    // Hal has no code yet, so this share is only for his device. It is Ada's last command.
    run("ada", &["invite", "plans", "hal", "--history"]);
    assert_code_restores_history(&demo, "ivys-new-phone", &ivys_code, room);

    // Hal's device learns of the share only after it has given its keys to his new code.
    replicas.lie(|_, answer| {
        if let ChatAnswer::Seals { seals } = answer {
            seals.iter_mut().for_each(|seal| seal.shares = 0);
        }
    });
    let hals_code = run("hal", &["devices", "code"]);
    let hal_reads_history = || run("hal", &["history", room]).to_string().contains(OLD_TEXT);
    assert!(!hal_reads_history());
    replicas.stop_lying();
    assert!(hal_reads_history());

    let is_share = |operation: &&ChatOperation| matches!(operation, ChatOperation::ShareKeys { .. });
    let shares = || replicas.operations().iter().filter(is_share).map(ChatOperation::encode).collect();
    let before: BTreeSet<_> = shares();
    assert!(hal_reads_history());
    assert_eq!(shares(), before, "a key is passed on only once");
    assert_code_restores_history(&demo, "hals-new-phone", &hals_code, room);
}
