//! Tests the pool's memory bound, and the work that it reports to admission control (B1, P14).

use crate::cluster::{Cluster, envelope_of, request, request_of};
use outvote_protocol::{Input, Output, Tunables};
use outvote_types::{Epoch, FromLedger, PublicKey, Sequence};

fn refusals(cluster: &Cluster, i: usize) -> Vec<(u8, u64, bool)> {
    let others = cluster.nodes[i].others.iter();
    let refusals = others.filter_map(|output| match output {
        Output::Refuse { session, nonce, busy } => Some((session.0[0], nonce.0, *busy)),
        _ => None,
    });
    refusals.collect()
}

// B1, P14
// Faults: F-X08
#[test]
fn a_full_pool_answers_busy_and_keeps_its_requests() {
    let bytes = 10 * request(1, 1, b"x").encoded_bytes();
    let usual = Tunables::default();
    for tunables in [Tunables { pool_requests_max: 10, ..usual }, Tunables { pool_bytes_max: bytes, ..usual }]
    {
        let mut cluster = Cluster::started_with(4, 1024, tunables);
        cluster.run_ms(10);
        cluster.requests(0, (1..=11).map(|nonce| request(1, nonce, b"x")).collect());
        cluster.run_ms(100);
        assert_eq!(cluster.ordered(0).len(), 10);
        cluster.request(0, request(1, 11, b"x"));
        cluster.run_ms(100);
        assert_eq!((cluster.ordered(0).len(), refusals(&cluster, 0)), (11, vec![(1, 11, true)]));
    }
}

// P14
#[test]
fn a_request_is_in_progress_until_it_is_executed() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(10);
    cluster.nodes.iter_mut().for_each(|node| node.executes = false);
    let work = |cluster: &Cluster| {
        let work = cluster.replica(0).requests_in_progress();
        (work.pooled, work.pooled_bytes, work.unexecuted, work.operations)
    };
    cluster.request(0, envelope_of(1, 50));
    assert_eq!(work(&cluster), (1, envelope_of(1, 50).encoded_bytes(), 0, 50));
    cluster.run_ms(100);
    assert_eq!(work(&cluster), (0, 0, 1, 50));
    let sequence = Sequence(cluster.committed(0));
    cluster.input(0, Input::Ledger(FromLedger::Executed { epoch: Epoch(0), sequence, state_root: None }));
    assert_eq!(work(&cluster), (0, 0, 0, 0));
}

// P3, P11, V2: far more requests than the leader can order arrive directly and through relays,
// and no leader is replaced.
// Faults: F-K07, F-X08
#[test]
fn overload_causes_no_leader_change() {
    let tunables = Tunables {
        pool_requests_max: 500,
        batch_count_max: 3,
        batch_growth: 1,
        in_flight_max: 1,
        ..Tunables::default()
    };
    let mut cluster = Cluster::started_with(4, 1024, tunables);
    cluster.run_ms(10);
    let mut nonces = std::collections::BTreeMap::<(usize, u16), u64>::new();
    for round in 0..1_500u64 {
        for i in 0..4usize {
            for client in 0..6u16 {
                let client = u16::try_from(round % 40).unwrap() * 6 + client;
                let nonce = nonces.entry((i, client)).or_default();
                *nonce += 1;
                let mut key = [0; 32];
                key[0] = i as u8 + 1;
                key[1..3].copy_from_slice(&client.to_le_bytes());
                cluster.request(i, request_of(PublicKey(key), *nonce, b"x"));
                // A rejected client resubmits the same request.
                let last = cluster.nodes[i].others.last();
                let is_refused = matches!(last, Some(Output::Refuse { session, nonce: refused, .. })
                    if session.0 == key && refused.0 == *nonce);
                *nonce -= u64::from(is_refused);
            }
        }
        cluster.run_us(2_000);
    }
    assert_eq!(cluster.all_suspicions(), vec![]);
    assert_eq!(cluster.view(1), 0);
    assert!(!refusals(&cluster, 0).is_empty(), "it was overload");
    let ordered = cluster.ordered(1);
    for i in 1..=4u8 {
        assert!(ordered.iter().any(|(first, _)| *first == i), "replica {}'s clients are served", i - 1);
    }
}
