//! Formats the shortened tables of the manual. They omit every load that another table already
//! shows, so that the manual has one version of each figure.

use crate::bft_comparison::BftRow;
use crate::concurrency::ThroughputPair;
use crate::report::PeersReport;
use crate::tables::{self, RATE, TIME, TIMES, spread, value};
use crate::workload::machine;
use outvote_bench::document::table;

/// Formats the table of systems, followed by their results under each CPU limit.
pub(crate) fn systems(report: &PeersReport) -> String {
    tables::systems(report) + &limited_systems(report)
}

/// Formats the table of reads, with ranges only for the ratios.
pub(crate) fn reads(report: &PeersReport) -> String {
    tables::reads(report, pair)
}

fn pair(pair: &ThroughputPair) -> String {
    let rates = format!("{} / {}", value(pair.outvote, RATE), value(pair.etcd, RATE));
    if pair.ratio.is_some() { format!("{rates} = {}", spread(pair.ratio, TIMES)) } else { rates }
}

/// Lists the BFT systems under CPU limits. The table of systems has their results without limits.
fn limited_systems(report: &PeersReport) -> String {
    let cells = |row: &BftRow| {
        vec![report.short_name(row.name), spread(row.ops_per_s, RATE), spread(row.wait_ms, TIME)]
    };
    let of_share = |percent: &u16| {
        let share = Some(*percent);
        let rows: Vec<_> = report.rivals.iter().filter(|row| row.share == share).map(cells).collect();
        let head = [&machine(share), "writes a second", "p50 one in flight"];
        (!rows.is_empty()).then(|| format!("\n{}", table(&head, rows)))
    };
    report.shares.iter().filter_map(of_share).collect()
}
