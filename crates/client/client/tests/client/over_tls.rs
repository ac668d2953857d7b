//! Tests the client over TLS, against honest, lying and dead replicas.

use crate::replicas::PATIENCE;
use crate::replicas::{BABBLED, NO_MESSAGES, Replicas, start};
use crate::support::{answer, key, operation, request};
use outvote_client::{Client, ClientConfig, ClientError, Outcome};
use outvote_testkit::until_async;
use outvote_types::limits::MAX_OPERATION_BYTES;
use outvote_types::{Nonce, Operation, ReplicaId, Sequence};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::task::JoinSet;

/// A client that keeps waiting for its responses if the machine stalls, and does not order a query
/// because of that.
async fn connect(replicas: &Replicas, seed: u8) -> Client {
    let tunables = ClientConfig { deadline_ms: 60_000, query_patience_ms: 60_000, ..ClientConfig::default() };
    let builder = Client::builder(replicas.file.clone()).identity(Arc::new(key(seed))).tunables(tunables);
    builder.connect_timeout(Duration::from_secs(60)).connect().await.unwrap()
}

fn answer_of(outcome: &Outcome) -> outvote_types::Answer {
    let Outcome::Committed(committed) = outcome else { panic!("{outcome:?}") };
    committed.answer().unwrap().clone()
}

#[tokio::test]
async fn a_client_commits_with_one_replica_dead_from_the_start() {
    let replicas = start(&[0], None);
    let client = connect(&replicas, 1).await;
    let finished = client.submit(operation("hello")).await.unwrap();
    assert_eq!(answer_of(&finished.outcome), answer("HELLO"));
    assert_eq!(finished.ticket.nonce, Nonce(1));
}

// R3: programs that store their requests on disk do this.
#[tokio::test]
async fn a_stored_request_that_a_later_client_resends_is_executed_once() {
    let replicas = start(&[], None);
    let client = connect(&replicas, 1).await;
    let nonce = client.next_nonce().await.unwrap();
    let kept = request(&replicas.state.lock().unwrap().cluster, &key(1), nonce.0, &["hello"]);
    let first = client.start_signed(kept.clone()).finished().await.unwrap();
    drop(client);
    let again = connect(&replicas, 1).await;
    assert_eq!(again.next_nonce().await, Ok(Nonce(2)));
    let second = again.start_signed(kept).finished().await.unwrap();
    let place = |outcome: &Outcome| match outcome {
        Outcome::Committed(committed) => committed.sequence,
        other => panic!("{other:?}"),
    };
    assert_eq!(place(&first.outcome), place(&second.outcome));
    assert_eq!(replicas.state.lock().unwrap().executed.len(), 1);
}

// Faults: F-R20
#[tokio::test]
async fn a_lying_replica_changes_neither_responses_nor_nonces() {
    let replicas = start(&[], Some(0));
    let first = connect(&replicas, 1).await;
    for text in ["one", "two", "three"] {
        let finished = first.submit(operation(text)).await.unwrap();
        assert_eq!(answer_of(&finished.outcome), answer(&text.to_uppercase()));
    }
    drop(first);
    let again = connect(&replicas, 1).await;
    let finished = again.submit(operation("four")).await.unwrap();
    assert_eq!(finished.ticket.nonce, Nonce(4), "a later life of the same key goes on where it stood");
    let answered = again.query_stale(b"what is true?".to_vec()).await.unwrap();
    assert_eq!(answered.answer, answer("the truth"));
    assert!(answered.sequence >= Sequence(4));
}

#[tokio::test]
#[ignore = "slow"]
async fn waiting_for_a_session_that_too_few_replicas_know_times_out() {
    let replicas = start(&[0, 1], None);
    let builder = Client::builder(replicas.file.clone()).connect_timeout(Duration::from_secs(2));
    let client = builder.connect().await.unwrap();
    assert_eq!(client.open(Arc::new(key(1)), None).await.err(), Some(ClientError::NotReady));
}

