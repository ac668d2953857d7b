//! Tests late replies, lost outcomes and liars. None may stall a session or make its user submit a
//! request twice.
#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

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

// R3: replicas name a nonce, and may be late. A request that is executed would be called invalid,
// and submitted anew.
// Faults: F-R20
#[test]
fn what_is_said_late_of_an_invalid_request_is_not_taken_for_a_word_on_the_next_one() {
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
fn a_request_under_nonce_zero_leaves_it_to_nobody() {
    let cluster = Cluster::new(4);
    let mut session = session(&cluster);
    let ticket = session.submit_signed(at(0), request(&cluster, &key(CLIENT), 0, &["x"])).unwrap();
    (0..2).for_each(|replica| session.on_message(at(1), ReplicaId(replica), invalid(ticket)));
    assert!(matches!(&outcomes(&session.drain())[..], [(0, Outcome::Rejected(_))]));
    assert_eq!(session.next_nonce(), Some(Nonce(1)));
}

// E2: whoever was given it would be told that another request has it.
#[test]
fn a_nonce_that_another_program_has_used_up_since_is_not_given_back() {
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

// M10: it would end each link to which it is sent.
#[test]
fn what_was_signed_elsewhere_has_the_same_bound() {
    let cluster = Cluster::new(4);
    let mut session = session(&cluster);
    let long = "x".repeat(60_000);
    let request = request(&cluster, &key(CLIENT), 1, &[&long[..]; 20]);
    assert_eq!(session.submit_signed(at(0), request), Err(SubmitError::TooLarge));
    assert!(submitted(&session.drain()).is_empty());
}

// R3: without the first one the second would only be held, and its user would wait in vain.
#[test]
fn what_was_given_up_is_sent_for_as_long_as_somebody_waits_for_what_comes_after_it() {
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

// E2, R3: a result is proven by its block, which too few replicas may have by the time that a
// client asks.
#[test]
fn requests_whose_outcome_nobody_can_tell_any_more_fill_no_window() {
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

// R3, R4: a new session has room for four, which would be theirs for ever.
#[test]
fn what_is_asked_for_again_in_vain_holds_up_nothing() {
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

// R3: what replicas say of their term is no word on any request, and silence on one is none on
// another.
#[test]
fn only_of_what_a_quorum_was_asked_for_and_does_not_know_is_the_outcome_gone() {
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

// E6: where others have taken all the room (E3), a leader that turns the order round would have
// each request wait for its own clock.
// Faults: F-K05
#[test]
fn what_found_no_room_to_be_held_comes_right_behind_the_one_that_was_missing() {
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

// R4: "busy" is believed of whoever says it.
// Faults: F-R20
#[test]
fn a_liar_that_is_busy_ever_anew_makes_nobody_elses_pauses_longer() {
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

// R7: time does not go back for whoever asks twice.
#[test]
fn a_later_answer_is_no_older_than_an_earlier_one() {
    let cluster = Cluster::new(4);
    let mut pool = connected(&cluster, verify());
    let id = pool.query(at(0), None, b"how many?".to_vec(), Sequence(0)).unwrap();
    // The liar's word counts for no more than the honest one's.
    for (replica, sequence) in [(3, 1_000_000), (1, 12)] {
        pool.on_message(at(1), ReplicaId(replica), says(&cluster, replica, id, sequence, "42"));
    }
    assert_eq!(answered(&pool.drain()).len(), 1);
    assert_eq!(pool.seen(), Sequence(12), "what the next question demands");
}
