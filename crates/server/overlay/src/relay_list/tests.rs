//! When an endpoint uses or bans a relay. These tests send nothing, and simulate the clock.

use super::{PUBLIC_RELAYS, RelayList};
use iroh::{EndpointAddr, RelayUrl, SecretKey, TransportAddr};
use outvote_types::Digest;
use std::time::{Duration, Instant};

const CLUSTER: Digest = Digest([7; 32]);

/// Returns a list in which every relay has passed a check.
fn working(relays: &[&str]) -> RelayList {
    let mut list = RelayList::new(CLUSTER);
    relays.iter().for_each(|relay| list.add(relay).unwrap());
    list.start_checks(Instant::now()).iter().for_each(|relay| list.finish_check(&relay.url, Ok(())));
    list
}

#[test]
fn each_public_relay_is_dialled_with_the_same_key_before_iroh_would_leave_it() {
    let mut list = working(&[PUBLIC_RELAYS]);
    let start = Instant::now();
    let first = list.start_keep_alives(start);
    assert_eq!(first.len(), list.states().len());
    assert_eq!(list.start_keep_alives(start + Duration::from_secs(1)), []);
    assert_eq!(list.start_keep_alives(start + Duration::from_secs(50)), first);
}

#[test]
fn a_working_relay_is_checked_less_and_less_often_until_something_goes_wrong() {
    let mut list = RelayList::new(CLUSTER);
    let start = Instant::now();
    list.add("https://relay.test").unwrap();
    let checks_in = |list: &mut RelayList, seconds: std::ops::Range<u64>| -> Vec<u64> {
        let is_checked = |second: &u64| {
            let due = list.start_checks(start + Duration::from_secs(*second));
            due.iter().for_each(|relay| list.finish_check(&relay.url, Ok(())));
            !due.is_empty()
        };
        seconds.filter(is_checked).collect()
    };
    assert_eq!(checks_in(&mut list, 0..1000), [0, 10, 30, 70, 150, 310, 610, 910]);
    list.set_dial_stuck(true);
    assert_eq!(checks_in(&mut list, 1000..1025), [1000, 1010, 1020]);
    list.set_dial_stuck(false);
    list.set_home(Some("https://relay.test".parse().unwrap()));
    assert!(checks_in(&mut list, 1025..1100).is_empty());
    list.set_home(None);
    assert_eq!(checks_in(&mut list, 1100..1115), [1100, 1110]);
}

/// Returns how many relays iroh gets, asks for its address, and is kept connected to.
fn in_use(list: &mut RelayList, now: Instant) -> [usize; 3] {
    let given = list.give();
    [
        given.len(),
        given.iter().filter(|relay| relay.quic.is_some()).count(),
        list.start_keep_alives(now).len(),
    ]
}

#[test]
fn only_one_relay_of_each_owner_is_used_until_something_goes_wrong() {
    let own = "https://relay.test";
    let public = working(&[PUBLIC_RELAYS]).give()[0].url.clone();
    let troubles: [fn(&mut RelayList, Instant); 5] = [
        |list, _| list.wake(),
        |list, now| list.set_direct(false, now),
        |list, _| list.set_dial_stuck(true),
        |list, _| list.set_home(None),
        |list, _| drop(list.give_to_new_endpoint()),
    ];
    for (home, trouble) in [public, own.parse().unwrap()].iter().cycle().zip(troubles) {
        let mut list = working(&[PUBLIC_RELAYS, own]);
        let start = Instant::now();
        let after = |minutes: u64| start + Duration::from_secs(60 * minutes);
        list.set_home(Some(home.clone()));
        list.set_direct(true, start);
        assert_eq!(in_use(&mut list, start), [5, 5, 5]);
        list.set_direct(true, after(10));
        assert_eq!(in_use(&mut list, after(10)), [2, 1, 1]);
        assert!(list.give().iter().any(|relay| relay.url == *home && relay.quic.is_some()));
        assert_eq!((list.spare().len(), list.start_checks(after(10)).len()), (3, 2));
        trouble(&mut list, after(11));
        list.set_direct(true, after(11));
        assert_eq!(in_use(&mut list, after(11)), [5, 5, 5]);
    }
}

