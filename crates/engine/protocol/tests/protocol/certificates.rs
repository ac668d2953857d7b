//! Tests invalid certificates and NEWVIEW messages, and the timers of a view that fails to start.

use crate::cluster::{Cluster, block, first_of, request, signed};
use outvote_protocol::{Note, Output, Record, Suspicion};
use outvote_types::{
    BoundedVec, Certificate, Digest, Header, Message, NewView, NewViewBody, Phase, Rank, ReplicaId, Rule,
    Sequence, Signature, TimeoutCertificate, View, ViewChange, ViewChangeHead,
};

fn votes(replicas: &[u16]) -> Vec<(ReplicaId, Signature)> {
    replicas.iter().map(|id| (ReplicaId(*id), Signature::default())).collect()
}

pub(crate) fn certificate(phase: Phase, header: &Header, replicas: &[u16]) -> Certificate {
    Certificate {
        phase,
        view: header.view,
        sequence: header.sequence,
        id: header.id(),
        votes: BoundedVec::truncated(votes(replicas)),
    }
}

pub(crate) fn timeout(view: u64) -> TimeoutCertificate {
    TimeoutCertificate { view: View(view), votes: BoundedVec::truncated(votes(&[0, 1, 3])) }
}

pub(crate) fn head(view: u64, replica: u16, rank: (u64, u64), id: Digest) -> ViewChangeHead {
    let rank = Rank { view: View(rank.0), sequence: Sequence(rank.1) };
    ViewChangeHead { view: View(view), rank, id, replica: ReplicaId(replica) }
}

/// The second view begins on this block of the first one, as three replicas' heads say.
pub(crate) fn opening_on(sequence: u64, id: Digest, certificate: Option<Certificate>) -> Message {
    let heads = [0, 1, 2].map(|i| signed(head(1, i, (0, sequence), id)));
    let body =
        NewViewBody { view: View(1), leader: ReplicaId(1), heads: BoundedVec::truncated(heads.to_vec()) };
    Message::NewView(Box::new(NewView { signed: signed(body), certificate }))
}

fn openings(cluster: &Cluster, i: usize) -> Vec<NewView> {
    let sent = cluster.nodes[i].sent.iter();
    sent.filter_map(|m| if let Message::NewView(n) = m { Some((**n).clone()) } else { None }).collect()
}

// V16, V17, V12: a head whose certificate is missing or is another one is not counted, and blames
// nobody (X2).
// Faults: F-R12, F-R13
#[test]
fn a_head_without_its_certificate_is_not_counted() {
    let mut cluster = Cluster::running(4);
    cluster.loses = Box::new(|_, _, _| true);
    let (other, _) = block(0, 0, 1, Digest::ZERO, 5, &[]);
    let first = cluster.replica(1).status().committed_id;
    for (replica, attached) in [(0, None), (3, Some(certificate(Phase::Prepare, &other.body, &[0, 2, 3])))] {
        let head = signed(head(1, replica, (0, 1), first));
        let change = ViewChange { head, certificate: attached, timeout: timeout(0) };
        cluster.give(usize::from(replica), 1, Message::ViewChange(Box::new(change)));
    }
    assert_eq!(cluster.view(1), 1, "the certificate of suspicion counts all the same");
    assert_eq!(openings(&cluster, 1).len(), 0);
    assert_eq!(cluster.accusations(1).len(), 0);
}

// V19, V20, V22: a NEWVIEW with a certificate other than its highest head's is ignored. The correct
// one is accepted, although the replica's own lock is higher.
// Faults: F-R13, F-L11
#[test]
fn a_new_view_needs_the_certificate_of_its_highest_head() {
    let mut cluster = Cluster::running(4);
    let status = cluster.replica(2).status();
    cluster.request(0, request(9, 1, b"locks replica 2"));
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Commit(_)));
    cluster.run_ms(2);
    assert_eq!(cluster.replica(2).status().high_rank.sequence, Sequence(2));
    cluster.loses = Box::new(|_, _, _| true);
    let base = cluster.nodes[2].commits[0].block.header.body.clone();
    let heads = [0, 1, 3].map(|i| signed(head(1, i, (0, 1), status.committed_id)));
    let body =
        NewViewBody { view: View(1), leader: ReplicaId(1), heads: BoundedVec::truncated(heads.to_vec()) };
    let mut opening = NewView { signed: signed(body), certificate: None };
    cluster.give(1, 2, Message::NewView(Box::new(opening.clone())));
    assert_eq!(cluster.view(2), 0);
    opening.certificate = Some(certificate(Phase::Prepare, &base, &[0, 1, 3]));
    cluster.give(1, 2, Message::NewView(Box::new(opening)));
    let status = cluster.replica(2).status();
    assert!(status.normal && status.view == View(1));
    assert_eq!(status.voted, Sequence(1), "the base, below the own lock");
    assert_eq!(status.high_rank.sequence, Sequence(2), "and the lock stays");
}

