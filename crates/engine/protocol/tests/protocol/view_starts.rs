//! Tests which SUSPECT, VIEWCHANGE and NEWVIEW messages a replica sends, stores and acts on.

use crate::certificates::{certificate, head, opening_on, timeout};
use crate::clocks::suspect_in;
use crate::cluster::{Cluster, request, signed, vote};
use outvote_protocol::{Justification, Record, Suspicion};
use outvote_types::{
    BoundedVec, Digest, Message, Mode, Phase, ReplicaId, Signature, TimeoutCertificate, View, ViewChange,
};
use std::cell::RefCell;
use std::rc::Rc;

fn byzantine() -> Cluster {
    Cluster::isolated(4, Mode::Byzantine, 50)
}

/// Returns a valid NEWVIEW for view 1, whose base is the first block.
fn new_view(cluster: &Cluster) -> Message {
    let first = cluster.first_header().body;
    opening_on(1, first.id(), Some(certificate(Phase::Prepare, &first, &[0, 1, 3])))
}

/// Gives replica `to` the other replicas' VIEWCHANGE messages for view 1.
fn give_view_changes(cluster: &mut Cluster, to: u16) {
    let first = cluster.first_header().body;
    for from in (0..4).filter(|from| *from != to) {
        let certificate = Some(certificate(Phase::Prepare, &first, &[0, 1, 3]));
        let change =
            ViewChange { head: signed(head(1, from, (0, 1), first.id())), certificate, timeout: timeout(0) };
        cluster.give(usize::from(from), usize::from(to), Message::ViewChange(Box::new(change)));
    }
}

fn view_changes_sent(cluster: &Cluster) -> usize {
    cluster.count_sent(2, |message| matches!(message, Message::ViewChange(_)))
}

// V19
#[test]
fn a_new_view_is_ignored_unless_both_the_rank_and_the_id_of_its_base_are_proven() {
    let mut cluster = byzantine();
    let first = cluster.first_header().body;
    let genesis = cluster.committee.genesis_id();
    let other = Digest::of(b"another block");
    let proof = certificate(Phase::Prepare, &first, &[0, 1, 3]);
    for (sequence, id, attached) in
        [(1, other, Some(proof.clone())), (2, first.id(), Some(proof)), (0, other, None), (1, genesis, None)]
    {
        cluster.give(1, 2, opening_on(sequence, id, attached));
        assert_eq!(cluster.view(2), 0, "block {id:?} at {sequence}");
    }
    cluster.give(1, 2, new_view(&cluster));
    assert_eq!(cluster.view(2), 1);
}

// V21, X5
#[test]
fn a_new_view_takes_effect_and_is_logged_once_unless_the_replica_restarted_in_that_view() {
    for (has_entered, has_restarted) in [(false, false), (true, false), (true, true)] {
        let mut cluster = byzantine();
        if has_entered {
            cluster.give(3, 2, Message::Timeout(timeout(0)));
        }
        if has_restarted {
            cluster.kill(2);
            cluster.restart(2);
        }
        cluster.give(1, 2, new_view(&cluster));
        let is_new_view =
            |record: &&Record| matches!(record, Record::Justification(Justification::NewView(_)));
        let logged = cluster.nodes[2].disk.iter().filter(is_new_view).count();
        assert_eq!(
            (cluster.replica(2).status().normal, logged),
            (!has_restarted, usize::from(!has_restarted))
        );
    }
}

// V18, D2
#[test]
fn a_new_leader_waits_for_its_own_view_change_message() {
    let mut cluster = byzantine();
    cluster.nodes[1].holds_disk = true;
    give_view_changes(&mut cluster, 1);
    cluster.sync(1);
    let heads = cluster.nodes[1].sent.iter().filter_map(|message| match message {
        Message::NewView(new_view) => Some(new_view.signed.body.heads.len()),
        _ => None,
    });
    assert_eq!(heads.collect::<Vec<_>>(), [4]);
}

// V17
#[test]
fn a_new_leader_does_not_count_a_lock_that_conflicts_with_a_committed_block() {
    let mut cluster = byzantine();
    let first = cluster.first_header().body;
    let conflicting = cluster.block_at((1, 1), cluster.committee.genesis_id(), &[]).0.body;
    for (from, lock, new_views) in [(1, &first, 0), (3, &conflicting, 0), (0, &first, 1)] {
        let change = ViewChange {
            head: signed(head(2, from, (lock.view.0, 1), lock.id())),
            certificate: Some(certificate(Phase::Prepare, lock, &[0, 1, 3])),
            timeout: timeout(1),
        };
        cluster.give(usize::from(from), 2, Message::ViewChange(Box::new(change)));
        assert_eq!(cluster.count_sent(2, |message| matches!(message, Message::NewView(_))), new_views);
    }
}

