//! Tests the simulator's invariant checkers: each must report the violation that it exists to
//! detect.

use crate::common::*;
use outvote_adversary::Behaviour;
use outvote_ledger::ArchivedBlock;
use outvote_replica::{Record, Tunables, VotingState};
use outvote_sim::World;
use outvote_sim::checkers::Checkers;
use outvote_sim::disk::Disk;
use outvote_sim::outcome::heal_and_check_liveness;
use outvote_types::{
    Block, BoundedVec, Certificate, Digest, Epoch, Header, Message, Mode, OrderedBlock, Phase, Prepare,
    Propose, Rank, Sequence, Signature, Signed, TimeoutCertificate, View, ViewChange, ViewChangeHead, Vote,
    WallTime,
};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Creates checkers for four members, of which the last lies.
fn new_checkers() -> Checkers {
    Checkers::new(Mode::Byzantine, 4, Digest::ZERO, BTreeSet::from([id(3)]), &Tunables::default())
}

/// Returns the names of the violations found.
fn names(checkers: &Checkers) -> Vec<&'static str> {
    checkers.found().iter().map(|violation| violation.name).collect()
}

fn sees(world: &World, name: &str) -> bool {
    world.checkers.found().iter().any(|violation| violation.name == name)
}

/// Builds a block from the liar. Use different times to get two blocks for one slot.
fn block(view: u64, sequence: u64, parent: Digest, time: u64) -> Block {
    let header = Header {
        epoch: Epoch(0),
        view: View(view),
        sequence: Sequence(sequence),
        parent,
        time: WallTime(time),
        leader: id(3),
        batches: BoundedVec::default(),
        payload_root: Digest::ZERO,
        new_view_digest: None,
        control: None,
    };
    Block { header: Signed::new(header, Signature::default()), batches: BoundedVec::default() }
}

/// Builds a disk whose voting state permits all messages in these tests.
fn promised() -> Disk {
    Disk::with(vec![Record::Promise(VotingState {
        counter: 1,
        epoch: Epoch(0),
        view: View(9),
        lease: Sequence(256),
        high_rank: Rank { view: View(9), sequence: Sequence(0) },
        high_id: Digest::ZERO,
    })])
}

fn vote(phase: Phase, by: usize, block: &Block) -> Signed<Vote> {
    let Header { view, sequence, .. } = block.header.body;
    let vote = Vote { phase, view, sequence, id: block.header.body.id(), replica: id(by) };
    Signed::new(vote, Signature::default())
}

fn says(checkers: &mut Checkers, by: usize, message: &Message) {
    checkers.on_message(id(by), message, &promised(), |_| true);
}

/// B2: a leader of another view, or one that equivocates, must not be able to make replicas write
/// arbitrary blocks.
// Faults: F-R25, F-L01
#[test]
fn logging_a_liars_blocks_without_voting_for_them_is_detected() {
    let written = |block: &Block| vec![Record::Block(Arc::new(block.clone()))];
    let first = block(0, 1, Digest::ZERO, 1);
    let second = block(0, 1, Digest::ZERO, 2);
    let next = block(1, 1, Digest::ZERO, 1);
    let mut checkers = new_checkers();
    checkers.on_write(id(0), &written(&first));
    checkers.on_write(id(0), &written(&first));
    assert_eq!(names(&checkers), [] as [&str; 0], "one of each slot may be written");
    checkers.on_write(id(0), &written(&second));
    assert_eq!(names(&checkers), ["log"]);
    checkers.on_write(id(0), &written(&next));
    assert_eq!(names(&checkers), ["log"; 2]);
    // Once a correct replica has voted for the blocks, others may fetch and write them.
    let mut checkers = new_checkers();
    for block in [&first, &second, &next] {
        let by = if block == &second { 2 } else { 1 };
        let vote = vote(Phase::Prepare, by, block);
        let header = block.header.clone();
        says(&mut checkers, by, &Message::Prepare(Box::new(Prepare { vote, header })));
        checkers.on_write(id(0), &written(block));
    }
    assert_eq!(names(&checkers), [] as [&str; 0]);
}

