//! Tests the window's limit on bytes and operations (P14).

use crate::fixtures::*;
use crate::queueing::{FOLLOWING, NOW, replica, send, turns};
use outvote_admission::{Admission, Candidate, Fate, Load, RawRequest};
use outvote_application::Account;
use std::ops::Range;

/// A request's length and its number of operations.
type Shape = (usize, usize);
const LONG: Shape = (1 << 20, 1);
/// The smallest window holds 32 of these.
const MANY_OPERATIONS: Shape = (3_072, 1_000);

fn leader() -> Admission {
    replica(IDLE, 1, |_| Account::Author)
}

fn send_large(admission: &mut Admission, session: usize, nonces: Range<u64>, (bytes, operations): Shape) {
    let large = |nonce| RawRequest { bytes: vec![0; bytes], operations, ..raw((session, nonce)) };
    admission.on_requests(NOW, session as u64, nonces.map(large).collect(), true);
}

/// Lets the requests whose turn has come finish at once, and returns them.
fn finish(admission: &mut Admission, after_us: u64) -> Vec<Name> {
    let given = admission.poll(NOW.plus(after_us));
    for (id, turn) in &given {
        admission.on_turn_ended(*id, turn.reserved);
    }
    given.values().flat_map(|turn| &turn.requests).map(name_of).collect()
}

// Faults: F-X08
#[test]
fn large_requests_fill_the_window_sooner_and_small_ones_pass_them() {
    for (shape, fitting) in [(LONG, 4), (MANY_OPERATIONS, 32)] {
        let mut admission = leader();
        send_large(&mut admission, 0, 2..40, shape);
        send(&mut admission, 0, [40]);
        assert_eq!(turns(&mut admission, 0).len(), fitting);
        send(&mut admission, 1, [2]);
        assert_eq!(turns(&mut admission, 0), [(1, 2)], "a session's own requests stay in order");
    }
}

#[test]
fn an_account_with_nine_keys_cannot_keep_another_accounts_large_request_out() {
    let mut admission = replica(IDLE, 1, |session| Account::named([u8::from(session == 9)]));
    (0..9).for_each(|session| send_large(&mut admission, session, 2..6, LONG));
    assert_eq!(finish(&mut admission, 0).len(), 4);
    send_large(&mut admission, 9, 2..3, LONG);
    assert!(finish(&mut admission, 0).contains(&(9, 2)));
}

#[test]
fn small_requests_that_fill_the_window_leave_half_of_the_bytes_to_large_ones() {
    let mut admission = replica(Load { pooled_bytes: 8 << 20, ..IDLE }, 1, |_| Account::Author);
    send_large(&mut admission, 0, 2..30, MANY_OPERATIONS);
    assert_eq!(finish(&mut admission, 0), [(0, 2)]);
    send_large(&mut admission, 1, 2..52, (308, 100));
    assert_eq!(finish(&mut admission, 0).iter().filter(|name| name.0 == 0).count(), 5);
}

// P5
#[test]
fn a_backlog_of_large_requests_does_not_slow_other_clients_down() {
    let mut admission = replica(IDLE, 64, |_| Account::Author);
    (0..9).for_each(|session| send_large(&mut admission, session, 65..129, MANY_OPERATIONS));
    send(&mut admission, 9, [65]);
    assert_eq!((0..10).flat_map(|_| finish(&mut admission, SECOND)).count(), 321);
    assert_eq!([0, 9].map(|id| admission.is_crowded_for(id)), [true, false]);
}

// V2
#[test]
fn a_follower_forwards_large_requests_unless_its_execution_is_far_behind() {
    for (operations, expected) in [(90_000, 1), (100_000, 0)] {
        let mut admission = replica(Load { operations, ..FOLLOWING }, 1, |_| Account::Author);
        send_large(&mut admission, 0, 2..5, LONG);
        assert_eq!(finish(&mut admission, SECOND), [(0, 2)]);
        admission.on_executed(NOW.plus(SECOND), AGREED, &[]);
        assert_eq!(finish(&mut admission, SECOND).len(), expected);
    }
}

#[test]
fn the_window_grows_between_distant_replicas_but_not_when_load_slows_the_commits() {
    for (unloaded_us, expected) in [(SECOND, 96), (MS, 32)] {
        let mut admission = leader();
        let mut count = 0;
        (0..10).for_each(|session| send_large(&mut admission, session, 2..130, MANY_OPERATIONS));
        admission.on_load(Load { commit_us: unloaded_us, ..IDLE });
        for round in 1..=8 {
            count = finish(&mut admission, 0).len();
            admission.on_executed(NOW.plus(round * 1_250 * MS), AGREED, &[]);
            admission.on_load(Load { commit_us: SECOND, ..IDLE });
        }
        assert_eq!(count, expected);
    }
}

