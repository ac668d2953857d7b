//! Tests Byzantine replicas, and how honest ones detect and replace them.

use crate::catch_up::ranges_asked;
use crate::cluster::{Cluster, EPOCH_US, block, prepare, propose, request, vote};
use outvote_protocol::{Record, Suspicion, Tunables};
use outvote_types::{
    Batch, BatchRef, BoundedVec, Data, Digest, Fetch, Hashed, Message, Phase, ReplicaId, Rule, Sequence,
    SignedHeader, View,
};

fn rules_broken(cluster: &Cluster, i: usize) -> Vec<(u16, Rule)> {
    let quorum = cluster.committee.quorum().unwrap();
    let epoch = cluster.committee.epoch();
    let charges = cluster.accusations(i).into_iter().map(|e| e.charge(quorum, epoch).unwrap());
    charges.map(|charge| (charge.accused.0, charge.rule)).collect()
}

// N4, X1, X4, V4: an echo shows the other header; the evidence reaches all, and the change of view
// begins at once.
// Faults: F-L01
#[test]
fn an_equivocating_leader_is_accused_and_replaced_immediately() {
    let mut cluster = Cluster::running(4);
    let parent = cluster.replica(1).status().committed_id;
    let now = EPOCH_US + cluster.now;
    let (one, batches_one) = block(0, 0, 2, parent, now, &[request(1, 1, b"pay Ann")]);
    let (two, batches_two) = block(0, 0, 2, parent, now, &[request(1, 1, b"pay Bob")]);
    cluster.kill(0);
    cluster.give(0, 1, propose(&one, &batches_one));
    cluster.give(0, 2, propose(&two, &batches_two));
    cluster.give(0, 3, propose(&one, &batches_one));
    cluster.run_ms(10);
    for i in 1..4 {
        assert_eq!(rules_broken(&cluster, i), vec![(0, Rule::TwoProposals)], "replica {i}");
        assert!(cluster.suspicions(i).starts_with(&[Suspicion::LeaderMisbehaved]), "replica {i}");
        assert_eq!(cluster.view(i), 1, "replica {i}");
        assert!(cluster.replica(i).status().normal);
    }
    // N10: nobody honest prepared both.
    for i in 1..4 {
        let slots =
            cluster.prepares(i).into_iter().filter(|(view, sequence, _)| (*view, *sequence) == (0, 2));
        assert_eq!(slots.count(), 1, "replica {i}");
    }
}

// X1, N16: two votes of one signer for one slot; only the first counts.
// Faults: F-R03, F-R10
#[test]
fn evidence_survives_restarts_and_log_truncation() {
    // X4, C3: written when it is found, and again with each stable checkpoint.
    let mut cluster = Cluster::running_with(4, 4, Tunables::default());
    let parent = cluster.replica(1).status().committed_id;
    let (one, _) = block(0, 0, 2, parent, EPOCH_US, &[]);
    let mut other = vote(Phase::Commit, &one.body, 3);
    other.body.id = Digest::of(b"another block");
    let votes = [vote(Phase::Commit, &one.body, 3), other].map(Message::Commit);
    votes.clone().into_iter().for_each(|vote| cluster.give(3, 1, vote));
    assert_eq!(rules_broken(&cluster, 1), vec![(3, Rule::TwoCommits)]);
    let written = |cluster: &Cluster| {
        cluster.nodes[1].disk.iter().filter(|record| matches!(record, Record::Evidence(_))).count()
    };
    cluster.run_ms(20);
    assert_eq!(written(&cluster), 1);
    cluster.request_every_ms(20, 0, 1..=12);
    assert!(written(&cluster) > 1, "written again");
    cluster.kill(1);
    cluster.restart(1);
    let told = cluster.accusations(1).len();
    votes.into_iter().for_each(|vote| cluster.give(3, 1, vote));
    assert_eq!(cluster.accusations(1).len(), told, "known already");
}

#[test]
fn two_votes_for_one_slot_are_evidence() {
    let mut cluster = Cluster::running(4);
    let parent = cluster.replica(1).status().committed_id;
    let (one, _) = block(0, 0, 2, parent, EPOCH_US, &[]);
    let mut other = vote(Phase::Commit, &one.body, 3);
    other.body.id = Digest::of(b"another block");
    cluster.give(3, 1, Message::Commit(vote(Phase::Commit, &one.body, 3)));
    cluster.give(3, 1, Message::Commit(other));
    assert_eq!(rules_broken(&cluster, 1), vec![(3, Rule::TwoCommits)]);
    // X3: a vote repeated is no evidence, and a follower's lie is no reason to depose the leader.
    cluster.give(2, 1, Message::Commit(vote(Phase::Commit, &one.body, 2)));
    cluster.give(2, 1, Message::Commit(vote(Phase::Commit, &one.body, 2)));
    assert_eq!(cluster.accusations(1).len(), 1);
    assert_eq!(cluster.all_suspicions(), Vec::<Suspicion>::new());
}

