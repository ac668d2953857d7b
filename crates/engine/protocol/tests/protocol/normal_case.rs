//! Tests ordering when there are no faults.

use crate::cluster::{Cluster, EPOCH_US, HOP_US, block, envelope_of, propose, request};
use outvote_protocol::Tunables;
use outvote_types::limits::{MAX_BATCH_BYTES, MAX_OPERATIONS_PER_REQUEST, MAX_REQUEST_BYTES};
use outvote_types::{
    Blob, BoundedVec, Digest, Message, Nonce, Operation, PublicKey, Request, RequestBody, Signature,
};

// N1, N2, N11, N14: proposal, PREPARE, COMMIT: three message delays.
#[test]
fn a_request_commits_everywhere_after_three_hops() {
    let mut cluster = Cluster::running(4);
    let before = cluster.committed(0);
    cluster.request(0, request(9, 1, b"hello"));
    cluster.run_us(3 * HOP_US);
    for i in 0..4 {
        assert_eq!(cluster.committed(i), before + 1, "replica {i}");
        assert_eq!(cluster.ordered(i), vec![(9, 1)]);
    }
}

// N2: with nothing in flight, a batch is cut immediately and holds all requests that arrived
// together.
#[test]
fn requests_that_arrive_together_are_proposed_together() {
    let mut cluster = Cluster::running(4);
    let before = cluster.committed(0);
    cluster.requests(0, vec![request(9, 1, b"x"), request(8, 1, b"x"), request(9, 2, b"x")]);
    cluster.run_us(3 * HOP_US);
    for i in 0..4 {
        assert_eq!(cluster.committed(i), before + 1, "replica {i}");
        assert_eq!(cluster.ordered(i), vec![(8, 1), (9, 1), (9, 2)]);
    }
}

// N1, N4: replicas that the leader cannot reach learn of its blocks from others.
#[test]
fn a_leader_may_reach_a_quorum_through_others() {
    let mut cluster = Cluster::running(4);
    cluster.kill(3);
    cluster.loses = Box::new(|from, to, _| from + to == 2 && from != to);
    cluster.link(0, 2, false);
    cluster.link(2, 0, false);
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(5_000);
    assert_eq!(cluster.ordered(1), vec![(9, 1)]);
}

// Q6, N1: view 0 works from the start, and an idle cluster sends only heartbeats (T3).
#[test]
fn an_idle_cluster_keeps_its_leader() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(10_000);
    for i in 0..4 {
        assert_eq!(cluster.view(i), 0);
        assert_eq!(cluster.committed(i), 1, "the view's first block alone");
    }
    assert_eq!(cluster.all_suspicions(), vec![]);
}

// Q1: every committee size commits with its f members silent.
// Faults: F-R01
#[test]
fn every_cluster_size_commits_with_f_replicas_silent() {
    for n in 4..=10u8 {
        let mut cluster = Cluster::started(n);
        let f = usize::from((n - 1) / 3);
        cluster.run_ms(10);
        for i in 0..f {
            cluster.kill(usize::from(n) - 1 - i);
        }
        cluster.request_every_ms(5, 0, 1..=20);
        assert_eq!(cluster.ordered(0).len(), 20, "n = {n}");
        assert_eq!(cluster.view(0), 0);
    }
}

fn now_of(cluster: &Cluster, later_us: u64) -> u64 {
    EPOCH_US + cluster.now + later_us
}

// N5: a header of another view, or while the view changes, is not prepared, however well it fits.
#[test]
fn only_headers_of_the_current_open_view_are_prepared() {
    let mut cluster = Cluster::running(4);
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::NewView(_)));
    let parent = cluster.replica(2).status().committed_id;
    let before = cluster.prepares(2).len();
    let (later, _) = block(1, 1, 2, parent, now_of(&cluster, 0), &[]);
    cluster.give(1, 2, propose(&later, &[]));
    assert_eq!(cluster.prepares(2).len(), before, "a view that was not entered");
    cluster.kill(0);
    cluster.run_ms(200);
    assert_eq!((cluster.view(2), cluster.replica(2).status().normal), (1, false));
    for (leader, view) in [(0, 0), (1, 1)] {
        let (header, _) = block(leader, view, 2, parent, now_of(&cluster, 0), &[]);
        cluster.give(1, 2, propose(&header, &[]));
        assert_eq!(cluster.prepares(2).len(), before, "view {view}, while view 1 is not open");
    }
}

