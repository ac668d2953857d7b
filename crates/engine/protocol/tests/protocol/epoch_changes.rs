//! Tests that a membership change ends an epoch, and that the next epoch starts from its final
//! block.

use crate::certificates::certificate;
use crate::cluster::{Cluster, EPOCH_US, block, promises, propose, request};
use outvote_crypto::{Check, Verify, check_signed_change};
use outvote_protocol::{
    Input, Output, Record, Recovered, StartupFacts, StartupStep, Suspicion, Voting, closing, entry, may_vote,
};
use outvote_types::{
    BoundedVec, Change, Epoch, EpochBase, EpochChangeProof, FromLedger, Member, Message, Phase, PublicKey,
    ReplicaId, Sequence, Signature, SignedChange, WallTime,
};

/// Signatures are blank here.
struct Credulous;

impl Verify for Credulous {
    fn verify(&self, checks: &[Check]) -> Vec<bool> {
        vec![true; checks.len()]
    }
    fn is_usable_key(&self, _: &PublicKey) -> bool {
        true
    }
    fn is_member_key(&self, _: &PublicKey) -> bool {
        true
    }
}

/// The last member makes way for this one.
pub(crate) fn replacing(cluster: &Cluster, newcomer: u8) -> SignedChange {
    let quorum = cluster.committee.quorum().unwrap();
    let member =
        Member { consensus_key: PublicKey([newcomer; 32]), link_key: PublicKey([newcomer + 100; 32]) };
    let change = Change {
        mode: cluster.committee.mode,
        expires: WallTime(EPOCH_US + 60_000_000),
        leave: BoundedVec::truncated(quorum.members().last().into_iter().collect()),
        come: BoundedVec::truncated(vec![member]),
    };
    let approvals = quorum.members().take(quorum.quorum()).map(|id| (id, Signature::default())).collect();
    let consents = BoundedVec::truncated(vec![Signature::default()]);
    SignedChange { change, approvals: BoundedVec::truncated(approvals), consents }
}

pub(crate) fn show(cluster: &mut Cluster, control: &SignedChange, to: std::ops::Range<usize>) {
    let base = EpochBase::genesis(&cluster.committee);
    let control = check_signed_change(&Credulous, &cluster.committee, &base, control.clone()).unwrap();
    to.for_each(|i| cluster.input(i, Input::Change(Some(control.clone()))));
}

/// The first proof with which this replica has ended its epoch; one that is well-formed.
pub(crate) fn proof(cluster: &Cluster, i: usize) -> Option<EpochChangeProof> {
    let proof = cluster.nodes[i].others.iter().find_map(|output| match output {
        Output::Ended(proof) => Some((**proof).clone()),
        _ => None,
    })?;
    proof.check_form(cluster.committee.quorum().unwrap(), cluster.committee.epoch()).unwrap();
    Some(proof)
}

/// Its PREPAREs, without those that were sent again.
fn prepared(cluster: &Cluster, i: usize) -> Vec<(u64, u64, outvote_types::Digest)> {
    cluster.prepares(i).into_iter().collect::<std::collections::BTreeSet<_>>().into_iter().collect()
}

pub(crate) fn settled(is_federated: bool) -> Cluster {
    let mut cluster = Cluster::new(4);
    if is_federated {
        cluster.trust();
    }
    cluster.start_all();
    cluster.request(0, request(1, 1, b"before"));
    cluster.run_ms(50);
    cluster
}

fn recovered(records: &[Record], voting: Voting) -> Recovered {
    let executed = (Sequence(0), outvote_types::Digest::ZERO);
    Recovered { records: records.to_vec(), executed, executed_header: None, voting, first_start: false }
}

/// The cluster of the next epoch, with the logs that entering makes. Nobody runs yet.
fn next_epoch(is_federated: bool) -> Cluster {
    let mut old = settled(is_federated);
    let control = replacing(&old, 9);
    show(&mut old, &control, 0..4);
    old.run_ms(50);
    let final_block = proof(&old, 0).unwrap().border().unwrap().clone();
    let base = EpochBase {
        sequence: final_block.sequence,
        id: final_block.id(),
        time: final_block.time,
        former_keys: [].into(),
    };
    let mut next = Cluster::new(4);
    next.committee = old.committee.after(&final_block).unwrap();
    next.now = old.now;
    for (node, member) in next.nodes.iter_mut().zip(&next.committee.members) {
        let found = StartupFacts { state: base.sequence, log: Some(Epoch(0)), may_vote: true };
        let StartupStep::Enter { promise, .. } = entry(&next.committee, &base, &member.consensus_key, found)
        else {
            unreachable!("the state is there")
        };
        node.disk = vec![Record::Promise(promise.unwrap())];
        node.executed = old.nodes[0].executed;
        node.executed_header = old.nodes[0].executed_header.clone();
    }
    next.base = Some(base);
    next
}

