//! Tests the startup output of long-running commands, as text and as JSON, and how they locate the
//! replica directory.

use crate::PROGRAM;
use outvote_testkit::{KillOnDrop, PATIENCE, Stage, signal, until, wait_for_quorum};
use serde_json::Value;
use std::fs;
use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

/// A command that stays, and ends with the test.
struct Staying(KillOnDrop);

impl Staying {
    fn start(mut command: Command) -> Self {
        let piped = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        Self(KillOnDrop(piped.spawn().unwrap()))
    }

    /// The first line on its standard output.
    fn greeting(&mut self) -> Value {
        let mut line = String::new();
        BufReader::new(self.0.0.stdout.take().unwrap()).read_line(&mut line).unwrap();
        serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line:?}"))
    }

    /// Ctrl-C, and the exit code.
    fn stop(&mut self) -> Option<i32> {
        signal(self.0.0.id(), "INT");
        until("it stops", PATIENCE, || self.0.0.try_wait().unwrap()).code()
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn without_a_command_the_demo_runs_in_the_directory_from_the_environment() {
    let stage = Stage::new(PROGRAM);
    // The usual ports may be taken here. A cluster that is there keeps its own.
    let port = stage.testnet("somewhere");
    let mut command = stage.command(&["--output", "json"]);
    command.env("OUTVOTE_HOME", "somewhere");
    let mut demo = Staying::start(command);
    let greeting = demo.greeting();
    assert_eq!(
        (&greeting["home"], &greeting["page"]),
        (&"somewhere".into(), &format!("http://127.0.0.1:{port}").into())
    );
    std::net::TcpStream::connect(("127.0.0.1", port)).expect("it serves when it says so");
    let replicas = greeting["replicas"].as_array().unwrap();
    assert_eq!(replicas.len(), 4);
    for (id, replica) in replicas.iter().enumerate() {
        assert_eq!(
            (&replica["id"], &replica["http"]),
            (&id.into(), &format!("http://127.0.0.1:{}", usize::from(port) + id).into())
        );
        assert!(replica["pid"].as_u64().unwrap() > 0);
    }
    assert!(!stage.path("outvote-demo").exists());
    assert_eq!(demo.stop(), Some(0));

    // Other commands look there, too, and --home outweighs it.
    let rooms = |arguments: &[&str]| {
        let output = stage.command(arguments).env("OUTVOTE_HOME", "somewhere").output().unwrap();
        (output.status.code(), String::from_utf8(output.stderr).unwrap())
    };
    assert_eq!(rooms(&["config", "check"]).0, Some(0));
    let (code, said) = rooms(&["config", "check", "--home", "elsewhere"]);
    assert!(code == Some(2) && said.contains("elsewhere"), "{said}");
    let (code, said) = rooms(&["chat", "send", "lobby", "hello"]);
    assert!(code == Some(2) && said.contains("chat register"), "it found the cluster, but no name: {said}");
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_demo_starts_the_replicas_whose_directories_exist() {
    let stage = Stage::new(PROGRAM);
    let port = stage.testnet("net");
    fs::create_dir(stage.path("mine")).unwrap();
    fs::copy(stage.path("net/committee.toml"), stage.path("mine/committee.toml")).unwrap();
    let none = stage.run(&["demo", "--home", "mine"]);
    assert!(none.code == 2 && none.err.contains("no replica"), "{none:?}");

    fs::remove_dir_all(stage.path("net/replica-0")).unwrap();
    let mut demo = Staying::start(stage.command(&["demo", "--home", "net", "--output", "json"]));
    let greeting = demo.greeting();
    assert_eq!(greeting["page"], format!("http://127.0.0.1:{}", port + 1));
    let replicas = greeting["replicas"].as_array().unwrap();
    let ids: Vec<u64> = replicas.iter().map(|replica| replica["id"].as_u64().unwrap()).collect();
    assert_eq!(ids, [1, 2, 3]);
    wait_for_quorum(&stage, "net");
    stage.done(&["chat", "register", "ada", "--home", "net"]);
    assert_eq!(demo.stop(), Some(0));
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_replica_prints_its_address_once_it_is_serving() {
    let stage = Stage::new(PROGRAM);
    let port = stage.testnet("net");
    let home = "net/replica-2";
    let mut replica = Staying::start(stage.command(&["start", "--home", home, "--output", "json"]));
    let greeting = replica.greeting();
    assert_eq!((&greeting["id"], &greeting["home"]), (&2.into(), &home.into()));
    assert_eq!(greeting["pid"], replica.0.0.id());
    let address = format!("127.0.0.1:{}", port + 102);
    let http = format!("http://127.0.0.1:{}", port + 2);
    assert_eq!((&greeting["address"], &greeting["http"]), (&address.into(), &http.into()));
    std::net::TcpStream::connect(("127.0.0.1", port + 2)).unwrap();
    assert_eq!(replica.stop(), Some(0));
}
