//! Tests rollback detection: peers remember what a replica signed, and show it after the replica
//! restarts from an old copy of its disk.

use crate::cluster::{Cluster, block, request, signed, vote};
use outvote_protocol::{Note, Record, Tunables};
use outvote_types::{
    BoundedVec, Certificate, Digest, Message, Phase, Rank, Reminder, ReplicaId, Sequence, Signature,
    SignedHeader, View, ViewChangeHead,
};

/// What a backup of a data folder holds.
struct Copy {
    disk: Vec<Record>,
    executed: (Sequence, Digest),
    executed_header: Option<SignedHeader>,
}

impl Copy {
    fn of(cluster: &Cluster, i: usize) -> Self {
        let node = &cluster.nodes[i];
        Self {
            disk: node.disk.clone(),
            executed: node.executed,
            executed_header: node.executed_header.clone(),
        }
    }

    /// Stops the replica, puts the copy in place of its disk, and starts it.
    fn put_back(&self, cluster: &mut Cluster, i: usize) {
        cluster.kill(i);
        let node = &mut cluster.nodes[i];
        node.disk.clone_from(&self.disk);
        node.executed = self.executed;
        node.executed_header.clone_from(&self.executed_header);
        node.sent.clear();
        cluster.restart(i);
    }
}

pub(crate) fn small_lease() -> Tunables {
    Tunables { lease_slots: 8, ..Tunables::default() }
}

pub(crate) fn ordered(cluster: &mut Cluster, nonces: std::ops::RangeInclusive<u64>) {
    for nonce in nonces {
        (0..4).filter(|i| cluster.nodes[*i].replica.is_some()).collect::<Vec<_>>().into_iter().for_each(
            |i| {
                cluster.request(i, request(9, nonce, b"x"));
            },
        );
        cluster.run_ms(5);
    }
}

/// Replica 3 is copied in view 0 and votes on in view 1, whose quorum needs it. The others are in
/// view 2 in the end, which was opened without it, and hold certificates of that view only.
fn forgotten_view() -> (Cluster, Copy) {
    let mut cluster = Cluster::started_with(4, 1024, small_lease());
    ordered(&mut cluster, 1..=3);
    let copy = Copy::of(&cluster, 3);
    cluster.kill(0);
    cluster.run_ms(1_000);
    ordered(&mut cluster, 4..=6);
    assert_eq!(
        (cluster.view(3), cluster.ordered(3).len()),
        (1, 6),
        "it votes in a view that the copy knows nothing of"
    );
    cluster.restart(0);
    cluster.run_ms(100);
    cluster.kill(3);
    cluster.kill(1);
    cluster.restart(1);
    cluster.run_ms(2_000);
    ordered(&mut cluster, 7..=9);
    assert_eq!((cluster.view(0), cluster.ordered(0).len()), (2, 9));
    (cluster, copy)
}

fn is_binding(message: &Message, me: ReplicaId) -> bool {
    match message {
        Message::Propose(_) | Message::NewView(_) => true,
        Message::Prepare(prepare) => prepare.vote.body.replica == me,
        Message::Commit(vote) => vote.body.replica == me,
        Message::ViewChange(change) => change.head.body.replica == me,
        _ => false,
    }
}

// D18, D22: the first messages on the connection show the replica what it forgot, so it never votes
// and keeps following.
// Faults: F-S14, F-R24
#[test]
fn an_old_copy_is_detected_before_it_votes() {
    let (mut cluster, copy) = forgotten_view();
    copy.put_back(&mut cluster, 3);
    ordered(&mut cluster, 10..=15);
    cluster.run_ms(3_000);
    assert!(cluster.replica(3).status().observer);
    let binding = cluster.nodes[3].sent.iter().filter(|message| is_binding(message, ReplicaId(3)));
    assert_eq!(binding.count(), 0);
    assert_eq!(cluster.ordered(0).len(), 15, "the others go on");
    assert_eq!(cluster.committed(3), cluster.committed(0), "it follows");
}

/// What would show replica 3 too early what it forgot is lost: reminders, and whatever holds
/// certificates with its own vote.
fn loses_what_shows_it_too_early(cluster: &mut Cluster) {
    cluster.loses = Box::new(|_, to, message| {
        to == 3
            && match message {
                Message::Reminder(_) | Message::NewView(_) | Message::ViewChange(_) => true,
                Message::Certificate(certificate)
                | Message::Data(outvote_types::Data::Range { certificate, .. }) => {
                    certificate.votes.iter().any(|(id, _)| *id == ReplicaId(3))
                }
                _ => false,
            }
    });
}

