//! The "ladder" benchmark: the write throughput of Outvote and etcd at increasing levels of
//! concurrency.

use crate::report::Row;
use crate::statistics::{median, ratio};
use crate::systems::SigningMode;
use crate::workload::{CpuShare, Workload, figure};
use serde::Serialize;

/// A load of the ladder.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ConcurrencyLevel {
    /// What the table calls it.
    pub words: &'static str,
    /// What Outvote's clients do.
    pub outvote: Workload,
    /// What etcd's do.
    pub etcd: Workload,
    /// The ratio that machines of one size should reach.
    pub goal: Option<f64>,
}

const fn step(words: &'static str, clients: usize, in_flight: usize, goal: f64) -> ConcurrencyLevel {
    let outvote = Workload::Writes { clients, in_flight, signed: SigningMode::Each };
    ConcurrencyLevel { words, outvote, etcd: Workload::writers(clients * in_flight), goal: Some(goal) }
}

/// From one client to as many operations as a machine is kept busy with.
pub const STEPS: [ConcurrencyLevel; 6] = [
    step("1", 1, 1, 1.0),
    step("16", 16, 1, 2.5),
    step("64", 64, 1, 2.0),
    step("256", 256, 1, 2.0),
    step("256 with 4 each", 256, 4, 2.5),
    ConcurrencyLevel {
        words: "64 with envelopes of 50",
        outvote: Workload::Writes { clients: 64, in_flight: 1, signed: SigningMode::Envelope50 },
        // Beyond some thousand etcd does no more.
        etcd: Workload::writers(1024),
        goal: None,
    },
];

/// What both did on one kind of machine, a second.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct ThroughputPair {
    /// The members' machines.
    pub share: CpuShare,
    /// Four byzantine replicas.
    pub outvote: Option<f64>,
    /// etcd with three members.
    pub etcd: Option<f64>,
    /// The first divided by the second.
    pub ratio: Option<f64>,
}

impl ThroughputPair {
    /// Medians over the rounds of what each of both did.
    pub(crate) fn of(share: CpuShare, both: [(Option<&Row>, Workload); 2]) -> Self {
        let [outvote, etcd] = both.map(|(row, work)| figure(row, share, work, |measure| measure.ops_per_s));
        Self { share, outvote, etcd, ratio: ratio(outvote, etcd) }
    }

    /// Whether either of both was measured.
    pub(crate) const fn is_known(&self) -> bool {
        self.outvote.is_some() || self.etcd.is_some()
    }
}

/// A line of the table.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ConcurrencyRow {
    /// The clients.
    pub clients: &'static str,
    /// On one shared machine.
    #[serde(flatten)]
    pub shared: ThroughputPair,
    /// On machines of one size, for each share.
    pub held: Vec<ThroughputPair>,
    /// What the median of their ratios should be at least.
    pub goal: Option<f64>,
    /// Whether it is.
    pub is_met: Option<bool>,
}

/// Medians over the rounds, one line for each step that either of both has climbed.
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
