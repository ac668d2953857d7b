//! A cluster in which every replica lies to the command-line client.
//!
//! A proxy stands in front of each replica of a demo. It holds that replica's link key and
//! consensus key, so the client cannot tell it from the replica. Requests pass unchanged. Responses
//! to queries go through the test's lie and are signed again.

#![allow(dead_code, reason = "each test file uses its part")]

use outvote::committee::ReplicaId;
use outvote::protocol::Operation;
use outvote::{Answer, Digest, KeyFile, KeyRole, NodeDir, read_committee};
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion};
use outvote_testkit::impostor::{Impostor, Original, Script};
use outvote_testkit::rounds::Rounds;
use outvote_testkit::{Demo, Ended, contains_bytes};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::net::TcpListener;
use std::process::Command;
use std::sync::{Arc, Mutex};
use tokio::runtime::Runtime;

/// The directory of the deceived clients. Its committee file has the addresses of the proxies.
pub(super) const DECEIVED: &str = "deceived";

type Lie = Arc<dyn Fn(&ChatQuestion, &mut ChatAnswer) + Send + Sync>;

/// The state that the four proxies share.
#[derive(Default)]
struct Shared {
    lie: Option<Lie>,
    /// The queries so far by digest, without their signatures.
    queries: BTreeMap<Digest, ChatQuestion>,
    operations: Vec<ChatOperation>,
    /// Every frame in both directions.
    traffic: Vec<Vec<u8>>,
    altered: usize,
}

/// Four lying proxies in front of a demo. They tell the truth until [`LyingReplicas::lie`].
pub(super) struct LyingReplicas<'a> {
    demo: &'a Demo,
    shared: Arc<Mutex<Shared>>,
    pub(super) rounds: Arc<Rounds>,
    _impostors: Vec<Impostor>,
    _runtime: Runtime,
}

impl<'a> LyingReplicas<'a> {
    pub(super) fn in_front_of(demo: &'a Demo) -> Self {
        let path = demo.stage.path("demo/committee.toml");
        let file = read_committee(&path).unwrap();
        let mut text = fs::read_to_string(&path).unwrap();
        let listeners: Vec<TcpListener> =
            file.addresses.iter().map(|_| TcpListener::bind("127.0.0.1:0").unwrap()).collect();
        let addresses: Vec<String> =
            listeners.iter().map(|listener| listener.local_addr().unwrap().to_string()).collect();
        for (real, proxy) in file.addresses.iter().zip(&addresses) {
            text = text.replace(&format!("\"{real}\""), &format!("\"{proxy}\""));
        }
        fs::create_dir_all(demo.stage.path(DECEIVED)).unwrap();
        fs::write(demo.stage.path(DECEIVED).join("committee.toml"), text).unwrap();
        let runtime = Runtime::new().unwrap();
        let shared = Arc::<Mutex<Shared>>::default();
        let rounds = Arc::<Rounds>::default();
        let start = |(id, listener): (u16, TcpListener)| {
            let _inside = runtime.enter();
            let home = NodeDir::new(demo.replica_dir(usize::from(id)));
            let original = Original {
                id: ReplicaId(id),
                address: file.addresses[usize::from(id)].clone(),
                link_key: KeyFile::load(&home.link_key(), KeyRole::Link).unwrap(),
                consensus_key: KeyFile::load(&home.consensus_key(), KeyRole::Consensus).unwrap(),
            };
            let script = Arc::new(ChatScript(Arc::clone(&shared), Arc::clone(&rounds)));
            Impostor::start(&file.committee, &addresses, original, listener, script)
        };
        let impostors = (0..).zip(listeners).map(start).collect();
        Self { demo, shared, rounds, _impostors: impostors, _runtime: runtime }
    }

    /// From now on every replica changes its responses in this way. The lie must be deterministic,
    /// or the replicas will not agree with each other. It replaces the previous lie.
    pub(super) fn lie(&self, lie: impl Fn(&ChatQuestion, &mut ChatAnswer) + Send + Sync + 'static) {
        let mut shared = self.shared.lock().unwrap();
        shared.lie = Some(Arc::new(lie));
        shared.altered = 0;
    }

