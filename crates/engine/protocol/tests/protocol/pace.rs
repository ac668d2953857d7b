//! Tests when a leader proposes: immediately for a single client, and in shared blocks under load.

use crate::cluster::{Cluster, HOP_US, request};
use outvote_types::Message;
use std::collections::BTreeMap;

/// How finely clients tell the time, microseconds.
const STEP_US: u64 = 50;

/// Requests in each block that the leader committed, without those that have none.
fn blocks(cluster: &Cluster) -> Vec<usize> {
    let blocks = cluster.nodes[0].commits.iter();
    let sizes = blocks.map(|b| b.block.batches.iter().map(|batch| batch.requests.len()).sum());
    sizes.filter(|size| *size > 0).collect()
}

/// Each client asks again so long after its answer, for so many milliseconds.
fn closed_loop(cluster: &mut Cluster, thinks_us: &[u64], ms: u64) {
    let end = cluster.now + ms * 1000;
    let mut asks_at: BTreeMap<u8, u64> =
        (1..).zip(thinks_us).map(|(client, us)| (client, cluster.now + us)).collect();
    let mut nonces: BTreeMap<u8, u64> = BTreeMap::new();
    let mut seen = cluster.ordered(0).len();
    while cluster.now < end {
        let due: Vec<u8> =
            asks_at.extract_if(.., |_, at| *at <= cluster.now).map(|(client, _)| client).collect();
        for client in due {
            let nonce = nonces.entry(client).or_default();
            *nonce += 1;
            let asked = request(client, *nonce, b"x");
            cluster.request(0, asked);
        }
        cluster.run_us(STEP_US);
        let ordered = cluster.ordered(0);
        for (client, _) in &ordered[seen..] {
            asks_at.insert(*client, cluster.now + thinks_us[usize::from(*client) - 1]);
        }
        seen = ordered.len();
    }
}

// N2: there is no other client to wait for, however soon this one sends again.
#[test]
fn a_single_client_is_served_without_delay() {
    let mut cluster = Cluster::running(4);
    cluster.make_busy();
    let before = cluster.committed(0);
    for (nonce, thinks_us) in (1..).zip([0, 300, 2_000, 50_000, 0, 0]) {
        cluster.run_us(thinks_us);
        cluster.request(0, request(9, nonce, b"x"));
        cluster.run_us(3 * HOP_US);
        assert_eq!(cluster.committed(0), before + nonce, "request {nonce}");
    }
}

// N2: clients that were answered together send their next requests at about the same time.
#[test]
fn concurrent_clients_share_blocks() {
    let mut cluster = Cluster::running(4);
    let thinks_us: Vec<u64> = (0..16).map(|client| 100 + client * 60).collect();
    closed_loop(&mut cluster, &thinks_us, 100);
    let blocks = blocks(&cluster);
    assert!(blocks.len() > 40, "{blocks:?}");
    assert!(blocks[5..].iter().all(|size| *size == 16), "{blocks:?}");
    assert_eq!(cluster.all_suspicions(), vec![]);
}

// N2: a second round of votes would cost more than the short wait.
#[test]
fn hundreds_of_concurrent_clients_share_one_block() {
    let mut cluster = Cluster::running(4);
    let thinks_us: Vec<u64> = (0..200).map(|client| 100 + client * 4).collect();
    closed_loop(&mut cluster, &thinks_us, 30);
    let blocks = blocks(&cluster);
    assert!(blocks.len() > 10 && blocks[5..].iter().all(|size| *size == 200), "{blocks:?}");
}

/// Commits a block of requests from `clients`, and returns how long that took in microseconds.
fn time_to_commit(cluster: &mut Cluster, clients: std::ops::Range<u8>, nonce: u64) -> u64 {
    let start = cluster.now;
    let goal = cluster.ordered(0).len() + clients.len();
    clients.for_each(|client| cluster.request(0, request(client, nonce, b"x")));
    while cluster.ordered(0).len() < goal {
        assert!(cluster.now < start + 100_000, "the requests were not committed");
        cluster.run_us(STEP_US);
    }
    cluster.now - start
}

