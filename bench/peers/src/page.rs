//! Writes a run's results and plots into the performance documentation. Each section describes its
//! own run, so that the page never describes a method that was not run. A section that shares its
//! run with the table of systems refers to that table instead.

use crate::campaign::OVERLOADED;
use crate::concurrency::ThroughputPair;
use crate::error::PeerError;
use crate::plan::Table;
use crate::plots::{BarChart, bars, ratios};
use crate::report::{PeersReport, Row, Skipped};
use crate::results::THROUGHPUT;
use crate::systems::System;
use crate::workload::{Load, machine};
use crate::{latency_plot, summaries};
use outvote_bench::document::{cell, group_digits, replace_section, wrap_text};
use std::collections::BTreeMap;
use std::path::Path;

/// The marker before the table of ratios, which `--goals` measures.
pub const GOALS_BEGIN: &str = "<!-- goals: written by `cargo xtask bench peers` -->";
/// The marker after the table of ratios.
pub const GOALS_END: &str = "<!-- goals: end -->";
/// The marker before the latency plot.
pub const LATENCY_BEGIN: &str = "<!-- latency: written by `cargo xtask bench peers` -->";
/// The marker after the latency plot.
pub const LATENCY_END: &str = "<!-- latency: end -->";
/// The marker before the concurrency table.
pub const LADDER_BEGIN: &str = "<!-- ladder: written by `cargo xtask bench peers` -->";
/// The marker after the concurrency table.
pub const LADDER_END: &str = "<!-- ladder: end -->";
/// The marker before the table of reads.
pub const READS_BEGIN: &str = "<!-- reads: written by `cargo xtask bench peers` -->";
/// The marker after the table of reads.
pub const READS_END: &str = "<!-- reads: end -->";
/// The marker before the table of growing data.
pub const GROWING_DATA_BEGIN: &str = "<!-- growing data: written by `cargo xtask bench peers` -->";
/// The marker after the table of growing data.
pub const GROWING_DATA_END: &str = "<!-- growing data: end -->";
/// The marker before the table of systems.
pub const BEGIN: &str = "<!-- peers: what stands from here is written by `cargo xtask bench peers` -->";
/// The marker after the table of systems.
pub const END: &str = "<!-- peers: end -->";

const RATIOS_INTRODUCTION: &str = "These ratios are for four replicas in Byzantine mode. In the table's \
                                   first row, Outvote's clients automatically combine several operations \
                                   under one signature. In the other rows, they sign each operation \
                                   separately.";

const LATENCY_INTRODUCTION: &str = "Clients send writes at a fixed rate, the *offered load*, on one shared \
    machine. We measure each write's latency from the time at which it was due to be sent. If any write \
    fails, the round counts as overloaded. Both axes of the chart are logarithmic. Each vertical line runs \
    from the lowest to the highest p99 among the rounds.";

const SETTINGS_INTRODUCTION: &str = "Each round measures the systems in a new random order. Outvote runs \
    with its defaults. For the other systems we try several configurations, and report the best result in \
    each test. The first round measures every configuration, and the second repeats those whose result was \
    within 10 % of the best. All systems write to the same number of keys. The following list describes the \
    clients that reached each system's peak throughput, and the configurations that we tried.";

const GAPS_INTRODUCTION: &str =
    "These measurements failed or are incomplete. Only the first failure of each system is listed:";

/// Replaces the description of a run that the table of systems already describes.
const SAME_RUN: &str = "Measured in the same run as [the table of systems](#comparison-with-other-systems).";

/// Returns the markers around a table's section.
#[must_use]
pub const fn markers(table: Table) -> (&'static str, &'static str) {
    match table {
        Table::Goals => (GOALS_BEGIN, GOALS_END),
        Table::Systems => (BEGIN, END),
        Table::Latency => (LATENCY_BEGIN, LATENCY_END),
        Table::Ladder => (LADDER_BEGIN, LADDER_END),
        Table::Reads => (READS_BEGIN, READS_END),
        Table::GrowingData => (GROWING_DATA_BEGIN, GROWING_DATA_END),
    }
}

/// Formats a table's section, without its markers.
#[must_use]
pub fn section(report: &PeersReport, table: Table) -> String {
    let loads = report.plan.loads(&[table], &report.samples);
    let paragraph = |words: &str| wrap_text(words, "") + "\n";
    let figures = summaries::format(report, table);
    let images = drawings(report, table)
        .into_iter()
        .map(|(file, title, _)| format!("![{title}](performance/{file}.svg)\n"));
    let mut blocks: Vec<String> = match table {
        Table::Goals => {
            vec!["## Ratios to other systems\n".into(), paragraph(RATIOS_INTRODUCTION), figures]
        }
        Table::Latency => {
            let start = ["## Latency against offered load\n".into(), paragraph(LATENCY_INTRODUCTION)];
            start.into_iter().chain(images).chain([figures]).collect()
        }
        _ => [figures].into_iter().chain(images).collect(),
    };
    blocks.push(paragraph(&method(report)));
    let details = format!("{} {}", cpu_limits(report, table), best_settings(report, &loads));
    blocks.push(paragraph(details.trim()));
    if table == Table::Systems {
        blocks.extend([paragraph(SETTINGS_INTRODUCTION), settings(report, &loads)]);
    }
    blocks.push(gaps(report, &loads));
    blocks.retain(|block| !block.trim().is_empty());
    blocks.join("\n")
}