// P8
#[test]
fn large_requests_with_executed_nonces_fill_neither_the_window_nor_the_pool() {
    let mut admission = replica(IDLE, 100, |_| Account::Author);
    send_large(&mut admission, 0, 1..21, LONG);
    send_large(&mut admission, 1, 101..105, LONG);
    let reused = candidate((0, 1), LONG.0);
    assert!(admission.on_verified(NOW, 0, &reused, None).is_err());
    assert_eq!(finish(&mut admission, 0).len(), 20 + 4);
    assert_eq!(admission.on_verified(NOW, 0, &reused, None), Ok(()));
}

// P8
#[test]
fn short_requests_with_executed_nonces_cannot_fill_the_pool() {
    for (bytes, operations) in [(900, 250), (16_000, 1)] {
        let mut admission = replica(IDLE, 1_000, |_| Account::Author);
        let reused = Candidate { operations, ..candidate((0, 1), bytes) };
        send_large(&mut admission, 0, 1..1_000, (bytes, operations));
        assert!(admission.on_verified(NOW, 0, &reused, None).is_err(), "the others are being verified");
        finish(&mut admission, 0);
        admission.on_load(Load { pooled_bytes: 800 * bytes, operations: 800 * operations, ..IDLE });
        assert!(admission.on_verified(NOW, 0, &reused, None).is_err(), "the others are in the pool");
        assert_eq!(admission.on_verified(NOW, 1, &candidate((1, 1), 400), None), Ok(()));
    }
}

// E5
#[test]
fn requests_that_only_wait_take_no_space_from_a_request_with_an_executed_nonce() {
    let mut admission = leader();
    send_large(&mut admission, 0, 2..16, LONG);
    send_large(&mut admission, 1, 1..2, LONG);
    assert_eq!(admission.on_verified(NOW, 1, &candidate((1, 1), LONG.0), None), Ok(()));
}

// R16
#[test]
fn a_copy_that_has_to_be_verified_stops_waiting_once_it_is_executed() {
    let mut admission = replica(Load { operations: 200_000, ..FOLLOWING }, 1, |_| Account::Author);
    admission.on_requests(NOW, 0, vec![RawRequest { operations: 1_000, ..raw((0, 2)) }], false);
    admission.on_committed(NOW, [signed((0, 2))].into_iter());
    assert_eq!(finish(&mut admission, 0), []);
    admission.on_executed(NOW, AGREED, &[executed((0, 2), 0, Fate::Succeeded)]);
    assert_eq!(finish(&mut admission, 0), [(0, 2)]);
}

#[test]
fn many_new_sessions_on_one_connection_get_128_turns_in_each_round() {
    let mut admission = leader();
    (0..9).for_each(|session| send_large(&mut admission, session, 2..66, MANY_OPERATIONS));
    let first = |session| RawRequest { bytes: vec![0; 3_072], operations: 1_000, ..raw((session, 1)) };
    admission.on_requests(NOW, 9, (100..600).map(first).collect(), true);
    assert_eq!(finish(&mut admission, 0).len(), 32);
    let given: Vec<Name> = (0..13).flat_map(|_| finish(&mut admission, 0)).collect();
    let new_sessions = |round: &[Name]| round.iter().filter(|name| name.0 >= 100).count();
    assert_eq!(given.chunks(9 + 128).take(3).map(new_sessions).collect::<Vec<_>>(), [128; 3]);
}

#[test]
fn accounts_with_large_requests_get_equal_shares_by_size() {
    let mut admission = replica(Load { pooled: 1_024, ..IDLE }, 1, |_| Account::Author);
    send_large(&mut admission, 0, 2..32, LONG);
    send_large(&mut admission, 1, 2..202, MANY_OPERATIONS);
    admission.on_load(IDLE);
    let given: Vec<Name> = (0..8).flat_map(|_| finish(&mut admission, 0)).collect();
    let [long, short] = [0, 1].map(|session| given.iter().filter(|name| name.0 == session).count());
    assert!((5 * long..=8 * long).contains(&short), "{long} of 1 MiB and {short} of 128 KiB");
}

// B1
#[test]
fn no_request_starts_unless_the_pool_has_room_for_it() {
    let mut admission = replica(Load { pooled_bytes: 15 << 20, ..IDLE }, 1, |_| Account::Author);
    send_large(&mut admission, 0, 2..3, LONG);
    send(&mut admission, 1, [2]);
    assert_eq!(turns(&mut admission, 0), [(0, 2)]);
}

// B1
#[test]
fn waiting_large_requests_are_bounded_and_leave_memory_for_small_ones() {
    let mut admission = replica(Load { pooled: 1_024, ..IDLE }, 1, |_| Account::Author);
    (0..10).for_each(|session| send_large(&mut admission, session, 2..10, LONG));
    send(&mut admission, 11, [1]);
    assert!(admission.pause_us(NOW, 0) > 0 && admission.pause_us(NOW, 11) == 0);
    admission.on_close(0);
    admission.on_load(IDLE);
    assert_eq!(finish(&mut admission, 0), [(1, 2), (2, 2), (3, 2), (4, 2), (11, 1)]);
    assert_eq!((0..100).flat_map(|_| finish(&mut admission, 0)).count(), 63 - 8 - 4);
}
