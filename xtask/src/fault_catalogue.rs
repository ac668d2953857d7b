//! Parses the fault catalogue, `testing/faults.txt`, and finds the tests that cover each fault.
//!
//! A catalogue row has the form `| F-N01 | fault | expected | measure | state |`. A test names the
//! rows that it covers in a separate comment line directly above it, such as `// Faults: F-N01,
//! F-P03`.

use crate::rust_source::{offsets, split, without_tests};
use std::collections::BTreeMap;

/// The prefix of a fault's ID, which distinguishes it from a rule number.
pub(crate) const PREFIX: &str = "F-";
/// The category letters that may follow the prefix, in catalogue order.
const LETTERS: &str = "NPSCRLKMXOWT";
/// The start of a comment that lists the faults that a test covers.
const MARK: &str = "Faults:";
/// The cells of a row: number, fault, expected, measure, state.
const CELLS: usize = 5;

/// Whether a fault is covered by tests, and the reason if it is not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum State {
    /// An empty cell: tests cover the whole row.
    Tested,
    /// `in part: what is left out`. Tests cover the rest.
    InPart,
    /// `later: why`. Testing the fault requires a feature that does not exist yet.
    Later,
    /// `open: why`. The fault could be tested, but has no test yet.
    Open,
    /// `by design: why`. The design rules the fault out, so there is nothing to test.
    ByDesign,
}

/// One row of the fault catalogue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// The fault's ID, such as `F-N01`.
    pub number: String,
    /// The row's line number in the catalogue.
    pub line: usize,
    /// Whether tests cover the fault.
    pub state: State,
}

/// The parsed fault catalogue.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Faults {
    /// Every row, in catalogue order.
    pub rows: Vec<Fault>,
    /// Format errors in the catalogue.
    pub problems: Vec<String>,
}

/// The tests that cover each fault.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CoveringTests {
    /// The comments that name each fault ID, as `PATH:LINE`.
    pub by_row: BTreeMap<String, Vec<String>>,
    /// Errors in the comments that list faults.
    pub problems: Vec<String>,
}

/// Parses the fault catalogue.
#[must_use]
pub fn read_faults(text: &str) -> Faults {
    let mut catalogue = Faults::default();
    for (index, line) in text.lines().enumerate() {
        let Some(inner) = line.strip_prefix('|').and_then(|rest| rest.strip_suffix('|')) else {
            continue;
        };
        let cells: Vec<&str> = inner.split('|').map(str::trim).collect();
        let number = cells.first().copied().unwrap_or_default();
        if !is_number(number) {
            continue;
        }
        let place = index + 1;
        let [_, fault, expected, measure, state] = cells.as_slice() else {
            let found = cells.len();
            catalogue
                .problems
                .push(format!("line {place}: row {number} has {found} cells, but needs {CELLS}"));
            continue;
        };
        let state = read_state(state).unwrap_or_else(|| {
            catalogue.problems.push(format!(
                "line {place}: the state of {number} is empty, or `in part: ...`, `later: ...`, `open: ...` or \
                 `by design: ...` with a reason"
            ));
            State::Tested
        });
        if fault.is_empty() || expected.is_empty() || measure.is_empty() {
            catalogue.problems.push(format!("line {place}: row {number} has an empty cell"));
        }
        catalogue.rows.push(Fault { number: number.to_owned(), line: place, state });
    }
    let order = numbering_errors(&catalogue.rows);
    catalogue.problems.extend(order);
    catalogue
}

/// Checks that the rows of each category are numbered consecutively from 01.
fn numbering_errors(rows: &[Fault]) -> Vec<String> {
    let mut next: BTreeMap<&str, u32> = BTreeMap::new();
    let mut found = Vec::new();
    for row in rows {
        let (letter, digits) = row.number.split_at(PREFIX.len() + 1);
        let expected = next.entry(letter).or_insert(1);
        if digits.parse() != Ok(*expected) {
            found
                .push(format!("line {}: found {}, but expected {letter}{expected:02}", row.line, row.number));
        }
        *expected = digits.parse::<u32>().unwrap_or(*expected).saturating_add(1);
    }
    found
}

fn read_state(text: &str) -> Option<State> {
    if text.is_empty() {
        return Some(State::Tested);
    }
    let (kind, reason) = text.split_once(':')?;
    if reason.trim().is_empty() {
        return None;
    }
    match kind {
        "in part" => Some(State::InPart),
        "later" => Some(State::Later),
        "open" => Some(State::Open),
        "by design" => Some(State::ByDesign),
        _ => None,
    }
}