// D18: the old copy reaches the others' view and lock before it is shown what it forgot. Its voting
// state allows those statements by then, but that must not hide the loss.
// Faults: F-S14, F-R24
#[test]
fn an_old_copy_that_has_caught_up_is_still_detected() {
    let (mut cluster, copy) = forgotten_view();
    let forgotten = certificate_of(&cluster, 1, Phase::Prepare);
    loses_what_shows_it_too_early(&mut cluster);
    copy.put_back(&mut cluster, 3);
    cluster.run_ms(20);
    cluster.request(2, request(9, 10, b"x"));
    cluster.run_ms(50);
    let status = cluster.replica(3).status();
    assert!(!status.observer, "nobody has shown it anything");
    assert_eq!(status.view, View(2));
    assert!(status.high_rank > forgotten.rank(), "{status:?}");
    let message = Message::Certificate(forgotten);
    assert!(cluster.replica(3).is_worth_verifying(ReplicaId(1), &message), "Q7 is no reason to look away");
    cluster.give(1, 3, message);
    assert!(cluster.replica(3).status().observer);
}

/// A certificate of this view with replica 3's vote in it, as one of the others made or took it.
fn certificate_of(cluster: &Cluster, view: u64, phase: Phase) -> Certificate {
    let commits = cluster.nodes[2].commits.iter();
    let header = commits.rev().map(|block| &block.block.header.body).find(|h| h.view == View(view)).unwrap();
    let votes = [1, 2, 3].map(|id| (ReplicaId(id), Signature::default()));
    Certificate {
        phase,
        view: header.view,
        sequence: header.sequence,
        id: header.id(),
        votes: BoundedVec::truncated(votes.to_vec()),
    }
}

// D18: covers each kind of binding statement, alone and inside other messages.
// Faults: F-S14
#[test]
fn every_statement_beyond_the_persisted_voting_state_is_detected() {
    let mut cluster = Cluster::started_with(4, 1024, small_lease());
    ordered(&mut cluster, 1..=3);
    let copy = Copy::of(&cluster, 3);
    let parent = cluster.replica(3).status().committed_id;
    let (later, _) = block(0, 0, 100, parent, 0, &[]);
    let (own, batches) = block(3, 3, 100, parent, 0, &[]);
    let mine = vote(Phase::Prepare, &later.body, 3);
    let head = signed(ViewChangeHead {
        view: View(9),
        rank: Rank::default(),
        id: cluster.committee.genesis_id(),
        replica: ReplicaId(3),
    });
    let votes = [0, 2, 3].map(|id| (ReplicaId(id), Signature::default()));
    let certificate = Certificate {
        phase: Phase::Commit,
        view: View(0),
        sequence: Sequence(100),
        id: later.body.id(),
        votes: BoundedVec::truncated(votes.to_vec()),
    };
    let blocks = BoundedVec::truncated(vec![outvote_types::Block {
        header: own.clone(),
        batches: BoundedVec::default(),
    }]);
    let shown = [
        crate::cluster::propose(&own, &batches),
        crate::cluster::prepare(&later, 3),
        crate::cluster::prepare(&own, 1),
        Message::Commit(vote(Phase::Commit, &later.body, 3)),
        Message::Certificate(certificate.clone()),
        Message::Data(outvote_types::Data::Range { blocks, certificate }),
        Message::Reminder(Box::new(Reminder { prepare: Some(mine), ..Reminder::default() })),
        Message::Reminder(Box::new(Reminder { head: Some(head), ..Reminder::default() })),
    ];
    for message in shown {
        copy.put_back(&mut cluster, 3);
        cluster.loses = Box::new(|_, to, _| to == 3);
        assert!(!cluster.replica(3).status().observer, "it is sound so far");
        assert!(cluster.replica(3).is_worth_verifying(ReplicaId(1), &message), "{message:?}");
        cluster.give(1, 3, message.clone());
        assert!(cluster.replica(3).status().observer, "{message:?}");
        cluster.loses = Box::new(|_, _, _| false);
    }
}

// D18, V15: the disk lacks the lock of a head, although the voting state covers the head's view.
// Faults: F-S14, F-R24
#[test]
fn a_claimed_lock_that_is_missing_from_the_disk_is_detected() {
    let mut cluster = Cluster::started(4);
    ordered(&mut cluster, 1..=3);
    cluster.kill(3);
    cluster.restart(3);
    let rank = Rank { view: View(0), sequence: cluster.replica(3).status().high_rank.sequence.next() };
    let claim = |rank, view| {
        let head = ViewChangeHead { view: View(view), rank, id: Digest::of(b"x"), replica: ReplicaId(3) };
        Message::Reminder(Box::new(Reminder { head: Some(signed(head)), ..Reminder::default() }))
    };
    cluster.give(1, 3, claim(cluster.replica(3).status().high_rank, 0));
    assert!(!cluster.replica(3).status().observer);
    cluster.give(1, 3, claim(rank, 0));
    assert!(cluster.replica(3).status().observer);
}

