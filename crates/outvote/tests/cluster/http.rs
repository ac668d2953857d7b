//! Tests the HTTP API from an unauthenticated client.

use crate::support::{Counter, assert_counts, count_up, leader, own, until};
use outvote::Cluster;
use outvote::committee::ReplicaId;
use outvote_testkit::until_async;
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

const FIRST: ReplicaId = ReplicaId(0);

/// Sends a request unchanged, and reads until the server closes the connection.
async fn raw(address: SocketAddr, request: &[u8]) -> String {
    let mut stream = TcpStream::connect(address).await.expect("connected");
    // The server may refuse the request before it has read all of it.
    let _ = stream.write_all(request).await;
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer).await;
    String::from_utf8_lossy(&answer).into_owned()
}

async fn call(address: SocketAddr, line: &str, headers: &str) -> String {
    let host = if headers.contains("Host:") { String::new() } else { format!("Host: {address}\r\n") };
    raw(address, format!("{line} HTTP/1.1\r\n{host}{headers}Connection: close\r\n\r\n").as_bytes()).await
}

/// Returns the status, and the error code if the body is one of our errors.
fn status_and_code(answer: &str) -> (u16, String) {
    let status = answer.split(' ').nth(1).and_then(|status| status.parse().ok()).unwrap_or(0);
    let body = answer.split_once("\r\n\r\n").map_or("", |(_, body)| body);
    let json: serde_json::Value = serde_json::from_str(body).unwrap_or_default();
    let code = json["error"]["code"].as_str().unwrap_or_default().to_string();
    if !code.is_empty() {
        let has_all = ["message", "hint"]
            .iter()
            .all(|key| json["error"][key].as_str().is_some_and(|text| !text.is_empty()));
        assert!(has_all, "an error says what and how to fix it: {body}");
    }
    (status, code)
}

async fn refused(address: SocketAddr, line: &str, headers: &str) -> (u16, String) {
    status_and_code(&call(address, line, headers).await)
}

// Faults: F-M12, F-W03, F-W08
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn errors_have_one_format_and_only_the_committees_origins_are_allowed() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let http = cluster.http(FIRST).unwrap();
    let code = |status: u16, code: &str| (status, code.to_string());
    // DNS rebinding, and requests from other origins.
    assert_eq!(refused(http, "GET /status", "Host: evil.example\r\n").await, code(403, "host-not-allowed"));
    let foreign = "Origin: http://evil.example\r\n";
    assert_eq!(refused(http, "GET /status", foreign).await, code(403, "origin-not-allowed"));
    assert_eq!(refused(http, "GET /status", "Origin: null\r\n").await, code(403, "origin-not-allowed"));
    let sibling = format!("Origin: http://{}\r\n", cluster.http(ReplicaId(2)).unwrap());
    let answer = call(http, "GET /status", &sibling).await;
    assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
    let lower = answer.to_lowercase();
    assert!(lower.contains("access-control-allow-origin: http://127.0.0.1"), "{answer}");
    assert!(lower.contains("content-security-policy: default-src 'none'"), "{answer}");
    // Unknown paths and malformed requests.
    assert_eq!(refused(http, "GET /nothing", "").await, code(404, "no-such-route"));
    assert_eq!(refused(http, "DELETE /status", "").await, code(405, "method-not-allowed"));
    assert_eq!(
        refused(http, "POST /nothing", "Content-Length: 99999999\r\n").await,
        code(413, "body-too-large")
    );
    // The headers may have at most 16 KiB.
    for (kib, status) in [(15, 200), (17, 431), (100, 431)] {
        let long = format!("X-Long: {}\r\n", "a".repeat(kib * 1024));
        assert_eq!(refused(http, "GET /status", &long).await.0, status, "{kib} KiB");
    }
    assert_eq!(status_and_code(&raw(http, b"GET nonsense\r\n\r\n").await).0, 400);
    assert!(raw(http, b"\x16\x03\x01\x00\xff garbage\r\n\r\n").await.starts_with("HTTP/1.1 400"));
    assert!(call(http, "GET /livez", "").await.contains("alive"));
    cluster.stop().await;
}

