//! Tests late replies, lost outcomes and liars. None may stall a session or make its user submit a
//! request twice.

use crate::pools::{answered, commit, connected, nonces, pass_time, says};
use crate::support::single::{CLIENT, finish, is_committed, one_in_flight, session, tick_to};
use crate::support::{
    Cluster, answer, at, forged, key, operation, outcomes, request, result, submitted, verify,
};
use outvote_session::{Outcome, Output, RequestId, SubmitError};
use outvote_types::client::{Hint, ToClient, ToReplica};
use outvote_types::{Answer, Blob, Nonce, ReplicaId, ResultKind, Sequence, View};
use std::sync::Arc;

fn invalid(ticket: RequestId) -> ToClient {
    ToClient::Invalid { session: ticket.session, nonce: ticket.nonce, reason: Blob::default() }
}

// R3: replicas identify a request by its nonce, and may be late. Otherwise an executed request
// would be reported as invalid, and submitted again.
// Faults: F-R20
#[test]
fn a_late_verdict_on_an_invalid_request_is_not_applied_to_the_next_one() {
    let mut cluster = Cluster::new(4);
    let mut session = session(&cluster);
    let ticket = session.submit(at(0), vec![forged()]).unwrap();
    (0..2).for_each(|replica| session.on_message(at(1), ReplicaId(replica), invalid(ticket)));
    assert_eq!(outcomes(&session.drain()).len(), 1);
    assert_eq!(session.submit(at(2), vec![operation("hello")]), Ok(ticket), "it has the nonce of the first");
    (2..4).for_each(|replica| session.on_message(at(3), ReplicaId(replica), invalid(ticket)));
    assert!(outcomes(&session.drain()).is_empty());
    let hello = request(&cluster, &key(CLIENT), 1, &["hello"]);
    finish(&mut cluster, &mut session, &hello, 4);
    assert!(is_committed(&outcomes(&session.drain())[0].1));
}

#[test]
fn a_rejected_request_with_nonce_zero_does_not_free_that_nonce() {
    let cluster = Cluster::new(4);
    let mut session = session(&cluster);
    let ticket = session.submit_signed(at(0), request(&cluster, &key(CLIENT), 0, &["x"])).unwrap();
    (0..2).for_each(|replica| session.on_message(at(1), ReplicaId(replica), invalid(ticket)));
    assert!(matches!(&outcomes(&session.drain())[..], [(0, Outcome::Rejected(_))]));
    assert_eq!(session.next_nonce(), Some(Nonce(1)));
}

// E2: the next request with that nonce would be told that another request has used it.
#[test]
fn a_nonce_that_another_program_has_since_used_is_not_freed() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let session = pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    let ticket = pool.submit(at(0), &session, vec![forged()]).unwrap();
    assert_eq!(outcomes(&pass_time(&mut pool, 10_000)), [(1, Outcome::Pending)]);
    pool.resume_session(at(11_000), &session);
    let stands = ToClient::Session { session, next: Nonce(5), sequence: Sequence(9) };
    (0..4).for_each(|replica| pool.on_message(at(11_001), ReplicaId(replica), stands.clone()));
    (0..2).for_each(|replica| pool.on_message(at(11_002), ReplicaId(replica), invalid(ticket)));
    assert_eq!(pool.next_nonce(&session), Some(Nonce(5)));
}

// M10: an oversized request would close every connection on which it is sent.
#[test]
fn a_presigned_request_has_the_same_size_limit() {
    let cluster = Cluster::new(4);
    let mut session = session(&cluster);
    let long = "x".repeat(60_000);
    let request = request(&cluster, &key(CLIENT), 1, &[&long[..]; 20]);
    assert_eq!(session.submit_signed(at(0), request), Err(SubmitError::TooLarge));
    assert!(submitted(&session.drain()).is_empty());
}

