//! Tests that a client that violates the wire protocol harms only itself.

use crate::disks::{LAST, data, other_committee};
use crate::support::{Counter, PATIENCE, assert_counts, count_up, until};
use outvote::committee::ReplicaId;
use outvote::protocol::{Blob, Nonce, Operation, Sequence};
use outvote::{Client, Cluster, KeyPair, NodeDir};
use outvote_transport::{FrameReader, FrameWriter, Limits, connect_client, connect_client_over};
use outvote_types::{BoundedVec, Request, RequestBody, Signature, ToClient, ToReplica, decode, encode};
use std::time::{Duration, Instant};
use tokio::net::TcpSocket;

const FIRST: ReplicaId = ReplicaId(0);

async fn connect(cluster: &Cluster) -> (FrameReader, FrameWriter) {
    connect_to(cluster, FIRST).await
}

/// Opens a raw connection to one replica.
pub(crate) async fn connect_to(cluster: &Cluster, id: ReplicaId) -> (FrameReader, FrameWriter) {
    let file = cluster.committee();
    let key = file.committee.members[id.index()].link_key;
    connect_client(file.address(id).unwrap(), key, &Limits::default()).await.expect("connected")
}

pub(crate) async fn say(writer: &mut FrameWriter, message: &ToReplica) -> bool {
    writer.send(&[encode(message)]).await.is_ok()
}

/// The next message, or `None` at the end of the connection.
pub(crate) async fn receive(reader: &mut FrameReader) -> Option<ToClient> {
    let heard = tokio::time::timeout(PATIENCE, reader.next()).await.expect("not for ever");
    heard.ok().flatten().map(|frame| decode(&frame).expect("a message"))
}

// B4
// Faults: F-M01
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn malformed_bytes_close_only_their_connection() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    for nonsense in
        [vec![0xFF; 40], encode(&ToReplica::Follow { from: Sequence(1) })[..5].to_vec(), Vec::new()]
    {
        let (mut reader, mut writer) = connect(&cluster).await;
        assert!(matches!(receive(&mut reader).await, Some(ToClient::Welcome { .. })));
        let _ = writer.send(&[nonsense]).await;
        assert_eq!(receive(&mut reader).await, None);
    }
    assert_counts(&client, 1..=3).await;
    cluster.stop().await;
}

// P9
// Faults: F-K01
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_bad_signature_is_reported_and_closes_only_its_own_connection() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    let (mut reader, mut writer) = connect(&cluster).await;
    assert!(matches!(receive(&mut reader).await, Some(ToClient::Welcome { .. })));
    let session = KeyPair::generate().expect("random").public_key();
    let payload = Blob::new(b"forged".to_vec()).unwrap();
    let operations = BoundedVec::new(vec![Operation { author: None, query: false, payload }]).unwrap();
    let body = RequestBody { session, nonce: Nonce(1), salt: None, operations };
    let forged = Request { body: body.into(), signature: Signature([7; 64]) };
    let begun = Instant::now();
    assert!(say(&mut writer, &ToReplica::Submit(BoundedVec::new(vec![forged]).unwrap())).await);
    let Some(ToClient::Invalid { session: named, nonce, reason }) = receive(&mut reader).await else {
        panic!("the client is told")
    };
    assert_eq!((named, nonce), (session, Nonce(1)));
    assert!(!reason.is_empty());
    for expected in 1..=5 {
        assert_eq!(count_up(&client).await, expected, "another client behind the same address");
    }
    assert_eq!(receive(&mut reader).await, None, "the connection is closed");
    assert!(begun.elapsed() >= Duration::from_secs(2), "after a while, so that a flood is slow");
    cluster.stop().await;
}

// P9
// Faults: F-K01
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_connections_valid_signatures_limit_how_many_invalid_ones_are_checked() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let (mut reader, mut writer) = connect(&cluster).await;
    assert!(matches!(receive(&mut reader).await, Some(ToClient::Welcome { .. })));
    let good = request_of(&cluster, &KeyPair::generate().expect("random"));
    let bad = |number: u64| {
        let body = RequestBody { nonce: Nonce(number), ..RequestBody::clone(&good.body) };
        Request { body: body.into(), signature: good.signature }
    };
    let requests = std::iter::once(good.clone()).chain((2..200).map(bad)).collect();
    assert!(say(&mut writer, &ToReplica::Submit(BoundedVec::new(requests).unwrap())).await);
    let mut refused = Vec::new();
    while let Some(message) = receive(&mut reader).await {
        if let ToClient::Invalid { nonce, .. } = message {
            refused.push(nonce);
        }
    }
    // The replica checks one valid signature, then two invalid ones, and then no more.
    assert_eq!(refused, [Nonce(2), Nonce(3)]);
    cluster.stop().await;
}

