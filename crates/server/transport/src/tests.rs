//! Tests connection slots: those reserved for replicas' addresses, and which client is evicted when
//! all are taken.
//!
//! `admission.rs` cannot contain these tests, because `testing/schedules` also compiles that file
//! with simulated threads.

use crate::Limits;
use crate::admission::Admission;
use outvote_types::ReplicaId;
use std::net::IpAddr;
use tokio::sync::oneshot::error::TryRecvError;

// B3: members already dial while names are being resolved.
// Faults: F-X01
#[test]
fn a_member_that_connected_before_its_name_was_resolved_keeps_its_slots() {
    let admission = Admission::new(&Limits { handshakes_max: 0, ..Limits::default() });
    let [listed, elsewhere] = [1, 2].map(|host| IpAddr::from([192, 0, 2, host]));
    admission.record_address(ReplicaId(1), listed);
    admission.add_member(listed);
    admission.record_address(ReplicaId(1), elsewhere);
    for ip in [listed, elsewhere] {
        assert!(admission.handshake(ip, false).is_some(), "{ip} has no places");
    }
}

// B1: a liar has one address, and cannot take it from another member behind the same router.
// Faults: F-X01
#[test]
fn members_behind_one_router_keep_their_slots_while_one_of_them_is_there() {
    let admission = Admission::new(&Limits { handshakes_max: 0, ..Limits::default() });
    let [router, elsewhere, far_away] = [1, 2, 3].map(|host| IpAddr::from([192, 0, 2, host]));
    admission.record_address(ReplicaId(1), router);
    admission.record_address(ReplicaId(2), router);
    admission.record_address(ReplicaId(1), elsewhere);
    assert!(admission.handshake(router, false).is_some(), "the other one is still there");
    admission.record_address(ReplicaId(2), far_away);
    let has_places = [router, elsewhere, far_away].map(|ip| admission.handshake(ip, false).is_some());
    assert_eq!(has_places, [false, true, true]);
}

// B1
// Faults: F-X01
#[test]
fn idle_clients_of_the_busiest_address_are_evicted_until_others_have_as_many_slots() {
    let admission = Admission::new(&Limits { clients_max: 5, ..Limits::default() });
    let [greedy, neighbour, other] =
        ["2001:db8:0:1::1", "2001:db8:0:1:ffff::2", "192.0.2.1"].map(|ip| ip.parse::<IpAddr>().unwrap());
    let mut crowd = [greedy, neighbour, greedy, greedy, greedy].map(|ip| admission.client(ip).unwrap());
    (0..10).for_each(|_| admission.tick());
    assert!(admission.client(other).is_none(), "nobody has been silent for long");
    admission.tick();
    assert!(admission.client(neighbour).is_none(), "it has all places already");
    crowd[0].0.record_activity();
    let newcomers = [(); 2].map(|()| admission.client(other).unwrap());
    let gone = crowd.each_mut().map(|(_, displaced)| displaced.try_recv() == Err(TryRecvError::Closed));
    assert_eq!(gone, [false, true, true, false, false], "the oldest but for the one that spoke");
    assert!(admission.client(other).is_none(), "it would have more than the crowd");
    drop(crowd);
    let all = [(); 3].map(|()| admission.client(greedy).unwrap());
    assert!(admission.client(greedy).is_none(), "a place is given back once");
    drop((newcomers, all));
}

// B1: a client that sends occasionally is never idle, so one address could otherwise hold all slots
// indefinitely.
// Faults: F-X01
#[test]
fn the_busiest_address_is_evicted_for_others_however_active_it_is() {
    let admission = Admission::new(&Limits { clients_max: 100, ..Limits::default() });
    let [greedy, other] = [1, 2].map(|host| IpAddr::from([192, 0, 2, host]));
    let mut crowd: Vec<_> = (0..100).map(|_| admission.client(greedy).unwrap()).collect();
    let newcomers: Vec<_> = (0..100).map_while(|_| admission.client(other)).collect();
    assert_eq!(newcomers.len(), 18, "until it has 64 more than they, and no longer");
    let gone = crowd.iter_mut().filter_map(|(_, displaced)| displaced.try_recv().err());
    assert_eq!(gone.filter(|error| *error == TryRecvError::Closed).count(), newcomers.len());
}

// B1: starting a handshake is free. A hundred abandoned handshakes per second could otherwise lock
// out all new clients.
// Faults: F-X01
#[test]
fn one_address_cannot_take_all_handshake_slots() {
    let admission = Admission::new(&Limits { handshakes_max: 100, ..Limits::default() });
    let [greedy, neighbour, other] =
        ["2001:db8:0:1::1", "2001:db8:0:1:ffff::2", "192.0.2.1"].map(|ip| ip.parse::<IpAddr>().unwrap());
    let mut silent: Vec<_> = (0..200).map_while(|_| admission.handshake(greedy, false)).collect();
    assert_eq!(silent.len(), 100, "as many as ever");
    assert!(admission.handshake(neighbour, false).is_none(), "it is the same network");
    let others: Vec<_> = (0..200).map_while(|_| admission.handshake(other, false)).collect();
    assert_eq!(others.len(), 25, "of a third more");
    drop(others);
    silent.pop();
    assert!(admission.handshake(neighbour, false).is_some(), "a place was given back");
}

// B1, B3: handshakes that finish immediately cannot use up the limit per second either.
// Faults: F-X02
#[test]
fn one_address_cannot_use_the_whole_handshake_rate() {
    let admission = Admission::new(&Limits { handshakes_per_second_max: 100, ..Limits::default() });
    let [greedy, other] = [1, 2].map(|host| IpAddr::from([192, 0, 2, host]));
    let count = |ip| (0..1_000).filter(|_| admission.handshake(ip, false).is_some()).count();
    // Another second may begin at any moment.
    let flood = count(greedy);
    assert!((100..1_000).contains(&flood), "{flood}");
    assert!(count(other) > 0);
}
