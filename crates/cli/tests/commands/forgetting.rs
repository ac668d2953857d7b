//! Tests that a deleted chat message leaves every file of the replicas and their backups.

use crate::PROGRAM;
use outvote::Application as _;
use outvote_testkit::{
    PATIENCE, Running, Stage, chat_goes_on, files_containing, free_ports, until, wait_for_quorum,
};
use std::time::Duration;

const SECRET: &str = "zqxsecret";
const HOMES: [&str; 4] = ["net/replica-0", "net/replica-1", "net/replica-2", "net/replica-3"];

fn start_forgetting(stage: &Stage, home: &str) -> Running {
    let mut command = stage.command(&["start", "--with-parent", "--home", home]);
    command.env("OUTVOTE_LIMITS__FORGET_AFTER", "2s");
    Running::of(command, stage, home)
}

fn until_forgotten(stage: &Stage, home: &str) {
    until(&format!("{home} has forgotten"), PATIENCE, || {
        files_containing(&stage.path(home), SECRET).is_empty().then_some(())
    });
}

// C22, C23, C24
#[test]
#[cfg_attr(windows, ignore = "needs a host with locks that allow reading an open database")]
#[cfg_attr(not(windows), ignore = "slow")]
fn an_idle_chat_erases_a_deleted_message_with_its_edit_and_its_file_while_a_member_is_away() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    stage.done(&["testnet", "-o", "net", "--starting-port", &port, "--checkpoint-interval", "16"]);
    let replicas = HOMES.map(|home| Running::start(&stage, home));
    wait_for_quorum(&stage, HOMES[0]);
    let chat = |arguments: &[&str]| stage.json(&[&["chat"], arguments, &["--home", HOMES[0]]].concat());
    chat(&["register", "ada"]);
    chat(&["send", "lobby", "this stays"]);
    let text = SECRET.repeat(2);
    let file = format!("{SECRET}{SECRET}.txt");
    std::fs::write(stage.path(&file), SECRET.repeat(150_000)).unwrap();
    let sent = [chat(&["send", "lobby", &text]), chat(&["send", "lobby", "--file", &file])]
        .map(|sent| sent["index"].to_string());
    chat(&["edit", "lobby", &sent[0], &format!("edited {text}")]);
    let back_up = || stage.done(&["backup", "backup", "--home", HOMES[0]]);
    back_up();
    for index in &sent {
        chat(&["delete", "lobby", index]);
    }
    for directory in HOMES.into_iter().chain(["backup"]) {
        until("the text is stored", PATIENCE, || files_containing(&stage.path(directory), SECRET).pop());
    }
    replicas.into_iter().for_each(Running::stop);

    let mut replicas: Vec<_> = HOMES[..3].iter().map(|home| start_forgetting(&stage, home)).collect();
    HOMES[..3].iter().for_each(|home| until_forgotten(&stage, home));
    back_up();
    assert_eq!(files_containing(&stage.path("backup"), SECRET), [""; 0].map(std::path::PathBuf::from));
    stage.done(&["backup", "verify", "backup"]);

    let _returned = start_forgetting(&stage, HOMES[3]);
    until_forgotten(&stage, HOMES[3]);
    replicas.remove(1).stop();
    chat_goes_on(&stage, HOMES[0], "ben");
    assert!(chat(&["history", "lobby"]).to_string().contains("this stays"));
}

#[test]
fn only_a_chat_that_this_release_founds_forgets_by_default() {
    let chat = outvote_chat::Chat;
    let days = Duration::from_hours(30 * 24);
    assert_eq!(chat.forget_after(chat.newest_rules().unwrap()), Some(days));
    assert!((1..=8).all(|rules| chat.forget_after(rules).is_none()));
}
