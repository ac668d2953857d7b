//! Tests a session's limit on requests in flight, and its reaction to backpressure (P5).

use crate::support::single::{CLIENT, PROVEN_NEXT, finish, proven_session, session, tick_to};
use crate::support::{Cluster, at, key, operation, submitted, verify};
use crate::timeouts::requests_in;
use outvote_session::{ClientConfig, Session, SubmitError};
use outvote_types::client::{Hint, ToClient};
use outvote_types::{Nonce, ReplicaId, View};
use std::sync::Arc;

// P5: clients slow down after early rejections, and return to full speed when there is room again.
// Faults: F-X08
#[test]
fn full_replicas_halve_the_in_flight_limit_but_a_single_liar_cannot() {
    let mut cluster = Cluster::new(4);
    let mut session = proven_session(&mut cluster);
    for number in 1..=16 {
        let _ = session.submit(at(0), vec![operation(&number.to_string())]).unwrap();
    }
    let last = PROVEN_NEXT + 15;
    let mut requests: Vec<_> = session.drain().into_iter().flat_map(requests_in).collect();
    let busy = |nonce| {
        let session = requests[0].body.session;
        ToClient::Busy { session, nonce: Nonce(nonce), retry_after_ms: 50 }
    };
    let full = busy(last);
    session.on_message(at(1), ReplicaId(3), full.clone());
    let _ = session.submit(at(2), vec![operation("17")]).unwrap();
    assert_eq!(submitted(&session.drain()).len(), 2, "one replica alone slows nobody down");

    session.on_message(at(3), ReplicaId(1), full.clone());
    session.on_message(at(3), ReplicaId(2), full);
    let _ = session.submit(at(4), vec![operation("18")]).unwrap();
    assert_eq!(submitted(&session.drain()), [], "18 waits: eight of 17 are enough now");

    requests.sort_by_key(|request| request.body.nonce);
    requests.dedup_by_key(|request| request.body.nonce);
    let mut sent = Vec::new();
    for request in requests.iter().take(11) {
        finish(&mut cluster, &mut session, request, 5);
        sent.extend(submitted(&session.drain()).into_iter().flat_map(|(_, nonces)| nonces));
    }
    assert!(sent.contains(&(last + 2)), "there is room again: {sent:?}");
}

// P5: clients that are warned in time slow down before anything is rejected.
// Faults: F-X08, F-R20
#[test]
fn congested_replicas_halve_the_in_flight_limit_but_a_single_liar_cannot() {
    let mut cluster = Cluster::new(4);
    let mut session = proven_session(&mut cluster);
    for number in 1..=17 {
        let _ = session.submit(at(0), vec![operation(&number.to_string())]).unwrap();
    }
    let mut requests: Vec<_> = session.drain().into_iter().flat_map(requests_in).collect();
    requests.sort_by_key(|request| request.body.nonce);
    requests.dedup_by_key(|request| request.body.nonce);
    let mut end = |session: &mut Session, number: usize, now| {
        finish(&mut cluster, session, &requests[number], now);
        let _ = session.drain();
    };
    let crowded = Hint { view: View(0), window_ms: 500, is_crowded: true };
    session.on_message(at(1), ReplicaId(3), ToClient::NotYet(crowded));
    end(&mut session, 0, 2);
    let _ = session.submit(at(2), vec![operation("18")]).unwrap();
    assert_eq!(submitted(&session.drain()).len(), 2, "one replica alone slows nobody down");

    session.on_message(at(3), ReplicaId(2), ToClient::NotYet(crowded));
    end(&mut session, 1, 3);
    end(&mut session, 2, 4);
    let _ = session.submit(at(5), vec![operation("19")]).unwrap();
    assert_eq!(submitted(&session.drain()), [], "19 waits: eight of 17 are enough now, and 15 are under way");
    (3..12).for_each(|number| end(&mut session, number, 6));
    let _ = session.submit(at(7), vec![operation("20")]).unwrap();
    let sent: Vec<u64> = submitted(&session.drain()).into_iter().flat_map(|(_, nonces)| nonces).collect();
    assert_eq!(
        sent,
        [PROVEN_NEXT + 19; 2],
        "a round has ended, and what was sent before it halves nothing again"
    );
}

// P5: a few clients that cause congestion do not stop others with few requests in flight, and old
// warnings expire.
// Faults: F-X08
#[test]
fn congestion_leaves_a_quickly_served_session_its_initial_limit_and_expires() {
    let mut cluster = Cluster::new(4);
    let mut session = proven_session(&mut cluster);
    let crowded = Hint { view: View(0), window_ms: 500, is_crowded: true };
    for now in (1_000..9_000).step_by(1_000) {
        let _ = session.submit(at(now), vec![operation("alone")]).unwrap();
        let request = session.drain().into_iter().flat_map(requests_in).next().unwrap();
        (2..4).for_each(|replica| {
            session.on_message(at(now + 1), ReplicaId(replica), ToClient::NotYet(crowded))
        });
        finish(&mut cluster, &mut session, &request, now + 2);
    }
    for _ in 0..8 {
        let _ = session.submit(at(8_100), vec![operation("one of eight")]).unwrap();
    }
    let sent: Vec<_> = session.drain().into_iter().flat_map(requests_in).collect();
    assert_eq!(sent.len(), 2 * 4, "four of the eight, to two replicas");
    finish(&mut cluster, &mut session, &sent[0], 9_100);
    let sent = submitted(&session.drain());
    assert_eq!(sent[0].1.len(), 2, "the place of the one that ended, and one more: {sent:?}");
}

