//! Parses the fault catalogue, `testing/faults.md`, and finds the tests that cover each fault.
//!
//! A catalogue row has the form `| F-N01 | fault | expected | measure | state |`. A test names the
//! rows that it covers in a separate comment line directly above it, such as `// Faults: F-N01,
//! F-P03`.

use crate::rust_source;
use std::collections::BTreeMap;

/// The prefix of a fault's ID, which distinguishes it from a rule number.
pub(crate) const PREFIX: &str = "F-";
/// The category letters that may follow the prefix, in catalogue order.
const LETTERS: &str = "NPSCRLKMXOWT";
/// The start of a comment that lists the faults that a test covers.
const MARK: &str = "Faults:";
/// The cells of a row: number, fault, expected, measure, state.
const CELLS: usize = 5;
/// Keywords to skip when looking for an item's name.
const KEYWORDS: &[&str] =
    &["pub", "crate", "const", "static", "struct", "enum", "mod", "async", "let", "export"];

/// Whether a fault is covered by tests, and the reason if it is not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum State {
    /// An empty cell: tests cover the whole row.
    Tested,
    /// `in part: what is left out`. Tests cover the rest.
    InPart(String),
    /// `later: why`. Testing the fault requires a feature that does not exist yet.
    Later(String),
    /// `open: why`. The fault could be tested, but has no test yet.
    Open(String),
    /// `by design: why`. The design rules the fault out, so there is nothing to test.
    ByDesign(String),
}

/// One row of the fault catalogue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// The fault's ID, such as `F-N01`.
    pub number: String,
    /// The row's line number in the catalogue.
    pub line: usize,
    /// A description of the fault.
    pub fault: String,
    /// The required behaviour under the fault.
    pub expected: String,
    /// How that behaviour is measured.
    pub measure: String,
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

/// A test, or a case of a nightly run, that covers a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CoveringTest {
    /// The source file, relative to the repository root.
    pub path: String,
    /// The line of the comment that names the fault.
    pub line: usize,
    /// The name of the test.
    pub name: String,
}

/// The tests that cover each fault.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CoveringTests {
    /// The tests, by fault ID.
    pub by_row: BTreeMap<String, Vec<CoveringTest>>,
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
        catalogue.rows.push(Fault {
            number: number.to_owned(),
            line: place,
            fault: (*fault).to_owned(),
            expected: (*expected).to_owned(),
            measure: (*measure).to_owned(),
            state,
        });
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
    let reason = reason.trim();
    if reason.is_empty() {
        return None;
    }
    match kind {
        "in part" => Some(State::InPart(reason.to_owned())),
        "later" => Some(State::Later(reason.to_owned())),
        "open" => Some(State::Open(reason.to_owned())),
        "by design" => Some(State::ByDesign(reason.to_owned())),
        _ => None,
    }
}

fn is_number(word: &str) -> bool {
    let mut characters = word.strip_prefix(PREFIX).unwrap_or_default().chars();
    characters.next().is_some_and(|letter| LETTERS.contains(letter))
        && characters.as_str().len() == 2
        && characters.all(|digit| digit.is_ascii_digit())
}

/// Normalises a fault ID that may lack its prefix.
pub(crate) fn with_prefix(number: &str) -> String {
    format!("{PREFIX}{}", number.trim_start_matches(PREFIX))
}

/// Returns the list of fault IDs if the comment is such a list. `comment` is the text after `//`.
#[must_use]
pub fn tag(comment: &str) -> Option<&str> {
    comment.trim_start_matches(['/', '!']).trim_start().strip_prefix(MARK)
}

/// Finds the tests whose comments list fault IDs. `sources` are pairs of path and text.
#[must_use]
pub fn covering_tests_in<'a>(sources: impl IntoIterator<Item = (&'a str, &'a str)>) -> CoveringTests {
    let mut covering_tests = CoveringTests::default();
    for (path, text) in sources {
        let is_rust = path.ends_with(".rs");
        let comments: Vec<Option<String>> = if is_rust {
            let split = rust_source::lines(text);
            split.into_iter().map(|line| line.code.trim().is_empty().then_some(line.comment)).collect()
        } else {
            text.lines().map(|line| line.trim().strip_prefix("//").map(str::to_owned)).collect()
        };
        let lines: Vec<&str> = text.lines().collect();
        for (index, comment) in comments.iter().enumerate() {
            let Some(list) = comment.as_deref().and_then(tag) else { continue };
            covering_tests.read_tag(path, index, list, &lines);
        }
    }
    covering_tests
}

