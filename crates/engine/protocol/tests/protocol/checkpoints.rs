//! Checkpoints, divergence and repair.

use crate::catch_up::ranges_asked;
use crate::cluster::{Cluster, request, signed};
use outvote_protocol::{Input, Justification, Note, Output, Record, Tunables};
use outvote_types::{
    CheckpointCertificate, CheckpointVote, Data, Digest, FromLedger, Message, Parameters, Rank, ReplicaId,
    Sequence, Status, View,
};

fn run(cluster: &mut Cluster, from: u64, to: u64) {
    cluster.request_every_ms(3, 0, from..=to);
}

fn stable(cluster: &Cluster, i: usize) -> Vec<(CheckpointCertificate, Sequence)> {
    let others = cluster.nodes[i].others.iter();
    let stable = others.filter_map(|output| match output {
        Output::Stable { certificate, retain_from } => Some((certificate.clone(), *retain_from)),
        _ => None,
    });
    stable.collect()
}

/// Returns the sequence number of each CHECKPOINT vote that this replica has signed and sent.
fn checkpoint_votes(cluster: &Cluster, i: usize) -> Vec<u64> {
    let own = cluster.nodes[i].sent.iter().filter_map(|message| match message {
        Message::Checkpoint(vote) if vote.body.replica.index() == i => Some(vote.body.sequence.0),
        _ => None,
    });
    own.collect()
}

// C1, C2, C3, D5: q equal roots make a checkpoint stable; two intervals stay for laggards.
#[test]
fn checkpoints_become_stable() {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    run(&mut cluster, 1, 30);
    for i in 0..4 {
        let stable = stable(&cluster, i);
        assert!(stable.len() >= 7, "replica {i}: {}", stable.len());
        let (certificate, retain_from) = stable.last().unwrap();
        assert_eq!(retain_from.0, certificate.sequence.0 - 8 + 1);
        assert_eq!(certificate.votes.len(), 3);
    }
}

// D5, C15: without the commit certificate, a restart from a savepoint cannot reach the checkpoint.
#[test]
fn a_checkpoint_vote_waits_for_the_log() {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    run(&mut cluster, 1, 1);
    cluster.nodes[3].holds_disk = true;
    run(&mut cluster, 2, 23);
    let votes = |cluster: &Cluster| checkpoint_votes(cluster, 3);
    assert_eq!((cluster.nodes[3].executed.0, votes(&cluster)), (Sequence(24), Vec::new()));
    cluster.nodes[3].holds_disk = false;
    cluster.sync(3);
    assert_eq!(votes(&cluster), [12, 16, 20, 24], "only the latest votes are kept");
}

// D5: a replica whose database is still writing does not vote, and the others do not need it. C4:
// it still detects that its state is wrong.
#[test]
fn a_checkpoint_is_voted_for_once_durable_but_compared_earlier() {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    cluster.nodes[3].saves = false;
    run(&mut cluster, 1, 6);
    let votes = |cluster: &Cluster| checkpoint_votes(cluster, 3).len();
    assert_eq!((votes(&cluster), cluster.replica(3).status().stable), (0, Sequence(4)));
    cluster.nodes[3].lies_about_state = true;
    run(&mut cluster, 7, 9);
    assert!(cluster.replica(3).status().diverged);
    assert_eq!(votes(&cluster), 0);
    cluster.kill(2);
    cluster.nodes[3].lies_about_state = false;
    run(&mut cluster, 10, 13);
    // Two of four are no quorum: it is waited for now, and no later block is.
    assert_eq!((cluster.committed(0) >= 12, cluster.replica(0).status().stable), (true, Sequence(8)));
    let root = Digest::of_parts(&[b"state", &12u64.to_le_bytes()]);
    cluster.input(3, Input::Ledger(FromLedger::CheckpointTaken { sequence: Sequence(12), state_root: root }));
    cluster.run_ms(10);
    assert_eq!((votes(&cluster), cluster.replica(0).status().stable), (1, Sequence(12)));
}