/// D1, D21, V14: a replica that sent COMMIT must claim at least that lock in every later view, in
/// whatever order the messages are sent.
#[test]
fn a_lock_forgotten_after_a_commit_is_detected() {
    let head = |view: u64, (of, sequence): (u64, u64)| {
        let rank = Rank { view: View(of), sequence: Sequence(sequence) };
        let head = ViewChangeHead { view: View(view), rank, id: Digest::ZERO, replica: id(0) };
        let timeout = TimeoutCertificate { view: View(view - 1), votes: BoundedVec::default() };
        let head = Signed::new(head, Signature::default());
        Message::ViewChange(Box::new(ViewChange { head, certificate: None, timeout }))
    };
    let commit =
        |view, sequence| Message::Commit(vote(Phase::Commit, 0, &block(view, sequence, Digest::ZERO, 1)));
    let found = |messages: &[Message]| {
        let mut checkers = new_checkers();
        messages.iter().for_each(|message| says(&mut checkers, 0, message));
        names(&checkers).len()
    };
    assert_eq!(found(&[commit(0, 5), head(1, (0, 5)), commit(1, 6), head(1, (0, 5)), head(2, (1, 6))]), 0);
    assert_eq!(found(&[commit(0, 5), head(1, (0, 4))]), 1);
    assert_eq!(found(&[head(1, (0, 4)), commit(0, 5)]), 1);
}

/// In federated mode, the checkers also verify Raft's five safety properties. This violates each
/// once.
#[test]
fn violations_of_raft_safety_properties_are_detected() {
    let child = |parent: &Block, time| {
        let header = &parent.header.body;
        block(0, header.sequence.0 + 1, header.id(), time)
    };
    let first = block(0, 1, Digest::ZERO, 1);
    let second = child(&first, 2);
    let other = child(&first, 3);
    let proposes = |checkers: &mut Checkers, block: &Block| {
        let header = block.header.clone();
        let prepare = vote(Phase::Prepare, 3, block);
        let propose = Propose { header, prepare, batches: BoundedVec::default() };
        says(checkers, 3, &Message::Propose(Box::new(propose)));
    };
    let committed = |block: &Block| {
        let Header { view, sequence, .. } = block.header.body;
        let phase = Phase::Commit;
        let id = block.header.body.id();
        let certificate = Certificate { phase, view, sequence, id, votes: BoundedVec::default() };
        OrderedBlock { id, block: Arc::new(block.clone()), certificate: Some(certificate) }
    };
    let is_seen = |name: &str, breaks: &dyn Fn(&mut Checkers)| {
        let genesis = Digest::ZERO;
        let liars = BTreeSet::new();
        let mut checkers = Checkers::new(Mode::Federated, 4, genesis, liars, &Tunables::default());
        [&first, &second].into_iter().for_each(|block| proposes(&mut checkers, block));
        assert_eq!(names(&checkers), [] as [&str; 0]);
        breaks(&mut checkers);
        assert!(names(&checkers).contains(&name), "{name}: {:?}", checkers.found());
    };
    is_seen("one-leader-a-term", &|checkers| {
        checkers.on_start(id(3), &status(&cluster(4), 3), &promised(), false);
        proposes(checkers, &child(&second, 4));
    });
    is_seen("a-leader-only-appends", &|checkers| proposes(checkers, &other));
    is_seen("logs-match", &|checkers| {
        for block in [&second, &other] {
            checkers.on_write(id(0), &[Record::Block(Arc::new(block.clone()))]);
        }
    });
    is_seen("a-leader-has-all-committed", &|checkers| {
        checkers.on_commit(id(0), &committed(&first), |_| 4);
        proposes(checkers, &block(1, 1, Digest::ZERO, 4));
    });
    is_seen("equal-states", &|checkers| {
        for block in [&second, &other] {
            let executed = ArchivedBlock::without_results(Arc::new(committed(block)));
            checkers.on_executed(id(0), &executed);
        }
    });
}

