//! Tests missing blocks: holes in the log, blocks in transit, and partly received blocks.

use crate::certificates::{certificate, timeout};
use crate::cluster::{Cluster, EPOCH_US, block, chain, prepare, propose, request, signed};
use outvote_protocol::Record;
use outvote_types::{
    BatchRef, Block, BoundedVec, Data, Digest, Fetch, Hashed, Message, Phase, Rank, ReplicaId, Sequence,
    SignedHeader, View, ViewChange, ViewChangeHead, merkle,
};
use std::iter::repeat_n;

/// Replica 3 alone, in view 0.
pub(crate) fn alone() -> Cluster {
    let mut cluster = Cluster::new(4);
    cluster.start(3, true);
    cluster
}

// D23, D25: blocks below a gap in the log are decided and present, so they are committed
// immediately. Nothing above the gap is committed before it is filled, and then each block has its
// certificate from the log.
#[test]
fn a_log_is_committed_up_to_its_first_gap() {
    let mut cluster = Cluster::new(4);
    let empty = block(0, 0, 0, Digest::ZERO, 0, &[]);
    let mut blocks = chain(cluster.committee.genesis_id(), repeat_n(empty, 5));
    let certificates: Vec<_> =
        blocks.iter().map(|block| certificate(Phase::Commit, &block.header.body, &[0, 1, 2])).collect();
    let missing = blocks.remove(2);
    let records = blocks.into_iter().map(Record::Block);
    cluster.nodes[3].disk = records.chain(certificates.into_iter().map(Record::Certificate)).collect();
    cluster.start(3, false);
    let committed = |cluster: &Cluster| -> Vec<(u64, bool)> {
        let commits = cluster.nodes[3].commits.iter();
        commits.map(|block| (block.block.header.body.sequence.0, block.certificate.is_some())).collect()
    };
    assert_eq!(committed(&cluster), [1, 2].map(|sequence| (sequence, true)));
    cluster.give(0, 3, Message::Data(Data::Block(Box::new((*missing).clone()))));
    assert_eq!(committed(&cluster), [1, 2, 3, 4, 5].map(|sequence| (sequence, true)));
}

/// What replica 3 asked for last.
pub(crate) fn asked_last(cluster: &Cluster) -> Option<Fetch> {
    cluster.nodes[3].sent.iter().rev().find_map(|message| match message {
        Message::Fetch(fetch) => Some(fetch.body.clone()),
        _ => None,
    })
}

// C9, C10: no timer has to expire between one missing block and the next.
#[test]
fn the_next_missing_block_is_requested_as_soon_as_one_arrives() {
    let mut cluster = alone();
    let full = block(0, 0, 0, Digest::ZERO, 0, &[request(9, 1, b"x")]);
    let blocks = chain(cluster.committee.genesis_id(), repeat_n(full, 3));
    // Of the last one the header is here, of the others nothing.
    let last = &blocks[2].header;
    cluster.give(1, 3, prepare(last, 1));
    cluster.give(1, 3, Message::Certificate(certificate(Phase::Prepare, &last.body, &[0, 1, 2])));
    for block in blocks.iter().rev() {
        let id = block.header.body.id();
        assert_eq!(asked_last(&cluster), Some(Fetch::Block { id, replica: ReplicaId(3) }));
        cluster.give(1, 3, Message::Data(Data::Block(Box::new((**block).clone()))));
    }
    assert_eq!(cluster.replica(3).status().high_rank.sequence, Sequence(3));
}

// N8, N14: despite its certificate, a block that breaks a rule locks no replica, and is no longer
// requested.
#[test]
fn a_certified_block_is_abandoned_if_it_breaks_a_rule() {
    let mut cluster = alone();
    let genesis = cluster.committee.genesis_id();
    let (mut header, batches) = block(0, 0, 1, genesis, EPOCH_US, &[request(9, 1, b"x")]);
    // Only the batch itself shows that its size is false.
    let named = BatchRef { bytes: 1, ..batches[0].reference() };
    header.body.batches = BoundedVec::truncated(vec![named]);
    cluster.give(0, 3, propose(&header, &[]));
    cluster.give(0, 3, Message::Certificate(certificate(Phase::Prepare, &header.body, &[0, 1, 2])));
    assert_eq!(cluster.replica(3).sizes().needs, 1);
    cluster.give(0, 3, Message::Data(Data::Batches(BoundedVec::truncated(batches))));
    assert_eq!(cluster.replica(3).sizes().needs, 0);
    assert_eq!(cluster.replica(3).status().high_rank, Rank::default());
}

// N9: batches may arrive one by one and in any order, and a duplicate changes nothing.
#[test]
fn a_block_is_prepared_when_its_last_batch_arrives() {
    let mut cluster = alone();
    let genesis = cluster.committee.genesis_id();
    let (mut header, mut batches) = block(0, 0, 1, genesis, EPOCH_US, &[request(8, 1, b"x")]);
    // As long as the other one.
    batches.extend(block(0, 0, 2, genesis, EPOCH_US, &[request(9, 1, b"y")]).1);
    let leaves: Vec<Digest> = batches.iter().flat_map(|batch| batch.payload_leaves()).collect();
    header.body.batches = BoundedVec::truncated(batches.iter().map(Hashed::reference).collect());
    header.body.payload_root = merkle::root(&leaves);
    for (parts, prepared) in [(&batches[1..], 0), (&batches[..], 1), (&batches[..], 1)] {
        cluster.give(0, 3, propose(&header, parts));
        assert_eq!((cluster.prepares(3).len(), cluster.suspicions(3)), (prepared, vec![]));
    }
}