// B4
// Faults: F-M01
#[tokio::test]
async fn a_replica_that_sends_malformed_bytes_is_reported_and_changes_nothing() {
    let replicas = start(&[], None);
    replicas.state.lock().unwrap().babbler = Some(2);
    let client = connect(&replicas, 1).await;
    for text in ["one", "two", "three"] {
        let finished = client.submit(operation(text)).await.unwrap();
        assert_eq!(answer_of(&finished.outcome), answer(&text.to_uppercase()));
    }
    until_async("all malformed messages are sent", PATIENCE, async || {
        (BABBLED.load(Ordering::SeqCst) >= NO_MESSAGES.len()).then_some(())
    })
    .await;
    let named = until_async("the client reports the malformed message", PATIENCE, async || {
        let link = client.connections().await.unwrap().swap_remove(2);
        link.last_error.filter(|error| error.contains("malformed message"))
    })
    .await;
    assert!(named.contains("the replica sent a malformed message"), "{named}");
    assert_eq!(answer_of(&client.submit(operation("four")).await.unwrap().outcome), answer("FOUR"));
}

// Each caller becomes ready only after the previous one has submitted, so they submit one after
// another.
#[tokio::test]
async fn requests_of_concurrent_callers_are_sent_in_one_message() {
    let replicas = start(&[], None);
    let client = connect(&replicas, 1).await;
    let mut callers = JoinSet::new();
    let (begin, mut ready) = oneshot::channel();
    for number in 0..4 {
        let (asked, next) = oneshot::channel();
        let client = client.clone();
        let is_ready = std::mem::replace(&mut ready, next);
        callers.spawn(async move {
            is_ready.await.unwrap();
            let submission = client.start(vec![operation(&format!("{number}"))]);
            // Nobody comes after the last one.
            let _ = asked.send(());
            submission.finished().await.unwrap();
        });
    }
    // Each waits by now.
    tokio::task::yield_now().await;
    begin.send(()).unwrap();
    callers.join_all().await;
    let brought = replicas.state.lock().unwrap().brought.clone();
    assert!(brought.iter().all(|(_, count)| *count == 4), "{brought:?}");
}

#[tokio::test]
async fn more_requests_than_the_window_keep_their_order() {
    let replicas = start(&[], None);
    let client = connect(&replicas, 1).await;
    let envelopes = (0..300).map(|number| vec![operation(&format!("message {number}"))]).collect();
    let finished = submit_all(&client, envelopes).await;
    for (number, finished) in finished.into_iter().enumerate() {
        let finished = finished.unwrap();
        assert_eq!(finished.ticket.nonce, Nonce(u64::try_from(number).unwrap() + 1));
        assert_eq!(answer_of(&finished.outcome), answer(&format!("MESSAGE {number}")));
    }
}

#[tokio::test]
async fn many_sessions_share_the_connections() {
    let replicas = start(&[], None);
    let client = Client::builder(replicas.file.clone()).connect().await.unwrap();
    assert_eq!(client.submit(operation("x")).await, Err(ClientError::NoIdentity));
    // A client is ready once it reaches one replica.
    until_async("all connections are up", PATIENCE, async || {
        client.connections().await.unwrap().iter().all(|link| link.up).then_some(())
    })
    .await;
    let signers = (1..=100).map(|seed| Arc::new(key(seed)) as outvote_client::SessionKey).collect();
    let sessions = client.open_many(signers, Some(Nonce(1))).await.unwrap();
    let started: Vec<_> = sessions.iter().map(|session| session.start(vec![operation("x")])).collect();
    for submission in started {
        assert_eq!(answer_of(&submission.finished().await.unwrap().outcome), answer("X"));
    }
    let links = || replicas.state.lock().unwrap().connections.iter().filter(|one| one.is_link).count();
    until_async("the replicas have four connections", PATIENCE, async || (links() >= 4).then_some(())).await;
    assert_eq!(links(), 4);
}

#[tokio::test]
async fn an_oversized_operation_is_rejected_with_the_operation_size_limit() {
    let replicas = start(&[], None);
    let client = connect(&replicas, 1).await;
    let refused = client.submit_bytes(vec![0_u8; MAX_OPERATION_BYTES + 1]).await.unwrap_err().to_string();
    assert!(refused.contains(&format!("{} KiB", MAX_OPERATION_BYTES / 1024)), "{refused}");
}

