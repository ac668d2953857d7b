//! Writes a run's results and plots into the performance documentation. The explanations above the
//! results are not generated.

use crate::concurrency::ThroughputPair;
use crate::error::PeerError;
use crate::goals::Goal;
use crate::plan::Table;
use crate::plots::{bars, ratios};
use crate::report::{PeersReport, Row};
use crate::statistics::Milliseconds;
use crate::tables::{self, number};
use crate::workload::machine;
use outvote_bench::document::{cell, group_digits, milliseconds, replace_section, table, wrap_text};
use std::collections::BTreeMap;
use std::path::Path;

/// The marker before the concurrency table.
pub const LADDER_BEGIN: &str = "<!-- ladder: written by `cargo xtask bench peers` -->";
/// The marker after the concurrency table.
pub const LADDER_END: &str = "<!-- ladder: end -->";
/// The marker before the table of reads.
pub const READS_BEGIN: &str = "<!-- reads: written by `cargo xtask bench peers` -->";
/// The marker after the table of reads.
pub const READS_END: &str = "<!-- reads: end -->";
/// The marker before the table of systems.
pub const BEGIN: &str = "<!-- peers: what stands from here is written by `cargo xtask bench peers` -->";
/// The marker after the table of systems.
pub const END: &str = "<!-- peers: end -->";

const HEAD: [&str; 9] = [
    "system",
    "members",
    "tolerates",
    "writes a second",
    "p50 / p99 saturated",
    "p50 / p99 one in flight",
    "p99 at 70 %",
    "leader killed",
    "missing protections",
];

fn both(latency: Milliseconds) -> String {
    format!("{} / {}", milliseconds(latency.p50), milliseconds(latency.p99))
}

fn cells(row: &Row) -> Vec<String> {
    let variant = if row.variant.is_empty() { String::new() } else { format!(", {}", row.variant) };
    let switched_off =
        if row.switched_off.is_empty() { "nothing".to_owned() } else { row.switched_off.join(", ") };
    vec![
        format!("{}{variant}", row.system),
        row.members.to_string(),
        row.tolerates.to_owned(),
        number(row.ops_per_s),
        both(row.latency_ms),
        both(row.one_in_flight_ms),
        milliseconds(row.at_70_percent_ms.p99),
        row.failover_ms.map_or_else(|| "not measured".to_owned(), milliseconds),
        switched_off,
    ]
}

/// Formats the goals of crash-tolerant mode and their results.
fn goals(report: &PeersReport) -> String {
    if report.goals.is_empty() {
        return String::new();
    }
    let cells = |goal: &Goal| {
        let [own, byzantine] = [goal.measured, goal.byzantine].map(|figure| goal.to_text(figure));
        vec![goal.what.to_owned(), own, goal.allowed(), goal.verdict().to_owned(), byzantine]
    };
    let head = ["", "3 federated replicas", "goal", "", "4 byzantine replicas"];
    "\n".to_owned() + &table(&head, report.goals.iter().map(cells))
}

/// Formats a table with its chart, and a note on how they were produced.
fn beside_etcd(report: &PeersReport, table: &str) -> String {
    let provenance = format!("{}. Made on {} by `{}`.", report.host, report.date, report.command);
    format!("{table}{}\n{}\n{}", shown(report), wrap_text(&provenance, ""), not_measured(report))
}

fn shown(report: &PeersReport) -> String {
    drawings(report).iter().map(|(file, title, _)| format!("\n![{title}](benchmarks/{file}.svg)\n")).collect()
}

/// Lists the measurements that were skipped, with the reasons.
fn not_measured(report: &PeersReport) -> String {
    let mut text = String::new();
    if report.shares.is_empty() {
        text += "\nThis host gives no control groups, so equal CPU limits were not measured.\n";
    }
    if !report.skipped.is_empty() {
        text += "\nNot run, or not to the end:\n\n";
        let reason = |reason: &str| cell(&without_folders(reason));
        text += &list(
            report.skipped.iter().map(|skipped| format!("`{}`: {}", skipped.name, reason(&skipped.reason))),
        );
    }
    text
}

/// Formats a Markdown list.
fn list(entries: impl Iterator<Item = String>) -> String {
    entries.map(|entry| wrap_text(&format!("- {entry}"), "  ") + "\n").collect()
}

/// Formats the run's section, without its markers.
#[must_use]
pub fn section(report: &PeersReport) -> String {
    match report.table {
        Table::Systems => systems(report),
        Table::Ladder => beside_etcd(report, &tables::ladder(report)),
        Table::Reads => beside_etcd(report, &tables::reads(report)),
    }
}

