//! Formats the shortened tables of the manual. They omit the goals, and every load that another
//! table already shows, so that the manual has one version of each figure.

use crate::bft_comparison::BftRow;
use crate::concurrency::{ConcurrencyRow, ThroughputPair};
use crate::goals::Goal;
use crate::latency::LatencyPoint;
use crate::plan::Table;
use crate::report::PeersReport;
use crate::tables::{self, RATE, TIME, TIMES, spread, value};
use crate::workload::machine;
use outvote_bench::document::table;

/// Formats the manual's version of one of the report's tables.
pub(crate) fn format(report: &PeersReport, which: Table) -> String {
    match which {
        Table::Goals => ratios(report),
        Table::Systems => tables::systems(report) + &limited_systems(report),
        Table::Latency => latency(report),
        Table::Ladder => ladder(report),
        Table::Reads => tables::reads(report, pair),
        Table::GrowingData => tables::growing_data(report),
    }
}

fn pair(pair: &ThroughputPair) -> String {
    let rates = format!("{} / {}", value(pair.outvote, RATE), value(pair.etcd, RATE));
    if pair.ratio.is_some() { format!("{rates} = {}", spread(pair.ratio, TIMES)) } else { rates }
}

fn ratios(report: &PeersReport) -> String {
    let cells = |goal: &Goal| vec![goal.what.clone(), spread(goal.measured, TIMES)];
    table(&["Outvote's", "ratio"], report.goals.iter().map(cells))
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

/// Gives each system one row. The chart beside this table shows the ranges.
fn latency(report: &PeersReport) -> String {
    let point = |point: &LatencyPoint| {
        let [p50, p99] = [point.p50_ms, point.p99_ms].map(|figure| TIME(figure.value).replace(" ms", ""));
        format!("{}: {p50} / {p99}", RATE(point.rate as f64))
    };
    let cells = |points: &[LatencyPoint]| {
        let name = report.short_name(points.first()?.name);
        Some(vec![name, points.iter().map(point).collect::<Vec<_>>().join("; ")])
    };
    let systems = report.latency.chunk_by(|one, next| one.name == next.name);
    table(&["system", "offered writes a second: p50 / p99 in ms"], systems.filter_map(cells))
}

/// The table of systems has a single client and saturation, and the ratios cover the CPU limits.
fn ladder(report: &PeersReport) -> String {
    let cells = |row: &ConcurrencyRow| vec![row.clients.to_owned(), spread(row.shared.ratio, TIMES)];
    let rows = report.ladder.iter().filter(|row| row.is_intermediate());
    table(&["clients", "writes on one shared machine, relative to etcd"], rows.map(cells))
}
