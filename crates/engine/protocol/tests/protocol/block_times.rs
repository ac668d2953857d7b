//! Tests the exact limits of the timestamp checks in both modes.

use crate::cluster::{Cluster, EPOCH_US, block, propose, vote};
use outvote_protocol::Note;
use outvote_types::{Digest, Message, Mode, Phase, SignedHeader};

const HOUR_US: i64 = 3_600_000_000;

fn second_header(cluster: &Cluster, time: u64) -> SignedHeader {
    block(0, 0, 2, cluster.first_header().body.id(), time, &[]).0
}

/// Proposes the header to replica 1. Returns whether it voted, and whether it reported the time.
fn reaction(cluster: &mut Cluster, header: &SignedHeader) -> (bool, bool) {
    let is_vote = |message: &Message| matches!(message, Message::Prepare(_) | Message::Commit(_));
    let before = cluster.count_sent(1, is_vote);
    cluster.give(0, 1, propose(header, &[]));
    let is_reported = cluster.nodes[1].notes.iter().any(|note| matches!(note, Note::Untimely { .. }));
    (cluster.count_sent(1, is_vote) > before, is_reported)
}

// W3, W7
#[test]
fn a_parent_that_is_ahead_of_the_clock_allows_exactly_one_more_microsecond() {
    for mode in [Mode::Byzantine, Mode::Federated] {
        for (offset_us, later_us, is_accepted) in
            [(-HOUR_US, 1, true), (-HOUR_US, 2, false), (HOUR_US, 1, false)]
        {
            let mut cluster = Cluster::isolated(4, mode, 50);
            cluster.nodes[1].clock_offset = offset_us;
            let header = second_header(&cluster, cluster.first_header().body.time.0 + later_us);
            let case = (mode, offset_us, later_us);
            assert_eq!(reaction(&mut cluster, &header), (is_accepted, !is_accepted), "{case:?}");
        }
    }
}

// W1
#[test]
fn a_repeated_timestamp_is_not_reported_as_a_clock_problem() {
    let mut cluster = Cluster::isolated(4, Mode::Byzantine, 50);
    let header = second_header(&cluster, cluster.first_header().body.time.0);
    assert_eq!(reaction(&mut cluster, &header), (false, false));
}

// W7
#[test]
fn a_crash_tolerant_follower_accepts_a_time_that_is_off_by_at_most_ten_seconds() {
    for (offset_us, is_accepted) in
        [(10_000_000, true), (10_000_001, false), (-10_000_000, true), (-10_000_001, false)]
    {
        let mut cluster = Cluster::isolated(3, Mode::Federated, 11_000);
        let header = second_header(&cluster, (EPOCH_US + cluster.now).saturating_add_signed(offset_us));
        assert_eq!(reaction(&mut cluster, &header), (is_accepted, !is_accepted), "{offset_us}");
    }
}

// W7
#[test]
fn a_doubtful_time_is_accepted_if_a_peer_has_already_voted_for_that_block() {
    for is_same_block in [true, false] {
        let mut cluster = Cluster::isolated(5, Mode::Federated, 50);
        let header = second_header(&cluster, EPOCH_US + 60_000_000);
        let mut commit = vote(Phase::Commit, &header.body, 2);
        if !is_same_block {
            commit.body.id = Digest::of(b"another block");
        }
        cluster.give(2, 1, Message::Commit(commit));
        assert_eq!(reaction(&mut cluster, &header), (is_same_block, !is_same_block));
    }
}
