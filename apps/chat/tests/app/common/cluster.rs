//! Test fixture: four real replicas that serve the chat, and a minimal HTTP client.
#![allow(dead_code, unreachable_pub, reason = "each test file uses its own part of this")]

use outvote::AppRoutes;
use outvote_chat::{Chat, ChatOperation, ChatQuestion, NEWEST_RULES, routes, routes_with_timeout};
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::keys::{sign_author, sign_request};
use outvote_sdk::protocol::{
    Blob, BoundedVec, Domain, Nonce, Operation, Request, RequestBody, WallTime, encode,
};
use outvote_sdk::{CommitteeFile, KeyPair, PublicKey};
use outvote_testkit::{raise_open_file_limit, until_async};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// Nothing here takes so long unless it hangs.
pub const PATIENCE: Duration = Duration::from_secs(30);

pub struct Cluster {
    pub committee: CommitteeFile,
    pub pages: Vec<SocketAddr>,
    pub replicas: outvote::Cluster,
}

impl Cluster {
    pub async fn start() -> Self {
        Self::of(outvote::Cluster::of(4)).await
    }

    /// Starts a cluster whose routes wait for other replicas for longer than any test runs. A stall
    /// of the machine then delays a response, but does not turn it into an error.
    pub async fn start_without_timeouts() -> Self {
        let builder = outvote::Cluster::of(4).routes(|handle| routes_with_timeout(handle, 100 * PATIENCE));
        let cluster = Self::with_routes(builder).await;
        // A replica reports itself as offline until it has recovered its log.
        for id in 0..4 {
            cluster.get_until(id, "/readyz", |ready| ready.status == 200).await;
        }
        cluster
    }

    /// Like `start`, after running `first` under rules version 1, which holds until a quorum
    /// approves the newest one.
    pub async fn start_after(first: impl AsyncFnOnce(&Self)) -> Self {
        let mut cluster = Self::start_with_first_rules().await;
        first(&cluster).await;
        cluster.replicas.start_replica(ReplicaId(3)).await.unwrap();
        cluster.stop_replica(2).await;
        cluster.replicas.start_replica(ReplicaId(2)).await.unwrap();
        for id in 0..4 {
            cluster.get_until(id, "/api/v1/rules", |rules| rules.json()["version"] == NEWEST_RULES).await;
        }
        cluster
    }

    /// Starts a chat that stays on rules version 1. Replica 3 is offline, and replica 2 runs
    /// without the chat's routes until it restarts, so it approves no newer rules.
    pub async fn start_with_first_rules() -> Self {
        let has_started = AtomicBool::new(false);
        let builder = outvote::Cluster::of(4).initial_rules(1).without(ReplicaId(3)).routes(move |handle| {
            let is_old = handle.me() == ReplicaId(2) && !has_started.swap(true, Ordering::Relaxed);
            if is_old { AppRoutes::new() } else { routes(handle) }
        });
        Self::with_routes(builder).await
    }

    pub async fn of(builder: outvote::testing::ClusterBuilder) -> Self {
        Self::with_routes(builder.routes(routes)).await
    }

    /// Starts a cluster whose routes the builder already has.
    pub async fn with_routes(builder: outvote::testing::ClusterBuilder) -> Self {
        raise_open_file_limit();
        let replicas = builder.start(|| Chat).await.unwrap();
        let committee = replicas.committee().clone();
        // By it the folder of a demonstration is known.
        let beside_homes = replicas.home(ReplicaId(0)).unwrap().with_file_name("committee.toml");
        std::fs::write(beside_homes, committee.to_toml()).unwrap();
        let pages = (0..4).filter_map(|id| replicas.http(ReplicaId(id))).collect();
        Self { committee, pages, replicas }
    }

    pub async fn stop_replica(&mut self, id: u16) {
        self.replicas.stop_replica(ReplicaId(id)).await.unwrap();
    }

    pub async fn stop(self) {
        self.replicas.stop().await;
    }

    pub async fn get(&self, id: usize, path: &str) -> Response {
        self.send(id, "GET", path, &[], "").await
    }

    pub async fn get_json(&self, id: usize, path: &str) -> Value {
        self.get(id, path).await.json()
    }

    /// Asks one replica until its answer is the wanted one: a client hears from f + 1 replicas, and
    /// this one may execute later.
    pub async fn get_until(&self, id: usize, path: &str, is_wanted: impl Fn(&Response) -> bool) -> Response {
        let wanted = async || Some(self.get(id, path).await).filter(&is_wanted);
        until_async(&format!("{path} gives the wanted response"), PATIENCE, wanted).await
    }

