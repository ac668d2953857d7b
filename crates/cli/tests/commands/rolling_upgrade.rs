//! Upgrades a cluster of a released program one replica at a time, while a released client and a
//! current client keep writing.

use crate::PROGRAM;
use crate::door::get;
use outvote::protocol::Operation;
use outvote::{Client, CommitteeFile, KeyPair, Receipt};
use outvote_chat::NEWEST_RULES;
use outvote_testkit::{PATIENCE, Running, Stage, all_reach_each_other, until, until_is};
use outvote_types::Blob;
use serde_json::Value;
use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

/// The number of messages that each writer must add in every phase of the upgrade.
const MESSAGES_PER_PHASE: usize = 15;

/// A user who writes numbered messages into a room of their own.
struct Writer {
    stage: Stage,
    name: &'static str,
    confirmed: AtomicUsize,
}

impl Writer {
    fn register(stage: Stage, name: &'static str, committee: &[u8], room_options: &[&str]) -> Self {
        fs::create_dir(stage.path("home")).unwrap();
        fs::write(stage.path("home/committee.toml"), committee).unwrap();
        let writer = Self { stage, name, confirmed: AtomicUsize::new(0) };
        writer.chat(&["register", name]);
        writer.chat(&[&["create", name], room_options].concat());
        writer
    }

    fn chat(&self, arguments: &[&str]) -> Value {
        self.stage.json(&[&["chat"], arguments, &["--home", "home"]].concat())
    }

    fn confirmed(&self) -> usize {
        self.confirmed.load(Ordering::SeqCst)
    }

    fn write_until(&self, stop: &AtomicBool) {
        while !stop.load(Ordering::SeqCst) {
            self.chat(&["send", self.name, &self.confirmed().to_string()]);
            self.confirmed.fetch_add(1, Ordering::SeqCst);
        }
    }

    fn history(&self, room: &str) -> Vec<String> {
        let found = self.chat(&["history", room, "--limit", "1000000"]);
        let messages = found["messages"].as_array().unwrap().iter();
        messages.map(|message| message["text"].as_str().unwrap().to_string()).collect()
    }

    fn expected_history(&self) -> Vec<String> {
        (0..self.confirmed()).map(|number| number.to_string()).collect()
    }
}

/// A current client whose requests are large enough for the nested form (M17).
struct Batcher {
    client: Client,
    runtime: tokio::runtime::Runtime,
}

impl Batcher {
    fn connect(committee: &[u8]) -> Self {
        let file = CommitteeFile::parse(str::from_utf8(committee).unwrap()).unwrap();
        let builder = Client::builder(file).identity(Arc::new(KeyPair::generate().unwrap()));
        let runtime = tokio::runtime::Runtime::new().unwrap();
        Self { client: runtime.block_on(builder.connect()).unwrap(), runtime }
    }

    /// Submits 20 operations, which the chat rejects, and returns the verified receipt of the last.
    fn receipt(&self) -> Receipt {
        let payload = b"no chat operation".to_vec();
        let operation =
            Operation { author: None, query: false, payload: Blob::new(payload.clone()).unwrap() };
        let receipt = self.runtime.block_on(async {
            let finished = self.client.start(vec![operation; 20]).finished().await.unwrap();
            self.client.receipt_with_payloads(finished.ticket, 19, vec![payload]).await.unwrap()
        });
        assert_eq!(receipt.verify(&self.client.committee().committee).unwrap().index, 19);
        receipt
    }
}

/// Stops the writers when it is dropped, so that a failed check ends the test.
struct StopOnDrop<'a>(&'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::SeqCst);
    }
}

fn all_write_more(writers: &[Writer], phase: &str) {
    for writer in writers {
        let goal = writer.confirmed() + MESSAGES_PER_PHASE;
        let what = format!("{} writes {phase}", writer.name);
        until(&what, PATIENCE, || (writer.confirmed() >= goal).then_some(()));
    }
}

