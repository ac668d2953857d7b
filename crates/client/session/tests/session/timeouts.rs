//! Tests a session's choice of replicas, its retries and its timeouts.

use crate::support::single::{
    CLIENT, PROVEN_NEXT, finish, is_committed, one_in_flight, proven_session, session, tick_to,
};
use crate::support::{Cluster, at, key, operation, outcomes, result, submitted, verify};
use outvote_session::{ClientConfig, Outcome, Output, Session, SubmitError};
use outvote_types::client::{Hint, ToClient, ToReplica};
use outvote_types::{Answer, Mode, Nonce, ReplicaId, ResultKind, View};
use std::sync::Arc;

// R4: to `f + 1` replicas, the leader among them.
#[test]
fn a_request_goes_to_the_leader_and_f_others_first() {
    let cluster = Cluster::new(4);
    let mut session = session(&cluster);
    let _ = session.submit(at(0), vec![operation("hello")]).unwrap();
    let sent = submitted(&session.drain());
    assert_eq!(sent.len(), 2);
    assert!(sent.iter().any(|(to, _)| *to == 0), "the leader of view 0 is among them: {sent:?}");
}

// R2, R4: trusted members are asked one at a time, first the leader and then the next one.
#[test]
fn one_trusted_member_is_enough() {
    let mut cluster = Cluster::of(Mode::Federated, 3);
    let (mut session, _, request) = one_in_flight(&cluster);
    for gone in [0, 1] {
        session.on_link(ReplicaId(gone), false);
        let sent: Vec<u16> = submitted(&session.drain()).into_iter().map(|(to, _)| to).collect();
        assert_eq!(sent, [gone + 1]);
    }
    let block = cluster.applied(core::slice::from_ref(&request));
    session.on_message(at(1), ReplicaId(2), cluster.results(2, &block));
    assert!(matches!(&outcomes(&session.drain())[..], [(_, outcome)] if is_committed(outcome)));
}

// R4: the `f` other recipients rotate, so that all replicas see the session's requests.
#[test]
fn the_other_recipients_rotate_from_request_to_request() {
    for (replicas, weak) in [(4u8, 2), (7, 3)] {
        let mut session = proven_session(&mut Cluster::new(replicas));
        let mut heard = vec![0; usize::from(replicas)];
        for number in 1..replicas {
            let _ = session.submit(at(0), vec![operation(&number.to_string())]).unwrap();
            let sent = submitted(&session.drain());
            assert_eq!(sent.len(), weak, "request {number}");
            sent.iter().for_each(|(to, _)| heard[usize::from(*to)] += 1);
        }
        assert_eq!(heard[0], usize::from(replicas) - 1, "the leader hears of each");
        assert!(heard[1..].iter().all(|count| *count == weak - 1), "and the others of as many: {heard:?}");
    }
}

// R4: the request goes to all replicas when half of its timeout has passed.
#[test]
fn a_request_goes_to_all_replicas_after_half_its_timeout() {
    let cluster = Cluster::new(4);
    let (mut session, ..) = one_in_flight(&cluster);
    let outputs = tick_to(&mut session, 800);
    let mut to: Vec<u16> = submitted(&outputs).into_iter().map(|(to, _)| to).collect();
    to.sort_unstable();
    assert_eq!(to, [0, 1, 2, 3]);
}