// P5: with thousands of sessions, even four requests each would overload the replicas.
// Faults: F-X08
#[test]
fn congestion_lowers_the_limit_to_one_if_requests_queue_but_not_if_the_network_is_slow() {
    for (first_latency, limit) in [(10, 1), (300, 4)] {
        let mut cluster = Cluster::new(4);
        let mut session = session(&cluster);
        let crowded = Hint { view: View(0), window_ms: 500, is_crowded: true };
        for (now, latency) in [(1_000, first_latency), (2_000, 300)] {
            let _ = session.submit(at(now), vec![operation("alone")]).unwrap();
            let request = session.drain().into_iter().flat_map(requests_in).next().unwrap();
            for replica in 2..4 {
                session.on_message(at(now + 1), ReplicaId(replica), ToClient::NotYet(crowded));
            }
            finish(&mut cluster, &mut session, &request, now + latency);
        }
        for _ in 0..8 {
            let _ = session.submit(at(2_400), vec![operation("one of eight")]).unwrap();
        }
        assert_eq!(submitted(&session.drain())[0].1.len(), limit);
    }
}

// P5: a session whose request was rejected returns to the initial limit, even during congestion.
// Faults: F-X08, F-K11
#[test]
fn a_rejected_session_recovers_its_initial_limit_despite_congestion() {
    let mut cluster = Cluster::new(4);
    let mut session = proven_session(&mut cluster);
    let crowded = Hint { view: View(0), window_ms: 500, is_crowded: true };
    for (now, is_refused) in
        (1_000..12_000).step_by(1_000).zip(core::iter::once(true).chain(core::iter::repeat(false)))
    {
        let ticket = session.submit(at(now), vec![operation("alone")]).unwrap();
        let request = session.drain().into_iter().flat_map(requests_in).next().unwrap();
        for replica in 2..4 {
            if is_refused {
                let busy =
                    ToClient::Busy { session: ticket.session, nonce: ticket.nonce, retry_after_ms: 50 };
                session.on_message(at(now), ReplicaId(replica), busy);
            }
            session.on_message(at(now + 1), ReplicaId(replica), ToClient::NotYet(crowded));
        }
        finish(&mut cluster, &mut session, &request, now + 2);
        let _ = session.drain();
    }
    for _ in 0..8 {
        let _ = session.submit(at(12_000), vec![operation("one of eight")]).unwrap();
    }
    assert_eq!(
        session.drain().into_iter().flat_map(requests_in).count(),
        2 * 4,
        "four of the eight, to two replicas"
    );
}

// P5, R4
// Faults: F-X08
#[test]
fn only_an_earlier_outcome_during_congestion_postpones_resending_a_request() {
    for (warnings, finished, broadcast_ms) in [(2, 0, 1_450), (1, 0, 750), (2, 1, 750)] {
        let mut cluster = Cluster::new(4);
        let mut session = session(&cluster);
        for text in ["first", "second"] {
            let _ = session.submit(at(0), vec![operation(text)]).unwrap();
        }
        let requests: Vec<_> = session.drain().into_iter().flat_map(requests_in).collect();
        let crowded = Hint { view: View(0), window_ms: 500, is_crowded: true };
        for replica in 2..2 + warnings {
            session.on_message(at(1), ReplicaId(replica), ToClient::NotYet(crowded));
        }
        finish(&mut cluster, &mut session, &requests[finished], 700);
        assert_eq!(submitted(&tick_to(&mut session, broadcast_ms - 1)), []);
        assert_eq!(submitted(&tick_to(&mut session, broadcast_ms)).len(), 4);
    }
}

// P5, R4
#[test]
fn a_leader_that_commits_requests_slowly_cannot_keep_postponing_a_broadcast() {
    let mut cluster = Cluster::new(4);
    let mut session = session(&cluster);
    for _ in 0..4 {
        let _ = session.submit(at(0), vec![operation("x")]).unwrap();
    }
    let requests: Vec<_> = session.drain().into_iter().flat_map(requests_in).collect();
    let crowded = Hint { view: View(0), window_ms: 500, is_crowded: true };
    (2..4).for_each(|replica| session.on_message(at(1), ReplicaId(replica), ToClient::NotYet(crowded)));
    for (request, now) in requests.iter().zip([700, 1_400, 2_100]) {
        assert_eq!(submitted(&tick_to(&mut session, now)), []);
        finish(&mut cluster, &mut session, request, now);
    }
    assert_eq!(submitted(&tick_to(&mut session, 2_150)).len(), 4);
}

