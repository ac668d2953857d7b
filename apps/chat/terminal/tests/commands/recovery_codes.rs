//! Nobody who follows the default steps loses their name or their encrypted rooms.

use super::bot_failures::Silent;
use super::devices::Waiting;
use super::sealed::own_file;
use crate::PROGRAM;
use outvote_chat::devices::RecoveryCode;
use outvote_chat_client::ChatClient;
use outvote_chat_client::devices::{DeviceState, Recovery};
use outvote_chat_client::session::ChatSession;
use outvote_operator::unstable::commands::HomeDir;
use outvote_testkit::{
    PATIENCE, Running, Stage, Terminal, all_reach_each_other, free_ports, until, wait_for_quorum,
};
use serde_json::Value;
use std::fs;
use std::sync::Arc;
use std::time::Duration;

const HOME: &str = "net/replica-0";

fn chat(stage: &Stage, (home, name): (&str, &str), words: &[&str]) -> String {
    let done = stage.done(&[&["chat"], words, &["--home", home, "--as", name]].concat());
    done.out + &done.err
}

/// Saves the code that a terminal shows, as a user would.
fn save_code(mut terminal: Terminal) -> String {
    let shown = terminal.until_shown("Have you saved it?");
    terminal.type_in("y\n");
    assert_eq!(terminal.ended(), Some(0));
    shown.lines().find_map(RecoveryCode::parse).unwrap().to_string()
}

fn at_terminal(stage: &Stage, arguments: &[&str]) -> Terminal {
    Terminal::start(stage, Some((40, 200)), arguments)
}

fn recover(stage: &Stage, home: &str, code: &str) {
    let recovered = Waiting::start(stage, home, &["recover"]).end(code);
    assert_eq!(recovered.code, 0, "{recovered:?}");
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_lost_phone_and_a_lost_disk_both_end_with_the_same_name_and_rooms() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    stage.done(&["testnet", "-o", "net", "--mode", "federated", "-n", "3", "--starting-port", &port]);
    let replicas = start_replicas(&stage);
    let adas_code = save_code(at_terminal(&stage, &["chat", "register", "ada", "--home", HOME]));
    let invited = chat(&stage, (HOME, "ada"), &["invite", "lobby"]);
    let link = invited.lines().next().unwrap();
    let bens_code = save_code(at_terminal(&stage, &["join", link, "--as", "ben", "--home", "phone"]));
    // A script gets no code, because its output may be logged.
    let said = chat(&stage, (HOME, "cy"), &["join", link]);
    assert!(said.contains("cy.recovery-code") && RecoveryCode::parse(&said).is_none(), "{said}");
    for user in [(HOME, "ada"), ("phone", "ben"), (HOME, "cy")] {
        chat(&stage, user, &["create", "diary"]);
        chat(&stage, user, &["send", "diary", &format!("only {} knows", user.1)]);
    }
    a_bot_gets_a_working_code(&stage, link);
    a_user_without_a_code_is_asked_once(&stage, link);
    two_programs_create_one_code_between_them(&stage);

    fs::remove_dir_all(stage.path("phone")).unwrap();
    let taken = stage.run(&["join", link, "--as", "ben", "--home", "new-phone"]);
    assert!(taken.code == 3 && taken.err.contains("outvote chat recover --home new-phone"), "{taken:?}");
    recover(&stage, "new-phone", &bens_code);
    assert!(chat(&stage, ("new-phone", "ben"), &["history", "diary"]).contains("ben: only ben knows"));
    a_later_command_finishes_a_recovery_that_replaces_the_code(&stage, link, &bens_code);
    a_listed_code_gets_its_room_keys_even_if_its_replacement_fails(&stage, &bens_code);
    let [replica, _second, _third] = a_second_attempt_shows_the_code_of_the_first(&stage, replicas);

    stage.done(&["backup", "backup", "--home", HOME]);
    drop(replica);
    fs::remove_dir_all(stage.path(HOME)).unwrap();
    let _restored = restore(&stage);
    let home = "restored";
    assert!(!stage.path("restored/client/identities/ada.key").exists(), "a thief cannot read her rooms");
    recover(&stage, home, &adas_code);
    for name in ["ada", "cy"] {
        let history = chat(&stage, (home, name), &["history", "diary"]);
        assert!(history.contains(&format!("{name}: only {name} knows")), "{history}");
    }
    if cfg!(target_os = "linux") {
        // A code that could not be printed does not count as saved.
        let mut showing = stage.command(&["chat", "devices", "code", "--home", home, "--as", "cy"]);
        assert!(!showing.stdout(fs::File::create("/dev/full").unwrap()).output().unwrap().status.success());
    }
    assert_eq!(stage.json(&["backup", "second", "--home", home])["without_client_keys"], false);
    chat(&stage, (home, "cy"), &["devices", "code"]);
    assert_eq!(stage.json(&["backup", "second", "--home", home])["without_client_keys"], true);
}

