//! Runs a faulty application as processes, and follows the remedies that they print.

mod different_states;
mod log_messages;
mod named_logic;
mod random_upgrades;
mod unfinished_commands;

use crate::{TIMEOUT, http_get};
use clap::Parser;
use outvote::KeyPair;
use outvote::prelude::*;
use outvote_operator::Program;
use outvote_testkit::{KillOnDrop, free_ports, signal, until};
use serde_json::Value;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, ExitStatus, Stdio};
use std::sync::Arc;
use std::time::Duration;

/// If this variable is set, the test process acts as the program with these arguments.
const ARGUMENTS: &str = "FRAGILE_ARGUMENTS";
/// Stands for whatever differs between replicas, such as a clock. The command `stamp` stores it.
const STAMP: &str = "FRAGILE_STAMP";
/// With this stamp, the program counts differently.
const OTHER_RULES: &str = "other-rules";
/// With these stamps, the program names its logic after the stamp. The new one counts differently.
const OLD_LOGIC: &str = "old";
const NEW_LOGIC: &str = "new";
/// With this stamp, the program claims the new logic, but counts like the old one.
const LYING_LOGIC: &str = "lying";
/// With this stamp, the program hangs in every command.
const ALWAYS_HANGS: &str = "always-hangs";
/// The program creates this file when it begins to hang.
const HANGING: &str = "hanging";
/// While this file exists, the commands that end the process wait.
const HOLD: &str = "hold";

const COUNT: Table<(), u64> = Table::new("count");
const STAMPS: Table<(), String> = Table::new("stamp");

#[derive(Serialize, Deserialize)]
enum Order {
    Rest,
    Obey(String),
}

impl From<&str> for Order {
    fn from(text: &str) -> Self {
        Self::Obey(text.into())
    }
}

/// Counts every command, after doing what the command's text says.
struct Fragile<const IS_PRIVATE: bool>(String);

fn hang() -> ! {
    fs::write(HANGING, "").unwrap();
    loop {
        std::thread::park();
    }
}

fn recurse(depth: u64) -> u64 {
    if std::hint::black_box(depth) == u64::MAX { 0 } else { std::hint::black_box(recurse(depth + 1)) + 1 }
}

impl<const IS_PRIVATE: bool> StateMachine for Fragile<IS_PRIVATE> {
    type Command = Order;
    type Output = u64;
    type Query = bool;
    type Response = u64;
    type Error = ();
    const PRIVATE: bool = IS_PRIVATE;

    fn apply(&self, context: &Context, order: Order, state: &mut StateWriter<'_>) -> Result<u64, ()> {
        let Order::Obey(command) = order else { return Err(()) };
        let count = COUNT.get(state, &()).unwrap_or(0)
            + if matches!(&*self.0, OTHER_RULES | NEW_LOGIC) { 2 } else { 1 };
        COUNT.insert(state, &(), &count);
        if command == "hang" || self.0 == ALWAYS_HANGS {
            hang();
        }
        match command.as_str() {
            "stamp" => STAMPS.insert(state, &(), &self.0),
            "abort later" => _ = state.schedule(context.time, &Order::from("abort")),
            "rest later" => _ = state.schedule(context.time, &Order::Rest),
            "overflow" | "abort" => {
                until("the test lets the process end", TIMEOUT, || (!Path::new(HOLD).exists()).then_some(()));
                if command == "abort" {
                    std::process::abort();
                }
                return Ok(recurse(0));
            }
            _ => {}
        }
        Ok(count)
    }

    fn query(&self, hangs: bool, state: &StateReader<'_>) -> Result<u64, ()> {
        if hangs {
            hang();
        }
        Ok(COUNT.get(state, &()).unwrap_or(0))
    }

    fn logic(&self) -> Logic {
        match &*self.0 {
            OLD_LOGIC => Logic::named(OLD_LOGIC),
            NEW_LOGIC | LYING_LOGIC => Logic::named(NEW_LOGIC),
            _ => Logic::versioned(),
        }
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(COUNT).add(STAMPS);
    }
}

#[derive(Parser)]
#[command(name = "fragile")]
enum Arguments {
    #[command(flatten)]
    Operator(outvote_operator::Command),
}

/// A test cluster's directories and processes.
struct Net {
    replicas: Vec<Option<KillOnDrop>>,
    directory: tempfile::TempDir,
    first_port: u16,
    /// The test that acts as the program.
    test: String,
    runtime: tokio::runtime::Runtime,
}

impl Net {
    /// Creates the replica directories. In a child process, acts as the program instead.
    fn create<const IS_PRIVATE: bool>(test: &str, n: usize, options: &str) -> Self {
        Self::create_with::<IS_PRIVATE>(test, n, options, "")
    }