// R3: without the first request, the second would only be held, and its caller would wait in vain.
#[test]
fn an_abandoned_request_is_resent_while_a_later_one_is_awaited() {
    let mut cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let session = pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    (0..4).for_each(|replica| pool.on_link(ReplicaId(replica), false));
    let first = pool.submit(at(0), &session, vec![operation("x")]).unwrap();
    assert!(outcomes(&pass_time(&mut pool, 9_000)).is_empty());
    let _ = pool.submit(at(9_000), &session, vec![operation("y")]).unwrap();
    assert_eq!(outcomes(&pass_time(&mut pool, 11_000)), [(1, Outcome::Pending)]);
    (0..4).for_each(|replica| pool.on_link(ReplicaId(replica), true));
    assert_eq!(nonces(&pool.drain()), [1, 2]);
    commit(&mut cluster, &mut pool, 11_001, 1, "x");
    commit(&mut cluster, &mut pool, 11_002, 2, "y");
    let ended = outcomes(&pool.drain());
    assert!(matches!(&ended[..], [(2, outcome)] if is_committed(outcome)), "{ended:?}");
    pool.retry(at(11_003), first).unwrap();
    assert!(is_committed(&outcomes(&pool.drain())[0].1));
}

// E2, R3: a result is proven by its block, which too few replicas may still have when a client
// asks.
#[test]
fn requests_with_an_unknowable_outcome_do_not_fill_the_window() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let session = pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    while pool.has_room(&session) {
        let _ = pool.submit(at(0), &session, vec![operation("x")]).unwrap();
    }
    assert_eq!(outcomes(&pass_time(&mut pool, 10_000)).len(), 64);
    assert!(!pool.has_room(&session));
    pool.resume_session(at(11_000), &session);
    let _ = pool.drain();
    let stands = ToClient::Session { session, next: Nonce(65), sequence: Sequence(9) };
    (0..4).for_each(|replica| pool.on_message(at(11_001), ReplicaId(replica), stands.clone()));
    assert!(pool.has_room(&session), "they were executed");
    let next = pool.submit(at(11_002), &session, vec![operation("y")]).unwrap();
    assert_eq!((next.nonce, nonces(&pool.drain())), (Nonce(65), vec![65]), "it waits for none of them");
}

// R3, R4: a new session has room for four requests, which these would occupy forever.
#[test]
fn requests_that_are_retried_in_vain_block_nothing() {
    let cluster = Cluster::new(4);
    let mut session = session(&cluster);
    let submit = |_| session.submit(at(0), vec![operation("x")]).unwrap();
    let tickets: Vec<RequestId> = (0..8).map(submit).collect();
    assert_eq!(nonces(&session.drain()), [1, 2, 3, 4]);
    assert_eq!(outcomes(&tick_to(&mut session, 10_000)).len(), 8);
    tickets.iter().for_each(|ticket| session.retry(at(11_000), *ticket).unwrap());
    assert_eq!(nonces(&session.drain()), [1, 2, 3, 4]);
    let stands = ToClient::Session { session: session.key(), next: Nonce(5), sequence: Sequence(9) };
    (0..4).for_each(|replica| session.on_message(at(11_001), ReplicaId(replica), stands.clone()));
    assert!(nonces(&tick_to(&mut session, 15_000)).contains(&8), "those before it were executed");
}

