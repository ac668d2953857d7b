//! Test fixture: runs the real binary in a temporary directory.

#![allow(dead_code, reason = "each test file uses its part")]
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test stops at the first surprise")]

pub(crate) mod demo;
pub(crate) mod running;
#[path = "../../../outvote/tests/cluster/skipped.rs"]
pub(crate) mod skipped;
pub(crate) mod terminal;

use serde_json::Value;
use std::fmt::Debug;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::{Duration, Instant};
use tempfile::TempDir;

/// The program to try, with the laboratory or without.
pub(crate) const PROGRAM: &str =
    match (option_env!("CARGO_BIN_EXE_outvote"), option_env!("CARGO_BIN_EXE_outvote-laboratory")) {
        (Some(program), _) | (None, Some(program)) => program,
        (None, None) => panic!("these tests are for a crate with the program"),
    };

/// The exit code of what there was no agreement on in time.
pub(crate) const PENDING: i32 = 4;
/// That of `chat send` when all is sent.
pub(crate) const NOTHING_WAITS: i32 = 2;
/// Parts of the errors of commands that did nothing, because the cluster is starting or slow.
const NOT_READY: [&str; 5] = [
    " be reached",
    " does not respond: ",
    "did not report this session's next nonce",
    "not answering: replica",
    "this feature is not yet available",
];
/// Part of the error if a replica is running, but did not finish the handshake in time.
const NO_RESPONSE: &str = ": no response yet";
/// What somebody has whom it was given before, so that the command can be run again.
const REPEATABLE: [&str; 3] = ["register", "create", "join"];

/// A folder that is gone when the test ends, and the binary to run in it.
pub(crate) struct Stage {
    pub(crate) folder: TempDir,
    pub(crate) program: PathBuf,
    /// Environment variables for every command, and thus for the replicas that it starts.
    pub(crate) variables: Vec<(&'static str, &'static str)>,
}

/// How a command ended.
#[derive(Debug)]
pub(crate) struct Ended {
    pub(crate) code: i32,
    pub(crate) out: String,
    pub(crate) err: String,
}

impl Stage {
    pub(crate) fn new() -> Self {
        Self { folder: tempfile::tempdir().unwrap(), program: PROGRAM.into(), variables: Vec::new() }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(&self.program);
        command
            .args(arguments)
            .current_dir(self.folder.path())
            .env_remove("OUTVOTE_HOME")
            // Otherwise commands would fall back to the developer's own replica.
            .env("HOME", self.folder.path())
            // The gate has built what is beside it: nothing is built during a test.
            .env_remove("CARGO")
            .envs(self.variables.iter().copied())
            .stdin(Stdio::null());
        command
    }

    /// Runs it once, whatever comes of it.
    pub(crate) fn run_once(&self, arguments: &[&str]) -> Ended {
        ended(self.command(arguments).output().unwrap())
    }

    /// Runs it, and waits where replicas stand still for longer than a command does: a question is
    /// asked again, and what was kept is sent by the command that the program names.
    pub(crate) fn run(&self, arguments: &[&str]) -> Ended {
        let end = Instant::now() + running::PATIENCE;
        loop {
            let done = self.run_once(arguments);
            let is_late = done.code == PENDING || done.err.contains(NO_RESPONSE);
            if !is_late || Instant::now() >= end {
                return done;
            }
            let named = done.err.split('`').find_map(|words| words.strip_prefix("outvote chat send"));
            let Some(more) = named else { continue };
            let send: Vec<&str> = ["chat", "send"].into_iter().chain(more.split_whitespace()).collect();
            let mut sent = self.run_once(&send);
            while sent.code == PENDING && Instant::now() < end {
                sent = self.run_once(&send);
            }
            let is_agreed = [0, NOTHING_WAITS].contains(&sent.code);
            if is_agreed && !arguments.get(1).is_some_and(|command| REPEATABLE.contains(command)) {
                // A link or a code is printed while it still waits.
                let out = if done.out.is_empty() { sent.out } else { done.out };
                return Ended { code: 0, out, err: sent.err };
            }
        }
    }