impl CoveringTests {
    /// Records the item below the comment as covering each fault in `list`.
    fn read_tag(&mut self, path: &str, index: usize, list: &str, lines: &[&str]) {
        let place = format!("{path}:{}", index + 1);
        let Some(item) = item_below(lines, index) else {
            self.problems.push(format!("{place} names faults, but no test follows the comment"));
            return;
        };
        if item.is_function && !item.is_test && path.contains("/tests/") {
            self.problems.push(format!("{place} names faults above {}, which is not a test", item.name));
            return;
        }
        for number in list.split(',').map(str::trim) {
            if is_number(number) {
                let covering_test =
                    CoveringTest { path: path.to_owned(), line: index + 1, name: item.name.clone() };
                self.by_row.entry(number.to_owned()).or_default().push(covering_test);
            } else {
                self.problems.push(format!("{place}: write `{MARK} F-N01, F-P03`; `{number}` is not a row"));
            }
        }
    }
}

/// The source item that follows a list of fault IDs.
struct Item {
    name: String,
    is_function: bool,
    is_test: bool,
}

fn is_test_attribute(line: &str) -> bool {
    ["#[test]", "#[tokio::test"].iter().any(|attribute| line.starts_with(attribute))
}

/// Finds the first line below `index` that is neither a comment nor an attribute. Returns `None` if
/// a blank line comes first.
fn item_below(lines: &[&str], index: usize) -> Option<Item> {
    let is_head = |line: &&&str| line.trim().starts_with("#[") || line.trim().starts_with("//");
    let above = lines.iter().take(index).rev().take_while(is_head);
    let mut is_test = above.into_iter().any(|line| is_test_attribute(line.trim()));
    let mut is_attribute_open = false;
    for line in lines.iter().skip(index + 1).map(|line| line.trim()) {
        if is_attribute_open || line.starts_with("#[") {
            is_test |= is_test_attribute(line);
            is_attribute_open = !line.ends_with(']');
            continue;
        }
        if line.starts_with("//") {
            continue;
        }
        if line.is_empty() {
            return None;
        }
        let function = line.split_once("fn ").map(|(_, rest)| word(rest)).filter(|name| !name.is_empty());
        let is_function = function.is_some();
        let name = function.or_else(|| quoted(line)).or_else(|| first_word(line))?;
        return Some(Item { name, is_function, is_test });
    }
    None
}

/// The first text in quotes of any kind, such as a browser test's title.
fn quoted(line: &str) -> Option<String> {
    let start = line.find(['"', '\'', '`'])?;
    let quote = line[start..].chars().next()?;
    let rest = &line[start + 1..];
    let end = rest.find(quote)?;
    (end > 0).then(|| rest[..end].to_owned())
}

fn first_word(line: &str) -> Option<String> {
    let mut words = line.split(|character: char| !(character.is_alphanumeric() || character == '_'));
    let is_name = |word: &str| word.starts_with(|first: char| first.is_alphabetic() || first == '_');
    words.find(|word| is_name(word) && !KEYWORDS.contains(word)).map(str::to_owned)
}

fn word(text: &str) -> String {
    text.chars().take_while(|&character| character.is_alphanumeric() || character == '_').collect()
}

/// Returns the catalogue with the `open` state removed from each row that now has a test.
#[must_use]
pub fn settled(text: &str, covering_tests: &CoveringTests) -> String {
    let is_settled = |line: &str| {
        let cells: Vec<&str> = line.split('|').map(str::trim).collect();
        cells.len() == CELLS + 2
            && covering_tests.by_row.contains_key(cells[1])
            && cells[CELLS].starts_with("open:")
    };
    let line_of = |line: &str| {
        let kept = line.rsplitn(3, '|').nth(2).filter(|_| is_settled(line));
        kept.map_or_else(|| format!("{line}\n"), |kept| format!("{kept}|  |\n"))
    };
    text.lines().map(line_of).collect()
}

/// Describes every mismatch between the catalogue and the tests.
#[must_use]
pub fn fault_coverage(catalogue: &Faults, covering_tests: &CoveringTests) -> Vec<String> {
    let mut problems = covering_tests.problems.clone();
    for (number, places) in &covering_tests.by_row {
        let is_known = catalogue.rows.iter().any(|row| row.number == *number);
        let undefined = places.iter().filter(|_| !is_known);
        problems.extend(undefined.map(|covering_test| {
            format!(
                "{}:{} names {number}, which testing/faults.md does not have",
                covering_test.path, covering_test.line
            )
        }));
    }
    for row in &catalogue.rows {
        let number = &row.number;
        let place = covering_tests.by_row.get(number).and_then(|covering_tests| covering_tests.first());
        match (&row.state, place) {
            (State::Tested | State::InPart(_), None) => {
                problems.push(format!("no test names, in a comment `// {MARK} ...`, {number}"));
            }
            (State::Later(_), Some(covering_test)) => problems.push(format!(
                "{}:{} tests {number}, which is marked as later; write `in part: ...` in its row",
                covering_test.path, covering_test.line
            )),
            (State::Open(_) | State::ByDesign(_), Some(covering_test)) => problems.push(format!(
                "{}:{} tests {number}; clear the state of its row, or write `in part: ...` there",
                covering_test.path, covering_test.line
            )),
            _ => {}
        }
    }
    problems
}
