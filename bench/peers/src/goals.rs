//! The performance goals of crash-tolerant ("federated") mode, expressed relative to other systems
//! in the same run.

use crate::report::{EACH, ENVELOPE, FEDERATED, FEDERATED_ENVELOPE, REFERENCE, Row, row, some};
use crate::statistics::ratio;
use serde::Serialize;

/// The baseline system that has neither signatures nor TLS.
const UNSIGNED_BASELINE: &str = "openraft-3";

/// A limit on a measured value.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Bound {
    /// More is better.
    AtLeast(f64),
    /// Less is better.
    AtMost(f64),
}

/// Each goal's description, unit (empty for a ratio) and limit.
const GOALS: [(&str, &str, Bound); 8] = [
    ("throughput relative to etcd, each operation signed", "", Bound::AtLeast(2.0)),
    ("throughput relative to etcd, 50 under one signature", "", Bound::AtLeast(6.0)),
    ("the same relative to openraft, which has no signatures or TLS", "", Bound::AtLeast(1.0)),
    ("throughput relative to 4 byzantine replicas", "", Bound::AtLeast(1.5)),
    ("single-client p50 relative to etcd", "", Bound::AtMost(1.1)),
    ("p99 at 70 % relative to etcd", "", Bound::AtMost(1.5)),
    ("SIGKILL of the leader to the next write", " ms", Bound::AtMost(150.0)),
    ("unnecessary leader changes, including after the leader returns", " in all", Bound::AtMost(0.0)),
];

/// A goal and its result.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Goal {
    /// What is measured.
    pub what: &'static str,
    /// The unit suffix, which is empty for a ratio.
    pub unit: &'static str,
    /// The limit.
    pub bound: Bound,
    /// The value for three replicas in crash-tolerant mode, or `None` if an input was not measured.
    pub measured: Option<f64>,
    /// Whether the value is within the limit.
    pub is_met: Option<bool>,
    /// The same value for four replicas in Byzantine mode, to which the goal does not apply.
    pub byzantine: Option<f64>,
}

impl Goal {
    /// Formats the limit.
    #[must_use]
    pub fn allowed(&self) -> String {
        match self.bound {
            Bound::AtLeast(least) => format!("at least {least}{}", self.unit),
            Bound::AtMost(max) => format!("at most {max}{}", self.unit),
        }
    }

    /// Formats a measured value. Ratios get two decimals.
    #[must_use]
    pub fn to_text(&self, measured: Option<f64>) -> String {
        match measured {
            None => "not measured".to_owned(),
            Some(measured) if self.unit.is_empty() => format!("{measured:.2}"),
            Some(measured) => format!("{measured:.0}{}", self.unit),
        }
    }

    /// Formats the verdict.
    #[must_use]
    pub const fn verdict(&self) -> &'static str {
        match self.is_met {
            None => "",
            Some(true) => "met",
            Some(false) => "**missed**",
        }
    }
}

/// Computes the values for the goals, in order. `each` names the Outvote row that signs every
/// operation, and `together` the one that signs 50 at once.
pub(crate) fn figures(rows: &[Row], (each, together): (&str, &str)) -> [Option<f64>; 8] {
    let by = |ours: &str, theirs: &str, pick: fn(&Row) -> Option<f64>| {
        ratio(row(rows, ours).and_then(pick), row(rows, theirs).and_then(pick))
    };
    let own = row(rows, each);
    [
        by(each, REFERENCE, |row| row.ops_per_s),
        by(together, REFERENCE, |row| row.ops_per_s),
        by(together, UNSIGNED_BASELINE, |row| row.ops_per_s),
        by(each, EACH, |row| row.ops_per_s),
        by(each, REFERENCE, |row| some(row.one_in_flight_ms.p50)),
        by(each, REFERENCE, |row| some(row.at_70_percent_ms.p99)),
        own.and_then(|row| row.failover_ms),
        own.and_then(|row| row.needless_changes).map(|changes| changes as f64),
    ]
}

/// Evaluates the goals, leaving out those without any measurement.
#[must_use]
pub fn goals(rows: &[Row]) -> Vec<Goal> {
    let both =
        figures(rows, (FEDERATED, FEDERATED_ENVELOPE)).into_iter().zip(figures(rows, (EACH, ENVELOPE)));
    let goal = |((what, unit, bound), (measured, byzantine)): (_, (Option<f64>, _))| {
        let is_met = measured.map(|measured| match bound {
            Bound::AtLeast(least) => measured >= least,
            Bound::AtMost(max) => measured <= max,
        });
        Goal { what, unit, bound, measured, is_met, byzantine }
    };
    let is_known = |goal: &Goal| goal.measured.or(goal.byzantine).is_some();
    GOALS.into_iter().zip(both).map(goal).filter(is_known).collect()
}
