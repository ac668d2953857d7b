//! Tests how a certificate changes a replica's view, lock, log and COMMIT votes.

use crate::certificates::{certificate, timeout};
use crate::cluster::{Cluster, HOP_US, promises, propose, request};
use outvote_protocol::{Output, Record, Tunables};
use outvote_types::{Digest, Message, Mode, Phase, SignedHeader};

fn certify(cluster: &mut Cluster, phase: Phase, header: &SignedHeader) {
    cluster.give(3, 2, Message::Certificate(certificate(phase, &header.body, &[0, 1, 3])));
}

/// Returns a cluster in which replica 2 has received `N` proposals that follow the first block.
fn with_proposals<const N: usize>(mode: Mode) -> (Cluster, [SignedHeader; N]) {
    let mut cluster = Cluster::isolated(4, mode, 50);
    let headers = cluster.next_headers();
    headers.iter().for_each(|header| cluster.give(0, 2, propose(header, &[])));
    (cluster, headers)
}

// V12
#[test]
fn a_certificate_from_a_later_view_moves_a_replica_to_that_view() {
    let (mut cluster, []) = with_proposals(Mode::Byzantine);
    let (header, _) = cluster.block_at((5, 2), cluster.first_header().body.id(), &[]);
    certify(&mut cluster, Phase::Prepare, &header);
    assert_eq!(cluster.view(2), 5);
}

// D23, V14
#[test]
fn a_replica_that_lost_the_certificate_of_its_lock_joins_the_view_change_when_it_arrives() {
    let (mut cluster, [header]) = with_proposals(Mode::Byzantine);
    certify(&mut cluster, Phase::Prepare, &header);
    cluster.kill(2);
    let is_lock =
        |record: &Record| matches!(record, Record::Certificate(lock) if lock.id == header.body.id());
    cluster.nodes[2].disk.retain(|record| !is_lock(record));
    cluster.restart(2);
    cluster.give(3, 2, Message::Timeout(timeout(0)));
    assert_eq!(cluster.count_sent(2, |message| matches!(message, Message::ViewChange(_))), 0);

    certify(&mut cluster, Phase::Prepare, &header);
    let names_lock = |message: &Message| match message {
        Message::ViewChange(change) => change.head.body.id == header.body.id(),
        _ => false,
    };
    assert_eq!(cluster.count_sent(2, names_lock), 1);
    assert!(cluster.nodes[2].disk.iter().any(is_lock));
    assert!(!cluster.replica(2).status().normal, "a certificate from view 0 does not start view 1");
}

// N18, V13
#[test]
fn a_crash_tolerant_replica_does_not_vote_for_its_lock_after_it_has_left_that_view() {
    let (mut cluster, [header]) = with_proposals(Mode::Federated);
    cluster.give(3, 2, Message::Timeout(timeout(0)));
    let before = cluster.commits_sent(2);
    cluster.give(0, 2, Message::Certificate(certificate(Phase::Prepare, &header.body, &[0])));
    assert_eq!((cluster.view(2), cluster.commits_sent(2)), (1, before));
}

// N12
#[test]
fn a_repeated_certificate_causes_no_second_commit_vote() {
    for (order, expected) in [([0, 1, 0, 1], [1, 2, 3]), ([1, 0, 0, 1], [1, 3, 2])] {
        let (mut cluster, headers) = with_proposals::<2>(Mode::Byzantine);
        order.iter().for_each(|at| certify(&mut cluster, Phase::Prepare, &headers[*at]));
        assert_eq!(cluster.commits_sent(2), expected);
    }
}

// P7
#[test]
fn a_late_certificate_from_an_earlier_view_does_not_stop_its_requests_from_being_proposed() {
    let mut cluster = Cluster::isolated(4, Mode::Byzantine, 50);
    let first = cluster.first_header().body.id();
    let pending = request(9, 1, b"x");
    let (dropped, batches) = cluster.block_at((0, 2), first, std::slice::from_ref(&pending));
    cluster.kill(0);
    cluster.loses = Box::new(|_, _, _| false);
    cluster.give(3, 1, Message::Timeout(timeout(0)));
    // The new leader has proposed the first block of view 1, but nothing has been certified in it.
    cluster.run_us(2 * HOP_US);
    assert_eq!((cluster.replica(1).status().voted.0, cluster.committed(1)), (2, 1));
    cluster.request(1, pending);
    cluster.give(0, 1, propose(&dropped, &batches));
    cluster.give(3, 1, Message::Certificate(certificate(Phase::Prepare, &dropped.body, &[0, 2, 3])));
    cluster.run_ms(20);
    assert_eq!((cluster.ordered(1), cluster.view(1)), (vec![(9, 1)], 1));
}

// D9
#[test]
fn a_restarted_replica_votes_again_when_the_block_at_its_lease_is_certified() {
    let mut cluster = Cluster::running_with(4, 1024, Tunables { lease_slots: 8, ..Tunables::default() });
    cluster.kill(2);
    let lease = promises(&cluster.nodes[2].disk).next().unwrap().lease.0;
    cluster.restart(2);
    for nonce in 1..=lease {
        cluster.request(0, request(9, nonce, b"x"));
        cluster.run_ms(20);
        let status = cluster.replica(2).status();
        assert_eq!((status.committed.0, status.sitting_out), (nonce + 1, nonce + 1 < lease));
    }
}

// N14
#[test]
fn a_commit_certificate_is_logged_exactly_once() {
    for phases in [&[Phase::Prepare, Phase::Commit][..], &[Phase::Commit]] {
        let (mut cluster, [header]) = with_proposals(Mode::Byzantine);
        phases.iter().for_each(|phase| certify(&mut cluster, *phase, &header));
        let logged = Record::Certificate(certificate(Phase::Commit, &header.body, &[0, 1, 3]));
        assert_eq!(cluster.nodes[2].disk.iter().filter(|record| **record == logged).count(), 1, "{phases:?}");
    }
}

// R5
#[test]
fn a_late_commit_certificate_is_passed_to_the_ledger_once() {
    let (mut cluster, [parent, child]) = with_proposals(Mode::Byzantine);
    for header in [&child, &parent, &parent] {
        certify(&mut cluster, Phase::Commit, header);
    }
    let passed = cluster.nodes[2].others.iter().filter_map(|output| match output {
        Output::Certified(certificate) => Some(certificate.id),
        _ => None,
    });
    assert_eq!(passed.collect::<Vec<_>>(), [parent.body.id()]);
}

// X5
#[test]
fn a_committed_block_on_another_chain_stops_the_replica_and_a_prepared_block_does_not() {
    for phase in [Phase::Prepare, Phase::Commit] {
        let (mut cluster, []) = with_proposals(Mode::Byzantine);
        let (header, _) = cluster.block_at((0, 2), Digest::of(b"another first block"), &[]);
        cluster.give(0, 2, propose(&header, &[]));
        certify(&mut cluster, phase, &header);
        let status = cluster.replica(2).status();
        assert_eq!((status.observer, status.committed.0), (phase == Phase::Commit, 1));
    }
}
