//! The stream of committed operations.

use crate::restarts::request;
use crate::support::{BIG_BYTES, Counter, count_up, settled, submit};
use outvote::client::untyped::{Outcome, Submission};
use outvote::keys::SessionKey;
use outvote::protocol::{ResultKind, Sequence};
use outvote::{Answer, Client, Cluster, KeyPair};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Follows the stream until `count` operations were applied, and returns their payloads and the
/// next cursor.
async fn take(client: &Client, from: Sequence, count: usize) -> (Vec<Vec<u8>>, Sequence) {
    let mut follow = client.follow(from).await.expect("followed");
    let mut payloads = Vec::new();
    let mut cursor = from;
    while payloads.len() < count {
        let block = follow.next().await.expect("goes on").expect("a block");
        assert_eq!(block.header.sequence, cursor, "no block is left out or repeated");
        payloads.extend(block.applied().map(|operation| operation.payload.to_vec()));
        // A user's database would store the cursor together with the block's changes.
        cursor = block.header.sequence.next();
    }
    (payloads, cursor)
}

// Faults: F-K12
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stored_cursor_resumes_exactly_once() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let writer = cluster.client().await.expect("connected");
    for index in 0..5 {
        submit(&writer, format!("first {index}").as_bytes()).await;
    }
    let reader = cluster.client().await.expect("connected");
    let (first, cursor) = take(&reader, Sequence(1), 5).await;
    drop(reader);
    for index in 0..100 {
        submit(&writer, format!("second {index}").as_bytes()).await;
    }
    let reader = cluster.client().await.expect("connected again");
    let (second, cursor) = take(&reader, cursor, 60).await;
    drop(reader);
    let reader = cluster.client().await.expect("connected again");
    let (third, _) = take(&reader, cursor, 40).await;
    let wanted = (0..5).map(|index| format!("first {index}"));
    let wanted = wanted.chain((0..100).map(|index| format!("second {index}")));
    let seen: Vec<Vec<u8>> = [first, second, third].concat();
    assert_eq!(seen, wanted.map(String::into_bytes).collect::<Vec<_>>());
    cluster.stop().await;
}

/// The number of requests whose results together exceed one message. A single request may not have
/// that much (E12).
const BIG_REQUESTS: u64 = 12;

fn assert_big(answer: &Answer) {
    let Answer::Done(bytes) = answer else { panic!("refused: {answer:?}") };
    assert_eq!(bytes.len(), BIG_BYTES);
}

// E3, E12: requests that were held for an earlier one of their session are executed with it, so all
// results are in one block.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn results_longer_than_a_message_come_in_pages() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let key = Arc::new(KeyPair::generate().expect("random"));
    let signer: SessionKey = Arc::<KeyPair>::clone(&key);
    let client = Client::builder(cluster.committee().clone()).identity(signer).connect().await;
    let client = client.expect("connected");
    // Each outcome lets the session have one more request in flight.
    for _ in 0..BIG_REQUESTS {
        count_up(&client).await;
    }
    let start = |nonce| client.start_signed(request(&cluster, &key, nonce, b"big"));
    let first = BIG_REQUESTS + 1;
    let mut started: Vec<Submission> = (first + 1..first + BIG_REQUESTS).map(start).collect();
    let mut follow = client.follow(Sequence(1)).await.expect("followed");
    // The client resends the requests after a second, and they are held again.
    let mut held = BTreeSet::new();
    while held.len() < started.len() {
        let block = follow.next().await.expect("goes on").expect("a block");
        let leaves = block.operations.iter().map(|operation| &operation.leaf);
        held.extend(leaves.filter(|leaf| leaf.kind == ResultKind::Held).map(|leaf| leaf.request));
    }
    started.push(start(first));
    let mut places = BTreeSet::new();
    for submission in started {
        let finished = settled(&client, submission.finished().await.expect("submitted")).await;
        let Outcome::Committed(done) = finished.outcome else {
            panic!("not committed: {:?}", finished.outcome)
        };
        assert_big(done.answer().expect("an answer"));
        places.insert(done.sequence);
    }
    assert_eq!(places.len(), 1, "one block has them all");
    let mut block = follow.next().await.expect("goes on").expect("a block");
    while !places.contains(&block.header.sequence) {
        block = follow.next().await.expect("goes on").expect("a block");
    }
    assert_eq!(block.applied().count() as u64, BIG_REQUESTS);
    block.applied().for_each(|operation| assert_big(&operation.answer));
    assert_eq!(count_up(&client).await, 2 * BIG_REQUESTS + 1);
    cluster.stop().await;
}