/// Names the command, the machine, the rounds and the versions, which all tables of a run share.
fn method(report: &PeersReport) -> String {
    let rounds = match report.rounds {
        1 => "one round".to_owned(),
        rounds => format!("medians of {rounds} rounds"),
    };
    format!(
        "Measured by `{}`{} on {}: {rounds} of {:.0} s, with {}-byte operations.{}{}",
        report.command,
        if report.in_parts { ", in several parts," } else { "" },
        report.host,
        report.seconds,
        report.payload_bytes,
        if report.quick { " A quick run: its figures are rough." } else { "" },
        versions(report),
    )
}

/// Returns a sentence with the version of each system that the run measured.
fn versions(report: &PeersReport) -> String {
    let loads = report.plan.loads(&report.plan.tables, &report.samples);
    let mut systems: Vec<String> = Vec::new();
    for (_, row, _) in measured_systems(report, &loads) {
        let system = format!("{} {}", row.system, row.version);
        // Outvote and CometBFT are measured in several variants, but each has only one version.
        if !systems.contains(&system) {
            systems.push(system);
        }
    }
    if systems.is_empty() { String::new() } else { format!(" Versions: {}.", systems.join(", ")) }
}

/// Returns a sentence about the equal CPU limits, if the table needs one.
fn cpu_limits(report: &PeersReport, table: Table) -> String {
    let shares: Vec<String> = report.shares.iter().map(|percent| format!("{percent} %")).collect();
    match table {
        Table::Latency | Table::Ladder | Table::GrowingData => String::new(),
        _ if shares.is_empty() => "Equal CPU limits were not measured.".to_owned(),
        Table::Goals => format!("Equal CPU limits give each replica {} of a core.", shares.join(" or ")),
        // These tables name the limit themselves.
        Table::Systems | Table::Reads => String::new(),
    }
}

/// Returns each system that was measured, with its row and the best setting for each of its loads.
fn measured_systems<'a>(
    report: &'a PeersReport,
    loads: &'a [Load],
) -> impl Iterator<Item = (&'a System, &'a Row, Vec<&'a str>)> {
    report.plan.systems.iter().filter_map(|system| {
        let own = loads.iter().filter(|load| load.system == system.about.name);
        let winners: Vec<&str> = own.filter_map(|load| report.samples.best_setting(*load)).collect();
        let row = report.rows.iter().find(|row| row.name == system.about.name && !winners.is_empty())?;
        Some((system, row, winners))
    })
}

/// Returns a sentence with the settings that were the best for at least one load.
fn best_settings(report: &PeersReport, loads: &[Load]) -> String {
    let mut systems: Vec<String> = Vec::new();
    for (system, row, winners) in measured_systems(report, loads) {
        let choices = system.settings().iter().filter(|_| system.settings().len() > 1);
        let best = choices.filter(|setting| winners.contains(&setting.name));
        let names: Vec<String> = best.map(|setting| format!("`{}`", setting.name)).collect();
        if !names.is_empty() {
            systems.push(format!("`{}` ({})", row.name, names.join(", ")));
        }
    }
    if systems.is_empty() {
        String::new()
    } else {
        format!("Configurations that won at least one test: {}.", systems.join(", "))
    }
}

/// Lists each system's clients and settings.
fn settings(report: &PeersReport, loads: &[Load]) -> String {
    let mut text = String::new();
    for (system, row, _) in measured_systems(report, loads) {
        text += &item("", &format!("`{}`: {}.", row.name, row.client));
        for setting in system.settings().iter().filter(|_| system.settings().len() > 1) {
            text += &item("  ", &format!("`{}`: {}.", setting.name, setting.description));
        }
    }
    text
}

