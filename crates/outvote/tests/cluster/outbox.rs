//! Tests that requests in the outbox survive a restart of the client program.

use crate::support::{PATIENCE, count_of, settled, until};
use futures_util::future::try_join_all;
use outvote::application::Logic;
use outvote::client::untyped::Outcome;
use outvote::client::{Outbox, OutboxError, OutboxEvent};
use outvote::committee::ReplicaId;
use outvote::protocol::{Blob, Nonce, Operation};
use outvote::{Answer, Application, Client, Cluster, Context, KeyPair, StateReader, StateWriter};
use outvote_crypto::{sign_author_salted, sign_request};
use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{BoundedVec, Digest, Domain, RequestBody};
use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};
use tokio::time::timeout;

/// Records every operation, and returns their total length. It rejects a dash.
struct Journal;

impl Application for Journal {
    fn apply(&self, _: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        if operation == b"-" {
            return Answer::refused("a-dash", "it says nothing");
        }
        let all = [state.get(b"all").as_deref().unwrap_or_default(), operation].concat();
        state.put(b"all", &all);
        Answer::done((all.len() as u64).to_le_bytes().to_vec())
    }

    fn query(&self, _: &[u8], state: &StateReader<'_>) -> Answer {
        Answer::done(state.get(b"all").as_deref().unwrap_or_default().to_vec())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

/// Opens the outbox as a new run of the program would.
fn outbox(folder: &Path) -> Outbox {
    Outbox::new(folder.join("outbox"), Arc::new(KeyPair::from_seed([7; 32])))
}

async fn links(cluster: &Cluster) -> Client {
    Client::builder(cluster.committee().clone()).connect_timeout(PATIENCE).connect().await.unwrap()
}

async fn assert_journal(client: &Client, expected: &str) {
    assert_eq!(client.query_latest("").await.unwrap().answer, Answer::done(expected.as_bytes().to_vec()));
}

#[tokio::test]
async fn the_next_run_executes_stored_and_in_flight_requests_once_and_in_order() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(4, || Journal).await.unwrap();
    let first = outbox(folder.path());
    let client = links(&cluster).await;
    first.connect(&client).await.unwrap();
    for id in [2, 3] {
        cluster.stop_replica(ReplicaId(id)).await.unwrap();
    }
    assert!(
        timeout(Duration::from_millis(300), first.submit(&client, "a")).await.is_err(),
        "two of four decide nothing"
    );
    drop((first, client));
    // Store more requests than the session's window holds, without a network.
    let second = outbox(folder.path());
    let digits = "0123456789".repeat(7);
    digits.bytes().for_each(|digit| drop(second.store([digit]).unwrap()));
    for id in [2, 3] {
        cluster.start_replica(ReplicaId(id)).await.unwrap();
    }

    let reported = Arc::new(Mutex::new(Vec::new()));
    let collected = Arc::clone(&reported);
    let third = outbox(folder.path()).on_event(move |event| {
        if let OutboxEvent::Delivered { operation, .. } = event {
            collected.lock().unwrap().extend_from_slice(operation);
        }
    });
    let client = links(&cluster).await;
    third.submit(&client, "z").await.unwrap();
    assert_journal(&client, &format!("a{digits}z")).await;
    assert_eq!(*reported.lock().unwrap(), format!("a{digits}").as_bytes());
    assert!(third.waiting().unwrap().is_empty());
    cluster.stop().await;
}

#[tokio::test]
async fn concurrent_calls_wait_for_room_in_the_window_and_keep_their_order() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = Cluster::start(4, || Journal).await.unwrap();
    let outbox = outbox(folder.path());
    let client = links(&cluster).await;
    let digits = "0123456789".repeat(10);
    let stored: Vec<_> = digits.bytes().map(|digit| outbox.store([digit]).unwrap()).collect();
    let deliveries = try_join_all(stored.iter().map(|request| request.deliver(&client)));
    timeout(PATIENCE, deliveries).await.unwrap().unwrap();
    assert_journal(&client, &digits).await;
    cluster.stop().await;
}

#[tokio::test]
async fn a_displaced_request_sends_the_abandoned_ones_that_fill_the_window() {
    deliver_displaced(0).await;
}

#[tokio::test]
#[ignore = "slow"]
async fn a_displaced_request_is_sent_while_a_renumbered_one_waits_for_it() {
    deliver_displaced(2).await;
}

