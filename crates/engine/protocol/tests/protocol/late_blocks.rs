//! Tests blocks and votes that arrive after those of later slots.

use crate::cluster::{Cluster, request};
use crate::rule_abiding_liars::Late;
use outvote_protocol::Voting;
use outvote_types::{Message, Sequence};
use std::rc::Rc;

// N12, N14: one block arrives after the others have committed many later ones. That takes one
// COMMIT instead of one for each block.
#[test]
fn blocks_committed_before_a_late_block_arrived_need_one_commit_vote() {
    let mut cluster = Cluster::running(7);
    let is_late =
        |message: &Message| matches!(message, Message::Propose(p) if p.header.body.sequence == Sequence(2));
    cluster.loses = Box::new(move |from, to, message| match message {
        Message::Fetch(_) => from == 3,
        _ => to == 3 && is_late(message),
    });
    cluster.request_every_ms(5, 0, 1..=5);
    assert_eq!((cluster.committed(0), cluster.committed(3)), (6, 1));
    let late = cluster.nodes[0].sent.iter().find(|message| is_late(message)).cloned();
    cluster.give(0, 3, late.unwrap());
    assert_eq!((cluster.committed(3), cluster.commits_sent(3)), (6, vec![1, 6]));
}

/// The leader's proposal for a slot.
fn proposal(cluster: &Cluster, slot: u64) -> Option<Message> {
    let is_meant = |m: &&Message| matches!(m, Message::Propose(p) if p.header.body.sequence.0 == slot);
    cluster.nodes[0].sent.iter().find(is_meant).cloned()
}

/// Slots 2 to 7 are agreed on. Replica 3 gets each block when the others are two slots further, and
/// nothing that it asks for. Says how far it had committed each time.
fn commits_with_late_blocks(cluster: &mut Cluster) -> Vec<u64> {
    cluster.loses = Box::new(|from, to, message| match message {
        Message::Propose(_) => to == 3,
        Message::Fetch(_) => from == 3,
        _ => false,
    });
    let mut commits = Vec::new();
    for slot in 2..=7 {
        cluster.request(0, request(9, slot - 1, b"x"));
        cluster.run_ms(5);
        assert_eq!(cluster.committed(0), slot);
        if let Some(late) = proposal(cluster, slot - 2) {
            cluster.give(0, 3, late);
        }
        commits.push(cluster.committed(3));
    }
    commits
}

// N14: a replica that gets each block after the commit certificates of the next slots commits them
// one by one, and fetches no range.
#[test]
fn blocks_that_come_after_later_commit_certificates_are_committed_one_by_one() {
    let mut cluster = Cluster::running(7);
    assert_eq!(commits_with_late_blocks(&mut cluster), [1, 1, 2, 3, 4, 5]);
    assert_eq!(cluster.commits_sent(3), [1, 2, 3, 4, 5]);
}

// N14, D18: the first COMMIT after a start is for the highest slot that was committed before its
// block arrived.
#[test]
fn no_late_block_is_committed_below_the_first_commit_since_the_start() {
    let mut cluster = Cluster::running(7);
    cluster.kill(3);
    cluster.restart(3);
    cluster.run_ms(20);
    cluster.nodes[3].sent.clear();
    assert_eq!(commits_with_late_blocks(&mut cluster), [1; 6]);
    for slot in [6, 7] {
        let late = proposal(&cluster, slot);
        cluster.give(0, 3, late.unwrap());
    }
    assert_eq!((cluster.committed(3), cluster.commits_sent(3)), (7, vec![7]));
}

// N14, D17: an observer sends no COMMIT, so it has none to wait for.
#[test]
fn an_observer_commits_late_blocks_one_by_one_as_well() {
    let mut cluster = Cluster::running(7);
    cluster.kill(3);
    cluster.start_as(3, false, Voting::Observer { why: "the disk was lost" });
    cluster.connect();
    cluster.run_ms(20);
    assert_eq!(commits_with_late_blocks(&mut cluster), [1, 1, 2, 3, 4, 5]);
}