// Faults: F-W08
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unlisted_host_name_is_not_served_in_any_spelling() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let http = cluster.http(FIRST).unwrap();
    let port = http.port();
    for host in [
        "evil.example",
        "evil.example:80",
        "127.0.0.1.evil.example",
        "localhost.evil.example",
        "evil.example#localhost",
        "localhost@evil.example",
        "localhost:80@evil.example",
        "evil.example/127.0.0.1",
        "127.0.0.1 evil.example",
        "localhost.",
        "locaLhost.localdomain",
        "0x7f.1",
        "2130706433",
        "127.1",
        "[::1].evil.example",
        "",
    ] {
        let answer = raw(
            http,
            format!("GET /status HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n").as_bytes(),
        )
        .await;
        let status = status_and_code(&answer).0;
        assert!(status == 403 || status == 400, "{host:?}: {answer}");
        assert!(!answer.contains("replicas"), "{host:?}: {answer}");
    }
    let none = raw(http, b"GET /status HTTP/1.0\r\n\r\n").await;
    assert!(!none.contains("replicas"), "{none}");
    for host in [format!("127.0.0.1:{port}"), "LOCALHOST".into(), format!("[::1]:{port}")] {
        let line = format!("GET /status HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n");
        assert!(raw(http, line.as_bytes()).await.starts_with("HTTP/1.1 200"), "{host}");
    }
    cluster.stop().await;
}

// Faults: F-M13, F-X13
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_server_speaks_only_http_1_and_accepts_no_upgrade() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let http = cluster.http(FIRST).unwrap();
    let preface = raw(http, b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00").await;
    assert!(
        preface.is_empty() || preface.starts_with("HTTP/1.1 400") || preface.starts_with("HTTP/1.1 505"),
        "{preface}"
    );
    for upgrade in ["h2c", "websocket"] {
        let headers = format!(
            "Upgrade: {upgrade}\r\nHTTP2-Settings: AAMAAABkAARAAAAAAAIAAAAA\r\nSec-WebSocket-Version: 13\r\n\
             Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
        );
        let answer = call(http, "GET /status", &headers).await;
        assert!(!answer.starts_with("HTTP/1.1 101"), "{answer}");
    }
    cluster.stop().await;
}

/// Sends a chunked body of this size without announcing its length, and returns the response.
async fn chunked(address: SocketAddr, bytes: usize) -> String {
    let (mut reader, mut writer) = TcpStream::connect(address).await.expect("connected").into_split();
    let sending = tokio::spawn(async move {
        let head = "POST /nothing HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\
                    Transfer-Encoding: chunked\r\n\r\n";
        let mut left = bytes;
        let mut is_taken = writer.write_all(head.as_bytes()).await.is_ok();
        while is_taken && left > 0 {
            let chunk = left.min(64 * 1024);
            let text = format!("{chunk:x}\r\n{}\r\n", "a".repeat(chunk));
            // The server may have responded and closed the connection.
            is_taken = writer.write_all(text.as_bytes()).await.is_ok();
            left -= chunk;
        }
        let _ = writer.write_all(b"0\r\n\r\n").await;
        writer
    });
    let mut answer = Vec::new();
    let _ = reader.read_to_end(&mut answer).await;
    sending.abort();
    String::from_utf8_lossy(&answer).into_owned()
}

// B3: a body without a declared length has the same limit as one with a length.
// Faults: F-M12
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_chunked_body_also_has_a_size_limit() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let http = cluster.http(FIRST).unwrap();
    let bound = 2 * outvote_types::limits::MAX_REQUEST_BYTES + 64 * 1024;
    assert_eq!(status_and_code(&chunked(http, bound).await), (404, "no-such-route".to_string()));
    for bytes in [bound + 1, 4 * bound] {
        assert_eq!(
            status_and_code(&chunked(http, bytes).await),
            (413, "body-too-large".to_string()),
            "{bytes}"
        );
    }
    assert!(call(http, "GET /livez", "").await.contains("alive"));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_oversized_request_is_refused_without_a_reset() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let mut stream = TcpStream::connect(cluster.http(FIRST).unwrap()).await.unwrap();
    let request = format!("GET /status HTTP/1.1\r\nX-Long: {}\r\n\r\n", "a".repeat(32 << 10));
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    assert_eq!(status_and_code(&response).0, 431);
    assert!(call(stream.peer_addr().unwrap(), "GET /livez", "").await.contains("alive"));
    assert!(stream.take_error().unwrap().is_none());
    cluster.stop().await;
}

/// The way in which the server ended a connection.
#[derive(Debug)]
struct Closed {
    received: String,
    after: Duration,
    /// The number of half seconds that passed. A pause of the whole machine counts as one, however
    /// long it lasts, because neither side can act during it.
    halves: u64,
}

impl Closed {
    /// Returns true if the server closed the connection between `from` and `to` seconds.
    fn is_within(&self, from: u64, to: u64) -> bool {
        self.after >= Duration::from_millis(from * 1000 - 200) && self.halves < 2 * to
    }
}

