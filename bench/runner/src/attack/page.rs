//! Updates the documentation page about attacks: writes a run's results between the page's markers,
//! and the plots beside it. The explanation above the markers is not generated.

use super::plots;
use super::report::{AttackReport, RowReport};
use super::rows::fault_numbers;
use crate::document::{cell, replace_section, table, wrap_text};
use crate::error::BenchError;
use std::path::Path;

/// The marker before the results.
pub const BEGIN: &str = "<!-- attacks: what stands from here is written by `outvote attack --write docs` -->";
/// The marker after the results.
pub const END: &str = "<!-- attacks: end -->";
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

/// Formats the text between the markers.
fn section(report: &AttackReport) -> String {
    let about = format!(
        "Measured with {} replicas on {} cores, which also ran the clients. Without an attack, the maximum \
         throughput was {:.0} operations a second, and {}.{}",
        report.n,
        report.cores,
        report.saturation_ops_per_s,
        report.cap,
        if report.quick { " A quick run: its figures are rough." } else { "" },
    );
    let mut text = format!("{}\n\n```sh\n{}\n```\n\n", wrap_text(&about, ""), report.command);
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

/// Writes the figures into `reference/attacks.md` in this folder, and the charts beside it.
/// The page is created if it does not exist.
///
/// # Errors
/// Fails if a file cannot be read or written, or the page lacks the markers.
pub fn write(report: &AttackReport, docs: &Path) -> Result<(), BenchError> {
    let path = docs.join("reference/attacks.md");
    let drawings = docs.join("reference/attacks");
    let failed = |path: &Path| {
        let path = path.to_path_buf();
        move |source| BenchError::File { path, source }
    };
    std::fs::create_dir_all(&drawings).map_err(failed(&drawings))?;
    let page = if path.exists() {
        std::fs::read_to_string(&path).map_err(failed(&path))?
    } else {
        format!("# Attacks, and what they cost\n\n{BEGIN}\n{END}\n")
    };
    let page = replace_section(&page, (BEGIN, END), &section(report), &path)?;
    let mut files = vec![(path, page), (drawings.join("kept.svg"), plots::kept(report))];
    files.extend(
        shown(report).map(|row| (drawings.join(format!("{}.svg", row.name)), plots::throughput(row))),
    );
    for (path, text) in files {
        std::fs::write(&path, text).map_err(failed(&path))?;
    }
    Ok(())
}
