//! Tests what a replica still knows and serves after a restart.

use crate::support::{Counter, PATIENCE, assert_counts, count_of, count_up, own, until, until_caught_up};
use crate::wire::{connect_to, receive, say};
use outvote::committee::ReplicaId;
use outvote::protocol::{Blob, Nonce, Operation, ResultKind, Sequence};
use outvote::{Cluster, KeyPair, Mode};
use outvote_crypto::sign_request;
use outvote_testkit::until_async;
use outvote_transport::{FrameReader, FrameWriter};
use outvote_types::client::OperationOutcome;
use outvote_types::{BoundedVec, Domain, Request, RequestBody, ToClient, ToReplica};
use std::time::Duration;

const FOLLOWER: ReplicaId = ReplicaId(2);
const LAST: ReplicaId = ReplicaId(3);

/// Builds a request with one operation for this key's session.
pub(crate) fn request(cluster: &Cluster, key: &KeyPair, nonce: u64, payload: &[u8]) -> Request {
    let payload = Blob::new(payload.to_vec()).unwrap();
    let operations = BoundedVec::new(vec![Operation { author: None, query: false, payload }]).unwrap();
    let body = RequestBody { session: key.public_key(), nonce: Nonce(nonce), salt: None, operations };
    sign_request(key, &Domain::clients(&cluster.committee().committee.cluster_id()), body)
}

/// Opens a raw connection that receives this session's results.
async fn watch(cluster: &Cluster, id: ReplicaId, key: &KeyPair) -> (FrameReader, FrameWriter) {
    let (mut reader, mut writer) = connect_to(cluster, id).await;
    assert!(matches!(receive(&mut reader).await, Some(ToClient::Welcome { .. })));
    assert!(say(&mut writer, &ToReplica::Watch(BoundedVec::new(vec![key.public_key()]).unwrap())).await);
    (reader, writer)
}

/// Submits a request with one operation, and waits for its result.
async fn submit(connection: &mut (FrameReader, FrameWriter), request: &Request) -> OperationOutcome {
    let (reader, writer) = connection;
    let submission = ToReplica::Submit(BoundedVec::new(vec![request.clone()]).unwrap());
    assert!(say(writer, &submission).await);
    loop {
        if let ToClient::Results { reply, bundle, .. } = receive(reader).await.expect("an answer") {
            assert_eq!(bundle.result_root(), Some(reply.body.result_root), "proven");
            let found = bundle.results.iter().find(|result| result.request == request.digest());
            if let Some(found) = found {
                return found.operations[0].clone();
            }
        }
    }
}

// P8: after a restart, the pool has forgotten the executed requests, but the archive has not.
// Faults: F-K04
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_request_from_before_a_restart_is_answered_and_is_neither_relayed_nor_held_against_the_leader() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let key = KeyPair::generate().expect("random");
    let first = request(&cluster, &key, 1, b"first");
    let mut connection = watch(&cluster, ReplicaId(0), &key).await;
    let result = submit(&mut connection, &first).await;
    assert_eq!((result.kind, count_of(&result.answer)), (ResultKind::Applied, 1));
    assert_eq!(count_up(&cluster.client().await.expect("connected")).await, 2);
    until_caught_up(&cluster, FOLLOWER, ReplicaId(0)).await;

    cluster.stop_replica(FOLLOWER).await.expect("stopped");
    cluster.start_replica(FOLLOWER).await.expect("started");
    // The replica has executed these blocks, and its peers tell it again that they are committed.
    let level = |id| {
        let own = own(&cluster, id);
        (own.committed, own.executed)
    };
    // Two consecutive operations took at least two blocks.
    until("it is back", || level(FOLLOWER).0 >= 2 && level(FOLLOWER) == level(ReplicaId(0))).await;
    let next_block = Sequence(own(&cluster, FOLLOWER).committed + 1);
    let mut connection = watch(&cluster, FOLLOWER, &key).await;
    for _ in 0..3 {
        let again = submit(&mut connection, &first).await;
        assert_eq!(again, result, "what came of it the first time");
    }
    // Many copies in one message are answered within the connection's fair share, at no cost to
    // other clients.
    let copies = BoundedVec::new(vec![first.clone(); 200]).unwrap();
    assert!(say(&mut connection.1, &ToReplica::Submit(copies)).await);
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 3);
    // Wait as long as necessary for the first result. The others follow quickly.
    while !matches!(receive(&mut connection.0).await.expect("an answer"), ToClient::Results { .. }) {}
    let mut answers = 1;
    while let Ok(heard) = tokio::time::timeout(Duration::from_millis(500), receive(&mut connection.0)).await {
        answers += usize::from(matches!(heard.expect("goes on"), ToClient::Results { .. }));
    }
    assert!(answers <= 200, "{answers} answers");
    // Wait longer than any view timeout, because a relayed request would make the replica suspect
    // the leader.
    tokio::time::sleep(Duration::from_millis(1500)).await;
    assert_eq!(own(&cluster, FOLLOWER).pending, 0);

    // A different request with that nonce is new, so it is ordered and rejected for reusing the
    // nonce.
    let other = request(&cluster, &key, 1, b"other");
    assert_eq!(submit(&mut connection, &other).await.kind, ResultKind::NonceReused);
    let last = request(&cluster, &key, 2, b"next");
    let next = submit(&mut connection, &last).await;
    assert_eq!((next.kind, count_of(&next.answer)), (ResultKind::Applied, 4));
    // A leader that had received the first request would have ordered it again. The number of
    // blocks proves nothing, because a pause of the machine causes a view change, which adds a
    // block.
    let mut follow = client.follow(next_block).await.expect("followed");
    let mut ordered = Vec::new();
    while !ordered.contains(&last.digest()) {
        let block = follow.next().await.expect("goes on").expect("a block");
        ordered.extend(block.operations.iter().map(|operation| operation.leaf.request));
    }
    assert!(!ordered.contains(&first.digest()));
    cluster.stop().await;
}

