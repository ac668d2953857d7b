//! Saves a run's results as a Markdown page with charts.

use super::plots;
use super::report::{AttackReport, RowReport};
use super::rows::fault_numbers;
use crate::document::{cell, table, wrap_text};
use crate::error::BenchError;
use std::path::Path;

/// Attacks whose throughput over time is shown.
const SHOWN: [&str; 9] = [
    "equivocate",
    "slow",
    "slow-100ms",
    "mute-leader",
    "smart",
    "flood",
    "bad-signatures",
    "overload",
    "everything",
];
const HEAD: [&str; 7] = ["ID", "attack", "kept", "p99", "recovery", "memory", "defence"];

fn percent(share: f64) -> String {
    format!("{:.1} %", share * 100.0)
}

/// Extracts the rule numbers at the end of a defence, or returns the whole text if it cites none.
fn rules(defence: &str) -> &str {
    defence.strip_suffix(')').and_then(|words| words.rsplit_once('(')).map_or(defence, |(_, rules)| rules)
}

fn cells(row: &RowReport) -> Vec<String> {
    vec![
        fault_numbers(&row.ids),
        format!("`{}`", row.name),
        percent(row.kept),
        row.p99_text(),
        row.recovery_s.map_or_else(|| "not reached".to_owned(), |value| format!("{value:.1} s")),
        format!("{:.0} MiB", row.rss_mib),
        rules(row.defence).to_owned(),
    ]
}

fn shown(report: &AttackReport) -> impl Iterator<Item = &RowReport> {
    report.rows.iter().filter(|row| SHOWN.contains(&row.name) && !row.series.is_empty())
}

/// Formats the page.
fn page(report: &AttackReport) -> String {
    let about = format!(
        "Measured with {} replicas on {} cores, which also ran the clients. Without an attack, the maximum \
         throughput was {:.0} operations a second, and {}.{}",
        report.n,
        report.cores,
        report.saturation_ops_per_s,
        report.cap,
        if report.quick { " A quick run: its figures are rough." } else { "" },
    );
    let mut text = format!(
        "# Attacks, and what they cost\n\n{}\n\n```sh\n{}\n```\n\n",
        wrap_text(&about, ""),
        report.command
    );
    text += "![Throughput kept under each attack](attacks/kept.svg)\n\n";
    text += &table(&HEAD, report.rows.iter().map(cells));
    text += &notes(report);
    let drawings: String =
        shown(report).map(|row| format!("![Throughput under {0}](attacks/{0}.svg)\n\n", row.name)).collect();
    if !drawings.is_empty() {
        text += &format!("\n## Over time\n\n{drawings}");
    }
    text.trim_end().to_owned() + "\n"
}

/// Lists the errors, and the parts of attacks that this host could not perform.
fn notes(report: &AttackReport) -> String {
    let item = |row: &RowReport| {
        let remarks = row.remarks.iter().filter(|remark| !row.missed_goals.contains(remark));
        let notes: Vec<String> = remarks.map(|remark| cell(remark)).collect();
        let line = format!("- {} `{}`: {}", fault_numbers(&row.ids), row.name, notes.join("; "));
        (!notes.is_empty()).then(|| wrap_text(&line, "  ") + "\n")
    };
    let items: String = report.rows.iter().filter_map(item).collect();
    if items.is_empty() { items } else { format!("\n## Remarks\n\n{items}") }
}

/// Writes the page `attacks.md` into `folder`, and its charts into the subdirectory `attacks`. It
/// replaces an earlier page.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn write(report: &AttackReport, folder: &Path) -> Result<(), BenchError> {
    let drawings = folder.join("attacks");
    let failed = |path: &Path| {
        let path = path.to_path_buf();
        move |source| BenchError::File { path, source }
    };
    std::fs::create_dir_all(&drawings).map_err(failed(&drawings))?;
    let mut files =
        vec![(folder.join("attacks.md"), page(report)), (drawings.join("kept.svg"), plots::kept(report))];
    files.extend(
        shown(report).map(|row| (drawings.join(format!("{}.svg", row.name)), plots::throughput(row))),
    );
    for (path, text) in files {
        std::fs::write(&path, text).map_err(failed(&path))?;
    }
    Ok(())
}
