//! Tests a full window of sequence numbers, and views that start far above the last committed
//! block.

use crate::certificates::{certificate, opening_on};
use crate::cluster::{Cluster, EPOCH_US, block, chain, propose, request, vote};
use crate::kept_blocks::is_vote_kept;
use outvote_protocol::{Record, Tunables, VotingState};
use outvote_types::{Block, Digest, Message, Phase, Rank, Request, Sequence, View};
use std::iter::repeat_n;
use std::sync::Arc;

// N7, V6: a replica that starts after a checkpoint no longer votes for it. With the window full and
// one member dead, the leader must hand over by itself. Each view has room for one block, so the
// next checkpoint is eventually reached.
#[test]
fn a_full_window_reopens_although_its_checkpoint_votes_are_lost() {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Checkpoint(_)));
    cluster.request_every_ms(3, 0, 1..=30);
    assert_eq!((cluster.committed(0), cluster.replica(0).status().stable), (16, Sequence(0)));
    (0..4).for_each(|i| cluster.kill(i));
    cluster.loses = Box::new(|_, _, _| false);
    (0..3).for_each(|i| cluster.restart(i));
    for nonce in 1..=8 {
        (0..3).for_each(|i| cluster.request(i, request(8, nonce, b"x")));
        cluster.run_ms(3_000);
    }
    for i in 0..3 {
        assert!(cluster.replica(i).status().stable >= Sequence(20), "replica {i}");
        assert!(cluster.ordered(i).contains(&(8, 8)), "replica {i}");
    }
}

/// Blocks of view 0 with these requests each.
fn heap(cluster: &Cluster, count: usize, requests: &[Request]) -> Vec<Arc<Block>> {
    let one = block(0, 0, 0, Digest::ZERO, 0, requests);
    chain(cluster.committee.genesis_id(), repeat_n(one, count))
}

/// So many requests that 130 blocks of them have more than 64 MiB.
fn half_a_mebibyte() -> Vec<Request> {
    (1..=8).map(|nonce| request(1, nonce, &[0; 64 * 1024])).collect()
}

/// Replica 3 in view 1, which begins on top of so many blocks that are certified and not agreed on;
/// and the name of the last one.
fn opened_on(count: usize, requests: &[Request]) -> (Cluster, Digest) {
    let mut cluster = Cluster::new(4);
    let blocks = heap(&cluster, count, requests);
    let base = blocks[count - 1].header.body.clone();
    cluster.nodes[3].disk = blocks.into_iter().map(Record::Block).collect();
    cluster.start(3, false);
    let proof = certificate(Phase::Prepare, &base, &[0, 1, 2]);
    cluster.give(1, 3, opening_on(base.sequence.0, base.id(), Some(proof)));
    assert_eq!(cluster.replica(3).status().voted, base.sequence);
    (cluster, base.id())
}

// N7, B2: a liar that lets nothing commit leads every fourth view, and would fill all memory with
// the first block of each.
#[test]
fn no_more_blocks_are_added_to_a_large_uncommitted_backlog() {
    for (payload, prepared) in [(vec![request(2, 1, b"x")], 0), (Vec::new(), 1)] {
        let (mut cluster, base) = opened_on(130, &half_a_mebibyte());
        let (header, batches) = block(1, 1, 131, base, EPOCH_US, &payload);
        cluster.give(1, 3, propose(&header, &batches));
        assert_eq!(cluster.prepares(3).len(), prepared);
    }
}

// N7, B2
#[test]
fn the_next_block_is_stored_beyond_the_memory_budget_but_a_block_of_the_next_view_is_not() {
    for view in [1, 2] {
        let (mut cluster, base) = opened_on(130, &half_a_mebibyte());
        let before = cluster.replica(3).sizes().uncommitted_bytes;
        let (header, batches) = cluster.block_at((view, 131), base, &[request(2, 1, b"x")]);
        cluster.give(view as usize, 3, propose(&header, &batches));
        assert_eq!(cluster.replica(3).sizes().uncommitted_bytes > before, view == 1, "view {view}");
    }
}