// C1, C2: checkpoints that the size limit triggers early still become stable. The last two are
// retained, instead of twice the interval.
#[test]
fn checkpoints_triggered_by_size_become_stable() {
    let mut cluster = Cluster::new(4);
    cluster.agree(Parameters { checkpoint_interval: 64, checkpoint_bytes: 2_500, ..Parameters::default() });
    cluster.start_all();
    run(&mut cluster, 1, 60);
    for i in 0..4 {
        let stable = stable(&cluster, i);
        let ends: Vec<u64> = stable.iter().map(|(certificate, _)| certificate.sequence.0).collect();
        assert!(ends.len() >= 7 && ends.iter().all(|end| end % 64 != 0), "replica {i}: {ends:?}");
        for (at, (_, retain_from)) in stable.iter().enumerate().skip(2) {
            assert_eq!(retain_from.0, ends[at - 2] + 1, "replica {i}: {ends:?}");
        }
        // Until as many are known the interval is the bound.
        assert_eq!((stable[0].1, stable[1].1), (Sequence(1), Sequence(1)));
    }
    // A restart knows one checkpoint only, so it keeps more and not less.
    cluster.kill(3);
    cluster.restart(3);
    let before = stable(&cluster, 3).len();
    run(&mut cluster, 61, 120);
    let after = stable(&cluster, 3);
    let last = after.last().unwrap();
    assert!(after.len() >= before + 3 && last.1.0 > last.0.sequence.0 - 64);
    assert_eq!(cluster.committed(3), cluster.committed(0));
}

// X5, C3: the NEWVIEW is written again at each checkpoint, also by a replica that entered the view
// through suspicions.
#[test]
fn the_new_view_message_survives_log_truncation_at_a_checkpoint() {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    run(&mut cluster, 1, 3);
    cluster.kill(0);
    cluster.run_ms(300);
    assert_eq!(cluster.view(2), 1);
    let is_opening = |record: &Record| matches!(record, Record::Justification(Justification::NewView(opening)) if opening.signed.body.view.0 == 1);
    let is_right = |record: &Record| matches!(record, Record::Justification(Justification::Timeout(right)) if right.view.0 == 0);
    assert!(cluster.nodes[2].disk.iter().any(is_right));
    let before = cluster.nodes[2].disk.len();
    cluster.request_every_ms(20, 1, 4..=16);
    assert!(cluster.replica(2).status().stable.0 >= 12);
    let later = cluster.nodes[2].disk.split_off(before);
    assert!(later.iter().any(is_opening) && later.iter().any(is_right));
    // A log that begins there has both for a laggard.
    cluster.kill(2);
    cluster.nodes[2].disk = later;
    cluster.nodes[2].sent.clear();
    cluster.loses = Box::new(|_, _, _| true);
    cluster.start(2, false);
    let behind = Status {
        view: View(0),
        rank: Rank::default(),
        committed: Sequence(0),
        stable: Sequence(0),
        sitting_out: false,
        replica: ReplicaId(3),
    };
    cluster.give(3, 2, Message::Status(signed(behind)));
    let sent = &cluster.nodes[2].sent;
    assert!(
        sent.iter().any(|m| matches!(m, Message::NewView(opening) if opening.signed.body.view == View(1)))
    );
    assert!(sent.iter().any(|m| matches!(m, Message::Timeout(right) if right.view == View(0))));
}

// C3: only the blocks must be kept from the log before a checkpoint. The certificate of a lock
// above it is written again.
#[test]
fn the_lock_certificate_survives_log_truncation_at_a_checkpoint() {
    let mut cluster = Cluster::running_with(4, 4, Tunables::default());
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Checkpoint(_)));
    run(&mut cluster, 1, 3);
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Checkpoint(_) | Message::Commit(_)));
    run(&mut cluster, 4, 4);
    let status = cluster.replica(2).status();
    assert_eq!((status.stable.0, status.committed.0, status.high_rank.sequence.0), (0, 4, 5));
    let before = cluster.nodes[2].disk.len();
    for from in [0, 1] {
        let mut sent = cluster.nodes[from].sent.iter();
        let vote = sent.find(|message| matches!(message, Message::Checkpoint(_))).unwrap().clone();
        cluster.give(from, 2, vote);
    }
    assert_eq!(cluster.replica(2).status().stable, Sequence(4));
    cluster.kill(2);
    let later = cluster.nodes[2].disk.split_off(before);
    cluster.nodes[2].disk.retain(|record| matches!(record, Record::Block(_)));
    cluster.nodes[2].disk.extend(later);
    cluster.loses = Box::new(|_, _, _| true);
    cluster.start(2, false);
    assert_eq!(cluster.replica(2).status().high_rank.sequence, Sequence(5));
    assert!(!cluster.nodes[2].notes.iter().any(|note| matches!(note, Note::ProofMissing { .. })));
}

