//! Tests signature verification on worker threads: each peer's messages keep their order, and each
//! peer's share is limited.

use crate::family::{Family, replica_id};
use crate::intake::{frame, give, ignored, jobs, long_relay, one, status_of, taken};
use outvote_replica::{
    Event, INLINE_CHECKS, JobId, MAX_JOBS_PER_PEER, MAX_WAITING_BYTES_PER_PEER, MessageType,
};
use outvote_types::{BoundedVec, Message, encode};

#[test]
fn a_few_signatures_are_checked_inline_and_many_by_workers() {
    let family = Family::of(4);
    let mut replica = one(&family, 0);
    assert!(jobs(&give(&mut replica, frame(2, &long_relay(&family, 0, INLINE_CHECKS)))).is_empty());
    assert_eq!(taken(&replica, MessageType::Relay), 1);
    let handed_out = jobs(&give(&mut replica, frame(2, &long_relay(&family, 20, INLINE_CHECKS + 1))));
    assert_eq!(handed_out.len(), 1);
    assert_eq!(handed_out[0].1.len(), INLINE_CHECKS + 1);
    assert_eq!(taken(&replica, MessageType::Relay), 1, "the second one waits for its verdicts");
    let (job, checks) = handed_out[0].clone();
    let _ = give(&mut replica, Event::Checked { job, verdicts: vec![false; checks.len()] });
    assert_eq!(replica.bad_signatures(replica_id(2)), INLINE_CHECKS as u64 + 1);
}

#[test]
fn the_order_of_a_peer_is_kept_although_jobs_finish_out_of_order() {
    let family = Family::of(4);
    let mut replica = one(&family, 0);
    let scheme = family.scheme(0);
    let first = jobs(&give(&mut replica, frame(2, &long_relay(&family, 0, 9)))).remove(0);
    let second = jobs(&give(&mut replica, frame(2, &long_relay(&family, 20, 12)))).remove(0);
    let _ = give(&mut replica, frame(2, &status_of(&family, 2)));
    assert!(replica.waiting_bytes(replica_id(2)) > 0);

    // Another peer does not wait for peer 2's jobs.
    let _ = give(&mut replica, frame(3, &status_of(&family, 3)));
    assert_eq!(taken(&replica, MessageType::Status), 1);

    let (job, checks) = second;
    let actions = give(&mut replica, Event::Checked { job, verdicts: scheme.verify(&checks) });
    assert_eq!(taken(&replica, MessageType::Relay), 0, "the second job's message waits for the first");
    assert!(actions.is_empty());

    let (job, checks) = first;
    let _ = give(&mut replica, Event::Checked { job, verdicts: scheme.verify(&checks) });
    assert_eq!(taken(&replica, MessageType::Relay), 2);
    assert_eq!(taken(&replica, MessageType::Status), 2);
    assert_eq!(replica.waiting_bytes(replica_id(2)), 0);
}

#[test]
fn a_verdict_for_an_unknown_job_is_only_logged() {
    let family = Family::of(4);
    let mut replica = one(&family, 0);
    let actions = give(&mut replica, Event::Checked { job: JobId(99), verdicts: vec![true] });
    assert_eq!(ignored(&actions).len(), 1);
}

/// A relay of more than two megabytes whose signatures are checked elsewhere.
fn large_relay(family: &Family) -> Vec<u8> {
    let requests = (0..40).map(|number| family.request(number, 1, &[7; 60_000])).collect();
    let relay = encode(&Message::Relay(BoundedVec::new(requests).unwrap()));
    assert!(relay.len() > 2_000_000);
    relay
}

// B2, B3: an honest leader's large proposals may come faster than their signatures are checked.
#[test]
fn no_frame_is_lost_if_a_peer_is_read_only_while_there_is_capacity() {
    let family = Family::of(4);
    let mut replica = one(&family, 0);
    let relay = large_relay(&family);
    let mut heard = 0;
    while replica.accepts_more(replica_id(2)) {
        let actions = give(&mut replica, Event::Frame { from: replica_id(2), bytes: relay.clone() });
        assert!(ignored(&actions).is_empty(), "frame {heard} is lost");
        heard += 1;
    }
    assert!(heard > 2, "several are checked side by side");
}

// Faults: F-R25
#[test]
fn a_flood_of_jobs_fills_only_the_liars_own_bounded_queue() {
    // B2: never more than its byte budget.
    let family = Family::of(4);
    let mut replica = one(&family, 0);
    let relay = large_relay(&family);
    let mut handed_out = 0;
    let mut refused = 0;
    for _ in 0..64 {
        let actions = give(&mut replica, Event::Frame { from: replica_id(2), bytes: relay.clone() });
        handed_out += jobs(&actions).len();
        refused += ignored(&actions).len();
    }
    assert!(handed_out <= MAX_JOBS_PER_PEER, "{handed_out} jobs");
    assert!(refused > 40, "only {refused} frames were refused");
    assert!(replica.waiting_bytes(replica_id(2)) <= MAX_WAITING_BYTES_PER_PEER);

    // Small frames in any number are bounded too, and the others are served as ever.
    let small = encode(&status_of(&family, 2));
    for _ in 0..10_000 {
        let _ = give(&mut replica, Event::Frame { from: replica_id(2), bytes: small.clone() });
    }
    assert!(replica.waiting_bytes(replica_id(2)) <= MAX_WAITING_BYTES_PER_PEER);
    // B3: the caller that submits frames keeps the rest queued outside.
    assert_eq!([2, 3].map(|from| replica.accepts_more(replica_id(from))), [false, true]);
    let _ = give(&mut replica, frame(3, &status_of(&family, 3)));
    assert_eq!(taken(&replica, MessageType::Status), 1);
    assert_eq!(replica.waiting_bytes(replica_id(3)), 0);
}