    pub async fn post(&self, id: usize, path: &str, body: &Value) -> Response {
        self.send(id, "POST", path, &[("content-type", "application/json")], &body.to_string()).await
    }

    /// Hands a request in, and gives the whole answer. Where a machine stands still, the answer may
    /// come before there is an outcome or its receipt: then the same bytes are handed in again,
    /// which does nothing twice.
    pub async fn submit(&self, via: usize, request: &Request) -> Value {
        let body = submission(request);
        let asking = async {
            loop {
                let response = self.post(via, "/api/v1/submit", &body).await;
                assert_eq!(response.status, 200, "{}", response.json());
                let answer = response.json();
                if !answer["receipt"].is_null() {
                    return answer;
                }
            }
        };
        tokio::time::timeout(PATIENCE, asking).await.expect("an outcome and its receipt")
    }

    pub async fn send(
        &self,
        id: usize,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Response {
        let host = self.pages[id].to_string();
        let mut all = vec![("host", host.as_str()), ("connection", "close")];
        all.retain(|(name, _)| headers.iter().all(|(own, _)| own != name));
        all.extend(headers);
        let lines: String = all.iter().map(|(name, value)| format!("{name}: {value}\r\n")).collect();
        let text = format!("{method} {path} HTTP/1.1\r\n{lines}content-length: {}\r\n\r\n{body}", body.len());
        let mut stream = TcpStream::connect(self.pages[id]).await.unwrap();
        stream.write_all(text.as_bytes()).await.unwrap();
        let mut bytes = Vec::new();
        tokio::time::timeout(PATIENCE, stream.read_to_end(&mut bytes)).await.unwrap().unwrap();
        Response::parse(&bytes)
    }

    /// Opens a stream of events and leaves it open.
    pub async fn listen(&self, id: usize, query: &str) -> Events {
        self.listen_at(id, &format!("/api/v1/events{query}")).await
    }

    /// The same for any stream.
    pub async fn listen_at(&self, id: usize, path: &str) -> Events {
        let mut stream = TcpStream::connect(self.pages[id]).await.unwrap();
        let text = format!("GET {path} HTTP/1.1\r\nhost: {}\r\n\r\n", self.pages[id]);
        stream.write_all(text.as_bytes()).await.unwrap();
        Events { stream, heard: String::new(), all: String::new() }
    }
}

pub struct Response {
    pub status: u16,
    pub headers: BTreeMap<String, String>,
    pub body: Vec<u8>,
}

impl Response {
    fn parse(bytes: &[u8]) -> Self {
        let end = bytes.windows(4).position(|window| window == b"\r\n\r\n").expect("a response has a head");
        let head = std::str::from_utf8(&bytes[..end]).unwrap();
        let mut lines = head.split("\r\n");
        let status = lines.next().unwrap().split(' ').nth(1).unwrap().parse().unwrap();
        let mut headers = BTreeMap::<String, String>::new();
        for (name, value) in lines.filter_map(|line| line.split_once(": ")) {
            // Several lines of one name are one list.
            let list = headers.entry(name.to_lowercase()).or_default();
            list.extend([if list.is_empty() { "" } else { ", " }, value]);
        }
        Self { status, headers, body: bytes[end + 4..].to_vec() }
    }

    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into()
    }

    pub fn json(&self) -> Value {
        let text = String::from_utf8_lossy(&self.body);
        serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error}: {} {text}", self.status))
    }

    /// The status and the code of an error in the one shape.
    pub fn error(&self) -> (u16, String) {
        let json = self.json();
        let error = json["error"].as_object().unwrap_or_else(|| panic!("{json}"));
        assert_eq!(error.keys().collect::<Vec<_>>(), ["code", "hint", "message"]);
        let is_said = error.values().all(|text| text.as_str().is_some_and(|text| !text.is_empty()));
        assert!(is_said, "an error says what and how to fix it: {json}");
        (self.status, error["code"].as_str().unwrap().into())
    }
}

pub struct Events {
    stream: TcpStream,
    heard: String,
    /// All that came so far.
    all: String,
}

