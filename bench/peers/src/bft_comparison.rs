//! Compares four Outvote replicas in Byzantine mode with other BFT systems.

use crate::report::{EACH, Row, row, some};
use crate::statistics::ratio;
use crate::workload::{CpuShare, Workload, figure};
use serde::Serialize;

/// Ours should write so many times as much as this row, on machines of one size.
const GOAL: (&str, f64) = ("cometbft-tuned", 3.0);

/// A system on one kind of machine.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct BftRow {
    /// What `--only` calls its row.
    pub name: &'static str,
    /// The members' machines.
    pub share: CpuShare,
    /// What it writes when saturated, a second.
    pub ops_per_s: Option<f64>,
    /// What ours writes, divided by that.
    pub writes_ratio: Option<f64>,
    /// How long a client that is alone waits: p50, milliseconds.
    pub wait_ms: Option<f64>,
    /// That, divided by the wait for ours.
    pub wait_ratio: Option<f64>,
    /// What the ratio of writes should be at least.
    pub goal: Option<f64>,
}

/// Whether a system is among those that are held against each other here.
pub(crate) fn is_rival(name: &str, system: &str, tolerates: &str) -> bool {
    name == EACH || (system != "Outvote" && tolerates.ends_with("lying"))
}

/// Ours and the others, machine by machine; nothing where no other was measured.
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