#[tokio::test]
async fn operations_can_be_built_from_their_nonce() {
    let replicas = start(&[], None);
    let client = connect(&replicas, 1).await;
    let started: Vec<_> =
        (0..5).map(|_| client.start_with(|nonce| vec![operation(&format!("under nonce {nonce}"))])).collect();
    for (submission, nonce) in started.into_iter().zip(1..) {
        let finished = submission.finished().await.unwrap();
        assert_eq!(answer_of(&finished.outcome), answer(&format!("UNDER NONCE {nonce}")));
    }
}

#[tokio::test]
async fn a_returned_receipt_is_verified_and_also_verifies_offline() {
    let replicas = start(&[2], None);
    let client = connect(&replicas, 1).await;
    let finished = client.submit(operation("keep this")).await.unwrap();
    let receipt = client.receipt(finished.ticket, 0).await.unwrap();
    let verdict = receipt.verify(&replicas.file.committee).unwrap();
    assert_eq!((verdict.payload.as_slice(), verdict.answer), (&b"keep this"[..], answer("KEEP THIS")));
}

// Faults: F-K12
#[tokio::test]
async fn the_stream_has_every_block_once_and_resumes_at_its_cursor() {
    let replicas = start(&[3], None);
    let client = connect(&replicas, 1).await;
    let mut stream = client.follow(Sequence(1)).await.unwrap();
    assert_eq!(client.follow(Sequence(1)).await.err(), Some(ClientError::AlreadyFollowing));
    for number in 1..=100u64 {
        let _ = client.submit(operation("x")).await.unwrap();
        let block = stream.next().await.unwrap().unwrap();
        assert_eq!((block.header.sequence, block.proof.len()), (Sequence(number), 2));
    }
    drop(stream);
    let other = connect(&replicas, 2).await;
    let mut stream = other.follow(Sequence(60)).await.unwrap();
    for number in 60..=100 {
        assert_eq!(stream.next().await.unwrap().unwrap().header.sequence, Sequence(number));
    }
}

#[tokio::test]
async fn one_replica_can_be_asked_for_its_own_report() {
    let replicas = start(&[1], None);
    let client = Client::builder(replicas.file.clone()).connect().await.unwrap();
    until_async("three connections are up", PATIENCE, async || {
        (client.connections().await.unwrap().iter().filter(|link| link.up).count() >= 3).then_some(())
    })
    .await;
    let report = client.inspect(ReplicaId(2), "status").await.unwrap();
    assert_eq!(report, "{\"replica\":2,\"page\":\"status\"}");
    let dead = client.inspect(ReplicaId(1), "status").await;
    assert!(matches!(dead, Err(ClientError::Unreachable { replica: ReplicaId(1), .. })), "{dead:?}");
    let refused = client.set_behaviour(ReplicaId(2), "mute").await.unwrap_err();
    assert_eq!(refused.to_string(), "replica 2 refused: this is no demo cluster");
}

#[tokio::test]
#[ignore = "slow"]
async fn too_few_reachable_replicas_are_reported_with_their_errors() {
    let replicas = start(&[0, 1, 2], None);
    let builder = Client::builder(replicas.file.clone()).identity(Arc::new(key(1)));
    let said = builder.connect_timeout(Duration::from_secs(2)).connect().await.unwrap_err().to_string();
    assert!(said.starts_with("only 1 of the 2 required replicas"), "{said}");
    assert!(said.contains("replica 0: cannot reach 127.0.0.1:"), "{said}");
}

#[tokio::test]
#[ignore = "slow"]
async fn a_silent_cluster_makes_all_waiting_requests_pending() {
    let mut replicas = start(&[], None);
    let client = Client::builder(replicas.file.clone())
        .identity_at(Arc::new(key(1)), Nonce(1))
        .tunables(ClientConfig { deadline_ms: 2_000, ..ClientConfig::default() })
        .connect()
        .await
        .unwrap();
    replicas.fall_silent().await;
    let finished = submit_all(&client, (0..70).map(|_| vec![operation("x")]).collect()).await;
    let pending =
        finished.iter().filter(|f| matches!(f, Ok(finished) if finished.outcome == Outcome::Pending)).count();
    assert_eq!(pending, 64);
    assert!(finished[64..].iter().all(|finished| matches!(finished, Err(ClientError::Submit(_)))));
    // The window is full of abandoned requests. A caller that keeps submitting is told so too, and
    // does not wait forever.
    let next = tokio::time::timeout(Duration::from_secs(20), client.submit(operation("x"))).await.unwrap();
    assert!(matches!(next, Err(ClientError::Submit(_))), "{next:?}");
}

