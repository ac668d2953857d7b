//! Test fixture: four fake replicas with real TLS and keys. They order requests on arrival, and can
//! lie or be offline.

use crate::support::{Cluster, Executed, answer, key, result};
use outvote_client::CommitteeFile;
use outvote_session::{MemberEntry, SignedStatement};
use outvote_testkit::until_async;
use outvote_transport::{
    ClientConnection, FrameReader, Limits, LinkEvent, LinkKey, Links, LinksConfig, PeerAddress, bind,
};
use outvote_types::client::{FEATURES_ID, ToClient, ToReplica};
use outvote_types::news::GossipResponse;
use outvote_types::reply::ResponseStatement;
use outvote_types::{
    Blob, Digest, Nonce, PublicKey, ReplicaId, Request, ResultKind, Sequence, StatusStatement, decode, encode,
};
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::net::TcpSocket;
use tokio::sync::mpsc;

/// The time limit for waiting on a condition.
pub(crate) const PATIENCE: Duration = Duration::from_secs(120);

/// Frames that no honest replica sends: nothing, an unknown kind, a lying length, a message with a
/// byte too many.
pub(crate) const NO_MESSAGES: [&[u8]; 4] =
    [&[], &[99; 40], &[0, 255, 255, 255, 255], &[7, 1, 0, 0, 0, 0, 0, 0, 0, 0]];
pub(crate) static BABBLED: AtomicUsize = AtomicUsize::new(0);

pub(crate) struct Connection {
    replica: u16,
    frames: mpsc::UnboundedSender<Vec<u8>>,
    follows: bool,
    /// Whether it is a link of the client, and no search for a later committee.
    pub(crate) is_link: bool,
    has_proven_key: bool,
    /// Whether the client asked for a nonce before it had proven a key.
    pub(crate) has_asked_unproven: bool,
}

/// How the replicas treat watches.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum WatchSupport {
    /// The honest replicas keep them, and the liar sends a hint at once.
    Accepts,
    Refuses,
}

/// What all replicas agree on; how they agree is other crates' affair.
pub(crate) struct State {
    pub(crate) cluster: Cluster,
    pub(crate) executed: Vec<Executed>,
    /// How many requests each message brought that had any, with the replica that it went to.
    pub(crate) brought: Vec<(u16, usize)>,
    pub(crate) connections: Vec<Connection>,
    liar: Option<u16>,
    /// Who says nothing but bytes that are no message.
    pub(crate) babbler: Option<u16>,
    /// The honest replicas' response to every query.
    pub(crate) truth: &'static str,
    /// If this is set, the replicas also sign status statements.
    pub(crate) watch_support: Option<WatchSupport>,
    /// The ID and the replica of each registered watch.
    pub(crate) watches: BTreeSet<(u64, u16)>,
    /// The replicas that keep their connections open, but ignore every message.
    pub(crate) hung: BTreeSet<u16>,
    /// Every replica's response to a request for gossip.
    pub(crate) news: Option<Box<GossipResponse>>,
    /// The last executed block that each replica reports in response to a heartbeat.
    pub(crate) heights: [u64; 4],
}

impl State {
    fn find(&self, session: &PublicKey, nonce: Nonce) -> Option<&Executed> {
        self.executed.iter().find(|block| {
            block
                .requests
                .iter()
                .any(|request| request.body.session == *session && request.body.nonce == nonce)
        })
    }

    /// What a replica says about a block: the truth, or a lie under its own signature.
    fn results(&self, replica: u16, block: &Executed) -> ToClient {
        let mut block = block.clone();
        if self.liar == Some(replica) {
            for result in &mut block.results {
                result.answer = answer("a lie");
                result.leaf.answer = result.answer.digest();
            }
        }
        self.cluster.results(replica, &block)
    }

    fn order(&mut self, request: Request) {
        if self.find(&request.body.session, request.body.nonce).is_some() {
            return;
        }
        let results = request
            .body
            .operations
            .iter()
            .zip(0..)
            .map(|(operation, index)| {
                let text = String::from_utf8_lossy(&operation.payload).to_uppercase();
                result(&request, index, ResultKind::Applied, answer(&text))
            })
            .collect();
        let block = self.cluster.block(&[request], results);
        for connection in &self.connections {
            let _ = connection.frames.send(encode(&self.results(connection.replica, &block)));
            if connection.follows {
                let _ = connection.frames.send(encode(&self.cluster.streamed(connection.replica, &block)));
            }
        }
        self.executed.push(block);
    }

