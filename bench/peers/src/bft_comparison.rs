//! Compares four Outvote replicas in Byzantine mode with other BFT systems.

use crate::report::{EACH, Row, row, some};
use crate::statistics::ratio;
use crate::workload::{CpuShare, Workload, figure};
use serde::Serialize;

/// The system to compare with under equal CPU limits, and the throughput ratio that Outvote should
/// reach.
const GOAL: (&str, f64) = ("cometbft-tuned", 3.0);

/// The results of one BFT system in one CPU configuration.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct BftRow {
    /// The system's name for `--only`.
    pub name: &'static str,
    /// The CPU limit per replica.
    pub share: CpuShare,
    /// Writes per second at saturation.
    pub ops_per_s: Option<f64>,
    /// Outvote's throughput divided by this system's.
    pub writes_ratio: Option<f64>,
    /// The median latency of a single client, in milliseconds.
    pub wait_ms: Option<f64>,
    /// This system's latency divided by Outvote's.
    pub wait_ratio: Option<f64>,
    /// The minimum throughput ratio that Outvote should reach.
    pub goal: Option<f64>,
}

/// Returns true if a system belongs in the BFT comparison.
pub(crate) fn is_rival(name: &str, system: &str, tolerates: &str) -> bool {
    name == EACH || (system != "Outvote" && tolerates.ends_with("lying"))
}

/// Builds the comparison for each CPU configuration. It is empty if no other BFT system was
/// measured.
#[must_use]
pub fn bft_rows(rows: &[Row], machines: &[CpuShare]) -> Vec<BftRow> {
    let all: Vec<&Row> = rows.iter().filter(|row| is_rival(row.name, row.system, row.tolerates)).collect();
    if all.iter().all(|row| row.name == EACH) {
        return Vec::new();
    }
    let figures = |row: Option<&Row>, share: CpuShare| match (row, share) {
        (Some(row), None) => (row.ops_per_s, some(row.one_in_flight_ms.p50)),
        _ => (
            figure(row, share, Workload::Saturated, |measure| measure.ops_per_s),
            figure(row, share, Workload::writers(1), |measure| measure.latency_ms.p50).and_then(some),
        ),
    };
    let rival = |share: CpuShare, other: &Row| {
        let ((ops_per_s, wait_ms), ours) = (figures(Some(other), share), figures(row(rows, EACH), share));
        let goal = (other.name == GOAL.0 && share.is_some()).then_some(GOAL.1);
        let (writes_ratio, wait_ratio) = (ratio(ours.0, ops_per_s), ratio(wait_ms, ours.1));
        BftRow { name: other.name, share, ops_per_s, writes_ratio, wait_ms, wait_ratio, goal }
    };
    machines.iter().flat_map(|share| all.iter().map(|other| rival(*share, other))).collect()
}
