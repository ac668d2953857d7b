//! Four friends who have run `outvote gather` in a test internet, while messages keep arriving.

use super::internet::Internet;
use super::load::{ACKNOWLEDGED, STOP, now_us};
use super::roles::Role;
use outvote_testkit::{PATIENCE, until};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::time::Instant;

pub(super) const NAMES: [&str; 4] = ["ada", "ben", "cy", "dee"];
pub(super) const FOUNDER: &str = "ada";
pub(super) const WRITER: &str = "dee";
/// The messages that `chat send` has sent and the cluster has acknowledged, one per line.
const ACKNOWLEDGED_COMMANDS: &str = "acknowledged-commands";

pub(super) struct Friends {
    pub(super) internet: Internet,
    ids: BTreeMap<&'static str, u64>,
}

/// Prints a measurement. Tests assert no durations.
#[allow(clippy::print_stdout, reason = "`cargo xtask nat` shows the measurements")]
pub(super) fn show(measurement: &str) {
    println!("    {measurement}");
}

/// Waits for a condition, and prints how long that took.
pub(super) fn timed<T>(condition: &str, look: impl FnMut() -> Option<T>) -> T {
    timed_since(Instant::now(), condition, look)
}

fn timed_since<T>(start: Instant, condition: &str, look: impl FnMut() -> Option<T>) -> T {
    let found = until(condition, PATIENCE, look);
    show(&format!("{condition} after {:.1} s", start.elapsed().as_secs_f64()));
    found
}

impl Friends {
    /// Gathers the four hosts with these relays, or without any, and starts the load.
    pub(super) fn gather(internet: Internet, relays: &[String]) -> Self {
        let options = internet.relay_options(relays);
        Self::gather_with(internet, [&options; 4].map(String::as_str))
    }

    /// Gathers the four hosts, each with its own options, and starts the load. It consists of a
    /// long-lived client, and of one `chat send` command after another, each of which dials again.
    pub(super) fn gather_with(internet: Internet, options: [&str; 4]) -> Self {
        let mut friends = Self::gather_idle(internet, options);
        let script = format!(
            "outvote chat register {WRITER}\ntouch {ACKNOWLEDGED} {ACKNOWLEDGED_COMMANDS}\n\
             {} >load.log 2>&1 & load=$!\n\
             (n=0; until [ -e {STOP} ]; do n=$((n+1)); outvote chat send lobby \"message $n\" && \
             echo \"message $n\" >> {ACKNOWLEDGED_COMMANDS}; sleep 0.3; done) >writer.log 2>&1 & writer=$!",
            Role::SteadyLoad.command()
        );
        friends.internet.run(WRITER, &script);
        friends.until_messages_commit();
        friends
    }

    /// Gathers the four hosts, each with its own options.
    pub(super) fn gather_idle(internet: Internet, options: [&str; 4]) -> Self {
        let mut friends = Self { internet, ids: BTreeMap::new() };
        let commands =
            NAMES.iter().zip(options).map(|(name, more)| (*name, format!("gather --name {name} {more}")));
        let commands: Vec<_> = commands.collect();
        let codes: Vec<_> = commands.iter().map(|(name, command)| friends.code(name, command)).collect();
        friends.meet(&commands, &codes);
        friends
    }

    /// Returns a machine's code. `gather` is the command that creates its keys if it has none.
    pub(super) fn code(&mut self, name: &str, gather: &str) -> String {
        self.json(name, &format!("{gather} --print-code")).unwrap()["code"].as_str().unwrap().into()
    }

