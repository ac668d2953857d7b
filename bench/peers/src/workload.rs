//! Describes individual loads and their results, on clusters that either share the whole machine or
//! have a CPU limit per replica.

use crate::report::Row;
use crate::statistics::{Measurement, median};
use crate::systems::SigningMode;
use serde::Serialize;

/// The CPU limit per replica in percent of a core, or `None` if all share the whole machine.
pub type CpuShare = Option<u16>;

/// The consistency level of reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Reads {
    /// Linearizable reads: `read_latest`, and etcd's default.
    Latest,
    /// Reads that may be slightly stale: `read`, and etcd's serializable reads.
    Agreed,
}

/// A closed-loop workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Workload {
    /// Writes from the number of clients that gives the system its highest throughput.
    Saturated,
    /// Writes from a given number of clients.
    Writes {
        /// The number of clients. In Outvote, each has its own key.
        clients: usize,
        /// The number of requests in flight per client.
        in_flight: usize,
        /// How the operations are signed.
        signed: SigningMode,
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
}

impl Workload {
    /// A workload of `clients` writers, each with one write in flight.
    #[must_use]
    pub const fn writers(clients: usize) -> Self {
        Self::Writes { clients, in_flight: 1, signed: SigningMode::Each }
    }

    /// Formats the workload for progress messages.
    pub(crate) fn to_text(self) -> String {
        match self {
            Self::Saturated => "saturated".to_owned(),
            Self::Writes { clients, in_flight, signed: SigningMode::Each } => {
                format!("{} writing", clients * in_flight)
            }
            Self::Writes { clients, .. } => format!("{clients} writing envelopes"),
            Self::Reads { readers, writers, reads } => {
                format!("{readers} reading ({reads:?}), {writers} writing")
            }
        }
    }
}

/// One load of one round.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Point {
    /// The CPU limit per replica.
    pub share: CpuShare,
    /// The workload.
    pub work: Workload,
    /// The result.
    pub measure: Measurement,
}

/// The median over the rounds of a figure of one load, if it was measured.
pub(crate) fn figure(
    row: Option<&Row>,
    share: CpuShare,
    work: Workload,
    pick: fn(&Measurement) -> f64,
) -> Option<f64> {
    let points = row?.rounds.iter().flat_map(|round| &round.points);
    let same = points.filter(|point| (point.share, point.work) == (share, work));
    median(&same.map(|point| pick(&point.measure)).collect::<Vec<_>>())
}

/// Formats a CPU configuration.
pub(crate) fn machine(share: CpuShare) -> String {
    share.map_or_else(|| "one shared machine".to_owned(), |percent| format!("{percent} % of a core each"))
}