/// Sends `beginning` and then one byte every half second, until the server closes the connection.
async fn drip(address: SocketAddr, beginning: &str, drops: &str) -> Closed {
    let begun = Instant::now();
    let (mut reader, mut writer) = TcpStream::connect(address).await.expect("connected").into_split();
    writer.write_all(beginning.as_bytes()).await.expect("taken");
    let mut received = Vec::new();
    let mut drops = drops.bytes();
    let mut halves = 0;
    let mut piece = [0; 1024];
    loop {
        let read = tokio::time::timeout(Duration::from_millis(500), reader.read(&mut piece)).await;
        match read {
            Ok(Ok(count)) if count > 0 => received.extend_from_slice(&piece[..count]),
            Ok(_) => break,
            Err(_) => {
                halves += 1;
                assert!(halves < 60, "it stays open after {beginning:?}");
                if let Some(drop) = drops.next() {
                    // The server may have closed the connection.
                    let _ = writer.write_all(&[drop]).await;
                }
            }
        }
    }
    Closed { received: String::from_utf8_lossy(&received).into_owned(), after: begun.elapsed(), halves }
}

/// Sends a request on a keep-alive connection, and reads the response.
async fn ask_again(stream: &mut TcpStream) {
    stream.write_all(b"GET /livez HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n").await.expect("it is open");
    let mut received = Vec::new();
    while !received.ends_with(b"alive\n") {
        assert!(stream.read_buf(&mut received).await.expect("it is open") > 0, "it was closed");
    }
}

// B3: a client cannot hold a connection by sending nothing, or one byte at a time.
// Faults: F-K10
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_slow_or_silent_client_is_disconnected_within_seconds() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let http = cluster.http(FIRST).unwrap();
    let slow_head = "GET /status HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Slow: ";
    let long = "a".repeat(100);
    let slow_body = "POST /livez HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 1000\r\n\r\n";
    // A connection that has completed a request stays open longer, because a proxy may reuse it at
    // any time.
    let mut kept = TcpStream::connect(http).await.expect("connected");
    ask_again(&mut kept).await;
    let (silent, head, body) =
        tokio::join!(drip(http, "", ""), drip(http, slow_head, &long), drip(http, slow_body, &long));
    ask_again(&mut kept).await;
    assert!(silent.is_within(5, 9) && silent.received.is_empty(), "{silent:?}");
    assert!(head.is_within(5, 9), "{head:?}");
    assert!(body.is_within(10, 14), "{body:?}");
    assert_eq!(status_and_code(&body.received), (408, "timeout".to_string()), "{body:?}");
    assert!(call(http, "GET /livez", "").await.contains("alive"));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn readiness_and_metrics_are_accurate() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_counts(&client, 1..=3).await;
    // The other three replicas formed a quorum, so this one may only now connect to them.
    until("block 3 is executed and all are reached", || {
        let report = cluster.report(FIRST).unwrap();
        report.replicas[0].executed >= 3 && report.replicas.iter().all(|replica| replica.reachable)
    })
    .await;
    let http = cluster.http(FIRST).unwrap();
    assert!(call(http, "GET /readyz", "").await.contains("ready"));
    let metrics = call(http, "GET /metrics", "").await;
    for name in ["view", "committed", "executed", "replicas_reachable 4", "requests_pending", "is_observer 0"]
    {
        assert!(metrics.contains(&format!("\noutvote_{name}")), "{name} is missing in {metrics}");
    }
    assert!(metrics.contains("\noutvote_replica_reachable{replica=\"3\"} 1\n"), "{metrics}");
    let status = call(http, "GET /status", "").await;
    let json: serde_json::Value = serde_json::from_str(status.split_once("\r\n\r\n").unwrap().1).unwrap();
    assert_eq!(
        (json["n"].as_u64(), json["f"].as_u64(), json["quorum"].as_u64()),
        (Some(4), Some(1), Some(3))
    );
    for id in [2, 3] {
        cluster.stop_replica(ReplicaId(id)).await.expect("stopped");
    }
    until("the links are down", || {
        cluster.report(FIRST).unwrap().replicas.iter().filter(|replica| replica.reachable).count() == 2
    })
    .await;
    let answer = call(http, "GET /readyz", "").await;
    assert_eq!(status_and_code(&answer), (503, "unavailable".to_string()));
    let words = "2 of 4 replicas are reachable, but 3 are needed: no messages from replicas 2 and 3";
    assert!(answer.contains(words), "{answer}");
    let metrics = call(http, "GET /metrics", "").await;
    assert!(metrics.contains("\noutvote_replica_reachable{replica=\"3\"} 0\n"), "{metrics}");
    assert!(metrics.contains("\noutvote_replica_evidence{replica=\"3\"} 0\n"), "{metrics}");
    assert!(call(http, "GET /livez", "").await.starts_with("HTTP/1.1 200"), "it need not be restarted");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_metrics_count_suspicions_by_reason() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    cluster.behave(FIRST, "mute").expect("a demo cluster");
    // The other three replicas must all suspect the mute leader to replace it.
    let follower = ReplicaId(2);
    until("the leader is replaced", || cluster.report(follower).unwrap().replicas[2].view > 0).await;
    let metrics = call(cluster.http(follower).unwrap(), "GET /metrics", "").await;
    assert!(metrics.contains("\noutvote_suspicions_total{reason=\""), "{metrics}");
    cluster.stop().await;
}

