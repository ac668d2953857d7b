//! Runs the tutorial's commands as real processes. A test in `xtask` checks that the tutorial shows
//! the same transcripts as this file. `apps/chat/web/tests/browser/client.spec.ts` tests the page.
#![allow(clippy::unwrap_used, reason = "a test stops at the first failure")]

mod forgetting;
mod liar;
mod released;
mod rules;

use my_chat::chat::{self, Chat};
use outvote::prelude::*;
use outvote_testkit::{KillOnDrop, free_ports, http};
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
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

const DEV: &str = "\
$ my-chat dev
Wrote web/types.js and web/types.d.ts.
Wrote web/outvote-client.js.
Replica 0 serves http://127.0.0.1:4000
Replica 1 serves http://127.0.0.1:4001
Replica 2 serves http://127.0.0.1:4002
Replica 3 serves http://127.0.0.1:4003
Enter a replica's number to stop or restart it. Ctrl-C stops them all.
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

    /// Checks the next lines. A stalled machine can put log messages between them.
    fn expect_lines(&self, expected: &str) {
        let mut lines =
            std::iter::from_fn(|| self.next_line()).filter(|line| !line.contains(" WARN "));
        for line in expected.lines() {
            assert_eq!(lines.next().as_deref(), Some(line));
        }
    }

    fn enter(&mut self, line: &str) {
        writeln!(self.child.0.stdin.as_mut().unwrap(), "{line}").unwrap();
    }

    /// Closes the input, checks the exit code, and returns the remaining output.
    fn finish(mut self, code: i32) -> String {
        drop(self.child.0.stdin.take());
        let output: String = std::iter::from_fn(|| Some(self.next_line()? + "\n")).collect();
        assert_eq!(self.child.0.wait().unwrap().code(), Some(code), "{output}");
        output
    }
}

/// Starts `dev`, and checks its output. With `--with-parent`, it cannot outlive a killed test.
fn start_dev(directory: &Path, port: u16) -> Process {
    let dev = Process::start(
        MY_CHAT,
        directory,
        &format!("dev --port {port} --with-parent"),
    );
    let moved =
        |text: String, id| text.replace(&format!(":400{id}\n"), &format!(":{}\n", port + id));
    dev.expect_lines((0..4).fold(DEV.into(), moved).split_once('\n').unwrap().1);
    dev
}

fn get_from(origin: &str, port: u16, path: &str) -> String {
    let address = format!("127.0.0.1:{port}");
    let mut response = String::new();
    let headers = format!("Origin: {origin}\r\nConnection: close\r\n");
    let mut stream = TcpStream::connect(&address).unwrap();
    stream
        .write_all(http::get_request(&address, path, &headers).as_bytes())
        .unwrap();
    stream.read_to_string(&mut response).unwrap();
    response
}

#[test]
fn the_first_program_prints_what_the_tutorial_shows() {
    let (_, output) = FIRST_STEPS.split_once('\n').unwrap();
    let program = Process::start(env!("CARGO_BIN_EXE_first-steps"), Path::new("."), "");
    assert_eq!(program.finish(0), output);
}

#[test]
fn start_explains_a_missing_directory_of_static_files() {
    let directory = tempfile::tempdir().unwrap();
    let start = |arguments: &str| Process::start(MY_CHAT, directory.path(), arguments);
    let port = free_ports();
    let advice = start(&format!("testnet -o net --starting-port {port}")).finish(0);
    assert!(advice.contains(&format!("http://127.0.0.1:{port} and port {}", port + 100)));
    assert!(advice.ends_with("  my-chat start --home net/replica-3\n"));
    let error = start("start --home net/replica-0 --with-parent").finish(2);
    assert!(
        error.contains("cannot read the directory of static files, web"),
        "{error}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn dev_serves_the_page_restarts_replicas_and_keeps_its_data() {
    let directory = tempfile::tempdir().unwrap();
    let port = free_ports();
    let directory = directory.path();
    let start = |arguments: &str| Process::start(MY_CHAT, directory, arguments);
    assert!(
        start("dev --home web/net --with-parent")
            .finish(2)
            .contains("secret keys")
    );
    let mut dev = start_dev(directory, port);
    assert!(
        start("dev --with-parent")
            .finish(1)
            .contains("Stop the cluster")
    );
    assert!(directory.join("dev-cluster/.gitignore").is_file());

    let committee = outvote::read_committee(directory.join("dev-cluster/committee.toml")).unwrap();
    let cluster = committee.committee.cluster_id().to_hex();
    let local = "http://localhost:5173";
    assert!(get_from(local, port, "/types.js").contains(&cluster));
    let client = get_from(local, port, "/outvote-client.js");
    assert!(client.contains("connectBytes") && client.contains("'wasm-unsafe-eval'"));
    assert!(get_from("http://example.org", port, "/types.js").contains("origin-not-allowed"));

    let key = std::sync::Arc::new(outvote::KeyPair::generate().unwrap());
    let builder = Client::builder(committee)
        .identity(key)
        .connect_timeout(TIMEOUT);
    let ada = builder.connect().await.unwrap().typed::<Chat>();
    ada.execute(chat::Command::Join("ada".into()))
        .await
        .unwrap();
    // These messages fill more than one page of `state dump`.
    let mut sending = tokio::task::JoinSet::new();
    for _ in 0..80 {
        let to = "ada".into();
        let ada = ada.clone();
        let text = "x".repeat(4000);
        let seconds = 3600;
        sending.spawn(async move {
            ada.execute(chat::Command::Send { to, text, seconds })
                .await
                .unwrap()
        });
    }
    sending.join_all().await;
    let dump = || start("state dump messages --home dev-cluster/replica-0").finish(0);
    let messages = outvote_testkit::until("replica 0 has every message", TIMEOUT, || {
        Some(dump()).filter(|rows| rows.lines().count() == 80)
    });

    dev.enter("0");
    dev.expect_lines("Replica 0 has stopped.");
    assert!(dump() == messages, "the stopped replica has other entries");
    dev.enter("0");
    dev.expect_lines(&format!("Replica 0 serves http://127.0.0.1:{port}"));
    dev.finish(0);

    let port = free_ports();
    let dev = start_dev(directory, port);
    assert!(get_from(local, port, "/api/v1/cluster").contains(&cluster));
    dev.finish(0);

    // A deployed page keeps its modules, and `dev` serves its own in their place.
    start(&format!("testnet -o net --starting-port {port}")).finish(0);
    start("generate typescript -o web/types.js --committee net/committee.toml").finish(0);
    let types = || std::fs::read_to_string(directory.join("web/types.js")).unwrap();
    let deployed = types();
    let modules = Path::new("dev-cluster").join("modules");
    let module = |name| modules.join(name).display().to_string();
    let dev = start("dev --with-parent");
    dev.expect_lines(&format!(
        "Wrote {} and {}.\nWrote {}.\nReplica 0 serves http://127.0.0.1:{port}",
        module("types.js"),
        module("types.d.ts"),
        module("outvote-client.js")
    ));
    assert!(get_from(local, port, "/types.js").contains(&cluster));
    assert!(types() == deployed && !deployed.contains(&cluster));
    dev.finish(0);
    assert!(dump() == messages, "the restart changed the entries");
}
