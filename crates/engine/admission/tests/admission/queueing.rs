//! Tests which requests get a turn, and when (P8, P14, P16).

use crate::fixtures::*;
use outvote_admission::{Admission, Fate, Load, Policy, RawRequest, Standing};
use outvote_application::Account;
use outvote_types::{
    Author, Blob, BoundedVec, Hashed, Instant, Nonce, Operation, Request, RequestBody, Signature, ToReplica,
    encode, nested,
};

pub(crate) const NOW: Instant = Instant(SECOND);
const HOLD_US: u64 = 10 * MS;
pub(crate) const FOLLOWING: Load = Load { relay_after_us: HOLD_US, ..IDLE };
const FULL: Load = Load { pooled: 1_024, ..IDLE };

/// Sessions 0 to 9 have each had this nonce executed, through the connection with their number.
pub(crate) fn replica(load: Load, nonce: u64, account: impl Fn(usize) -> Account) -> Admission {
    let mut admission = Admission::new(Policy::default());
    (0..20).for_each(|id| admission.on_open(id));
    for session in 0..10 {
        let standing = Some(Standing { account: account(session), ..Standing::default() });
        assert_eq!(
            admission.on_verified(NOW, session as u64, &candidate((session, nonce), 1), standing),
            Ok(())
        );
        admission.on_executed(NOW, AGREED, &[executed((session, nonce), 0, Fate::Succeeded)]);
    }
    admission.on_load(load);
    admission
}

fn follower() -> Admission {
    replica(FOLLOWING, 1, |_| Account::Author)
}

pub(crate) fn send(admission: &mut Admission, session: usize, nonces: impl IntoIterator<Item = u64>) {
    let requests = nonces.into_iter().map(|nonce| raw((session, nonce))).collect();
    admission.on_requests(NOW, session as u64, requests, true);
}

pub(crate) fn turns(admission: &mut Admission, after_us: u64) -> Vec<Name> {
    admission.poll(NOW.plus(after_us)).values().flat_map(|turn| &turn.requests).map(name_of).collect()
}

// B4
#[test]
fn a_message_is_split_exactly_as_it_was_encoded() {
    let author = Some(Box::new(Author { key: key(2), signature: Signature([3; 64]) }));
    let command = Operation { author, query: false, payload: Blob::new(vec![7; 9]).unwrap() };
    let query = Operation { author: None, query: true, payload: Blob::default() };
    let body = |salt, last| RequestBody {
        session: key(1),
        nonce: Nonce(300),
        salt,
        operations: BoundedVec::truncated(vec![command.clone(), last]),
    };
    let salt = Some([5; 16]);
    let requests = [
        nested::hashed(body(None, command.clone())),
        nested::hashed(body(salt, command.clone())),
        Hashed::new(body(None, query.clone())),
        Hashed::new(body(salt, query)),
    ]
    .map(|body| Request { body, signature: Signature([1; 64]) });
    let message = encode(&ToReplica::Submit(BoundedVec::truncated(requests.to_vec())));
    let expected = [0, 1, 2, 3].map(|index| RawRequest {
        operations: 2,
        bytes: encode(&requests[index]),
        ..raw((1, 300))
    });
    assert_eq!(RawRequest::split(&message).unwrap(), expected);
    assert!((0..message.len()).all(|length| RawRequest::split(&message[..length]).is_none()));
    assert!(RawRequest::split(&[message, vec![0]].concat()).is_none());
}

// P16
#[test]
fn a_committed_copy_is_dropped_and_an_ignored_one_is_released_on_time() {
    let mut admission = follower();
    send(&mut admission, 1, [2, 3]);
    // Another request with the same nonce does not excuse the copy.
    admission.on_committed(NOW, [signed((1, 2)), (key(1), Nonce(3), Signature([9; 64]))].into_iter());
    assert_eq!((turns(&mut admission, HOLD_US - 1), admission.wake_at()), (vec![], Some(NOW.plus(HOLD_US))));
    let turn = admission.poll(NOW.plus(HOLD_US)).remove(&1).unwrap();
    assert_eq!((turn.requests, turn.held_since), (vec![raw((1, 3))], Some(NOW)));
    admission.on_turn_ended(1, turn.reserved);
    assert!(admission.is_idle(1) && admission.wake_at().is_none());
}

