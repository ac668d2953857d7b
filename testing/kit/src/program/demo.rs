//! Runs the demo, which is a supervisor and one process per replica.

use super::shared::SharedCluster;
use super::{Ended, NOTHING_WAITS, PATIENCE, Stage, show_end, until_is};
use crate::{free_ports, signal, until};
use serde_json::Value;
use std::fs;
use std::path::PathBuf;
use std::process::{Child, Command};

/// A running demo in its own directory. It has four replicas by default.
pub struct Demo {
    /// The directory that holds `demo`.
    pub stage: Stage,
    /// The first replica's HTTP port.
    pub port: u16,
    replicas: Replicas,
}

enum Replicas {
    /// The test has its own supervisor, which was started with these extra arguments.
    Own { supervisor: Child, more: Vec<String> },
    /// The test is one of several on this cluster, and has this number among them.
    Shared { cluster: &'static SharedCluster, test: usize },
}

impl Demo {
    /// Starts a demo on free ports with extra arguments, and waits until all replicas respond.
    pub fn start(program: &str, more: &[&str]) -> Self {
        Self::start_in(Stage::new(program), more)
    }

    /// Like [`Demo::start`], with the existing contents of the stage's directory `demo`.
    pub fn start_in(stage: Stage, more: &[&str]) -> Self {
        let port = free_ports();
        let more: Vec<String> = more.iter().map(ToString::to_string).collect();
        let supervisor = spawn(&stage, port, &more);
        let demo = Self { stage, port, replicas: Replicas::Own { supervisor, more } };
        demo.all_are_there();
        demo
    }

    /// Uses the four replicas that all tests of this test program share. The directory `demo` is
    /// then a client directory, which belongs to this test alone.
    ///
    /// The test must name its users and public rooms with [`Demo::own_name`]. It must not write in
    /// the lobby, disturb a replica, or expect the cluster to be otherwise empty or idle.
    pub fn shared(program: &str) -> Self {
        let cluster = SharedCluster::get(program);
        let replicas = Replicas::Shared { cluster, test: cluster.next_test() };
        Self { stage: cluster.client_stage(), port: cluster.port, replicas }
    }

