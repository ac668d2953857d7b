//! Formats the complete tables for the terminal. The manual shares some of them.

use crate::bft_comparison::BftRow;
use crate::concurrency::{ConcurrencyRow, ThroughputPair};
use crate::goals::{Bound, Goal};
use crate::growing_data::GrowingDataRow;
use crate::latency::LatencyPoint;
use crate::plan::Table;
use crate::reads::ReadRow;
use crate::report::{PeersReport, Row};
use crate::statistics::{Figure, Milliseconds};
use crate::workload::machine;
use outvote_bench::document::{group_digits, milliseconds, table};

const ABSENT: &str = "not measured";

/// Formats one value.
pub(crate) type Format = fn(f64) -> String;
pub(crate) const RATE: Format = group_digits;
pub(crate) const TIMES: Format =
    |ratio| if ratio.is_finite() { format!("{ratio:.2}") } else { "overloaded".to_owned() };
pub(crate) const TIME: Format = |ms| if ms.is_finite() { milliseconds(ms) } else { "overloaded".to_owned() };

pub(crate) fn value(figure: Option<Figure>, format: Format) -> String {
    figure.map_or_else(|| ABSENT.to_owned(), |figure| format(figure.value))
}

/// Formats the range of the rounds. It is empty if they do not differ.
fn range(figure: Option<Figure>, format: Format) -> String {
    let ends = figure.map(|figure| (format(figure.lowest), format(figure.highest)));
    let different = ends.filter(|(lowest, highest)| lowest != highest);
    different.map_or_else(String::new, |(lowest, highest)| {
        format!("{} to {highest}", lowest.trim_end_matches(" ms"))
    })
}

fn in_brackets(range: &str) -> String {
    if range.is_empty() { String::new() } else { format!(" ({range})") }
}

/// Formats a figure, followed by its range.
pub(crate) fn spread(figure: Option<Figure>, format: Format) -> String {
    value(figure, format) + &in_brackets(&range(figure, format))
}

fn pair(pair: &ThroughputPair) -> String {
    let rates = format!("{} / {}", spread(pair.outvote, RATE), spread(pair.etcd, RATE));
    match pair.ratio {
        Some(ratio) => format!("{rates} = **{:.2}**{}", ratio.value, in_brackets(&range(pair.ratio, TIMES))),
        None if pair.is_known() => rates,
        None => ABSENT.to_owned(),
    }
}

/// Formats one of the report's tables.
pub(crate) fn format(report: &PeersReport, which: Table) -> String {
    match which {
        Table::Goals => goals(report),
        Table::Systems if report.rivals.is_empty() => systems(report),
        Table::Systems => systems(report) + "\n" + &rivals(report),
        Table::Latency => latency(report),
        Table::Ladder => ladder(report),
        Table::Reads => reads(report, pair),
        Table::GrowingData => growing_data(report),
    }
}

pub(crate) fn growing_data(report: &PeersReport) -> String {
    let cells = |row: &GrowingDataRow| {
        let rates = [row.fixed, row.random, row.growing].map(|figure| spread(figure, RATE));
        [report.short_name(row.name)].into_iter().chain(rates).collect::<Vec<_>>()
    };
    let head = ["writes a second", "fixed keys", "new random keys", "new growing keys"];
    table(&head, report.growing_data.iter().map(cells))
}

fn goals(report: &PeersReport) -> String {
    let cells = |goal: &Goal| {
        let bound = match goal.bound {
            Bound::AtLeast(least) => format!("at least {least}"),
            Bound::AtMost(most) => format!("at most {most}"),
        };
        let verdict = goal.is_met.map_or("", |is_met| if is_met { "met" } else { "**missed**" });
        vec![goal.what.clone(), spread(goal.measured, TIMES), bound, verdict.to_owned()]
    };
    table(&["ratio", "measured", "goal", "result"], report.goals.iter().map(cells))
}

/// The web app's tour reads the columns "writes a second" and "p50 / p99 one in flight", so their
/// ranges have columns of their own.
pub(crate) fn systems(report: &PeersReport) -> String {
    let both = |latency: Milliseconds| format!("{} / {}", TIME(latency.p50), TIME(latency.p99));
    let cells = |row: &Row| {
        let variant = if row.variant.is_empty() { String::new() } else { format!(", {}", row.variant) };
        vec![
            format!("{}{variant}", row.system),
            row.members.to_string(),
            row.tolerates.to_owned(),
            value(row.ops_per_s, RATE),
            range(row.ops_per_s, RATE),
            both(row.latency_ms),
            both(row.one_in_flight_ms),
            range(row.one_in_flight_p50, TIME),
            spread(row.failover_ms, TIME),
            if row.switched_off.is_empty() { "nothing".to_owned() } else { row.switched_off.join(", ") },
        ]
    };
    let head = [
        "system",
        "members",
        "tolerates",
        "writes a second",
        "range",
        "p50 / p99 saturated",
        "p50 / p99 one in flight",
        "range of p50",
        "leader killed",
        "missing protections",
    ];
    table(&head, report.rows.iter().map(cells))
}

fn rivals(report: &PeersReport) -> String {
    let cells = |rival: &BftRow| {
        vec![
            machine(rival.share),
            report.short_name(rival.name),
            spread(rival.ops_per_s, RATE),
            spread(rival.writes_ratio, TIMES),
            spread(rival.wait_ms, TIME),
            spread(rival.wait_ratio, TIMES),
        ]
    };
    let head = [
        "setup",
        "BFT system",
        "writes a second",
        "Outvote, each signed / this system",
        "single-client latency, p50",
        "this system / Outvote",
    ];
    table(&head, report.rivals.iter().map(cells))
}

fn latency(report: &PeersReport) -> String {
    let cells = |point: &LatencyPoint| {
        let [p50, p99] = [point.p50_ms, point.p99_ms].map(|figure| spread(Some(figure), TIME));
        vec![report.short_name(point.name), RATE(point.rate as f64), p50, p99]
    };
    table(&["system", "offered writes a second", "p50", "p99"], report.latency.iter().map(cells))
}

fn ladder(report: &PeersReport) -> String {
    let head: Vec<String> = report.plan.machines().into_iter().map(machine).collect();
    let head: Vec<&str> = ["clients"].into_iter().chain(head.iter().map(String::as_str)).collect();
    let cells = |rung: &ConcurrencyRow| {
        let pairs = [&rung.shared].into_iter().chain(&rung.held).map(pair);
        [rung.clients.to_owned()].into_iter().chain(pairs).collect()
    };
    table(&head, report.ladder.iter().map(cells))
}

/// `pair` formats the cells that compare Outvote with etcd.
pub(crate) fn reads(report: &PeersReport, pair: fn(&ThroughputPair) -> String) -> String {
    let cells = |line: &ReadRow| {
        let [ours, theirs] = line.writes_per_s.map(|writes| value(writes, RATE));
        vec![
            machine(line.latest.share),
            group_digits(line.readers as f64),
            line.writers.to_string(),
            pair(&line.latest),
            pair(&line.agreed),
            if line.writers == 0 { String::new() } else { format!("{ours} / {theirs}") },
        ]
    };
    let head = [
        "setup",
        "readers",
        "writers",
        "`read_latest` / linearizable",
        "`read_stale` / serializable",
        "concurrent writes a second",
    ];
    table(&head, report.reads.iter().map(cells))
}
