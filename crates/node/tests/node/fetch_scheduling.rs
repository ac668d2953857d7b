//! Tests the fair scheduling of peers' requests for data that must be read from disk.

// No part of the crate's face, and it knows nothing of the rest of it.
#[path = "../../src/execution/fetch_queues.rs"]
#[allow(dead_code, reason = "parts of a state need one")]
mod fetch_queues;

use fetch_queues::{FetchQueues, PeerFetch};
use outvote_types::{Digest, Fetch, ReplicaId, Sequence};
use std::sync::Arc;
use std::sync::mpsc::channel;
use std::thread;
use std::time::Duration;

const GREEDY: ReplicaId = ReplicaId(3);
const LAGGARD: ReplicaId = ReplicaId(2);

fn block(number: u64) -> PeerFetch {
    PeerFetch::Blocks(Fetch::Block { id: Digest::of(&number.to_le_bytes()), replica: GREEDY })
}

fn range(first: u64) -> PeerFetch {
    PeerFetch::Blocks(Fetch::Range { first: Sequence(first), last: Sequence(first + 63), replica: LAGGARD })
}

/// The next fetch, answered immediately.
fn answer(fetches: &FetchQueues, rests: Duration) -> (ReplicaId, Option<Sequence>) {
    let (peer, fetch) = fetches.next().unwrap();
    fetches.answered(peer, rests);
    match fetch {
        PeerFetch::Blocks(Fetch::Range { first, .. }) => (peer, Some(first)),
        _ => (peer, None),
    }
}

// B3, C10: a peer that asks for everything delays only itself.
// Faults: F-R18
#[test]
fn a_peer_that_fetches_constantly_is_served_in_turn_with_the_others() {
    let fetches = FetchQueues::default();
    (0..1_000).for_each(|number| fetches.ask(GREEDY, block(number)));
    fetches.ask(LAGGARD, range(1));
    let first = [answer(&fetches, Duration::ZERO), answer(&fetches, Duration::ZERO)];
    assert!(first.contains(&(LAGGARD, Some(Sequence(1)))), "{first:?}");
    // What it got is paid for in time.
    assert_eq!(answer(&fetches, Duration::from_secs(3_600)).0, GREEDY);
    for first in [65, 129] {
        fetches.ask(LAGGARD, range(first));
        assert_eq!(answer(&fetches, Duration::ZERO), (LAGGARD, Some(Sequence(first))));
    }
}

// B1, C10: a peer that asks for a later range no longer waits for the earlier one.
#[test]
fn a_repeated_fetch_is_answered_once() {
    let fetches = FetchQueues::default();
    (1..=1_000).for_each(|first| fetches.ask(LAGGARD, range(first)));
    fetches.ask(LAGGARD, block(1));
    assert_eq!(answer(&fetches, Duration::ZERO), (LAGGARD, Some(Sequence(1_000))));
    assert_eq!(answer(&fetches, Duration::ZERO), (LAGGARD, None));
}

#[test]
fn a_waiting_thread_is_woken_by_a_fetch_and_by_shutdown() {
    let fetches = Arc::new(FetchQueues::default());
    let waiting = Arc::clone(&fetches);
    let (answered, answers) = channel();
    let answering = thread::spawn(move || {
        answered.send(answer(&waiting, Duration::ZERO).0).unwrap();
        waiting.next().is_none()
    });
    fetches.ask(GREEDY, block(1));
    assert_eq!(answers.recv().unwrap(), GREEDY);
    fetches.end();
    assert!(answering.join().unwrap());
    fetches.ask(GREEDY, block(2));
    assert!(fetches.next().is_none());
}
