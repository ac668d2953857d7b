//! Runs the stored replica directories of a released test network, whose ports start at 9400.

use crate::released::{holds, read, unpacked};
use outvote_testkit::{LINKS_ABOVE, PATIENCE, Running, Stage, free_ports, holds_within, until_is};
use serde_json::Value;
use std::fs;
use std::path::Path;

const STORED_PORT: u16 = 9400;
/// The replica directories. Ada's client keys are in the first one.
pub(crate) const HOMES: [&str; 4] = ["demo/replica-0", "demo/replica-1", "demo/replica-2", "demo/replica-3"];

/// Unpacks a release's archive, and moves its replicas to free ports. Returns the first HTTP port
/// with the stage.
pub(crate) fn unpacked_on_free_ports(release: &Path, name: &str) -> (Stage, u16) {
    let stage = unpacked(release, name);
    let port = free_ports();
    let settings =
        HOMES.map(|home| ["config.toml", "committee.toml"].map(|name| format!("{home}/config/{name}")));
    for file in settings.into_iter().flatten().chain(["demo/committee.toml".into()]) {
        let mut text = fs::read_to_string(stage.path(&file)).unwrap();
        for offset in (0..4).flat_map(|id| [id, id + LINKS_ABOVE]) {
            text = text.replace(&format!(":{}\"", STORED_PORT + offset), &format!(":{}\"", port + offset));
        }
        fs::write(stage.path(&file), text).unwrap();
    }
    (stage, port)
}

/// Starts the replica in this directory, and waits until it serves clients.
pub(crate) fn start(stage: &Stage, home: &str) -> Running {
    let replica = Running::start(stage, home);
    replica.says(&["serves"]);
    replica
}

/// Waits until `outvote chat` with these words prints the contents of the file `expected`, apart
/// from added fields.
pub(crate) fn prints(stage: &Stage, home: &str, words: &[&str], expected: &Path) {
    prints_value(stage, home, words, &read(expected.into()));
}

/// Runs each command in the file `expected`, and waits until it prints the recorded output.
pub(crate) fn prints_all(stage: &Stage, expected: &Path) {
    let commands = recorded_commands(expected);
    assert!(!commands.is_empty());
    for RecordedCommand { replica, words, output } in commands {
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        prints_value(stage, HOMES[replica], &words, &output);
    }
}

/// A command of `outvote chat` that ran in a replica's directory, and its JSON output.
#[derive(serde::Deserialize)]
pub(crate) struct RecordedCommand {
    pub(crate) replica: usize,
    pub(crate) words: Vec<String>,
    pub(crate) output: Value,
}

pub(crate) fn recorded_commands(file: &Path) -> Vec<RecordedCommand> {
    serde_json::from_value(read(file.into())).unwrap()
}

/// Returns the texts of a room's messages, as the user of this directory reads them.
pub(crate) fn texts(stage: &Stage, home: &str, room: &str) -> Vec<String> {
    let history = stage.json(&["chat", "history", room, "--home", home]);
    let messages = history["messages"].as_array().unwrap();
    messages.iter().map(|message| message["text"].as_str().unwrap().to_owned()).collect()
}

/// Ada writes in both rooms, and Ben reads her messages.
pub(crate) fn both_rooms_work(stage: &Stage) {
    for room in ["lobby", "plans"] {
        stage.done(&["chat", "send", room, "after the upgrade", "--home", HOMES[0]]);
        until_is(&Some("after the upgrade".to_owned()), || texts(stage, HOMES[1], room).pop());
    }
}

fn prints_value(stage: &Stage, home: &str, words: &[&str], expected: &Value) {
    let arguments = [&["chat"], words, &["--home", home]].concat();
    let mut printed = Value::Null;
    let is_equal = holds_within(PATIENCE, &mut || {
        printed = stage.json(&arguments);
        holds(&printed, expected)
    });
    assert!(is_equal, "{arguments:?} prints {printed} instead of {expected}");
}