fn a_later_command_finishes_a_recovery_that_replaces_the_code(stage: &Stage, link: &str, old: &str) {
    for home in ["tablet", "laptop"] {
        stage.done(&["join", link, "--setup-only", "--home", home]);
    }
    let old = RecoveryCode::parse(old).unwrap();
    let new = RecoveryCode::generate();
    // The recovery ends after it has cancelled everything else that could open the diary.
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let session = ChatSession::new(HomeDir::new(stage.path("tablet")).dir(), None, Arc::new(Silent));
        let (mut devices, _) = DeviceState::of_recovery_code(&session, &old).await.unwrap();
        Recovery::new(&old, Some(&new), true).add_this_device(&session, &mut devices, None).await.unwrap();
    });
    all_reach_each_other(stage, "net");
    let repeated = Waiting::start(stage, "tablet", &["recover", "--new-code"]).end(&old.to_string());
    assert_ne!(repeated.code, 0, "{repeated:?}");
    let path = own_file(&stage.path("tablet"), "ben", "keyring").unwrap();
    until("the new code has the room keys", PATIENCE, || {
        chat(stage, ("tablet", "ben"), &["rooms"]);
        let keyring: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
        (keyring["unshared_code"] == "" && keyring["replaced_code"] == "").then_some(())
    });
    all_reach_each_other(stage, "net");
    assert_eq!(stage.json(&["chat", "devices", "code", "--home", "tablet"])["code"], new.to_string());
    recover(stage, "laptop", &new.to_string());
    assert!(chat(stage, ("laptop", "ben"), &["history", "diary"]).contains("ben: only ben knows"));
}

fn a_listed_code_gets_its_room_keys_even_if_its_replacement_fails(stage: &Stage, revoked: &str) {
    let path = own_file(&stage.path("laptop"), "ben", "keyring").unwrap();
    let is_shared =
        || serde_json::from_slice::<Value>(&fs::read(&path).unwrap()).unwrap()["unshared_code"] == "";
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let session = ChatSession::new(HomeDir::new(stage.path("laptop")).dir(), None, Arc::new(Silent));
        let mut devices = DeviceState::of(&session).await.unwrap();
        let code = RecoveryCode::generate();
        devices.replace_recovery_code(&session, &code).await.unwrap();
        assert!(!is_shared());
        all_reach_each_other(stage, "net");
        // A recovery must not replace the unfinished code either.
        let next = RecoveryCode::generate();
        let recovery = Recovery::new(&code, Some(&next), false);
        let refused = recovery.add_this_device(&session, &mut devices, None).await.err().unwrap();
        assert!(refused.to_string().contains("already has a new recovery code"), "{refused}");
        assert_eq!(session.unsaved_recovery_key().unwrap(), Some(code.keys().public_key()));
        let revoked = RecoveryCode::parse(revoked).unwrap();
        // The user has saved another code than the one in the file.
        session.confirm_recovery_code_saved(revoked.keys().public_key()).unwrap();
        assert!(session.unsaved_recovery_code().unwrap().is_some());
        assert!(devices.replace_recovery_code(&session, &revoked).await.unwrap_err().is_rejection());
    });
    assert!(is_shared());
}

