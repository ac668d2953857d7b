//! Tests that queries know their caller, and that a private application tells strangers nothing.

use crate::messenger::{Command, Messenger, Query};
use crate::privacy::behind_delay;
use crate::support::{PATIENCE, settled, until};
use crate::wire::{connect_to, receive, say};
use outvote::blobs::{BlobError, Manifest};
use outvote::client::ClientConfig;
use outvote::client::untyped::{Outcome, Relay, RelayError};
use outvote::codec::Codec;
use outvote::committee::ReplicaId;
use outvote::prelude::*;
use outvote::proofs::ProvenResponse;
use outvote::protocol::{Blob, Nonce, Operation, Sequence};
use outvote::{Answer, CommitteeFile, Digest, KeyPair};
use outvote_crypto::{Sign, sign_caller_query, sign_request};
use outvote_transport::{FrameReader, FrameWriter};
use outvote_types::caller::{CallerQuery, Purpose, introduction_bytes};
use outvote_types::{BoundedVec, Domain, Request, RequestBody, Signature, ToClient, ToReplica, encode};
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

const SECRET: &str = "meet me at the lighthouse";
const FIRST: ReplicaId = ReplicaId(0);

fn key() -> Arc<KeyPair> {
    Arc::new(KeyPair::generate().unwrap())
}

fn domain(cluster: &Cluster) -> Domain {
    Domain::clients(&cluster.committee().committee.cluster_id())
}

async fn connect(file: &CommitteeFile, key: &Arc<KeyPair>) -> TypedClient<Messenger> {
    let tunables = ClientConfig { deadline_ms: 60_000, ..ClientConfig::default() };
    let builder = Client::builder(file.clone()).follow_changes(false).tunables(tunables);
    builder.connect_timeout(PATIENCE).identity(key.clone()).connect().await.unwrap().typed()
}

fn request(cluster: &Cluster, key: &KeyPair, nonce: u64, command: &Command) -> Request {
    let operation =
        Operation { author: None, query: false, payload: Blob::new(command.to_bytes().unwrap()).unwrap() };
    let operations = BoundedVec::truncated(vec![operation]);
    sign_request(
        key,
        &domain(cluster),
        RequestBody { session: key.public_key(), nonce: Nonce(nonce), salt: None, operations },
    )
}

/// Returns the message that proves `key` to the replica `to`.
pub(crate) fn introduction(cluster: &Cluster, key: &KeyPair, to: ReplicaId) -> ToReplica {
    let link_key = cluster.committee().committee.members[to.index()].link_key;
    let signature = key.sign_bytes(&introduction_bytes(&domain(cluster), &link_key));
    ToReplica::Introduce { key: key.public_key(), signature }
}

/// A stranger's connection, on which no message may mention the secret or its author.
struct Stranger {
    connection: (FrameReader, FrameWriter),
    author: PublicKey,
}

impl Stranger {
    async fn ask(&mut self, message: ToReplica, is_response: fn(&ToClient) -> bool) -> ToClient {
        assert!(say(&mut self.connection.1, &message).await);
        loop {
            let heard = receive(&mut self.connection.0).await.expect("the connection stays open");
            for secret in [SECRET.as_bytes(), &self.author.0, self.author.to_hex().as_bytes()] {
                assert!(!encode(&heard).windows(secret.len()).any(|bytes| bytes == secret), "{heard:?}");
            }
            assert!(!matches!(heard, ToClient::Results { .. } | ToClient::Block { .. }), "{heard:?}");
            if is_response(&heard) {
                return heard;
            }
        }
    }

    /// Returns the code with which a query is rejected.
    async fn rejection_of(&mut self, query: Vec<u8>) -> String {
        let query = ToReplica::Query { id: 1, min_sequence: Sequence(0), query: Blob::new(query).unwrap() };
        match self.ask(query, |heard| matches!(heard, ToClient::Answer { .. })).await {
            ToClient::Answer { answer: Answer::Refused { code, .. }, .. } => code,
            other => panic!("{other:?}"),
        }
    }

    /// Asks for the author's first two requests in every way that the protocol offers.
    async fn pry(&mut self, last: Sequence) {
        let session = self.author;
        assert!(say(&mut self.connection.1, &ToReplica::Session(session)).await);
        let mut receipts = Vec::new();
        for nonce in [Nonce(1), Nonce(2)] {
            self.ask(ToReplica::Ask { session, nonce }, |heard| matches!(heard, ToClient::NotYet(_))).await;
            receipts.push(ToReplica::Receipt { id: 1, session, nonce, index: 0 });
        }
        receipts.extend((1..=last.0).map(|at| ToReplica::ReceiptAt {
            id: 1,
            sequence: Sequence(at),
            position: 0,
        }));
        for ask in receipts {
            let heard = self.ask(ask, |heard| matches!(heard, ToClient::Receipt { .. })).await;
            assert_eq!(heard, ToClient::Receipt { id: 1, parts: None });
        }
        self.ask(ToReplica::Follow { from: Sequence(1) }, |heard| {
            matches!(heard, ToClient::StreamGone { .. })
        })
        .await;
        for name in ["status".to_owned(), "evidence".into(), "directory".into(), session.to_hex()] {
            let inspect = ToReplica::Inspect { id: 7, what: Blob::new(name.into_bytes()).unwrap() };
            self.ask(inspect, |heard| matches!(heard, ToClient::Report { id: 7, .. })).await;
        }
    }
}