// N6: only the child of the last prepared header is prepared. A header with another parent is not,
// and the one after next waits.
// Faults: F-L02, F-L07
#[test]
fn only_the_child_of_the_last_prepared_header_is_prepared() {
    let mut cluster = Cluster::running(4);
    cluster.loses = Box::new(|_, _, _| true);
    let tip = cluster.replica(2).status().committed_id;
    let before = cluster.prepares(2).len();
    let (orphan, _) = block(0, 0, 2, Digest::of(b"another parent"), now_of(&cluster, 0), &[]);
    cluster.give(0, 2, propose(&orphan, &[]));
    assert_eq!(cluster.prepares(2).len(), before, "another parent");

    let before = cluster.prepares(3).len();
    let (next, _) = block(0, 0, 2, tip, now_of(&cluster, 1), &[]);
    let (after, _) = block(0, 0, 3, next.body.id(), now_of(&cluster, 2), &[]);
    cluster.give(0, 3, propose(&after, &[]));
    assert_eq!(cluster.prepares(3).len(), before, "too early");
    cluster.give(0, 3, propose(&next, &[]));
    let prepared: Vec<u64> = cluster.prepares(3)[before..].iter().map(|vote| vote.1).collect();
    assert_eq!(prepared, [2, 3], "what waited follows in order");
}

// N7: proposals beyond the slots in flight, or beyond the window above the stable checkpoint, wait
// and are not a fault.
// Faults: F-L07
#[test]
fn no_slot_beyond_the_window_is_prepared() {
    for (interval, in_flight_max, last) in [(1024, 3, 4), (4, 64, 16)] {
        let mut cluster =
            Cluster::running_with(4, interval, Tunables { in_flight_max, ..Tunables::default() });
        cluster.loses = Box::new(|_, _, _| true);
        let mut parent = cluster.replica(3).status().committed_id;
        for sequence in 2..=last + 2 {
            let (header, _) = block(0, 0, sequence, parent, now_of(&cluster, sequence), &[]);
            cluster.give(0, 3, propose(&header, &[]));
            parent = header.body.id();
        }
        assert_eq!(cluster.prepares(3).last().map(|vote| vote.1), Some(last));
        assert_eq!(cluster.suspicions(3), vec![]);
    }
}

/// A request as long as one may be.
fn longest_request(client: u8) -> Request {
    let operation =
        |bytes: usize| Operation { author: None, query: false, payload: Blob::new(vec![0; bytes]).unwrap() };
    let operations = (0..16).map(|at| operation(if at == 0 { 65_527 } else { 65_523 }));
    let body = RequestBody {
        session: PublicKey([client; 32]),
        nonce: Nonce(1),
        salt: None,
        operations: BoundedVec::truncated(operations.collect()),
    };
    let request = Request { body: body.into(), signature: Signature::default() };
    assert_eq!(request.encoded_bytes(), MAX_REQUEST_BYTES);
    request
}

// N8: a leader cuts a batch before it holds more operations than others would vote for.
#[test]
fn a_batch_holds_no_more_operations_than_a_block_may() {
    let tunables = Tunables { batch_count_max: 100, ..Tunables::default() };
    let mut cluster = Cluster::running_with(4, 1024, tunables);
    let requests = (1..=66).map(|client| envelope_of(client, MAX_OPERATIONS_PER_REQUEST));
    cluster.requests(0, requests.collect());
    cluster.run_ms(100);
    assert_eq!(cluster.ordered(1).len(), 66);
    assert_eq!(cluster.all_suspicions(), vec![]);
}

// N2, N8: even with the largest setting, a leader may sign a full batch, so an honest leader never
// convicts itself.
#[test]
fn a_full_batch_does_not_exceed_the_size_that_a_header_allows() {
    let tunables = Tunables { batch_bytes_max: MAX_BATCH_BYTES, ..Tunables::default() };
    let mut cluster = Cluster::running_with(4, 1024, tunables);
    // The first one is proposed at once. The four others fill a batch to its last byte, but for
    // what is around them.
    (1..=5).for_each(|client| cluster.request(0, longest_request(client)));
    cluster.run_ms(100);
    for i in 0..4 {
        assert_eq!(cluster.ordered(i).len(), 5, "replica {i}");
        assert!(cluster.accusations(i).is_empty(), "replica {i}");
    }
    assert_eq!(cluster.all_suspicions(), vec![]);
}