// D18, D22, X3: anyone may at any time show a replica anything that it has really signed, before or
// after a restart.
#[test]
fn an_honest_replica_is_never_silenced_by_its_own_statements() {
    let mut cluster = Cluster::started_with(4, 4, small_lease());
    let mut nonce = 0;
    for life in 0..12u64 {
        nonce += 3;
        ordered(&mut cluster, nonce - 2..=nonce);
        // Power fails anywhere, also between a draft and its flush, and the view changes now and
        // then.
        cluster.nodes[3].holds_disk = life % 3 == 1;
        nonce += 1;
        ordered(&mut cluster, nonce..=nonce);
        show_everything(&mut cluster);
        if life % 4 == 2 {
            let leader = usize::try_from(cluster.view(1) % 4).unwrap();
            if leader != 3 {
                cluster.kill(leader);
                cluster.run_ms(1_500);
                cluster.restart(leader);
            }
        }
        cluster.kill(3);
        cluster.nodes[3].holds_disk = false;
        cluster.run_ms(life * 90);
        cluster.restart(3);
        show_everything(&mut cluster);
        cluster.run_ms(300);
        show_everything(&mut cluster);
    }
    assert!(cluster.view(3) > 0, "views were changed");
    assert!(
        cluster.nodes[3].notes.iter().any(|note| matches!(note, Note::VotesAgain { .. })),
        "and it voted again"
    );
    assert!((0..4).all(|i| !cluster.replica(i).status().observer));
}

/// Replica 1 shows replica 3 every message that it ever sent.
fn show_everything(cluster: &mut Cluster) {
    for message in cluster.nodes[3].sent.clone() {
        let is_bare = matches!(message, Message::Prepare(_) | Message::Commit(_) | Message::ViewChange(_));
        if is_bare || matches!(message, Message::Propose(_) | Message::NewView(_)) {
            cluster.give(1, 3, message.clone());
            assert!(!cluster.replica(3).status().observer, "{message:?}");
        }
    }
}

// D22: the reminders on the new connections are lost, and the replica signs more. Its latest
// statements then replace the forgotten ones, and its STATUS is consistent with them.
// Faults: F-S14, F-N02
#[test]
fn an_old_copy_that_missed_the_first_reminder_is_shown_it_again() {
    let (mut cluster, copy) = forgotten_view();
    loses_what_shows_it_too_early(&mut cluster);
    copy.put_back(&mut cluster, 3);
    cluster.run_ms(20);
    cluster.request_every_ms(5, 2, 10..=30);
    assert!(!cluster.replica(3).status().observer, "nobody has shown it anything");
    assert_eq!(cluster.replica(3).status().view, View(2));
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(1_500);
    assert!(cluster.replica(3).status().observer);
}

// D22: the certificates and the NEWVIEW on a peer's disk survive the loss of its memory.
// Faults: F-S14
#[test]
fn restarted_peers_restore_reminders_from_their_logs() {
    let mut cluster = Cluster::started_with(4, 1024, small_lease());
    ordered(&mut cluster, 1..=3);
    let copy = Copy::of(&cluster, 3);
    // The others' certificates need replica 3 from here on.
    cluster.kill(2);
    ordered(&mut cluster, 4..=15);
    cluster.kill(3);
    for i in [0, 1] {
        cluster.kill(i);
    }
    for i in [0, 1, 2] {
        cluster.restart(i);
    }
    copy.put_back(&mut cluster, 3);
    cluster.run_ms(20);
    assert!(cluster.replica(3).status().observer);
}

// D17, D18: the log records the rollback permanently, even after truncation, so no peer has to
// prove it again.
// Faults: F-S14
#[test]
fn a_detected_rollback_is_remembered_after_a_restart() {
    let mut cluster = Cluster::started_with(4, 4, small_lease());
    ordered(&mut cluster, 1..=3);
    let parent = cluster.replica(3).status().committed_id;
    let (later, _) = block(0, 0, 100, parent, 0, &[]);
    cluster.give(1, 3, Message::Commit(vote(Phase::Commit, &later.body, 3)));
    assert!(cluster.replica(3).status().observer);
    ordered(&mut cluster, 4..=12);
    let retired = |disk: &[Record]| disk.iter().filter(|record| matches!(record, Record::Retired)).count();
    assert!(retired(&cluster.nodes[3].disk) > 1, "written again with a stable checkpoint");
    cluster.kill(3);
    cluster.loses = Box::new(|_, _, _| true);
    cluster.restart(3);
    assert!(cluster.replica(3).status().observer);
}