#[test]
fn a_resting_list_asks_for_the_address_once_an_hour_and_whenever_it_is_needed() {
    let mut list = working(&["https://first.test", "https://second.test"]);
    let start = Instant::now();
    list.set_home(Some("https://first.test".parse().unwrap()));
    // Each row has the second, whether links are direct, whether a client is relayed, and how many
    // relays are asked.
    for (second, is_direct, is_client_relayed, asked) in [
        (0, true, false, 2),
        (60, true, false, 0),
        (3599, true, false, 0),
        (3600, true, false, 1),
        (3630, true, false, 0),
        (4000, true, true, 1),
        (4029, true, false, 1),
        (4030, true, false, 0),
        (4031, false, false, 2),
        (4032, true, false, 2),
        (4092, true, false, 0),
    ] {
        let now = start + Duration::from_secs(second);
        list.set_direct(is_direct, now);
        assert_eq!(list.update_asking(is_client_relayed, now), asked > 0, "at {second} s");
        assert_eq!(in_use(&mut list, now)[..2], [2, asked], "at {second} s");
    }
}

#[test]
fn a_dial_to_a_member_first_names_one_public_relay_and_every_other_address() {
    let own: RelayUrl = "https://relay.test".parse().unwrap();
    let public: Vec<_> = working(&[PUBLIC_RELAYS]).give().iter().map(|relay| relay.url.clone()).collect();
    let mut list = working(&[PUBLIC_RELAYS, own.as_str()]);
    let others = EndpointAddr::new(SecretKey::generate().public())
        .with_ip_addr(([192, 0, 2, 1], 4100).into())
        .with_relay_url(own.clone());
    let all = others.clone().with_addrs(public.iter().cloned().map(TransportAddr::Relay));
    for home in &public {
        assert_eq!(list.narrow(&all, home), Some(others.clone().with_relay_url(home.clone())));
    }
    assert_eq!(list.narrow(&all, &own).unwrap().addrs.len(), 3);

    assert_eq!(list.narrow(&others, &own), None);
    assert_eq!(list.narrow(&all, &"https://former.test".parse().unwrap()), None);
    list.finish_check(&public[0], Err("it does not answer".into()));
    assert_eq!(list.narrow(&all, &public[0]), None);
}

fn hosts_in_use(list: &mut RelayList) -> Vec<String> {
    list.give().iter().map(|relay| relay.url.host_str().unwrap().into()).collect()
}

#[test]
fn a_ban_lasts_a_day_and_a_new_url_does_not_end_it() {
    let mut list = RelayList::new(CLUSTER);
    let now = Instant::now();
    let url = |host: &str| format!("https://{host}");
    let parsed = |host: &str| url(host).parse::<RelayUrl>().unwrap();
    list.add(&url("chosen.test")).unwrap();
    list.set_members(&["chosen.test", "honest.test", "liar.test"].map(url));
    assert!(!list.ban(&parsed("chosen.test"), now), "a liar can flood through an outside relay");
    assert!(list.ban(&parsed("liar.test"), now));
    assert_eq!(hosts_in_use(&mut list), ["chosen.test", "honest.test"]);

    list.set_members(&[]);
    list.set_members(&["honest.test", "other.test"].map(url));
    list.lift_expired_bans(now + Duration::from_secs(23 * 3600));
    assert_eq!(hosts_in_use(&mut list), ["chosen.test", "honest.test"]);
    list.lift_expired_bans(now + Duration::from_secs(24 * 3600));
    assert_eq!(hosts_in_use(&mut list), ["chosen.test", "honest.test", "other.test"]);
}

#[test]
fn withdrawing_a_relay_before_its_flood_does_not_avoid_the_ban() {
    let mut list = RelayList::new(CLUSTER);
    let liar = "https://liar.test";
    list.set_members(&[liar.into()]);
    list.set_members(&[]);
    assert!(list.ban(&liar.parse().unwrap(), Instant::now()));
    list.set_members(&[liar.into()]);
    assert!(hosts_in_use(&mut list).is_empty());
}
