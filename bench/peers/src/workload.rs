//! Describes individual loads, on clusters that either share the whole machine or have a CPU limit
//! per replica.

use outvote_bench::load::keys::Keys;
use serde::{Deserialize, Serialize};

/// The CPU limit per replica in percent of a core, or `None` if all share the whole machine.
pub type CpuShare = Option<u16>;

/// The consistency level of reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reads {
    /// Linearizable reads: `read_latest`, and etcd's default.
    Latest,
    /// Reads that may be slightly stale: `read_stale`, and etcd's serializable reads.
    Agreed,
}

/// The behaviour of the clients during a measurement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Workload {
    /// Writes from the number of clients that gives the system its highest throughput.
    Saturated,
    /// Like `Saturated`, but long enough to include checkpoints.
    Sustained {
        /// The keys that are written.
        keys: Keys,
    },
    /// Writes from a given number of clients.
    Writes {
        /// The number of clients.
        clients: usize,
        /// The number of requests in flight per client.
        in_flight: usize,
    },
    /// An open loop: writes start at a constant rate, whether or not earlier ones have finished.
    Offered {
        /// Writes per second.
        rate: u64,
    },
    /// Reads with concurrent writes.
    Reads {
        /// The number of readers, each with one read in flight.
        readers: usize,
        /// The number of writers, each with one write in flight.
        writers: usize,
        /// The consistency level.
        reads: Reads,
    },
    /// A light load, during which the leader is killed once.
    Failover,
}

impl Workload {
    /// A workload of `clients` writers, each with one write in flight.
    #[must_use]
    pub const fn writers(clients: usize) -> Self {
        Self::Writes { clients, in_flight: 1 }
    }

    /// Formats the workload for progress messages.
    pub(crate) fn to_text(self) -> String {
        match self {
            Self::Saturated => "saturated".to_owned(),
            Self::Sustained { keys } => format!("sustained, {} keys", keys.name()),
            Self::Writes { clients, in_flight } => format!("{} writing", clients * in_flight),
            Self::Offered { rate } => format!("{rate} writes a second"),
            Self::Reads { readers, writers, reads } => {
                format!("{readers} reading ({reads:?}), {writers} writing")
            }
            Self::Failover => "leader killed".to_owned(),
        }
    }
}

/// A workload on one system in one CPU configuration. Each round measures it once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Load {
    /// The system's name for `--only`.
    pub system: &'static str,
    /// The CPU limit per replica.
    pub share: CpuShare,
    /// The workload.
    pub work: Workload,
}

impl Load {
    /// Combines a system, a CPU configuration and a workload.
    #[must_use]
    pub const fn new(system: &'static str, share: CpuShare, work: Workload) -> Self {
        Self { system, share, work }
    }
}

/// Formats a CPU configuration.
pub(crate) fn machine(share: CpuShare) -> String {
    share.map_or_else(|| "one shared machine".to_owned(), |percent| format!("{percent} % of a core each"))
}