    /// Runs the first host's command, and then the others' with its token, until all are members.
    pub(super) fn meet(&mut self, commands: &[(&'static str, String)], codes: &[String]) {
        let expect = format!("--expect {} --output json", codes.join(","));
        let mut token = String::new();
        for (name, command) in commands {
            self.internet.run(name, ": >.background-output");
            self.start(name, &format!("{command} {expect} {token}"));
            if token.is_empty() {
                let invited = timed("the founder has a token", || self.event(name, "invited"));
                token = invited["token"].as_str().unwrap().into();
            }
        }
        self.ids = timed("all four have joined", || {
            NAMES.iter().map(|name| Some((*name, self.event(name, "joined")?["id"].as_u64()?))).collect()
        });
    }

    /// Starts a replica with these arguments. The shell variable `replica` holds its process ID.
    pub(super) fn start(&mut self, name: &str, arguments: &str) {
        self.internet.run(name, &format!("outvote {arguments} >>.background-output 2>&1 & replica=$!"));
    }

    /// Starts the lying program in place of the founder's replica, which must not be running.
    pub(super) fn start_lying_founder(&mut self) {
        self.internet
            .run(FOUNDER, &format!("{} >>.background-output 2>&1 & replica=$!", Role::Liar.command()));
    }

    pub(super) fn kill(&mut self, name: &str) {
        self.internet.run(name, "kill -KILL $replica; wait $replica; true");
    }

    /// Freezes the leader until each of these followers has voted to replace it.
    pub(super) fn freeze_until_suspected(&mut self, leader: &str, followers: &[&str]) {
        const VOTE: &str = "voting to replace the leader";
        let before: Vec<_> = followers.iter().map(|name| (*name, self.count_logged(name, VOTE))).collect();
        self.internet.run(leader, "kill -STOP $replica");
        timed(&format!("{followers:?} suspect {leader}"), || {
            before.iter().all(|(name, count)| self.count_logged(name, VOTE) > *count).then_some(())
        });
        self.internet.run(leader, "kill -CONT $replica");
    }

    /// Returns how often a replica has logged this text.
    pub(super) fn count_logged(&mut self, name: &str, text: &str) -> usize {
        self.internet.host(name).background_output().matches(text).count()
    }

    pub(super) fn event(&mut self, name: &str, kind: &str) -> Option<Value> {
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

    /// Waits until the cluster acknowledges messages that both writers send from now on.
    pub(super) fn until_messages_commit(&mut self) {
        let start = Instant::now();
        let start_us = now_us();
        let before = self.lines(ACKNOWLEDGED_COMMANDS).len();
        timed("messages commit", || {
            self.internet.run(WRITER, "kill -0 $load || ! cat load.log");
            let sent_us: u128 = self.lines(ACKNOWLEDGED).last()?.split_once(' ')?.0.parse().ok()?;
            (sent_us > start_us).then_some(())
        });
        timed_since(start, "two more commands have succeeded", || {
            (self.lines(ACKNOWLEDGED_COMMANDS).len() >= before + 2).then_some(())
        });
    }

    /// Waits until the long-lived client has committed this many further messages.
    pub(super) fn until_load_commits(&mut self, count: usize) {
        let target = self.lines(ACKNOWLEDGED).len() + count;
        timed(&format!("{count} more messages commit"), || {
            (self.lines(ACKNOWLEDGED).len() >= target).then_some(())
        });
    }

    /// Sends a file of several chunks, waits until every replica has a copy, and downloads it.
    pub(super) fn send_and_fetch_a_file(&mut self) {
        self.internet.run(WRITER, "head -c 600000 /dev/urandom > sent.bin");
        let index = self.json(WRITER, "chat send lobby --file sent.bin").unwrap()["index"].take();
        for name in NAMES {
            let find_copy = "find ~/.local/share/outvote/data -name '*.blob'";
            timed(&format!("{name} has the file"), || {
                self.internet.run(name, find_copy).contains(".blob").then_some(())
            });
        }
        self.internet
            .run(WRITER, &format!("outvote chat fetch lobby {index} -o got.bin && cmp sent.bin got.bin"));
    }

    /// Waits until the others have evidence that a replica has lied.
    pub(super) fn until_caught_lying(&mut self, name: &str) {
        timed(&format!("{name} is caught lying"), || {
            let status = self.json(WRITER, "status")?;
            status["evidence"]
                .as_array()?
                .iter()
                .any(|proof| proof["accused"] == self.ids[name])
                .then_some(())
        });
    }

    /// Returns the highest view that a replica reports.
    pub(super) fn view(&mut self) -> u64 {
        timed("the replicas report their view", || highest(&self.json(WRITER, "status")?, "view"))
    }

    /// Waits until a replica has executed a block that no replica has executed so far.
    pub(super) fn until_caught_up(&mut self, name: &str) {
        let id = usize::try_from(self.ids[name]).unwrap();
        let target = timed("the others answer", || highest(&self.json(WRITER, "status")?, "executed"));
        timed(&format!("{name} is back"), || {
            (self.json(name, "status")?["replicas"][id]["executed"].as_u64()? > target).then_some(())
        });
    }

    fn lines(&mut self, file: &str) -> Vec<String> {
        let file = self.internet.host(WRITER).directory.join(file);
        fs::read_to_string(file).unwrap().lines().map(String::from).collect()
    }

    pub(super) fn until_states_are_equal(&mut self) {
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
    }

    /// Stops the load, and checks that all replicas agree and have lost no acknowledged message.
    pub(super) fn finish(&mut self) {
        self.internet.run(WRITER, &format!("touch {STOP}\nwait $writer\nwait $load || ! cat load.log"));
        self.until_states_are_equal();
        let history = self.json(WRITER, "chat history lobby --limit 100000").unwrap();
        let mut copies = BTreeMap::new();
        for message in history["messages"].as_array().unwrap() {
            *copies.entry(message["text"].as_str()).or_insert(0) += 1;
        }
        for text in [ACKNOWLEDGED, ACKNOWLEDGED_COMMANDS].map(|file| self.lines(file)).concat() {
            assert_eq!(copies.get(&Some(&text)), Some(&1), "{text}");
        }
        self.internet.assert_nothing_tried_to_leave();
    }
}

fn highest(status: &Value, field: &str) -> Option<u64> {
    status["replicas"].as_array()?.iter().filter_map(|replica| replica[field].as_u64()).max()
}
