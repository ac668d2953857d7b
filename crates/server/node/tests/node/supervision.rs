//! Tests that every thread and task of a replica is supervised, so that a failure is reported and
//! never leaves the replica half running.

use std::path::{Path, PathBuf};

/// Collects the source files below `folder`, except for those that contain only tests.
fn sources(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.file_stem().is_some_and(|name| name == "tests") {
            continue;
        }
        if path.is_dir() { sources(&path, found) } else { found.push(path) }
    }
}

/// No part of the node starts an unsupervised thread or task. Code that serves one connection may,
/// because its panic only closes that connection.
// Faults: F-P19
#[test]
fn every_thread_and_task_of_a_replica_is_started_by_the_supervisor() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut all = Vec::new();
    sources(&root, &mut all);
    let mut starters = Vec::new();
    for path in all {
        let text = std::fs::read_to_string(&path).unwrap();
        let code = text.split("mod tests {").next().unwrap();
        if ["thread::spawn", "thread::Builder", "tokio::spawn"].iter().any(|call| code.contains(call)) {
            starters.push(path.strip_prefix(&root).unwrap().display().to_string());
        }
    }
    starters.sort();
    assert_eq!(
        starters,
        [
            // The supervised execution thread waits for each commit, and reports its failure.
            "execution/committer.rs",
            // This task compares two numbers every few seconds for `/readyz`, and decides nothing.
            "http/health.rs",
            "process/supervisor.rs",
            // This thread replays blocks in memory, and is joined before the replica starts.
            "recovery/adoption.rs",
            // This task answers one query of one connection, so a panic loses only that response.
            "serving/clients/connection.rs",
            // This thread ends with the start, and passes its error or panic to the caller.
            "start/start_thread.rs",
        ]
    );
}