// N2
#[test]
fn the_wait_for_clients_that_do_not_return_is_halved_only_under_a_light_load() {
    for (clients, commit_times) in [(4, 2), (20, 3)] {
        let mut cluster = Cluster::running(4);
        let groups = (1..5).map(|group| group * clients..(group + 1) * clients);
        let took_us: Vec<u64> = groups.map(|group| time_to_commit(&mut cluster, group, 1)).collect();
        assert_eq!(took_us[3] / (3 * HOP_US), commit_times, "{clients} clients: {took_us:?}");
    }
}

// N2: otherwise two groups of clients could keep missing each other's blocks.
#[test]
fn a_client_that_returns_one_block_late_restores_the_full_wait() {
    let mut cluster = Cluster::running(4);
    for first in [4, 8, 12, 16] {
        time_to_commit(&mut cluster, first..first + 4, 1);
    }
    assert_eq!(time_to_commit(&mut cluster, 12..16, 2) / (3 * HOP_US), 3);
}

// N2: a client that sends nothing more is waited for once, and only briefly.
#[test]
fn a_departed_client_is_waited_for_only_once() {
    let mut cluster = Cluster::running(4);
    cluster.make_busy();
    // These two requests end the wait for the eight clients that made the leader busy.
    cluster.requests(0, vec![request(8, 1, b"x"), request(8, 2, b"x")]);
    cluster.run_us(3 * HOP_US);
    let before = cluster.committed(0);
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_us(3 * HOP_US);
    assert_eq!(cluster.committed(0), before, "client 8 may be back in a moment");
    cluster.run_us(4_000);
    assert_eq!(cluster.committed(0), before + 1);
    cluster.request(0, request(9, 2, b"x"));
    cluster.run_us(3 * HOP_US);
    assert_eq!(cluster.committed(0), before + 2, "it is not waited for again");
}

// N2: otherwise each client would wait for the client that is waiting for it.
#[test]
fn clients_that_take_turns_do_not_wait_for_each_other() {
    let mut cluster = Cluster::running(4);
    cluster.make_busy();
    for nonce in 1..=10 {
        for client in [8, 9] {
            let before = cluster.committed(0);
            cluster.request(0, request(client, nonce, b"x"));
            cluster.run_us(3 * HOP_US);
            if nonce > 1 {
                assert_eq!(cluster.committed(0), before + 1, "request {nonce} of {client}");
            }
            cluster.run_us(if nonce > 1 { 100 } else { 2_000 });
        }
    }
}

// N2: a client that was answered a while ago is not expected to send again.
#[test]
fn a_client_that_left_long_ago_is_not_waited_for() {
    let mut cluster = Cluster::running(4);
    cluster.make_busy();
    cluster.requests(0, vec![request(8, 1, b"x"), request(8, 2, b"x")]);
    cluster.run_ms(20);
    let before = cluster.committed(0);
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_us(3 * HOP_US);
    assert_eq!(cluster.committed(0), before + 1);
}

// N2, P10: of a thousand clients a second, each with one request, several share a block, and no
// leader is replaced for it.
#[test]
fn evenly_spaced_requests_share_blocks() {
    let mut cluster = Cluster::running(4);
    for nonce in 1..=10 {
        for client in 1..=200 {
            // To the leader and to another one, as clients send.
            (0..2).for_each(|at| cluster.request(at, request(client, nonce, b"x")));
            cluster.run_us(1_000);
        }
    }
    cluster.run_ms(20);
    let blocks = blocks(&cluster);
    assert_eq!(blocks.iter().sum::<usize>(), 2_000);
    // Without a pause there would be one for each.
    assert!(blocks.len() <= 1_200, "{} blocks", blocks.len());
    let relayed = cluster.nodes[1].sent.iter().filter(|message| matches!(message, Message::Relay(_)));
    assert_eq!(relayed.count(), 0, "P1: what the leader is about to propose is not relayed");
    assert_eq!(cluster.all_suspicions(), vec![]);
}
