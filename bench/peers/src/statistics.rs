//! Computes medians across rounds, and ratios between medians.

use crate::error::PeerError;
use crate::workload::Point;
use serde::Serialize;
use serde_json::Value;

/// Latencies in milliseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Milliseconds {
    /// The median.
    pub p50: f64,
    /// The 99th percentile.
    pub p99: f64,
}

/// The results of one load.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Measurement {
    /// Completed operations per second.
    pub ops_per_s: f64,
    /// From the intended start to the answer.
    pub latency_ms: Milliseconds,
    /// For a read load, the concurrent writes per second.
    pub writes_per_s: f64,
}

impl Measurement {
    /// Parses the JSON output of the load generator or of `outvote bench`, which share these
    /// fields.
    ///
    /// # Errors
    /// Fails if a field is missing.
    pub fn read(value: &Value) -> Result<Self, PeerError> {
        let number = |value: &Value| value.as_f64();
        let read = || {
            let latency = &value["latency_ms"];
            let latency_ms = Milliseconds { p50: number(&latency["p50"])?, p99: number(&latency["p99"])? };
            let writes_per_s = number(&value["writes_per_s"]).unwrap_or_default();
            Some(Self { ops_per_s: number(&value["ops_per_s"])?, latency_ms, writes_per_s })
        };
        read().ok_or_else(|| PeerError::Program { program: "load".into(), why: format!("says {value}") })
    }
}

/// The results of one system in one round.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Round {
    /// A closed loop with the number of clients that gives the highest throughput.
    pub saturated: Measurement,
    /// A single client.
    pub one_in_flight: Measurement,
    /// An open loop at 70 % of the maximum throughput.
    pub steady: Measurement,
    /// From each SIGKILL of the leader to the next commit.
    pub failovers_ms: Vec<f64>,
    /// Leader changes beyond one per kill, including after the leader returns.
    pub needless_changes: Option<u64>,
    /// Individual workloads: concurrency levels, reads, and loads under a CPU limit.
    pub points: Vec<Point>,
    /// An error from the open loop or the failover measurement.
    pub remark: Option<String>,
}

/// Returns the median of the finite values, or `None` if there are none.
#[must_use]
pub fn median(values: &[f64]) -> Option<f64> {
    let mut sorted: Vec<f64> = values.iter().copied().filter(|value| value.is_finite()).collect();
    sorted.sort_by(f64::total_cmp);
    let upper = *sorted.get(sorted.len() / 2)?;
    if sorted.len() % 2 == 1 {
        return Some(upper);
    }
    let lower = *sorted.get(sorted.len() / 2 - 1)?;
    Some(f64::midpoint(lower, upper))
}

/// Divides two values. Returns `None` if either is missing or the divisor is not positive.
#[must_use]
pub fn ratio(ours: Option<f64>, theirs: Option<f64>) -> Option<f64> {
    let (ours, theirs) = (ours?, theirs?);
    (theirs > 0.0).then(|| ours / theirs)
}

/// Medians over rounds.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Medians {
    /// Operations per second at saturation.
    pub ops_per_s: Option<f64>,
    /// Latency when saturated.
    pub latency_ms: Milliseconds,
    /// Latency of a single client.
    pub one_in_flight_ms: Milliseconds,
    /// Latency at 70 % of the maximum throughput.
    pub steady_ms: Milliseconds,
    /// The throughput of that measurement.
    pub steady_ops_per_s: Option<f64>,
    /// The median over all kills of all rounds.
    pub failover_ms: Option<f64>,
}

/// Medians over these rounds.
#[must_use]
pub fn medians(rounds: &[Round]) -> Medians {
    // A round that served nothing counts with a rate of zero, but has no latency.
    let over = |pick: fn(&Round) -> f64| median(&rounds.iter().map(pick).collect::<Vec<_>>());
    let known = |pick: fn(&Round) -> f64| {
        let values: Vec<f64> = rounds.iter().map(pick).filter(|value| *value > 0.0).collect();
        median(&values).unwrap_or_default()
    };
    let latency =
        |p50: fn(&Round) -> f64, p99: fn(&Round) -> f64| Milliseconds { p50: known(p50), p99: known(p99) };
    let kills: Vec<f64> = rounds.iter().flat_map(|round| round.failovers_ms.iter().copied()).collect();
    Medians {
        ops_per_s: over(|round| round.saturated.ops_per_s),
        latency_ms: latency(|round| round.saturated.latency_ms.p50, |round| round.saturated.latency_ms.p99),
        one_in_flight_ms: latency(
            |round| round.one_in_flight.latency_ms.p50,
            |round| round.one_in_flight.latency_ms.p99,
        ),
        steady_ms: latency(|round| round.steady.latency_ms.p50, |round| round.steady.latency_ms.p99),
        steady_ops_per_s: Some(known(|round| round.steady.ops_per_s)).filter(|rate| *rate > 0.0),
        failover_ms: median(&kills),
    }
}