fn systems(report: &PeersReport) -> String {
    let about = format!(
        "**This run.** {}. {} bytes an operation, {} of {:.0} s for each load. {}Made on {} by `{}`.",
        report.host,
        report.payload_bytes,
        if report.rounds == 1 { "one round".to_owned() } else { format!("{} rounds", report.rounds) },
        report.seconds,
        if report.quick { "A quick run: its figures are rough. " } else { "" },
        report.date,
        report.command
    );
    let mut text = wrap_text(&about, "") + "\n\n" + &table(&HEAD, report.rows.iter().map(cells));
    if !report.rivals.is_empty() {
        text += &format!("\n{}", tables::rivals(report));
    }
    text += &goals(report);
    text += &shown(report);
    text += "\nVersions, and the client settings that gave each system its highest throughput:\n\n";
    text += &list(
        report
            .rows
            .iter()
            .map(|row| format!("`{}`, {} {}: {}.", row.name, row.system, row.version, row.client)),
    );
    text += &list(report.rows.iter().filter_map(|row| {
        let note = row.rounds.iter().find_map(|round| round.remark.as_ref())?;
        Some(format!("`{}`, {}.", row.name, cell(&without_folders(note))))
    }));
    text += &not_measured(report);
    text.trim_end().to_owned() + "\n"
}

/// Shortens absolute paths to their file names, because the page is read on other machines.
fn without_folders(reason: &str) -> String {
    let words = reason
        .split(' ')
        .map(|word| if word.starts_with('/') { word.rsplit('/').next() } else { Some(word) });
    words.flatten().collect::<Vec<_>>().join(" ")
}

type Pick = fn(&Row) -> Option<f64>;

/// Each chart's file name, title, unit, decimals and value.
fn plots() -> [(&'static str, &'static str, &'static str, usize, Pick); 4] {
    [
        ("peers-throughput", "Writes a second, saturated (more is better)", "a second", 0, |row| {
            row.ops_per_s
        }),
        ("peers-one-in-flight", "Latency of a single client, p50 (less is better)", "ms", 2, |row| {
            Some(row.one_in_flight_ms.p50)
        }),
        ("peers-steady", "Latency at 70 % of saturation, p99 (less is better)", "ms", 1, |row| {
            Some(row.at_70_percent_ms.p99)
        }),
        ("peers-failover", "SIGKILL of the leader to the next commit (less is better)", "ms", 0, |row| {
            row.failover_ms
        }),
    ]
}

/// Returns each chart's file name, title and SVG source.
fn drawings(report: &PeersReport) -> Vec<(&'static str, &'static str, String)> {
    let machines = || [None].into_iter().chain(report.shares.iter().copied().map(Some));
    match report.table {
        Table::Systems => plots()
            .map(|(file, title, unit, decimals, pick)| {
                (file, title, bars(report, title, unit, decimals, pick))
            })
            .into(),
        Table::Ladder => {
            let title = "Signed writes relative to etcd, by number of clients (more is better)";
            // Leave out multi-operation requests, whose bars would dwarf the others.
            let rungs = report.ladder.iter().filter(|rung| rung.goal.is_some());
            let groups =
                rungs.map(|rung| (rung.clients.to_owned(), [&[rung.shared], &rung.held[..]].concat()));
            let legend: Vec<String> = machines().map(machine).collect();
            vec![("peers-ladder", title, ratios(title, &legend, &groups.collect::<Vec<_>>()))]
        }
        Table::Reads => {
            let title = "Reads relative to etcd (more is better)";
            let both = |share| {
                ["read_latest by linearizable", "read by serializable"]
                    .map(|reads| format!("{reads}, {}", machine(share)))
            };
            let legend: Vec<String> = machines().flat_map(both).collect();
            vec![("peers-reads", title, ratios(title, &legend, &read_groups(report)))]
        }
    }
}

/// Groups the read results by the numbers of readers and writers.
fn read_groups(report: &PeersReport) -> Vec<(String, Vec<ThroughputPair>)> {
    let mut read_groups: BTreeMap<_, Vec<ThroughputPair>> = BTreeMap::new();
    for line in &report.reads {
        let pairs = read_groups.entry((line.writers, line.readers)).or_default();
        // Insert placeholders for an unmeasured configuration, so that the bars still match the
        // legend.
        if line.latest.share.is_some() && pairs.is_empty() {
            pairs.extend([ThroughputPair::default(); 2]);
        }
        pairs.extend([line.latest, line.agreed]);
    }
    let name =
        |writers, readers: usize| format!("{} reading, {writers} writing", group_digits(readers as f64));
    read_groups.into_iter().map(|((writers, readers), pairs)| (name(writers, readers), pairs)).collect()
}

/// Writes the section into `reference/benchmarks.md`, and its charts beside it.
///
/// # Errors
/// Fails if a file cannot be read or written, or the page lacks the markers.
pub fn write(report: &PeersReport, docs: &Path) -> Result<(), PeerError> {
    let failed = |path: &Path| {
        let path = path.to_path_buf();
        move |source| PeerError::File { path, source }
    };
    let markers = match report.table {
        Table::Systems => (BEGIN, END),
        Table::Ladder => (LADDER_BEGIN, LADDER_END),
        Table::Reads => (READS_BEGIN, READS_END),
    };
    let (path, folder) = (docs.join("reference/benchmarks.md"), docs.join("reference/benchmarks"));
    let page = std::fs::read_to_string(&path).map_err(failed(&path))?;
    let page = replace_section(&page, markers, &section(report), &path)?;
    std::fs::create_dir_all(&folder).map_err(failed(&folder))?;
    std::fs::write(&path, page).map_err(failed(&path))?;
    for (file, _, drawing) in drawings(report) {
        let path = folder.join(format!("{file}.svg"));
        std::fs::write(&path, drawing).map_err(failed(&path))?;
    }
    Ok(())
}
