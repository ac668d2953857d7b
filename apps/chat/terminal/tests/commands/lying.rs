//! A cluster in which every replica lies to the command-line client.
//!
//! A proxy stands in front of each replica of a demo. It holds that replica's link key and
//! consensus key, so the client cannot tell it from the replica. Requests pass unchanged. Responses
//! to queries go through the test's lie and are signed again.

#![allow(dead_code, reason = "each test file uses its part")]

use outvote::committee::ReplicaId;
use outvote::{CommitteeFile, KeyFile, KeyPair, KeyRole, NodeDir, read_committee};
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion};
use outvote_crypto::sign_body;
use outvote_testkit::{Demo, Ended};
use outvote_transport::{
    ClientConnection, Limits, LinkEvent, LinkKey, Links, LinksConfig, PeerAddress, bind, connect_client,
};
use outvote_types::client::{ToClient, ToReplica};
use outvote_types::{Answer, Digest, Domain, PublicKey, ResponseStatement, decode, encode};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::net::TcpListener;
use std::process::Command;
use std::sync::{Arc, Mutex};
use tokio::runtime::Runtime;
use tokio::sync::mpsc;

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
    _links: Vec<Links>,
    _runtime: Runtime,
}

impl<'a> LyingReplicas<'a> {
    pub(super) fn in_front_of(demo: &'a Demo) -> Self {
        let path = demo.stage.path("demo/committee.toml");
        let file = read_committee(&path).unwrap();
        let mut text = fs::read_to_string(&path).unwrap();
        let listeners: Vec<TcpListener> =
            file.addresses.iter().map(|_| bind("127.0.0.1:0".parse().unwrap()).unwrap()).collect();
        let addresses: Vec<String> =
            listeners.iter().map(|listener| listener.local_addr().unwrap().to_string()).collect();
        for (real, proxy) in file.addresses.iter().zip(&addresses) {
            text = text.replace(&format!("\"{real}\""), &format!("\"{proxy}\""));
        }
        fs::create_dir_all(demo.stage.path(DECEIVED)).unwrap();
        fs::write(demo.stage.path(DECEIVED).join("committee.toml"), text).unwrap();
        let runtime = Runtime::new().unwrap();
        let shared = Arc::<Mutex<Shared>>::default();
        let start = |(id, listener): (u16, TcpListener)| {
            let _inside = runtime.enter();
            let home = NodeDir::new(demo.stage.path(&format!("demo/replica-{id}")));
            start_proxy(&file, &addresses, ReplicaId(id), &home, listener, &shared)
        };
        let links = (0..).zip(listeners).map(start).collect();
        Self { demo, shared, _links: links, _runtime: runtime }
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

    /// Returns true if these bytes passed between any replica and a deceived client.
    pub(super) fn has_seen(&self, bytes: &[u8]) -> bool {
        let shared = self.shared.lock().unwrap();
        shared.traffic.iter().any(|frame| frame.windows(bytes.len()).any(|window| window == bytes))
    }
}

fn arguments<'a>(name: &'a str, words: &[&'a str]) -> Vec<&'a str> {
    [&["chat"], words, &["--as", name, "--home", DECEIVED]].concat()
}

/// One replica's proxy.
struct Proxy {
    /// The address and the link key of the real replica.
    real: (String, PublicKey),
    consensus_key: KeyPair,
    domain: Domain,
    shared: Arc<Mutex<Shared>>,
}

fn start_proxy(
    file: &CommitteeFile,
    addresses: &[String],
    me: ReplicaId,
    home: &NodeDir,
    listener: TcpListener,
    shared: &Arc<Mutex<Shared>>,
) -> Links {
    let committee = &file.committee;
    // The proxies take each other for the members, so that they never disturb a real replica.
    let members = committee.members.iter().zip(addresses);
    let members =
        members.map(|(member, address)| PeerAddress { link_key: member.link_key, address: address.clone() });
    let config = LinksConfig {
        me,
        cluster: committee.into(),
        members: members.collect(),
        limits: Limits::default(),
        urgent: None,
    };
    let link_key = LinkKey::new(KeyFile::load(&home.link_key(), KeyRole::Link).unwrap());
    let (gateway, mut clients) = mpsc::channel(64);
    let links = Links::start(config, &link_key, listener, Arc::new(|_: LinkEvent| {}), Some(gateway));
    let proxy = Arc::new(Proxy {
        real: (file.addresses[me.index()].clone(), committee.members[me.index()].link_key),
        consensus_key: KeyFile::load(&home.consensus_key(), KeyRole::Consensus).unwrap(),
        domain: committee.domain(),
        shared: Arc::clone(shared),
    });
    tokio::spawn(async move {
        while let Some(client) = clients.recv().await {
            tokio::spawn(Arc::clone(&proxy).serve(client));
        }
    });
    links.unwrap()
}

impl Proxy {
    async fn serve(self: Arc<Self>, client: ClientConnection) {
        let ClientConnection { reader: mut from_client, writer: mut to_client, .. } = client;
        let connected = connect_client(&self.real.0, self.real.1, &Limits::default()).await;
        let Ok((mut from_replica, mut to_replica)) = connected else { return };
        let requests = async {
            while let Ok(Some(frame)) = from_client.next().await {
                self.record(&frame);
                if to_replica.send(&[frame]).await.is_err() {
                    return;
                }
            }
        };
        let responses = async {
            while let Ok(Some(frame)) = from_replica.next().await {
                self.shared.lock().unwrap().traffic.push(frame.clone());
                if to_client.send(&[self.altered(&frame).unwrap_or(frame)]).await.is_err() {
                    return;
                }
            }
        };
        tokio::select! {
            () = requests => {}
            () = responses => {}
        }
    }

    fn record(&self, frame: &[u8]) {
        let mut shared = self.shared.lock().unwrap();
        shared.traffic.push(frame.to_vec());
        match decode(frame) {
            Ok(ToReplica::Query { query: bytes, .. }) => {
                shared.queries.extend(unsigned(&bytes).map(|query| (Digest::of(&bytes), query)));
            }
            Ok(ToReplica::Submit(requests)) => {
                let all = requests.iter().flat_map(|request| request.body.operations.iter());
                let writes = all.filter(|operation| !operation.query);
                shared.operations.extend(writes.filter_map(|one| ChatOperation::decode(&one.payload).ok()));
            }
            _ => {}
        }
    }

    /// Returns the frame that replaces this one, if the lie changes it.
    fn altered(&self, frame: &[u8]) -> Option<Vec<u8>> {
        let ToClient::Answer { id, outcome, answer } = decode(frame).ok()? else { return None };
        let (lie, query) = {
            let shared = self.shared.lock().unwrap();
            (shared.lie.clone()?, shared.queries.get(&outcome.body.question)?.clone())
        };
        let truth = ChatAnswer::parse(&answer).ok()?;
        let mut forged = truth.clone();
        lie(&query, &mut forged);
        if forged == truth {
            return None;
        }
        self.shared.lock().unwrap().altered += 1;
        let answer = Answer::done(forged.encode());
        let body = ResponseStatement { answer: answer.digest(), ..outcome.body };
        let outcome = sign_body(&self.consensus_key, &self.domain, body);
        Some(encode(&ToClient::Answer { id, outcome, answer }))
    }
}

fn unsigned(query: &[u8]) -> Option<ChatQuestion> {
    match ChatQuestion::decode(query).ok()? {
        ChatQuestion::Signed { question: inner, .. } | ChatQuestion::Vouched { question: inner, .. } => {
            unsigned(&inner)
        }
        query => Some(query),
    }
}
