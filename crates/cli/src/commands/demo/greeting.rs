//! The greeting that the demo prints once it is ready.

use super::replica_process::ReplicaProcess;
use crate::failure::Failure;
use crate::home_dir::{DEFAULT_HOME, HomeDir};
use crate::output::Output;
use outvote::CommitteeFile;
use outvote_types::{Mode, Quorum};
use outvote_util::shell::set_variable;
use serde_json::{Value, json};
use std::path::Path;

/// Prints the greeting as text or JSON.
pub(super) fn greet(
    home_dir: &HomeDir,
    file: &CommitteeFile,
    replicas: &[ReplicaProcess],
    output: Output,
) -> Result<(), Failure> {
    let quorum = file.committee.quorum().map_err(Failure::usage)?;
    let url_of = |replica: &ReplicaProcess| format!("http://{}", replica.http_address);
    let http_address = replicas.first().map(url_of).unwrap_or_default();
    let entries: Vec<Value> = replicas
        .iter()
        .map(|replica| {
            let home = replica.home.to_string_lossy();
            json!({"id": replica.id, "pid": replica.pid(), "home": home, "http": url_of(replica)})
        })
        .collect();
    let greeting = json!({
        "home": home_dir.path().to_string_lossy(), "cluster": file.committee.cluster_id().to_hex(), "page": http_address,
        "mode": file.committee.mode.name(), "replicas": entries,
    });
    output.print(&greeting, |_| {
        format!(
            "The chat is open: {http_address}\n\
             {}.\n\n\
             Try these commands in another terminal, {}:\n\
             \x20 outvote status                  shows the state of each replica\n\
             {}\
             \x20 outvote chat register ada       registers a name; then `outvote chat tui` opens the chat\n\
             (In a clone of the repository, run `cargo run --release --` instead of `outvote`.)\n\n\
             Ctrl-C stops all replicas. The data stays in {}.",
            describe_replicas(replicas.len(), quorum),
            directory_hint(home_dir),
            traitor_hint(file.committee.mode, quorum),
            home_dir.path().display(),
        )
    })
}

/// Describes how many replicas are running and which faults they tolerate.
fn describe_replicas(running: usize, quorum: Quorum) -> String {
    if running == 1 {
        return format!("One replica is running on this machine.\n{quorum}");
    }
    format!(
        "{running} replicas are running on this machine. Each serves the web app, on consecutive \
         ports.\n{quorum}"
    )
}

/// Describes how to point other commands at this demo's directory.
fn directory_hint(home_dir: &HomeDir) -> String {
    if home_dir.path() == Path::new(DEFAULT_HOME) {
        // The other commands use this directory by default.
        return "in the same directory".into();
    }
    let path = std::path::absolute(home_dir.path()).unwrap_or_else(|_| home_dir.path().into());
    format!("after `{}`", set_variable("OUTVOTE_HOME", path))
}

/// Suggests a `traitor` command to try. It is empty for a single replica, which has nobody to lie
/// to.
fn traitor_hint(mode: Mode, quorum: Quorum) -> String {
    let (liar, what) = match mode {
        _ if quorum.n() == 1 => return String::new(),
        Mode::Byzantine => (3, "the others outvote it"),
        // Replica 0 is the first leader, and federated replicas believe their leader's lies.
        Mode::Federated => (0, "in crash-tolerant mode, the others cannot outvote it"),
    };
    format!("  outvote traitor {liar} equivocate    makes replica {liar} lie; {what}\n")
}