    /// Returns a name for a user or a room that no other test uses. On the shared cluster, `ada`
    /// becomes a name like `ada007`, whose length does not depend on the order of the tests. The
    /// name is leaked, so that it is as easy to use as a literal.
    pub fn own_name(&self, name: &'static str) -> &'static str {
        match self.replicas {
            Replicas::Own { .. } => name,
            Replicas::Shared { test, .. } => format!("{name}{test:03}").leak(),
        }
    }

    /// Applies [`Demo::own_name`] to several names.
    pub fn own_names<const N: usize>(&self, names: [&'static str; N]) -> [&'static str; N] {
        names.map(|name| self.own_name(name))
    }

    /// Returns a replica's directory.
    pub fn replica_dir(&self, id: usize) -> PathBuf {
        let home = match self.replicas {
            Replicas::Own { .. } => self.stage.path("demo"),
            Replicas::Shared { cluster, .. } => cluster.home(),
        };
        home.join(format!("replica-{id}"))
    }

    /// Sends Ctrl-C, and returns the exit code.
    pub fn stop(&mut self) -> Option<i32> {
        let Replicas::Own { supervisor, .. } = &mut self.replicas else { needs_own_demo() };
        signal(supervisor.id(), "INT");
        until("the demo stops", PATIENCE, || supervisor.try_wait().unwrap()).code()
    }

    /// Starts it again after [`Demo::stop`].
    pub fn start_again(&mut self) {
        let Replicas::Own { supervisor, more } = &mut self.replicas else { needs_own_demo() };
        *supervisor = spawn(&self.stage, self.port, more);
        self.all_are_there();
    }

    /// Like [`Stage::command`], in the demo's directory.
    pub fn command(&self, arguments: &[&str]) -> Command {
        self.stage.command(&[arguments, &["--home", "demo"]].concat())
    }

    /// Like [`Stage::run`], in the demo's directory.
    pub fn run(&self, arguments: &[&str]) -> Ended {
        self.stage.run(&[arguments, &["--home", "demo"]].concat())
    }

    /// Like [`Stage::done`], in the demo's directory.
    #[track_caller]
    pub fn done(&self, arguments: &[&str]) -> Ended {
        self.stage.done(&[arguments, &["--home", "demo"]].concat())
    }

    /// Registers these chat users, in order.
    pub fn register(&self, names: &[&str]) {
        for name in names {
            self.done(&["chat", "register", name]);
        }
    }

    /// Sends the queued messages, if there are any, and checks that the outbox is then empty.
    #[track_caller]
    pub fn all_is_sent(&self) {
        let sent = self.run(&["chat", "send"]);
        assert!([0, NOTHING_WAITS].contains(&sent.code), "{sent:?}");
        let left = self.run(&["chat", "send"]);
        assert_eq!(left.code, NOTHING_WAITS, "{left:?}");
    }

    /// Like [`Stage::json`], in the demo's directory.
    #[track_caller]
    pub fn json(&self, arguments: &[&str]) -> Value {
        self.stage.json(&[arguments, &["--home", "demo"]].concat())
    }

    /// The replicas' entries of `outvote status`.
    pub fn replicas(&self) -> Option<Vec<Value>> {
        let done = self.run(&["status", "--output", "json"]);
        let status: Value = serde_json::from_str(&done.out).ok()?;
        status["replicas"].as_array().cloned()
    }

    /// Waits until every replica's process runs and answers.
    pub fn all_are_there(&self) -> Vec<Value> {
        until("all replicas answer", PATIENCE, || {
            self.replicas().filter(|all| !all.is_empty() && all.iter().all(|one| one["reachable"] == true))
        })
    }

    /// Returns the leader's status entry, if there is a leader.
    pub fn leader(&self) -> Option<Value> {
        self.replicas()?.into_iter().find(|one| one["leader"] == true && one["reachable"] == true)
    }

    /// Waits until there is a leader, and returns its status entry.
    pub fn some_leader(&self) -> Value {
        until("somebody leads", PATIENCE, || self.leader())
    }

    /// Returns the stored evidence of lies.
    pub fn evidence(&self) -> Vec<Value> {
        let done = self.run(&["evidence", "list", "--output", "json"]);
        let found: Value = serde_json::from_str(&done.out).unwrap_or_default();
        found["evidence"].as_array().cloned().unwrap_or_default()
    }

    /// Checks that evidence against this replica verifies offline. Each replica may hold different
    /// evidence, and may be slow to show it.
    pub fn proof_holds_against(&self, accused: &Value) {
        let shown: Value = until("a proof is shown", PATIENCE, || {
            let proof = self.evidence().into_iter().find(|entry| entry["accused"] == *accused)?;
            let shown = self.run(&["evidence", "show", proof["id"].as_str()?, "--output", "json"]);
            serde_json::from_str(&shown.out).ok()
        });
        fs::write(self.stage.path("proof.json"), shown.to_string()).unwrap();
        let offline = ["evidence", "verify", "proof.json", "--committee", "demo/committee.toml"];
        let verdict = self.stage.json(&offline);
        assert_eq!((&verdict["valid"], &verdict["accused"]), (&Value::Bool(true), accused));
        // The output for people is a valid proof too.
        let words = self.done(&["evidence", "show", shown["id"].as_str().unwrap()]).out;
        fs::write(self.stage.path("proof.json"), words).unwrap();
        assert_eq!(self.stage.json(&offline), verdict);
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        if let Replicas::Own { supervisor, .. } = &mut self.replicas {
            // The replicas exit when their parent does.
            let _ = supervisor.kill();
            let _ = supervisor.wait();
            if std::thread::panicking() {
                show_end("demo.log", &self.stage.path("demo.log"));
            }
        }
        if std::thread::panicking() {
            for id in 0..4 {
                show_end(&format!("demo/replica-{id}/log.txt"), &self.replica_dir(id).join("log.txt"));
            }
        }
    }
}

#[track_caller]
fn needs_own_demo() -> ! {
    panic!("other tests use the shared cluster, so start this test's demo with `Demo::start`")
}

fn spawn(stage: &Stage, port: u16, more: &[String]) -> Child {
    let log = fs::File::options().create(true).append(true).open(stage.path("demo.log")).unwrap();
    let mut command = stage.command(&["demo", "--home", "demo", "--port", &port.to_string()]);
    command.args(more).stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap()
}

/// Kills the process of an entry of `outvote status`.
pub fn kill(replica: &Value) {
    signal(u32::try_from(replica["pid"].as_u64().unwrap()).unwrap(), "KILL");
}

/// Returns the texts of a room's messages.
pub fn history(demo: &Demo, room: &str) -> Vec<String> {
    let found = demo.json(&["chat", "history", room]);
    let messages = found["messages"].as_array().unwrap();
    messages.iter().map(|message| message["text"].as_str().unwrap().to_string()).collect()
}

/// Waits until this is the text of the lobby's last message.
pub fn is_last(demo: &Demo, text: &str) {
    until_is(&text, || {
        demo.json(&["chat", "history", "lobby", "--limit", "1"])["messages"][0]["text"].clone()
    });
}
