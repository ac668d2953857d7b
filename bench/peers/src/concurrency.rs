//! The "ladder" benchmark: the write throughput of Outvote and etcd at increasing levels of
//! concurrency.

use crate::report::Row;
use crate::statistics::{median, ratio};
use crate::systems::SigningMode;
use crate::workload::{CpuShare, Workload, figure};
use serde::Serialize;

/// One level of concurrency.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ConcurrencyLevel {
    /// The label in the table.
    pub words: &'static str,
    /// The workload for Outvote.
    pub outvote: Workload,
    /// The workload for etcd.
    pub etcd: Workload,
    /// The throughput ratio that Outvote should reach under equal CPU limits.
    pub goal: Option<f64>,
}

const fn step(words: &'static str, clients: usize, in_flight: usize, goal: f64) -> ConcurrencyLevel {
    let outvote = Workload::Writes { clients, in_flight, signed: SigningMode::Each };
    ConcurrencyLevel { words, outvote, etcd: Workload::writers(clients * in_flight), goal: Some(goal) }
}

/// The levels, from one client up to saturation.
pub const STEPS: [ConcurrencyLevel; 6] = [
    step("1", 1, 1, 1.0),
    step("16", 16, 1, 2.5),
    step("64", 64, 1, 2.0),
    step("256", 256, 1, 2.0),
    step("256 with 4 each", 256, 4, 2.5),
    ConcurrencyLevel {
        words: "64 with envelopes of 50",
        outvote: Workload::Writes { clients: 64, in_flight: 1, signed: SigningMode::Envelope50 },
        // More clients than this do not raise etcd's throughput.
        etcd: Workload::writers(1024),
        goal: None,
    },
];

/// The operations per second of Outvote and etcd in one CPU configuration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct ThroughputPair {
    /// The CPU limit per replica.
    pub share: CpuShare,
    /// Outvote with four replicas in Byzantine mode.
    pub outvote: Option<f64>,
    /// etcd with three members.
    pub etcd: Option<f64>,
    /// Outvote's throughput divided by etcd's.
    pub ratio: Option<f64>,
}

impl ThroughputPair {
    /// Computes each system's median throughput over the rounds.
    pub(crate) fn of(share: CpuShare, both: [(Option<&Row>, Workload); 2]) -> Self {
        let [outvote, etcd] = both.map(|(row, work)| figure(row, share, work, |measure| measure.ops_per_s));
        Self { share, outvote, etcd, ratio: ratio(outvote, etcd) }
    }

    /// Returns true if either system was measured.
    pub(crate) const fn is_known(&self) -> bool {
        self.outvote.is_some() || self.etcd.is_some()
    }
}

/// A row of the concurrency table.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ConcurrencyRow {
    /// The label of the concurrency level.
    pub clients: &'static str,
    /// The results without CPU limits.
    #[serde(flatten)]
    pub shared: ThroughputPair,
    /// The results for each CPU limit.
    pub held: Vec<ThroughputPair>,
    /// The minimum for the median ratio across the CPU limits.
    pub goal: Option<f64>,
    /// Whether the goal was met.
    pub is_met: Option<bool>,
}

/// Builds one row for each concurrency level at which either system was measured.
#[must_use]
pub fn concurrency_rows(ours: Option<&Row>, reference: Option<&Row>, shares: &[u16]) -> Vec<ConcurrencyRow> {
    let rung = |step: &ConcurrencyLevel| {
        let pair = |share| ThroughputPair::of(share, [(ours, step.outvote), (reference, step.etcd)]);
        let held: Vec<ThroughputPair> = shares.iter().map(|percent| pair(Some(*percent))).collect();
        let middle = median(&held.iter().filter_map(|pair| pair.ratio).collect::<Vec<_>>());
        let is_met = middle.zip(step.goal).map(|(ratio, goal)| ratio >= goal);
        ConcurrencyRow { clients: step.words, shared: pair(None), held, goal: step.goal, is_met }
    };
    let is_known =
        |rung: &ConcurrencyRow| rung.shared.is_known() || rung.held.iter().any(ThroughputPair::is_known);
    STEPS.iter().map(rung).filter(is_known).collect()
}
