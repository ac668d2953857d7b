//! Checks that each row of `testing/faults.txt` is covered by a test that names it, unless the
//! row's state explains why not.

use super::rules::{borrowed, grouped};
use crate::fault_catalogue::{CoveringTests, State, covering_tests_in, fault_coverage, read_faults};
use crate::report::Report;
use crate::tree::Tree;

const CATALOGUE: &str = "testing/faults.txt";
/// Finding fewer rows than this means that the parser no longer understands the catalogue.
const MIN_ROWS: usize = 230;
/// The directories that are searched for tests.
const SEARCHED_DIRECTORIES: &[&str] =
    &["crates/", "apps/", "packages/", "xtask/src/", "xtask/tests/", "testing/", "bench/"];
/// The file extensions that are searched.
const ENDINGS: &[&str] = &[".rs", ".ts", ".mjs"];
/// The parser and its tests contain example comments, which must not count.
const NOT_TESTS: &[&str] = &["xtask/tests/checks/fault_catalogue.rs", "xtask/src/fault_catalogue.rs"];

pub(crate) fn run(tree: &Tree) -> Report {
    let Some(catalogue) = tree.read(CATALOGUE).as_deref().map(read_faults) else {
        return Report::one_failed(format!("{CATALOGUE} is missing"));
    };
    let mut report = Report::default();
    report.check(catalogue.problems.iter().map(|problem| format!("{CATALOGUE}, {problem}")).collect());
    if catalogue.rows.len() < MIN_ROWS {
        let found = catalogue.rows.len();
        report.failures.push(format!("{CATALOGUE} has {found} rows, expected {MIN_ROWS} at least"));
    }
    report.add(grouped(catalogue.rows.len(), fault_coverage(&catalogue, &covering_tests(tree))));
    let open: Vec<&str> =
        catalogue.rows.iter().filter(|row| row.state == State::Open).map(|row| row.number.as_str()).collect();
    if !open.is_empty() {
        report.warnings.push(format!("these rows of {CATALOGUE} have no test yet: {}", open.join(" ")));
    }
    report
}

/// Finds all tests in the repository that list fault IDs.
fn covering_tests(tree: &Tree) -> CoveringTests {
    let is_wanted = |path: &String| {
        SEARCHED_DIRECTORIES.iter().any(|top| path.starts_with(top))
            && ENDINGS.iter().any(|ending| path.ends_with(ending))
            && !NOT_TESTS.contains(&path.as_str())
    };
    let files = tree.files().into_iter().filter(is_wanted);
    let sources: Vec<(String, String)> =
        files.filter_map(|path| tree.read(&path).map(|text| (path, text))).collect();
    covering_tests_in(borrowed(&sources))
}