// N7, B2: however far above the committed block a view begins, votes are kept there for its base
// and for the block on top of it, and for no other slot.
#[test]
fn votes_for_the_start_of_a_view_are_kept_far_above_the_committed_block() {
    let (mut cluster, _) = opened_on(300, &[]);
    assert_eq!(cluster.committed(3), 0);
    let mut slots = vec![(1, 299), (1, 300), (1, 301), (1, 302), (2, 300), (2, 301)];
    slots.retain(|(view, sequence)| is_vote_kept(&mut cluster, 3, *view, *sequence));
    assert_eq!(slots, [(1, 300), (1, 301)], "by view and sequence");
}

// N7: an honest leader may inherit such a backlog. It starts with an empty block, which commits all
// of it.
#[test]
fn a_leader_starts_on_a_large_uncommitted_backlog_with_an_empty_block() {
    assert_eq!(is_first_block_empty_after_restart(&half_a_mebibyte()), [true; 4]);
}

// N7
#[test]
fn the_first_block_above_many_small_uncommitted_blocks_may_carry_requests() {
    assert_eq!(is_first_block_empty_after_restart(&[request(1, 1, b"small")]), [false; 4]);
}

/// Restarts a cluster that is locked on 130 uncommitted blocks, each with these requests, and
/// submits a new request. Returns for each replica whether its first new block is empty.
fn is_first_block_empty_after_restart(requests: &[Request]) -> [bool; 4] {
    let mut cluster = Cluster::new(4);
    let blocks = heap(&cluster, 130, requests);
    let last = blocks[129].header.body.clone();
    let promise = VotingState {
        counter: 1,
        epoch: cluster.committee.epoch(),
        view: View(0),
        lease: Sequence(200),
        high_rank: Rank { view: View(0), sequence: last.sequence },
        high_id: last.id(),
    };
    let lock = Record::Certificate(certificate(Phase::Prepare, &last, &[0, 1, 2]));
    let records = blocks.into_iter().map(Record::Block).chain([lock, Record::Promise(promise)]);
    let records: Vec<Record> = records.collect();
    for i in 0..4 {
        cluster.nodes[i].disk.clone_from(&records);
        cluster.start(i, false);
    }
    cluster.connect();
    (0..4).for_each(|i| cluster.request(i, request(2, 1, b"x")));
    cluster.run_ms(2_000);
    for i in 0..4 {
        assert!(cluster.ordered(i).contains(&(2, 1)), "replica {i}");
    }
    std::array::from_fn(|i| cluster.nodes[i].archive[&Sequence(131)].block.batches.is_empty())
}

// E10
#[test]
fn a_replay_that_is_far_longer_than_the_execution_queue_finishes_without_any_peer() {
    let mut cluster = Cluster::with(4, 1024, Tunables { execution_lag_max: 8, ..Tunables::default() });
    let blocks = heap(&cluster, 400, &[]);
    let proof = Record::Certificate(certificate(Phase::Commit, &blocks[399].header.body, &[0, 1, 2]));
    cluster.nodes[3].disk = blocks.into_iter().map(Record::Block).chain([proof]).collect();
    cluster.start(3, false);
    assert_eq!(cluster.replica(3).status().executed, Sequence(400));
}

// T6: a liar's votes for other slots do not displace the replica's own votes from those that are
// resent.
#[test]
fn own_votes_are_resent_however_many_slots_a_liar_votes_for() {
    let (mut cluster, base) = opened_on(100, &[]);
    let (header, _) = block(1, 1, 101, base, EPOCH_US, &[]);
    cluster.give(1, 3, propose(&header, &[]));
    for sequence in 1..=100 {
        let (other, _) = block(1, 1, sequence, Digest::ZERO, 0, &[]);
        cluster.give(0, 3, Message::Commit(vote(Phase::Commit, &other.body, 0)));
    }
    cluster.nodes[3].sent.clear();
    cluster.run_ms(1_500);
    assert!(cluster.prepares(3).iter().any(|(view, sequence, _)| (*view, *sequence) == (1, 101)));
}