// R4: requests run in order, so resending the later ones is useless and keeps slow replicas slow.
// Faults: F-K11
#[test]
fn the_earliest_requests_are_resent_first_and_the_others_as_those_complete() {
    let mut cluster = Cluster::new(4);
    let mut session = proven_session(&mut cluster);
    for number in 1..=64 {
        let _ = session.submit(at(0), vec![operation(&number.to_string())]).unwrap();
    }
    let first = PROVEN_NEXT;
    let requests: Vec<_> = session.drain().into_iter().flat_map(requests_in).collect();
    let asked = |output: &Output| match output {
        Output::Send { message: ToReplica::Ask { nonce, .. }, .. } => Some(nonce.0),
        _ => None,
    };
    // Half the patience is gone, and the time of the first repetition has come.
    let outputs = tick_to(&mut session, 1_600);
    let mut again: Vec<u64> = submitted(&outputs).into_iter().flat_map(|(_, nonces)| nonces).collect();
    again.sort_unstable();
    again.dedup();
    assert_eq!(again, (first..first + 8).collect::<Vec<u64>>());
    let asked: Vec<u64> = outputs.iter().filter_map(asked).collect();
    assert_eq!(asked, [first; 4], "what became of the first one is asked of each replica, and of no other");
    // The first one ends: the ninth is sent at once, to all, since its own half of the patience is
    // gone.
    let request = requests.iter().find(|request| request.body.nonce == Nonce(first)).unwrap();
    finish(&mut cluster, &mut session, request, 1_600);
    let outputs = session.drain();
    assert_eq!(outcomes(&outputs).len(), 1);
    let sent: Vec<(u16, Vec<u64>)> = submitted(&outputs);
    assert_eq!(sent, (0..4).map(|to| (to, vec![first + 8])).collect::<Vec<_>>());
    // A leader falls: its successor is told of the earliest ones only.
    session.on_link(ReplicaId(0), false);
    let most = submitted(&session.drain()).into_iter().flat_map(|(_, nonces)| nonces).max();
    assert_eq!(most, Some(first + 8));
}

/// The requests of a message that submits some.
pub(crate) fn requests_in(output: Output) -> Vec<outvote_types::Request> {
    match output {
        Output::Send { message: ToReplica::Submit(requests), .. } => requests.into_inner(),
        _ => Vec::new(),
    }
}

#[test]
fn a_temporary_rejection_of_new_sessions_is_not_an_outcome() {
    let mut cluster = Cluster::new(4);
    let (mut session, _, request) = one_in_flight(&cluster);
    let later = Answer::too_many_new_sessions();
    let block =
        cluster.block(core::slice::from_ref(&request), vec![result(&request, 0, ResultKind::Refused, later)]);
    for replica in 0..4 {
        session.on_message(at(1), ReplicaId(replica), cluster.results(replica, &block));
    }
    assert!(outcomes(&session.drain()).is_empty());
    let again = submitted(&tick_to(&mut session, 1_600));
    assert!(!again.is_empty(), "it is sent again");
    let block = cluster.applied(&[request]);
    session.on_message(at(1_700), ReplicaId(0), cluster.results(0, &block));
    session.on_message(at(1_700), ReplicaId(1), cluster.results(1, &block));
    assert!(is_committed(&outcomes(&session.drain())[0].1));
}

// R3: pending at the deadline; asking again uses the same nonce and bytes.
#[test]
fn the_deadline_gives_pending_and_a_retry_sends_the_same_bytes() {
    let mut cluster = Cluster::new(4);
    let (mut session, ticket, request) = one_in_flight(&cluster);
    assert!(outcomes(&tick_to(&mut session, 9_999)).is_empty(), "nothing surfaces before the deadline");
    assert_eq!(outcomes(&tick_to(&mut session, 10_000)), [(1, Outcome::Pending)]);
    assert_eq!(session.wake_at(), None, "nothing is sent for nobody");
    session.retry(at(20_000), ticket).unwrap();
    let resent = session.drain().into_iter().find_map(|output| match output {
        Output::Send { message: ToReplica::Submit(requests), .. } => Some(requests[0].clone()),
        _ => None,
    });
    assert_eq!(resent, Some(request.clone()));
    let block = cluster.applied(&[request]);
    session.on_message(at(20_001), ReplicaId(0), cluster.results(0, &block));
    session.on_message(at(20_001), ReplicaId(1), cluster.results(1, &block));
    assert!(is_committed(&outcomes(&session.drain())[0].1));
}

