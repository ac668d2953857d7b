//! Tests that no client sees another client's queries or their responses, also on a slow link.

use crate::support::{PATIENCE, settled, until};
use crate::wire::{connect_to, receive, say};
use outvote::application::Logic;
use outvote::client::{ClientConfig, Outcome};
use outvote::committee::ReplicaId;
use outvote::protocol::{Blob, Nonce, Operation, Sequence};
use outvote::{
    Answer, Application, Client, Cluster, CommitteeFile, Context, KeyPair, StateReader, StateWriter,
};
use outvote_crypto::sign_request;
use outvote_transport::FrameReader;
use outvote_types::client::Bundle;
use outvote_types::{BoundedVec, Domain, RequestBody, ToClient, ToReplica, encode};
use std::sync::Arc;
use std::time::Duration;

const PASSWORD: &[u8] = b"the password";
const SECRET: &[u8] = b"the whole conversation";
const FIRST: ReplicaId = ReplicaId(0);

/// Reveals a secret to those who know the password. It does not ask for any concealment.
struct Vault;

impl Application for Vault {
    fn apply(&self, _: &Context, operation: &[u8], _: &mut StateWriter<'_>) -> Answer {
        Answer::done(operation.to_vec())
    }

    fn query(&self, query: &[u8], _: &StateReader<'_>) -> Answer {
        if query == PASSWORD { Answer::done(SECRET.to_vec()) } else { Answer::refused("denied", "no") }
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

fn operation(payload: &[u8], query: bool) -> Operation {
    Operation { author: None, query, payload: Blob::new(payload.to_vec()).unwrap() }
}

/// Returns a committee file whose addresses delay the traffic in both directions.
pub(crate) async fn behind_delay(cluster: &Cluster, delay: Duration) -> CommitteeFile {
    let file = cluster.client_with_delay(delay).await.unwrap().committee().clone();
    assert_ne!(file.addresses, cluster.committee().addresses);
    file
}

/// Reads messages up to the first that satisfies `is_last`, and checks that none has a secret.
async fn listen(reader: &mut FrameReader, is_last: impl Fn(&ToClient) -> bool) {
    loop {
        let message = receive(reader).await.expect("the connection stays open");
        for secret in [PASSWORD, SECRET] {
            assert!(!encode(&message).windows(secret.len()).any(|bytes| bytes == secret), "{message:?}");
        }
        if is_last(&message) {
            return;
        }
    }
}

/// Sends a query through consensus, as clients of earlier releases do on a slow link. It arrives
/// ahead of its turn, so it is held first. Returns its block and the last block.
async fn order_a_query(cluster: &Cluster, client: &Client, key: &KeyPair) -> (Sequence, Sequence) {
    let domain = Domain::clients(&cluster.committee().committee.cluster_id());
    let start = |nonce, operation| {
        let operations = BoundedVec::truncated(vec![operation]);
        let body = RequestBody { session: key.public_key(), nonce: Nonce(nonce), operations };
        client.start_signed(sign_request(key, &domain, body))
    };
    let executed = cluster.handle(FIRST).unwrap().last_executed();
    let before = *executed.borrow();
    let early = start(2, operation(PASSWORD, true));
    until("the query is held", || *executed.borrow() > before).await;
    let mut blocks = Vec::new();
    for (nonce, submission) in [(1, start(1, operation(PASSWORD, true))), (2, early)] {
        let finished = settled(client, submission.finished().await.unwrap()).await;
        let Outcome::Committed(done) = finished.outcome else { panic!("request {nonce}: {finished:?}") };
        assert_eq!(done.answer(), Some(&Answer::done(SECRET.to_vec())), "its sender gets the response");
        blocks.push(done.sequence);
    }
    (blocks[0], client.execute("public").await.unwrap().sequence)
}

/// Asks one replica for the session's queries in every way that the protocol offers.
async fn pry(cluster: &Cluster, key: &KeyPair, (sequence, last): (Sequence, Sequence)) {
    let executed = cluster.handle(FIRST).unwrap().last_executed();
    until("the replica has the blocks", || *executed.borrow() >= last).await;
    let (session, (mut reader, mut writer)) = (key.public_key(), connect_to(cluster, FIRST).await);
    for (nonce, position) in [(Nonce(1), 0), (Nonce(2), 1)] {
        assert!(say(&mut writer, &ToReplica::Ask { session, nonce }).await);
        listen(&mut reader, |message| matches!(message, ToClient::Results { .. })).await;
        let by_name = ToReplica::Receipt { id: 1, session, nonce, index: 0 };
        for ask in [by_name, ToReplica::ReceiptAt { id: 2, sequence, position }] {
            assert!(say(&mut writer, &ask).await);
            listen(&mut reader, |message| matches!(message, ToClient::Receipt { .. })).await;
        }
    }
    assert!(say(&mut writer, &ToReplica::Follow { from: Sequence(1) }).await);
    listen(
        &mut reader,
        |message| matches!(message, ToClient::Block { reply, .. } if reply.body.sequence == last),
    )
    .await;
}

// R7, R14
async fn queries_stay_private(delay: Duration) {
    let mut cluster = Cluster::of(4).checkpoint_interval(2).start(|| Vault).await.unwrap();
    let file = behind_delay(&cluster, delay).await;
    let key = Arc::new(KeyPair::generate().unwrap());
    let (mut watcher, mut writer) = connect_to(&cluster, FIRST).await;
    assert!(say(&mut writer, &ToReplica::Watch(BoundedVec::truncated(vec![key.public_key()]))).await);

    let tunables = ClientConfig { deadline_ms: 30_000, query_patience_ms: 1, ..ClientConfig::default() };
    let builder = Client::builder(file).follow_changes(false).tunables(tunables).connect_timeout(PATIENCE);
    let client = builder.identity(key.clone()).connect().await.unwrap();
    let answered = client.query_latest(PASSWORD).await.unwrap();
    assert_eq!((answered.answer, answered.ordered), (Answer::done(SECRET.to_vec()), false));
    assert_eq!(client.next_nonce().await, Ok(Nonce(1)), "a read is no write");

    // Let the first leader's empty block pass.
    let stranger = cluster.client().await.unwrap();
    let first = stranger.execute("first").await.unwrap().sequence;
    let executed = cluster.handle(FIRST).unwrap().last_executed();
    until("the replica has the block", || *executed.borrow() >= first).await;
    let blocks = order_a_query(&cluster, &client, &key).await;
    let is_last = |bundle: &Bundle| bundle.results.iter().any(|one| one.nonce.0 == 3);
    listen(&mut watcher, |message| matches!(message, ToClient::Results { bundle, .. } if is_last(bundle)))
        .await;
    pry(&cluster, &key, blocks).await;

    // The stream still passes all of a client's checks, which earlier releases share.
    let (mut stream, mut applied) = (stranger.follow(Sequence(1)).await.unwrap(), Vec::new());
    while applied.len() < 2 {
        let block = tokio::time::timeout(PATIENCE, stream.next()).await.unwrap().unwrap().unwrap();
        applied.extend(block.applied().map(|operation| operation.payload.to_vec()));
    }
    assert_eq!(applied, [b"first".to_vec(), b"public".to_vec()]);

    // A block that is read from disk no longer says which of its results belong to queries.
    for _ in 0..4 {
        stranger.execute("more").await.unwrap();
    }
    cluster.stop_replica(FIRST).await.unwrap();
    cluster.start_replica(FIRST).await.unwrap();
    pry(&cluster, &key, blocks).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn queries_stay_private_on_a_fast_link() {
    queries_stay_private(Duration::ZERO).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn queries_stay_private_with_200_ms_of_delay_each_way() {
    queries_stay_private(Duration::from_millis(200)).await;
}
