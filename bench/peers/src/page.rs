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
use crate::{summaries, tables};
use outvote_bench::document::{cell, group_digits, replace_section, wrap_text};
use std::collections::BTreeMap;
use std::path::Path;

/// The marker before the table of reads.
const READS_BEGIN: &str = "<!-- reads: written by `cargo xtask bench peers` -->";
/// The marker after the table of reads.
const READS_END: &str = "<!-- reads: end -->";
/// The marker before the table of growing data.
const GROWING_DATA_BEGIN: &str = "<!-- growing data: written by `cargo xtask bench peers` -->";
/// The marker after the table of growing data.
const GROWING_DATA_END: &str = "<!-- growing data: end -->";
/// The marker before the table of systems.
pub const BEGIN: &str = "<!-- peers: what stands from here is written by `cargo xtask bench peers` -->";
/// The marker after the table of systems.
pub const END: &str = "<!-- peers: end -->";

const SETTINGS_INTRODUCTION: &str = "Each round measures the systems in a new random order. Outvote runs \
    with its defaults. For the other systems we try several configurations, and report the best result in \
    each test. The first round measures every configuration, and the second repeats those whose result was \
    within 10 % of the best. All systems write to the same number of keys. The following list describes the \
    clients that reached each system's peak throughput, and the configurations that we tried.";

const GAPS_INTRODUCTION: &str =
    "These measurements failed or are incomplete. Only the first failure of each system is listed:";

/// Replaces the description of a run that the table of systems already describes.
const SAME_RUN: &str = "Measured in the same run as [the table of systems](#comparison-with-other-systems).";

/// The sections of the page. The report's other tables appear only on the terminal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Section {
    /// The table of systems, which describes their settings.
    Systems,
    /// The table of growing data.
    GrowingData,
    /// The table of reads.
    Reads,
}

impl Section {
    /// All sections, in the page's order.
    pub const ALL: [Self; 3] = [Self::Systems, Self::GrowingData, Self::Reads];

    /// Returns the markers around the section.
    #[must_use]
    pub const fn markers(self) -> (&'static str, &'static str) {
        match self {
            Self::Systems => (BEGIN, END),
            Self::GrowingData => (GROWING_DATA_BEGIN, GROWING_DATA_END),
            Self::Reads => (READS_BEGIN, READS_END),
        }
    }

    const fn table(self) -> Table {
        match self {
            Self::Systems => Table::Systems,
            Self::GrowingData => Table::GrowingData,
            Self::Reads => Table::Reads,
        }
    }
}

/// Formats a section, without its markers.
#[must_use]
pub fn section(report: &PeersReport, which: Section) -> String {
    let loads = report.plan.loads(&[which.table()], &report.samples);
    let paragraph = |words: &str| wrap_text(words, "") + "\n";
    let figures = match which {
        Section::Systems => summaries::systems(report),
        Section::GrowingData => tables::growing_data(report),
        Section::Reads => summaries::reads(report),
    };
    let images = drawings(report, which)
        .into_iter()
        .map(|(file, title, _)| format!("![{title}](performance/{file}.svg)\n"));
    let mut blocks: Vec<String> = [figures].into_iter().chain(images).collect();
    blocks.push(paragraph(&method(report)));
    let details = format!("{} {}", cpu_limits(report, which), best_settings(report, &loads));
    blocks.push(paragraph(details.trim()));
    if which == Section::Systems {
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

/// Returns a sentence if the section lacks its figures for equal CPU limits.
fn cpu_limits(report: &PeersReport, which: Section) -> &'static str {
    let are_missing = which != Section::GrowingData && report.shares.is_empty();
    if are_missing { "Equal CPU limits were not measured." } else { "" }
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
fn drawings(report: &PeersReport, which: Section) -> Vec<(&'static str, &'static str, String)> {
    match which {
        Section::Systems => BAR_CHARTS.map(|chart| (chart.file, chart.title, bars(report, &chart))).into(),
        Section::GrowingData => Vec::new(),
        Section::Reads => {
            let title = "Reads relative to etcd (more is better)";
            let both = |share| {
                ["read_latest by linearizable", "read by serializable"]
                    .map(|reads| format!("{reads}, {}", machine(share)))
            };
            let legend: Vec<String> = report.plan.machines().into_iter().flat_map(both).collect();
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

/// Writes the sections that the run has measured into `performance.md`, and their charts beside it.
/// Returns false, without touching any file, if the run has measured none of them.
///
/// # Errors
/// Fails if a file cannot be read or written, or the page lacks a section's markers.
pub fn write(report: &PeersReport, docs: &Path) -> Result<bool, PeerError> {
    let is_measured = |which: &Section| report.plan.tables.contains(&which.table());
    let sections: Vec<Section> = Section::ALL.into_iter().filter(is_measured).collect();
    if sections.is_empty() {
        return Ok(false);
    }
    let failed = |path: &Path| {
        let path = path.to_path_buf();
        move |source| PeerError::File { path, source }
    };
    let path = docs.join("performance.md");
    let folder = docs.join("performance");
    let mut page = without_references(&std::fs::read_to_string(&path).map_err(failed(&path))?);
    for which in &sections {
        page = replace_section(&page, which.markers(), &section(report, *which), &path)?;
    }
    std::fs::create_dir_all(&folder).map_err(failed(&folder))?;
    std::fs::write(&path, with_references(&page)).map_err(failed(&path))?;
    for (file, _, drawing) in sections.iter().flat_map(|which| drawings(report, *which)) {
        let path = folder.join(format!("{file}.svg"));
        std::fs::write(&path, drawing).map_err(failed(&path))?;
    }
    Ok(true)
}