// H7, H8, H9, H17, Scenario 60
#[test]
fn the_first_change_ends_the_epoch_and_nothing_follows_it() {
    for is_federated in [false, true] {
        let mut cluster = settled(is_federated);
        let first = replacing(&cluster, 9);
        let second = replacing(&cluster, 8);
        show(&mut cluster, &first, 0..1);
        show(&mut cluster, &second, 0..4);
        cluster.request(1, request(1, 2, b"after"));
        cluster.run_ms(5_000);
        for i in 0..4 {
            let proof = proof(&cluster, i).unwrap();
            assert_eq!((proof.headers.len(), SignedChange::of(&proof.headers[0])), (1, Some(first.clone())));
            assert_eq!((cluster.committed(i), cluster.ordered(i)), (3, vec![(1, 1)]));
            assert!(!cluster.nodes[i].sent.iter().any(|sent| matches!(sent, Message::Checkpoint(_))));
        }
        // A request has waited for ten windows, and the leader owed it nothing.
        assert_eq!((prepared(&cluster, 0).len(), cluster.all_suspicions()), (3, vec![]));
    }
}

// H8, H9, H10, Scenario 54
#[test]
fn a_final_block_that_outlives_views_is_proven_through_one_empty_block_per_view() {
    let mut cluster = settled(false);
    cluster.loses =
        Box::new(|_, _, message| matches!(message, Message::Commit(vote) if vote.body.view.0 < 3));
    let control = replacing(&cluster, 9);
    show(&mut cluster, &control, 0..4);
    (0..4).for_each(|i| cluster.request(i, request(1, 2, b"after")));
    cluster.run_ms(4_000);
    for i in 0..4 {
        let places: Vec<_> =
            proof(&cluster, i).unwrap().headers.iter().map(|h| (h.view.0, h.sequence.0)).collect();
        assert_eq!((places, cluster.committed(i)), (vec![(0, 3), (1, 4), (2, 5), (3, 6)], 3));
    }
}

// H8, Scenario 52
#[test]
fn only_the_first_empty_block_of_a_view_is_prepared_above_a_change() {
    for (view, payload, is_change, is_prepared) in
        [(0, false, false, false), (1, true, false, false), (1, false, true, false), (1, false, false, true)]
    {
        let mut cluster = settled(false);
        cluster.loses = Box::new(|_, _, message| match message {
            Message::Propose(propose) => propose.header.body.view.0 > 0,
            Message::Prepare(prepare) => prepare.vote.body.view.0 > 0,
            other => matches!(other, Message::Commit(_)),
        });
        let control = replacing(&cluster, 9);
        show(&mut cluster, &control, 0..1);
        cluster.run_ms(if view == 0 { 10 } else { 600 });
        let (_, _, final_block) = prepared(&cluster, 2)[2];
        let requests = if payload { vec![request(1, 2, b"after")] } else { Vec::new() };
        let (mut header, batches) =
            block(view as u16, view, 4, final_block, EPOCH_US + cluster.now, &requests);
        header.body.control = replacing(&cluster, 8).to_blob().filter(|_| is_change);
        cluster.give(view as usize, 2, propose(&header, &batches));
        assert_eq!((cluster.view(2), prepared(&cluster, 2).len()), (view, 3 + usize::from(is_prepared)));
    }
}

// H7, Scenario 61
#[test]
fn a_leader_that_holds_back_a_change_is_replaced_and_each_has_its_own_ten_seconds() {
    let mut cluster = Cluster::started(7);
    let control = replacing(&cluster, 9);
    show(&mut cluster, &control, 2..7);
    cluster.run_ms(9_900);
    assert_eq!(cluster.all_suspicions(), []);
    cluster.run_ms(10_000);
    assert_eq!((cluster.view(3), cluster.suspicions(3)), (1, vec![Suspicion::ChangeHeldBack]));
    cluster.run_ms(200);
    assert_eq!(proof(&cluster, 0).unwrap().border().unwrap().leader, ReplicaId(2));
}