/// N19: a replica must send its own COMMIT before counting it, unless it is a trusted leader.
#[test]
fn a_vote_that_was_counted_but_never_cast_is_detected() {
    let first = block(0, 1, Digest::ZERO, 1);
    let id_of_block = first.header.body.id();
    let votes = (0..3).map(|by| (id(by), Signature::default())).collect();
    let certificate = Certificate {
        phase: Phase::Commit,
        view: View(0),
        sequence: Sequence(1),
        id: id_of_block,
        votes: BoundedVec::truncated(votes),
    };
    for (mode, expected) in [(Mode::Byzantine, 1), (Mode::Federated, 0)] {
        let liars = BTreeSet::from([id(3)]);
        let mut checkers = Checkers::new(mode, 4, Digest::ZERO, liars, &Tunables::default());
        for by in [1, 2] {
            says(&mut checkers, by, &Message::Commit(vote(Phase::Commit, by, &first)));
        }
        let block = Arc::new(first.clone());
        let proof = Some(certificate.clone());
        checkers.on_commit(id(0), &OrderedBlock { id: id_of_block, block, certificate: proof }, |_| 4);
        assert_eq!(names(&checkers), vec!["certificate"; expected]);
    }
}

/// W1
// Faults: F-C02
#[test]
fn a_block_that_is_no_later_than_its_parent_is_detected() {
    for (time, expected) in [(8, 0), (7, 1), (6, 1)] {
        let mut checkers = new_checkers();
        checkers.on_clock(id(0), WallTime(100));
        let first = block(0, 1, Digest::ZERO, 7);
        let second = block(0, 2, first.header.body.id(), time);
        for block in [first, second] {
            let id_of_block = block.header.body.id();
            let committed = OrderedBlock { id: id_of_block, block: Arc::new(block), certificate: None };
            checkers.on_commit(id(0), &committed, |_| 4);
        }
        assert_eq!(names(&checkers), vec!["time"; expected]);
    }
}

/// B3: a real node would stop listening to such a replica.
// Faults: F-R08
#[test]
fn bad_signatures_from_a_correct_replica_are_detected() {
    let mut world = cluster(4);
    world.machines[3].adversary.behave(Behaviour::Forge);
    world.add_requests(0, 20);
    world.run_for(2 * SECOND);
    crash(&mut world, 1);
    assert!(sees(&world, "signatures"), "{:?}", world.checkers.found());
}

/// Builds a world in which only `payload` was written.
fn world_of(payload: &[u8]) -> World {
    let mut world = cluster(4);
    world.request(0, 1, payload, &[0, 1]);
    world.run_for(SECOND);
    has_no_violation(&world);
    world
}

/// States are also compared after the last checkpoint, and a state that the next block does not
/// extend is reported.
#[test]
fn a_state_that_differs_between_two_checkpoints_is_detected() {
    let mut world = world_of(b"this");
    let mut other = world_of(b"that");
    world.compare_states();
    has_no_violation(&world);
    assert_eq!(status(&world, 2).executed, status(&other, 2).executed);
    std::mem::swap(&mut world.machines[2].ledger, &mut other.machines[2].ledger);
    world.compare_states();
    assert!(sees(&world, "state"), "{:?}", world.checkers.found());
    world.request(0, 2, b"more", &[0, 1]);
    world.run_for(SECOND);
    assert!(sees(&world, "execution"), "{:?}", world.checkers.found());
}

/// A cluster that has completed all requests must still show that it can make progress.
// Faults: F-N18
#[test]
fn a_stuck_cluster_is_detected_even_if_all_work_is_done() {
    let mut world = cluster(4);
    commits(&mut world, 3);
    converges(&mut world);
    for index in [2, 3] {
        world.machines[index].adversary.behave(Behaviour::Mute);
    }
    assert!(heal_and_check_liveness(&mut world).is_some());
}
