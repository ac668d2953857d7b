//! Tests the scheduling of unordered queries between the execution of blocks.

#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

use outvote_ledger::steps::QueryQueue;
use outvote_types::{Instant, PublicKey, Sequence};
use std::rc::Rc;

/// Everything is asked now.
const BEGUN: Instant = Instant(1_000_000);
const MS: u64 = 1_000;
const NOW: Sequence = Sequence(7);

type Questions = QueryQueue<()>;

fn ask(questions: &mut Questions, at: Sequence, text: &str) {
    questions.add(BEGUN, None, at, text.into(), ());
}

/// The next question, if it is its turn.
fn next(questions: &mut Questions, executed: Sequence, now: Instant) -> Option<String> {
    questions.take(now, executed).map(|(text, _)| String::from_utf8(text).unwrap())
}

// B3
// Faults: F-K09, F-X13
#[test]
fn whoever_asks_much_delays_no_block_for_long() {
    let (mut questions, begun) = (Questions::default(), BEGUN);
    (0..100).for_each(|_| ask(&mut questions, NOW, "dear"));
    assert!(next(&mut questions, NOW, begun).is_some());
    let done = begun.plus(5 * MS);
    questions.answered(done, 5 * MS, true);
    assert_eq!(next(&mut questions, NOW, done.plus(14 * MS)), None, "blocks have their time");
    let turn = questions.next_turn(NOW).unwrap();
    assert_eq!(turn, done.plus(15 * MS));
    assert!(next(&mut questions, NOW, turn).is_some());
    // Where no block is executed, nobody needs the time.
    questions.answered(turn.plus(5 * MS), 5 * MS, false);
    assert!(next(&mut questions, NOW, turn.plus(5 * MS)).is_some());
}

// B3: where a session stands costs a look into the state, too, and thousands ask it at once.
// Faults: F-X13
#[test]
fn where_sessions_stand_is_told_after_blocks_and_before_long_answers() {
    let (mut questions, begun) = (Questions::default(), BEGUN);
    let key = |number| PublicKey([number; 32]);
    ask(&mut questions, NOW, "dear");
    (1..4).for_each(|number| questions.add_session(begun, key(number), ()));
    assert!(questions.take_session(begun).is_some_and(|(first, _)| first == key(1)));
    let done = begun.plus(5 * MS);
    questions.answered(done, 5 * MS, true);
    assert!(questions.take_session(done).is_none(), "blocks have their time");
    let turn = questions.next_turn(NOW).unwrap();
    assert_eq!(turn, done.plus(15 * MS));
    assert!(questions.take_session(turn).is_some_and(|(second, _)| second == key(2)));
    // Whoever waits for too long is let go of.
    questions.expire(begun.plus(60_000 * MS));
    assert!(questions.take_session(turn).is_none() && questions.next_expiry().is_none());
}

// R7
#[test]
fn questions_have_their_turns_in_order_and_not_before_their_state() {
    let (mut questions, now) = (Questions::default(), BEGUN);
    ask(&mut questions, NOW.next(), "later");
    ask(&mut questions, NOW, "first");
    ask(&mut questions, NOW, "second");
    let answered = [NOW, NOW, NOW, NOW.next()].map(|executed| next(&mut questions, executed, now));
    assert_eq!(answered, [Some("first".into()), Some("second".into()), None, Some("later".into())]);
    assert_eq!((questions.next_turn(NOW.next()), questions.next_expiry()), (None, None));
}

// B3: one connection with 64 questions had them all answered before anybody else's next one.
#[test]
fn who_asks_much_keeps_nobody_elses_questions_waiting() {
    let (mut questions, now) = (Questions::default(), BEGUN);
    let mut ask = |requester, at, text: &str| questions.add(now, Some(requester), at, text.into(), ());
    (0..64).for_each(|_| ask(1, NOW, "greedy"));
    // Blocks are executed meanwhile.
    ask(2, NOW.next(), "other");
    ask(2, NOW.next(), "other's second");
    let mut answered = |count: usize| -> Vec<String> {
        (0..count).map_while(|_| next(&mut questions, NOW.next(), now)).collect()
    };
    assert_eq!(answered(4), ["greedy", "other", "greedy", "other's second"]);
    assert_eq!(answered(100).len(), 62);
}

// B1: each asker holds something that is free again once it is let go of.
#[test]
fn questions_that_find_no_room_or_wait_too_long_are_let_go() {
    let (mut questions, requester) = (QueryQueue::default(), Rc::new(()));
    (0..5_000).for_each(|_| questions.add(BEGUN, None, NOW, vec![0; 100], Rc::clone(&requester)));
    let waiting = Rc::strong_count(&requester) - 1;
    assert!((1..5_000).contains(&waiting), "{waiting}");
    questions.expire(questions.next_expiry().unwrap());
    assert_eq!((Rc::strong_count(&requester), questions.next_expiry()), (1, None));
}

// B3: anybody can ask for a state that never comes.
// Faults: F-X13
#[test]
fn whoever_waits_for_a_later_state_keeps_out_nobody_who_can_be_answered() {
    let mut questions = Questions::default();
    (0..5_000).for_each(|_| ask(&mut questions, Sequence(u64::MAX), "never"));
    ask(&mut questions, NOW, "now");
    assert_eq!(next(&mut questions, NOW, BEGUN), Some("now".into()));
}