// V4, N8: a batch with a bad request yields no evidence, but its leader is replaced, and it is
// never prepared.
// Faults: F-L08
#[test]
fn an_invalid_batch_is_never_prepared() {
    let mut cluster = Cluster::running(4);
    let parent = cluster.replica(1).status().committed_id;
    let (header, batches) = block(0, 0, 2, parent, EPOCH_US + cluster.now, &[request(1, 1, b"x")]);
    cluster.input(1, outvote_protocol::Input::InvalidBatch { digest: batches[0].digest() });
    cluster.give(0, 1, propose(&header, &[]));
    assert_eq!(cluster.suspicions(1), vec![Suspicion::LeaderMisbehaved]);
    assert!(cluster.prepares(1).iter().all(|(_, sequence, _)| *sequence != 2));
}

/// A batch of half a mebibyte.
fn half_mebibyte() -> Hashed<Batch> {
    let requests: Vec<_> = (1..=8).map(|nonce| request(1, nonce, &[0; 64 * 1024])).collect();
    Batch { author: ReplicaId(0), lane_sequence: 1, requests: BoundedVec::truncated(requests) }.into()
}

/// A header that names this batch, and another one that nobody ever sends.
fn never_whole(sequence: u64, parent: Digest, named: BatchRef) -> SignedHeader {
    let (mut header, _) = block(0, 0, sequence, parent, EPOCH_US + sequence, &[]);
    let absent = BatchRef { digest: Digest::of(&sequence.to_le_bytes()), bytes: 1, ..named };
    header.body.batches = BoundedVec::truncated(vec![named, absent]);
    header
}

fn data(batch: Hashed<Batch>) -> Message {
    Message::Data(Data::Batches(BoundedVec::truncated(vec![batch])))
}

/// Hundreds of headers name one batch, and none of their blocks becomes whole. Gives that batch's
/// size.
fn fill_up(cluster: &mut Cluster) -> usize {
    let mut parent = cluster.replica(1).status().committed_id;
    let batch = half_mebibyte();
    let named = batch.reference();
    for sequence in 2..=256 {
        let header = never_whole(sequence, parent, named);
        parent = header.body.id();
        cluster.give(0, 1, propose(&header, &[]));
    }
    cluster.give(0, 1, data(batch));
    named.bytes as usize
}

// B2: a batch that hundreds of headers name is charged to each of them, even if the block never
// becomes complete.
#[test]
fn batches_of_incomplete_blocks_stay_within_the_budget() {
    let mut cluster = Cluster::running(4);
    let bytes = fill_up(&mut cluster);
    // What may be voted for next is taken beyond it.
    let next = Tunables::default().in_flight_max as usize * bytes;
    let held = cluster.replica(1).sizes().uncommitted_bytes;
    assert!((next..=(64 << 20) + next).contains(&held), "{held}");
}

// B2, C10: a replaced leader's blocks use the whole budget until other blocks are committed in
// their place. The replica must not request more of them eight times a second only to discard them.
#[test]
fn batches_that_exceed_the_budget_are_not_requested() {
    let mut cluster = Cluster::running(4);
    fill_up(&mut cluster);
    cluster.kill(0);
    cluster.run_ms(1_000);
    assert_eq!((cluster.view(1), cluster.replica(1).status().normal), (1, true));
    let asked = |cluster: &Cluster| {
        let asks = |message: &&Message| matches!(message, Message::Fetch(fetch) if matches!(fetch.body, Fetch::Batches { .. }));
        cluster.nodes[1].sent.iter().filter(asks).count()
    };
    let before = asked(&cluster);
    cluster.run_ms(1_000);
    assert_eq!(asked(&cluster), before);
}