// N12: a liar shows its vote for every other slot to one replica and for the rest to another one,
// and the votes of the fourth come when the next slot is certified. Each slot is committed then,
// and not when the pipeline is full.
// Faults: F-R02
#[test]
fn slots_that_are_certified_in_different_orders_are_committed_one_by_one() {
    let mut cluster = Cluster::running(4);
    let late = Late::default();
    let link = Rc::clone(&late);
    cluster.loses = Box::new(move |from, to, message| match message {
        Message::Prepare(prepare) if from == 3 => to != [2, 0][prepare.vote.body.sequence.0 as usize % 2],
        Message::Prepare(_) if from == 1 => {
            link.borrow_mut().push((to, message.clone()));
            true
        }
        Message::Commit(_) => from == 3,
        _ => false,
    });
    for nonce in 1..=6 {
        let votes = late.take();
        cluster.request(0, request(9, nonce, b"x"));
        cluster.run_ms(40);
        votes.into_iter().for_each(|(to, message)| cluster.give(1, to, message));
        cluster.run_ms(1);
        (0..3).for_each(|i| assert_eq!(cluster.ordered(i).len() as u64, nonce - 1, "replica {i}"));
    }
}

/// A cluster of this size, in which this replica has just restarted and has not sent anything
/// relevant since.
fn with_one_restarted(replicas: u8, index: usize) -> Cluster {
    let mut cluster = Cluster::running(replicas);
    cluster.kill(index);
    cluster.restart(index);
    cluster.run_ms(20);
    cluster.nodes[index].sent.clear();
    cluster
}

// N12, D18: anything that a replica signs below its first COMMIT since its start would mask what an
// old copy of its disk has forgotten.
#[test]
fn no_late_commit_vote_is_below_the_first_one_since_the_start() {
    let mut cluster = with_one_restarted(4, 3);
    let late = Late::default();
    let link = Rc::clone(&late);
    // It has a certificate of each odd slot before that of the slot below.
    cluster.loses = Box::new(move |_, to, message| match message {
        Message::Prepare(prepare) if to == 3 && prepare.vote.body.sequence.0 % 2 == 0 => {
            link.borrow_mut().push((to, message.clone()));
            true
        }
        Message::Commit(_) | Message::Certificate(_) => to == 3,
        _ => false,
    });
    for nonce in 1..=4 {
        cluster.request(0, request(9, nonce, b"x"));
        cluster.run_ms(5);
        if nonce % 2 == 0 {
            late.take().into_iter().for_each(|(to, message)| cluster.give(1, to, message));
        }
    }
    assert_eq!(cluster.commits_sent(3), [3, 5, 4]);
}

/// Of seven replicas the last two send no COMMIT from now on, and replica 2 gets blocks when the
/// test hands them over.
fn blocks_come_late(cluster: &mut Cluster) -> Late {
    let late = Late::default();
    let link = Rc::clone(&late);
    cluster.loses = Box::new(move |from, to, message| match message {
        Message::Propose(_) if to == 2 => {
            link.borrow_mut().push((to, message.clone()));
            true
        }
        Message::Fetch(_) => from == 2,
        Message::Commit(_) => from > 4,
        _ => false,
    });
    late
}

// N12: each block comes to a replica whose COMMIT is needed when the next slot is certified there
// already. Each slot is committed then, and not when the pipeline is full.
// Faults: F-R02
#[test]
fn slots_whose_blocks_come_after_later_certificates_are_committed_one_by_one() {
    let mut cluster = Cluster::running(7);
    let late = blocks_come_late(&mut cluster);
    for nonce in 1..=6 {
        let blocks = late.take();
        cluster.request(0, request(9, nonce, b"x"));
        cluster.run_ms(40);
        blocks.into_iter().for_each(|(to, message)| cluster.give(0, to, message));
        cluster.run_ms(1);
        (0..5).for_each(|i| assert_eq!(cluster.ordered(i).len() as u64, nonce - 1, "replica {i}"));
    }
}

// N12, D18: the first COMMIT since a start is for the highest of the slots that were certified
// before their blocks came.
#[test]
fn no_commit_for_a_late_block_lies_below_the_first_one_since_the_start() {
    let mut cluster = with_one_restarted(7, 2);
    let late = blocks_come_late(&mut cluster);
    for nonces in [1..=3, 4..=5] {
        cluster.request_every_ms(40, 0, nonces);
        late.take().into_iter().for_each(|(to, message)| cluster.give(0, to, message));
        cluster.run_ms(1);
    }
    assert_eq!(cluster.commits_sent(2), [4, 5, 6]);
}