    fn on_watch_message(&mut self, replica: u16, message: &ToReplica) -> Option<ToClient> {
        let report = |id, json: &str| Some(ToClient::Report { id, json: Blob::new(json.into()).unwrap() });
        match (message, self.watch_support?) {
            (ToReplica::Inspect { id: FEATURES_ID, .. }, _) => {
                let executed = self.heights[usize::from(replica)];
                report(FEATURES_ID, &format!(r#"{{"executed":{executed}}}"#))
            }
            (ToReplica::Inspect { id, .. }, _) => {
                let body =
                    StatusStatement { replica: ReplicaId(replica), may_vote: true, ..Default::default() };
                let signer = &self.cluster.replicas[usize::from(replica)];
                let signed = outvote_crypto::sign_body(signer, self.cluster.keyring.replica_domain(), body);
                report(*id, &SignedStatement::from(&signed).to_json())
            }
            (&ToReplica::WatchQuery { id, .. }, WatchSupport::Refuses) => Some(ToClient::WatchRefused { id }),
            (&ToReplica::WatchQuery { id, known, .. }, WatchSupport::Accepts)
                if self.liar == Some(replica) =>
            {
                Some(ToClient::Changed { id, known })
            }
            (&ToReplica::WatchQuery { id, .. }, _) => {
                self.watches.insert((id, replica));
                None
            }
            (&ToReplica::UnwatchQuery { id }, _) => {
                self.watches.remove(&(id, replica));
                None
            }
            _ => None,
        }
    }

    fn on_message(&mut self, at: usize, message: ToReplica) {
        // All may have fallen silent meanwhile.
        let Some(connection) = self.connections.get_mut(at) else { return };
        connection.is_link |= !matches!(message, ToReplica::GetGossip { .. });
        connection.has_proven_key |= matches!(message, ToReplica::Introduce { .. });
        connection.has_asked_unproven |=
            matches!(message, ToReplica::Session(_)) && !connection.has_proven_key;
        let replica = connection.replica;
        if self.hung.contains(&replica) {
            return;
        }
        let mut replies = Vec::new();
        match message {
            ToReplica::Submit(requests) => {
                self.brought.push((replica, requests.len()));
                requests.into_inner().into_iter().for_each(|request| self.order(request))
            }
            ToReplica::Session(session) => {
                let used = self.executed.iter().flat_map(|block| &block.requests);
                let last = used
                    .filter(|request| request.body.session == session)
                    .map(|request| request.body.nonce)
                    .max();
                let lie = if self.liar == Some(replica) { 1_000 } else { 0 };
                let next = Nonce(last.unwrap_or_default().next().0 + lie);
                replies.push(ToClient::Session { session, next, sequence: Sequence(self.cluster.sequence) });
            }
            ToReplica::Ask { session, nonce } => {
                replies.extend(self.find(&session, nonce).map(|block| self.results(replica, block)));
            }
            ToReplica::Query { id, query, .. } => {
                let text = if self.liar == Some(replica) { "a lie" } else { self.truth };
                let body = ResponseStatement {
                    question: Digest::of(&query),
                    sequence: Sequence(self.cluster.sequence),
                    answer: answer(text).digest(),
                    replica: ReplicaId(replica),
                };
                let signer = &self.cluster.replicas[usize::from(replica)];
                let outcome = outvote_crypto::sign_body(signer, self.cluster.keyring.replica_domain(), body);
                replies.push(ToClient::Answer { id, outcome, answer: answer(text) });
            }
            ToReplica::Receipt { id, session, nonce, index } => {
                let parts =
                    self.find(&session, nonce).map(|block| self.cluster.parts(replica, &[block], 0, index));
                replies.push(ToClient::Receipt { id, parts: parts.map(Box::new) });
            }
            ToReplica::Follow { from } => {
                self.connections[at].follows = true;
                let from = usize::try_from(from.0 - 1).unwrap().min(self.executed.len());
                replies
                    .extend(self.executed[from..].iter().map(|block| self.cluster.streamed(replica, block)));
            }
            ToReplica::Inspect { .. } | ToReplica::WatchQuery { .. } | ToReplica::UnwatchQuery { .. }
                if self.watch_support.is_some() =>
            {
                replies.extend(self.on_watch_message(replica, &message));
            }
            ToReplica::Inspect { id, what } => {
                let json =
                    format!("{{\"replica\":{replica},\"page\":\"{}\"}}", String::from_utf8_lossy(&what));
                replies.push(ToClient::Report { id, json: Blob::new(json.into_bytes()).unwrap() });
            }
            ToReplica::GetGossip { .. } => replies.extend(self.news.clone().map(ToClient::News)),
            ToReplica::Behave { id, .. } => {
                let refusal = Blob::new(b"this is no demo cluster".to_vec()).unwrap();
                replies.push(ToClient::Behaved { id, refusal });
            }
            _ => {}
        }
        for reply in replies {
            let _ = self.connections[at].frames.send(encode(&reply));
        }
    }
}

async fn read(state: Arc<Mutex<State>>, at: usize, mut reader: FrameReader) {
    while let Ok(Some(frame)) = reader.next().await {
        let message = decode::<ToReplica>(&frame).unwrap();
        state.lock().unwrap().on_message(at, message);
    }
}

fn accept(state: &Arc<Mutex<State>>, replica: u16, connection: ClientConnection) {
    let ClientConnection { reader, mut writer, .. } = connection;
    let (frames, mut queue) = mpsc::unbounded_channel::<Vec<u8>>();
    if state.lock().unwrap().babbler == Some(replica) {
        let turn = BABBLED.fetch_add(1, Ordering::SeqCst);
        tokio::spawn(async move {
            let _ = writer.send(&[NO_MESSAGES[turn % NO_MESSAGES.len()]]).await;
        });
        return;
    }
    let at = {
        let mut state = state.lock().unwrap();
        state.connections.push(Connection {
            replica,
            frames,
            follows: false,
            is_link: false,
            has_proven_key: false,
            has_asked_unproven: false,
        });
        state.connections.len() - 1
    };
    tokio::spawn(read(state.clone(), at, reader));
    tokio::spawn(async move {
        while let Some(frame) = queue.recv().await {
            if writer.send(&[frame]).await.is_err() {
                return;
            }
        }
    });
}

pub(crate) struct Replicas {
    pub(crate) state: Arc<Mutex<State>>,
    pub(crate) file: CommitteeFile,
    links: Vec<Links>,
    /// Bound but not listening, so that connections to a dead replica are refused and no other test
    /// gets its port.
    _dead: Vec<TcpSocket>,
}

impl Replicas {
    /// Nobody answers from now on.
    pub(crate) async fn fall_silent(&mut self) {
        let connected = || self.state.lock().unwrap().connections.len();
        // Whoever is on its way in would be served all the same.
        until_async("the client has connected to every replica", PATIENCE, async || {
            (connected() >= 4).then_some(())
        })
        .await;
        self.links.clear();
        self.state.lock().unwrap().connections.clear();
    }
}

/// Four replicas of which `dead` do not listen.
pub(crate) fn start(dead: &[u16], liar: Option<u16>) -> Replicas {
    let cluster = Cluster::new(4);
    let any = SocketAddr::from(([127, 0, 0, 1], 0));
    let mut addresses = Vec::new();
    let mut listeners = Vec::new();
    let mut held = Vec::new();
    for replica in 0..4u16 {
        if dead.contains(&replica) {
            let socket = TcpSocket::new_v4().unwrap();
            socket.bind(any).unwrap();
            addresses.push(socket.local_addr().unwrap().to_string());
            held.push(socket);
        } else {
            let listener = bind(any).unwrap();
            addresses.push(listener.local_addr().unwrap().to_string());
            listeners.push((listener, replica));
        }
    }
    let members = cluster.committee.members.iter().zip(&addresses);
    let members =
        members.map(|(member, address)| MemberEntry { member: *member, address: address.clone() }).collect();
    let file = CommitteeFile::create_in(
        outvote_types::Mode::Byzantine,
        members,
        [7; 32],
        false,
        outvote_types::Parameters::default(),
    )
    .unwrap();
    let state = Arc::new(Mutex::new(State {
        cluster,
        executed: Vec::new(),
        brought: Vec::new(),
        connections: Vec::new(),
        liar,
        babbler: None,
        truth: "the truth",
        watch_support: None,
        watches: BTreeSet::new(),
        hung: BTreeSet::new(),
        news: None,
        heights: [0; 4],
    }));
    let mut links = Vec::new();
    for (listener, replica) in listeners {
        let (gateway, mut clients) = mpsc::channel(64);
        // The other members are nowhere: this is about clients.
        let member = |(id, link_key): (u16, PublicKey)| PeerAddress {
            link_key,
            address: if id == replica { addresses[usize::from(id)].clone() } else { "127.0.0.1:1".into() },
        };
        let keys = file.committee.members.iter().map(|member| member.link_key);
        let config = LinksConfig {
            me: ReplicaId(replica),
            cluster: (&file.committee).into(),
            members: (0..).zip(keys).map(member).collect(),
            limits: Limits::default(),
            urgent: None,
        };
        let own = LinkKey::new(key(200 + u8::try_from(replica).unwrap()));
        links.push(Links::start(config, &own, listener, Arc::new(|_: LinkEvent| {}), Some(gateway)).unwrap());
        let state = state.clone();
        tokio::spawn(async move {
            while let Some(connection) = clients.recv().await {
                accept(&state, replica, connection);
            }
        });
    }
    Replicas { state, file, links, _dead: held }
}
