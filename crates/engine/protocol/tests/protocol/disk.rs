//! Tests which state must be durable before which message is sent, and the rule for restarts.

use crate::cluster::{Cluster, block, request, vote};
use crate::rollback::small_lease;
use outvote_protocol::{Note, Record, Voting};
use outvote_types::{Message, Phase, encode};

fn commits_sent(cluster: &Cluster, i: usize) -> usize {
    let sent = cluster.nodes[i].sent.iter();
    sent.filter(|m| matches!(m, Message::Commit(v) if usize::from(v.body.replica.0) == i)).count()
}

// D1: COMMIT waits for its certificate and block; PREPARE does not (D3).
// Faults: F-P15
#[test]
fn a_commit_waits_for_the_disk_and_a_prepare_does_not() {
    let mut cluster = Cluster::running(4);
    let prepares = cluster.prepares(2).len();
    let commits = commits_sent(&cluster, 2);
    cluster.nodes[2].holds_disk = true;
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(20);
    assert_eq!(cluster.prepares(2).len(), prepares + 1);
    assert_eq!(commits_sent(&cluster, 2), commits);
    cluster.nodes[2].holds_disk = false;
    cluster.sync(2);
    assert_eq!(commits_sent(&cluster, 2), commits + 1);
}

// D2, D3, D6: before the first lease is durable nothing is prepared; STATUS does not wait.
// Faults: F-P15
#[test]
fn nothing_is_prepared_before_the_lease_is_durable() {
    let mut cluster = Cluster::new(4);
    cluster.nodes[3].holds_disk = true;
    cluster.start_all();
    cluster.run_ms(50);
    assert_eq!(cluster.prepares(3), vec![]);
    assert!(cluster.nodes[3].sent.iter().any(|message| matches!(message, Message::Status(_))));
    assert_eq!(cluster.committed(0), 1, "the others go on");
    cluster.nodes[3].holds_disk = false;
    cluster.sync(3);
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(50);
    assert!(!cluster.prepares(3).is_empty());
}

// D4, D7, D8, D9: a restarted follower prepares nothing at or below its lease, and votes again
// above it.
// Faults: F-R24
#[test]
fn a_restarted_follower_abstains_until_its_lease_ends() {
    let mut cluster = Cluster::started_with(4, 1024, small_lease());
    cluster.request_every_ms(5, 0, 1..=10);
    let promises = cluster.nodes[3].disk.iter().filter_map(|record| match record {
        Record::Promise(promise) => Some(*promise),
        _ => None,
    });
    let lease = { promises }.next_back().unwrap().lease.0;
    let before = cluster.prepares(3);
    cluster.kill(3);
    cluster.run_ms(5);
    cluster.restart(3);
    assert!(cluster.replica(3).status().sitting_out);
    let mut commits = 0;
    for nonce in 11..=40 {
        cluster.request(0, request(9, nonce, b"x"));
        cluster.run_ms(5);
        if cluster.replica(3).status().sitting_out {
            commits = commits_sent(&cluster, 3);
        }
    }
    let after: Vec<_> = cluster.prepares(3).split_off(before.len());
    assert!(!after.is_empty(), "it votes again");
    assert!(
        after.iter().all(|(view, sequence, _)| *view == 0 && *sequence > lease),
        "{after:?} above {lease}"
    );
    assert!(commits > 0, "it commits while it sits out");
    assert!(cluster.nodes[3].notes.iter().any(|note| matches!(note, Note::VotesAgain { .. })));
    assert_eq!(cluster.view(3), 0);
    assert_eq!(cluster.ordered(3).len(), 40);
}

// D7, D10, V21: a replica that restarts in a view accepts no NEWVIEW for it. Scenario 43, first
// half: this includes a second NEWVIEW whose base lies above the lease.
// Faults: F-R24
#[test]
fn no_new_view_is_accepted_after_a_restart_in_that_view() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(50);
    cluster.kill(0);
    cluster.run_ms(300);
    assert_eq!(cluster.view(2), 1);
    let opening = cluster.nodes[1].sent.iter().find(|m| matches!(m, Message::NewView(_))).unwrap().clone();
    cluster.kill(2);
    cluster.loses = Box::new(|_, _, _| true);
    cluster.start(2, false);
    assert!(cluster.replica(2).status().sitting_out);
    let before = cluster.prepares(2).len();
    cluster.give(1, 2, opening.clone());
    let Message::NewView(mut second) = opening else { unreachable!() };
    let (base, _) = block(0, 0, 5_000, outvote_types::Digest::ZERO, 5, &[]);
    let votes = [0, 1, 3].map(|id| (outvote_types::ReplicaId(id), outvote_types::Signature::default()));
    second.certificate = Some(outvote_types::Certificate {
        phase: Phase::Prepare,
        view: base.body.view,
        sequence: base.body.sequence,
        id: base.body.id(),
        votes: outvote_types::BoundedVec::truncated(votes.to_vec()),
    });
    let mut heads = second.signed.body.heads.to_vec();
    heads[0].body.rank = base.body.rank();
    heads[0].body.id = base.body.id();
    second.signed.body.heads = outvote_types::BoundedVec::truncated(heads);
    cluster.give(1, 2, Message::NewView(second));
    let status = cluster.replica(2).status();
    assert!(!status.normal && status.sitting_out, "{status:?}");
    let (header, batches) = block(1, 1, 3, status.committed_id, crate::cluster::EPOCH_US + cluster.now, &[]);
    cluster.give(1, 2, crate::cluster::propose(&header, &batches));
    assert_eq!(cluster.prepares(2).len(), before);
}

