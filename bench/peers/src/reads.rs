//! Compares the read performance of Outvote and etcd, with and without concurrent writes.

use crate::concurrency::ThroughputPair;
use crate::report::Row;
use crate::workload::{CpuShare, Reads, Workload, figure};
use serde::Serialize;

/// Readers, each with one read under way.
const READERS: [usize; 3] = [1, 64, 1024];
/// Who writes meanwhile. Nobody comes first: one cluster of etcd serves all loads in this order.
const WRITERS: [usize; 2] = [0, 16];

fn crowds() -> impl Iterator<Item = (usize, usize)> {
    WRITERS.into_iter().flat_map(|writers| READERS.map(|readers| (readers, writers)))
}

/// All loads of one kind of machine.
pub(crate) fn works() -> Vec<Workload> {
    let both = |(readers, writers)| {
        [Reads::Latest, Reads::Agreed].map(|reads| Workload::Reads { readers, writers, reads })
    };
    crowds().flat_map(both).collect()
}

/// A line of the table.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ReadRow {
    /// How many read.
    pub readers: usize,
    /// How many write meanwhile.
    pub writers: usize,
    /// `read_latest` beside linearizable reads.
    pub latest: ThroughputPair,
    /// `read` beside serializable reads.
    pub agreed: ThroughputPair,
    /// Writes a second beside the latest reads: Outvote's and etcd's.
    pub writes_per_s: [Option<f64>; 2],
}

/// Medians over the rounds, one line for each crowd that either of both has served.
#[must_use]
pub fn read_rows(ours: Option<&Row>, reference: Option<&Row>, machines: &[CpuShare]) -> Vec<ReadRow> {
    let reading = |share: CpuShare, (readers, writers)| {
        let work = |reads| Workload::Reads { readers, writers, reads };
        let pair = |reads| ThroughputPair::of(share, [(ours, work(reads)), (reference, work(reads))]);
        let written = |row| figure(row, share, work(Reads::Latest), |measure| measure.writes_per_s);
        let (latest, agreed) = (pair(Reads::Latest), pair(Reads::Agreed));
        ReadRow { readers, writers, latest, agreed, writes_per_s: [ours, reference].map(written) }
    };
    let all = machines.iter().flat_map(|share| crowds().map(|crowd| reading(*share, crowd)));
    all.filter(|line| line.latest.is_known() || line.agreed.is_known()).collect()
}
