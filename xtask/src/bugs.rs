//! `cargo xtask bugs`: enables each injected bug in turn, and reports which test detects it.
//!
//! The bugs are listed next to the code that they affect (the `declared` modules of `types` and
//! `storage`), and [`table`] names the test that must detect each. The command fails if a bug goes
//! undetected, a bug has no row in the table, or a row has no bug.

mod declarations;
mod detection;
mod programs;
pub mod table;

pub use declarations::{InjectedBug, bugs_in};

use crate::report::Report;
use crate::tree::Tree;
use declarations::declared_bugs;
use detection::{Detection, detect};
pub(crate) use programs::{INJECTED_BUG_FEATURES, SELF_INJECTING_PROGRAMS, build};
use std::io::{self, Write};
use table::{Detector, ROWS, Row};

/// Selects the injected bugs to try.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Selection<'a> {
    /// Every bug.
    All,
    /// The bugs that are detected within seconds.
    Quick,
    /// The bug with this name.
    One(&'a str),
}

impl Selection<'_> {
    fn has(self, row: &Row) -> bool {
        match self {
            Self::All => true,
            Self::Quick => !row.is_slow,
            Self::One(name) => row.bug == name,
        }
    }
}

/// Enables each selected bug in turn, and prints a table row for each one that is detected.
///
/// # Errors
/// Fails if writing to `out` fails.
pub fn run(tree: &Tree, selection: Selection<'_>, out: &mut impl Write) -> io::Result<Report> {
    let mut report = Report::default();
    let declared = declared_bugs(tree);
    report.check(table_mismatches(&declared));
    // The consistency check above must not count as a detected bug.
    let checks = report.passed;
    let rows: Vec<&Row> = ROWS.iter().filter(|row| selection.has(row)).collect();
    if rows.is_empty() {
        report.failures.push(format!("no injected bug matches {selection:?}; see xtask/src/bugs/table.rs"));
        return Ok(report);
    }
    let programs = match build(tree) {
        Ok(programs) => programs,
        Err(reason) => return Ok(Report::one_failed(reason)),
    };
    writeln!(out, "| bug | rule | what is wrong | place | caught by | after |\n|---|---|---|---|---|---|")?;
    let mut seeds = Vec::new();
    for row in rows {
        let Some(bug) = declared.iter().find(|bug| bug.name == row.bug) else { continue };
        match detect(tree, &programs, row) {
            Ok(caught) => {
                report.passed += 1;
                seeds.extend(caught.seeds());
                line(out, bug, row, &caught)?;
            }
            Err(reason) => report.failures.push(format!("{}: {reason}", row.bug)),
        }
    }
    seeds.sort_unstable();
    if let Some(median) = seeds.get(seeds.len() / 2)
        && let Some(max) = seeds.last()
    {
        let count = seeds.len();
        writeln!(
            out,
            "\n{} injected bugs detected, {count} of them by campaigns: median {median} seeds, maximum {max}.",
            report.passed - checks
        )?;
    }
    Ok(report)
}

fn line(out: &mut impl Write, bug: &InjectedBug, row: &Row, caught: &Detection) -> io::Result<()> {
    let (by, after) = match caught {
        Detection::Campaign { checker, seeds } => (format!("campaign, {checker}"), format!("{seeds} seeds")),
        Detection::Test => (row.detector.describe(), String::from("1 run")),
    };
    writeln!(out, "| {} | {} | {} | {} | {by} | {after} |", bug.name, bug.rule, bug.what, bug.place())?;
    out.flush()
}

/// Describes each bug that has no table row or is never enabled, and each row that has no bug.
fn table_mismatches(declared: &[InjectedBug]) -> Vec<String> {
    let bare = declared.iter().filter(|bug| !ROWS.iter().any(|row| row.bug == bug.name));
    let bare = bare.map(|bug| {
        format!("{} has no row in xtask/src/bugs/table.rs; name the test that detects it", bug.name)
    });
    let lost = ROWS.iter().filter(|row| !declared.iter().any(|bug| bug.name == row.bug));
    let lost = lost
        .map(|row| format!("{} has a row in xtask/src/bugs/table.rs but no such bug is declared", row.bug));
    let unused = declared.iter().filter(|bug| bug.places.is_empty());
    let unused =
        unused.map(|bug| format!("{} is declared, but no code checks whether it is enabled", bug.name));
    bare.chain(lost).chain(unused).collect()
}

impl Detector {
    fn describe(self) -> String {
        match self {
            Self::Campaign(_) => String::from("campaign"),
            Self::Test(package, program, test) => format!("{package}, {program}: {test}"),
            Self::Scenario(test) => format!("a simulator scenario: {test}"),
        }
    }
}
