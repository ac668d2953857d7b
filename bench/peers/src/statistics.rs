//! The result of one load, and medians and ranges across rounds.

use crate::error::PeerError;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Latencies in milliseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Milliseconds {
    /// The median.
    pub p50: f64,
    /// The 99th percentile.
    pub p99: f64,
}

/// The results of one load in one round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Measurement {
    /// Completed operations per second.
    pub ops_per_s: f64,
    /// From the intended start to the answer.
    pub latency_ms: Milliseconds,
    /// The number of operations that failed or never finished.
    pub failed: u64,
    /// For a read load, the concurrent writes per second.
    pub writes_per_s: f64,
    /// For a failover, the time from SIGKILL of the leader to the next commit.
    pub failover_ms: Option<f64>,
    /// For a failover of Outvote, the leader changes beyond the first, including after the leader
    /// returns.
    pub needless_changes: Option<u64>,
}

impl Measurement {
    /// Parses the JSON output of the load generator or of `outvote bench`.
    ///
    /// # Errors
    /// Fails if a field is missing.
    pub fn read(value: &Value) -> Result<Self, PeerError> {
        if let failover_ms @ Some(_) = value["failover_ms"].as_f64() {
            return Ok(Self {
                failover_ms,
                needless_changes: value["needless_changes"].as_u64(),
                ..Self::default()
            });
        }
        let read = || {
            let latency = &value["latency_ms"];
            Some(Self {
                ops_per_s: value["ops_per_s"].as_f64()?,
                latency_ms: Milliseconds { p50: latency["p50"].as_f64()?, p99: latency["p99"].as_f64()? },
                failed: value["failed_ops"].as_u64().or(value["refused"].as_u64()).unwrap_or_default(),
                writes_per_s: value["writes_per_s"].as_f64().unwrap_or_default(),
                ..Self::default()
            })
        };
        read().ok_or_else(|| PeerError::Program { program: "load".into(), why: format!("says {value}") })
    }

    /// Returns the latency of an open loop. It is infinite if any operation failed, because a
    /// system could otherwise improve its latency by dropping the slow operations.
    #[must_use]
    pub const fn open_latency_ms(&self) -> Milliseconds {
        if self.failed == 0 {
            self.latency_ms
        } else {
            Milliseconds { p50: f64::INFINITY, p99: f64::INFINITY }
        }
    }
}

/// A figure with its range over the rounds. The JSON report has only the value, because it also
/// lists every sample.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(into = "f64")]
pub struct Figure {
    /// The median, or for a ratio the ratio of two medians.
    pub value: f64,
    /// The value of the lowest round.
    pub lowest: f64,
    /// The value of the highest round.
    pub highest: f64,
}

impl Figure {
    /// Returns the median and the range, or `None` if there are no values.
    #[must_use]
    pub fn of(values: &[f64]) -> Option<Self> {
        let lowest = values.iter().copied().reduce(f64::min)?;
        let highest = values.iter().copied().reduce(f64::max)?;
        Some(Self { value: median(values)?, lowest, highest })
    }
}

impl From<Figure> for f64 {
    fn from(figure: Figure) -> Self {
        figure.value
    }
}

/// Returns the median, or `None` if there are no values.
#[must_use]
pub fn median(values: &[f64]) -> Option<f64> {
    let mut sorted: Vec<f64> = values.iter().copied().filter(|value| !value.is_nan()).collect();
    sorted.sort_by(f64::total_cmp);
    let upper = *sorted.get(sorted.len() / 2)?;
    if sorted.len() % 2 == 1 {
        return Some(upper);
    }
    let lower = *sorted.get(sorted.len() / 2 - 1)?;
    Some(f64::midpoint(lower, upper))
}

/// Divides two values. Returns `None` if either is missing, or the divisor is not a positive and
/// finite number.
#[must_use]
pub fn ratio(ours: Option<f64>, theirs: Option<f64>) -> Option<f64> {
    let ours = ours?;
    let theirs = theirs?;
    (theirs > 0.0 && theirs.is_finite()).then(|| ours / theirs)
}
