//! Tests that one dead or lying replica cannot stop a lagging one from catching up. In a cluster of
//! four, a quorum then needs the lagging replica.

use crate::certificates::{certificate, opening_on};
use crate::checkpoints::{fetching_a_state, states_asked_for};
use crate::cluster::{Cluster, EPOCH_US, block, chain, first_of, prepare, propose};
use crate::missing::{alone, asked_last};
use outvote_protocol::{Input, Output, Record, Tunables};
use outvote_types::{
    BoundedVec, Data, Digest, Epoch, Fetch, FromLedger, Message, Phase, ReplicaId, Sequence,
};
use std::cell::RefCell;
use std::iter::repeat_n;
use std::rc::Rc;
use std::sync::Arc;

/// How often replica 3 asked for a single block.
pub(crate) fn blocks_asked(cluster: &Cluster) -> usize {
    let asks =
        |message: &&Message| matches!(message, Message::Fetch(f) if matches!(f.body, Fetch::Block { .. }));
    cluster.nodes[3].sent.iter().filter(asks).count()
}

// C10: a peer's "gone" for an old block would cancel the state that it is sending. A liar could
// trigger that with any certificate, whether or not its block was committed.
// Faults: F-R02
#[test]
fn old_blocks_are_not_requested_during_a_state_transfer() {
    let mut cluster = fetching_a_state(0);
    let next = cluster.committed(3) + 2;
    let mut blocks = cluster.nodes[0].commits.iter().map(|block| &block.block.header.body);
    let agreed = blocks.find(|header| header.sequence.0 == next).unwrap().clone();
    let (abandoned, _) = block(0, 0, next, Digest::ZERO, 0, &[]);
    let before = blocks_asked(&cluster);
    cluster.give(0, 3, Message::Certificate(certificate(Phase::Commit, &agreed, &[0, 1, 2])));
    cluster.give(0, 3, Message::Certificate(certificate(Phase::Prepare, &abandoned.body, &[0, 1, 2])));
    cluster.run_ms(2_000);
    assert_eq!(blocks_asked(&cluster), before);
}

// C5: a stretch of blocks without their own certificates is longer than any response, and no later
// state is available, because the replicas that had it have restarted.
// Faults: F-R02
#[test]
fn a_laggard_crosses_a_long_stretch_without_certificates() {
    let mut cluster = Cluster::running_with(4, 64, Tunables::default());
    cluster.loses = Box::new(|from, to, _| from == 3 || to == 3);
    cluster.request_every_us(1_000, 0, 1..=250);
    assert!(cluster.replica(1).status().stable > Sequence(100) && cluster.committed(3) < 5);
    for node in &mut cluster.nodes[..3] {
        for (_, block) in node.archive.range_mut(Sequence(10)..=Sequence(90)) {
            Arc::make_mut(block).certificate = None;
        }
    }
    cluster.kill(0);
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(15_000);
    assert!(cluster.committed(3) > 100);
    assert_eq!(cluster.committed(3), cluster.committed(1));
}

// C5: the replica may since have passed the lowest certificate that was shown as the end of such a
// stretch. That certificate then no longer ends it.
#[test]
fn a_stretch_does_not_end_at_an_already_committed_block() {
    let mut cluster = alone();
    let empty = block(0, 0, 0, Digest::ZERO, 0, &[]);
    let blocks = chain(cluster.committee.genesis_id(), repeat_n(empty, 300));
    let agreed = |at: usize| certificate(Phase::Commit, &blocks[at - 1].header.body, &[0, 1, 2]);
    let end = |at: usize| {
        let blocks = BoundedVec::truncated(vec![(*blocks[at - 1]).clone()]);
        Message::Data(Data::Range { blocks, certificate: agreed(at) })
    };
    cluster.give(1, 3, Message::Certificate(agreed(300)));
    cluster.give(0, 3, end(2));
    blocks[..2].iter().for_each(|block| cluster.give(1, 3, prepare(&block.header, 1)));
    cluster.give(1, 3, Message::Certificate(agreed(2)));
    assert_eq!(cluster.committed(3), 2);
    cluster.give(1, 3, end(200));
    let id = blocks[199].header.body.id();
    assert_eq!(asked_last(&cluster), Some(Fetch::Block { id, replica: ReplicaId(3) }));
}

