//! Runs the `guestbook` example through the operator commands, each in a process of its own.
#![allow(clippy::unwrap_used, reason = "a test stops at the first failure")]

mod faults;
#[allow(dead_code, reason = "the example's `main` would parse the test harness's arguments")]
#[path = "../examples/guestbook.rs"]
mod guestbook;
mod own_commands;
mod types;
mod web;

use clap::{CommandFactory as _, Parser as _};
use guestbook::Arguments;
use outvote::application::Logic;
use outvote::{Answer, Application, Context, StateReader, StateWriter};
use outvote_testkit::{KillOnDrop, LINKS_ABOVE, free_ports, until};
use serde_json::Value;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};
use std::time::Duration;

/// If this variable is set, the test process acts as the example with these arguments.
const ARGUMENTS: &str = "GUESTBOOK_ARGUMENTS";
/// In a directory that has this file, the test process runs `Owned` with the file's contents.
const OWNER: &str = "owner";
const TIMEOUT: Duration = Duration::from_secs(120);

fn guestbook(directory: &Path, arguments: &str) -> Command {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args([
        "--include-ignored",
        "--exact",
        "a_custom_application_is_set_up_and_started",
        "--nocapture",
        "--quiet",
    ]);
    command.env(ARGUMENTS, arguments).env_remove("OUTVOTE_HOME").current_dir(directory);
    command
}

fn act_as_example(arguments: &str) -> ! {
    let arguments = ["guestbook"].into_iter().chain(arguments.split(' '));
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let code = if let Ok(owner) = std::fs::read(OWNER)
        && let Arguments::Operator(command) = Arguments::parse_from(arguments.clone())
    {
        outvote_operator::Program::new("guestbook", move || Owned(owner.clone())).run(command)
    } else {
        runtime.block_on(guestbook::run(Arguments::parse_from(arguments)))
    };
    drop(runtime);
    std::process::exit((0..=u8::MAX).find(|number| ExitCode::from(*number) == code).unwrap().into())
}

/// Runs a command, checks its exit code, and returns its standard output and standard error.
fn run(directory: &Path, arguments: &str, code: i32) -> (String, String) {
    let output = guestbook(directory, arguments).stdin(Stdio::null()).output().unwrap();
    assert_eq!(output.status.code(), Some(code), "{arguments}: {output:?}");
    let [out, err] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    (out.split_once("running 1 test\n").unwrap().1.into(), err)
}

/// Returns a replica's protocol port and HTTP port.
fn replica_ports() -> [u16; 2] {
    // The reservation itself occupies the first port's number in UDP.
    let http = free_ports() + 1;
    [http + LINKS_ABOVE, http]
}

fn http_get(port: u16, path: &str) -> std::io::Result<String> {
    let mut stream = TcpStream::connect(("127.0.0.1", port))?;
    let mut response = String::new();
    write!(stream, "GET {path} HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n")?;
    stream.read_to_string(&mut response)?;
    Ok(response)
}

#[test]
#[ignore = "slow"]
fn a_custom_application_is_set_up_and_started() {
    if let Ok(arguments) = std::env::var(ARGUMENTS) {
        act_as_example(&arguments);
    }
    let directory = tempfile::tempdir().unwrap();
    let [port, http] = replica_ports();
    let directory = directory.path();

    let (_, error) = run(directory, "status", 2);
    assert!(error.starts_with("guestbook: ") && !error.contains("outvote"), "{error}");

    let init = format!("init --address 127.0.0.1:{port} --http 127.0.0.1:{http} --output json");
    std::fs::write(directory.join("ada.json"), run(directory, &init, 0).0).unwrap();
    let (created, _) = run(directory, "committee create ada.json --mode federated -o committee.toml", 0);
    assert!(created.contains("`guestbook start`"), "{created}");
    std::fs::copy(directory.join("committee.toml"), directory.join("guestbook-data/config/committee.toml"))
        .unwrap();

    // The replica stops when its standard input closes, so it cannot outlive a failed test.
    let mut start = guestbook(directory, "start --with-parent");
    let mut replica = start.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap();
    until("the replica serves HTTP", TIMEOUT, || http_get(http, "/livez").ok());
    assert!(run(directory, "sign Hello", 0).0.contains("You wrote entry 1."));
    until("the route shows the entry", TIMEOUT, || {
        http_get(http, "/latest").unwrap().ends_with("Hello").then_some(())
    });
    let status: Value = serde_json::from_str(&run(directory, "status --output json", 0).0).unwrap();
    assert_eq!(status["replicas"][0]["reachable"], true, "{status}");
    assert_eq!(status["replicas"][0]["name"], "ada", "{status}");
    drop(replica.stdin.take());
    assert!(replica.wait().unwrap().success());

    run(directory, "snapshot save -o state.snapshot", 0);
    let (verified, _) = run(directory, "snapshot verify state.snapshot", 0);
    assert!(verified.contains("`guestbook`"), "{verified}");
    let (report, _) = run(directory, "doctor --output json", 1);
    assert!(report.contains("`guestbook committee ") && !report.contains("`outvote "), "{report}");
}

/// Reads the JSON lines of a `gather` command up to the event with this name.
fn event(gather: &mut KillOnDrop, name: &str) -> Value {
    // The buffer holds one byte, so that it cannot swallow the next event.
    let lines = BufReader::with_capacity(1, gather.0.stdout.as_mut().unwrap()).lines();
    let mut events = lines.filter_map(|line| serde_json::from_str::<Value>(&line.unwrap()).ok());
    events.find(|event| event["event"] == name).unwrap()
}