// T3: the replica's connections stay open but carry nothing, as if its machine hung.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_silent_replica_is_unreachable_although_its_connections_are_open() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let reached = || {
        let report = cluster.report(FIRST).unwrap();
        report.replicas.iter().filter(|one| one.reachable).map(|one| one.id).collect::<Vec<_>>()
    };
    until("all are reached", || reached() == [0, 1, 2, 3]).await;
    cluster.behave(ReplicaId(3), "mute").expect("a demo cluster");
    until("the mute one alone is away", || reached() == [0, 1, 2]).await;
    cluster.behave(ReplicaId(3), "honest").expect("a demo cluster");
    until("it is heard again", || reached() == [0, 1, 2, 3]).await;
    cluster.stop().await;
}

// All replicas are reachable, but nothing commits, because two liars are more than four replicas
// tolerate.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_replica_where_work_waits_and_nothing_commits_is_not_ready() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    let http = cluster.http(FIRST).unwrap();
    // The other three replicas formed a quorum, so this one may only now connect to them.
    until_ready(http).await;
    let tell = |behaviour| {
        for id in [2, 3] {
            cluster.behave(ReplicaId(id), behaviour).expect("a demo cluster");
        }
    };
    tell("omit");
    let waiting = client.clone();
    let waiting = tokio::spawn(async move { waiting.submit_bytes(b"up".to_vec()).await });
    until("work waits", || own(&cluster, FIRST).pending > 0).await;
    let begun = Instant::now();
    let answer = loop {
        // The liars omit COMMIT votes first, and would switch to another message after ten seconds.
        tell("omit");
        let answer = call(http, "GET /readyz", "").await;
        if status_and_code(&answer).0 == 503 {
            break answer;
        }
        assert!(begun.elapsed() < Duration::from_secs(30), "it looks every few seconds: {answer}");
        tokio::time::sleep(Duration::from_millis(500)).await;
    };
    assert_eq!(status_and_code(&answer), (503, "unavailable".to_string()));
    assert!(answer.contains("no blocks are being committed"), "{answer}");
    assert!(call(http, "GET /livez", "").await.starts_with("HTTP/1.1 200"), "it need not be restarted");
    tell("honest");
    // The pending request commits.
    until_ready(http).await;
    waiting.abort();
    cluster.stop().await;
}

// C8: a replica's claim about its own checkpoint cannot make another replica unready.
// Faults: F-R14
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_is_ready_whatever_a_liar_claims_to_have() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    let honest = leader(&cluster);
    let liar = ReplicaId((honest.0 + 1) % 4);
    let http = cluster.http(honest).unwrap();
    until_ready(http).await;
    cluster.behave(liar, "jump").expect("a demo cluster");
    let mut claims = 0;
    let begun = Instant::now();
    while claims < 10 {
        assert!(begun.elapsed() < Duration::from_secs(30), "it claimed something {claims} times");
        // The replica lies with each vote, and sometimes also sends the truth.
        count_up(&client).await;
        if cluster.report(honest).unwrap().replicas[liar.index()].stable_checkpoint > 1 << 50 {
            let answer = call(http, "GET /readyz", "").await;
            assert!(answer.contains("ready\n"), "{answer}");
            claims += 1;
        }
    }
    cluster.stop().await;
}

async fn until_ready(http: SocketAddr) {
    let ready = async || call(http, "GET /readyz", "").await.contains("ready\n").then_some(());
    until_async("the replica is ready", Duration::from_secs(30), ready).await;
}