// D23: there may be any number of certified but uncommitted blocks, because each failed view may
// add one, and no peer serves them as a range.
#[test]
fn the_uncommitted_chain_below_a_lock_may_have_any_length() {
    let mut cluster = Cluster::new(4);
    let empty = block(0, 0, 0, Digest::ZERO, 0, &[]);
    let blocks = chain(cluster.committee.genesis_id(), repeat_n(empty, 2_100));
    cluster.nodes[3].disk = blocks[..2_092].iter().cloned().map(Record::Block).collect();
    cluster.start(3, false);
    let last = certificate(Phase::Prepare, &blocks[2_099].header.body, &[0, 1, 2]);
    cluster.give(1, 3, Message::Certificate(last));
    for _ in 0..20 {
        if let Some(Fetch::Block { id, .. }) = asked_last(&cluster) {
            let block = blocks.iter().rev().find(|block| block.header.body.id() == id).unwrap();
            cluster.give(1, 3, Message::Data(Data::Block(Box::new((**block).clone()))));
        } else {
            (0..3).for_each(|i| cluster.give(i, 3, Message::Data(Data::Gone { oldest: Sequence(1) })));
        }
    }
    assert_eq!(cluster.replica(3).status().high_rank.sequence, Sequence(2_100));
}

// C10: a dead member is waited for once, and not at each missing block.
#[test]
fn the_peer_that_sent_a_missing_block_is_asked_first_for_the_next() {
    let mut cluster = alone();
    let empty = block(0, 0, 0, Digest::ZERO, 0, &[]);
    let blocks = chain(cluster.committee.genesis_id(), repeat_n(empty, 8));
    let asked = Rc::new(RefCell::new(Vec::new()));
    let heard = Rc::clone(&asked);
    cluster.loses = Box::new(move |_, to, message| {
        if matches!(message, Message::Fetch(_)) {
            heard.borrow_mut().push(to);
        }
        true
    });
    let last = certificate(Phase::Prepare, &blocks[7].header.body, &[0, 1, 2]);
    cluster.give(1, 3, Message::Certificate(last));
    for block in blocks.iter().rev() {
        while asked.borrow().last() == Some(&0) {
            cluster.run_ms(10);
        }
        let from = *asked.borrow().last().unwrap();
        cluster.give(from, 3, Message::Data(Data::Block(Box::new((**block).clone()))));
    }
    assert_eq!(cluster.replica(3).status().high_rank.sequence, Sequence(8));
    assert_eq!(asked.borrow().iter().filter(|to| **to == 0).count(), 1);
}

// C11: two liars among seven, and a third replica that has really pruned the blocks, keep
// responding "gone". That does not restart a failed state transfer, because the others have the
// blocks.
// Faults: F-S23
#[test]
fn false_gone_responses_do_not_keep_a_laggard_from_available_blocks() {
    let mut cluster = Cluster::running_with(7, 64, Tunables::default());
    cluster.loses = Box::new(|from, to, _| from == 6 || to == 6);
    cluster.request_every_us(1_000, 0, 1..=100);
    assert_eq!(cluster.replica(0).status().stable, Sequence(64));
    cluster.loses = Box::new(|_, to, message| to == 6 && matches!(message, Message::Data(_)));
    cluster.run_ms(1_200);
    let say_gone = |cluster: &mut Cluster| {
        let gone = Message::Data(Data::Gone { oldest: Sequence(90) });
        (0..3).for_each(|i| cluster.give(i, 6, gone.clone()));
        let asked = cluster.nodes[6].others.iter();
        asked.filter(|output| matches!(output, Output::FetchState { .. })).count()
    };
    assert_eq!(say_gone(&mut cluster), 1);
    let header = cluster.nodes[6].executed_header.clone().map(Box::new);
    cluster.input(6, Input::Ledger(FromLedger::StateKept { header }));
    assert_eq!(say_gone(&mut cluster), 1);
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(3_000);
    assert_eq!(cluster.committed(6), cluster.committed(0));
}

// C9, V20: liars have certificates for any number of abandoned blocks. There is still room for the
// block on which the view starts.
// Faults: F-R26
#[test]
fn the_base_block_of_a_view_is_requested_however_many_others_are_missing() {
    let mut cluster = alone();
    let certified = |time: u64| {
        let header = block(0, 0, 8, Digest::ZERO, time, &[]).0.body;
        (header.id(), certificate(Phase::Prepare, &header, &[0, 1, 2]))
    };
    (1..=70).for_each(|time| cluster.give(0, 3, Message::Certificate(certified(time).1)));
    let (id, certificate) = certified(0);
    assert_ne!(asked_last(&cluster), Some(Fetch::Block { id, replica: ReplicaId(3) }));
    cluster.give(1, 3, opening_on(8, id, Some(certificate)));
    assert_eq!(asked_last(&cluster), Some(Fetch::Block { id, replica: ReplicaId(3) }));
}

