//! Selects the benchmarks to run, and their duration.

use crate::workload::CpuShare;
use std::time::Duration;

/// Bytes of an operation, for everybody.
pub(crate) const PAYLOAD_BYTES: usize = 256;
/// The open loop's share of what a system does at most.
pub(crate) const STEADY_SHARE: f64 = 0.7;

/// The tables of the page; a run measures one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Table {
    /// All systems at their best.
    Systems,
    /// Ours and etcd, while more and more writes are under way.
    Ladder,
    /// Ours and etcd, read.
    Reads,
}

impl Table {
    /// Its machines of one size, in percent of a core: four members and their load fit two cores.
    #[must_use]
    pub fn shares(self) -> Vec<u16> {
        if self == Self::Ladder { vec![20, 30, 40] } else { vec![40] }
    }
}

/// What is measured, and for how long.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// How often all systems take their turn.
    pub rounds: usize,
    /// How long a load runs before it is measured.
    pub warm_up: Duration,
    /// How long is measured.
    pub measured: Duration,
    /// Leaders killed of each system in a round.
    pub kills: usize,
    /// Only systems that are called so; the usual ones if empty.
    pub only: Vec<String>,
    /// Which table.
    pub table: Table,
    /// The sizes of members' machines, in percent of a core; none without control groups.
    pub shares: Vec<u16>,
    /// Whether it is short.
    pub is_quick: bool,
}

impl Plan {
    /// Five rounds: half an hour.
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

    /// One shared machine, and then each size.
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
