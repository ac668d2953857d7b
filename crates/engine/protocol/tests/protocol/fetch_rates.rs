//! Tests the rate limit for a peer that fetches endlessly.

use crate::cluster::{Cluster, request};
use outvote_types::{Data, Fetch, Message, ReplicaId, Sequence};
use std::cell::Cell;
use std::rc::Rc;

// B3, C10: a peer that fetches constantly is served at a bounded rate, and the others as usual.
// Faults: F-R18, F-R25
#[test]
fn a_peer_that_fetches_constantly_slows_only_itself() {
    let mut cluster = Cluster::started(4);
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(50);
    let id = cluster.replica(0).status().committed_id;
    let answers = Rc::new(Cell::new(0));
    let counted = Rc::clone(&answers);
    cluster.loses = Box::new(move |from, _, message| {
        counted.set(counted.get() + u32::from(from == 0 && matches!(message, Message::Data(_))));
        true
    });
    let fetch =
        |from: u16| Message::Fetch(crate::cluster::signed(Fetch::Block { id, replica: ReplicaId(from) }));
    for _ in 0..2_000 {
        cluster.give(2, 0, fetch(2));
    }
    let flood = answers.get();
    assert!((1..=256).contains(&flood), "{flood} answers");
    cluster.give(3, 0, fetch(3));
    assert_eq!(answers.get(), flood + 1, "the next peer is answered at once");
}

// C10: pieces and ranges are counted separately. A peer that requests too many pieces still gets
// the range that lets it catch up.
#[test]
fn a_peer_that_requests_too_many_pieces_still_gets_its_range() {
    let mut cluster = Cluster::started(4);
    cluster.request_every_ms(20, 0, 1..=5);
    let id = cluster.replica(0).status().committed_id;
    let answers = Rc::new(Cell::new(0));
    let counted = Rc::clone(&answers);
    cluster.loses = Box::new(move |from, to, message| {
        let is_range = matches!(message, Message::Data(Data::Range { .. }));
        counted.set(counted.get() + u32::from((from, to) == (0, 2) && is_range));
        false
    });
    for _ in 0..2_000 {
        cluster.give(
            2,
            0,
            Message::Fetch(crate::cluster::signed(Fetch::Block { id, replica: ReplicaId(2) })),
        );
    }
    let range = Fetch::Range { first: Sequence(1), last: Sequence(3), replica: ReplicaId(2) };
    for asked in 1..=2_000 {
        cluster.give(2, 0, Message::Fetch(crate::cluster::signed(range.clone())));
        assert!(answers.get() > 0, "no answer to the first range");
        assert!(answers.get() <= 256, "{} answers to {asked} ranges", answers.get());
    }
}
