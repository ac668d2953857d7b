//! Tests that replicas refuse new ordered queries, and replay stored ones without revealing them.

use crate::damage::{REPLICAS_RECORD, log_of};
use crate::support::{PATIENCE, until};
use crate::wire::{connect_to, receive, say};
use outvote::application::Logic;
use outvote::committee::ReplicaId;
use outvote::protocol::{Blob, Nonce, Operation, Sequence};
use outvote::{
    Answer, Application, Cluster, CommitteeFile, Context, KeyPair, Mode, NodeDir, StateReader, StateWriter,
};
use outvote_crypto::{sign_body, sign_request};
use outvote_storage::{LogEntry, VotingStatus};
use outvote_transport::FrameReader;
use outvote_types::{
    Batch, Block, BoundedVec, Certificate, Digest, Domain, Epoch, Hashed, Header, Phase, Rank, Request,
    RequestBody, ToClient, ToReplica, View, Vote, decode, encode, merkle,
};
use std::sync::Arc;
use std::time::Duration;

const PASSWORD: &[u8] = b"the password";
const SECRET: &[u8] = b"the whole conversation";
const FIRST: ReplicaId = ReplicaId(0);
/// The first bytes of two kinds of records in the log.
const BLOCK_RECORD: u8 = 2;
const CERTIFICATE_RECORD: u8 = 3;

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

fn ordered_query(cluster: &Cluster, key: &KeyPair, nonce: u64) -> Request {
    let query = Operation { author: None, query: true, payload: Blob::new(PASSWORD.to_vec()).unwrap() };
    let operations = BoundedVec::truncated(vec![query]);
    let body = RequestBody { session: key.public_key(), nonce: Nonce(nonce), salt: None, operations };
    sign_request(key, &Domain::clients(&cluster.committee().committee.cluster_id()), body)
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

/// Appends a block to the log of a cluster's only replica, as if that had been stopped after
/// preparing the block and before committing it.
fn store_block(home: &NodeDir, request: Request) -> Sequence {
    let key = home.keys().unwrap().consensus;
    let domain = home.load_committee().unwrap().committee.domain();
    let mut log = log_of(home);
    let headers = log.records().filter_map(|entry| match entry.unwrap() {
        LogEntry::Record(stored) if stored.kind == REPLICAS_RECORD => {
            match decode::<(u8, Block)>(&stored.payload) {
                Ok((BLOCK_RECORD, block)) => Some(block.header.body),
                _ => None,
            }
        }
        _ => None,
    });
    let parent = headers.max_by_key(|header| header.sequence).unwrap();
    let sequence = parent.sequence.next();
    let requests = BoundedVec::truncated(vec![request]);
    let batch = Hashed::new(Batch { author: FIRST, lane_sequence: sequence.0, requests });
    let header = Header {
        sequence,
        parent: parent.id(),
        time: parent.time.next(),
        batches: BoundedVec::truncated(vec![batch.reference()]),
        payload_root: merkle::root(&batch.payload_leaves()),
        new_view_digest: None,
        ..parent
    };
    let vote = Vote { phase: Phase::Prepare, view: header.view, sequence, id: header.id(), replica: FIRST };
    let votes = BoundedVec::truncated(vec![(FIRST, sign_body(&key, &domain, vote).signature)]);
    let certificate = Certificate { phase: vote.phase, view: vote.view, sequence, id: vote.id, votes };
    let VotingStatus::Held(held) = log.promises() else { panic!("the replica has voted") };
    let (counter, epoch, view, lease, _, _): (u64, Epoch, View, Sequence, Rank, Digest) =
        decode(&held.payload).unwrap();
    let voting_state = encode(&(counter + 1, epoch, view, lease.max(sequence), header.rank(), vote.id));
    let block =
        Block { header: sign_body(&key, &domain, header), batches: BoundedVec::truncated(vec![batch]) };
    for record in [encode(&(BLOCK_RECORD, block)), encode(&(CERTIFICATE_RECORD, certificate))] {
        log.append(REPLICAS_RECORD, &record).unwrap();
    }
    log.promise(&voting_state).unwrap();
    log.sync().unwrap();
    log.seal().unwrap();
    sequence
}

/// Asks one replica for the session's queries in every way that the protocol offers.
async fn pry(cluster: &Cluster, key: &KeyPair, sequence: Sequence, last: Sequence) {
    let executed = cluster.handle(FIRST).unwrap().last_executed();
    until("the replica has the blocks", || *executed.borrow() >= last).await;
    let session = key.public_key();
    let (mut reader, mut writer) = connect_to(cluster, FIRST).await;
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

// R14
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_ordered_query_is_refused_and_stored_ones_are_replayed_in_private() {
    let mut cluster =
        Cluster::of(1).mode(Mode::Federated).checkpoint_interval(8).start(|| Vault).await.unwrap();
    let key = Arc::new(KeyPair::generate().unwrap());
    let (mut reader, mut writer) = connect_to(&cluster, FIRST).await;
    let requests = BoundedVec::truncated(vec![ordered_query(&cluster, &key, 1)]);
    assert!(say(&mut writer, &ToReplica::Submit(requests)).await);
    listen(&mut reader, |message| matches!(message, ToClient::Busy { retry_after_ms: u32::MAX, .. })).await;
    cluster.client().await.unwrap().execute("first").await.unwrap();

    // The log gets two prepared blocks with ordered queries. One is ahead of its turn, and so is
    // held first.
    let home = NodeDir::new(cluster.home(FIRST).unwrap());
    cluster.stop_replica(FIRST).await.unwrap();
    let [_, released] = [2, 1].map(|nonce| store_block(&home, ordered_query(&cluster, &key, nonce)));
    cluster.start_replica(FIRST).await.unwrap();
    let stranger = cluster.client().await.unwrap();
    let last = stranger.execute("public").await.unwrap().sequence;
    assert_eq!(stranger.open(key.clone(), None).await.unwrap().next_nonce().await, Ok(Nonce(3)));
    pry(&cluster, &key, released, last).await;

    // The stream still passes all of a client's checks.
    let mut stream = stranger.follow(Sequence(1)).await.unwrap();
    let mut applied = Vec::new();
    while applied.len() < 2 {
        let block = tokio::time::timeout(PATIENCE, stream.next()).await.unwrap().unwrap().unwrap();
        applied.extend(block.applied().map(|operation| operation.payload.to_vec()));
    }
    assert_eq!(applied, [b"first".to_vec(), b"public".to_vec()]);

    // A block that is read from disk no longer says which of its results belong to queries.
    for _ in 0..8 {
        stranger.execute("more").await.unwrap();
    }
    cluster.stop_replica(FIRST).await.unwrap();
    cluster.start_replica(FIRST).await.unwrap();
    pry(&cluster, &key, released, last).await;
    cluster.stop().await;
}
