//! Runs individual replicas of a test network as processes, each with a log file.

use super::{PATIENCE, Stage};
use crate::until;
use serde_json::Value;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// The number of lines of each log that a failure shows.
const LINES_SHOWN: usize = 40;

/// A running replica, which is killed when the test ends.
pub struct Running {
    /// The replica's process.
    pub child: Child,
    log: PathBuf,
}

impl Running {
    /// Starts the replica in the directory `home`.
    pub fn start(stage: &Stage, home: &str) -> Self {
        Self::of(stage.command(&["start", "--with-parent", "--home", home]), stage, home)
    }

    /// Starts a replica with this command. It exits when the test closes its standard input.
    pub fn of(mut command: Command, stage: &Stage, home: &str) -> Self {
        let log = stage.path(home).join("log.txt");
        let errors = File::create(&log).unwrap();
        let child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(errors).spawn().unwrap();
        Self { child, log }
    }

    /// Stops it cleanly, as the exit of its supervisor does.
    pub fn stop(mut self) {
        drop(self.child.stdin.take());
        until("the replica ends", PATIENCE, || self.child.try_wait().unwrap());
    }

    /// Returns its log so far.
    pub fn said(&self) -> String {
        fs::read_to_string(&self.log).unwrap()
    }

    /// Waits until a line of its log contains all of these words, and returns that line.
    pub fn says(&self, words: &[&str]) -> String {
        let found = || {
            let said = self.said();
            said.lines().find(|line| words.iter().all(|word| line.contains(word))).map(String::from)
        };
        until(&format!("{} says {words:?}", self.log.display()), PATIENCE, found)
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if std::thread::panicking() {
            show_end(&self.log.display().to_string(), &self.log);
        }
        drop(self.child.stdin.take());
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Prints the last lines of a file, to explain a failure.
#[allow(clippy::print_stderr, reason = "a failed test says what it saw")]
pub fn show_end(name: &str, path: &Path) {
    let text = fs::read(path).unwrap_or_default();
    let text = String::from_utf8_lossy(&text);
    let lines: Vec<&str> = text.lines().collect();
    eprintln!("--- the end of {name}\n{}", lines[lines.len().saturating_sub(LINES_SHOWN)..].join("\n"));
}

/// Waits until enough replicas for a quorum respond. Call it after starting or resuming replicas,
/// so that their start does not count towards the next command's timeout.
#[track_caller]
pub fn wait_for_quorum(stage: &Stage, home: &str) {
    until("a quorum of replicas responds", PATIENCE, || {
        let status = stage.json(&["status", "--home", home]);
        let responding = status["replicas"].as_array()?.iter().filter(|one| one["reachable"] == true).count();
        (responding as u64 >= status["quorum"].as_u64()?).then_some(())
    });
}

/// Waits until a quorum responds, and registers a user to show that the quorum works.
#[track_caller]
pub fn chat_goes_on(stage: &Stage, home: &str, name: &str) {
    wait_for_quorum(stage, home);
    stage.done(&["chat", "register", name, "--home", home]);
}

/// Waits until all replicas respond and have executed the same blocks, and returns their entries.
pub fn all_reach_each_other(stage: &Stage, home: &str) -> Vec<Value> {
    until("all four are there", PATIENCE, || {
        let status = stage.json(&["status", "--home", home]);
        let replicas = status["replicas"].as_array()?.clone();
        let level = replicas.iter().filter_map(|one| one["executed"].as_u64()).max()?;
        let is_level = |one: &Value| one["reachable"] == true && one["executed"].as_u64() == Some(level);
        replicas.iter().all(is_level).then_some(replicas)
    })
}
