//! Tests which headers, batches and votes a replica stores, writes to its log or rejects.

use crate::certificates::{certificate, timeout};
use crate::cluster::{Cluster, prepare, propose, request, vote};
use outvote_protocol::{Input, Record, Suspicion};
use outvote_types::{Digest, Fetch, Message, Mode, Phase, SignedHeader};

fn byzantine() -> (Cluster, Digest) {
    let cluster = Cluster::isolated(4, Mode::Byzantine, 50);
    let first = cluster.first_header().body.id();
    (cluster, first)
}

fn is_logged(cluster: &Cluster, header: &SignedHeader) -> bool {
    cluster.nodes[2]
        .disk
        .iter()
        .any(|record| matches!(record, Record::Block(block) if block.header == *header))
}

// B2
#[test]
fn headers_and_votes_outside_the_window_are_not_stored() {
    // The sender is also replica 2 itself, whose own votes take a separate path.
    for (rank, sender) in [((3, 2), 3), ((0, 300), 3), ((0, 300), 2)] {
        let (mut cluster, first) = byzantine();
        let before = cluster.replica(2).sizes();
        let (header, _) = cluster.block_at(rank, first, &[]);
        cluster.give(sender, 2, prepare(&header, 3));
        let after = cluster.replica(2).sizes();
        assert_eq!((after.slots, after.uncommitted), (before.slots, 0), "{rank:?}");
    }
}

// B2
#[test]
fn a_header_at_a_committed_sequence_number_is_not_stored() {
    let (mut cluster, _) = byzantine();
    let (header, _) = cluster.block_at((1, 1), cluster.committee.genesis_id(), &[]);
    cluster.give(1, 2, propose(&header, &[]));
    assert_eq!(cluster.replica(2).sizes().uncommitted, 0);
}

// B2
#[test]
fn a_repeated_proposal_takes_no_more_of_the_memory_budget() {
    let (mut cluster, first) = byzantine();
    let (header, batches) = cluster.block_at((0, 2), first, &[request(9, 1, b"x")]);
    for _ in 0..2 {
        cluster.give(0, 2, propose(&header, &batches));
        assert_eq!(cluster.replica(2).sizes().uncommitted_bytes, batches[0].encoded_bytes());
    }
}

// B2
#[test]
fn a_slot_of_the_next_view_is_discarded_once_the_committed_block_is_far_ahead_of_it() {
    let mut cluster = Cluster::started(4);
    for sequence in [2, 200] {
        let (header, _) = cluster.block_at((1, sequence), Digest::ZERO, &[]);
        cluster.give(3, 2, Message::Commit(vote(Phase::Commit, &header.body, 3)));
    }
    cluster.request_every_ms(10, 0, 1..=70);
    assert_eq!(cluster.replica(2).sizes().slots, cluster.replica(1).sizes().slots + 1);
}

// C9, Q2, X1
#[test]
fn a_second_block_for_a_slot_is_fetched_once_an_honest_replica_has_prepared_it() {
    for (view, expected) in [(0, 1), (1, 0)] {
        let (mut cluster, first) = byzantine();
        let [shown, hidden] =
            [1, 2].map(|client| cluster.block_at((view, 2), first, &[request(client, 1, b"x")]));
        let is_fetch = |message: &Message| match message {
            Message::Fetch(fetch) => {
                matches!(fetch.body, Fetch::Block { id, .. } if id == hidden.0.body.id())
            }
            _ => false,
        };
        cluster.give(view as usize, 2, propose(&shown.0, &shown.1));
        let other = 1 - view as u16;
        cluster.give(usize::from(other), 2, prepare(&hidden.0, other));
        assert_eq!((cluster.count_sent(2, is_fetch), cluster.replica(2).sizes().uncommitted), (0, 1));
        cluster.give(3, 2, prepare(&hidden.0, 3));
        assert_eq!(cluster.count_sent(2, is_fetch), expected, "view {view}");
    }
}

