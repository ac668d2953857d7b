//! Latency against offered load. Each point is an open loop, which times every write from its
//! scheduled start, so a stalled system cannot hide its delay by slowing down the clients.

use crate::results::{OPEN_P50, OPEN_P99, Results, THROUGHPUT};
use crate::statistics::Figure;
use crate::systems::names::{COMETBFT_TUNED, COMMONWARE, EACH, FEDERATED, OPENRAFT, REFERENCE, SHARED};
use crate::workload::{Load, Workload};
use serde::Serialize;

/// The systems in the table. Batching by hand is left out, because its latency would omit the time
/// in which a batch fills up.
pub(crate) const SYSTEMS: [&str; 7] =
    [EACH, SHARED, FEDERATED, REFERENCE, OPENRAFT, COMETBFT_TUNED, COMMONWARE];
/// A light load that every system is offered, in writes per second.
pub(crate) const LIGHT_RATE: u64 = 1000;
/// The other loads, as fractions of the system's own maximum.
const FRACTIONS: [f64; 3] = [0.5, 0.75, 0.9];
/// Such a load is left out if it differs from an earlier one by less than this factor.
const DISTINCT: f64 = 1.15;

fn maximum(results: &Results, system: &'static str) -> Option<f64> {
    results.figure(Load::new(system, None, Workload::Saturated), THROUGHPUT).map(f64::from)
}

/// Returns half of etcd's maximum throughput, once that has been measured.
#[must_use]
pub fn reference_rate(results: &Results) -> Option<u64> {
    maximum(results, REFERENCE).map(|rate| (rate / 2.0).round() as u64).filter(|rate| *rate > 0)
}

/// Returns the rates that a system is offered, in increasing order. None exceeds its maximum.
#[must_use]
pub fn rates(results: &Results, system: &'static str) -> Vec<u64> {
    let Some(maximum) = maximum(results, system) else { return Vec::new() };
    let common = [LIGHT_RATE].into_iter().chain(reference_rate(results));
    let mut rates: Vec<u64> = common.filter(|rate| *rate as f64 <= maximum).collect();
    for own in FRACTIONS.map(|fraction| (fraction * maximum).round()) {
        if own > 0.0 && rates.iter().all(|rate| own.max(*rate as f64) >= DISTINCT * own.min(*rate as f64)) {
            rates.push(own as u64);
        }
    }
    rates.sort_unstable();
    rates.dedup();
    rates
}

/// Returns the loads that find each system's maximum, followed by the open loops.
pub(crate) fn loads(results: &Results) -> Vec<Load> {
    let of_system = |system| rates(results, system).into_iter().map(move |rate| (rate, system));
    let mut open: Vec<_> = SYSTEMS.into_iter().flat_map(of_system).collect();
    open.sort_unstable();
    let open = open.into_iter().map(|(rate, system)| Load::new(system, None, Workload::Offered { rate }));
    SYSTEMS.map(|system| Load::new(system, None, Workload::Saturated)).into_iter().chain(open).collect()
}

/// A system's latency at one offered load. It is infinite (`null` in JSON) if the system failed
/// writes in at least half of the rounds.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct LatencyPoint {
    /// The system's name for `--only`.
    pub name: &'static str,
    /// The offered writes per second.
    pub rate: u64,
    /// The median latency.
    pub p50_ms: Figure,
    /// The 99th percentile.
    pub p99_ms: Figure,
}

/// Returns the measured points, ordered by system and rate.
#[must_use]
pub fn points(results: &Results) -> Vec<LatencyPoint> {
    let point = |name, rate| {
        let load = Load::new(name, None, Workload::Offered { rate });
        Some(LatencyPoint {
            name,
            rate,
            p50_ms: results.figure(load, OPEN_P50)?,
            p99_ms: results.figure(load, OPEN_P99)?,
        })
    };
    let curve = |name| rates(results, name).into_iter().filter_map(move |rate| point(name, rate));
    SYSTEMS.into_iter().flat_map(curve).collect()
}
