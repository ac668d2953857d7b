//! Formats tables that compare Outvote with other systems, both on a shared machine and with a CPU
//! limit per replica, for the documentation and the terminal.

use crate::bft_comparison::BftRow;
use crate::concurrency::{ConcurrencyRow, ThroughputPair};
use crate::reads::ReadRow;
use crate::report::{PeersReport, row};
use crate::workload::machine;
use outvote_bench::document::{group_digits, milliseconds, table};

const ABSENT: &str = "not measured";

/// Formats a rate, which may be missing.
pub(crate) fn number(value: Option<f64>) -> String {
    value.map_or_else(|| ABSENT.to_owned(), group_digits)
}

fn times(ratio: Option<f64>) -> String {
    ratio.map_or_else(|| ABSENT.to_owned(), |ratio| format!("{ratio:.2}"))
}

fn pair(pair: &ThroughputPair) -> String {
    let rates = format!("{} / {}", number(pair.outvote), number(pair.etcd));
    match pair.ratio {
        Some(ratio) => format!("{rates} = **{ratio:.2}**"),
        None if pair.is_known() => rates,
        None => ABSENT.to_owned(),
    }
}

fn verdict(goal: Option<f64>, is_met: Option<bool>) -> String {
    let word = is_met.map_or("", |is_met| if is_met { ": met" } else { ": missed" });
    goal.map_or_else(String::new, |goal| format!("{goal}{word}"))
}

/// Formats the writes per second at each concurrency level.
pub(crate) fn ladder(report: &PeersReport) -> String {
    let is_held = !report.shares.is_empty();
    let mut head = vec!["clients".to_owned(), machine(None)];
    head.extend(report.shares.iter().enumerate().map(|(place, percent)| match place {
        0 => format!("equal CPU limits: {percent} % of a core"),
        _ => format!("{percent} %"),
    }));
    head.extend(is_held.then(|| "goal".to_owned()));
    let cells = |rung: &ConcurrencyRow| {
        let pairs = [&rung.shared].into_iter().chain(&rung.held).map(pair);
        let goal = is_held.then(|| verdict(rung.goal, rung.is_met));
        [rung.clients.to_owned()].into_iter().chain(pairs).chain(goal).collect()
    };
    table(&head.iter().map(String::as_str).collect::<Vec<_>>(), report.ladder.iter().map(cells))
}

/// Formats the reads per second for each number of readers and writers.
pub(crate) fn reads(report: &PeersReport) -> String {
    let cells = |line: &ReadRow| {
        let [ours, theirs] = line.writes_per_s.map(number);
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
        "`read` / serializable",
        "concurrent writes a second",
    ];
    table(&head, report.reads.iter().map(cells))
}

/// Formats the BFT comparison. It is empty if no other BFT system was measured.
pub(crate) fn rivals(report: &PeersReport) -> String {
    if report.rivals.is_empty() {
        return String::new();
    }
    let cells = |rival: &BftRow| {
        let name = row(&report.rows, rival.name).map(|row| row.short_name()).unwrap_or_default();
        let is_met = rival.writes_ratio.zip(rival.goal).map(|(ratio, goal)| ratio >= goal);
        vec![
            machine(rival.share),
            name,
            number(rival.ops_per_s),
            times(rival.writes_ratio),
            verdict(rival.goal, is_met),
            milliseconds(rival.wait_ms.unwrap_or_default()),
            times(rival.wait_ratio),
        ]
    };
    let head = [
        "setup",
        "BFT system",
        "writes a second",
        "Outvote / this system",
        "goal",
        "single-client latency, p50",
        "this system / Outvote",
    ];
    table(&head, report.rivals.iter().map(cells))
}