#[test]
fn a_custom_application_runs_gather_from_a_script() {
    let directories = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let directories = directories.each_ref().map(tempfile::TempDir::path);
    let codes = directories.map(|directory| {
        let [port, http] = replica_ports();
        let prepare = format!("gather --print-code --address 127.0.0.1:{port} --http 127.0.0.1:{http}");
        run(directory, &prepare, 0).0.trim().to_string()
    });
    let gather = |directory, token: &str| {
        let arguments = format!("gather{token} --expect {} --output json", codes.join(","));
        KillOnDrop(
            guestbook(directory, &arguments).stdin(Stdio::null()).stdout(Stdio::piped()).spawn().unwrap(),
        )
    };
    let mut ada = gather(directories[0], "");
    let token = format!(" {}", event(&mut ada, "invited")["token"].as_str().unwrap());
    let mut machines = [ada, gather(directories[1], &token), gather(directories[2], &token)];
    for machine in &mut machines {
        let joined = event(machine, "joined");
        assert!(joined["n"] == 3 && joined["mode"] == "federated", "{joined}");
    }
    run(directories[2], "committee fetch -o committee.toml", 0);
    assert!(run(directories[2], "sign Hello", 0).0.contains("You wrote entry 1."));
    run(directories[1], "committee fetch -o committee.toml", 0);
    assert!(run(directories[1], "sign Hi", 0).0.contains("You wrote entry 2."));
}

#[cfg(feature = "overlay")]
#[test]
fn a_custom_client_reaches_a_key_address_with_only_the_committee_file_and_a_relay() {
    let ada = tempfile::tempdir().unwrap();
    let guest = tempfile::tempdir().unwrap();
    let [port, http] = replica_ports();
    let relays = format!("--relays http://127.0.0.1:{http}");
    let arguments = format!(
        "gather --listen 127.0.0.1:{port} --http 127.0.0.1:{http} --https 127.0.0.1:{http} --behind-proxy \
         {relays} --no-mdns --no-port-mapping --output json"
    );
    let mut gather = guestbook(ada.path(), &arguments);
    let mut founder = KillOnDrop(gather.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().unwrap());
    event(&mut founder, "invited");
    let committee = std::fs::read_to_string(ada.path().join("guestbook-data/config/committee.toml")).unwrap();
    assert!(committee.contains(".outvote.alt:4100"), "{committee}");
    std::fs::write(guest.path().join("committee.toml"), committee).unwrap();

    assert!(run(guest.path(), "sign Hello --relays junk", 1).1.contains("is not a relay"));
    assert!(run(guest.path(), &format!("sign Hello {relays}"), 0).0.contains("You wrote entry 1."));
}

#[test]
fn the_help_names_the_users_program() {
    fn check(command: &mut clap::Command) {
        let help = command.render_long_help().to_string();
        assert!(!help.contains("outvote") && !help.contains("chat"), "{help}");
        command.get_subcommands_mut().for_each(check);
    }
    let mut command = Arguments::command();
    command.build();
    check(&mut command);
    assert!(command.render_help().to_string().starts_with("A replicated guestbook"));
    let help = command.find_subcommand_mut("init").unwrap().render_help().to_string();
    assert!(help.contains("Example: guestbook init") && help.contains("guestbook-data"), "{help}");
}

#[test]
fn the_command_line_passes_claps_checks() {
    Arguments::command().debug_assert();
}

/// The previous test, and the `outvote` program's test that requests every command's help, depend
/// on these checks. The workspace's release profile keeps them.
#[test]
#[should_panic(expected = "unique")]
fn claps_checks_are_compiled_in() {
    let twice = [clap::Arg::new("twice"), clap::Arg::new("twice")];
    clap::Command::new("broken").args(twice).debug_assert();
}

#[test]
fn the_errors_that_a_program_prints_itself_do_not_name_the_outvote_program() {
    use outvote::client::ClientError::{Deadline, NoProofs, NotReady, TooFewReachable};
    let unreachable = TooFewReachable { reached: 0, needed: 1, details: String::new() };
    let mut errors = [Deadline, NoProofs, NotReady, unreachable].map(|error| error.to_string()).to_vec();
    errors.push(outvote::read_committee("missing.toml").unwrap_err().to_string());
    assert!(!errors.iter().any(|error| error.contains("outvote")), "{errors:#?}");
}

/// An application whose initial state names its owner.
struct Owned(Vec<u8>);

impl Application for Owned {
    fn init(&self, state: &mut StateWriter<'_>) {
        state.put(b"owner", &self.0);
    }

    fn apply(&self, _: &Context, _: &[u8], state: &mut StateWriter<'_>) -> Answer {
        self.query(b"", &state.reader())
    }

    fn query(&self, _: &[u8], state: &StateReader<'_>) -> Answer {
        Answer::done(state.get(b"owner").unwrap_or_default())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

// E16
#[test]
fn a_replica_refuses_an_initial_state_that_differs_from_its_committees() {
    let directory = tempfile::tempdir().unwrap();
    let [port, http] = replica_ports();
    let directory = directory.path();
    std::fs::write(directory.join(OWNER), "ada").unwrap();
    let init = format!("init --address 127.0.0.1:{port} --http 127.0.0.1:{http} --output json");
    std::fs::write(directory.join("ada.json"), run(directory, &init, 0).0).unwrap();
    run(directory, "committee create ada.json --mode federated -o guestbook-data/config/committee.toml", 0);

    std::fs::write(directory.join(OWNER), "bob").unwrap();
    let mut start = guestbook(directory, "start --with-parent");
    let mut replica =
        KillOnDrop(start.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap());
    assert!(!until("the replica exits", TIMEOUT, || replica.0.try_wait().unwrap()).success());
    let error = std::io::read_to_string(replica.0.stderr.take().unwrap()).unwrap();
    assert!(error.contains("does not write the initial state"), "{error}");
}