fn is_number(word: &str) -> bool {
    let mut characters = word.strip_prefix(PREFIX).unwrap_or_default().chars();
    characters.next().is_some_and(|letter| LETTERS.contains(letter))
        && characters.as_str().len() == 2
        && characters.all(|digit| digit.is_ascii_digit())
}

/// Returns the list of fault IDs if the comment is such a list. `comment` is the text after `//`.
fn tag(comment: &str) -> Option<&str> {
    comment.trim_start_matches(['/', '!']).trim_start().strip_prefix(MARK)
}

/// Finds the tests whose comments list fault IDs. `sources` are pairs of path and text.
#[must_use]
pub fn covering_tests_in<'a>(sources: impl IntoIterator<Item = (&'a str, &'a str)>) -> CoveringTests {
    let mut covering_tests = CoveringTests::default();
    for (path, text) in sources.into_iter().filter(|(_, text)| !offsets(text, MARK).is_empty()) {
        let lines: Vec<&str> = text.lines().collect();
        let first_test_line = without_tests(path, text).lines().count();
        // In Rust, a line that looks like a comment may be part of a string literal.
        let comments = if path.ends_with(".rs") { &split(text).comments } else { text };
        for (index, (line, comment)) in lines.iter().zip(comments.lines()).enumerate() {
            if let Some(list) =
                line.trim_ascii().strip_prefix("//").filter(|_| !comment.is_empty()).and_then(tag)
            {
                covering_tests.read_tag(path, index, list, &lines, index >= first_test_line);
            }
        }
    }
    covering_tests
}

impl CoveringTests {
    /// Records the item below the comment as covering each fault in `list`.
    fn read_tag(&mut self, path: &str, index: usize, list: &str, lines: &[&str], is_test_code: bool) {
        let place = format!("{path}:{}", index + 1);
        let Some((item, is_test)) = item_below(lines, index) else {
            self.problems.push(format!("{place} names faults, but no test follows the comment"));
            return;
        };
        if item.contains("fn ") && !is_test && is_test_code {
            self.problems.push(format!("{place} names faults above a function that is not a test"));
            return;
        }
        for number in list.split(',').map(str::trim) {
            if is_number(number) {
                self.by_row.entry(number.to_owned()).or_default().push(place.clone());
            } else {
                self.problems.push(format!("{place}: write `{MARK} F-N01, F-P03`; `{number}` is not a row"));
            }
        }
    }
}

fn is_test_attribute(line: &str) -> bool {
    ["#[test]", "#[tokio::test"].iter().any(|attribute| line.starts_with(attribute))
}

/// Finds the first line below `index` that is neither a comment nor an attribute. Returns it, and
/// whether it has a test attribute. Returns `None` if a blank line comes first.
fn item_below<'a>(lines: &[&'a str], index: usize) -> Option<(&'a str, bool)> {
    let is_head = |line: &&&str| line.trim().starts_with("#[") || line.trim().starts_with("//");
    let above = lines.iter().take(index).rev().take_while(is_head);
    let mut is_test = above.into_iter().any(|line| is_test_attribute(line.trim()));
    let mut is_attribute_open = false;
    for line in lines.iter().skip(index + 1).map(|line| line.trim()) {
        if is_attribute_open || line.starts_with("#[") {
            is_test |= is_test_attribute(line);
            is_attribute_open = !line.ends_with(']');
        } else if !line.starts_with("//") {
            return line.contains(char::is_alphabetic).then_some((line, is_test));
        }
    }
    None
}

/// Describes every mismatch between the catalogue and the tests.
#[must_use]
pub fn fault_coverage(catalogue: &Faults, covering_tests: &CoveringTests) -> Vec<String> {
    let mut problems = covering_tests.problems.clone();
    for (number, places) in &covering_tests.by_row {
        if !catalogue.rows.iter().any(|row| row.number == *number) {
            let describe = |place| format!("{place} names {number}, which testing/faults.txt does not have");
            problems.extend(places.iter().map(describe));
        }
    }
    for Fault { number, state, .. } in &catalogue.rows {
        match (state, covering_tests.by_row.get(number).and_then(|places| places.first())) {
            (State::Tested | State::InPart, None) => {
                problems.push(format!("no test names, in a comment `// {MARK} ...`, {number}"));
            }
            (State::Later, Some(place)) => problems.push(format!(
                "{place} tests {number}, which is marked as later; write `in part: ...` in its row"
            )),
            (State::Open | State::ByDesign, Some(place)) => problems.push(format!(
                "{place} tests {number}; clear the state of its row, or write `in part: ...` there"
            )),
            _ => {}
        }
    }
    problems
}
