//! Describes individual loads and their results, on clusters that either share the whole machine or
//! have a CPU limit per replica.

use crate::report::Row;
use crate::statistics::{Measurement, median};
use crate::systems::SigningMode;
use serde::Serialize;

/// Each member's share in percent of a core; none where all share the whole machine.
pub type CpuShare = Option<u16>;

/// What a reader asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Reads {
    /// All that anybody was told before: `read_latest`, and etcd's linearizable reads.
    Latest,
    /// What may be a little older: `read`, and etcd's serializable reads.
    Agreed,
}

/// What clients do in a closed loop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Workload {
    /// As many write as do that system best.
    Saturated,
    /// So many write.
    Writes {
        /// Each has a key of its own, where there are keys.
        clients: usize,
        /// Requests of each under way.
        in_flight: usize,
        /// What one signature covers.
        signed: SigningMode,
    },
    /// So many read, while so many write.
    Reads {
        /// Each has one read under way.
        readers: usize,
        /// Each has one write under way.
        writers: usize,
        /// What they ask for.
        reads: Reads,
    },
}

impl Workload {
    /// So many clients, each with one write under way.
    #[must_use]
    pub const fn writers(clients: usize) -> Self {
        Self::Writes { clients, in_flight: 1, signed: SigningMode::Each }
    }

    /// For who watches a run.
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
    /// The members' machines.
    pub share: CpuShare,
    /// What was done.
    pub work: Workload,
    /// What came of it.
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

/// A kind of machine, for people.
pub(crate) fn machine(share: CpuShare) -> String {
    share.map_or_else(|| "one shared machine".to_owned(), |percent| format!("{percent} % of a core each"))
}