// R3: a replica's status says nothing about a request, and its silence about one request says
// nothing about another.
#[test]
fn an_outcome_is_gone_only_if_a_quorum_was_asked_and_does_not_know_it() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let session = pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    let submit = |_| pool.submit(at(0), &session, vec![operation("x")]).unwrap();
    let tickets: Vec<RequestId> = (0..8).map(submit).collect();
    assert_eq!(outcomes(&pass_time(&mut pool, 10_000)).len(), 8);
    for ticket in &tickets {
        pool.retry(at(11_000), *ticket).unwrap();
        pool.check_nonce_used(at(11_000), *ticket);
    }
    assert_eq!(nonces(&pool.drain()), [1, 2, 3, 4]);
    let stands = ToClient::Session { session, next: Nonce(9), sequence: Sequence(9) };
    let silence = ToClient::NotYet(Hint::new(View(0), 500_000, false));
    (0..4).for_each(|replica| pool.on_message(at(11_001), ReplicaId(replica), stands.clone()));
    (0..4).for_each(|replica| pool.on_message(at(12_000), ReplicaId(replica), silence.clone()));
    // The last four wait for their turn here. Of the first two a quorum knows nothing, and of the
    // others one replica less.
    for output in pass_time(&mut pool, 15_000) {
        let Output::Send { to, message: ToReplica::Receipt { id, nonce, .. } } = output else { continue };
        assert!(nonce <= Nonce(4));
        if to < ReplicaId(if nonce <= Nonce(2) { 3 } else { 2 }) {
            pool.on_message(at(15_001), to, ToClient::Receipt { id, parts: None });
        }
    }
    assert_eq!(outcomes(&pass_time(&mut pool, 21_000)).len(), 8);
    let is_gone = |ticket: &&RequestId| pool.is_outcome_gone(at(21_000), ticket);
    assert_eq!(tickets.iter().filter(is_gone).collect::<Vec<_>>(), [&tickets[0], &tickets[1]]);
}

// E6: if other sessions have taken all the space for held requests (E3), a leader that reverses the
// order would make each request wait for its own timer.
// Faults: F-K05
#[test]
fn a_request_that_could_not_be_held_is_resent_right_after_the_missing_one() {
    let mut cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let session = pool.open(at(0), Arc::new(key(1)), Some(Nonce(1)));
    let mut requests = Vec::new();
    for (text, nonce) in ["a", "b", "c"].into_iter().zip(1..) {
        let _ = pool.submit(at(0), &session, vec![operation(text)]).unwrap();
        requests.push(request(&cluster, &key(1), nonce, &[text]));
    }
    assert_eq!(nonces(&pool.drain()), [1, 2, 3]);
    let not_held = Answer::refused("too-far", "too many earlier requests of this session are missing");
    let results = vec![
        result(&requests[2], 0, ResultKind::TooFar, not_held.clone()),
        result(&requests[1], 0, ResultKind::TooFar, not_held),
        result(&requests[0], 0, ResultKind::Applied, answer("done")),
    ];
    let block = cluster.block(&requests, results);
    (0..2).for_each(|replica| pool.on_message(at(1), ReplicaId(replica), cluster.results(replica, &block)));
    let outputs = pool.drain();
    assert_eq!((outcomes(&outputs).len(), nonces(&outputs)), (1, vec![2, 3]));
}

// R4: "busy" is believed only about the replica that says it.
// Faults: F-R20
#[test]
fn a_constantly_busy_liar_does_not_lengthen_the_pauses_for_other_replicas() {
    let cluster = Cluster::new(4);
    let (mut session, ticket, _) = one_in_flight(&cluster);
    let busy =
        |retry_after_ms| ToClient::Busy { session: ticket.session, nonce: ticket.nonce, retry_after_ms };
    for now in 1..600 {
        session.on_message(at(now), ReplicaId(3), busy(10));
        let _ = tick_to(&mut session, now);
    }
    session.on_message(at(600), ReplicaId(0), busy(50));
    let sent = submitted(&tick_to(&mut session, 690));
    assert!(sent.iter().any(|(to, _)| *to == 0), "{sent:?}");
}

// R7: a client that queries twice never sees time go backwards.
#[test]
fn a_later_response_is_never_older_than_an_earlier_one() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let id = pool.query(at(0), b"how many?".to_vec(), Sequence(0)).unwrap();
    // The liar's word counts for no more than the honest one's.
    for (replica, sequence) in [(3, 1_000_000), (1, 12)] {
        pool.on_message(at(1), ReplicaId(replica), says(&cluster, replica, id, sequence, "42"));
    }
    assert_eq!(answered(&pool.drain()).len(), 1);
    assert_eq!(pool.seen(), Sequence(12), "what the next question demands");
}
