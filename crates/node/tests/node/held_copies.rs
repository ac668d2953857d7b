//! Tests when a follower holds, drops and releases its copies of requests (P16).

#[path = "../../src/serving/clients/held_copies.rs"]
mod source;

use outvote_types::{
    Author, Blob, BoundedVec, Hashed, Nonce, Operation, PublicKey, Request, RequestBody, Signature,
    ToReplica, encode, nested,
};
use source::{CopyPolicy, HeldCopies};
use std::time::{Duration, Instant};

const HOLD: Duration = Duration::from_millis(10);

fn request(number: u8, query: bool) -> Request {
    let payload = Blob::new(vec![7; number.into()]).unwrap();
    let operations = BoundedVec::truncated(vec![Operation { author: None, query, payload }]);
    let body = RequestBody { session: PublicKey([1; 32]), nonce: Nonce(number.into()), operations };
    Request { body: Hashed::new(body), signature: Signature([number; 64]) }
}

fn message(numbers: &[u8]) -> Vec<u8> {
    let requests = numbers.iter().map(|number| request(*number, false)).collect();
    encode(&ToReplica::Submit(BoundedVec::truncated(requests)))
}

/// Returns a follower's connection that has sent enough messages for the next to be held.
fn connection(policy: &CopyPolicy, now: Instant) -> HeldCopies<'_> {
    policy.set_hold_us(10_000);
    let mut copies = HeldCopies::new(policy);
    for _ in 0..32 {
        assert!(copies.offer(now, message(&[200])).is_some(), "P9: the first messages are verified");
    }
    copies
}

fn released(copies: &mut HeldCopies<'_>, now: Instant) -> Vec<Vec<u8>> {
    std::iter::from_fn(|| copies.pop(now, |_, _| true)).map(|(bytes, _)| bytes).collect()
}

#[test]
fn a_message_is_dropped_once_all_its_requests_are_committed() {
    let (policy, now) = (CopyPolicy::default(), Instant::now());
    let mut copies = connection(&policy, now);
    assert_eq!(copies.offer(now, message(&[1, 2, 3])), None);
    policy.note_committed(now, [request(3, false), request(1, false)].iter());
    assert!(copies.has_news() && released(&mut copies, now).is_empty());
    assert_eq!((copies.has_news(), copies.due()), (false, Some(now + HOLD)));
    policy.note_committed(now, [request(2, false)].iter());
    assert!(released(&mut copies, now + HOLD).is_empty());
    assert_eq!(copies.due(), None);
}

#[test]
fn an_ignored_request_is_released_on_time_and_pauses_holding() {
    let (policy, now) = (CopyPolicy::default(), Instant::now());
    let mut copies = connection(&policy, now);
    assert_eq!(copies.offer(now, message(&[1, 2])), None);
    assert_eq!(copies.offer(now + HOLD / 2, message(&[3])), None);
    // Another request with the same nonce does not excuse the copy.
    let rival = Request { signature: Signature([99; 64]), ..request(1, false) };
    policy.note_committed(now, [rival, request(2, false)].iter());
    assert!(released(&mut copies, now + HOLD / 2).is_empty());
    assert_eq!(copies.pop(now + HOLD, |_, _| true), Some((message(&[1, 2]), now)));
    assert_eq!(released(&mut copies, now + HOLD), [message(&[3])]);
    assert!(copies.offer(now + HOLD * 2, message(&[4])).is_some());
    assert_eq!(copies.offer(now + HOLD * 30, message(&[5])), None);
}

// R14
#[test]
fn a_message_with_an_ordered_query_is_never_held() {
    let (policy, now) = (CopyPolicy::default(), Instant::now());
    let author = Some(Box::new(Author { key: PublicKey([2; 32]), signature: Signature([3; 64]) }));
    let signed = Operation { author, query: false, payload: Blob::new(vec![7; 9]).unwrap() };
    let operations = BoundedVec::truncated(vec![signed.clone(), signed]);
    let body = RequestBody { session: PublicKey([1; 32]), nonce: Nonce(1), operations };
    let forms = [Hashed::new(body.clone()), nested::hashed(body)];
    for (form, query) in [(0, false), (0, true), (1, false), (1, true)] {
        let first = Request { body: forms[form].clone(), signature: Signature([1; 64]) };
        let requests = BoundedVec::truncated(vec![first, request(2, query), request(3, false)]);
        let returned = connection(&policy, now).offer(now, encode(&ToReplica::Submit(requests)));
        assert_eq!(returned.is_some(), query);
    }
}

// E4
#[test]
fn resent_requests_and_unknown_sessions_are_not_skipped() {
    let arrived = Instant::now() + HOLD;
    for (committed_at, is_known) in [(arrived - HOLD, true), (arrived, false)] {
        let policy = CopyPolicy::default();
        let mut copies = connection(&policy, arrived);
        policy.note_committed(committed_at, [request(1, false)].iter());
        assert_eq!(copies.offer(arrived, message(&[1, 2])), None);
        policy.note_committed(arrived, [request(2, false)].iter());
        assert_eq!(copies.pop(arrived, |_, _| is_known), Some((message(&[1, 2]), arrived)));
    }
}

// B3
#[test]
fn nothing_is_held_while_a_session_has_too_many_subscribers() {
    let (policy, now) = (CopyPolicy::default(), Instant::now());
    let mut copies = connection(&policy, now);
    policy.set_crowded(true);
    assert!(copies.offer(now, message(&[1])).is_some());
    policy.set_crowded(false);
    assert_eq!(copies.offer(now, message(&[2])), None);
}

// B1
#[test]
fn a_new_leader_and_a_full_budget_release_everything_in_order() {
    for (hold_us, last) in [(0, message(&[2])), (10_000, vec![0; 8 << 20])] {
        let (policy, now) = (CopyPolicy::default(), Instant::now());
        let mut copies = connection(&policy, now);
        assert_eq!(copies.offer(now, message(&[1])), None);
        policy.set_hold_us(hold_us);
        assert_eq!(copies.offer(now, last.clone()), None);
        assert!(released(&mut copies, now) == [message(&[1]), last]);
    }
}
