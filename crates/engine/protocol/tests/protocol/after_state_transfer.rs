//! Tests a replica's behaviour after it has installed a state from its peers.

use crate::catch_up::order_many;
use crate::checkpoints::states_asked_for;
use crate::cluster::{Cluster, signed};
use crate::stalls::blocks_asked;
use outvote_protocol::{Input, Output, Tunables};
use outvote_types::{
    CheckpointCertificate, CheckpointVote, Data, Digest, FromLedger, Message, ReplicaId, Sequence,
};

/// The state that replica 3 asked for is in place. As in a node, its checkpoint is told of after
/// that. Says where it lies.
fn install(cluster: &mut Cluster) -> u64 {
    let certificate = states_asked_for(cluster).pop().unwrap();
    install_at(cluster, certificate)
}

/// Installs the state of this checkpoint at replica 3, and returns its sequence number.
fn install_at(cluster: &mut Cluster, certificate: CheckpointCertificate) -> u64 {
    let sequence = certificate.sequence;
    let state_root = certificate.state_root;
    let header = cluster.nodes[0].archive[&sequence].block.header.clone();
    cluster.nodes[3].executed = (sequence, certificate.id);
    cluster.input(3, Input::Ledger(FromLedger::StateInstalled { certificate, header: header.into() }));
    cluster.input(3, Input::Ledger(FromLedger::CheckpointTaken { sequence, state_root }));
    sequence.0
}

// C4: a liar replays a replica's vote from when its state was wrong. After the repair, these must
// not count as two contradicting members, or the replica would stop responding.
// Faults: F-P08
#[test]
fn votes_for_a_wrong_state_are_not_counted_against_the_repaired_state() {
    let mut cluster = Cluster::running_with(4, 4, Tunables::default());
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

// V3, C7: a wrong state is replaced by one that is older than the blocks in memory. The blocks that
// the replica voted for since then were committed long ago. They arrive again, and the leader is
// not blamed for that.
#[test]
fn slots_that_are_committed_again_do_not_count_as_open() {
    let mut cluster = Cluster::running_with(4, 128, Tunables::default());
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

// C5, C6: during the transfer, all peers reported that they had pruned the blocks below the state.
// The blocks above it still arrive as a range instead of one by one.
#[test]
fn blocks_above_a_fetched_state_are_fetched_as_a_range() {
    let mut cluster = Cluster::running_with(4, 64, Tunables::default());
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

/// Returns a cluster whose replica 3 has requested a recent state, but has installed the one at
/// block 4. It has received no blocks yet.
fn with_a_much_older_state() -> Cluster {
    let mut cluster = Cluster::running_with(4, 4, Tunables::default());
    cluster.loses = Box::new(|from, to, _| from == 3 || to == 3);
    order_many(&mut cluster, 1..=60);
    let is_block = |message: &Message| matches!(message, Message::Data(Data::Range { .. } | Data::Block(_)));
    cluster.loses = Box::new(move |_, to, message| to == 3 && is_block(message));
    cluster.run_ms(2_500);
    assert_eq!(states_asked_for(&cluster).len(), 1);
    let oldest = cluster.nodes[0].others.iter().find_map(|output| match output {
        Output::Stable { certificate, .. } => Some(certificate.clone()),
        _ => None,
    });
    assert_eq!(install_at(&mut cluster, oldest.unwrap()), 4);
    cluster
}

// C14: a liar supplies a very old state while no honest peer can serve one. The replica must not
// settle for executing all the blocks above it.
#[test]
fn the_latest_state_is_requested_again_after_a_much_older_one() {
    let mut cluster = with_a_much_older_state();
    let asked = states_asked_for(&cluster);
    assert_eq!(asked.len(), 2, "{asked:?}");
    assert!(install(&mut cluster) >= asked[0].sequence.0);
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(3_000);
    assert_eq!(cluster.committed(3), cluster.committed(0));
    assert_eq!(states_asked_for(&cluster).len(), 2);
}

// C14: the repeated transfer may never find a source. The replica catches up with blocks instead,
// and can then be part of a quorum.
#[test]
fn a_repeated_transfer_without_a_source_does_not_delay_blocks() {
    let mut cluster = with_a_much_older_state();
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(3_000);
    assert_eq!(states_asked_for(&cluster).len(), 2);
    let before = cluster.committed(0);
    assert_eq!(cluster.committed(3), before);
    cluster.loses = Box::new(|from, to, _| from == 2 || to == 2);
    order_many(&mut cluster, 61..=62);
    cluster.run_ms(1_000);
    assert!(cluster.committed(3) > before);
}
