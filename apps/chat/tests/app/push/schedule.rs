//! Tests the sender's state machines with a simulated clock and the default delays.

use crate::common::{Kind, signing_bytes};
use outvote_chat::push::{
    Admission, Backlog, Failure, Failures, NewMessage, Outcome, PushConfig, Schedule, Seen, SeenLimit, rank,
};
use outvote_sdk::keys::Sign as _;
use outvote_sdk::protocol::{Domain, Sequence, WallTime};
use outvote_sdk::{Digest, KeyPair, PublicKey};
use std::time::{Duration, Instant};

const PHONE: PublicKey = PublicKey([1; 32]);

/// One replica's schedule for `PHONE`. All times are seconds since the start.
struct Replica {
    schedule: Schedule,
    start: Instant,
    rank: u32,
}

impl Replica {
    fn with_rank(rank: u32) -> Self {
        Self { schedule: Schedule::new(&PushConfig::disabled()), start: Instant::now(), rank }
    }

    fn at(&self, second: u64) -> Instant {
        self.start + Duration::from_secs(second)
    }

    fn message(&mut self, second: u64, block: u64) {
        self.schedule.on_message(self.at(second), PHONE, Sequence(block), self.rank);
    }

    fn seen(&mut self, second: u64, block: u64) {
        self.schedule.on_seen(self.at(second), PHONE, Sequence(block));
    }

    fn due(&self) -> Option<u64> {
        self.schedule.next_due().map(|due| (due - self.start).as_secs())
    }

    /// Sends the pending push when it is due, and returns that time.
    fn send(&mut self, outcome: Outcome) -> u64 {
        let due = self.schedule.next_due().expect("a push is pending");
        assert_eq!(self.schedule.take_due(due - Duration::from_millis(1)), None);
        assert_eq!(self.schedule.take_due(due), Some(PHONE));
        self.schedule.on_outcome(due, PHONE, outcome);
        (due - self.start).as_secs()
    }
}

#[test]
fn every_reachable_replica_has_its_own_rank_and_the_first_one_varies() {
    let replicas = [11, 12, 13, 14].map(|byte| PublicKey([byte; 32]));
    let mut firsts = [0; 4];
    for device in (0..200).map(|byte| PublicKey([byte; 32])) {
        let mut order = replicas;
        order.sort_by_key(|replica| Digest::of(&[device.0, replica.0].concat()));
        assert_eq!(order.map(|replica| rank(&device, &replica, &replicas)), [0, 1, 2, 3]);
        assert_eq!(rank(&device, &order[1], &order[1..]), 0, "an unreachable replica has no turn");
        firsts[usize::from(order[0].0[0] - 11)] += 1;
    }
    assert!(firsts.iter().all(|count| *count > 25), "{firsts:?}");
}

#[test]
fn each_replica_sends_once_in_its_turn_if_nothing_is_acknowledged() {
    for (rank, second) in [(0, 2), (1, 17), (2, 32), (3, 47)] {
        let mut replica = Replica::with_rank(rank);
        replica.message(0, 5);
        replica.message(1, 6);
        assert_eq!(replica.send(Outcome::Accepted), second);
        assert_eq!(replica.due(), None);
    }
}

#[test]
fn an_acknowledgement_cancels_the_push_even_if_it_precedes_the_block() {
    let mut replica = Replica::with_rank(1);
    replica.message(0, 5);
    replica.seen(3, 4);
    assert_eq!(replica.due(), Some(17));
    replica.seen(3, 5);
    assert_eq!(replica.due(), None);
    replica.seen(4, 7);
    replica.message(5, 7);
    assert_eq!(replica.due(), None);
}

#[test]
fn the_second_replica_stays_quiet_while_acknowledgements_keep_up() {
    let mut replica = Replica::with_rank(1);
    for second in 1..100 {
        replica.message(second, second);
        if second % 10 == 3 {
            replica.seen(second, second - 1);
        }
        assert_eq!(replica.schedule.take_due(replica.at(second)), None);
    }
    assert_eq!(replica.due(), Some(93 + 17), "it takes over once they stop");
}

#[test]
fn the_interval_doubles_up_to_an_hour_until_a_new_acknowledgement_arrives() {
    let mut replica = Replica::with_rank(0);
    replica.seen(0, 1);
    replica.message(0, 2);
    let mut last = replica.send(Outcome::Accepted);
    let mut pauses = Vec::new();
    for block in 3..50 {
        replica.message(last, block);
        // A liar replays the old acknowledgement, which must neither cancel nor delay anything.
        replica.seen(last + 1, 1);
        let sent = replica.send(Outcome::Accepted);
        pauses.push(sent - std::mem::replace(&mut last, sent));
    }
    assert_eq!(pauses[..9], [10, 20, 40, 80, 160, 320, 640, 1280, 2560]);
    assert!(pauses[9..].iter().all(|pause| *pause == 3600));
    replica.message(last, 50);
    replica.seen(last + 1, 49);
    assert_eq!(replica.due(), Some(last + 10));
}

#[test]
fn a_temporary_failure_is_retried_three_times_and_a_permanent_one_never() {
    let mut replica = Replica::with_rank(0);
    replica.message(0, 1);
    assert_eq!([(); 4].map(|()| replica.send(Outcome::Retry(Duration::ZERO))), [2, 12, 32, 72]);
    assert_eq!(replica.due(), None);
    replica.message(1000, 2);
    assert_eq!(replica.send(Outcome::Dropped), 1002);
    assert_eq!(replica.due(), None);
}

