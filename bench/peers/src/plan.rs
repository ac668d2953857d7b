//! Selects the tables to measure, and lists the loads that they need.

use crate::results::Results;
use crate::systems::{Kind, SigningMode, System};
use crate::workload::{CpuShare, Load, Workload};
use crate::{bft_comparison, concurrency, goals, growing_data, latency, reads};
use std::time::Duration;

/// The size of an operation in bytes, for all systems.
pub(crate) const PAYLOAD_BYTES: usize = 256;

/// The tables of the report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Table {
    /// Outvote's performance goals.
    Goals,
    /// Throughput, single-client latency and failover of all systems.
    Systems,
    /// Latency against offered load.
    Latency,
    /// Writes of Outvote and etcd at increasing concurrency.
    Ladder,
    /// Reads of Outvote and etcd.
    Reads,
    /// Writes to a fixed set of keys, and to a new key each time.
    GrowingData,
}

/// The selection and duration of the measurements.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The number of rounds. Each round measures every load.
    pub rounds: usize,
    /// How long a load runs before it is measured.
    pub warm_up: Duration,
    /// How long a load is measured.
    pub measured: Duration,
    /// The systems that may be measured.
    pub systems: Vec<System>,
    /// The tables to measure.
    pub tables: Vec<Table>,
    /// The CPU limits per replica, in percent of a core.
    pub shares: Vec<u16>,
    /// Whether this is a quick run with rough figures.
    pub is_quick: bool,
}

impl Plan {
    /// The full plan: five rounds of ten seconds.
    #[must_use]
    pub fn full(systems: Vec<System>) -> Self {
        Self {
            rounds: 5,
            warm_up: Duration::from_secs(1),
            measured: Duration::from_secs(10),
            systems,
            tables: vec![Table::Goals, Table::Systems, Table::Latency],
            // Four replicas and their load must fit on two cores.
            shares: vec![40],
            is_quick: false,
        }
    }

    /// One short round, with rough figures.
    #[must_use]
    pub fn quick(systems: Vec<System>) -> Self {
        Self { rounds: 1, measured: Duration::from_secs(3), is_quick: true, ..Self::full(systems) }
    }

    /// Returns how long a workload is measured.
    pub(crate) fn duration_of(&self, work: Workload) -> Duration {
        match work {
            Workload::Sustained { .. } => self.measured * growing_data::DURATION_FACTOR,
            _ => self.measured,
        }
    }

    /// Returns the CPU configurations: no limit, followed by each limit.
    #[must_use]
    pub fn machines(&self) -> Vec<CpuShare> {
        [None].into_iter().chain(self.shares.iter().copied().map(Some)).collect()
    }

    /// Returns the loads of some tables. Loads that are compared follow each other, and a load that
    /// several tables share appears once. The rates of the open loops depend on the maximum
    /// throughputs in `results`, so these loads are missing until those have been measured.
    #[must_use]
    pub fn loads(&self, tables: &[Table], results: &Results) -> Vec<Load> {
        let mut loads = Vec::new();
        for load in tables.iter().flat_map(|table| self.loads_of(*table, results)) {
            if !loads.contains(&load) && self.systems.iter().any(|system| system.about.name == load.system) {
                loads.push(load);
            }
        }
        loads
    }

    fn loads_of(&self, table: Table, results: &Results) -> Vec<Load> {
        match table {
            Table::Goals => goals::loads(&self.shares, results),
            Table::Systems => {
                let of_all = |work| {
                    let systems = self.systems.iter().filter(move |system| is_in_main_table(system, work));
                    systems.map(move |system| Load::new(system.about.name, None, work))
                };
                let works = [Workload::Saturated, Workload::writers(1), Workload::Failover];
                works.into_iter().flat_map(of_all).chain(bft_comparison::loads(self)).collect()
            }
            Table::Latency => latency::loads(results),
            Table::Ladder => concurrency::loads(&self.machines()),
            Table::Reads => reads::loads(&self.machines()),
            Table::GrowingData => growing_data::loads(),
        }
    }
}

/// Outvote's failover does not depend on the signing mode, and a single replica has no successor.
fn is_in_main_table(system: &System, work: Workload) -> bool {
    let is_batched = matches!(system.kind, Kind::Ours(ours) if ours.signed != SigningMode::Each);
    work != Workload::Failover || (system.about.members > 1 && !is_batched)
}