// R15, R16
async fn a_stranger_learns_nothing(delay: Duration) {
    let cluster = Cluster::start(4, || Messenger.into_application()).await.unwrap();
    let file = behind_delay(&cluster, delay).await;
    let keys = [key(), key(), key()];
    let [a, b, _] = [0, 1, 2].map(|index| keys[index].public_key());
    let mut stranger = Stranger { connection: connect_to(&cluster, FIRST).await, author: a };
    assert!(say(&mut stranger.connection.1, &introduction(&cluster, &keys[2], FIRST)).await);
    stranger
        .ask(ToReplica::Watch(BoundedVec::truncated(vec![a])), |heard| {
            matches!(heard, ToClient::Report { .. })
        })
        .await;

    let (ada, ben, eve) =
        tokio::join!(connect(&file, &keys[0]), connect(&file, &keys[1]), connect(&file, &keys[2]));
    let (_, sent) = ada.execute(Command::Send(b, SECRET.into())).with_details().await.unwrap();
    let rejected = ada.execute(Command::Send(a, SECRET.into())).await;
    assert!(matches!(rejected, Err(CallError::Application(text)) if text == SECRET));
    let (proven, nothing, receipt) = tokio::join!(
        ben.query_with_proof(Query::With(a)),
        eve.query_latest(Query::With(a)),
        ada.receipt(&sent)
    );
    let proven = proven.unwrap();
    let committee = &file.committee;
    assert_eq!((proven.response, nothing.unwrap()), (vec![SECRET.to_owned()], vec![]));
    assert!(receipt.unwrap().verify(committee).unwrap().payload.ends_with(SECRET.as_bytes()));
    let verify = |caller| {
        ProvenResponse::verify_as::<Messenger>(committee, caller, &Query::With(a), proven.proof.clone())
    };
    assert_eq!((verify(b).is_ok(), verify(a).is_ok()), (true, false), "the proof names its caller");

    let executed = cluster.handle(FIRST).unwrap().last_executed();
    until("the replica has the blocks", || *executed.borrow() >= proven.sequence).await;
    stranger.pry(proven.sequence).await;
    let replayed = Client::caller_query(b, Query::With(a).to_bytes().unwrap()).unwrap();
    assert_eq!(stranger.rejection_of(replayed).await, "caller-not-proven");
    let refusal = match eve.untyped().follow(Sequence(1)).await {
        Ok(mut blocks) => blocks.next().await.unwrap().err(),
        Err(error) => Some(error),
    };
    assert!(refusal.is_some_and(|error| error.to_string().contains("private")));
    for path in ["/status", "/metrics", "/readyz", "/openapi.json"] {
        let address = cluster.http(FIRST).unwrap().to_string();
        let page = outvote_testkit::http::get(&address, path).await.unwrap_or_else(|error| error.to_string());
        assert!(![SECRET, &a.to_hex(), &b.to_hex()].iter().any(|secret| page.contains(secret)), "{page}");
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stranger_learns_nothing_on_a_fast_link() {
    a_stranger_learns_nothing(Duration::ZERO).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_stranger_learns_nothing_with_200_ms_of_delay_each_way() {
    a_stranger_learns_nothing(Duration::from_millis(200)).await;
}

// P8, P16, R16: the copy has no valid signature, so its response shows whether it was verified.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_connection_that_has_proven_the_key_gets_results_for_an_unverified_copy() {
    let cluster = Cluster::start(4, || Messenger.into_application()).await.unwrap();
    let user = key();
    let signed = request(&cluster, &user, 1, &Command::Send(key().public_key(), SECRET.into()));
    let client = connect(cluster.committee(), &user).await;
    let submission = client.untyped().start_signed(signed.clone());
    let finished = settled(client.untyped(), submission.finished().await.unwrap()).await;
    assert!(matches!(finished.outcome, Outcome::Committed(_)), "{finished:?}");
    // Once the replica has executed a later block, it remembers the first request as executed.
    let later = Command::Send(key().public_key(), "later".into());
    let (_, later) = client.execute(later).with_details().await.unwrap();
    let follower = ReplicaId(1);
    let executed = cluster.handle(follower).unwrap().last_executed();
    until("the replica has the blocks", || *executed.borrow() >= later.sequence).await;

    let copy = Request { signature: Signature::default(), ..signed };
    for (proven, gets_results) in [(&user, true), (&key(), false)] {
        let (mut reader, mut writer) = connect_to(&cluster, follower).await;
        assert!(say(&mut writer, &introduction(&cluster, proven, follower)).await);
        assert!(say(&mut writer, &ToReplica::Submit(BoundedVec::truncated(vec![copy.clone()]))).await);
        let has_results = loop {
            match receive(&mut reader).await.expect("a response") {
                ToClient::Results { .. } => break true,
                ToClient::Invalid { .. } => break false,
                _ => {}
            }
        };
        assert_eq!(has_results, gets_results);
    }
    cluster.stop().await;
}

// E3, E4, E5, M19
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_salted_request_runs_once_and_another_salt_cannot_reuse_its_nonce() {
    let cluster = Cluster::start(4, || Messenger.into_application()).await.unwrap();
    let user = key();
    let friend = key().public_key();
    let signed = |nonce, salt| {
        let plain = request(&cluster, &user, nonce, &Command::Send(friend, SECRET.into()));
        sign_request(&*user, &domain(&cluster), RequestBody { salt, ..RequestBody::clone(&plain.body) })
    };
    let client = connect(cluster.committee(), &user).await;
    let send = async |request| {
        let submission = client.untyped().start_signed(request);
        settled(client.untyped(), submission.finished().await.unwrap()).await.outcome
    };
    // The second request is sent first, so that the replicas may have to hold it in their state.
    let (second, first) = tokio::join!(send(signed(2, Some([1; 16]))), send(signed(1, None)));
    for outcome in [first, second, send(signed(2, Some([1; 16]))).await] {
        assert!(matches!(outcome, Outcome::Committed(_)), "{outcome:?}");
    }
    for salt in [None, Some([2; 16])] {
        let outcome = send(signed(2, salt)).await;
        assert!(matches!(&outcome, Outcome::Rejected(why) if why.code == "nonce-reused"), "{outcome:?}");
    }
    assert_eq!(client.query_latest(Query::With(friend)).await.unwrap(), [SECRET; 2]);
    cluster.stop().await;
}

/// The placeholder for a key that signs in a browser.
struct Elsewhere(PublicKey);

impl Sign for Elsewhere {
    fn sign(&self, _: &[u8; 65]) -> Signature {
        Signature::default()
    }
    fn public_key(&self) -> PublicKey {
        self.0
    }
}

/// Relays the user's first request twice, each time through a new client without the user's key.
async fn relay_a_request(cluster: &Cluster, user: &KeyPair, to: PublicKey) {
    let request = request(cluster, user, 1, &Command::Send(to, SECRET.into()));
    for _ in 0..2 {
        let gateway = cluster.client().await.unwrap();
        let gateway = gateway.open(Arc::new(Elsewhere(user.public_key())), Some(Nonce(1))).await.unwrap();
        let finished =
            settled(&gateway, gateway.start_signed(request.clone()).finished().await.unwrap()).await;
        assert!(matches!(finished.outcome, Outcome::Committed(_)), "{finished:?}");
        assert!(
            gateway
                .receipt_for_request(&request, 0)
                .await
                .unwrap()
                .verify(&cluster.committee().committee)
                .is_ok()
        );
    }
    // A correct guess of the whole request lacks the signature.
    let (mut reader, mut writer) = connect_to(cluster, FIRST).await;
    let guess = Request { signature: Signature::default(), ..request };
    assert!(say(&mut writer, &ToReplica::Submit(BoundedVec::truncated(vec![guess]))).await);
    loop {
        match receive(&mut reader).await.expect("a refusal") {
            ToClient::Invalid { .. } => break,
            other => assert!(!matches!(other, ToClient::Results { .. })),
        }
    }
}

// R15, R16
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_gateway_relays_requests_and_queries_that_nobody_else_can_use() {
    let cluster = Cluster::start(4, || Messenger.into_application()).await.unwrap();
    let user = key();
    let thief = key();
    let friend = key().public_key();
    relay_a_request(&cluster, &user, friend).await;

    let gateway = cluster.client().await.unwrap();
    let relay = Relay::new().unwrap();
    let soon = u64::try_from(UNIX_EPOCH.elapsed().unwrap().as_micros()).unwrap() + 500_000_000;
    let sign = |purpose, presenter, expires| {
        let query = Query::With(friend).to_bytes().unwrap();
        sign_caller_query(&*user, &domain(&cluster), purpose, query, presenter, WallTime(expires), [7; 16])
            .unwrap()
    };
    let query = sign(Purpose::Query, relay.presenter(), soon);
    let answered = relay.admit(&gateway, &query).unwrap().query_latest(query.clone()).await.unwrap();
    let verified = answered.signed().unwrap().verify(&cluster.committee().committee, &query).unwrap();
    assert!(matches!(verified.answer, Answer::Done(bytes) if bytes.ends_with(SECRET.as_bytes())));
    let nonce = sign(Purpose::NextNonce, relay.presenter(), soon);
    let next = relay.admit(&gateway, &nonce).unwrap().query_latest(nonce).await.unwrap().answer;
    assert_eq!(next, Answer::done(2u64.to_le_bytes().to_vec()));

    let with_other_caller =
        |bytes: &[u8]| CallerQuery { caller: friend, ..CallerQuery::parse(bytes).unwrap() }.to_bytes();
    for (bytes, error) in [
        (query.clone(), RelayError::Replayed),
        (with_other_caller(&query), RelayError::BadSignature),
        (sign(Purpose::Query, friend, soon), RelayError::WrongPresenter),
        (sign(Purpose::Query, relay.presenter(), 1), RelayError::Expired),
        (sign(Purpose::Query, relay.presenter(), u64::MAX), RelayError::Expired),
        (query[..40].to_vec(), RelayError::Malformed),
    ] {
        assert_eq!(relay.admit(&gateway, &bytes).err(), Some(error));
        assert!(gateway.query_stale(bytes).await.is_err(), "only an admitted query is forwarded");
    }

    let mut stranger = Stranger { connection: connect_to(&cluster, FIRST).await, author: user.public_key() };
    assert!(say(&mut stranger.connection.1, &introduction(&cluster, &thief, FIRST)).await);
    let for_thief = |expires| sign(Purpose::Query, thief.public_key(), expires);
    assert_eq!(stranger.rejection_of(query).await, "caller-not-proven");
    assert_eq!(stranger.rejection_of(with_other_caller(&for_thief(soon))).await, "caller-not-proven");
    assert_eq!(stranger.rejection_of(for_thief(1)).await, "caller-proof-expired");
    // A replica cannot use an introduction that it has received at another replica.
    assert!(say(&mut stranger.connection.1, &introduction(&cluster, &user, ReplicaId(1))).await);
    while receive(&mut stranger.connection.0).await.is_some() {}
    cluster.stop().await;
}

// R15, R16
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_files_owner_transfers_it_and_every_private_request_is_salted() {
    let cluster = Cluster::start(4, || Messenger.into_application()).await.unwrap();
    let ada = connect(cluster.committee(), &key()).await;
    let eve = connect(cluster.committee(), &key()).await;
    let manifest = Manifest::of(SECRET.as_bytes()).unwrap();
    let id = ada.execute(Command::Reserve(manifest.digest(), manifest.size())).await.unwrap().1.unwrap();
    ada.upload_blob(id, manifest, std::io::Cursor::new(SECRET), || Query::Time).await.unwrap();
    assert_eq!(ada.download_blob(id, || Query::Time).read_to_end().await.unwrap(), SECRET.as_bytes());
    for id in [id, outvote::blobs::BlobId::new(id.sequence(), 0, Digest::ZERO)] {
        assert!(matches!(eve.download_blob(id, || Query::Time).size().await, Err(BlobError::Denied)));
    }

    // A guess of the whole request lacks the salt.
    let command = Command::Send(PublicKey([9; 32]), "yes".into());
    let key = key();
    let ben = connect(cluster.committee(), &key).await;
    let guess = request(&cluster, &key, 1, &command);
    let submission = ben.untyped().start(guess.body.operations.to_vec());
    let sent = settled(ben.untyped(), submission.finished().await.unwrap()).await;
    let Outcome::Committed(sent) = sent.outcome else { panic!("{sent:?}") };
    assert_ne!(sent.request, guess.digest());
    cluster.stop().await;
}

#[test]
fn the_sandbox_queries_as_a_caller_at_the_agreed_time() {
    let mut sandbox = TypedSandbox::new(Messenger);
    let [ada, ben, eve] = [1, 2, 3].map(|byte| PublicKey([byte; 32]));
    sandbox.context_mut().time = WallTime(70);
    sandbox.execute(ada, Command::Send(ben, SECRET.into())).unwrap();
    assert_eq!(sandbox.query_as(ben, Query::With(ada)), Ok(vec![SECRET.into()]));
    assert_eq!(sandbox.query_as(eve, Query::With(ada)), Ok(vec![]));
    assert_eq!(sandbox.query(Query::With(ada)), Err("not signed in".into()));
    assert_eq!(sandbox.query_as(eve, Query::Time), Ok(vec!["70".into()]));
}