#[test]
fn retry_after_delays_new_messages_too_but_at_most_for_an_hour() {
    let mut replica = Replica::with_rank(0);
    replica.message(0, 1);
    replica.send(Outcome::Retry(Duration::from_secs(100)));
    replica.seen(3, 1);
    assert_eq!(replica.due(), None);
    replica.message(4, 2);
    assert_eq!(replica.send(Outcome::Retry(Duration::MAX)), 102);
    assert_eq!(replica.due(), Some(102 + 3600));
}

#[test]
fn a_device_has_one_request_in_flight() {
    let mut replica = Replica::with_rank(0);
    replica.message(0, 1);
    assert_eq!(replica.schedule.take_due(replica.at(2)), Some(PHONE));
    replica.message(3, 2);
    assert_eq!(replica.due(), None);
    replica.schedule.on_outcome(replica.at(60), PHONE, Outcome::Accepted);
    assert_eq!(replica.due(), Some(70));
}

#[test]
fn a_full_table_forgets_idle_devices_and_keeps_pending_pushes() {
    let mut replica = Replica::with_rank(0);
    replica.message(0, 1);
    for number in 0..70_000u32 {
        let mut key = [0; 32];
        key[..4].copy_from_slice(&number.to_be_bytes());
        replica.schedule.on_seen(replica.start, PublicKey(key), Sequence(1));
    }
    assert_eq!(replica.send(Outcome::Accepted), 2);
    replica.schedule.on_message(replica.start, PublicKey([0; 32]), Sequence(1), 0);
    assert_eq!(replica.due(), Some(2), "the first idle device's acknowledgement was forgotten");
}

fn message(index: u64, second: u64) -> NewMessage {
    NewMessage { index, block: Sequence(index), time: WallTime(second * 1_000_000), executed: Instant::now() }
}

#[test]
fn ten_thousand_old_messages_trigger_nothing() {
    let mut backlog = Backlog::default();
    let now = WallTime(1000 * 1_000_000);
    (0..10_000).for_each(|index| backlog.add(now, "lobby", message(index, 879)));
    assert_eq!(backlog.pop(), None);
    backlog.add(now, "lobby", message(10_000, 880));
    assert_eq!(backlog.pop().unwrap().1.index, 10_000);
}

#[test]
fn a_flood_in_one_room_is_bounded_and_delays_no_other_room() {
    let mut backlog = Backlog::default();
    (0..10_000).for_each(|index| backlog.add(WallTime(0), "flood", message(index, 0)));
    backlog.add(WallTime(0), "quiet", message(0, 0));
    let all: Vec<_> = std::iter::from_fn(|| backlog.pop()).collect();
    assert_eq!((all.len(), all[1].0.as_str(), all[256].1.index), (257, "quiet", 9_999));
}

#[test]
fn seen_has_the_documented_bytes_and_any_change_invalidates_it() {
    let key = KeyPair::generate().unwrap();
    let clients = Domain::clients(&Digest([7; 32]));
    let seen = Seen { device: key.public_key(), block: Sequence(0x0102), focused: true };
    let body = [&key.public_key().0[..], &[2, 1, 0, 0, 0, 0, 0, 0, 1]].concat();
    let digest = Digest::of(&[b"outvote seen", &body[..]].concat());
    let signed = [&body[..], &key.sign(&signing_bytes(&clients, Kind::Question, &digest)).0].concat();
    assert_eq!((seen.sign(&key, &clients), signed.len()), (signed.clone(), Seen::SIGNED_BYTES));
    assert_eq!(Seen::verify(&signed, &clients), Some(seen));
    assert_eq!(Seen::verify(&signed, &Domain::clients(&Digest([8; 32]))), None);
    for at in 0..signed.len() {
        let mut forged = signed.clone();
        forged[at] ^= 1;
        assert_eq!((Seen::verify(&forged, &clients), Seen::verify(&signed[..at], &clients)), (None, None));
    }
}

#[test]
fn only_new_acknowledgements_count_towards_the_device_limit() {
    let mut limit = SeenLimit::default();
    let now = Instant::now();
    let seen = |block, focused| Seen { device: PHONE, block: Sequence(block), focused };
    for block in 1..=25 {
        assert_eq!(limit.admit(now, &seen(block, false)), Admission::New);
        assert_eq!(limit.admit(now, &seen(block, true)), Admission::New);
        assert_eq!(limit.admit(now, &seen(block, true)), Admission::Repeated);
        assert_eq!(limit.admit(now, &seen(1, false)), Admission::Repeated);
    }
    assert_eq!(limit.admit(now, &seen(26, false)), Admission::TooMany);
    assert_eq!(limit.admit(now, &Seen { device: PublicKey([2; 32]), ..seen(26, false) }), Admission::New);
    assert_eq!(limit.admit(now + Duration::from_secs(10), &seen(26, false)), Admission::New);
}

#[test]
fn a_failure_ends_with_a_success_or_a_new_subscription() {
    let mut failures = Failures::default();
    let now = Instant::now();
    let subscription = Digest([1; 32]);
    failures.on_failure(now, PHONE, subscription, "push.test".into(), Failure::TooLarge);
    assert_eq!(failures.of(&PHONE, subscription), Some(&Failure::TooLarge));
    assert_eq!(failures.of(&PHONE, Digest([2; 32])), None);
    assert_eq!(failures.report(now).failures[0].host, "push.test");
    assert!(failures.report(now + Duration::from_secs(86_400)).failures.is_empty());
    failures.on_success(&PHONE);
    assert_eq!(failures.of(&PHONE, subscription), None);
}