/// This replica's response when it is asked about a request for which it has no result.
fn window(session: &mut Session, now_ms: u64, replica: u16, window_ms: u32) {
    let hint = Hint { view: View(0), window_ms, is_crowded: false };
    session.on_message(at(now_ms), ReplicaId(replica), ToClient::NotYet(hint));
}

// R4: the deadline is at least four current view timeouts, however late the client learns their
// length.
#[test]
fn a_deadline_follows_a_view_timeout_that_grows_while_the_request_waits() {
    let cluster = Cluster::new(4);
    let (mut session, ..) = one_in_flight(&cluster);
    window(&mut session, 9_000, 1, 4_000);
    window(&mut session, 9_000, 2, 6_000);
    assert!(outcomes(&tick_to(&mut session, 15_999)).is_empty(), "four windows are 16 s");
    assert_eq!(outcomes(&tick_to(&mut session, 16_000)), [(1, Outcome::Pending)]);
}

// R4: the client waits two view timeouts, so that a slow network does not have to carry every
// request to every replica.
#[test]
fn a_grown_view_timeout_delays_sending_a_request_to_all_replicas() {
    let cluster = Cluster::new(4);
    let mut session = session(&cluster);
    for replica in 0..4 {
        window(&mut session, 0, replica, 3_000);
    }
    let _ = session.submit(at(0), vec![operation("hello")]).unwrap();
    let _ = session.drain();
    let early = submitted(&tick_to(&mut session, 2_999));
    assert!(early.iter().all(|(to, _)| [0, early[0].0, early[1].0].contains(to)), "{early:?}");
    assert!(submitted(&tick_to(&mut session, 3_000)).len() == 4);
}

// R4: one of f + 1 claims is honest.
#[test]
fn a_liar_cannot_extend_a_deadline_and_the_longest_view_timeout_caps_it() {
    let cluster = Cluster::new(4);
    let (mut liar, ..) = one_in_flight(&cluster);
    window(&mut liar, 1, 3, u32::MAX);
    assert_eq!(outcomes(&tick_to(&mut liar, 10_000)), [(1, Outcome::Pending)]);
    let (mut gone, ..) = one_in_flight(&cluster);
    window(&mut gone, 1, 2, 5_000);
    window(&mut gone, 1, 3, u32::MAX);
    gone.on_link(ReplicaId(2), false);
    assert_eq!(outcomes(&tick_to(&mut gone, 10_000)), [(1, Outcome::Pending)], "an old claim is none");
    let (mut all, ..) = one_in_flight(&cluster);
    for replica in 0..4 {
        window(&mut all, 1, replica, u32::MAX);
    }
    assert!(outcomes(&tick_to(&mut all, 39_999)).is_empty());
    assert_eq!(outcomes(&tick_to(&mut all, 40_000)), [(1, Outcome::Pending)]);
}

#[test]
fn a_late_outcome_is_kept_for_a_retry() {
    let mut cluster = Cluster::new(4);
    let (mut session, ticket, request) = one_in_flight(&cluster);
    let _ = tick_to(&mut session, 10_000);
    let block = cluster.applied(&[request]);
    session.on_message(at(11_000), ReplicaId(0), cluster.results(0, &block));
    session.on_message(at(11_000), ReplicaId(1), cluster.results(1, &block));
    assert!(outcomes(&session.drain()).is_empty(), "pending was the one outcome of that submission");
    session.retry(at(12_000), ticket).unwrap();
    assert!(is_committed(&outcomes(&session.drain())[0].1));
    assert_eq!(session.retry(at(12_001), ticket), Err(SubmitError::UnknownTicket));
}