// B1, B3
// Faults: F-K12
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_that_queries_and_never_reads_is_disconnected_while_others_continue() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    let (mut reader, mut writer) = connect(&cluster).await;
    // Keep querying until the connection closes. Send 100 queries at a time, because the replica
    // might otherwise answer them as fast as they arrive.
    let asking = tokio::spawn(async move {
        let ask = |id| {
            let query = Blob::new(b"big".to_vec()).unwrap();
            encode(&ToReplica::Query { id, min_sequence: Sequence(0), query })
        };
        for first in (0u64..).step_by(100) {
            let queries: Vec<Vec<u8>> = (first..first + 100).map(ask).collect();
            if writer.send(&queries).await.is_err() {
                return first;
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        0
    });
    assert_counts(&client, 1..=20).await;
    let asked = tokio::time::timeout(PATIENCE, asking).await.expect("disconnected").expect("asked");
    let mut answers = 0;
    while let Some(message) = receive(&mut reader).await {
        answers += u64::from(matches!(message, ToClient::Answer { .. }));
    }
    assert!(asked >= 40 && answers < 100, "{asked} MB were asked for, and {answers} MB were kept for it");
    cluster.stop().await;
}

/// Builds a request for this key's session.
pub(crate) fn request_of(cluster: &Cluster, key: &KeyPair) -> Request {
    crate::restarts::request(cluster, key, 1, b"up")
}

/// Returns the time that this client needs for ten consecutive operations.
async fn ten_operations(client: &Client) -> Duration {
    let begun = Instant::now();
    for _ in 0..10 {
        count_up(client).await;
    }
    begun.elapsed()
}

// P8: a new session's request costs 20 signatures besides its own, which allows 95 requests per
// second with a burst of 24.
// Faults: F-K17
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_flood_of_valid_requests_is_rate_limited_while_other_clients_continue() {
    let builder = Cluster::of(4).configure(|config| config.limits.client_signatures_per_second = 2000);
    let cluster = builder.start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    // Disks may be slow.
    let alone = ten_operations(&client).await;
    let (mut reader, mut writer) = connect(&cluster).await;
    let keys: Vec<KeyPair> = (0..250).map(|_| KeyPair::generate().expect("random")).collect();
    let sessions = keys.iter().map(KeyPair::public_key).collect();
    assert!(say(&mut writer, &ToReplica::Watch(BoundedVec::new(sessions).unwrap())).await);
    let begun = Instant::now();
    for portion in keys.chunks(25) {
        let requests = portion.iter().map(|key| request_of(&cluster, key)).collect();
        assert!(say(&mut writer, &ToReplica::Submit(BoundedVec::new(requests).unwrap())).await);
    }
    let counting = tokio::spawn(async move { ten_operations(&client).await });
    let mut settled = 0;
    while settled < keys.len() {
        if let ToClient::Results { reply, bundle, .. } = receive(&mut reader).await.expect("an answer") {
            assert_eq!(bundle.result_root(), Some(reply.body.result_root), "a part of a block, or all of it");
            settled += bundle.results.len();
        }
    }
    // The last batch is read after the time for the previous nine has passed, less the allowed
    // burst.
    let took = begun.elapsed();
    assert!(took >= Duration::from_millis(9 * 25 * 21 / 2 - 250), "{took:?}");
    let others = counting.await.expect("counted");
    assert!(
        others < alone + took,
        "the others did not wait for the flood: {others:?}, {alone:?} without it, and {took:?}"
    );
    cluster.stop().await;
}

// P8: each message costs half a millisecond, however small it is, with a burst of a quarter of a
// second.
// Faults: F-K17
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flood_of_messages_without_requests_is_rate_limited() {
    let builder = Cluster::of(4).configure(|config| config.limits.client_signatures_per_second = 2000);
    let cluster = builder.start(Counter::default).await.expect("started");
    let (mut reader, mut writer) = connect(&cluster).await;
    let mut frames = vec![encode(&ToReplica::Submit(BoundedVec::default())); 2000];
    frames.push(encode(&ToReplica::Session(KeyPair::generate().expect("random").public_key())));
    let begun = Instant::now();
    writer.send(&frames).await.expect("sent");
    while !matches!(receive(&mut reader).await.expect("an answer"), ToClient::Session { .. }) {}
    assert!(begun.elapsed() >= Duration::from_millis(700), "{:?}", begun.elapsed());
    cluster.stop().await;
}

// B1: a new client that is refused tries again, as real clients do.
// Faults: F-X01
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(target_os = "macos", ignore = "needs a host with several loopback addresses")]
#[cfg_attr(not(target_os = "macos"), ignore = "slow")]
async fn idle_clients_that_fill_all_slots_are_evicted_for_a_client_from_another_address() {
    let builder = Cluster::of(4).configure(|config| config.limits.client_connections = 3);
    let cluster = builder.start(Counter::default).await.expect("started");
    // The other members query the replica's status, and have their own connection slots.
    let has_asked = |id| cluster.report(ReplicaId(id)).unwrap().replicas[FIRST.index()].may_vote.is_some();
    until("all members have asked it", || (1..4).all(has_asked)).await;
    let before = Instant::now();
    let mut silent = Vec::new();
    for _ in 0..3 {
        let (mut reader, writer) = connect(&cluster).await;
        assert!(matches!(receive(&mut reader).await, Some(ToClient::Welcome { .. })));
        silent.push((reader, writer));
    }
    let file = cluster.committee();
    let address = file.address(FIRST).unwrap();
    let key = file.committee.members[FIRST.index()].link_key;
    let begun = Instant::now();
    let (mut newcomer, _writer) = loop {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind("127.0.0.9:0".parse().unwrap()).unwrap();
        let stream = socket.connect(address.parse().unwrap()).await.unwrap();
        if let Ok(connected) = connect_client_over(stream, address, key, &Limits::default()).await {
            break connected;
        }
        assert!(begun.elapsed() < PATIENCE, "it has no place");
        tokio::time::sleep(Duration::from_millis(500)).await;
    };
    assert!(before.elapsed() >= Duration::from_secs(9), "a pause costs nobody its place");
    assert!(matches!(receive(&mut newcomer).await, Some(ToClient::Welcome { .. })));
    let ended = tokio::time::timeout(PATIENCE, silent[0].0.next()).await.expect("closed");
    assert!(matches!(ended, Ok(None)), "an end, not a break: {ended:?}");
    cluster.stop().await;
}