// A stopped node keeps nothing open: neither for a connection that it was serving, nor for queued
// signature checks whose requests it would have looked up in the state database.
// Faults: F-P16
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_is_stopped_amid_a_flood_of_requests_can_be_started_at_once() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let keys: Vec<KeyPair> = (0..8).map(|_| KeyPair::generate().expect("random")).collect();
    let flood = |key: &KeyPair| {
        let requests = (1..=250).map(|nonce| request(&cluster, key, nonce, b"flood")).collect();
        ToReplica::Submit(BoundedVec::new(requests).unwrap())
    };
    let floods: Vec<ToReplica> = keys.iter().map(flood).collect();
    for _ in 0..4 {
        let mut connections = Vec::new();
        for (key, flood) in keys.iter().zip(&floods) {
            let mut connection = watch(&cluster, FOLLOWER, key).await;
            assert!(say(&mut connection.1, flood).await);
            connections.push(connection);
        }
        cluster.stop_replica(FOLLOWER).await.expect("stopped");
        cluster.start_replica(FOLLOWER).await.expect("started");
    }
    assert!(count_up(&cluster.client().await.expect("connected")).await > 0);
    cluster.stop().await;
}

// C6, D5: when old blocks are deleted, the last stable checkpoint survives a restart, even if the
// database has advanced since.
// Faults: F-X05
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn the_last_checkpoint_is_served_after_all_replicas_that_have_it_restart() {
    // Stay far from the next checkpoint, because each view change after a pause of the disk or the
    // machine adds a block.
    const INTERVAL: u64 = 192;
    const LAST_COUNT: u64 = INTERVAL + 118;
    let builder =
        Cluster::of(4).checkpoint_interval(INTERVAL).configure(|config| config.limits.retain_blocks = 4);
    let mut cluster = builder.start(Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    cluster.stop_replica(LAST).await.expect("stopped");
    assert_counts(&client, 2..=INTERVAL).await;
    // About 7 MB follow the checkpoint, so each replica flushes its database before the next one.
    let payload = [b'x'; 60_000];
    for expected in INTERVAL + 1..=LAST_COUNT {
        assert_eq!(crate::support::submit(&client, &payload).await, expected);
    }
    drop(client);
    let others = || (0..3).map(ReplicaId);
    for id in others() {
        until("all is told", || own(&cluster, id).executed >= LAST_COUNT).await;
        until("the checkpoint is stable", || own(&cluster, id).stable_checkpoint == INTERVAL).await;
    }
    for id in others() {
        cluster.stop_replica(id).await.expect("stopped");
    }
    for id in others() {
        cluster.start_replica(id).await.expect("started");
    }
    // No client writes, so there is no later checkpoint, and the replica that was offline needs
    // this one.
    cluster.start_replica(LAST).await.expect("started");
    until("it has caught up", || own(&cluster, LAST).executed >= LAST_COUNT).await;
    assert_eq!(own(&cluster, LAST).stable_checkpoint, INTERVAL, "no later checkpoint was made");
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, LAST_COUNT + 1);
    cluster.stop().await;
}

// The state is not flushed after every block, so a restart replays the latest blocks from the log.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_first_local_query_after_a_restart_sees_the_replayed_blocks() {
    const RESTARTS: usize = 20;
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_counts(&client, 1..=3).await;
    drop(client);
    let local_count = async |cluster: &Cluster| {
        let (_, answer) = cluster.handle(FOLLOWER).unwrap().query(Vec::new()).await.expect("an answer");
        count_of(&answer)
    };
    until_async("the replica executes the operations", PATIENCE, async || {
        (local_count(&cluster).await >= 3).then_some(())
    })
    .await;
    for _ in 0..RESTARTS {
        cluster.stop_replica(FOLLOWER).await.expect("stopped");
        cluster.start_replica(FOLLOWER).await.expect("started");
        assert_eq!(local_count(&cluster).await, 3);
    }
    cluster.stop().await;
}

// E11: the execution queue takes only 264 blocks at once, and no checkpoint flushes the state.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_local_query_does_not_overtake_a_replay_that_is_longer_than_the_execution_queue() {
    const BLOCKS: u64 = 300;
    const ONLY: ReplicaId = ReplicaId(0);
    let mut cluster = Cluster::of(1).mode(Mode::Federated).start(Counter::default).await.expect("started");
    assert_counts(&cluster.client().await.expect("connected"), 1..=BLOCKS).await;
    for _ in 0..3 {
        cluster.stop_replica(ONLY).await.expect("stopped");
        cluster.start_replica(ONLY).await.expect("started");
        let node = cluster.handle(ONLY).unwrap();
        let (_, answer) = until_async("an answer", PATIENCE, async || node.query(Vec::new()).await).await;
        assert_eq!(count_of(&answer), BLOCKS);
    }
    cluster.stop().await;
}

// E2: the last confirmed block may have to be committed again, and its nonce must count as used.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_new_client_with_the_same_key_can_write_after_all_replicas_have_crashed() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let key = std::sync::Arc::new(KeyPair::generate().unwrap());
    for expected in 1..=6 {
        let builder = outvote::Client::builder(cluster.committee().clone()).identity(key.clone());
        let client = builder.connect().await.expect("connected");
        assert_eq!(count_up(&client).await, expected);
        drop(client);
        for id in 0..4 {
            cluster.kill_replica(ReplicaId(id)).await.expect("killed");
        }
        for id in 0..4 {
            cluster.start_replica(ReplicaId(id)).await.expect("started again");
        }
    }
    cluster.stop().await;
}