// P9, P16, R16
#[test]
fn copies_that_must_be_verified_are_not_held_and_a_new_leader_holds_nothing() {
    let mut admission = follower();
    admission.on_requests(NOW, 2, vec![raw((2, 2))], false);
    admission.on_requests(NOW, 3, vec![raw((9, 2))], true);
    send(&mut admission, 4, [1, 3, 2]);
    assert_eq!(turns(&mut admission, 0), [(2, 2), (9, 2), (4, 1)]);
    admission.on_load(Load::default());
    assert_eq!(turns(&mut admission, 0), [(4, 2), (4, 3)]);
}

// P16, V2
#[test]
fn a_backlog_hides_a_censor_for_two_seconds_and_a_slow_leader_not_at_all() {
    for (block_size, expected_us) in [(50, 2 * SECOND), (49, HOLD_US)] {
        let mut admission = follower();
        (0..10).for_each(|session| send(&mut admission, session, 2..50));
        let released_us = (0..3 * SECOND).step_by(5_000).find(|us| {
            admission.on_committed(NOW.plus(*us), (0..block_size).map(|nonce| signed((99, nonce))));
            turns(&mut admission, *us).contains(&(9, 2))
        });
        assert_eq!(released_us, Some(expected_us));
    }
}

// P16
#[test]
fn a_large_block_extends_the_hold_in_proportion_unless_this_replica_becomes_the_leader() {
    let cases = [(500, FOLLOWING, 10 * HOLD_US), (9_000, FOLLOWING, 400 * MS), (500, Load::default(), 0)];
    for (block_size, later, expected_us) in cases {
        let mut admission = follower();
        (0..10).for_each(|session| send(&mut admission, session, 2..50));
        admission.on_committed(NOW, (0..block_size).map(|nonce| signed((99, nonce))));
        admission.on_load(later);
        assert_eq!(admission.wake_at(), Some(NOW.plus(expected_us)));
    }
}

// P16
#[test]
fn a_block_that_ends_a_backlog_still_extends_the_hold_but_the_next_one_does_not() {
    let mut admission = follower();
    send(&mut admission, 1, 2..202);
    admission.on_committed(NOW, (2..102).map(|nonce| signed((1, nonce))));
    admission.on_committed(NOW.plus(2 * HOLD_US - 1), (102..152).map(|nonce| signed((1, nonce))));
    assert_eq!(admission.wake_at(), Some(NOW.plus(2 * HOLD_US)));
}

// P14
#[test]
fn a_new_session_gets_its_own_turn_after_its_first_request_unless_established_ones_are_protected() {
    for (others_nonce, second) in [(1, 199), (128, 101)] {
        let mut admission = replica(FULL, others_nonce, |_| Account::Author);
        admission.on_verified(NOW, 1, &candidate((199, 1), 1), Some(Standing::default())).unwrap();
        admission.on_requests(NOW, 1, (100..200).map(|session| raw((session, 2))).collect(), true);
        admission.on_executed(NOW, AGREED, &[executed((199, 1), 0, Fate::Succeeded)]);
        admission.on_load(Load { pooled: FULL.pooled - 2, ..FULL });
        assert_eq!(turns(&mut admission, 0), [(100, 2), (second, 2)]);
    }
}

