//! Parses the scenarios of `testing/scenarios.txt`, and finds the tests that cover them.

use crate::rust_source::{line_at, offsets, split};
use std::collections::BTreeMap;

/// The heading above the table of scenarios.
const HEADING: &str = "## Scenarios";
/// The word with which a comment names a scenario.
const WORD: &str = "scenario";

/// The scenarios that the document lists.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scenarios {
    /// Every scenario's number, with the line that describes it.
    pub known: BTreeMap<u32, usize>,
    /// The scenarios that are postponed until a later feature exists, with the line that says why.
    pub later: BTreeMap<u32, usize>,
    /// Format errors in the document.
    pub problems: Vec<String>,
}

/// Parses the table rows `| 17 | ... |` and the list items `- Scenario 33 later: why`. An item
/// `- Scenario 29 in part: why` says what a test omits, and that scenario still needs a test.
#[must_use]
pub fn read_scenarios(text: &str) -> Scenarios {
    let mut listed = Scenarios::default();
    let section = text.lines().enumerate().skip_while(|(_, line)| *line != HEADING).skip(1);
    for (index, line) in section.take_while(|(_, line)| !line.starts_with("## ")) {
        let place = index + 1;
        if let Some(number) = row_number(line) {
            if listed.known.insert(number, place).is_some() {
                listed.problems.push(format!("line {place}: scenario {number} is listed twice"));
            }
        } else if let Some((number, what)) = item(line) {
            let (kind, reason) = what.split_once(':').unwrap_or((what, ""));
            if reason.trim().is_empty() || !matches!(kind, "later" | "in part") {
                listed.problems.push(format!(
                    "line {place}: write `- Scenario {number} later: why` or `- Scenario {number} in part: why`"
                ));
            } else if !listed.known.contains_key(&number) {
                listed.problems.push(format!("line {place}: there is no scenario {number}"));
            } else if kind == "later" {
                listed.later.insert(number, place);
            }
        }
    }
    let gaps = (1..).zip(listed.known.keys()).find(|(expected, number)| expected != *number);
    if let Some((expected, _)) = gaps {
        listed.problems.push(format!("scenario {expected} is missing from the table"));
    }
    listed
}

fn row_number(line: &str) -> Option<u32> {
    line.strip_prefix('|')?.split('|').next()?.trim().parse().ok()
}

fn item(line: &str) -> Option<(u32, &str)> {
    let (number, what) = line.strip_prefix("- Scenario ")?.split_once(' ')?;
    Some((number.parse().ok()?, what))
}

/// The scenarios that the comments of tests name, each with the first place that does so: `Scenario
/// 17.`, `scenario 49)`, `Scenarios 6 and 8. C9`. `sources` are pairs of path and text.
#[must_use]
pub fn scenarios_in<'a>(sources: impl IntoIterator<Item = (&'a str, &'a str)>) -> BTreeMap<u32, String> {
    let mut found = BTreeMap::new();
    for (path, text) in sources {
        let comments = split(text).comments.to_ascii_lowercase();
        for at in offsets(&comments, WORD) {
            for number in numbers_at(&comments[at + WORD.len()..]) {
                found.entry(number).or_insert_with(|| format!("{path}:{}", line_at(&comments, at)));
            }
        }
    }
    found
}

/// Returns the numbers from the start of `rest`, which follows [`WORD`], to the end of its clause.
fn numbers_at(rest: &str) -> Vec<u32> {
    let rest = rest.strip_prefix('s').unwrap_or(rest);
    let clause = rest.split(['.', ':', ';', ')', '(', '\n']).next().unwrap_or_default().trim_start();
    // "Scenario 17." names one; "scenarios of section 9" names none.
    if !clause.starts_with(|first: char| first.is_ascii_digit()) {
        return Vec::new();
    }
    clause.split([' ', ',']).filter_map(|word| word.parse().ok()).collect()
}

/// Describes every mismatch between the listed scenarios and the tests.
#[must_use]
pub fn scenario_coverage(listed: &Scenarios, tests: &BTreeMap<u32, String>) -> Vec<String> {
    let undefined = tests.iter().filter(|(number, _)| !listed.known.contains_key(number));
    let mut problems: Vec<String> = undefined
        .map(|(number, place)| format!("{place} tests scenario {number}, which scenarios.txt does not have"))
        .collect();
    let early = listed.later.keys().filter_map(|number| Some((number, tests.get(number)?)));
    problems.extend(
        early.map(|(number, place)| format!("{place} tests scenario {number}, which is marked as later")),
    );
    let missing = listed.known.keys().filter(|n| !tests.contains_key(n) && !listed.later.contains_key(n));
    problems.extend(missing.map(|number| format!("no comment in a test names scenario {number}")));
    problems
}
