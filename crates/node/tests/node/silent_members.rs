//! Tests peer reachability: an open but silent connection counts as unreachable, and a replica's
//! own pause is not blamed on its peers.

// No part of the crate's face, and it knows nothing of the rest of it.
#[path = "../../src/ordering/reachability.rs"]
mod reachability;

use outvote_types::{Instant, ReplicaId};
use reachability::{Reachability, ReachabilityChange};

const IDLE: ReplicaId = ReplicaId(1);
const FROZEN: ReplicaId = ReplicaId(2);
const UNLINKED: ReplicaId = ReplicaId(3);
const SECOND_US: u64 = 1_000_000;

/// Both have a link, and the clock stands at a minute.
fn linked() -> (Reachability, Instant) {
    let (mut members, now) = (Reachability::new(ReplicaId(0), 4), Instant(60 * SECOND_US));
    members.poll(now);
    members.on_link(IDLE, true);
    members.on_link(FROZEN, true);
    (members, now)
}

/// So many seconds pass, with two looks in each.
fn pass(members: &mut Reachability, now: Instant, seconds: u64) -> Instant {
    (0..2 * seconds).fold(now, |now, _| {
        let now = now.plus(SECOND_US / 2);
        members.poll(now);
        now
    })
}

// T3
#[test]
fn a_member_that_is_silent_for_ten_seconds_is_offline_despite_its_connection() {
    let (mut members, mut now) = linked();
    for second in 1..=60 {
        now = pass(&mut members, now, 1);
        assert_eq!(members.reaches(FROZEN), second < 10, "after {second} s");
        assert!(members.reaches(IDLE) && !members.reaches(UNLINKED), "after {second} s");
        members.on_message(IDLE);
    }
    members.on_message(FROZEN);
    assert!(members.reaches(FROZEN), "it goes on");
    members.on_link(FROZEN, false);
    assert!(!members.reaches(FROZEN), "a link that ended is noticed at once");
    // Another process, perhaps: it has as long as the first one had.
    pass(&mut members, now, 20);
    members.on_link(FROZEN, true);
    assert!(members.reaches(FROZEN));
}

#[test]
fn a_replica_that_was_suspended_does_not_consider_others_silent() {
    let (mut members, now) = linked();
    let now = now.plus(3_600 * SECOND_US);
    members.poll(now);
    assert!(members.reaches(IDLE) && members.reaches(FROZEN), "what they said is still to be read");
    members.on_message(IDLE);
    pass(&mut members, now, 9);
    assert!(members.reaches(IDLE) && !members.reaches(FROZEN));
}

#[test]
fn each_outage_and_recovery_is_logged_once_but_a_flapping_connection_is_not() {
    let (mut members, start) = linked();
    let mut told = Vec::new();
    for second in 1..=60 {
        // Its link is down at every other look.
        members.on_link(IDLE, second % 2 == 0);
        match second {
            20 => members.on_link(UNLINKED, true),
            25 => members.on_link(UNLINKED, false),
            55 => members.on_message(FROZEN),
            _ => {}
        }
        let news = members.poll(start.plus(second * SECOND_US));
        told.extend(news.into_iter().map(|(peer, presence)| (second, peer, presence)));
    }
    let expected = [
        (2, UNLINKED, ReachabilityChange::Unlinked),
        (12, FROZEN, ReachabilityChange::Silent),
        (20, UNLINKED, ReachabilityChange::Back),
        (27, UNLINKED, ReachabilityChange::Unlinked),
        (55, FROZEN, ReachabilityChange::Back),
    ];
    assert_eq!(told, expected);
}