// V18, D7
#[test]
fn a_leader_that_restarted_in_its_view_sends_no_new_view() {
    let mut cluster = byzantine();
    cluster.give(3, 1, Message::Timeout(timeout(0)));
    cluster.kill(1);
    cluster.restart(1);
    give_view_changes(&mut cluster, 1);
    cluster.run_ms(1_000);
    assert_eq!(cluster.replica(1).sizes().view_changes, 4);
    assert_eq!(cluster.count_sent(1, |message| matches!(message, Message::NewView(_))), 0);
}

// B2
#[test]
fn view_change_messages_are_stored_only_by_the_leader_of_a_view_that_has_not_ended() {
    for (to, ended_view) in [(2, 0), (1, 1)] {
        let mut cluster = byzantine();
        cluster.give(3, usize::from(to), Message::Timeout(timeout(ended_view)));
        give_view_changes(&mut cluster, to);
        assert_eq!(cluster.replica(usize::from(to)).sizes().view_changes, 0, "replica {to}");
    }
}

// V11, B2
#[test]
fn suspicions_count_for_later_views_but_not_for_earlier_views_or_from_strangers() {
    let mut cluster = byzantine();
    for from in [0, 1, 3] {
        cluster.give(usize::from(from), 2, suspect_in(2, from));
    }
    assert_eq!(cluster.view(2), 3);
    let before = cluster.replica(2).sizes().suspects;
    cluster.give(3, 2, suspect_in(1, 3));
    cluster.give(3, 2, suspect_in(3, 9));
    assert_eq!(cluster.replica(2).sizes().suspects, before);
}

// V4, X4
#[test]
fn a_new_leader_that_is_a_proven_liar_is_suspected_at_once() {
    let mut cluster = byzantine();
    assert_eq!(cluster.replica(2).sizes().evidence, 0);
    for client in [1, 2] {
        let (header, _) = cluster.block_at((0, 2), Digest::ZERO, &[request(client, 1, b"x")]);
        cluster.give(1, 2, Message::Commit(vote(Phase::Commit, &header.body, 1)));
    }
    assert_eq!((cluster.replica(2).sizes().evidence, cluster.suspicions(2)), (1, vec![]));
    cluster.give(3, 2, Message::Timeout(timeout(0)));
    assert_eq!(cluster.suspicions(2), [Suspicion::LeaderMisbehaved]);
}

// D26, V14
#[test]
fn a_replica_that_lost_its_timeout_certificate_sends_its_lock_when_the_certificate_arrives() {
    let mut cluster = byzantine();
    cluster.give(3, 2, Message::Timeout(timeout(0)));
    cluster.kill(2);
    cluster.nodes[2].disk.retain(|record| !matches!(record, Record::Justification(_)));
    cluster.nodes[2].sent.clear();
    cluster.restart(2);
    assert_eq!(view_changes_sent(&cluster), 0);
    cluster.give(3, 2, Message::Timeout(timeout(0)));
    assert_eq!(view_changes_sent(&cluster), 1);
}

// V14
#[test]
fn a_view_change_message_goes_only_to_the_leader_in_clusters_of_more_than_32() {
    for (n, expected) in [(32, 31), (33, 1)] {
        let mut cluster = Cluster::new(n);
        cluster.start(2, true);
        let recipients = Rc::new(RefCell::new(Vec::new()));
        let recorded = Rc::clone(&recipients);
        cluster.loses = Box::new(move |_, to, message| {
            recorded.borrow_mut().extend(matches!(message, Message::ViewChange(_)).then_some(to));
            true
        });
        let votes = (0..u16::from(n)).map(|id| (ReplicaId(id), Signature::default())).collect();
        let timeout = TimeoutCertificate { view: View(0), votes: BoundedVec::truncated(votes) };
        cluster.give(3, 2, Message::Timeout(timeout));
        assert_eq!((recipients.borrow().len(), recipients.borrow().contains(&1)), (expected, true), "{n}");
    }
}

// N3
#[test]
fn only_the_first_header_of_a_view_names_its_new_view() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(50);
    cluster.kill(0);
    cluster.run_ms(600);
    cluster.request(1, request(9, 1, b"x"));
    cluster.run_ms(50);
    let headers = cluster.nodes[2].commits.iter().map(|block| block.header());
    let named = headers.map(|header| (header.view.0, header.new_view_digest.is_some()));
    assert_eq!(named.collect::<Vec<_>>(), [(0, false), (1, true), (1, false)]);
}