// P5: a thousand new clients do not send a thousand full windows at once.
#[test]
fn a_new_session_starts_with_four_requests_and_gains_two_for_each_completed_one() {
    let mut cluster = Cluster::new(4);
    let mut session = session(&cluster);
    for _ in 0..64 {
        let _ = session.submit(at(0), vec![operation("x")]).unwrap();
    }
    let sent = submitted(&session.drain());
    assert_eq!(sent[0].1, (1..=4).collect::<Vec<u64>>());
    let first = crate::support::request(&cluster, &key(CLIENT), 1, &["x"]);
    finish(&mut cluster, &mut session, &first, 1);
    assert_eq!(submitted(&session.drain())[0].1, [5, 6], "the place of the one that ended, and one more");
}

// R4, P5: a request's timeout starts when it is sent to replicas. Queued requests need no
// attention, which matters because an overloading client queues tens of thousands.
// Faults: F-X08
#[test]
fn a_queued_request_sets_no_timer_and_keeps_its_full_timeout() {
    let mut cluster = Cluster::new(4);
    let tunables = ClientConfig { retransmit_ms: 6_000, retransmit_max_ms: 6_000, ..ClientConfig::default() };
    let signer = Arc::new(key(CLIENT));
    let mut session = Session::new(&cluster.committee, verify(), signer, Some(Nonce(1)), tunables).unwrap();
    (0..4).for_each(|replica| session.on_link(ReplicaId(replica), true));
    for _ in 0..8 {
        let _ = session.submit(at(0), vec![operation("x")]).unwrap();
    }
    assert_eq!(submitted(&session.drain())[0].1, [1, 2, 3, 4]);
    let to_all = |nonces: &[u64]| (0..4).map(|to| (to, nonces.to_vec())).collect::<Vec<_>>();
    assert_eq!(submitted(&tick_to(&mut session, 750)), to_all(&[1, 2, 3, 4]), "half the patience is gone");
    assert!(session.wake_at() >= Some(at(6_000)), "{:?}", session.wake_at());
    let first = crate::support::request(&cluster, &key(CLIENT), 1, &["x"]);
    finish(&mut cluster, &mut session, &first, 4_000);
    assert_eq!(submitted(&session.drain()).len(), 2, "5 and 6 go to two replicas");
    assert_eq!(submitted(&tick_to(&mut session, 4_749)), []);
    assert_eq!(submitted(&tick_to(&mut session, 4_750)), to_all(&[5, 6]));
}

// R4, P5
#[test]
fn a_queued_request_is_sent_and_resent_after_an_earlier_one_was_withdrawn() {
    let cluster = Cluster::new(4);
    let mut pool = outvote_session::Pool::new(&cluster.committee, verify(), ClientConfig::default()).unwrap();
    let session = pool.open(at(0), Arc::new(key(CLIENT)), Some(Nonce(1)));
    (0..4).for_each(|replica| pool.on_link(ReplicaId(replica), true));
    let ids: Vec<_> = (0..5).map(|_| pool.submit(at(0), &session, vec![operation("x")]).unwrap()).collect();
    ids[..4].iter().for_each(|id| pool.withdraw(*id));
    assert_eq!(submitted(&pool.drain()), []);
    for replicas in [2, 4] {
        pool.tick(pool.wake_at().unwrap());
        let sent = submitted(&pool.drain());
        assert!(sent.len() == replicas && sent.iter().all(|(_, nonces)| *nonces == [5]), "{sent:?}");
    }
}

#[test]
fn sixty_four_requests_are_in_flight_at_once_and_the_next_waits() {
    let mut cluster = Cluster::new(4);
    let mut session = proven_session(&mut cluster);
    let first = PROVEN_NEXT;
    for _ in 0..64 {
        let _ = session.submit(at(0), vec![operation("x")]).unwrap();
    }
    assert_eq!(session.submit(at(0), vec![operation("x")]), Err(SubmitError::WindowFull));
    let sent = submitted(&session.drain());
    assert_eq!(sent.len(), 2, "requests that are submitted together travel together");
    assert_eq!(sent[0].1, (first..first + 64).collect::<Vec<u64>>());
    // The second is done first: the window still ends 64 above the lowest that is open.
    let second = crate::support::request(&cluster, &key(CLIENT), first + 1, &["x"]);
    finish(&mut cluster, &mut session, &second, 1);
    assert!(!session.has_room());
    let request = crate::support::request(&cluster, &key(CLIENT), first, &["x"]);
    finish(&mut cluster, &mut session, &request, 1);
    assert_eq!(session.submit(at(2), vec![operation("x")]).unwrap().nonce, Nonce(first + 64));
}