    /// Ends the lie, and checks that it changed at least one response.
    pub(super) fn stop_lying(&self) {
        let mut shared = self.shared.lock().unwrap();
        shared.lie = None;
        assert!(shared.altered > 0, "the lie never changed a response");
    }

    /// `outvote chat WORDS --as NAME` for a deceived client, for tests that need its pipes.
    pub(super) fn command(&self, name: &str, words: &[&str]) -> Command {
        self.demo.stage.command(&arguments(name, words))
    }

    /// Runs `outvote chat WORDS --as NAME` as a deceived client.
    pub(super) fn run(&self, name: &str, words: &[&str]) -> Ended {
        self.demo.stage.run(&arguments(name, words))
    }

    /// Runs the command and expects success.
    pub(super) fn done(&self, name: &str, words: &[&str]) -> Ended {
        let done = self.run(name, words);
        assert_eq!(done.code, 0, "{words:?}: {done:?}");
        done
    }

    /// Runs the command, expects success and returns the JSON that it printed.
    pub(super) fn json(&self, name: &str, words: &[&str]) -> Value {
        self.demo.stage.json(&arguments(name, words))
    }

    /// The operations that deceived clients have submitted, once for each replica that got them.
    pub(super) fn operations(&self) -> Vec<ChatOperation> {
        self.shared.lock().unwrap().operations.clone()
    }

    /// Returns how many different queries of this kind deceived clients have signed.
    pub(super) fn count_queries(&self, is_counted: impl Fn(&ChatQuestion) -> bool) -> usize {
        self.shared.lock().unwrap().queries.values().filter(|query| is_counted(query)).count()
    }

    /// Returns the latest frames between the replicas and the deceived clients, newest first.
    pub(super) fn latest_frames(&self, count: usize) -> Vec<Vec<u8>> {
        self.shared.lock().unwrap().traffic.iter().rev().take(count).cloned().collect()
    }

    /// Returns true if these bytes passed between any replica and a deceived client.
    pub(super) fn has_seen(&self, bytes: &[u8]) -> bool {
        let shared = self.shared.lock().unwrap();
        shared.traffic.iter().any(|frame| contains_bytes(frame, bytes))
    }
}

fn arguments<'a>(name: &'a str, words: &[&'a str]) -> Vec<&'a str> {
    [&["chat"], words, &["--as", name, "--home", DECEIVED]].concat()
}

/// Records the chat's traffic, and applies the current lie.
struct ChatScript(Arc<Mutex<Shared>>, Arc<Rounds>);

impl Script for ChatScript {
    fn frame(&self, frame: &[u8]) {
        self.0.lock().unwrap().traffic.push(frame.to_vec());
    }

    fn query(&self, bytes: &[u8]) {
        self.0.lock().unwrap().queries.extend(unsigned(bytes).map(|query| (Digest::of(bytes), query)));
    }

    fn operation(&self, operation: &Operation) {
        if !operation.query {
            self.0.lock().unwrap().operations.extend(ChatOperation::decode(&operation.payload).ok());
        }
    }

    fn forge(&self, query: Digest, truth: &Answer) -> Option<Answer> {
        let shared = self.0.lock().unwrap();
        let lie = shared.lie.clone()?;
        let query = shared.queries.get(&query)?.clone();
        drop(shared);
        let truth = ChatAnswer::parse(truth).ok()?;
        let mut forged = truth.clone();
        lie(&query, &mut forged);
        if forged == truth {
            return None;
        }
        self.0.lock().unwrap().altered += 1;
        Some(Answer::done(forged.encode()))
    }

    fn rounds(&self) -> &Rounds {
        &self.1
    }
}

pub(super) fn unsigned(query: &[u8]) -> Option<ChatQuestion> {
    match ChatQuestion::decode(query).ok()? {
        ChatQuestion::Signed { question: inner, .. } | ChatQuestion::Vouched { question: inner, .. } => {
            unsigned(&inner)
        }
        query => Some(query),
    }
}