// X1, V21, Q4: two NEWVIEWs for one view convict their leader, and the second has no effect. A
// NEWVIEW with too few heads also convicts its leader.
// Faults: F-L11
#[test]
fn two_new_views_convict_their_leader() {
    let mut cluster = Cluster::running(4);
    cluster.loses = Box::new(|_, _, _| true);
    let genesis = cluster.committee.genesis_id();
    let first = cluster.nodes[2].commits[0].block.header.body.clone();
    let opening = |heads: &[ViewChangeHead], certificate: Option<Certificate>| {
        let heads = BoundedVec::truncated(heads.iter().copied().map(signed).collect());
        let body = NewViewBody { view: View(1), leader: ReplicaId(1), heads };
        Message::NewView(Box::new(NewView { signed: signed(body), certificate }))
    };
    let low = [0, 1, 3].map(|i| head(1, i, (0, 0), genesis));
    let high = [head(1, 0, (0, 1), first.id()), low[1], low[2]];
    cluster.give(1, 2, opening(&high, Some(certificate(Phase::Prepare, &first, &[0, 1, 3]))));
    assert_eq!(cluster.replica(2).status().voted, Sequence(1));
    cluster.give(1, 2, opening(&low, None));
    assert_eq!(cluster.replica(2).status().voted, Sequence(1));
    cluster.give(1, 2, opening(&low[..2], None));
    let quorum = cluster.committee.quorum().unwrap();
    let charges =
        cluster.accusations(2).into_iter().map(|e| e.charge(quorum, cluster.committee.epoch()).unwrap().rule);
    assert_eq!(charges.collect::<Vec<_>>(), vec![Rule::TwoNewViews, Rule::ForbiddenNewView]);
    assert_eq!(cluster.suspicions(2), vec![Suspicion::LeaderMisbehaved]);
}

// X5: if two blocks are committed at one position, the replica reports the double voters and stops
// voting.
// Faults: F-R22
#[test]
fn conflicting_committed_blocks_stop_the_replica() {
    let mut cluster = Cluster::running(4);
    let (other, _) = block(0, 0, 1, cluster.committee.genesis_id(), 5, &[]);
    cluster.give(3, 2, Message::Certificate(certificate(Phase::Commit, &other.body, &[0, 1, 3])));
    assert!(cluster.replica(2).status().observer);
    assert!(
        cluster.nodes[2].notes.iter().any(|n| matches!(n, Note::Observer { why } if why.starts_with("X5")))
    );
    let accused = cluster.accusations(2).len();
    assert!(accused >= 2, "{accused} double voters are named");
}

// Q7, N16, C8: a message that could change nothing is not verified.
#[test]
fn known_messages_are_not_verified_again() {
    let cluster = Cluster::running(4);
    let header = cluster.nodes[2].commits[0].block.header.clone();
    let replica = cluster.replica(2);
    let is_worth_verifying = |message: &Message| replica.is_worth_verifying(ReplicaId(3), message);
    assert!(!is_worth_verifying(&Message::Certificate(certificate(
        Phase::Prepare,
        &header.body,
        &[0, 1, 3]
    ))));
    assert!(!is_worth_verifying(&Message::Certificate(certificate(Phase::Commit, &header.body, &[0, 1, 3]))));
    assert!(!is_worth_verifying(&Message::Commit(crate::cluster::vote(Phase::Commit, &header.body, 3))));
    let (next, _) = block(0, 0, 2, header.body.id(), 5, &[]);
    assert!(is_worth_verifying(&Message::Commit(crate::cluster::vote(Phase::Commit, &next.body, 3))));
    assert!(is_worth_verifying(&Message::Certificate(certificate(Phase::Prepare, &next.body, &[0, 1, 3]))));
    assert!(
        !is_worth_verifying(&Message::Timeout(TimeoutCertificate { view: View(0), ..timeout(0) }))
            || cluster.view(2) == 0
    );
}

// V6, V13, T2, Q6: views whose NEWVIEWs are lost end one after another, each led by the next
// member.
// Faults: F-L12
#[test]
fn a_view_without_a_new_view_message_times_out() {
    let mut cluster = Cluster::running(4);
    cluster.loses =
        Box::new(|_, _, message| matches!(message, Message::NewView(n) if n.signed.body.view.0 < 3));
    cluster.kill(0);
    cluster.run_ms(4_000);
    assert!(
        cluster.suspicions(2).contains(&Suspicion::ViewStuck)
            || cluster.suspicions(2).contains(&Suspicion::LeaderSilent)
    );
    cluster.request(3, request(9, 1, b"x"));
    cluster.run_ms(2_000);
    for i in 1..4 {
        assert!(cluster.view(i) >= 3, "replica {i}");
        assert_eq!(cluster.ordered(i), vec![(9, 1)]);
    }
}

// V3: PREPAREs arrive but COMMITs do not, so the open slot causes suspicion after T.
#[test]
fn a_slot_that_stays_open_causes_suspicion() {
    let mut cluster = Cluster::running(4);
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Commit(_)));
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(480);
    assert_eq!(cluster.all_suspicions(), Vec::<Suspicion>::new());
    cluster.run_ms(60);
    assert!(cluster.all_suspicions().contains(&Suspicion::BlockStuck));
}