// R4: "busy" is not an outcome.
#[test]
fn busy_is_not_an_outcome_and_is_retried_after_a_pause() {
    let cluster = Cluster::new(4);
    let (mut session, ticket, _) = one_in_flight(&cluster);
    for replica in 0..4 {
        let busy = ToClient::Busy { session: ticket.session, nonce: ticket.nonce, retry_after_ms: 100 };
        session.on_message(at(1), ReplicaId(replica), busy);
    }
    assert!(outcomes(&session.drain()).is_empty());
    let early = submitted(&tick_to(&mut session, 90));
    assert!(early.is_empty(), "not before the pause is over");
    let again = submitted(&tick_to(&mut session, 160));
    assert_eq!(again.len(), 4, "each replica that was busy is tried again: {again:?}");
}

/// A session with so many requests that were just sent, and its key.
fn some_in_flight(count: u64) -> (Session, outvote_types::PublicKey) {
    let mut session = proven_session(&mut Cluster::new(4));
    for number in 1..=count {
        let _ = session.submit(at(0), vec![operation(&number.to_string())]).unwrap();
    }
    let key = session.drain().into_iter().flat_map(requests_in).next().unwrap().body.session;
    (session, key)
}

// R4: rejected requests are resent in order, or they would be rejected or held again.
#[test]
fn requests_rejected_as_busy_are_resent_in_order() {
    let (mut session, key) = some_in_flight(4);
    // The first was refused before, so its pause is longer.
    for (nonce, retry_after_ms) in [(0, 300), (1, 50), (2, 400)] {
        let busy = ToClient::Busy { session: key, nonce: Nonce(PROVEN_NEXT + nonce), retry_after_ms };
        session.on_message(at(1), ReplicaId(0), busy);
    }
    let sent = submitted(&tick_to(&mut session, 110));
    assert_eq!(sent, [(0, vec![PROVEN_NEXT, PROVEN_NEXT + 1])]);
    let sent = submitted(&tick_to(&mut session, 650));
    assert_eq!(sent, [(0, vec![PROVEN_NEXT + 2])], "the first has gone already");
}

// R4: a replica that stays busy is asked ever more rarely, however many requests wait for it.
#[test]
fn retries_to_a_replica_that_stays_busy_back_off() {
    let (mut session, key) = some_in_flight(8);
    let refuse = |session: &mut Session, now, nonces: &[u64]| {
        for nonce in nonces {
            let busy = ToClient::Busy { session: key, nonce: Nonce(*nonce), retry_after_ms: 50 };
            session.on_message(at(now), ReplicaId(0), busy);
        }
    };
    refuse(&mut session, 0, &(PROVEN_NEXT..PROVEN_NEXT + 8).collect::<Vec<_>>());
    let mut times = 0;
    for now in 1..=9_000 {
        let sent = submitted(&tick_to(&mut session, now));
        for (_, nonces) in sent.into_iter().filter(|(to, _)| *to == 0) {
            times += 1;
            refuse(&mut session, now, &nonces);
        }
    }
    assert!((8..150).contains(&times), "asked {times} times");
}

// Faults: F-R20
#[test]
fn a_liars_busy_response_causes_no_long_delay() {
    let cluster = Cluster::new(4);
    let (mut session, ticket, _) = one_in_flight(&cluster);
    let busy = ToClient::Busy { session: ticket.session, nonce: ticket.nonce, retry_after_ms: u32::MAX };
    session.on_message(at(1), ReplicaId(3), busy);
    let sent = submitted(&tick_to(&mut session, 3_100));
    assert!(sent.iter().any(|(to, _)| *to == 3));
}

#[test]
fn a_new_leader_is_accepted_from_two_replicas_and_gets_the_requests_in_flight() {
    let mut cluster = Cluster::new(4);
    let (mut session, ..) = one_in_flight(&cluster);
    let block = cluster.applied(&[]);
    session.on_message(at(1), ReplicaId(3), cluster.results_in_view(3, &block, 7));
    assert!(submitted(&session.drain()).is_empty(), "one voice moves nobody");
    session.on_message(at(1), ReplicaId(1), cluster.results_in_view(1, &block, 2));
    let sent = submitted(&session.drain());
    assert!(sent.iter().any(|(to, _)| *to == 2), "view 2 is claimed by two, its leader is 2: {sent:?}");
}