    /// Runs and expects success; the JSON it printed.
    pub(crate) fn json(&self, arguments: &[&str]) -> Value {
        let with_output: Vec<&str> = arguments.iter().copied().chain(["--output", "json"]).collect();
        let done = self.run(&with_output);
        assert_eq!(done.code, 0, "{arguments:?}: {done:?}");
        serde_json::from_str(&done.out).unwrap_or_else(|error| panic!("{arguments:?}: {error}: {}", done.out))
    }

    /// Runs a command and expects success. It waits while the cluster is not ready, and fails on
    /// every other error.
    pub(crate) fn done_when_ready(&self, arguments: &[&str]) -> Ended {
        let end = Instant::now() + running::PATIENCE;
        loop {
            let done = self.run(arguments);
            if done.code == 0 {
                return done;
            }
            let is_not_ready = NOT_READY.iter().any(|part| done.err.contains(part));
            assert!(is_not_ready && Instant::now() < end, "{arguments:?}: {done:?}");
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    /// The homes of four replicas on free ports; the first port.
    pub(crate) fn testnet(&self, name: &str) -> u16 {
        let port = free_ports();
        self.testnet_at(name, port);
        port
    }

    /// The homes of four replicas on these ports.
    pub(crate) fn testnet_at(&self, name: &str, port: u16) {
        let port = port.to_string();
        let arguments = ["testnet", "-o", name, "--starting-port", &port, "--app", "chat", "--demo"];
        let done = self.run(&arguments);
        assert_eq!(done.code, 0, "{done:?}");
    }

    /// Starts a replica that ought to end by itself.
    pub(crate) fn start_and_fail(&self, home: &str) -> Ended {
        let mut child = self
            .command(&["start", "--home", home])
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let until = Instant::now() + running::PATIENCE;
        while child.try_wait().unwrap().is_none() && Instant::now() < until {
            std::thread::sleep(Duration::from_millis(20));
        }
        let _ = child.kill();
        ended(child.wait_with_output().unwrap())
    }
}

/// How a command ended that has given its output.
pub(crate) fn ended(output: Output) -> Ended {
    Ended {
        code: output.status.code().unwrap_or(-1),
        out: String::from_utf8(output.stdout).unwrap(),
        err: String::from_utf8(output.stderr).unwrap(),
    }
}

/// The first of four free ports for pages, with four free ones for the replicas 100 above.
pub(crate) fn free_ports() -> u16 {
    outvote_bench::cluster::free_ports(4).unwrap()
}

/// Sets a file's permission bits.
pub(crate) fn set_mode(path: &Path, mode: u32) {
    use std::os::unix::fs::PermissionsExt as _;
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode)).unwrap();
}

/// How long something takes here and now, for whoever wants to meet it at any moment.
pub(crate) fn time_of<T>(something: impl FnOnce() -> T) -> Duration {
    let begun = Instant::now();
    something();
    begun.elapsed()
}

/// Waits until something holds.
pub(crate) fn until<T>(what: &str, patience: Duration, mut look: impl FnMut() -> Option<T>) -> T {
    let end = Instant::now() + patience;
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(Instant::now() < end, "not in time: {what}");
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Looks until it is as it should be. Each command is a client of its own, which knows of nothing
/// yet: two replicas that are behind may answer it alike (R7).
pub(crate) fn until_is<T: PartialEq<U> + Debug, U: Debug>(wanted: &U, mut look: impl FnMut() -> T) {
    let end = Instant::now() + running::PATIENCE;
    loop {
        let seen = look();
        if seen == *wanted {
            return;
        }
        assert!(Instant::now() < end, "{seen:?} is not {wanted:?}");
        std::thread::sleep(Duration::from_millis(100));
    }
}