// N8, V4: a header that lies about the size of one batch is exposed by that batch, whether or not
// the rest arrives.
#[test]
fn a_false_batch_size_is_detected_before_the_block_is_complete() {
    let mut cluster = Cluster::running(4);
    let batch = half_mebibyte();
    let named = BatchRef { bytes: 1, ..batch.reference() };
    let header = never_whole(2, cluster.replica(1).status().committed_id, named);
    cluster.give(0, 1, propose(&header, &[]));
    assert_eq!(cluster.suspicions(1), Vec::<Suspicion>::new());
    cluster.give(0, 1, data(batch));
    assert_eq!(cluster.suspicions(1), vec![Suspicion::LeaderMisbehaved]);
    assert_eq!(cluster.replica(1).sizes().uncommitted_bytes, 0);
}

// C5, C8: even a valid certificate of PREPAREs proves no range. If the next blocks were requested
// immediately after such a response, a liar could repeat it as fast as its connection allows.
// Faults: F-R17
#[test]
fn a_range_with_only_a_prepare_certificate_is_rejected() {
    let mut cluster = Cluster::running(4);
    cluster.loses = Box::new(|from, to, _| from == 3 || to == 3);
    cluster.request_every_ms(2, 0, 1..=40);
    // All others are asked in turn, and no answer comes.
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Data(_)));
    cluster.run_ms(3_000);
    let before = (cluster.committed(3), ranges_asked(&cluster));
    assert!(before.0 + 8 < cluster.committed(0) && before.1 >= 3, "{before:?}");
    let next = cluster.nodes[0].archive[&Sequence(before.0 + 1)].clone();
    let mut certificate = next.certificate.clone().unwrap();
    certificate.phase = Phase::Prepare;
    let blocks = BoundedVec::truncated(vec![(*next.block).clone()]);
    cluster.give(0, 3, Message::Data(Data::Range { blocks, certificate }));
    assert_eq!((cluster.committed(3), ranges_asked(&cluster)), before);
}

// B4, N15, M4: the largest possible views and sequence numbers change nothing.
// Faults: F-C06, F-M17, F-R14, F-R16
#[test]
fn maximum_view_and_sequence_numbers_change_nothing() {
    let mut cluster = Cluster::running(4);
    for view in [3, u64::MAX - 3, u64::MAX] {
        for sequence in [2, u64::MAX] {
            let leader = (view % 4) as u16;
            let (header, batches) = block(leader, view, sequence, Digest::ZERO, u64::MAX, &[]);
            cluster.give(3, 1, propose(&header, &batches));
            cluster.give(3, 1, prepare(&header, 3));
            cluster.give(3, 1, Message::Commit(vote(Phase::Commit, &header.body, 3)));
            let suspect = outvote_types::Suspect { view: View(view), replica: ReplicaId(3) };
            cluster.give(3, 1, Message::Suspect(crate::cluster::signed(suspect)));
        }
    }
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(50);
    assert_eq!(cluster.ordered(1), vec![(9, 1)]);
    assert_eq!(cluster.view(1), 0);
}

// X4: a replica that was offline when a liar was caught gets the evidence on its return, even from
// a peer that has restarted since.
#[test]
fn a_replica_that_was_offline_when_a_liar_was_caught_gets_the_evidence() {
    let mut cluster = Cluster::running(4);
    cluster.kill(2);
    let parent = cluster.replica(1).status().committed_id;
    let (one, _) = block(0, 0, 2, parent, EPOCH_US, &[]);
    let mut other = vote(Phase::Commit, &one.body, 3);
    other.body.id = Digest::of(b"another block");
    // Nobody but replica 1 hears of it, and that one restarts.
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Evidence(_)));
    cluster.give(3, 1, Message::Commit(vote(Phase::Commit, &one.body, 3)));
    cluster.give(3, 1, Message::Commit(other));
    cluster.run_ms(20);
    cluster.kill(1);
    cluster.loses = Box::new(|_, _, _| false);
    cluster.restart(1);
    cluster.restart(2);
    cluster.run_ms(20);
    for i in [0, 2] {
        assert_eq!(rules_broken(&cluster, i), vec![(3, Rule::TwoCommits)], "replica {i}");
    }
}

// V8, V11: a liar stores another replica's old suspicion of the leader, and replays it when work is
// waiting. That does not renew the suspicion.
// Faults: F-L21
#[test]
fn a_replayed_suspicion_makes_no_replica_join() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(600);
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Relay(_)));
    cluster.request(2, request(9, 1, b"waits"));
    for replica in [1, 3] {
        let suspect = outvote_types::Suspect { view: View(0), replica: ReplicaId(replica) };
        cluster.give(3, 2, Message::Suspect(crate::cluster::signed(suspect)));
    }
    cluster.run_ms(400);
    assert_eq!((cluster.suspicions(2), cluster.view(2)), (vec![], 0));
}
