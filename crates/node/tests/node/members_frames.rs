//! Tests the per-peer queues in front of the consensus core: a peer that floods or sends invalid
//! signatures slows only its own queue.

// No part of the crate's face, and it knows nothing of the rest of it.
#[path = "../../src/ordering/frame_queue.rs"]
mod frame_queue;

use frame_queue::{FrameQueue, PeerFeedback};
use outvote_types::{Instant, ReplicaId};
use std::rc::Rc;

const HONEST: ReplicaId = ReplicaId(1);
const LIAR: ReplicaId = ReplicaId(3);

/// One turn at this time, with room for so many frames; so many bad signatures of its member were
/// found before it. Whose it was, and how many frames were heard.
fn turn<H>(lines: &mut FrameQueue<H>, now: Instant, room: usize, bad: u64) -> Option<(ReplicaId, usize)> {
    let mut heard = None;
    lines.serve(now, |from, frames| {
        heard = Some((from, frames.by_ref().take(room).count()));
        PeerFeedback { bad, is_full: false }
    });
    heard
}

// B3
// Faults: F-R25
#[test]
fn a_flooding_member_does_not_delay_other_members_frames() {
    let (mut lines, now, budget) = (FrameQueue::new(), Instant(0), Rc::new(()));
    for _ in 0..100 {
        lines.push(LIAR, vec![vec![7]; 300], Rc::clone(&budget));
    }
    lines.push(HONEST, vec![b"vote".to_vec()], Rc::clone(&budget));
    let heard: Vec<_> = (0..3).filter_map(|_| turn(&mut lines, now, 3, 0)).collect();
    assert_eq!(heard, [(LIAR, 3), (HONEST, 1), (LIAR, 3)]);
    let mut left = 100 * 300 - 6;
    while let Some((from, count)) = turn(&mut lines, now, 1_000, 0) {
        assert_eq!(from, LIAR);
        left -= count;
    }
    assert_eq!((left, lines.has_turns()), (0, false), "all of it was heard");
    assert_eq!(Rc::strong_count(&budget), 1, "and its room given back");
}

// B3
// Faults: F-R08, F-R25
#[test]
fn only_a_member_that_sends_bad_signatures_is_paused() {
    let (mut lines, now) = (FrameQueue::new(), Instant(0));
    for from in [LIAR, HONEST, LIAR, HONEST, LIAR, HONEST] {
        lines.push(from, vec![vec![7]], ());
    }
    assert_eq!(turn(&mut lines, now, 9, 0), Some((LIAR, 1)));
    assert_eq!(turn(&mut lines, now, 9, 0), Some((HONEST, 1)));
    assert_eq!(turn(&mut lines, now, 9, 3), Some((LIAR, 0)), "nothing more gets in once they are found");
    for _ in 0..2 {
        assert_eq!(turn(&mut lines, now, 9, 0), Some((HONEST, 1)));
    }
    assert_eq!(turn(&mut lines, now, 9, 0), None, "the liar is not heard, whoever else is");
    let until = lines.wake_at().unwrap();
    assert!(until >= Instant(10_000), "{until}");
    lines.wake(Instant(until.0 - 1));
    assert!(!lines.has_turns());
    lines.wake(until);
    assert_eq!(turn(&mut lines, until, 9, 3), Some((LIAR, 1)));
    assert!(lines.has_turns(), "no new one, no rest");
    assert_eq!(turn(&mut lines, until, 9, 4), Some((LIAR, 0)));

    // It comes back, perhaps repaired: what it said before does not stand in its way. Who does not
    // rest loses nothing.
    for from in [LIAR, HONEST] {
        lines.push(from, vec![vec![7]], ());
        lines.forget(from);
    }
    assert_eq!(lines.wake_at(), None, "nothing waits for the end of the rest");
    assert_eq!(turn(&mut lines, until, 9, 0), Some((HONEST, 1)));
}

// B3
// Faults: F-R08, F-R25
#[test]
fn a_bad_signature_found_inline_ends_the_turn_with_a_pause() {
    let (mut lines, now) = (FrameQueue::new(), Instant(0));
    lines.push(LIAR, vec![vec![7]], ());
    lines.push(LIAR, vec![vec![7]], ());
    lines.serve(now, |_, frames| PeerFeedback { bad: frames.count() as u64, is_full: false });
    assert!(!lines.has_turns());
    assert_eq!(lines.wake_at(), Some(Instant(10_000)));
}

// B3: frames that wait behind signature checks are released all at once, so most frames must wait
// outside.
#[test]
fn a_member_with_many_pending_checks_waits_briefly_and_loses_nothing() {
    let (mut lines, now) = (FrameQueue::new(), Instant(0));
    lines.push(HONEST, vec![vec![7]], ());
    lines.serve(now, |_, _| PeerFeedback { bad: 0, is_full: true });
    assert!(!lines.has_turns());
    lines.forget(HONEST);
    let until = lines.wake_at().unwrap();
    lines.wake(until);
    assert_eq!(turn(&mut lines, until, 9, 0), Some((HONEST, 1)));
}