// P9, P16
#[test]
fn only_a_proven_connection_has_its_first_copy_for_a_known_session_held() {
    let mut admission = follower();
    admission.on_executed(NOW, AGREED, &[30, 31].map(|session| executed((session, 1), 0, Fate::Succeeded)));
    admission.on_requests(NOW, 1, vec![raw((30, 2)), raw((32, 1))], true);
    admission.on_requests(NOW, 15, vec![raw((31, 2))], true);
    assert_eq!(turns(&mut admission, 0), [(32, 1), (31, 2)]);
    admission.on_committed(NOW, [signed((30, 2))].into_iter());
    assert_eq!(admission.owner_of(&key(30)), None, "the copy may have been forged");
}

// P14, P16
#[test]
fn sessions_whose_copies_were_committed_do_not_share_their_connections_turn() {
    let mut admission = follower();
    for session in 30..33 {
        admission.on_executed(NOW, AGREED, &[executed((session, 1), 0, Fate::Succeeded)]);
        admission.on_requests(NOW, 1, (2..50).map(|nonce| raw((session, nonce))).collect(), true);
        admission.on_committed(NOW, [signed((session, 2))].into_iter());
    }
    send(&mut admission, 2, 2..50);
    admission.on_load(Load { pooled: FULL.pooled - 40, ..FULL });
    assert_eq!(turns(&mut admission, 0).iter().filter(|name| name.0 == 2).count(), 10);
}

// P5, P14
#[test]
fn the_first_requests_of_many_newcomers_do_not_slow_established_clients_down() {
    let mut admission = replica(FULL, 128, |_| Account::Author);
    admission.on_requests(NOW, 9, (100..1_100).map(|session| raw((session, 1))).collect(), true);
    admission.on_load(Load { pooled: FULL.pooled - 500, ..FULL });
    assert_eq!(turns(&mut admission, SECOND).len(), 500);
    assert_eq!([1, 9].map(|id| admission.is_crowded_for(id)), [false, true]);
}

// P14
#[test]
fn an_account_with_nine_keys_gets_no_more_turns_than_an_account_with_one() {
    let mut admission = replica(FULL, 1, |session| Account::named([u8::from(session == 9)]));
    (0..10).for_each(|session| send(&mut admission, session, 2..66));
    assert_eq!(turns(&mut admission, 0), []);
    admission.on_load(Load { pooled: FULL.pooled - 100, ..FULL });
    let given = turns(&mut admission, 0);
    assert_eq!((given.len(), given.iter().filter(|name| name.0 == 9).count()), (100, 50));
}

// P14
#[test]
fn newcomers_get_one_turn_in_sixty_four_but_their_first_requests_get_an_equal_share() {
    let mut admission = replica(FULL, 128, |_| Account::Author);
    (0..10).for_each(|session| send(&mut admission, session, 129..193));
    (10..19).for_each(|session| send(&mut admission, session, 3..64));
    send(&mut admission, 19, [1]);
    admission.on_load(Load { pooled: FULL.pooled - 320, ..FULL });
    let given = turns(&mut admission, 0);
    assert!(given.contains(&(19, 1)));
    assert_eq!(given.iter().filter(|name| (10..19).contains(&name.0)).count(), 5);
}

// P8
// Faults: F-K04, F-K11
#[test]
fn repeats_pause_only_connections_that_have_not_earned_them() {
    let mut admission = replica(Load::default(), 128, |_| Account::Author);
    admission.on_repeats(NOW, 15, 1_000_000);
    send(&mut admission, 1, [128; 4]);
    send(&mut admission, 2, [128; 5]);
    assert_eq!([15, 1, 2].map(|id| admission.pause_us(NOW, id)), [10 * SECOND, 0, 10 * SECOND]);
}

// B3
#[test]
fn a_replay_does_not_take_over_a_session() {
    let mut admission = follower();
    for (nonce, owner) in [(1, 1), (2, 15)] {
        admission.on_verified(NOW, 15, &candidate((1, nonce), 1), None).unwrap();
        assert_eq!(admission.owner_of(&key(1)), Some(owner));
    }
}
