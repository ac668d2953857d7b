//! Tests the exact moments at which a leader proposes a block.

use crate::certificates::certificate;
use crate::cluster::{Cluster, HOP_US, request};
use outvote_protocol::Tunables;
use outvote_types::{BoundedVec, Message, Phase};

fn proposals(cluster: &Cluster) -> usize {
    cluster.count_sent(0, |message| matches!(message, Message::Propose(_)))
}

/// Returns a cluster whose leader has proposed a second block of `requests` requests, which never
/// commits.
fn with_block_in_flight(tunables: Tunables, requests: u64) -> Cluster {
    let mut cluster = Cluster::started_with(4, 1024, tunables);
    cluster.run_ms(50);
    cluster.loses = Box::new(|_, _, _| true);
    cluster.requests(0, (1..=requests).map(|nonce| request(1, nonce, b"x")).collect());
    assert_eq!(proposals(&cluster), 2);
    cluster
}

// N1
#[test]
fn a_leader_that_reaches_less_than_a_quorum_proposes_after_one_view_timeout() {
    let mut cluster = Cluster::new(4);
    (0..2).for_each(|i| cluster.start(i, true));
    cluster.connect();
    cluster.run_ms(499);
    assert_eq!(proposals(&cluster), 0);
    cluster.run_ms(200);
    assert_eq!(proposals(&cluster), 1);
}

// N2
#[test]
fn a_batch_that_is_full_by_count_or_by_size_is_proposed_at_once() {
    let by_count = Tunables { batch_count_max: 2, batch_growth: 1, ..Tunables::default() };
    for tunables in [by_count, Tunables { batch_bytes_max: 4_000, ..Tunables::default() }] {
        let mut cluster = with_block_in_flight(tunables, 1);
        cluster.request(0, request(2, 1, &[7; 2_500]));
        assert_eq!(proposals(&cluster), 2);
        cluster.request(0, request(3, 1, &[7; 2_500]));
        assert_eq!(proposals(&cluster), 3);
    }
}

// N2
#[test]
fn a_batch_lingers_for_an_additional_commit_time_only_if_batches_may_grow_and_the_pipeline_could_fill() {
    for (batch_growth, requests, expected) in [(1, 7, 3), (16, 7, 2), (16, 6, 3)] {
        let mut cluster = with_block_in_flight(Tunables { batch_growth, ..Tunables::default() }, requests);
        cluster.request(0, request(2, 1, b"x"));
        cluster.run_us(Tunables::default().linger_us);
        assert_eq!(proposals(&cluster), expected, "growth {batch_growth}");
        cluster.run_ms(32);
        assert_eq!(proposals(&cluster), 3, "growth {batch_growth}");
    }
}

// N2
#[test]
fn the_leader_stops_waiting_for_batches_when_requests_become_rare() {
    for (pause_ms, expected) in [(200, 3), (250, 4)] {
        let mut cluster = Cluster::running(4);
        cluster.make_busy();
        cluster.run_ms(pause_ms);
        cluster.loses = Box::new(|_, _, _| true);
        (1..=2).for_each(|client| cluster.request(0, request(client, 1, b"x")));
        cluster.run_us(Tunables::default().linger_us);
        assert_eq!(proposals(&cluster), expected, "after {pause_ms} ms");
    }
}

// N2, P10
#[test]
fn a_relayed_request_does_not_wait_for_clients_that_may_send_again() {
    for is_relayed in [false, true] {
        let mut cluster = Cluster::running(4);
        cluster.requests(0, (1..=8).map(|nonce| request(8, nonce, b"x")).collect());
        cluster.run_us(3 * HOP_US);
        if is_relayed {
            cluster.give(1, 0, Message::Relay(BoundedVec::truncated(vec![request(9, 1, b"x")])));
        } else {
            cluster.request(0, request(9, 1, b"x"));
        }
        assert_eq!(proposals(&cluster), 2 + usize::from(is_relayed));
    }
}

/// Lets 100 ms pass, and then gives the leader a commit certificate for its latest proposal.
fn commit_slowly(cluster: &mut Cluster) {
    cluster.run_ms(100);
    let proof = cluster.nodes[0].sent.iter().rev().find_map(|message| match message {
        Message::Propose(propose) => Some(certificate(Phase::Commit, &propose.header.body, &[1, 2, 3])),
        _ => None,
    });
    proof.into_iter().for_each(|proof| cluster.give(1, 0, Message::Certificate(proof)));
}

// N2
#[test]
fn slow_commits_delay_a_batch_by_at_most_a_sixteenth_of_the_view_timeout() {
    let mut cluster = Cluster::new(4);
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Commit(_)));
    cluster.start_all();
    commit_slowly(&mut cluster);
    cluster.requests(0, (1..=8).map(|nonce| request(1, nonce, b"x")).collect());
    // Client 2 waits behind a block in flight, and client 3 waits for the first two to send again.
    for client in [2, 3] {
        cluster.request(0, request(client, 1, b"x"));
        cluster.run_ms(31);
        assert_eq!(proposals(&cluster), usize::from(client));
        cluster.run_us(250 + Tunables::default().linger_us);
        assert_eq!(proposals(&cluster), usize::from(client) + 1);
        commit_slowly(&mut cluster);
    }
}
