//! Tests a single replica embedded in a program: it creates its directory if necessary, and
//! survives being killed at any moment.
#![allow(clippy::print_stdout, reason = "a program that is killed has no other way to tell")]

use crate::support::Counter;
use outvote::client::untyped::Outcome;
use outvote::prelude::{Context, Logic, StateReader, StateWriter};
use outvote::replica::{Settings, Status};
use outvote::replica::{start_single, start_single_with};
use outvote::{Answer, Application, Client, Node};
use std::fs;
use std::io::{BufRead as _, BufReader};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

#[path = "../../examples/embedded.rs"]
mod example;

/// Counts until the process is killed, and prints each result.
#[tokio::main]
async fn count(folder: &Path) {
    let counter = start_single(folder, Counter::default()).await.unwrap();
    let client = counter.client().await.unwrap();
    loop {
        println!("counted {}", up(&client).await);
    }
}

async fn up(client: &Client) -> u64 {
    let finished = client.submit_bytes("up").await.unwrap();
    let Outcome::Committed(done) = finished.outcome else { panic!("{:?}", finished.outcome) };
    let Some(Answer::Done(count)) = done.answer() else { panic!("refused") };
    u64::from_le_bytes(count[..].try_into().unwrap())
}

/// Runs the example or the counter in its own process and directory. That process runs the first
/// test below, which detects that it is the child.
fn start(what: &str, folder: &Path) -> Child {
    Command::new(std::env::current_exe().unwrap())
        .args([
            "--include-ignored",
            "--exact",
            "embedded::the_example_keeps_its_notes_from_run_to_run",
            "--nocapture",
        ])
        .env("EMBEDDED", what)
        .current_dir(folder)
        .stdout(Stdio::piped())
        .spawn()
        .unwrap()
}

#[test]
fn the_example_keeps_its_notes_from_run_to_run() {
    match std::env::var("EMBEDDED").as_deref() {
        Ok("example") => return example::main().unwrap(),
        Ok(_) => return count(Path::new("counter")),
        Err(_) => {}
    }
    let folder = tempfile::tempdir().unwrap();
    for run in 1..=2 {
        let done = start("example", folder.path()).wait_with_output().unwrap();
        let printed = String::from_utf8(done.stdout).unwrap();
        assert!(done.status.success(), "{printed}");
        assert_eq!(printed.matches("remember the milk\n").count(), run, "{printed}");
    }
    assert!(folder.path().join("notes/config/committee.toml").is_file());
}

// Faults: F-P02, F-T08
#[test]
#[ignore = "slow"]
fn acknowledged_operations_survive_a_kill_at_any_moment() {
    let folder = tempfile::tempdir().unwrap();
    let mut last_count = 0;
    // The first processes die while the directory is being created.
    for wait_ms in [0, 2, 5, 10, 20, 40, 80, 200, 400, 800, 1600] {
        let mut child = start("counter", folder.path());
        std::thread::sleep(Duration::from_millis(wait_ms));
        child.kill().unwrap();
        child.wait().unwrap();
        let lines = BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok);
        let counts = lines.filter_map(|line| line.split("counted ").nth(1)?.parse::<u64>().ok());
        for count in counts {
            assert!(count > last_count, "{count} after {last_count}");
            last_count = count;
        }
    }
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let counter = start_single(folder.path().join("counter"), Counter::default()).await.unwrap();
        let count = up(&counter.client().await.unwrap()).await;
        assert!(count > last_count, "{count} after {last_count}");
        counter.stop().await;
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn a_directory_can_be_open_only_once_and_holds_a_cluster_of_one() {
    let folder = tempfile::tempdir().unwrap();
    let place = folder.path().join("counter");
    let counter = start_single(&place, Counter::default()).await.unwrap();
    let second = start_single(&place, Counter::default()).await.unwrap_err();
    assert!(second.to_string().contains("is already in use"), "{second}");
    let report = counter.handle().report();
    assert_eq!((report.mode, report.n, report.f, report.quorum), (outvote::Mode::Federated, 1, 0, 1));
    counter.stop().await;
    fs::write(folder.path().join("letter"), "dear Ada").unwrap();
    let strangers = start_single(folder.path(), Counter::default()).await.unwrap_err().to_string();
    assert!(strangers.contains("is not empty"), "{strangers}");
}