// H7, H8
#[test]
fn a_leader_that_proposes_a_change_just_in_time_is_not_suspected_while_it_commits() {
    let mut cluster = Cluster::started(4);
    let control = replacing(&cluster, 9);
    show(&mut cluster, &control, 1..4);
    cluster.run_ms(9_950);
    let before = cluster.committed(2);
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Commit(_)));
    show(&mut cluster, &control, 0..1);
    cluster.run_ms(100);
    assert_eq!((cluster.committed(2), cluster.all_suspicions()), (before, vec![]));
}

// H5
#[test]
fn an_invalid_change_counts_against_the_leader_only_if_the_leader_sent_it() {
    let mut cluster = settled(false);
    cluster.input(2, Input::InvalidChange { from: ReplicaId(1) });
    assert_eq!(cluster.suspicions(2), []);
    cluster.input(2, Input::InvalidChange { from: ReplicaId(0) });
    assert_eq!(cluster.suspicions(2), [Suspicion::LeaderMisbehaved]);
}

// H8
#[test]
fn a_change_that_was_proposed_but_never_certified_does_not_end_the_epoch() {
    let mut cluster = settled(false);
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Prepare(_)));
    let control = replacing(&cluster, 9);
    show(&mut cluster, &control, 0..1);
    cluster.run_ms(5);
    assert_eq!(prepared(&cluster, 2).len(), 3);
    cluster.kill(0);
    cluster.loses =
        Box::new(|_, _, message| matches!(message, Message::Prepare(p) if p.vote.body.view.0 == 0));
    cluster.run_ms(600);
    cluster.request(1, request(1, 2, b"after"));
    cluster.run_ms(50);
    assert_eq!((cluster.ordered(2), proof(&cluster, 2)), (vec![(1, 1), (1, 2)], None));
}

// H9, C11
#[test]
fn a_replica_that_resumes_at_the_final_block_commits_nothing_above_it() {
    let mut cluster = settled(false);
    let control = replacing(&cluster, 9);
    show(&mut cluster, &control, 0..1);
    cluster.run_ms(50);
    let final_block = cluster.nodes[2].executed_header.clone().unwrap();
    let (child, _) = cluster.block_at((0, 4), final_block.body.id(), &[]);
    cluster.input(2, Input::Ledger(FromLedger::StateKept { header: Some(final_block.into()) }));
    cluster.give(0, 2, propose(&child, &[]));
    cluster.give(0, 2, Message::Certificate(certificate(Phase::Commit, &child.body, &[0, 1, 3])));
    assert_eq!(cluster.committed(2), 3);
}

// H2, H7
#[test]
fn an_expired_change_is_neither_proposed_nor_held_against_the_leader() {
    let mut cluster = settled(false);
    let mut control = replacing(&cluster, 9);
    control.change.expires = WallTime(EPOCH_US + cluster.now - 1);
    show(&mut cluster, &control, 0..4);
    cluster.run_ms(11_000);
    assert_eq!((cluster.committed(0), cluster.all_suspicions()), (2, vec![]));
}

// H9, H10, Scenario 55
#[test]
fn replicas_that_executed_the_final_block_but_lost_its_proof_end_the_epoch_again() {
    let mut cluster = settled(false);
    let control = replacing(&cluster, 9);
    show(&mut cluster, &control, 0..1);
    cluster.run_ms(50);
    let final_block = proof(&cluster, 0).unwrap().headers[0].clone();
    for i in 0..4 {
        cluster.kill(i);
        cluster.nodes[i].others.clear();
        // The commit certificate had not reached the disk.
        let disk = &mut cluster.nodes[i].disk;
        disk.truncate(disk.iter().rposition(|record| matches!(record, Record::Promise(_))).unwrap() + 1);
    }
    (0..4).for_each(|i| cluster.restart(i));
    cluster.request(1, request(1, 2, b"after"));
    cluster.run_ms(2_000);
    for i in 0..4 {
        let proof = proof(&cluster, i).unwrap();
        assert_eq!((&proof.headers[0], proof.headers.len(), cluster.committed(i)), (&final_block, 2, 3));
    }
}