impl Events {
    /// The data of the next event of this name for which `is_wanted` holds.
    pub async fn wait(&mut self, name: &str, is_wanted: impl Fn(&Value) -> bool) -> Value {
        loop {
            let line = self.next(name).await;
            let json = serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line}"));
            if is_wanted(&json) {
                return json;
            }
        }
    }

    /// All that the stream brought, of any kind, up to such an event.
    pub async fn all_until(&mut self, name: &str, is_wanted: impl Fn(&Value) -> bool) -> String {
        self.wait(name, is_wanted).await;
        self.all.clone()
    }

    /// All that the stream has brought, without waiting for more.
    pub fn all_so_far(&mut self) -> &str {
        let mut bytes = vec![0; 65_536];
        while let Ok(count @ 1..) = self.stream.try_read(&mut bytes) {
            let text = String::from_utf8_lossy(&bytes[..count]);
            self.heard.push_str(&text);
            self.all.push_str(&text);
        }
        &self.all
    }

    /// The first line of the next event of this name.
    pub async fn next(&mut self, name: &str) -> String {
        let waiting = async {
            loop {
                while let Some((event, rest)) = self.heard.split_once("\n\n") {
                    let event = event.to_string();
                    let rest = rest.to_string();
                    self.heard = rest;
                    if event.contains(&format!("event: {name}\n"))
                        && let Some((_, data)) = event.split_once("\ndata: ")
                    {
                        // A long event may come in several chunks, whose lengths stand on lines of
                        // their own.
                        return data.split("\r\n").step_by(2).collect::<String>();
                    }
                }
                let mut bytes = vec![0; 65_536];
                let count = self.stream.read(&mut bytes).await.unwrap();
                assert!(count > 0, "the stream ended");
                let text = std::str::from_utf8(&bytes[..count]).unwrap();
                self.heard.push_str(text);
                self.all.push_str(text);
            }
        };
        tokio::time::timeout(PATIENCE, waiting).await.expect("the event comes in time")
    }
}

/// A user of the web app.
pub struct Person {
    pub key: KeyPair,
    nonce: u64,
}

impl Person {
    pub fn new() -> Self {
        Self { key: KeyPair::generate().unwrap(), nonce: 0 }
    }

    pub fn public(&self) -> PublicKey {
        self.key.public_key()
    }

    /// A query with this user's signature, encoded for a URL.
    pub fn signed_query(&self, cluster: &Cluster, query: &ChatQuestion) -> String {
        let clients = Domain::clients(&cluster.committee.committee.cluster_id());
        let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap().as_micros();
        let signed = query.signed(&self.key, &clients, WallTime(u64::try_from(now).unwrap()));
        signed.encode().iter().map(|byte| format!("{byte:02x}")).collect()
    }

    /// A replica's response to a query that this user signed.
    pub async fn asks(&self, cluster: &Cluster, id: usize, query: &ChatQuestion) -> Response {
        cluster.get(id, &format!("/api/v1/ask?question={}", self.signed_query(cluster, query))).await
    }

    pub fn sign(&mut self, cluster: &Cluster, operation: &ChatOperation) -> Request {
        self.sign_all(cluster, std::slice::from_ref(operation))
    }

    /// All of them in one request.
    pub fn sign_all(&mut self, cluster: &Cluster, operations: &[ChatOperation]) -> Request {
        self.sign_payloads(cluster, operations.iter().map(ChatOperation::encode).collect())
    }

    /// Like `sign_all`, for encoded operations of any type.
    pub fn sign_payloads(&mut self, cluster: &Cluster, payloads: Vec<Vec<u8>>) -> Request {
        self.nonce += 1;
        let payloads = payloads.into_iter().map(|payload| Blob::new(payload).unwrap());
        let operations = payloads.map(|payload| Operation { author: None, query: false, payload }).collect();
        let operations = BoundedVec::new(operations).unwrap();
        let body = RequestBody { session: self.public(), nonce: Nonce(self.nonce), salt: None, operations };
        let domain = Domain::clients(&cluster.committee.committee.cluster_id());
        sign_request(&self.key, &domain, body)
    }

    /// Returns a request of this session with an operation that `author` has signed separately.
    pub fn sign_for(&mut self, cluster: &Cluster, author: &KeyPair, operation: &ChatOperation) -> Request {
        self.nonce += 1;
        let session = self.public();
        let nonce = Nonce(self.nonce);
        let domain = Domain::clients(&cluster.committee.committee.cluster_id());
        let plain = Operation { author: None, query: false, payload: Blob::new(operation.encode()).unwrap() };
        let author = Some(Box::new(sign_author(author, &domain, &session, nonce, 0, &plain)));
        let operations = BoundedVec::new(vec![Operation { author, ..plain }]).unwrap();
        sign_request(&self.key, &domain, RequestBody { session, nonce, salt: None, operations })
    }

    /// Signs the operation, hands it to one replica and gives its whole answer.
    pub async fn does(&mut self, cluster: &Cluster, via: usize, operation: ChatOperation) -> Value {
        let request = self.sign(cluster, &operation);
        cluster.submit(via, &request).await
    }
}

/// The body of a submission.
pub fn submission(request: &Request) -> Value {
    json!({"request": encode(request).iter().map(|byte| format!("{byte:02x}")).collect::<String>()})
}
