//! Tests crash-tolerant mode, which has a single round of votes.

use crate::cluster::{Cluster, EPOCH_US, HOP_US, block, propose, request, vote};
use outvote_types::{Message, Mode, Phase};

fn trusting(n: u8) -> Cluster {
    let mut cluster = Cluster::new(n);
    cluster.trust();
    cluster.start_all();
    // N19: everybody has heard of the first block.
    cluster.run_ms(50);
    cluster
}

/// How often a replica has said where it stands.
fn statuses(cluster: &Cluster, i: usize) -> usize {
    cluster.count_sent(i, |message| matches!(message, Message::Status(_)))
}

// N18, Q1: proposal and COMMIT: two message delays, and none for one alone.
#[test]
fn a_request_commits_everywhere_after_two_hops() {
    for n in 1..=7u8 {
        let mut cluster = trusting(n);
        let before = cluster.committed(0);
        cluster.request(0, request(9, 1, b"hello"));
        cluster.run_us(if n == 1 { 0 } else { 2 * HOP_US });
        assert_eq!(cluster.committed(0), before + 1, "the leader of {n}");
        // N19
        cluster.run_us(if matches!(n, 2 | 3) { 2_000 } else { 0 });
        for i in 0..usize::from(n) {
            assert_eq!(cluster.committed(i), before + 1, "replica {i} of {n}");
            assert_eq!(cluster.prepares(i).is_empty(), i > 0, "the leader alone prepares");
        }
    }
}

// N19, N12: under load followers hear of a block with the next one, and of each other's COMMITs
// now and then.
#[test]
fn followers_receive_only_the_commits_that_they_need() {
    let mut cluster = trusting(3);
    cluster.run_ms(100);
    let before = [0, 1, 2].map(|i| cluster.commits_sent(i).len());
    cluster.request_every_us(1_000, 0, 1..=20);
    let sent = [0, 1, 2].map(|i| cluster.commits_sent(i).len() - before[i]);
    // Each is signed once; the leader's go with proposals, and followers' at the end of 20 ms.
    assert!(sent[0] >= 38 && sent[1] <= 21 && sent[2] <= 21, "{sent:?}");
    cluster.run_ms(50);
    assert!([1, 2].iter().all(|i| cluster.committed(*i) == cluster.committed(0)));
}

// N19, N12
#[test]
fn a_follower_sends_only_its_highest_delayed_commit_to_the_other_follower() {
    let mut cluster = Cluster::isolated(3, Mode::Federated, 100);
    for header in cluster.next_headers::<2>() {
        cluster.give(0, 1, propose(&header, &[]));
    }
    cluster.nodes[1].sent.clear();
    cluster.run_ms(20);
    assert_eq!(cluster.commits_sent(1), [3]);
}

// N18, D1: a deciding vote is on disk before it is sent.
#[test]
fn a_follower_votes_when_block_and_lock_are_on_its_disk() {
    let mut cluster = trusting(3);
    let before = cluster.commits_sent(1);
    cluster.nodes[1].holds_disk = true;
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(2);
    assert_eq!(cluster.commits_sent(1), before);
    cluster.sync(1);
    assert_eq!(cluster.commits_sent(1).len(), before.len() + 1);
}

// N18, D7: a restarted follower continues where it was. A restarted leader proposes nothing more in
// its view.
#[test]
fn only_the_leaders_restart_changes_the_view() {
    let mut cluster = trusting(3);
    for follower in [1, 2] {
        cluster.kill(follower);
        cluster.run_ms(5);
        cluster.restart(follower);
        cluster.run_ms(3_000);
        assert!(!cluster.replica(follower).status().sitting_out);
    }
    assert_eq!(cluster.view(0), 0);
    let before = cluster.prepares(0);
    cluster.kill(0);
    cluster.restart(0);
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(1_000);
    assert_eq!((cluster.view(0), cluster.ordered(0)), (1, vec![(9, 1)]));
    assert_eq!(cluster.prepares(0), before);
}

