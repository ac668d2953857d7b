//! Tests that standard input and the files that commands edit may be in UTF-16, as Windows
//! PowerShell saves them.

use crate::PROGRAM;
use outvote::NodeDir;
use outvote_node::Settings;
use outvote_testkit::{Ended, Running, Stage, ended, free_ports, wait_for_quorum};
use std::fs::{self, File};

const HOME: &str = "net/replica-0";

fn as_powershell_saves(text: &str) -> Vec<u8> {
    let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

fn run_with_input(stage: &Stage, arguments: &[&str], input: &[u8]) -> Ended {
    fs::write(stage.path("input"), input).unwrap();
    ended(stage.command(arguments).stdin(File::open(stage.path("input")).unwrap()).output().unwrap())
}

#[test]
#[ignore = "slow"]
fn a_message_and_a_recovery_code_in_utf_16_are_read_from_standard_input() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    stage.json(&["testnet", "-o", "net", "--mode", "federated", "-n", "1", "--starting-port", &port]);
    let _replica = Running::start(&stage, HOME);
    wait_for_quorum(&stage, HOME);
    stage.done(&["chat", "register", "ada", "--home", HOME]);
    for input in [as_powershell_saves("grüße\naus Köln\n"), "\u{feff}grüße\naus Köln".into()] {
        let sent = run_with_input(&stage, &["chat", "send", "lobby", "-", "--home", HOME], &input);
        assert_eq!(sent.code, 0, "{sent:?}");
        let last = stage.json(&["chat", "history", "lobby", "--limit", "1", "--home", HOME]);
        assert_eq!(last["messages"][0]["text"], "grüße\naus Köln");
    }

    let code = as_powershell_saves(&stage.done(&["chat", "devices", "code", "--home", HOME]).out);
    fs::create_dir(stage.path("new")).unwrap();
    fs::copy(stage.path("net/committee.toml"), stage.path("new/committee.toml")).unwrap();
    let recover = ["chat", "recover", "--home", "new"];
    let without_mark = run_with_input(&stage, &recover, &code[2..]);
    assert!(without_mark.code == 2 && without_mark.err.contains("encoding UTF-8"), "{without_mark:?}");
    let recovered = run_with_input(&stage, &recover, &code);
    assert_eq!(recovered.code, 0, "{recovered:?}");
}

#[test]
fn a_command_can_change_settings_that_are_saved_in_utf_16() {
    let stage = Stage::new(PROGRAM);
    let gather = |address| stage.done(&["gather", "--print-code", "--home", "ada", "--address", address]);
    gather("127.0.0.1:4100");
    let path = NodeDir::new(stage.path("ada")).config();
    fs::write(&path, as_powershell_saves(&fs::read_to_string(&path).unwrap())).unwrap();
    gather("127.0.0.1:4101");
    assert_eq!(Settings::load_with(&path, []).unwrap().network.listen.port(), 4101);
}