// C1, B2: votes where no checkpoint is due have no effect and displace no other vote, however many
// a liar sends.
// Faults: F-R15
#[test]
fn checkpoint_votes_at_other_sequence_numbers_are_ignored() {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    for nonce in 1..=30 {
        for sequence in [0, nonce, nonce + 1, 4 * nonce + 1, u64::MAX] {
            let vote = CheckpointVote {
                sequence: Sequence(sequence),
                id: Digest::of(b"a block"),
                state_root: Digest::of(b"a state"),
                replica: ReplicaId(3),
            };
            (0..3).for_each(|to| cluster.give(3, to, Message::Checkpoint(signed(vote).into())));
        }
        run(&mut cluster, nonce, nonce);
    }
    for i in 0..3 {
        let status = cluster.replica(i).status();
        assert!(status.stable >= Sequence(24) && status.stable.0.is_multiple_of(4), "{:?}", status.stable);
        assert!(!status.diverged);
    }
}

// N7, C1: without stable checkpoints the window closes, and it opens again when they come.
#[test]
fn the_window_waits_for_checkpoints() {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    cluster.loses = Box::new(|_, _, message| matches!(message, outvote_types::Message::Checkpoint(_)));
    run(&mut cluster, 1, 30);
    assert_eq!(cluster.committed(0), 16, "W = 4C");
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(1_000);
    assert!(cluster.committed(0) > 16);
}

// C4, C7, R1: a replica whose state the others contradict stops answering, fetches the state, and
// says so.
// Faults: F-P08
#[test]
fn a_diverged_replica_repairs_itself() {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    cluster.nodes[3].lies_about_state = true;
    run(&mut cluster, 1, 6);
    assert!(cluster.replica(3).status().diverged);
    let lock = cluster.replica(3).status().high_rank;
    let fetched = cluster.nodes[3].others.iter().find_map(|output| match output {
        Output::FetchState { certificate, .. } => Some(certificate.clone()),
        _ => None,
    });
    let certificate = fetched.unwrap();
    assert!(!cluster.replica(3).may_reply());
    run(&mut cluster, 7, 7);
    assert!(!cluster.replica(3).may_reply(), "it answers nobody");
    cluster.nodes[3].lies_about_state = false;
    let header = cluster.nodes[0].archive[&certificate.sequence].block.header.clone();
    cluster.input(3, Input::Ledger(FromLedger::StateInstalled { certificate, header: header.into() }));
    assert!(!cluster.replica(3).status().diverged && cluster.replica(3).may_reply());
    assert!(cluster.replica(3).status().high_rank >= lock, "the lock stays");
    assert!(cluster.nodes[3].notes.iter().any(|note| matches!(note, Note::Repaired { .. })));
    run(&mut cluster, 8, 12);
    assert_eq!(cluster.committed(3), cluster.committed(0));
    for i in 0..3 {
        assert!(!cluster.replica(i).status().diverged, "the others are not moved by one");
    }
}

// C6: a laggard beyond what peers keep asks for the state.
// Faults: F-X05
#[test]
fn a_laggard_beyond_retention_fetches_the_state() {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    cluster.run_ms(10);
    cluster.loses = Box::new(|from, to, _| from == 3 || to == 3);
    // Known to the laggard, too, which cannot tell anybody: whatever is in the state that it will
    // get must not wait here for ever.
    (1..=40).for_each(|nonce| cluster.request(3, request(9, nonce, b"x")));
    assert_eq!(cluster.replica(3).status().pending, 40);
    run(&mut cluster, 1, 40);
    cluster.loses = Box::new(|_, _, _| false);
    for node in &mut cluster.nodes[..3] {
        node.archive = node.archive.split_off(&Sequence(33));
    }
    cluster.run_ms(2_500);
    let asked = cluster.nodes[3].others.iter().filter_map(|output| match output {
        Output::FetchState { certificate, .. } => Some(certificate.clone()),
        _ => None,
    });
    let certificate = { asked }.next_back().unwrap();
    let header = cluster.nodes[0].archive[&certificate.sequence].block.header.clone();
    cluster.nodes[3].executed = (certificate.sequence, certificate.id);
    cluster.input(3, Input::Ledger(FromLedger::StateInstalled { certificate, header: header.into() }));
    assert_eq!(cluster.replica(3).status().pending, 0);
    cluster.run_ms(3_000);
    assert_eq!(cluster.committed(3), cluster.committed(0));
}

/// The checkpoints whose states the last replica wanted.
pub(crate) fn states_asked_for(cluster: &Cluster) -> Vec<CheckpointCertificate> {
    let others = cluster.nodes[3].others.iter();
    let asked = others.filter_map(|output| match output {
        Output::FetchState { certificate, .. } => Some(certificate.clone()),
        _ => None,
    });
    asked.collect()
}