// E10: a slow executor makes the leader pause and clients wait; nobody is blamed.
#[test]
fn slow_execution_causes_no_suspicion() {
    let tunables =
        outvote_protocol::Tunables { execution_lag_max: 4, ..outvote_protocol::Tunables::default() };
    let mut cluster = Cluster::running_with(4, 1024, tunables);
    cluster.nodes.iter_mut().for_each(|node| node.executes = false);
    cluster.request_every_ms(100, 0, 1..=20);
    assert_eq!(cluster.committed(0), 6, "one executed, five waiting");
    assert_eq!(cluster.replica(0).status().pending, 15);
    assert_eq!(cluster.all_suspicions(), Vec::<Suspicion>::new());
}

// E10: large blocks that wait for execution pause the leader by their number of requests, long
// before there are many blocks.
// Faults: F-X08
#[test]
fn slow_execution_of_large_blocks_also_pauses_the_leader() {
    let mut cluster = Cluster::running(4);
    cluster.nodes.iter_mut().for_each(|node| node.executes = false);
    let mut sent = 0u64;
    for _ in 0..40 {
        for _ in 0..100 {
            cluster.request(0, first_of(sent));
            sent += 1;
        }
        cluster.run_ms(5);
    }
    let committed: u64 =
        cluster.nodes[1].commits.iter().map(|block| block.block.header.body.requests()).sum();
    assert!((1_024..2_000).contains(&committed), "{committed} wait for execution");
    assert_eq!(cluster.replica(0).status().pending as u64, 4_000 - committed, "the others wait");
    cluster.run_ms(3_000);
    assert_eq!(cluster.all_suspicions(), Vec::<Suspicion>::new());
}

// N12: a later certificate covers its ancestors; the block before is committed with it, its own
// certificate follows.
#[test]
fn a_later_commit_certificate_covers_its_ancestors() {
    let mut cluster = Cluster::running(4);
    cluster.loses = Box::new(|_, to, message| {
        to == 2 && matches!(message, Message::Commit(vote) if vote.body.sequence == Sequence(2))
    });
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(3);
    assert_eq!(cluster.committed(2), 1);
    cluster.request(0, request(9, 2, b"y"));
    cluster.run_ms(3);
    let commits: Vec<(u64, bool)> = cluster.nodes[2]
        .commits
        .iter()
        .map(|b| (b.block.header.body.sequence.0, b.certificate.is_some()))
        .collect();
    assert_eq!(commits, vec![(1, true), (2, false), (3, true)]);
    let header = cluster.nodes[2].commits[1].block.header.body.clone();
    cluster.give(3, 2, Message::Certificate(certificate(Phase::Commit, &header, &[0, 1, 3])));
    assert!(
        cluster.nodes[2]
            .others
            .iter()
            .any(|o| matches!(o, Output::Certified(c) if c.sequence == Sequence(2)))
    );
}

/// Three replicas are locked on a block that their disks have lost, and are down. The fourth runs,
/// has the block in its log and knows of no certificate. Nothing but suspicions arrives.
fn lost_by_all_but_one() -> Cluster {
    let mut cluster = Cluster::running(4);
    cluster.loses = Box::new(|_, to, message| match message {
        Message::Commit(_) => true,
        Message::Prepare(_) | Message::Certificate(_) => to == 3,
        _ => false,
    });
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(20);
    let locks = [0, 1, 2, 3].map(|i| cluster.replica(i).status().high_rank.sequence.0);
    assert_eq!(locks, [2, 2, 2, 1]);
    (0..3).for_each(|i| cluster.kill(i));
    let is_locked = |record: &Record| matches!(record, Record::Block(b) if b.header.body.sequence.0 == 2);
    for node in &mut cluster.nodes[..3] {
        node.disk.retain(|record| !is_locked(record));
    }
    assert!(cluster.nodes[3].disk.iter().any(is_locked));
    cluster.loses = Box::new(|_, _, message| !matches!(message, Message::Suspect(_) | Message::Timeout(_)));
    cluster
}

/// Views pass, and then all arrives again.
fn goes_on_in_a_later_view(cluster: &mut Cluster) {
    cluster.run_ms(3_000);
    assert!(cluster.view(3) >= 2, "the view after that of the block has ended");
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(10_000);
    (0..4).for_each(|i| assert!(cluster.ordered(i).contains(&(9, 1)), "replica {i}"));
}

// D23, B2: a replica that logged the block and then restarted still has it when the certificate
// arrives.
// Faults: F-S24
#[test]
fn a_logged_block_is_available_when_its_certificate_arrives() {
    let mut cluster = lost_by_all_but_one();
    cluster.kill(3);
    (0..4).for_each(|i| cluster.restart(i));
    goes_on_in_a_later_view(&mut cluster);
}

// C9, B2: a running replica dropped the block when its view ended, and reads it from the log for
// replicas that are locked on it.
// Faults: F-S24
#[test]
fn a_block_dropped_from_memory_is_served_from_the_log() {
    let mut cluster = lost_by_all_but_one();
    cluster.nodes[3].reads_log = true;
    (0..3).for_each(|i| cluster.restart(i));
    goes_on_in_a_later_view(&mut cluster);
}