fn start_replicas(stage: &Stage) -> [Running; 3] {
    let replicas = [0, 1, 2].map(|id| Running::start(stage, &format!("net/replica-{id}")));
    wait_for_quorum(stage, HOME);
    replicas
}

/// The first attempt to replace Ben's code ends while its device list is only in the outbox.
fn a_second_attempt_shows_the_code_of_the_first(stage: &Stage, replicas: [Running; 3]) -> [Running; 3] {
    let code = RecoveryCode::generate();
    let outbox = own_file(&stage.path("laptop"), "ben", "outbox").unwrap();
    let is_stored = || {
        let contents: Value = serde_json::from_slice(&fs::read(&outbox).unwrap()).unwrap();
        contents["waiting"].as_array().is_some_and(|waiting| !waiting.is_empty())
    };
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let session = ChatSession::new(HomeDir::new(stage.path("laptop")).dir(), None, Arc::new(Silent));
        let mut devices = DeviceState::of(&session).await.unwrap();
        drop(replicas);
        let stored = async {
            while !is_stored() {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        tokio::select! {
            ended = devices.replace_recovery_code(&session, &code) => panic!("{ended:?}"),
            stored = tokio::time::timeout(PATIENCE, stored) => stored.unwrap(),
        }
        let second = RecoveryCode::generate();
        let refused = devices.replace_recovery_code(&session, &second).await.unwrap_err();
        assert!(refused.to_string().contains("still pending"), "{refused}");
    });
    assert!(own_file(&stage.path("laptop"), "ben", "recoverable").is_none());
    let replicas = start_replicas(stage);
    assert_eq!(stage.json(&["chat", "devices", "code", "--home", "laptop"])["code"], code.to_string());
    replicas
}

fn restore(stage: &Stage) -> Running {
    let restored =
        Running::of(stage.command(&["restore", "backup", "--yes", "--home", "restored"]), stage, ".");
    restored.says(&["votes again"]);
    restored
}

fn a_bot_gets_a_working_code(stage: &Stage, link: &str) {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(ChatClient::open_or_join(stage.path("bot"), link, "dice")).unwrap();
    let code = fs::read_to_string(stage.path("bot/client/identities/dice.recovery-code")).unwrap();
    stage.done(&["join", link, "--setup-only", "--home", "new-bot"]);
    recover(stage, "new-bot", &code);
}

fn a_user_without_a_code_is_asked_once(stage: &Stage, link: &str) {
    let dee = ("dee", "dee");
    chat(stage, dee, &["join", link]);
    let shown = stage.json(&["chat", "devices", "code", "--home", "dee"]);
    chat(stage, dee, &["devices", "remove", shown["key"].as_str().unwrap(), "--yes"]);
    let rooms = || at_terminal(stage, &["chat", "rooms", "--home", "dee"]);
    let mut first = rooms();
    first.until_shown("Create one now?");
    first.type_in("n\n");
    assert_eq!([first.ended(), rooms().ended()], [Some(0); 2]);
}

/// Dee has no recovery code at this point.
fn two_programs_create_one_code_between_them(stage: &Stage) {
    all_reach_each_other(stage, "net");
    let ensure_code = async || {
        let session = ChatSession::new(HomeDir::new(stage.path("dee")).dir(), None, Arc::new(Silent));
        Box::pin(session.ensure_recovery_code()).await.unwrap().unwrap().to_string()
    };
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let (first, second) = runtime.block_on(async { tokio::join!(ensure_code(), ensure_code()) });
    assert_eq!(first, second);
}
