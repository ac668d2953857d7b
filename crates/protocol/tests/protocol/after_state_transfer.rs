//! Tests a replica's behaviour after it has installed a state from its peers.
#![allow(clippy::unwrap_used)]

use crate::catch_up::order_many;
use crate::checkpoints::states_asked_for;
use crate::cluster::{Cluster, signed};
use crate::stalls::blocks_asked;
use outvote_protocol::{Input, Tunables};
use outvote_types::{CheckpointVote, Digest, FromLedger, Message, ReplicaId, Sequence};

/// The state that replica 3 asked for is in place. As in a node, its checkpoint is told of after
/// that. Says where it lies.
fn install(cluster: &mut Cluster) -> u64 {
    let certificate = states_asked_for(cluster).pop().unwrap();
    let (sequence, state_root) = (certificate.sequence, certificate.state_root);
    let header = cluster.nodes[0].archive[&sequence].block.header.clone();
    cluster.nodes[3].executed = (sequence, certificate.id);
    cluster.input(3, Input::Ledger(FromLedger::StateInstalled { certificate, header: header.into() }));
    cluster.input(3, Input::Ledger(FromLedger::CheckpointTaken { sequence, state_root }));
    sequence.0
}

// C4: a liar repeats what a replica said of its state when that was wrong. Once it is repaired
// these are not two others who contradict it: it would answer nobody any more.
// Faults: F-P08
#[test]
fn what_a_replica_said_of_a_wrong_state_is_not_held_against_the_right_one() {
    let mut cluster = Cluster::with(4, 4, Tunables::default());
    cluster.start_all();
    cluster.run_ms(20);
    cluster.loses =
        Box::new(|from, to, message| (from, to) == (2, 3) && matches!(message, Message::Checkpoint(_)));
    cluster.nodes[3].lies_about_state = true;
    order_many(&mut cluster, 1..=4);
    let vote = CheckpointVote {
        sequence: Sequence(4),
        id: cluster.nodes[0].archive[&Sequence(4)].id,
        state_root: Digest::of(b"another state"),
        replica: ReplicaId(2),
    };
    cluster.give(2, 3, Message::Checkpoint(signed(vote).into()));
    cluster.run_ms(1_500);
    assert!(cluster.replica(3).is_diverged());
    cluster.nodes[3].lies_about_state = false;
    assert_eq!(install(&mut cluster), 4);
    assert!(!cluster.replica(3).is_diverged());
}

// V3, C7: a state that was wrong gives way to one from more blocks ago than are in memory. What the
// replica has voted for since then was agreed on long ago, though it comes once more, and the
// leader is not blamed for it.
#[test]
fn slots_that_are_agreed_on_once_more_are_not_open() {
    let mut cluster = Cluster::with(4, 128, Tunables::default());
    cluster.start_all();
    cluster.run_ms(20);
    cluster.nodes[3].lies_about_state = true;
    order_many(&mut cluster, 1..=240);
    // Longer than a slot may be open.
    cluster.run_ms(600);
    cluster.nodes[3].lies_about_state = false;
    assert_eq!(install(&mut cluster), 128);
    assert_eq!(cluster.committed(3), 128);
    cluster.run_ms(1_000);
    assert_eq!(cluster.committed(3), cluster.committed(0));
    assert_eq!(cluster.all_suspicions(), vec![]);
}

// C5, C6: while the state came, all others said that they had given up the blocks below it. Those
// above it come in a row all the same, and not one by one.
#[test]
fn blocks_above_a_fetched_state_come_in_a_row() {
    let mut cluster = Cluster::with(4, 64, Tunables::default());
    cluster.start_all();
    cluster.run_ms(20);
    cluster.loses = Box::new(|from, to, _| from == 3 || to == 3);
    order_many(&mut cluster, 1..=250);
    cluster.loses = Box::new(|_, _, _| false);
    for node in &mut cluster.nodes[..3] {
        node.archive = node.archive.split_off(&Sequence(180));
    }
    cluster.run_ms(5_000);
    let before = blocks_asked(&cluster);
    assert_eq!(install(&mut cluster), 192);
    cluster.run_ms(1_000);
    assert_eq!((cluster.committed(3), blocks_asked(&cluster)), (cluster.committed(0), before));
}
