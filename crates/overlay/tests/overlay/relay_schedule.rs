//! When an endpoint uses each of its relays. These tests send nothing, and simulate the clock.

use crate::common::CLUSTER;
use crate::relay_list::{PUBLIC_RELAYS, RelayList};
use std::time::{Duration, Instant};

/// Returns a list in which every relay has passed a check.
fn working(relays: &[&str]) -> RelayList {
    let mut list = RelayList::new(CLUSTER);
    relays.iter().for_each(|relay| list.add(relay).unwrap());
    list.start_checks().iter().for_each(|relay| list.finish_check(&relay.url, Ok(())));
    list
}

#[test]
fn each_public_relay_is_dialled_with_the_same_key_before_iroh_would_leave_it() {
    let (mut list, start) = (working(&[PUBLIC_RELAYS]), Instant::now());
    let first = list.start_keep_alives(start);
    assert_eq!(first.len(), list.states().len());
    assert_eq!(list.start_keep_alives(start + Duration::from_secs(1)), []);
    assert_eq!(list.start_keep_alives(start + Duration::from_secs(50)), first);
}