/// Another program with the same key has used the first `taken` nonces of the window.
async fn deliver_displaced(taken: usize) {
    let folder = tempfile::tempdir().unwrap();
    let cluster = Cluster::start(4, || Journal).await.unwrap();
    let other_folder = tempfile::tempdir().unwrap();
    let other = outbox(other_folder.path());
    let other_client = links(&cluster).await;
    let outbox = outbox(folder.path());
    let client = links(&cluster).await;
    outbox.connect(&client).await.unwrap();
    for _ in 0..taken {
        other.submit(&other_client, "x").await.unwrap();
    }
    let displaced = outbox.store("a").unwrap();
    let later = "b".repeat(NONCE_WINDOW.try_into().unwrap());
    later.bytes().for_each(|byte| drop(outbox.store([byte]).unwrap()));
    // The first request has lost its nonce, and the later ones have taken all that were free.
    let path = folder.path().join("outbox");
    let mut file: serde_json::Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    for (at, request) in file["waiting"].as_array_mut().unwrap().iter_mut().enumerate() {
        request["nonce"] = (at > 0).then_some(at).into();
    }
    fs::write(&path, file.to_string()).unwrap();
    timeout(PATIENCE, displaced.deliver(&client)).await.unwrap().unwrap();
    let (renumbered, kept) = later.split_at(taken);
    assert_journal(&client, &format!("{}{kept}a{renumbered}", "x".repeat(taken))).await;
    cluster.stop().await;
}

#[tokio::test]
async fn a_request_whose_outcome_was_never_stored_is_not_executed_again() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = Cluster::start(4, || Journal).await.unwrap();
    let first = outbox(folder.path());
    let client = links(&cluster).await;
    let path = folder.path().join("outbox");
    first.connect(&client).await.unwrap();
    let kept = first.store("a").unwrap();
    let before_the_outcome = fs::read(&path).unwrap();
    kept.deliver(&client).await.unwrap();
    fs::write(&path, before_the_outcome).unwrap();

    let client = links(&cluster).await;
    outbox(folder.path()).submit(&client, "b").await.unwrap();
    assert_journal(&client, "ab").await;
    cluster.stop().await;
}

// R13
#[tokio::test]
async fn two_outboxes_with_one_key_lose_no_request_and_an_older_file_repeats_none() {
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let cluster = Cluster::start(4, || Journal).await.unwrap();
    let outboxes = folders.each_ref().map(|folder| outbox(folder.path()));
    let clients = [links(&cluster).await, links(&cluster).await];
    for (outbox, client) in outboxes.iter().zip(&clients) {
        outbox.connect(client).await.unwrap();
    }
    for (outbox, client) in outboxes.iter().zip(&clients) {
        outbox.submit(client, "a").await.unwrap();
    }
    assert_journal(&clients[0], "aa").await;

    // Earlier releases stored and sent these requests, and then crashed. The first has no salt, and
    // the second has its ID as the salt of an author's signature.
    let key = KeyPair::from_seed([7; 32]);
    let session = key.public_key();
    let domain = Domain::clients(&cluster.committee().committee.cluster_id());
    let earlier = clients[1].open(Arc::new(KeyPair::from_seed([7; 32])), None).await.unwrap();
    for (id, nonce, journal) in [((1u64 << 52) - 1, 3, "aabc"), ((1 << 52) + 9, 5, "aabcbc")] {
        let restarted = outbox(folders[0].path());
        let client = links(&cluster).await;
        restarted.connect(&client).await.unwrap();
        let mut operation = Operation { author: None, query: false, payload: Blob::new(vec![b'b']).unwrap() };
        if id >> 52 == 1 {
            let author =
                sign_author_salted(&key, &domain, &session, Nonce(nonce), 0, &operation, &id.to_le_bytes());
            operation.author = Some(Box::new(author.unwrap()));
        }
        let operations = BoundedVec::truncated(vec![operation]);
        let body = RequestBody { session, nonce: Nonce(nonce), salt: None, operations };
        let request = sign_request(&key, &domain, body);
        settled(&earlier, earlier.start_signed(request).finished().await.unwrap()).await;
        let waiting = serde_json::json!([{"id": id, "nonce": nonce, "since_s": 0, "operation": "62"}]);
        let file = serde_json::json!({"entries": 2, "next": nonce, "settled_s": 0, "waiting": waiting});
        fs::write(folders[0].path().join("outbox"), file.to_string()).unwrap();
        restarted.submit(&client, "c").await.unwrap();
        assert_journal(&client, journal).await;
    }
    cluster.stop().await;
}

#[tokio::test]
#[ignore = "slow"]
async fn tasks_get_their_own_outcomes_and_none_waits_for_one_that_gave_up() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = Cluster::start(4, || Journal).await.unwrap();
    let tunables = outvote::client::ClientConfig { deadline_ms: 500, ..Default::default() };
    let client = Client::builder(cluster.committee().clone()).tunables(tunables).connect_timeout(PATIENCE);
    let outbox = outbox(folder.path());
    let client = client.connect().await.unwrap();
    outbox.connect(&client).await.unwrap();
    let [a, b, c] = ["a", "b", "c"].map(|text| outbox.store(text).unwrap());
    let giving_up = async {
        tokio::time::sleep(Duration::from_millis(100)).await;
        drop(a);
    };
    let all = async { tokio::join!(c.deliver(&client), b.deliver(&client), giving_up) };
    let (c, b, ()) = timeout(PATIENCE, all).await.expect("the first one is sent for its task");
    let lengths = [b, c].map(|finished| match finished.unwrap().outcome {
        Outcome::Committed(done) => count_of(done.answer().unwrap()),
        other => panic!("{other:?}"),
    });
    assert_eq!(lengths, [2, 3]);
    outbox.flush(&client).await.unwrap();
    assert!(outbox.waiting().unwrap().is_empty());
    assert_journal(&links(&cluster).await, "abc").await;
    cluster.stop().await;
}

