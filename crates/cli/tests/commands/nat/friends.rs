//! Four friends who have run `outvote gather` in a test internet, while Dee keeps sending messages.

use super::internet::Internet;
use crate::common::running::PATIENCE;
use crate::common::until;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::time::Instant;

pub(super) const NAMES: [&str; 4] = ["ada", "ben", "cy", "dee"];
const WRITER: &str = "dee";
/// Sends numbered messages, and records those that the cluster has acknowledged.
const WRITE: &str = "touch acknowledged; (n=0; until [ -e stop ]; do n=$((n+1)); \
    outvote chat send lobby \"message $n\" && echo \"message $n\" >> acknowledged; sleep 0.3; done) \
    >writer.log 2>&1 & writer=$!";

pub(super) struct Friends {
    pub(super) internet: Internet,
    ids: BTreeMap<&'static str, u64>,
}

/// Waits for a condition, and prints how long that took. Tests assert no durations.
#[allow(clippy::print_stdout, reason = "`cargo xtask nat` shows these durations")]
pub(super) fn timed<T>(condition: &str, look: impl FnMut() -> Option<T>) -> T {
    let (start, test) = (Instant::now(), std::thread::current());
    let found = until(condition, PATIENCE, look);
    println!("{}: {condition} after {:.1} s", test.name().unwrap_or_default(), start.elapsed().as_secs_f64());
    found
}

impl Friends {
    /// Gathers the four hosts with these relays, or without any.
    pub(super) fn gather(internet: Internet, relays: &[String]) -> Self {
        let options = match relays {
            [] => "--relays none".into(),
            _ => format!("--relays {} --relay-ca '{}'", relays.join(","), internet.roots().display()),
        };
        Self::gather_with(internet, [&options; 4].map(String::as_str))
    }

    /// Gathers the four hosts, each with its own options.
    pub(super) fn gather_with(internet: Internet, options: [&str; 4]) -> Self {
        let mut friends = Self { internet, ids: BTreeMap::new() };
        let commands: Vec<String> =
            NAMES.iter().zip(options).map(|(name, more)| format!("gather --name {name} {more}")).collect();
        let mut codes = Vec::new();
        for (name, command) in NAMES.iter().zip(&commands) {
            let printed = friends.json(name, &format!("{command} --print-code")).unwrap();
            codes.push(printed["code"].as_str().unwrap().to_owned());
        }
        let (expect, mut token) = (format!("--expect {} --output json", codes.join(",")), String::new());
        for (name, command) in NAMES.iter().zip(&commands) {
            friends.start(name, &format!("{command} {expect} {token}"));
            if token.is_empty() {
                let invited = timed("the founder has a token", || friends.event(name, "invited"));
                token = invited["token"].as_str().unwrap().into();
            }
        }
        friends.ids = timed("all four have joined", || {
            NAMES.iter().map(|name| Some((*name, friends.event(name, "joined")?["id"].as_u64()?))).collect()
        });
        friends.internet.run(WRITER, &format!("outvote chat register {WRITER}\n{WRITE}"));
        friends.until_messages_commit();
        friends
    }

    /// Starts a replica with these arguments. The shell variable `replica` holds its process ID.
    pub(super) fn start(&mut self, name: &str, arguments: &str) {
        self.internet.run(name, &format!("outvote {arguments} >>.background-output 2>&1 & replica=$!"));
    }

    pub(super) fn kill(&mut self, name: &str) {
        self.internet.run(name, "kill -KILL $replica; wait $replica; true");
    }

    fn event(&mut self, name: &str, kind: &str) -> Option<Value> {
        self.internet.run(name, "kill -0 $replica");
        let output = self.internet.host(name).background_output();
        output
            .lines()
            .filter_map(|line| serde_json::from_str(line).ok())
            .find(|it: &Value| it["event"] == kind)
    }

    /// Runs a command, and returns its JSON output, or nothing if it printed none.
    pub(super) fn json(&mut self, name: &str, arguments: &str) -> Option<Value> {
        let output = self.internet.run(name, &format!("outvote {arguments} --output json 2>errors; true"));
        serde_json::from_str(&output).ok()
    }

    /// Waits until each pair's path starts with `kind`, as its first replica reports it.
    pub(super) fn until_paths(&mut self, kind: &str, pairs: &[(&str, &str)]) {
        timed(&format!("{pairs:?} are {kind}"), || {
            let mut reports = BTreeMap::new();
            let mut has_path = |(from, to): &(&str, &str)| {
                let report = reports.entry(from.to_string()).or_insert_with(|| self.json(from, "status"));
                let paths = report.as_ref()?["paths"].as_array()?;
                let path = paths.iter().find(|path| path["id"] == self.ids[to])?;
                Some(path["path"].as_str()?.starts_with(kind))
            };
            pairs.iter().all(|pair| has_path(pair) == Some(true)).then_some(())
        });
    }

    /// Waits until the cluster acknowledges a message that is sent from now on.
    pub(super) fn until_messages_commit(&mut self) {
        let before = self.acknowledged().len();
        timed("messages commit", || (self.acknowledged().len() >= before + 2).then_some(()));
    }

    /// Waits until a replica has executed a block that no replica has executed so far.
    pub(super) fn until_caught_up(&mut self, name: &str) {
        let id = usize::try_from(self.ids[name]).unwrap();
        let target = timed("the others answer", || self.json(WRITER, "status").as_ref().and_then(highest));
        timed(&format!("{name} is back"), || {
            (self.json(name, "status")?["replicas"][id]["executed"].as_u64()? > target).then_some(())
        });
    }

    fn acknowledged(&mut self) -> Vec<String> {
        let file = self.internet.host(WRITER).directory.join("acknowledged");
        fs::read_to_string(file).unwrap().lines().map(String::from).collect()
    }

    /// Stops the load, and checks that all replicas agree and have lost no acknowledged message.
    pub(super) fn finish(mut self) {
        self.internet.run(WRITER, "touch stop; wait $writer");
        timed("all four have the same state", || {
            let status = self.json(WRITER, "status")?;
            let replicas = status["replicas"].as_array()?;
            let equals_first = |replica: &Value| {
                let fields = ["executed", "state_digest", "state_digest_at"];
                replica["reachable"] == true
                    && fields.iter().all(|field| replica[field] == replicas[0][field])
            };
            (status["mode"] == "byzantine" && replicas.iter().all(equals_first)).then_some(())
        });
        let history = self.json(WRITER, "chat history lobby --limit 100000").unwrap();
        let texts = || history["messages"].as_array().unwrap().iter().map(|message| &message["text"]);
        for text in self.acknowledged() {
            assert_eq!(texts().filter(|stored| **stored == text).count(), 1, "{text}");
        }
        self.internet.assert_nothing_tried_to_leave();
    }
}

fn highest(status: &Value) -> Option<u64> {
    status["replicas"].as_array()?.iter().filter_map(|replica| replica["executed"].as_u64()).max()
}
