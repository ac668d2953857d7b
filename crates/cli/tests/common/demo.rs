//! Test fixture: runs the demo, which is a supervisor and one process per replica.

use super::{Ended, NOTHING_WAITS, Stage, free_ports, until, until_is};
use serde_json::Value;
use std::fs;
use std::path::Path;
use std::process::{Child, Command};
use std::time::Duration;

/// How long the cluster may take for any one thing, on a busy machine.
pub(crate) const PATIENCE: Duration = Duration::from_secs(180);
/// Lines of each log that a failure shows.
const LINES_SHOWN: usize = 40;

/// A running demo in a folder of its own: four replicas unless told otherwise.
pub(crate) struct Demo {
    pub(crate) stage: Stage,
    pub(crate) port: u16,
    more: Vec<String>,
    child: Child,
}

impl Demo {
    /// Starts one on free ports, with these arguments besides, and waits until all replicas answer.
    pub(crate) fn start(more: &[&str]) -> Self {
        Self::start_in(Stage::new(), more)
    }

    /// The same with what this stage's folder `demo` holds.
    pub(crate) fn start_in(stage: Stage, more: &[&str]) -> Self {
        let port = free_ports();
        let more: Vec<String> = more.iter().map(ToString::to_string).collect();
        let child = spawn(&stage, port, &more);
        let demo = Self { stage, port, more, child };
        demo.all_are_there();
        demo
    }

    /// Ctrl-C, and the exit code.
    pub(crate) fn stop(&mut self) -> Option<i32> {
        signal(self.child.id(), "INT");
        until("the demo stops", PATIENCE, || self.child.try_wait().unwrap()).code()
    }

    /// Starts it again after [`Demo::stop`].
    pub(crate) fn start_again(&mut self) {
        self.child = spawn(&self.stage, self.port, &self.more);
        self.all_are_there();
    }

    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        self.stage.command(&[arguments, &["--home", "demo"]].concat())
    }

    pub(crate) fn run(&self, arguments: &[&str]) -> Ended {
        self.stage.run(&[arguments, &["--home", "demo"]].concat())
    }

    /// As [`Stage::run_once`].
    pub(crate) fn run_once(&self, arguments: &[&str]) -> Ended {
        self.stage.run_once(&[arguments, &["--home", "demo"]].concat())
    }

    /// Runs a command and expects success.
    pub(crate) fn done(&self, arguments: &[&str]) -> Ended {
        let done = self.run(arguments);
        assert_eq!(done.code, 0, "{arguments:?}: {done:?}");
        done
    }

    /// Like [`Stage::done_when_ready`], in the demo's directory.
    pub(crate) fn done_when_ready(&self, arguments: &[&str]) -> Ended {
        self.stage.done_when_ready(&[arguments, &["--home", "demo"]].concat())
    }

    /// Sends what waits, until nothing does.
    pub(crate) fn all_is_sent(&self) {
        until("nothing waits", PATIENCE, || {
            (self.run_once(&["chat", "send"]).code == NOTHING_WAITS).then_some(())
        });
    }

    /// Runs and expects success; the JSON it printed.
    pub(crate) fn json(&self, arguments: &[&str]) -> Value {
        self.stage.json(&[arguments, &["--home", "demo"]].concat())
    }

    /// The replicas' entries of `outvote status`.
    pub(crate) fn replicas(&self) -> Option<Vec<Value>> {
        let done = self.run(&["status", "--output", "json"]);
        let status: Value = serde_json::from_str(&done.out).ok()?;
        status["replicas"].as_array().cloned()
    }

    /// Waits until every replica's process runs and answers.
    pub(crate) fn all_are_there(&self) -> Vec<Value> {
        until("all replicas answer", PATIENCE, || {
            self.replicas().filter(|all| !all.is_empty() && all.iter().all(|one| one["reachable"] == true))
        })
    }

    /// Who leads, if somebody does.
    pub(crate) fn leader(&self) -> Option<Value> {
        self.replicas()?.into_iter().find(|one| one["leader"] == true && one["reachable"] == true)
    }

    /// Waits until somebody leads.
    pub(crate) fn some_leader(&self) -> Value {
        until("somebody leads", PATIENCE, || self.leader())
    }

    /// The proofs of lies that are on file.
    pub(crate) fn evidence(&self) -> Vec<Value> {
        let done = self.run(&["evidence", "list", "--output", "json"]);
        let found: Value = serde_json::from_str(&done.out).unwrap_or_default();
        found["evidence"].as_array().cloned().unwrap_or_default()
    }

    /// A proof against this replica holds with no network. Each replica may hold one of its own,
    /// and may be late to show it.
    pub(crate) fn proof_holds_against(&self, accused: &Value) {
        let shown: Value = until("a proof is shown", PATIENCE, || {
            let proof = self.evidence().into_iter().find(|entry| entry["accused"] == *accused)?;
            let shown = self.run(&["evidence", "show", proof["id"].as_str()?, "--output", "json"]);
            serde_json::from_str(&shown.out).ok()
        });
        fs::write(self.stage.path("proof.json"), shown.to_string()).unwrap();
        let offline = ["evidence", "verify", "proof.json", "--committee", "demo/committee.toml"];
        let verdict = self.stage.json(&offline);
        assert_eq!((&verdict["valid"], &verdict["accused"]), (&Value::Bool(true), accused));
        // Whoever keeps what is shown to people has a proof as well.
        let words = until("the proof's holder responds", PATIENCE, || {
            let shown = self.run(&["evidence", "show", shown["id"].as_str().unwrap()]);
            (shown.code == 0).then_some(shown.out)
        });
        fs::write(self.stage.path("proof.json"), words).unwrap();
        assert_eq!(self.stage.json(&offline), verdict);
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        // The replicas watch their parent, so that its death is theirs.
        let _ = self.child.kill();
        let _ = self.child.wait();
        if std::thread::panicking() {
            show_end("demo.log", &self.stage.path("demo.log"));
            for id in 0..4 {
                let name = format!("demo/replica-{id}/log.txt");
                show_end(&name, &self.stage.path(&name));
            }
        }
    }
}