#[tokio::test]
#[ignore = "slow"]
async fn an_expired_request_is_not_sent_after_reconnecting_and_an_executed_one_keeps_its_outcome() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(4, || Journal).await.unwrap();
    let life = Duration::from_millis(1_500);
    let expiring = |life| outbox(folder.path()).expiring(life, |_| Some(b"-".into()));
    let first = expiring(life);
    let client = links(&cluster).await;
    let path = folder.path().join("outbox");
    first.connect(&client).await.unwrap();
    for id in 0..4 {
        cluster.stop_replica(ReplicaId(id)).await.unwrap();
    }
    let kept = first.store("a").unwrap();
    let since = SystemTime::now();
    let tunnel = async {
        until("it has expired", || since.elapsed().is_ok_and(|age| age > life)).await;
        for id in 0..4 {
            cluster.start_replica(ReplicaId(id)).await.unwrap();
        }
    };
    let outcome = tokio::join!(kept.deliver(&client), tunnel).0.unwrap().outcome;
    assert!(matches!(&outcome, Outcome::Rejected(why) if why.code == "expired"), "{outcome:?}");

    // The request was executed, but its result never reached the client.
    let late = expiring(Duration::ZERO);
    late.connect(&client).await.unwrap();
    let kept = late.store("b").unwrap();
    let before_the_outcome = fs::read(&path).unwrap();
    let other = links(&cluster).await;
    outbox(folder.path()).flush(&other).await.unwrap();
    fs::write(&path, before_the_outcome).unwrap();
    let Outcome::Committed(done) = kept.deliver(&client).await.unwrap().outcome else {
        panic!("not executed")
    };
    assert_eq!(count_of(done.answer().unwrap()), 1);
    assert!(late.waiting().unwrap().is_empty());
    assert_journal(&client, "b").await;
    cluster.stop().await;
}

// M19, R13
#[test]
fn a_stored_request_has_one_signature_and_keeps_its_own_salt() {
    let folder = tempfile::tempdir().unwrap();
    for _ in 0..2 {
        drop(outbox(folder.path()).store("a").unwrap());
    }
    let cluster = Digest::ZERO;
    let signed = || outbox(folder.path()).sign_unexecuted(&cluster, Nonce(1)).unwrap().unwrap();
    let requests = signed();
    assert!(requests.iter().all(|request| request.signatures(&Domain::clients(&cluster)).count() == 1));
    assert_ne!(requests[0].body.salt.unwrap(), requests[1].body.salt.unwrap());
    assert_eq!(signed(), requests);
}

#[test]
fn a_file_of_a_released_program_is_read_and_keeps_its_fields() {
    let folder = tempfile::tempdir().unwrap();
    let released = r#"{"entries":2,"next":4,"settled_s":9,"waiting":[{"id":11,"nonce":4,"since_s":9,"operation":"61"},{"id":12,"nonce":null,"since_s":9,"author":"0102","operation":"62"}]}"#;
    fs::write(folder.path().join("outbox"), released).unwrap();
    let outbox = outbox(folder.path());
    drop(outbox.store("c").unwrap());
    assert_eq!(outbox.waiting().unwrap(), [b"a", b"b", b"c"]);
    let now = fs::read_to_string(folder.path().join("outbox")).unwrap();
    let kept = released.strip_prefix(r#"{"entries":2"#).unwrap().strip_suffix("]}").unwrap();
    assert!(now.contains(kept), "{now}");
}

#[test]
fn a_file_that_cannot_be_used_is_an_error_and_is_left_as_it_is() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("outbox");
    drop(outbox(folder.path()).store("a").unwrap());
    let stranger = Outbox::new(&path, Arc::new(KeyPair::from_seed([8; 32])));
    assert!(matches!(stranger.store("b"), Err(OutboxError::OtherKey { .. })));
    assert!(matches!(outbox(folder.path()).store(vec![0; 1 << 20]), Err(OutboxError::Client(_))));

    // A directory in place of the temporary file makes each write fail.
    fs::create_dir(folder.path().join("outbox.new")).unwrap();
    assert!(matches!(outbox(folder.path()).store("b"), Err(OutboxError::File { doing: "write", .. })));
    let lenient = outbox(folder.path()).best_effort();
    drop(lenient.store("c").unwrap());
    assert_eq!(lenient.waiting().unwrap(), [b"a", b"c"]);
    assert_eq!(outbox(folder.path()).waiting().unwrap(), [b"a"]);

    fs::write(&path, "{").unwrap();
    assert!(matches!(outbox(folder.path()).store("d"), Err(OutboxError::Damaged { .. })));
    assert_eq!(fs::read(&path).unwrap(), b"{");
}
