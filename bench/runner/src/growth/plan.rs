//! Selects which series to measure, and for how long.

use std::time::Duration;

/// A series of measurements that varies one parameter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ScalingSeries {
    /// The number of replicas.
    Members,
    /// Bytes of an operation.
    Payload,
    /// Requests in a batch.
    Batch,
    /// Clients.
    Clients,
    /// The length of the history.
    History,
    /// A replica that lost its disk.
    CatchUp,
}

impl ScalingSeries {
    /// All of them, in the order of the page.
    pub const ALL: [Self; 6] =
        [Self::Members, Self::Payload, Self::Batch, Self::Clients, Self::History, Self::CatchUp];

    /// Returns the name for `--only` and for the series' file.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Members => "members",
            Self::Payload => "payload",
            Self::Batch => "batch",
            Self::Clients => "clients",
            Self::History => "history",
            Self::CatchUp => "catch-up",
        }
    }

    /// Looks up a series by name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|series| series.name() == name)
    }
}

/// What is measured, and for how long.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The series to measure.
    pub series: Vec<ScalingSeries>,
    /// Whether points are few and short.
    pub is_quick: bool,
    /// How long a load runs before it is measured.
    pub warm_up: Duration,
    /// How long each point is measured.
    pub measured: Duration,
    /// The number of operations in the history series.
    pub operations: u64,
    /// How often a replica is restarted at the end of that history.
    pub restarts: usize,
    /// How much of the load the wiped replica misses in the catch-up series.
    pub missed: Duration,
    /// That load's operations per second. The default is an eighth of the maximum throughput.
    pub rate: Option<u32>,
    /// The command line, for the report.
    pub command: String,
}

impl Plan {
    /// All points, ten seconds each, and ten million operations: some hours.
    #[must_use]
    pub fn full() -> Self {
        Self {
            series: ScalingSeries::ALL.to_vec(),
            is_quick: false,
            warm_up: Duration::from_secs(3),
            measured: Duration::from_secs(10),
            operations: 10_000_000,
            restarts: 5,
            missed: Duration::from_secs(300),
            rate: None,
            command: String::new(),
        }
    }

    /// Fewer and shorter points, with rough figures: minutes.
    #[must_use]
    pub fn quick() -> Self {
        Self {
            is_quick: true,
            warm_up: Duration::from_secs(1),
            measured: Duration::from_secs(3),
            operations: 100_000,
            restarts: 1,
            missed: Duration::from_secs(20),
            ..Self::full()
        }
    }

    fn chosen<const N: usize, const M: usize>(&self, all: [usize; N], quick: [usize; M]) -> Vec<usize> {
        if self.is_quick { quick.to_vec() } else { all.to_vec() }
    }

    /// Returns the cluster sizes to measure.
    #[must_use]
    pub fn members(&self) -> Vec<usize> {
        self.chosen([4, 7, 10, 16, 31], [4, 7, 16, 31])
    }

    /// Bytes of an operation's value.
    #[must_use]
    pub fn payloads(&self) -> Vec<usize> {
        self.chosen([0, 64, 256, 1_024, 4_096, 16_384, 65_536], [0, 256, 4_096, 65_536])
    }

    /// Returns the maximum batch sizes to measure. 0 stands for the default, which grows under
    /// load.
    #[must_use]
    pub fn batches(&self) -> Vec<usize> {
        self.chosen([0, 1, 8, 50, 256, 1_024, 4_096], [0, 1, 50, 1_024, 4_096])
    }

    /// Clients.
    #[must_use]
    pub fn clients(&self) -> Vec<usize> {
        self.chosen([1, 4, 16, 64, 256, 1_024, 4_096], [1, 16, 256, 4_096])
    }
}