// H15, H16, H17
#[test]
fn the_next_epoch_starts_on_the_final_block_once_a_quorum_has_been_heard() {
    for is_federated in [false, true] {
        let mut cluster = next_epoch(is_federated);
        let sequence = Sequence(3);
        let state_root = outvote_types::Digest::ZERO;
        for i in 1..4 {
            assert!((1..i).all(|i| cluster.replica(i).status().entering && cluster.nodes[i].disk.len() == 1));
            cluster.start(i, true);
            cluster.input(i, Input::Ledger(FromLedger::CheckpointTaken { sequence, state_root }));
            cluster.connect();
            cluster.request(i, request(1, 2, b"after"));
            cluster.run_ms(3_000);
        }
        // Its first leader never appeared, so a view had to start on the final block itself.
        for i in 1..4 {
            let header = cluster.nodes[i].commits[0].header();
            assert_eq!((header.epoch.0, header.view.0, header.sequence.0), (1, 1, 4));
            assert_eq!((cluster.ordered(i), cluster.replica(i).status().stable), (vec![(1, 2)], sequence));
        }
    }
}

// H16, D2
#[test]
fn a_replica_suspects_nobody_before_it_has_entered_the_epoch() {
    let mut cluster = next_epoch(false);
    cluster.start(0, true);
    cluster.input(0, Input::Disk { is_stuck: true });
    cluster.run_ms(3_000);
    assert!(cluster.nodes[0].sent.iter().all(|message| matches!(message, Message::Status(_))));
}

// H16, D22, Scenario 58
#[test]
fn a_copy_from_the_previous_epoch_is_reminded_before_it_votes() {
    let mut cluster = next_epoch(false);
    let disk = cluster.nodes[0].disk.clone();
    let executed = cluster.nodes[0].executed;
    cluster.start_all();
    cluster.run_ms(50);
    assert_eq!((cluster.committed(0), cluster.view(0)), (4, 0));
    cluster.kill(0);
    cluster.nodes[0].disk = disk;
    cluster.nodes[0].executed = executed;
    cluster.nodes[0].sent.clear();
    // It leads view 0, and the others do not notice that the link is a new one.
    cluster.start(0, true);
    (1..4).for_each(|peer| cluster.link(0, peer, true));
    cluster.run_ms(1_500);
    assert_eq!((cluster.replica(0).status().observer, cluster.prepares(0)), (true, vec![]));
}

// H13, H14, D24, Scenario 55, Scenario 58
#[test]
fn a_new_log_is_created_after_the_state_and_has_voting_state_only_if_the_old_one_did() {
    let old = settled(false);
    let next = next_epoch(false);
    let base = next.base.clone().unwrap();
    let me = ReplicaId(1);
    let first = promises(&next.nodes[1].disk).next();
    let ask = |key, state, log: Option<u64>, may_vote| {
        let found = StartupFacts { state: Sequence(state), log: log.map(Epoch), may_vote };
        entry(&next.committee, &base, &PublicKey([key; 32]), found)
    };
    assert_eq!(ask(2, 2, Some(0), true), StartupStep::Copy);
    assert_eq!(ask(2, 3, Some(0), true), StartupStep::Enter { me, promise: first });
    assert_eq!(ask(2, 3, Some(0), false), StartupStep::Enter { me, promise: None });
    assert_eq!(ask(2, 3, None, true), StartupStep::Enter { me, promise: None });
    assert_eq!(ask(2, 3, Some(1), false), StartupStep::Run { me });
    assert_eq!(ask(2, 0, Some(1), true), StartupStep::Copy);
    assert_eq!(ask(2, 3, Some(2), true), StartupStep::LacksProofs);
    assert_eq!(ask(4, 3, Some(0), true), StartupStep::Outside);

    let mut log = recovered(&old.nodes[1].disk, Voting::Allowed);
    assert!(may_vote(&log, Epoch(0)) && !may_vote(&log, Epoch(1)));
    assert!(!may_vote(&recovered(&log.records, Voting::Observer { why: "lost" }), Epoch(0)));
    log.records.extend(closing(&log));
    assert!(!may_vote(&log, Epoch(0)) && closing(&log).is_empty());
}