fn spawn(stage: &Stage, port: u16, more: &[String]) -> Child {
    let log = fs::File::options().create(true).append(true).open(stage.path("demo.log")).unwrap();
    let mut command = stage.command(&["demo", "--home", "demo", "--port", &port.to_string()]);
    command.args(more).stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap()
}

/// Prints the last lines of a file, for whoever wonders about a failure.
#[allow(clippy::print_stderr, reason = "a failed test says what it saw")]
pub(crate) fn show_end(name: &str, path: &Path) {
    let text = fs::read(path).unwrap_or_default();
    let text = String::from_utf8_lossy(&text);
    let lines: Vec<&str> = text.lines().collect();
    eprintln!("--- the end of {name}\n{}", lines[lines.len().saturating_sub(LINES_SHOWN)..].join("\n"));
}

/// Sends a signal to a process.
pub(crate) fn signal(pid: u32, name: &str) {
    // To `kill` that is everybody here. A report has it for a replica that did not answer in time.
    assert_ne!(pid, 0, "nobody's process");
    assert!(Command::new("kill").args([&format!("-{name}"), &pid.to_string()]).status().unwrap().success());
}

/// Kills the process of an entry of `outvote status`.
pub(crate) fn kill(replica: &Value) {
    signal(u32::try_from(replica["pid"].as_u64().unwrap()).unwrap(), "KILL");
}

/// What was said in a room.
pub(crate) fn history(demo: &Demo, room: &str) -> Vec<String> {
    let found = demo.json(&["chat", "history", room]);
    let messages = found["messages"].as_array().unwrap();
    messages.iter().map(|message| message["text"].as_str().unwrap().to_string()).collect()
}

/// Waits until this is what was said last in the lobby.
pub(crate) fn is_last(demo: &Demo, text: &str) {
    until_is(&text, || {
        demo.json(&["chat", "history", "lobby", "--limit", "1"])["messages"][0]["text"].clone()
    });
}