// D18: a peer shows a later vote by this key than its persisted voting state allows, so the disk is
// an old copy.
// Faults: F-S14, F-R24
#[test]
fn an_old_copy_of_the_disk_is_detected() {
    let mut cluster = Cluster::running_with(4, 1024, small_lease());
    let parent = cluster.replica(3).status().committed_id;
    let (header, _) = block(0, 0, 100, parent, 0, &[]);
    // SUSPECT may outrun the disk and proves nothing.
    let suspect =
        outvote_types::Suspect { view: outvote_types::View(9), replica: outvote_types::ReplicaId(3) };
    cluster.give(1, 3, Message::Suspect(crate::cluster::signed(suspect)));
    assert!(!cluster.replica(3).status().observer);
    cluster.give(1, 3, Message::Commit(vote(Phase::Commit, &header.body, 3)));
    assert!(cluster.replica(3).status().observer);
    let votes = cluster.prepares(3).len();
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(50);
    assert_eq!(cluster.prepares(3).len(), votes, "it never votes again");
    assert_eq!(cluster.ordered(3), vec![(9, 1)], "it follows");
}

// D18: an old copy of a disk is detected after a start, while its replica is still abstaining.
#[test]
fn a_replica_that_retires_while_abstaining_does_not_report_that_it_votes_again() {
    let mut cluster = Cluster::running_with(4, 1024, small_lease());
    cluster.kill(3);
    cluster.restart(3);
    assert!(cluster.replica(3).status().sitting_out);
    let (header, _) = block(0, 0, 100, cluster.replica(3).status().committed_id, 0, &[]);
    cluster.give(1, 3, Message::Commit(vote(Phase::Commit, &header.body, 3)));
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(50);
    assert_eq!(cluster.ordered(3), vec![(9, 1)], "it follows");
    let notes = &cluster.nodes[3].notes;
    assert!(notes.iter().any(|note| matches!(note, Note::Observer { .. })));
    assert!(!notes.iter().any(|note| matches!(note, Note::VotesAgain { .. })), "{notes:?}");
}

// Faults: F-S14, F-S07
// D24: losing the one record that retires a key does not let the key vote again.
#[test]
fn a_corrupt_record_does_not_restore_the_vote_of_a_retired_key() {
    let mut cluster = Cluster::running_with(4, 1024, small_lease());
    let parent = cluster.replica(3).status().committed_id;
    let (header, _) = block(0, 0, 100, parent, 0, &[]);
    cluster.give(1, 3, Message::Commit(vote(Phase::Commit, &header.body, 3)));
    cluster.run_ms(20);
    assert!(cluster.replica(3).status().observer);
    cluster.kill(3);
    let before = cluster.nodes[3].disk.len();
    cluster.nodes[3].disk.retain(|record| !matches!(record, Record::Retired));
    assert_eq!(cluster.nodes[3].disk.len(), before - 1);
    cluster.restart(3);
    assert!(
        cluster.replica(3).status().observer,
        "it has signed what it knows nothing of, and says so no more"
    );
}

// D16, D17: a replica without voting state follows and serves, but signs no binding statement.
// Faults: F-S12
#[test]
fn a_replica_with_a_lost_disk_only_follows() {
    let mut cluster = Cluster::started(4);
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(50);
    cluster.kill(3);
    cluster.nodes[3].disk.clear();
    cluster.nodes[3].sent.clear();
    cluster.nodes[3].others.clear();
    cluster.nodes[3].executed = (outvote_types::Sequence(0), cluster.committee.genesis_id());
    cluster.nodes[3].executed_header = None;
    cluster.start_as(3, false, Voting::Observer { why: "the disk was lost" });
    cluster.connect();
    cluster.request(0, request(9, 2, b"y"));
    cluster.run_ms(1500);
    assert_eq!(cluster.committed(3), cluster.committed(0));
    let binding =
        cluster.nodes[3].sent.iter().filter(|m| !matches!(m, Message::Status(_) | Message::Fetch(_)));
    assert_eq!(binding.count(), 0);
    assert!(!cluster.replica(3).may_reply());
}