// B1
#[tokio::test]
async fn the_queue_of_a_session_is_also_bounded_in_bytes() {
    let mut replicas = start(&[], None);
    let client = connect(&replicas, 1).await;
    replicas.fall_silent().await;
    let large = "x".repeat(60_000);
    let mut started: Vec<_> = (0..1_250).map(|_| client.start(vec![operation(&large)])).collect();
    let last = started.pop().unwrap().finished().await.unwrap_err();
    assert!(matches!(last, ClientError::TooMuchWaiting { .. }), "{last}");
}

/// How often this thread has waited for something so far, as the system counts it.
#[cfg(target_os = "linux")]
fn waits() -> u64 {
    let status = std::fs::read_to_string("/proc/thread-self/status").unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix("voluntary_ctxt_switches:")).unwrap();
    line.trim().parse().unwrap()
}

// B1: with many requests in flight, the client's task pauses between turns. Nothing else bounds the
// work that arrives meanwhile.
#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_busy_client_does_not_pause_while_more_than_one_turn_of_work_is_queued() {
    let mut replicas = start(&[], None);
    let client = connect(&replicas, 1).await;
    replicas.fall_silent().await;
    let mut fewest = u64::MAX;
    for _ in 0..5 {
        // All of it runs on this thread, which sleeps when the client's task rests. How long its
        // work takes is the machine's affair.
        let before = waits();
        let started: Vec<_> = (0..200 * 256).map(|_| client.start(vec![operation("x")])).collect();
        // Asked last, so all before it was taken.
        client.connections().await.unwrap();
        fewest = fewest.min(waits() - before);
        drop(started);
    }
    assert!(fewest < 100, "{fewest} rests in 200 turns");
}

#[tokio::test]
async fn a_lazy_client_is_created_without_replicas_and_reports_why_it_is_not_ready() {
    let replicas = start(&[0, 1, 2, 3], None);
    let builder = Client::builder(replicas.file.clone()).identity(Arc::new(key(1)));
    let client = builder.connect_timeout(Duration::ZERO).connect_lazy().unwrap();
    assert!(matches!(client.ready().await, Err(ClientError::TooFewReachable { reached: 0, .. })));
}

#[tokio::test]
async fn a_lazy_client_keeps_its_commands_until_the_replicas_respond() {
    let replicas = start(&[], None);
    replicas.state.lock().unwrap().hung.extend(0..4);
    let builder = Client::builder(replicas.file.clone()).identity(Arc::new(key(1)));
    let client = builder.connect_timeout(PATIENCE).execute_timeout(PATIENCE).connect_lazy().unwrap();
    let [first, cancelled, second] = ["one", "cancelled", "two"].map(|command| client.execute(command));
    assert!(client.next_nonce().await.is_err());
    drop(cancelled);
    replicas.state.lock().unwrap().hung.clear();
    let first = first.await.unwrap();
    let second = second.await.unwrap();
    assert_eq!([first.answer, second.answer], [answer("ONE"), answer("TWO")]);
    client.ready().await.unwrap();
    let state = replicas.state.lock().unwrap();
    assert_eq!(state.executed.iter().map(|block| block.results.len()).sum::<usize>(), 2);
}

/// Keeps all requests in flight together, and returns their outcomes in order.
async fn submit_all(
    client: &Client,
    requests: Vec<Vec<Operation>>,
) -> Vec<Result<outvote_client::SubmitResult, outvote_client::ClientError>> {
    let started: Vec<_> = requests.into_iter().map(|operations| client.start(operations)).collect();
    let mut finished = Vec::new();
    for submission in started {
        finished.push(submission.finished().await);
    }
    finished
}

// R16: a private application ignores a lookup without the proof, which would cost a round trip.
#[tokio::test]
async fn a_client_proves_its_key_together_with_its_first_lookup() {
    let replicas = start(&[], None);
    let builder = Client::builder(replicas.file.clone()).identity(Arc::new(key(1))).connect_timeout(PATIENCE);
    let _client = builder.connect().await.unwrap();
    assert!(!replicas.state.lock().unwrap().connections.iter().any(|one| one.has_asked_unproven));
}