// V4
#[test]
fn a_leader_whose_header_does_not_extend_its_previous_header_is_suspected() {
    for (view, expected) in [(0, vec![Suspicion::LeaderMisbehaved]), (1, vec![])] {
        let (mut cluster, first) = byzantine();
        for sequence in [2, 3] {
            let (header, _) = cluster.block_at((view, sequence), first, &[]);
            cluster.give(view as usize, 2, propose(&header, &[]));
        }
        assert_eq!(cluster.suspicions(2), expected, "view {view}");
    }
}

// N8, V4
#[test]
fn an_invalid_batch_counts_only_against_a_block_that_lists_it() {
    let (mut cluster, first) = byzantine();
    let (header, batches) = cluster.block_at((0, 2), first, &[request(9, 1, b"x")]);
    cluster.give(0, 2, propose(&header, &[]));
    cluster.input(2, Input::InvalidBatch { digest: Digest::of(b"another batch") });
    assert_eq!(cluster.suspicions(2), []);
    cluster.input(2, Input::InvalidBatch { digest: batches[0].digest() });
    assert_eq!(cluster.suspicions(2), [Suspicion::LeaderMisbehaved]);
}

// M8, N8
#[test]
fn only_a_crash_tolerant_leader_is_trusted_to_match_its_header_with_the_batches() {
    for (mode, sender, is_trusted) in
        [(Mode::Federated, 0, true), (Mode::Federated, 1, false), (Mode::Byzantine, 0, false)]
    {
        let mut cluster = Cluster::isolated(4, mode, 50);
        let first = cluster.first_header().body.id();
        let (mut header, batches) = cluster.block_at((0, 2), first, &[request(9, 1, b"x")]);
        header.body.payload_root = Digest::of(b"another payload");
        cluster.give(sender, 2, propose(&header, &batches));
        assert_eq!(is_logged(&cluster, &header), is_trusted, "{mode:?}, from {sender}");
        assert_eq!(cluster.suspicions(2).is_empty(), is_trusted, "{mode:?}, from {sender}");
    }
}

// D6, B2
#[test]
fn a_block_is_logged_on_arrival_only_if_it_is_in_the_current_view_or_certified() {
    for (view, is_certified, expected) in [(1, false, true), (0, false, false), (0, true, true)] {
        let (mut cluster, _) = byzantine();
        cluster.give(3, 2, Message::Timeout(timeout(0)));
        // The parent is unknown, so neither a vote nor a lock causes the write.
        let (header, _) = cluster.block_at((view, 3), Digest::of(b"unknown"), &[]);
        if is_certified {
            cluster.give(3, 2, Message::Certificate(certificate(Phase::Prepare, &header.body, &[0, 1, 3])));
        }
        cluster.give(view as usize, 2, propose(&header, &[]));
        assert_eq!(is_logged(&cluster, &header), expected, "view {view}, certified: {is_certified}");
    }
}

// V1
#[test]
fn only_prepare_votes_for_new_slots_of_the_current_view_show_that_the_leader_is_alive() {
    for (phase, view, stride, is_alive) in [
        (Phase::Prepare, 0, 2, true),
        (Phase::Prepare, 0, 0, false),
        (Phase::Prepare, 1, 2, false),
        (Phase::Commit, 0, 2, false),
    ] {
        let (mut cluster, _) = byzantine();
        let headers =
            (0..10).map(|step| cluster.block_at((view, 10 + stride * step), Digest::of(b"unknown"), &[]).0);
        // The blocks are not consecutive, so replica 2 never votes and awaits no commit.
        for header in headers.collect::<Vec<_>>() {
            let commit = Message::Commit(vote(Phase::Commit, &header.body, 3));
            cluster.give(3, 2, if phase == Phase::Prepare { prepare(&header, 3) } else { commit });
            cluster.run_ms(100);
        }
        assert_eq!(cluster.suspicions(2).is_empty(), is_alive, "{phase:?}, view {view}, stride {stride}");
    }
}