// D15, D21: every voting state on disk names a lock whose certificate and block were written no
// later. A lock on a block that no replica holds would halt the log.
#[test]
fn voting_state_is_never_persisted_before_its_block() {
    let mut cluster = Cluster::started(4);
    cluster.request_every_us(700, 0, 1..=20);
    cluster.kill(0);
    cluster.run_ms(300);
    for node in &cluster.nodes {
        let mut held = std::collections::BTreeSet::from([cluster.committee.genesis_id()]);
        let mut last = 0;
        let mut view = 0;
        for record in &node.disk {
            match record {
                Record::Block(block) => {
                    assert!(held.contains(&block.header.body.parent) || block.header.body.sequence.0 > 1);
                    held.insert(block.header.body.id());
                }
                Record::Promise(promise) => {
                    assert!(held.contains(&promise.high_id));
                    assert!(promise.counter > last && promise.view.0 >= view);
                    last = promise.counter;
                    view = promise.view.0;
                }
                _ => {}
            }
        }
    }
}

// E11: a restart reads a block's position from its header alone, and reads no position from other
// records.
#[test]
fn the_position_of_a_block_is_read_only_from_its_own_record() {
    let mut cluster = Cluster::started(4);
    cluster.request_every_ms(20, 0, 1..=5);
    let mut places = 0;
    for record in &cluster.nodes[1].disk {
        let expected = match record {
            Record::Block(block) => Some(block.header.body.sequence),
            _ => None,
        };
        places += u32::from(expected.is_some());
        let mut bytes = encode(record);
        assert_eq!(Record::block_sequence(&bytes), expected);
        // The batches are not looked at; a header that is cut short has no place.
        bytes.truncate(40);
        assert_eq!(Record::block_sequence(&bytes), None);
    }
    assert!(places >= 5 && places < cluster.nodes[1].disk.len() as u32);
    assert_eq!(Record::block_sequence(&[]), None);
}

// D11: the last record of the log is decisive, and nothing is sent before it is read. That includes
// messages for the first view, which this replica led, and messages under its earlier voting
// states.
#[test]
fn nothing_is_sent_before_the_whole_log_is_read() {
    let mut cluster = Cluster::started(4);
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(50);
    (0..4).for_each(|i| cluster.link(i, 0, false));
    for i in 1..4 {
        for from in (1..4).filter(|from| usize::from(*from) != i) {
            let body = outvote_types::Suspect {
                view: outvote_types::View(0),
                replica: outvote_types::ReplicaId(from),
            };
            cluster.give(usize::from(from), i, Message::Suspect(crate::cluster::signed(body)));
        }
    }
    // Each has a reason of its own a tenth of a window after the link went (V9).
    cluster.run_ms(100);
    assert_eq!(cluster.view(0), 1, "the change of view is in its log as well");
    cluster.kill(0);
    cluster.nodes[0].sent.clear();
    cluster.loses = Box::new(|_, _, _| true);
    cluster.start(0, false);
    cluster.run_ms(400);
    assert!(!cluster.nodes[0].sent.is_empty());
    for message in &cluster.nodes[0].sent {
        match message {
            Message::Suspect(suspect) => assert_eq!(suspect.body.view.0, 1, "{message:?}"),
            Message::Status(status) => assert_eq!(status.body.view.0, 1, "{message:?}"),
            Message::Propose(_) | Message::Prepare(_) | Message::NewView(_) | Message::Heartbeat(_) => {
                panic!("{message:?}")
            }
            _ => {}
        }
    }
}

// D19: a voting state names its epoch, and neither binds nor allows anything in another epoch.
// Scenario 49.
#[test]
fn voting_state_from_another_epoch_is_ignored() {
    let mut cluster = Cluster::started(4);
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(50);
    cluster.kill(3);
    for record in &mut cluster.nodes[3].disk {
        if let Record::Promise(promise) = record {
            assert_eq!(promise.epoch, cluster.committee.epoch());
            promise.epoch = outvote_types::Epoch(7);
        }
    }
    cluster.nodes[3].sent.clear();
    cluster.restart(3);
    cluster.request(0, request(9, 2, b"y"));
    cluster.run_ms(100);
    assert!(cluster.replica(3).status().observer);
    assert_eq!(cluster.prepares(3), vec![], "it votes under no foreign promise");
    assert_eq!(cluster.ordered(3), vec![(9, 1), (9, 2)], "and follows");
}