#[test]
fn a_lost_connection_immediately_reroutes_the_requests_in_flight() {
    let cluster = Cluster::new(4);
    let (mut session, ..) = one_in_flight(&cluster);
    session.on_link(ReplicaId(0), false);
    let sent = submitted(&session.drain());
    assert!(sent.iter().all(|(to, _)| *to != 0) && sent.len() == 2, "{sent:?}");
}

#[test]
fn a_session_starts_at_a_nonce_that_an_honest_replica_reports() {
    let cluster = Cluster::new(4);
    let signer = Arc::new(key(CLIENT));
    let mut session =
        Session::new(&cluster.committee, verify(), signer, None, ClientConfig::default()).unwrap();
    for replica in 0..4 {
        session.on_link(ReplicaId(replica), true);
    }
    let asked = session.drain();
    assert_eq!(
        asked.iter().filter(|o| matches!(o, Output::Send { message: ToReplica::Session(_), .. })).count(),
        4
    );
    assert_eq!(session.submit(at(0), vec![operation("x")]), Err(SubmitError::NotReady));
    let stands = |next| ToClient::Session {
        session: session_key(),
        next: Nonce(next),
        sequence: outvote_types::Sequence(9),
    };
    session.on_message(at(1), ReplicaId(3), stands(1_000_000));
    session.on_message(at(1), ReplicaId(0), stands(12));
    session.on_message(at(1), ReplicaId(1), stands(11));
    assert_eq!(session.next_nonce(), None, "the others get a moment to answer");
    session.tick(at(300));
    assert_eq!(session.next_nonce(), Some(Nonce(12)), "the highest that two replicas reached");
}

/// As many replicas may be offline as during consensus: two of six, instead of one.
#[test]
fn a_session_is_ready_once_a_quorum_reports_its_nonce_whatever_liars_claim() {
    for (n, quorum, liars) in [(4, 3, 1), (6, 4, 1), (9, 6, 2), (12, 8, 3)] {
        for claim in [1, u64::MAX] {
            let cluster = Cluster::new(n);
            let signer = Arc::new(key(CLIENT));
            let mut session =
                Session::new(&cluster.committee, verify(), signer, None, ClientConfig::default()).unwrap();
            for replica in 0..quorum {
                session.on_link(ReplicaId(replica), true);
                // Honest ones may have executed more or less, and no two of them the same.
                let next = Nonce(if replica < liars { claim } else { 10 + u64::from(replica) });
                let sequence = outvote_types::Sequence(9);
                let stands = ToClient::Session { session: session_key(), next, sequence };
                session.on_message(at(1), ReplicaId(replica), stands);
            }
            assert_eq!(session.next_nonce(), None, "the others get a moment to answer");
            session.tick(at(300));
            let least = Nonce(10 + u64::from(liars));
            let most = Nonce(9 + u64::from(quorum));
            let next = session.next_nonce().unwrap();
            assert!((least..=most).contains(&next), "{n} replicas, {claim} claimed: {next:?}");
        }
    }
}

fn session_key() -> outvote_types::PublicKey {
    key(CLIENT).public_key()
}

#[test]
fn the_same_inputs_give_the_same_outputs() {
    let run = || {
        let mut cluster = Cluster::new(7);
        let (mut session, ticket, request) = one_in_flight(&cluster);
        let busy = ToClient::Busy { session: ticket.session, nonce: ticket.nonce, retry_after_ms: 50 };
        session.on_message(at(1), ReplicaId(6), busy);
        let mut outputs = tick_to(&mut session, 5_000);
        let block = cluster.applied(&[request]);
        for replica in 0..3 {
            session.on_message(at(5_000), ReplicaId(replica), cluster.results(replica, &block));
        }
        outputs.extend(session.drain());
        outputs
    };
    assert_eq!(run(), run());
}