// C10: a block that is slow to arrive is not requested eight times a second meanwhile. D25: the
// requests never stop.
#[test]
fn requests_for_a_missing_block_back_off() {
    let mut cluster = alone();
    let (missing, _) = block(0, 0, 1, cluster.committee.genesis_id(), 0, &[]);
    cluster.give(1, 3, Message::Certificate(certificate(Phase::Prepare, &missing.body, &[0, 1, 2])));
    cluster.run_ms(300);
    assert_eq!(blocks_asked(&cluster), 3, "at first of one after the other");
    cluster.run_ms(10_000);
    let asked = blocks_asked(&cluster);
    assert!((20..=30).contains(&asked), "{asked} questions");
    cluster.run_ms(2_000);
    assert!(blocks_asked(&cluster) > asked);
}

// C11, C5: the others had no state when the laggard asked, and have pruned its blocks. A liar sends
// these one by one, each just in time. That must not keep the laggard from the state that the
// others now have.
// Faults: F-R17
#[test]
fn a_liar_that_trickles_old_blocks_does_not_keep_a_laggard_from_a_later_state() {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    cluster.loses = Box::new(|from, to, _| from == 3 || to == 3);
    cluster.request_every_ms(3, 0, 1..=100);
    cluster.loses = Box::new(|_, _, _| false);
    for node in &mut cluster.nodes[..2] {
        node.archive = node.archive.split_off(&Sequence(90));
    }
    cluster.nodes[2].drips = true;
    cluster.run_ms(2_500);
    let header = cluster.nodes[3].executed_header.clone().map(Box::new);
    cluster.input(3, Input::Ledger(FromLedger::StateKept { header }));
    cluster.run_ms(9_000);
    assert_eq!(states_asked_for(&cluster).len(), 1, "it is the blocks' turn");
    cluster.run_ms(3_000);
    assert_eq!(states_asked_for(&cluster).len(), 2);
    assert!(cluster.committed(3) < 90);
}

// C9, C10: a laggard knows of more committed blocks than it requests at a time. They and the view's
// base block must not evict each other and be requested again with each proposal.
#[test]
fn the_base_block_of_a_view_is_not_requested_again_with_each_proposal() {
    let mut cluster = alone();
    let base = block(0, 0, 1, cluster.committee.genesis_id(), EPOCH_US, &[]).0.body;
    let id = base.id();
    let proof = certificate(Phase::Prepare, &base, &[0, 1, 2]);
    cluster.give(1, 3, opening_on(1, id, Some(proof)));
    let mut parent = id;
    let mut next = |sequence| {
        let header = block(1, 1, sequence, parent, EPOCH_US, &[]).0;
        parent = header.body.id();
        header
    };
    for sequence in 2..=71 {
        let agreed = certificate(Phase::Commit, &next(sequence).body, &[0, 1, 2]);
        cluster.give(1, 3, Message::Certificate(agreed));
    }
    let before = blocks_asked(&cluster);
    (72..=90).for_each(|sequence| cluster.give(1, 3, propose(&next(sequence), &[])));
    assert_eq!(blocks_asked(&cluster), before);
}

/// One member is dead, and another one takes so long to execute a block, longer than the leader
/// takes for the next one. The others wait for its votes, and depose no leader for it. Says how
/// many blocks are agreed on after two seconds.
fn ordered_beside_a_slow_executor(block_takes_ms: u64) -> u64 {
    let mut cluster = Cluster::running(4);
    cluster.kill(3);
    cluster.nodes[2].executes = false;
    let mut done = cluster.nodes[2].commits.len();
    for number in 0..2_000u64 {
        cluster.request(0, first_of(number));
        cluster.run_us(1_000);
        if number.is_multiple_of(block_takes_ms)
            && let Some(next) = cluster.nodes[2].commits.get(done)
        {
            let sequence = next.block.header.body.sequence;
            done += 1;
            cluster.input(
                2,
                Input::Ledger(FromLedger::Executed { epoch: Epoch(0), sequence, state_root: None }),
            );
        }
    }
    assert_eq!(cluster.all_suspicions(), vec![]);
    // C5, R5: or it could neither send them to a laggard nor prove what is in them.
    let bare = cluster.nodes[2].commits.iter().filter(|block| block.certificate.is_none());
    assert_eq!(bare.count(), 0, "blocks without a certificate of their own");
    cluster.committed(0)
}

// E10, N7, V3: the others wait for one block at a time, instead of for half of the execution queue.
// Faults: F-X08
#[test]
fn a_slow_executor_whose_votes_are_needed_causes_no_leader_change() {
    let blocks = ordered_beside_a_slow_executor(5);
    assert!(blocks > 600, "only {blocks} blocks");
}

// E10, V3: the others also do not wait for all blocks in flight, which here take longer than a slot
// may stay open.
// Faults: F-X08
#[test]
fn a_very_slow_executor_causes_no_leader_change() {
    let blocks = ordered_beside_a_slow_executor(80);
    assert!(blocks > 280, "only {blocks} blocks");
}
