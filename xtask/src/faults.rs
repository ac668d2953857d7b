//! `cargo xtask faults`: prints the fault catalogue, with the tests that cover each fault and their
//! latest results.

use crate::fault_catalogue::{CoveringTest, CoveringTests, Fault, Faults, State};
use crate::results::{Results, TestResult};
use std::io::{self, Write};

/// Selects the rows to print.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowFilter {
    /// Every row.
    All,
    /// The rows that are untested or only partly tested, although they could be tested.
    Open,
    /// One row, including its expected behaviour and measure.
    Row(String),
}

/// The status of a test that has never run in this checkout.
const NEVER: &str = "not run here yet";

/// Prints the selected rows. Returns false if the requested row does not exist.
///
/// # Errors
/// Fails if writing to `out` fails.
pub fn print_faults(
    catalogue: &Faults,
    covering_tests: &CoveringTests,
    results: &Results,
    shown: &RowFilter,
    out: &mut impl Write,
) -> io::Result<bool> {
    let rows: Vec<&Fault> = catalogue.rows.iter().filter(|row| is_shown(row, shown)).collect();
    for row in &rows {
        let tests = covering_tests.by_row.get(&row.number).map(Vec::as_slice).unwrap_or_default();
        print_row(row, tests, results, out)?;
        if matches!(shown, RowFilter::Row(_)) {
            writeln!(out, "     expected: {}\n     measure:  {}", row.expected, row.measure)?;
        }
    }
    match shown {
        RowFilter::Row(number) if rows.is_empty() => {
            writeln!(out, "There is no row {number} in testing/faults.md.")?
        }
        RowFilter::Row(_) => {}
        RowFilter::All | RowFilter::Open => writeln!(out, "{}", totals(catalogue, covering_tests, results))?,
    }
    Ok(!rows.is_empty() || *shown == RowFilter::Open)
}

fn is_shown(row: &Fault, shown: &RowFilter) -> bool {
    match shown {
        RowFilter::All => true,
        RowFilter::Open => matches!(row.state, State::Open(_) | State::InPart(_)),
        RowFilter::Row(number) => row.number == *number,
    }
}

fn print_row(row: &Fault, tests: &[CoveringTest], results: &Results, out: &mut impl Write) -> io::Result<()> {
    let state = match &row.state {
        State::Tested => String::new(),
        State::InPart(reason) => format!("   [in part: {reason}]"),
        State::Later(reason) => format!("   [later: {reason}]"),
        State::Open(reason) => format!("   [open: {reason}]"),
        State::ByDesign(reason) => format!("   [by design: {reason}]"),
    };
    let last = last_result(row, tests, results).map_or(String::new(), |last| format!("   {last}"));
    writeln!(out, "{}  {}{last}{state}", row.number, row.fault)?;
    for test in tests {
        let output = results.of(test).map_or_else(
            || NEVER.to_owned(),
            |(verdict, dated)| format!("{}, {} at {}", verdict.word(), dated.date, dated.commit),
        );
        writeln!(out, "     {}: {}   {output}", test.path, test.name)?;
    }
    for nightly in results.nightly_results.get(&row.number).into_iter().flatten() {
        let detail = if nightly.detail.is_empty() { String::new() } else { format!(": {}", nightly.detail) };
        writeln!(
            out,
            "     nightly {}   {}, {}{detail}",
            nightly.test,
            nightly.verdict.word(),
            nightly.date
        )?;
    }
    Ok(())
}

/// Summarises a row's results: failed if any test failed, otherwise passed if any test passed.
fn last_result(row: &Fault, tests: &[CoveringTest], results: &Results) -> Option<&'static str> {
    let nightly_results =
        results.nightly_results.get(&row.number).into_iter().flatten().map(|nightly| nightly.verdict);
    let known: Vec<TestResult> = tests
        .iter()
        .filter_map(|test| results.of(test))
        .map(|(verdict, _)| verdict)
        .chain(nightly_results)
        .collect();
    if known.contains(&TestResult::Failed) {
        return Some(TestResult::Failed.word());
    }
    if known.contains(&TestResult::Passed) {
        return Some(TestResult::Passed.word());
    }
    match known.first() {
        Some(verdict) => Some(verdict.word()),
        None if tests.is_empty() => None,
        None => Some(NEVER),
    }
}

fn totals(catalogue: &Faults, covering_tests: &CoveringTests, results: &Results) -> String {
    let count =
        |is_counted: fn(&State) -> bool| catalogue.rows.iter().filter(|row| is_counted(&row.state)).count();
    let failed = catalogue.rows.iter().filter(|row| {
        let tests = covering_tests.by_row.get(&row.number).map(Vec::as_slice).unwrap_or_default();
        last_result(row, tests, results) == Some(TestResult::Failed.word())
    });
    format!(
        "{} rows: {} tested, {} tested in part, {} open, {} later, {} by design; {} failed when they last ran",
        catalogue.rows.len(),
        count(|state| matches!(state, State::Tested)),
        count(|state| matches!(state, State::InPart(_))),
        count(|state| matches!(state, State::Open(_))),
        count(|state| matches!(state, State::Later(_))),
        count(|state| matches!(state, State::ByDesign(_))),
        failed.count()
    )
}
