//! Passes arbitrary arguments to the program. It must produce output or an error message, exit with
//! a documented code, and never panic.

use crate::PROGRAM;
use crate::tools::is_tool;
use outvote_testkit::{Stage, os_string};
use std::ffi::OsString;

/// Command lines that are tried.
const LINES: u64 = 160;
/// Commands that end by themselves in an empty folder; those that would run are only tried with a
/// flag that nobody knows.
const COMMANDS: [&[&str]; 26] = [
    &["init"],
    &["committee", "create"],
    &["testnet", "--no-such-flag"],
    &["start"],
    &["status"],
    &["doctor"],
    &["chat", "register"],
    &["chat", "rooms"],
    &["chat", "history"],
    &["chat", "send"],
    &["chat", "import"],
    &["chat", "invite"],
    &["kv", "get"],
    &["kv", "put"],
    &["kv", "compare-and-set"],
    &["receipt", "verify"],
    &["receipt", "get"],
    &["evidence", "list"],
    &["evidence", "show"],
    &["evidence", "verify"],
    &["config", "check"],
    &["config", "explain"],
    &["sim", "--no-such-flag"],
    &["bench", "--no-such-flag"],
    &["demo", "--no-such-flag"],
    &["no-such-command"],
];
const WORDS: [&[u8]; 24] = [
    b"",
    b"-",
    b"--",
    b"--home",
    b"nowhere",
    b"--output",
    b"json",
    b"xml",
    b"-o",
    b"-1",
    b"18446744073709551616",
    b"1e9",
    b"0x10",
    b"\xff\xfe",
    b"\x1b[2J",
    b"a\nb",
    b"--committee",
    b"=",
    b"--home=",
    b"/dev/null",
    b"lobby",
    b"@",
    b"*",
    b"\xe2\x80\xae",
];

struct Dice(u64);

impl Dice {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % bound
    }
}

// Faults: F-M15
#[test]
#[ignore = "slow"]
fn any_arguments_give_a_result_or_an_error_message_and_a_known_exit_code() {
    try_arguments(|command| !is_tool(command));
}

/// Tries the command lines whose command is selected.
pub(crate) fn try_arguments(is_selected: fn(&str) -> bool) {
    let stage = Stage::new(PROGRAM);
    for seed in 0..LINES {
        let mut dice = Dice(seed);
        let command = COMMANDS[dice.below(COMMANDS.len())];
        if !is_selected(command[0]) {
            continue;
        }
        let mut line: Vec<OsString> = command.iter().map(OsString::from).collect();
        for _ in 0..dice.below(5) {
            line.push(os_string(WORDS[dice.below(WORDS.len())]));
        }
        let done = stage.command(&[]).args(&line).output().unwrap();
        let said = String::from_utf8_lossy(&done.stderr).into_owned();
        let code = done.status.code();
        assert!(matches!(code, Some(0..=4)), "{line:?} ends with {code:?}: {said}");
        assert!(!said.contains("panicked"), "{line:?}: {said}");
        assert!(code == Some(0) || !said.trim().is_empty(), "{line:?} fails without a word");
    }
}
