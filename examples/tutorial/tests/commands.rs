//! Runs the tutorial's commands as real processes. A test in `xtask` checks that the tutorial shows
//! the same transcripts as this file. `apps/chat/web/tests/browser/client.spec.ts` tests the page.
#![allow(clippy::unwrap_used, reason = "a test stops at the first failure")]

mod liar;
mod rules;

use outvote_testkit::{KillOnDrop, free_ports, holds_within};
use std::io::{BufRead as _, BufReader};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

const MY_CHAT: &str = env!("CARGO_BIN_EXE_my-chat");
const TIMEOUT: Duration = Duration::from_secs(120);

const FIRST_STEPS: &str = r#"$ cargo run --quiet
eve cannot be ada: NameTaken
ben reads [Message { sender: "ada", text: "Hello!" }]
eve reads []
"#;

const TESTNET: &str = "\
$ my-chat testnet -o net
cluster ...
replica 0 uses http://127.0.0.1:4000 and port 4100, and the others use the following ports
start each replica:
  my-chat start --home net/replica-0
  my-chat start --home net/replica-1
  my-chat start --home net/replica-2
  my-chat start --home net/replica-3
";

/// A running program, which is killed when this value is dropped.
struct Process {
    child: KillOnDrop,
    /// Standard output and standard error, merged as in a terminal.
    lines: Receiver<String>,
}

impl Process {
    fn start(program: &str, directory: &Path, arguments: &str) -> Self {
        let mut command = Command::new(program);
        command.args(arguments.split_whitespace());
        let (reader, writer) = std::io::pipe().unwrap();
        command
            .current_dir(directory)
            .env_remove("OUTVOTE_HOME")
            .stdin(Stdio::piped());
        let child = command
            .stdout(writer.try_clone().unwrap())
            .stderr(writer)
            .spawn()
            .unwrap();
        let (sender, lines) = channel();
        std::thread::spawn(move || {
            BufReader::new(reader)
                .lines()
                .map_while(Result::ok)
                .try_for_each(|line| sender.send(line))
        });
        Self {
            child: KillOnDrop(child),
            lines,
        }
    }

    /// Waits for the next line. Returns `None` if the program has exited.
    fn next_line(&self) -> Option<String> {
        let line = self.lines.recv_timeout(TIMEOUT);
        assert_ne!(
            line,
            Err(RecvTimeoutError::Timeout),
            "the program printed nothing"
        );
        line.ok()
    }

    /// Checks the whole output and the exit status. The cluster's random ID is written as `...`.
    fn expect_output(mut self, expected: &str) {
        let hide_id = |line: String| {
            if line.starts_with("cluster ") {
                "cluster ...".into()
            } else {
                line
            }
        };
        let lines: Vec<String> = std::iter::from_fn(|| self.next_line())
            .map(hide_id)
            .collect();
        assert_eq!(lines.join("\n"), expected.trim_end());
        assert!(self.child.0.wait().unwrap().success());
    }
}

/// Splits a transcript into the arguments and the output of each command.
fn commands(transcript: &str) -> impl Iterator<Item = (&str, &str)> {
    transcript
        .split("$ my-chat ")
        .skip(1)
        .map(|step| step.split_once('\n').unwrap())
}

fn wait_until_listening(replica: &Process, port: u16) {
    let is_listening = holds_within(TIMEOUT, &mut || {
        TcpStream::connect(("127.0.0.1", port)).is_ok()
    });
    assert!(
        is_listening,
        "nothing listens on port {port}: {:#?}",
        Vec::from_iter(replica.lines.try_iter())
    );
}

#[test]
fn the_first_program_prints_what_the_tutorial_shows() {
    let (_, output) = FIRST_STEPS.split_once('\n').unwrap();
    Process::start(env!("CARGO_BIN_EXE_first-steps"), Path::new("."), "").expect_output(output);
}

#[test]
fn the_commands_print_what_the_tutorial_shows() {
    let (directory, port) = (tempfile::tempdir().unwrap(), free_ports());
    let directory = directory.path();
    let start = |arguments: &str| Process::start(MY_CHAT, directory, arguments);

    let (testnet, output) = commands(TESTNET).next().unwrap();
    let ports = format!("{port} and port {}", port + 100);
    start(&format!("{testnet} --starting-port {port}"))
        .expect_output(&output.replace("4000 and port 4100", &ports));
    let mut too_early = start("start --home net/replica-0 --with-parent");
    let error: String = std::iter::from_fn(|| too_early.next_line()).collect();
    assert!(
        error.contains("cannot read the directory of static files, web"),
        "{error}"
    );
    assert!(!too_early.child.0.wait().unwrap().success());

    std::fs::create_dir(directory.join("web")).unwrap();
    // With `--with-parent`, a replica cannot outlive a test that is killed.
    let starts = output
        .lines()
        .filter_map(|line| line.strip_prefix("  my-chat "));
    let replicas: Vec<Process> = starts
        .map(|line| start(&format!("{line} --with-parent")))
        .collect();
    replicas
        .iter()
        .zip(port..)
        .for_each(|(replica, port)| wait_until_listening(replica, port));
}
