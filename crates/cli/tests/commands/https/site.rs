//! A small cluster whose first replica serves HTTPS.

use super::client::{TlsStream, connect};
use crate::PROGRAM;
use outvote_testkit::{Ended, PATIENCE, Running, Stage, free_ports, until};
use serde_json::Value;

pub(super) const HOME: &str = "net/replica-0";

pub(super) struct Site {
    pub(super) stage: Stage,
    /// The first replica's plain HTTP port.
    pub(super) http: u16,
    /// A free port for HTTPS.
    pub(super) https: u16,
}

impl Site {
    /// Creates the directories of a crash-tolerant cluster with one or three replicas.
    pub(super) fn new(replicas: u8) -> Self {
        let stage = Stage::new(PROGRAM);
        let http = free_ports();
        let command =
            format!("testnet -o net -n {replicas} --mode federated --app chat --starting-port {http}");
        let done = stage.run(&command.split(' ').collect::<Vec<_>>());
        assert_eq!(done.code, 0, "{done:?}");
        Self { stage, http, https: http + 3 }
    }

    /// Returns the options that serve `host` on this site's loopback port.
    pub(super) fn serving(&self, host: &str) -> String {
        format!("--https {host} --https-listen 127.0.0.1:{}", self.https)
    }

    /// Starts the first replica, and waits until it serves.
    pub(super) fn start(&self, options: &str) -> Running {
        let replica = Running::of(self.stage.command(&arguments(options)), &self.stage, HOME);
        replica.says(&["replica 0 serves"]);
        replica
    }

    /// Runs `start` with options that it must refuse.
    pub(super) fn refusal(&self, options: &str) -> Ended {
        self.stage.run(&arguments(options))
    }

    /// Waits until the replica presents a valid certificate for `host`.
    pub(super) fn connect(&self, host: &str, root: &str) -> TlsStream {
        until("the replica has a valid certificate", PATIENCE, || connect(self.https, host, root).ok())
    }

    /// Returns the finding of `doctor` about a subject.
    pub(super) fn finding(&self, subject: &str) -> Value {
        let done = self.stage.run(&["doctor", "--home", HOME, "--output", "json"]);
        let report: Value = serde_json::from_str(&done.out).unwrap();
        let mut findings = report["findings"].as_array().unwrap().iter();
        let finding = findings.find(|finding| finding["about"] == format!("replica-0: {subject}"));
        finding.unwrap_or_else(|| panic!("no finding about {subject}: {report}")).clone()
    }

    pub(super) fn config(&self) -> String {
        std::fs::read_to_string(self.stage.path(HOME).join("config/config.toml")).unwrap()
    }
}

fn arguments(options: &str) -> Vec<&str> {
    ["start", "--with-parent", "--home", HOME].into_iter().chain(options.split_whitespace()).collect()
}

/// Asserts that a text contains all of these fragments.
pub(super) fn assert_mentions(text: &impl ToString, fragments: &[&str]) {
    let text = text.to_string();
    assert!(fragments.iter().all(|fragment| text.contains(fragment)), "{fragments:?} in {text}");
}