/// Returns a replica's response to a request to change its behaviour.
async fn request_behaviour(cluster: &Cluster, id: ReplicaId) -> String {
    let (mut reader, mut writer) = connect_to(cluster, id).await;
    assert!(matches!(receive(&mut reader).await, Some(ToClient::Welcome { .. })));
    let behaviour = Blob::new(b"honest".to_vec()).unwrap();
    assert!(say(&mut writer, &ToReplica::Behave { id: 7, behaviour }).await);
    let Some(ToClient::Behaved { id: 7, refusal }) = receive(&mut reader).await else { panic!("no answer") };
    String::from_utf8(refusal.into_inner()).unwrap()
}

// B3: any client can send this request, so it must not occupy a thread.
#[test]
fn requests_to_change_behaviour_occupy_no_thread() {
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    let runtime = builder.worker_threads(2).max_blocking_threads(1).enable_all().build().unwrap();
    runtime.block_on(async {
        let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
        // Move the last replica to a cluster that is not a demo.
        cluster.stop_replica(LAST).await.expect("stopped");
        std::fs::remove_dir_all(data(&cluster)).expect("removed");
        let installed = NodeDir::new(cluster.home(LAST).unwrap()).committee();
        std::fs::write(installed, other_committee(&cluster, false).to_toml()).expect("installed");
        cluster.start_replica(LAST).await.expect("a replica of another cluster");
        let (release, released) = std::sync::mpsc::channel::<()>();
        // Occupy the only thread for blocking work.
        tokio::task::spawn_blocking(move || released.recv());
        assert_eq!(request_behaviour(&cluster, FIRST).await, "");
        let refusal = request_behaviour(&cluster, LAST).await;
        assert!(refusal.contains("is not a demo"), "{refusal}");
        drop(release);
        cluster.stop().await;
    });
}

// P14: nothing is resent here, so the replica itself must notice that its window has room again.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_beyond_the_window_wait_and_are_all_answered() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let keys: Vec<KeyPair> = (0..256).map(|_| KeyPair::generate().expect("random")).collect();
    let mut frames = vec![encode(&ToReplica::Watch(BoundedVec::truncated(
        keys.iter().map(KeyPair::public_key).collect(),
    )))];
    for nonce in 1..=12 {
        let requests = keys.iter().map(|key| crate::restarts::request(&cluster, key, nonce, b"up"));
        frames.push(encode(&ToReplica::Submit(BoundedVec::truncated(requests.collect()))));
    }
    let (mut reader, mut writer) = connect(&cluster).await;
    writer.send(&frames).await.expect("sent");
    let mut answered = std::collections::BTreeSet::new();
    while answered.len() < 12 * keys.len() {
        match receive(&mut reader).await.expect("still connected") {
            ToClient::Results { bundle, .. } => {
                answered.extend(bundle.results.iter().map(|result| (result.session, result.nonce)))
            }
            ToClient::Busy { session, nonce, .. } => answered.extend([(session, nonce)]),
            _ => {}
        }
    }
    cluster.stop().await;
}
