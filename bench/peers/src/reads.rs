//! Compares the read performance of Outvote and etcd, with and without concurrent writes.

use crate::concurrency::ThroughputPair;
use crate::results::Results;
use crate::statistics::Figure;
use crate::systems::names::{EACH, REFERENCE};
use crate::workload::{CpuShare, Load, Reads, Workload};
use serde::Serialize;

/// The numbers of readers, each with one read in flight.
const READERS: [usize; 3] = [1, 64, 1024];
/// The numbers of concurrent writers.
const WRITERS: [usize; 2] = [0, 16];

fn reader_writer_counts() -> impl Iterator<Item = (usize, usize)> {
    WRITERS.into_iter().flat_map(|writers| READERS.map(|readers| (readers, writers)))
}

/// Returns Outvote's load and etcd's.
fn both(share: CpuShare, (readers, writers): (usize, usize), reads: Reads) -> [Load; 2] {
    [EACH, REFERENCE].map(|system| Load::new(system, share, Workload::Reads { readers, writers, reads }))
}

/// Returns the loads of the table.
pub(crate) fn loads(machines: &[CpuShare]) -> Vec<Load> {
    let rows = machines.iter().flat_map(|share| reader_writer_counts().map(|counts| (*share, counts)));
    let pairs = rows
        .flat_map(|(share, counts)| [Reads::Latest, Reads::Agreed].map(|reads| both(share, counts, reads)));
    pairs.flatten().collect()
}

/// A row of the table of reads.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ReadRow {
    /// The number of readers.
    pub readers: usize,
    /// The number of concurrent writers.
    pub writers: usize,
    /// `read_latest` compared with etcd's linearizable reads.
    pub latest: ThroughputPair,
    /// `read_stale` compared with etcd's serializable reads.
    pub agreed: ThroughputPair,
    /// The writes per second of Outvote and etcd during the linearizable reads.
    pub writes_per_s: [Option<Figure>; 2],
}

/// Builds one row for each combination of readers and writers at which either system was measured.
#[must_use]
pub fn read_rows(results: &Results, machines: &[CpuShare]) -> Vec<ReadRow> {
    let reading = |share: CpuShare, (readers, writers)| {
        let loads = |reads| both(share, (readers, writers), reads);
        let [latest, agreed] =
            [Reads::Latest, Reads::Agreed].map(|reads| ThroughputPair::of(results, loads(reads)));
        let writes_per_s =
            loads(Reads::Latest).map(|load| results.figure(load, |measure| Some(measure.writes_per_s)));
        ReadRow { readers, writers, latest, agreed, writes_per_s }
    };
    let all = machines.iter().flat_map(|share| reader_writer_counts().map(|crowd| reading(*share, crowd)));
    all.filter(|line| line.latest.is_known() || line.agreed.is_known()).collect()
}