/// M13: returns true if any replica reports version 2 of the engine's rules.
fn has_switched(operator: &Stage) -> bool {
    let status = operator.json(&["status", "--home", "net"]);
    status["replicas"].as_array().unwrap().iter().any(|replica| replica["engine_rules"] == 2)
}

#[test]
#[ignore = "run `cargo xtask upgrade`"]
fn a_released_cluster_is_upgraded_under_load_and_loses_nothing() {
    let program = std::env::var_os("OUTVOTE_RELEASED_PROGRAM").expect("`cargo xtask upgrade` sets it");
    let released = || Stage { program: program.clone().into(), ..Stage::new(PROGRAM) };
    let mut operator = released();
    let port = operator.testnet("net");
    let homes = [0, 1, 2, 3].map(|id| format!("net/replica-{id}"));
    let mut replicas: Vec<Running> = homes.iter().map(|home| Running::start(&operator, home)).collect();
    all_reach_each_other(&operator, "net");

    // A release that reports the engine's rules switches to version 2 before the upgrade.
    let knows_version_2 = operator.json(&["status", "--home", "net"])["replicas"][0]["engine_rules"].is_u64();
    let first_format = if knows_version_2 { "outvote-receipt/3" } else { "outvote-receipt/1" };
    let committee = fs::read(operator.path("net/committee.toml")).unwrap();
    let writers = [
        Writer::register(released(), "ada", &committee, &["--invite-only"]),
        Writer::register(Stage::new(PROGRAM), "bob", &committee, &[]),
    ];
    let batcher = Batcher::connect(&committee);
    let check_format = || {
        if knows_version_2 {
            // M17: a request is flat if it is resent, or if a replica has not reported its support.
            until_is(&first_format, || batcher.receipt().format);
        } else {
            assert_eq!(batcher.receipt().format, first_format);
        }
    };
    check_format();
    operator.program = Stage::new(PROGRAM).program;
    let stop = AtomicBool::new(false);
    std::thread::scope(|threads| {
        let _stop = StopOnDrop(&stop);
        for writer in &writers {
            threads.spawn(|| writer.write_until(&stop));
        }
        for home in &homes {
            all_write_more(&writers, &format!("before {home} stops"));
            assert_eq!(has_switched(&operator), knows_version_2, "{home} still runs the released program");
            check_format();
            // The quorum now needs every other replica, whichever version it runs.
            replicas.remove(0).stop();
            all_write_more(&writers, &format!("without {home}"));
            check_format();
            let upgraded = Running::start(&operator, home);
            upgraded.says(&["serves"]);
            replicas.push(upgraded);
        }
        until_is(&format!("{{\"version\":{NEWEST_RULES}}}"), || get(port, "/api/v1/rules").1);
        until("the engine switches", PATIENCE, || has_switched(&operator).then_some(()));
        until_is(&"outvote-receipt/3".to_string(), || batcher.receipt().format);
        all_write_more(&writers, "under the newest rules");
    });

    let [ada, bob] = &writers;
    all_reach_each_other(&operator, "net");
    assert_eq!(ada.history("ada"), ada.expected_history());
    assert_eq!(ada.history("bob"), bob.expected_history());
    assert_eq!(operator.json(&["status", "--home", "net"])["evidence"], Value::Array(Vec::new()));

    // M12: the released client gets and verifies the receipt of a block of version 2.
    ada.chat(&["send", "ada", "proven", "--receipt", "proof.json"]);
    ada.stage.json(&["receipt", "verify", "proof.json", "--committee", "home/committee.toml"]);

    // The released client still reads a room that holds a message of a newer kind.
    fs::write(bob.stage.path("large.bin"), vec![7; 2 << 20]).unwrap();
    bob.chat(&["send", "bob", "--file", "large.bin"]);
    bob.chat(&["send", "bob", "after the file"]);
    until_is(&Some("after the file".to_string()), || ada.history("bob").pop());
}
