//! Tests connection slots: those reserved for replicas' addresses, and which client is evicted when
//! all are taken.

use crate::admission::Admission;
use crate::common::limits;
use outvote_transport::Limits;
use outvote_types::ReplicaId;
use std::net::IpAddr;
use tokio::sync::oneshot::error::TryRecvError;

// B3: names are looked up while members dial already.
// Faults: F-X01
#[test]
fn a_member_that_was_met_before_its_name_was_looked_up_keeps_its_places_there() {
    let admission = Admission::new(&Limits { handshakes_max: 0, ..limits() });
    let [listed, elsewhere] = [1, 2].map(|host| IpAddr::from([192, 0, 2, host]));
    admission.record_address(ReplicaId(1), listed);
    admission.add_member(listed);
    admission.record_address(ReplicaId(1), elsewhere);
    for ip in [listed, elsewhere] {
        assert!(admission.handshake(ip, false).is_some(), "{ip} has no places");
    }
}

// B1: a liar has one address, and takes none from whoever is behind the same router.
// Faults: F-X01
#[test]
fn members_behind_one_router_have_places_there_for_as_long_as_one_of_them_is() {
    let admission = Admission::new(&Limits { handshakes_max: 0, ..limits() });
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
fn whoever_is_idle_where_most_come_from_gives_way_to_others_until_these_have_as_many() {
    let admission = Admission::new(&Limits { clients_max: 5, ..limits() });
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

// B1: whoever says something now and then is never idle, and one address could have all places for
// as long as it liked.
// Faults: F-X01
#[test]
fn a_crowd_gives_way_to_others_however_much_it_says() {
    let admission = Admission::new(&Limits { clients_max: 100, ..limits() });
    let [greedy, other] = [1, 2].map(|host| IpAddr::from([192, 0, 2, host]));
    let mut crowd: Vec<_> = (0..100).map(|_| admission.client(greedy).unwrap()).collect();
    let newcomers: Vec<_> = (0..100).map_while(|_| admission.client(other)).collect();
    assert_eq!(newcomers.len(), 18, "until it has 64 more than they, and no longer");
    let gone = crowd.iter_mut().filter_map(|(_, displaced)| displaced.try_recv().err());
    assert_eq!(gone.filter(|error| *error == TryRecvError::Closed).count(), newcomers.len());
}

// B1: to begin a handshake costs nothing. A hundred a second that said no more kept all clients out
// that were not there yet.
// Faults: F-X01
#[test]
fn one_address_leaves_places_for_handshakes_to_others() {
    let admission = Admission::new(&Limits { handshakes_max: 100, ..limits() });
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

// B1, B3: nor do handshakes that are over at once use up all that there may be in a second.
// Faults: F-X02
#[test]
fn one_address_leaves_a_part_of_each_second_to_others() {
    let admission = Admission::new(&Limits { handshakes_per_second_max: 100, ..limits() });
    let [greedy, other] = [1, 2].map(|host| IpAddr::from([192, 0, 2, host]));
    let count = |ip| (0..1_000).filter(|_| admission.handshake(ip, false).is_some()).count();
    // Another second may begin at any moment.
    let flood = count(greedy);
    assert!((100..1_000).contains(&flood), "{flood}");
    assert!(count(other) > 0);
}
