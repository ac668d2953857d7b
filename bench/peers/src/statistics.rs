//! Computes medians across rounds, and ratios between medians.

use crate::error::PeerError;
use crate::workload::Point;
use serde::Serialize;
use serde_json::Value;

/// Latencies in milliseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Milliseconds {
    /// Half of the operations were at least this fast.
    pub p50: f64,
    /// Ninety-nine of a hundred.
    pub p99: f64,
}

/// What one load measured.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Measurement {
    /// Operations that committed, a second.
    pub ops_per_s: f64,
    /// From the intended start to the answer.
    pub latency_ms: Milliseconds,
    /// Where the operations are reads: what others wrote meanwhile, a second.
    pub writes_per_s: f64,
}

impl Measurement {
    /// From what a load prints: ours and `outvote bench` agree in these fields.
    ///
    /// # Errors
    /// When a field is missing.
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

/// What one round measured of one system.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Round {
    /// As many clients as do it best, each waiting for its answer.
    pub saturated: Measurement,
    /// One client.
    pub one_in_flight: Measurement,
    /// An even rate, 70 % of what was saturated.
    pub steady: Measurement,
    /// From each SIGKILL of the leader to the next commit.
    pub failovers_ms: Vec<f64>,
    /// Changes of leader beyond one for each of those, also when they came back.
    pub needless_changes: Option<u64>,
    /// Single loads: the ladder, reads, and what was measured on machines of one size.
    pub points: Vec<Point>,
    /// What went wrong at the even rate, or when a leader was killed.
    pub remark: Option<String>,
}

/// The middle one; the mean of the middle two of an even number. `None` of nothing.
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

/// One by the other, where both are there and there is something to divide by.
#[must_use]
pub fn ratio(ours: Option<f64>, theirs: Option<f64>) -> Option<f64> {
    let (ours, theirs) = (ours?, theirs?);
    (theirs > 0.0).then(|| ours / theirs)
}

/// Medians over rounds.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Medians {
    /// Operations a second when saturated.
    pub ops_per_s: Option<f64>,
    /// Latency when saturated.
    pub latency_ms: Milliseconds,
    /// Latency of a single client.
    pub one_in_flight_ms: Milliseconds,
    /// Latency at 70 %.
    pub steady_ms: Milliseconds,
    /// The rate of that.
    pub steady_ops_per_s: Option<f64>,
    /// All kills of all rounds.
    pub failover_ms: Option<f64>,
}

/// Medians over these rounds.
#[must_use]
pub fn medians(rounds: &[Round]) -> Medians {
    // A round in which nothing was served has a rate, which is none, and no latency.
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
