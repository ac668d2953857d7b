//! Selects the benchmarks to run, and their duration.

use crate::workload::CpuShare;
use std::time::Duration;

/// The size of an operation in bytes, for all systems.
pub(crate) const PAYLOAD_BYTES: usize = 256;
/// The open loop's rate, as a fraction of a system's maximum throughput.
pub(crate) const STEADY_SHARE: f64 = 0.7;

/// The tables of the report. A run measures one of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Table {
    /// All systems, each in its best configuration.
    Systems,
    /// Writes of Outvote and etcd at increasing concurrency.
    Ladder,
    /// Reads of Outvote and etcd.
    Reads,
}

impl Table {
    /// Returns the table's CPU limits in percent of a core. Four replicas and their load must fit
    /// on two cores.
    #[must_use]
    pub fn shares(self) -> Vec<u16> {
        if self == Self::Ladder { vec![20, 30, 40] } else { vec![40] }
    }
}

/// The selection and duration of the measurements.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The number of rounds. Each round measures every system.
    pub rounds: usize,
    /// How long a load runs before it is measured.
    pub warm_up: Duration,
    /// How long a load is measured.
    pub measured: Duration,
    /// How often each system's leader is killed per round.
    pub kills: usize,
    /// The names of the systems to measure. If empty, the usual ones are measured.
    pub only: Vec<String>,
    /// The table to measure.
    pub table: Table,
    /// The CPU limits per replica, in percent of a core. Empty if the host has no control groups.
    pub shares: Vec<u16>,
    /// Whether this is a quick run with rough figures.
    pub is_quick: bool,
}

impl Plan {
    /// The full plan: five rounds, which take about half an hour.
    #[must_use]
    pub fn full() -> Self {
        Self {
            rounds: 5,
            warm_up: Duration::from_secs(2),
            measured: Duration::from_secs(5),
            kills: 2,
            only: Vec::new(),
            table: Table::Systems,
            shares: Table::Systems.shares(),
            is_quick: false,
        }
    }

    /// Returns the CPU configurations: no limit, followed by each limit.
    #[must_use]
    pub fn machines(&self) -> Vec<CpuShare> {
        [None].into_iter().chain(self.shares.iter().copied().map(Some)).collect()
    }

    /// One round, with rough figures.
    #[must_use]
    pub fn quick() -> Self {
        Self {
            rounds: 1,
            warm_up: Duration::from_secs(1),
            measured: Duration::from_secs(3),
            is_quick: true,
            ..Self::full()
        }
    }
}
