//! Tests frames that several replicas share in memory, and frames that are discarded.

use crate::family::{Family, replica_id};
use crate::intake::{frame, give, ignored, jobs, long_relay, one, samples, status_of};
use outvote_replica::{Action, Event, INLINE_CHECKS, Replica, SharedFrame};
use outvote_types::{Message, Sequence, encode};
use std::sync::Arc;

// A message that is decoded once for several replicas, as in the simulator, has the same effect on
// each as its bytes would.
#[test]
fn a_shared_frame_is_handled_like_an_owned_one() {
    let family = Family::of(4);
    let mut alone = one(&family, 3);
    let mut first = one(&family, 3);
    let mut last = one(&family, 3);
    let words = |actions: &[Action]| format!("{actions:?}");
    let mut is_refused = Vec::new();
    for (from, message) in &samples(&family) {
        let from = replica_id(*from);
        let whole = encode(message);
        for bytes in [&whole[..whole.len() - 1], &whole[..]] {
            let own = Event::Frame { from, bytes: bytes.to_vec() };
            let shared = Event::Shared { from, frame: Arc::new(SharedFrame::new(Arc::from(bytes))) };
            let expected = give(&mut alone, own);
            is_refused.push(!ignored(&expected).is_empty());
            assert_eq!(words(&give(&mut first, shared.clone())), words(&expected));
            assert_eq!(words(&give(&mut last, shared)), words(&expected), "the last one takes it away");
        }
    }
    assert!(is_refused.contains(&true) && is_refused.contains(&false));
    assert_eq!([first.status(), last.status()], [alone.status(); 2]);
    assert_eq!([first.counters(), last.counters()], [alone.counters(); 2]);
}

#[test]
fn a_useless_frame_changes_nothing() {
    let family = Family::of(4);
    let mut replica = one(&family, 0);
    // C10: nobody asked for that.
    let useless = frame(2, &Message::Data(outvote_types::Data::Gone { oldest: Sequence(5) }));
    let stands = |replica: &Replica| (replica.status(), replica.sizes(), replica.wake_at());
    assert!(give(&mut replica, useless.clone()).is_empty());
    assert!(!replica.was_idle(), "there was no step before the first one");
    let before = stands(&replica);
    assert!(give(&mut replica, useless.clone()).is_empty());
    assert!(replica.was_idle());
    assert_eq!(stands(&replica), before);
    // What is taken, and what has to wait, is seen.
    let _ = give(&mut replica, frame(2, &status_of(&family, 2)));
    assert!(!replica.was_idle());
    assert_eq!(jobs(&give(&mut replica, frame(2, &long_relay(&family, 0, INLINE_CHECKS + 1)))).len(), 1);
    assert!(!replica.was_idle());
    let _ = give(&mut replica, useless);
    assert!(!replica.was_idle());
    let _ = give(&mut replica, Event::Tick);
    assert!(!replica.was_idle());
}
