//! Compares the read performance of Outvote and etcd, with and without concurrent writes.

use crate::concurrency::ThroughputPair;
use crate::report::Row;
use crate::workload::{CpuShare, Reads, Workload, figure};
use serde::Serialize;

/// The numbers of readers, each with one read in flight.
const READERS: [usize; 3] = [1, 64, 1024];
/// The numbers of concurrent writers. Zero comes first, because one etcd cluster serves all these
/// loads in order.
const WRITERS: [usize; 2] = [0, 16];

fn reader_writer_counts() -> impl Iterator<Item = (usize, usize)> {
    WRITERS.into_iter().flat_map(|writers| READERS.map(|readers| (readers, writers)))
}

/// Returns all read workloads.
pub(crate) fn works() -> Vec<Workload> {
    let both = |(readers, writers)| {
        [Reads::Latest, Reads::Agreed].map(|reads| Workload::Reads { readers, writers, reads })
    };
    reader_writer_counts().flat_map(both).collect()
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
    /// `read` compared with etcd's serializable reads.
    pub agreed: ThroughputPair,
    /// The writes per second of Outvote and etcd during the linearizable reads.
    pub writes_per_s: [Option<f64>; 2],
}

/// Builds one row for each combination of readers and writers at which either system was measured.
#[must_use]
pub fn read_rows(ours: Option<&Row>, reference: Option<&Row>, machines: &[CpuShare]) -> Vec<ReadRow> {
    let reading = |share: CpuShare, (readers, writers)| {
        let work = |reads| Workload::Reads { readers, writers, reads };
        let pair = |reads| ThroughputPair::of(share, [(ours, work(reads)), (reference, work(reads))]);
        let written = |row| figure(row, share, work(Reads::Latest), |measure| measure.writes_per_s);
        let (latest, agreed) = (pair(Reads::Latest), pair(Reads::Agreed));
        ReadRow { readers, writers, latest, agreed, writes_per_s: [ours, reference].map(written) }
    };
    let all = machines.iter().flat_map(|share| reader_writer_counts().map(|crowd| reading(*share, crowd)));
    all.filter(|line| line.latest.is_known() || line.agreed.is_known()).collect()
}