#[tokio::test(flavor = "multi_thread")]
async fn settings_from_code_replace_the_file_and_a_client_reads_the_typed_status() {
    let folder = tempfile::tempdir().unwrap();
    let opened = start_single_with(folder.path(), |home| {
        let mut settings = Settings::load(&home.config())?;
        settings.blobs.capacity = 7;
        fs::write(home.config(), "[blobs]\ncapacity = -1").unwrap();
        Ok(Node::with_settings(home, settings, Box::new(Counter::default())))
    });
    let counter = opened.await.unwrap();
    assert_eq!(counter.handle().blob_capacity(), 7);
    let client = counter.client().await.unwrap();
    let sent =
        Status::from_json(client.inspect(outvote::committee::ReplicaId(0), "status").await.unwrap()).unwrap();
    assert_eq!(sent.cluster, counter.handle().status().cluster);
    assert_eq!((sent.replicas[0].pid, sent.former_evidence), (std::process::id(), Some(Vec::new())));
    counter.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_port_that_is_taken_is_reported_with_its_setting() {
    let folder = tempfile::tempdir().unwrap();
    let any = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
    let other = TcpListener::bind(any).unwrap();
    let taken = other.local_addr().unwrap();
    for (listen, http, key) in [(any, taken, "network.http"), (taken, any, "network.listen")] {
        let opened = start_single_with(folder.path(), |home| {
            let mut config = Settings::default();
            config.network.listen = listen;
            config.network.http = http;
            Ok(Node::with_settings(home, config, Box::new(Counter::default())))
        });
        let refused = opened.await.unwrap_err().to_string();
        assert!(refused.contains(&taken.to_string()) && refused.contains(key), "{refused}");
    }
}

// D17
#[tokio::test(flavor = "multi_thread")]
async fn a_single_replica_reports_its_lost_voting_state_and_does_not_start_over() {
    let folder = tempfile::tempdir().unwrap();
    let counter = start_single(folder.path(), Counter::default()).await.unwrap();
    assert_eq!(up(&counter.client().await.unwrap()).await, 1);
    counter.stop().await;
    fs::remove_dir_all(folder.path().join("data")).unwrap();
    let lost = start_single(folder.path(), Counter::default()).await.unwrap_err();
    assert!(lost.to_string().contains("has lost this replica's voting state"), "{lost}");
    assert!(lost.to_string().contains("were left unchanged"), "{lost}");
}

/// The counter with a named logic.
struct Named(&'static str);

impl Application for Named {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        Counter::default().apply(context, operation, state)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        Counter::default().query(query, state)
    }

    fn logic(&self) -> Logic {
        Logic::named(self.0)
    }
}

// E26
#[tokio::test(flavor = "multi_thread")]
async fn an_edited_program_is_told_how_to_continue_after_a_crash() {
    let folder = tempfile::tempdir().unwrap();
    let place = folder.path().join("counter");
    let count_with = async |logic: &'static str| {
        let counter = start_single(&place, Named(logic)).await.unwrap();
        let count = up(&counter.client().await.unwrap()).await;
        counter.stop().await;
        count
    };
    assert_eq!(count_with("old").await, 1);
    // A crash leaves a state that lacks the log's last blocks.
    let state = place.join("data/state.redb");
    let saved = fs::read(&state).unwrap();
    assert_eq!(count_with("old").await, 2);
    fs::write(&state, saved).unwrap();

    let refusal = start_single(&place, Named("new")).await.unwrap_err().to_string();
    assert!(refusal.contains("`Logic::named(\"old\")`"), "{refusal}");
    assert_eq!(count_with("old").await, 3);
    assert_eq!(count_with("new").await, 4);
}