// D23, N7, C9: no COMMIT arrived in two views, so more blocks are certified than are normally
// fetched one by one, and no peer serves a range of uncommitted blocks. A replica that was offline
// fetches them downwards from the next view's base, although one of the peers that it asks is dead.
#[test]
fn certified_uncommitted_blocks_are_fetched_despite_a_dead_member() {
    let mut cluster = Cluster::running(4);
    cluster.loses = Box::new(|from, to, message| {
        from == 3 || to == 3 || matches!(message, Message::Commit(_) | Message::Certificate(_))
    });
    cluster.request_every_us(1_000, 0, 1..=40);
    while cluster.view(1).min(cluster.view(2)) < 2 {
        cluster.run_us(1_000);
    }
    let locked = cluster.replica(1).status().high_rank.sequence.0;
    assert_eq!((cluster.committed(1), cluster.committed(3)), (1, 1));
    assert!(locked > 9, "a full pipeline and one on top, not {locked}");
    cluster.kill(0);
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(20_000);
    (1..4).for_each(|i| assert!(cluster.committed(i) >= locked, "replica {i}"));
}

// D23, B2: they may exceed the usual budget. A replica that lacks them votes for nothing until it
// has them all.
#[test]
fn certified_blocks_without_a_range_are_fetched_beyond_the_usual_budget() {
    let mut cluster = alone();
    let requests: Vec<_> = (1..=8).map(|nonce| request(9, nonce, &[0; 64 * 1024])).collect();
    let half_a_mebibyte = block(0, 0, 0, Digest::ZERO, 0, &requests);
    let blocks = chain(cluster.committee.genesis_id(), repeat_n(half_a_mebibyte, 200));
    let last = certificate(Phase::Prepare, &blocks[199].header.body, &[0, 1, 2]);
    cluster.give(1, 3, Message::Certificate(last));
    for _ in 0..300 {
        if let Some(Fetch::Block { id, .. }) = asked_last(&cluster) {
            let block = blocks.iter().find(|block| block.header.body.id() == id).unwrap();
            cluster.give(1, 3, Message::Data(Data::Block(Box::new((**block).clone()))));
        } else {
            (0..3).for_each(|i| cluster.give(i, 3, Message::Data(Data::Gone { oldest: Sequence(1) })));
        }
    }
    assert_eq!(cluster.replica(3).status().high_rank.sequence, Sequence(200));
}

/// A VIEWCHANGE for view 5 by a replica that is locked on this block.
fn change_to_view_5(replica: u16, lock: &SignedHeader) -> Message {
    let certificate = certificate(Phase::Prepare, &lock.body, &[0, 2, 3]);
    let rank = certificate.rank();
    let id = certificate.id;
    let head = signed(ViewChangeHead { view: View(5), rank, id, replica: ReplicaId(replica) });
    Message::ViewChange(Box::new(ViewChange { head, certificate: Some(certificate), timeout: timeout(4) }))
}

// V17: a leader's lock has risen since it was reported. Another replica's claim may be lower and
// still be the highest claim, so the view would start on a block that perhaps no replica sends.
#[test]
fn no_view_starts_on_a_missing_block_below_an_unreported_lock() {
    let mut cluster = Cluster::running(4);
    cluster.loses = Box::new(|_, _, _| true);
    let first = cluster.nodes[1].commits[0].block.header.clone();
    let on_top = |leader, view| block(leader, view, 2, first.body.id(), EPOCH_US, &[]).0;
    let missing = on_top(2, 2);
    let later = on_top(3, 3);
    cluster.give(0, 1, Message::Timeout(timeout(4)));
    cluster.give(2, 1, Message::Certificate(certificate(Phase::Prepare, &later.body, &[0, 2, 3])));
    let found = Block { header: later.clone(), batches: BoundedVec::default() };
    cluster.give(2, 1, Message::Data(Data::Block(Box::new(found))));
    let status = cluster.replica(1).status();
    assert_eq!((status.view, status.high_rank), (View(5), later.body.rank()));
    cluster.give(0, 1, change_to_view_5(0, &missing));
    cluster.give(3, 1, change_to_view_5(3, &first));
    let base = |cluster: &Cluster| {
        cluster.nodes[1].sent.iter().find_map(|message| match message {
            Message::NewView(opening) => opening.signed.body.base(),
            _ => None,
        })
    };
    assert_eq!(base(&cluster), None);
    // Its VIEWCHANGE is repeated, with the lock that it has by now.
    cluster.run_ms(1_000);
    assert_eq!(base(&cluster), Some((later.body.rank(), later.body.id())));
}