    /// Like `create`, but the founding program has this stamp.
    fn create_with<const IS_PRIVATE: bool>(test: &str, n: usize, options: &str, stamp: &str) -> Self {
        if let Ok(arguments) = std::env::var(ARGUMENTS) {
            let Arguments::Operator(command) =
                Parser::parse_from(format!("fragile {arguments}").split_whitespace());
            let application = || Fragile::<IS_PRIVATE>(std::env::var(STAMP).unwrap()).into_application();
            let code = Program::new("fragile", application).run(command);
            std::process::exit((0..=u8::MAX).find(|number| ExitCode::from(*number) == code).unwrap().into());
        }
        let net = Self {
            replicas: (0..n).map(|_| None).collect(),
            directory: tempfile::tempdir().unwrap(),
            first_port: free_ports(),
            test: format!("faults::{test}"),
            runtime: tokio::runtime::Builder::new_multi_thread()
                .worker_threads(1)
                .enable_all()
                .build()
                .unwrap(),
        };
        net.run(&format!("testnet -o net -n {n} --starting-port {} {options}", net.first_port), stamp, 0);
        net
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    fn command(&self, arguments: &str, stamp: &str) -> Command {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command
            .args(["--include-ignored", "--exact", &self.test, "--nocapture", "--quiet"])
            .current_dir(self.directory.path());
        command.env(ARGUMENTS, arguments).env(STAMP, stamp).env_remove("OUTVOTE_HOME").stdin(Stdio::null());
        command
    }

    /// Returns a command's exit code, and its standard output followed by its standard error.
    fn output(&self, arguments: &str, stamp: &str) -> (Option<i32>, String) {
        let output = self.command(arguments, stamp).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        (output.status.code(), text.split_once("running 1 test\n").unwrap().1.into())
    }

    fn run(&self, arguments: &str, stamp: &str, code: i32) -> String {
        let (found, text) = self.output(arguments, stamp);
        assert_eq!(found, Some(code), "{arguments}: {text}");
        text
    }

    /// Repeats a command until it prints `part`, and returns that output.
    fn until_printed(&self, arguments: &str, part: &str) -> String {
        let what = format!("`{arguments}` prints \"{part}\"");
        until(&what, TIMEOUT, || Some(self.output(arguments, "").1).filter(|text| text.contains(part)))
    }

    fn spawn(&mut self, id: usize, stamp: &str) {
        let mut start = self.command(&format!("start --with-parent --home net/replica-{id}"), stamp);
        let log = File::create(self.path(&format!("{id}.log"))).unwrap();
        let child = start.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(log).spawn().unwrap();
        self.replicas[id] = Some(KillOnDrop(child));
    }

    fn start(&mut self, id: usize, stamp: &str) {
        self.spawn(id, stamp);
        self.until_served(id, "/livez", "alive");
    }

    fn until_served(&self, id: usize, path: &str, part: &str) -> String {
        let port = self.first_port + u16::try_from(id).unwrap();
        let what = format!("{path} of {id} has \"{part}\"");
        until(&what, TIMEOUT, || http_get(port, path).ok().filter(|text| text.contains(part)))
    }

    fn until_logged(&self, id: usize, part: &str) {
        let log = || fs::read_to_string(self.path(&format!("{id}.log"))).unwrap();
        until(&format!("replica {id} logs \"{part}\""), TIMEOUT, || log().contains(part).then_some(()));
    }

    fn until_exit(&mut self, id: usize) -> ExitStatus {
        let mut replica = self.replicas[id].take().unwrap();
        until("the replica exits", TIMEOUT, || replica.0.try_wait().unwrap())
    }

    fn stop(&mut self, id: usize) {
        // The replica handles signals by the time that it logs this.
        self.until_logged(id, "serves http");
        let replica = &mut self.replicas[id].as_mut().unwrap().0;
        if cfg!(unix) {
            signal(replica.id(), "TERM")
        } else {
            drop(replica.stdin.take())
        }
        assert!(self.until_exit(id).success());
    }

    fn status(&self) -> Vec<Value> {
        let text = self.run("status --home net --output json", "", 0);
        let report: Value = serde_json::from_str(text.lines().next().unwrap()).unwrap();
        report["replicas"].as_array().unwrap().clone()
    }

    /// Waits until all replicas have the same state at the same block.
    fn until_agreed(&self) {
        until("the replicas agree", TIMEOUT, || {
            let replicas = self.status();
            let is_current =
                |one: &Value| one["reachable"] == true && one["state_digest_at"] == one["committed"];
            let agrees = |one: &Value| is_current(one) && one["state_digest"] == replicas[0]["state_digest"];
            replicas.iter().all(agrees).then_some(())
        });
    }

    /// Returns a client and its public key.
    fn client(&self) -> (Client, String) {
        let key = KeyPair::generate().unwrap();
        let author = key.public_key().to_hex();
        (self.runtime.block_on(self.connect(key)), author)
    }

    fn connect(&self, key: KeyPair) -> impl Future<Output = Client> + use<> {
        let committee = outvote::read_committee(self.path("net/committee.toml")).unwrap();
        let builder = Client::builder(committee).identity(Arc::new(key));
        async { builder.connect_timeout(TIMEOUT).execute_timeout(Duration::MAX).connect().await.unwrap() }
    }

    /// Executes the commands one after another with a new client, and returns the last count.
    fn execute<'a>(&self, commands: impl IntoIterator<Item = &'a str>) -> u64 {
        let client: TypedClient<Fragile<false>> = self.client().0.typed();
        let execute = |command: &str| self.finish(client.execute(command.into())).unwrap();
        commands.into_iter().map(execute).fold(0, |_, count| count)
    }

    fn finish<T>(&self, work: impl Future<Output = T>) -> T {
        self.runtime.block_on(async { tokio::time::timeout(TIMEOUT, work).await.unwrap() })
    }
}
