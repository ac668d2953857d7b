//! Runs the stored replica directories of a released test network, whose ports start at 9400.

use crate::released::{holds, read, unpacked};
use outvote_testkit::{LINKS_ABOVE, PATIENCE, Running, Stage, free_ports, holds_within};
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
    let arguments = [&["chat"], words, &["--home", home]].concat();
    let expected = read(expected.into());
    let mut printed = Value::Null;
    let is_equal = holds_within(PATIENCE, &mut || {
        printed = stage.json(&arguments);
        holds(&printed, &expected)
    });
    assert!(is_equal, "{arguments:?} prints {printed} instead of {expected}");
}