// N18, X1: followers echo no header; a COMMIT for another block brings two of them together.
#[test]
fn an_equivocating_crash_tolerant_leader_is_identified() {
    let mut cluster = trusting(3);
    cluster.loses = Box::new(|_, _, _| true);
    let parent = cluster.replica(1).status().committed_id;
    let headers = [1, 2].map(|later| block(0, 0, 2, parent, EPOCH_US + cluster.now + later, &[]).0);
    for (to, header) in [1, 2].into_iter().zip(&headers) {
        cluster.give(0, to, propose(header, &[]));
    }
    cluster.loses = Box::new(|_, _, _| false);
    cluster.give(1, 2, Message::Commit(vote(Phase::Commit, &headers[0].body, 1)));
    cluster.run_us(2 * HOP_US);
    for i in [1, 2] {
        assert!(!cluster.accusations(i).is_empty(), "replica {i} names nobody");
    }
}

// W7: the others replace it before its time is agreed on.
#[test]
fn a_leader_whose_clock_is_far_off_is_replaced() {
    const YEAR_US: i64 = 31_557_600_000_000;
    for (offset_us, stays) in [(0, true), (3_000_000, true), (YEAR_US, false)] {
        let mut cluster = trusting(3);
        cluster.nodes[0].clock_offset = offset_us;
        cluster.request(0, request(9, 1, b"x"));
        cluster.run_ms(3_000);
        assert_eq!(cluster.ordered(1), vec![(9, 1)], "{offset_us} us off");
        assert_eq!(cluster.view(1) == 0, stays, "{offset_us} us off");
        let time = cluster.replica(1).status().committed_time;
        assert!(time.0 < EPOCH_US + cluster.now + 10_000_000, "{offset_us} us off");
    }
}

// W7: two clocks that are hours apart cost some views, but never halt the cluster.
#[test]
fn two_members_agree_however_far_apart_their_clocks_are() {
    const HOURS_US: i64 = 7_200_000_000;
    for offset_us in [HOURS_US, -HOURS_US] {
        let mut cluster = Cluster::new(2);
        cluster.trust();
        cluster.nodes[1].clock_offset = offset_us;
        cluster.start_all();
        cluster.request(0, request(9, 1, b"x"));
        cluster.run_ms(300_000);
        assert_eq!(cluster.ordered(1), vec![(9, 1)], "{offset_us} us off");
    }
}

// N18: a follower crashes between its disk write and its vote. After the restart, it votes for the
// block on its disk.
#[test]
fn a_restarted_follower_votes_for_the_block_that_it_is_locked_on() {
    let mut cluster = trusting(2);
    let before = cluster.committed(0);
    cluster.loses = Box::new(|from, _, message| from == 1 && matches!(message, Message::Commit(_)));
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(2);
    cluster.kill(1);
    assert_eq!(cluster.committed(0), before);
    cluster.loses = Box::new(|_, _, _| false);
    cluster.restart(1);
    cluster.run_ms(50);
    assert_eq!((cluster.committed(0), cluster.view(0)), (before + 1, 0));
}

// C12, N18: only the leader sends blocks to followers, so a follower that it cannot reach asks
// another follower.
#[test]
fn a_follower_cut_off_from_only_the_leader_still_gets_blocks_soon() {
    let mut cluster = trusting(3);
    cluster.run_ms(100);
    let before = statuses(&cluster, 2);
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(100);
    assert_eq!(statuses(&cluster, 2), before, "nothing is asked where the proposal comes");
    cluster.loses = Box::new(|from, to, _| from + to == 2 && from != to);
    for nonce in 2..=5 {
        cluster.request(0, request(9, nonce, b"x"));
        cluster.run_ms(100);
        assert_eq!(cluster.committed(2), cluster.committed(0), "request {nonce}");
    }
    assert_eq!(cluster.view(0), 0);
}

// C12: its own vote for a block that the others sent it triggers no further request.
#[test]
fn a_follower_cut_off_from_the_leader_requests_nothing_that_it_has() {
    let mut cluster = trusting(5);
    cluster.loses = Box::new(|from, to, _| from + to == 4 && from * to == 0);
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(200);
    assert_eq!(cluster.committed(4), cluster.committed(0));
    let before = statuses(&cluster, 4);
    cluster.run_ms(900);
    assert!(statuses(&cluster, 4) <= before + 2, "{} more", statuses(&cluster, 4) - before);
}
