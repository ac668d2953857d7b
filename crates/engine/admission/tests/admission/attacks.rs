//! The benchmark's four attacks with valid requests, in the cost model. Add `--nocapture` to see
//! the figures.

use crate::clients::{Repeaters, Users};
use crate::cluster::Cluster;
use crate::fixtures::MS;
use outvote_admission::Policy;

/// About half of the model's capacity, in requests per millisecond.
const USUAL_PER_MS: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Attack {
    /// Ten times the capacity, from this many sessions.
    Overload(usize),
    OldRequests,
    RetryStorm,
    ColdStorm,
}

struct Period {
    per_second: u64,
    median_us: u64,
    signatures_per_hundred: u64,
}

fn run(cluster: &mut Cluster, users: &mut Users, attackers: &mut Repeaters, ms: u64) -> Period {
    users.latencies_us.clear();
    cluster.signatures_verified = 0;
    for _ in 0..ms {
        users.step(cluster);
        attackers.step(cluster);
        cluster.step();
    }
    users.latencies_us.sort_unstable();
    let count = users.latencies_us.len();
    Period {
        per_second: count as u64 * 1_000 / ms,
        median_us: users.latencies_us.get(count / 2).copied().unwrap_or(u64::MAX),
        signatures_per_hundred: cluster.signatures_verified * 100 / (count as u64).max(1),
    }
}

/// Returns the throughput of 1,024 sessions that always have `in_flight` requests outstanding.
fn capacity(policy: Policy, network_us: u64, in_flight: usize) -> u64 {
    let cluster = &mut Cluster::new(policy);
    let mut users = Users::connect(cluster, 0..1_024, 100);
    cluster.network_us = network_us;
    users.in_flight_max = in_flight;
    run(cluster, &mut users, &mut Repeaters::default(), 2_000);
    run(cluster, &mut users, &mut Repeaters::default(), 3_000).per_second
}

/// Returns true if honest clients keep their throughput, the leader is not suspected, and
/// latency is normal two seconds afterwards.
#[allow(clippy::print_stdout, reason = "the manual quotes these figures")]
fn withstands(policy: Policy, attack: Attack) -> bool {
    let cluster = &mut Cluster::new(policy);
    let nobody = &mut Repeaters::default();
    let mut users = Users::connect(cluster, 0..64, USUAL_PER_MS);
    let usual = run(cluster, &mut users, nobody, 2_500);
    let (baseline, attacked) = if let Attack::Overload(sessions) = attack {
        users = Users::connect(cluster, 1_024..1_024 + sessions, 22 * USUAL_PER_MS);
        run(cluster, &mut users, nobody, 2_000);
        let attacked = run(cluster, &mut users, nobody, 4_000);
        users = Users::connect(cluster, 64..128, USUAL_PER_MS);
        (capacity(Policy::default(), 4 * MS, 1), attacked)
    } else {
        if attack == Attack::ColdStorm {
            cluster.restart_leader();
            users.reconnect(cluster, 0);
        }
        let (count, replicas_each) = if attack == Attack::OldRequests { (250, 4) } else { (1_000, 2) };
        let mut attackers = Repeaters::connect(cluster, count, replicas_each);
        let attacked = run(cluster, &mut users, &mut attackers, 3_000);
        attackers.disconnect(cluster);
        (usual.per_second, attacked)
    };
    run(cluster, &mut users, nobody, 2_000);
    let after = run(cluster, &mut users, nobody, 250);
    let kept = attacked.per_second * 100 / baseline;
    let medians_ms = [&usual, &attacked, &after].map(|period| period.median_us / MS);
    println!(
        "{attack:?}: kept {kept} % of {baseline}/s, median {medians_ms:?} ms, {} signatures per 100 requests, \
         leader suspected: {}",
        attacked.signatures_per_hundred, cluster.has_suspected_leader
    );
    kept >= 90 && !cluster.has_suspected_leader && after.median_us <= 2 * usual.median_us
}

// P8, P14, P16
// Faults: F-X08, F-K04, F-K11, F-X20
#[test]
#[ignore = "slow"]
fn honest_clients_keep_their_throughput_under_all_four_attacks() {
    let attacks = [
        Attack::Overload(1_024),
        Attack::Overload(2_048),
        Attack::OldRequests,
        Attack::RetryStorm,
        Attack::ColdStorm,
    ];
    assert_eq!(attacks.map(|attack| withstands(Policy::default(), attack)), [true; 5]);
}

#[test]
fn overload_needs_the_window() {
    assert!(!withstands(Policy { window_min: usize::MAX, ..Policy::default() }, Attack::Overload(2_048)));
}

#[test]
fn overload_needs_the_longer_hold() {
    assert!(!withstands(Policy { backlog_hold_us: 0, ..Policy::default() }, Attack::Overload(1_024)));
}

#[test]
fn a_storm_needs_the_priority_of_established_sessions() {
    assert!(!withstands(Policy { established_from: 0, ..Policy::default() }, Attack::RetryStorm));
}

#[test]
fn old_requests_need_the_limit_on_repeats() {
    assert!(!withstands(Policy { repeats_per_second: u64::MAX, ..Policy::default() }, Attack::OldRequests));
}

// P14
#[test]
fn the_window_costs_no_throughput_between_near_or_distant_replicas() {
    for (network_us, in_flight_max) in [(4 * MS, 1), (300 * MS, 4)] {
        let [limited, unlimited] = [Policy::default().window_min, usize::MAX].map(|window_min| {
            capacity(Policy { window_min, ..Policy::default() }, network_us, in_flight_max)
        });
        assert!(limited * 100 >= unlimited * 97, "{limited} instead of {unlimited} per second");
    }
}
