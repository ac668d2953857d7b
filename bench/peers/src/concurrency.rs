//! The "ladder" benchmark: the write throughput of Outvote and etcd at increasing levels of
//! concurrency.

use crate::results::{Results, THROUGHPUT};
use crate::statistics::Figure;
use crate::systems::names::{EACH, ENVELOPE, REFERENCE};
use crate::workload::{CpuShare, Load, Workload};
use serde::Serialize;

/// One level of concurrency.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ConcurrencyLevel {
    /// The label in the table.
    words: &'static str,
    /// The Outvote system, which determines how operations are signed.
    system: &'static str,
    /// The workload for Outvote.
    outvote: Workload,
    /// The number of etcd's clients.
    etcd_clients: usize,
    /// The throughput ratio that Outvote should reach under equal CPU limits.
    pub(crate) goal: Option<f64>,
}

impl ConcurrencyLevel {
    /// Returns Outvote's load and etcd's.
    #[must_use]
    pub const fn loads(&self, share: CpuShare) -> [Load; 2] {
        [
            Load::new(self.system, share, self.outvote),
            Load::new(REFERENCE, share, Workload::writers(self.etcd_clients)),
        ]
    }

    /// Formats the number of requests in flight.
    pub(crate) fn in_flight(&self) -> String {
        outvote_bench::document::group_digits(self.etcd_clients as f64)
    }
}

const fn step(words: &'static str, clients: usize, in_flight: usize, goal: f64) -> ConcurrencyLevel {
    let outvote = Workload::Writes { clients, in_flight };
    ConcurrencyLevel { words, system: EACH, outvote, etcd_clients: clients * in_flight, goal: Some(goal) }
}

/// The levels, from one client up to saturation.
pub const STEPS: [ConcurrencyLevel; 6] = [
    step("1", 1, 1, 0.85),
    step("16", 16, 1, 2.2),
    step("64", 64, 1, 2.2),
    step("256", 256, 1, 2.2),
    step("256 with 4 each", 256, 4, 2.2),
    ConcurrencyLevel {
        words: "64 with envelopes of 50",
        system: ENVELOPE,
        outvote: Workload::writers(64),
        // More clients than this do not raise etcd's throughput.
        etcd_clients: 1024,
        goal: None,
    },
];

/// Returns the loads of the table.
pub(crate) fn loads(machines: &[CpuShare]) -> Vec<Load> {
    machines.iter().flat_map(|share| STEPS.iter().flat_map(|step| step.loads(*share))).collect()
}

/// The operations per second of Outvote and etcd in one CPU configuration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct ThroughputPair {
    /// The CPU limit per replica.
    pub share: CpuShare,
    /// Outvote with four replicas in Byzantine mode.
    pub outvote: Option<Figure>,
    /// etcd with three members.
    pub etcd: Option<Figure>,
    /// Outvote's throughput divided by etcd's.
    pub ratio: Option<Figure>,
}

impl ThroughputPair {
    /// Compares Outvote's load with etcd's.
    pub(crate) fn of(results: &Results, both: [Load; 2]) -> Self {
        let [outvote, etcd] = both.map(|load| results.figure(load, THROUGHPUT));
        Self { share: both[0].share, outvote, etcd, ratio: results.ratio(both, THROUGHPUT) }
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
    /// The ratio that Outvote should reach under equal CPU limits.
    pub goal: Option<f64>,
}

/// Builds one row for each concurrency level at which either system was measured.
#[must_use]
pub fn concurrency_rows(results: &Results, shares: &[u16]) -> Vec<ConcurrencyRow> {
    let rung = |step: &ConcurrencyLevel| {
        let pair = |share| ThroughputPair::of(results, step.loads(share));
        let held = shares.iter().map(|percent| pair(Some(*percent))).collect();
        ConcurrencyRow { clients: step.words, shared: pair(None), held, goal: step.goal }
    };
    let is_known =
        |rung: &ConcurrencyRow| rung.shared.is_known() || rung.held.iter().any(ThroughputPair::is_known);
    STEPS.iter().map(rung).filter(is_known).collect()
}