// C6: a large state takes time to transfer, and the others continue meanwhile. The transfer does
// not restart at each of their checkpoints, and the missed part arrives as blocks.
#[test]
fn a_transfer_continues_while_the_others_take_checkpoints() {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    cluster.loses = Box::new(|from, to, _| from == 3 || to == 3);
    run(&mut cluster, 1, 20);
    let is_block = |message: &Message| matches!(message, Message::Data(Data::Range { .. } | Data::Block(_)));
    cluster.loses = Box::new(move |_, to, message| to == 3 && is_block(message));
    cluster.run_ms(2_500);
    run(&mut cluster, 21, 60);
    let asked = states_asked_for(&cluster);
    assert_eq!(asked.len(), 1, "{asked:?}");
    let certificate = asked[0].clone();
    let header = cluster.nodes[0].archive[&certificate.sequence].block.header.clone();
    cluster.nodes[3].executed = (certificate.sequence, certificate.id);
    cluster.input(3, Input::Ledger(FromLedger::StateInstalled { certificate, header: header.into() }));
    run(&mut cluster, 61, 70);
    assert_eq!(states_asked_for(&cluster).len(), 1);
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(3_000);
    assert_eq!(cluster.committed(3), cluster.committed(0));
}

/// A laggard that is fetching a state, since the others have given up the blocks that it lacks. So
/// many `leap`: they lie about that.
pub(crate) fn fetching_a_state(leap: usize) -> Cluster {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    cluster.loses = Box::new(|from, to, _| from == 3 || to == 3);
    run(&mut cluster, 1, 40);
    cluster.loses = Box::new(|_, _, _| false);
    for (i, node) in cluster.nodes[..3].iter_mut().enumerate() {
        node.archive = node.archive.split_off(&Sequence(33));
        node.leaps = i < leap;
    }
    cluster.run_ms(2_500);
    assert_eq!(states_asked_for(&cluster).len(), 1);
    cluster
}

// C10: "gone" cancels every request to its sender, including one for part of a state. A peer that
// reports blocks as gone is therefore not asked for them repeatedly while it should send a state.
#[test]
fn a_peer_that_pruned_the_blocks_is_not_asked_for_them_while_it_sends_the_state() {
    let mut cluster = fetching_a_state(0);
    let before = ranges_asked(&cluster);
    cluster.run_ms(3_000);
    assert_eq!((before > 0, ranges_asked(&cluster)), (true, before));
}

// C10: a liar sends certified blocks that were not requested. It is asked again periodically,
// instead of as fast as it responds.
// Faults: F-R02
#[test]
fn requests_to_a_liar_that_sends_other_blocks_are_rate_limited() {
    let mut cluster = fetching_a_state(1);
    let before = ranges_asked(&cluster);
    cluster.run_ms(3_000);
    let asked = ranges_asked(&cluster) - before;
    assert!((1..=7).contains(&asked), "{asked} ranges in six windows");
}

/// The last replica was offline while this many requests were committed. Its state transfer then
/// failed, and its own state was restored.
fn after_a_transfer_in_vain(last: u64) -> Cluster {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    run(&mut cluster, 1, 6);
    let before = cluster.nodes[3].executed;
    let header = cluster.nodes[0].archive[&before.0].block.header.clone();
    cluster.loses = Box::new(|from, to, _| from == 3 || to == 3);
    run(&mut cluster, 7, last);
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(2_500);
    let is_no_repair = |output: &&Output| matches!(output, Output::FetchState { repair: false, .. });
    let asked = cluster.nodes[3].others.iter().filter(is_no_repair).count();
    assert_eq!((states_asked_for(&cluster).len(), asked), (1, 1));
    cluster.nodes[3].executed = before;
    cluster.input(3, Input::Ledger(FromLedger::StateKept { header: Some(Box::new(header)) }));
    cluster
}

// C11: if no state is available, execution continues from the replica's own state.
#[test]
fn a_laggard_whose_transfer_fails_catches_up_through_blocks() {
    let mut cluster = after_a_transfer_in_vain(40);
    cluster.run_ms(3_000);
    assert_eq!(cluster.nodes[3].executed.0.0, cluster.committed(0), "all blocks came, and in order");
}

// C11: a liar could use "gone" to start the next transfer as soon as one fails. It offers a state
// and never sends it, so the laggard would never get the blocks that all others have.
// Faults: F-S23
#[test]
fn no_new_transfer_starts_while_blocks_are_available() {
    // More than are kept in memory.
    let mut cluster = after_a_transfer_in_vain(100);
    cluster.give(0, 3, Message::Data(Data::Gone { oldest: Sequence(u64::MAX) }));
    cluster.run_ms(3_000);
    assert_eq!(states_asked_for(&cluster).len(), 1);
    assert_eq!(cluster.nodes[3].executed.0.0, cluster.committed(0));
}