/// Lists the errors, and the loads whose figures come from fewer rounds than planned. An overloaded
/// round is not listed, because it is a result that the table's medians include.
fn gaps(report: &PeersReport, loads: &[Load]) -> String {
    let mut text = String::new();
    let affects =
        |skipped: &Skipped, load: &Load| load.system == skipped.name && !skipped.reason.ends_with(OVERLOADED);
    for skipped in report.skipped.iter().filter(|skipped| loads.iter().any(|load| affects(skipped, load))) {
        text += &item("", &format!("`{}`: {}", skipped.name, cell(&without_folders(&skipped.reason))));
    }
    for load in loads {
        let rounds = report.samples.by_round(*load, THROUGHPUT).len();
        if (1..report.rounds).contains(&rounds) {
            let what = format!("`{}`, {}, {}", load.system, machine(load.share), load.work.to_text());
            text += &item("", &format!("{what}: only {rounds} of {} rounds", report.rounds));
        }
    }
    if text.is_empty() { text } else { format!("{GAPS_INTRODUCTION}\n\n{text}") }
}

/// Formats an item of a Markdown list.
fn item(indent: &str, words: &str) -> String {
    format!("{indent}{}\n", wrap_text(&format!("- {words}"), &format!("{indent}  ")))
}

/// Shortens absolute paths to their file names, because the page is read on other machines.
fn without_folders(reason: &str) -> String {
    let words = reason
        .split(' ')
        .map(|word| if word.starts_with('/') { word.rsplit('/').next() } else { Some(word) });
    words.flatten().collect::<Vec<_>>().join(" ")
}

/// The charts below the table of systems.
const BAR_CHARTS: [BarChart; 3] = [
    BarChart {
        file: "peers-throughput",
        title: "Writes a second, saturated (more is better)",
        unit: "a second",
        decimals: 0,
        is_logarithmic: false,
        pick: |row| row.ops_per_s.map(f64::from),
    },
    BarChart {
        file: "peers-one-in-flight",
        title: "Latency of a single client, p50 (logarithmic axis, less is better)",
        unit: "ms",
        decimals: 2,
        is_logarithmic: true,
        pick: |row| Some(row.one_in_flight_ms.p50),
    },
    BarChart {
        file: "peers-failover",
        title: "SIGKILL of the leader to the next commit (less is better)",
        unit: "ms",
        decimals: 0,
        is_logarithmic: false,
        pick: |row| row.failover_ms.map(f64::from),
    },
];

/// Returns each chart's file name, title and SVG source.
fn drawings(report: &PeersReport, table: Table) -> Vec<(&'static str, &'static str, String)> {
    let machines = || report.plan.machines().into_iter();
    match table {
        Table::Goals | Table::Ladder | Table::GrowingData => Vec::new(),
        Table::Latency => {
            let title = "p99 latency against offered load (lower and further right is better)";
            vec![("peers-latency", title, latency_plot::draw(report, title))]
        }
        Table::Systems => BAR_CHARTS.map(|chart| (chart.file, chart.title, bars(report, &chart))).into(),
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

/// Returns the paragraph that describes the run of the page's table of systems.
fn run_of_systems(page: &str) -> Option<&str> {
    let (_, rest) = page.split_once(BEGIN)?;
    let (systems, _) = rest.split_once(END)?;
    systems.split("\n\n").find(|paragraph| paragraph.starts_with("Measured by"))
}

/// Makes the tables below the table of systems refer to its run instead of repeating the paragraph.
fn with_references(page: &str) -> String {
    match (run_of_systems(page), page.split_once(END)) {
        (Some(run), Some((above, below))) => format!("{above}{END}{}", below.replace(run, SAME_RUN)),
        _ => page.to_owned(),
    }
}

/// Undoes `with_references`, so that the other tables keep their description when only the table of
/// systems is measured again.
fn without_references(page: &str) -> String {
    run_of_systems(page).map_or_else(|| page.to_owned(), |run| page.replace(SAME_RUN, run))
}

/// Writes the sections into `performance.md`, and their charts beside it. A table is left out if
/// the page has no marker for it.
///
/// # Errors
/// Fails if a file cannot be read or written, or a section lacks its closing marker.
pub fn write(report: &PeersReport, docs: &Path) -> Result<(), PeerError> {
    let failed = |path: &Path| {
        let path = path.to_path_buf();
        move |source| PeerError::File { path, source }
    };
    let path = docs.join("performance.md");
    let folder = docs.join("performance");
    let mut page = without_references(&std::fs::read_to_string(&path).map_err(failed(&path))?);
    let mut tables = report.plan.tables.clone();
    tables.retain(|table| page.contains(markers(*table).0));
    for table in &tables {
        page = replace_section(&page, markers(*table), &section(report, *table), &path)?;
    }
    std::fs::create_dir_all(&folder).map_err(failed(&folder))?;
    std::fs::write(&path, with_references(&page)).map_err(failed(&path))?;
    for (file, _, drawing) in tables.iter().flat_map(|table| drawings(report, *table)) {
        let path = folder.join(format!("{file}.svg"));
        std::fs::write(&path, drawing).map_err(failed(&path))?;
    }
    Ok(())
}
