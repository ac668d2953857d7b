//! Checks that each protocol and chat rule is cited by a comment in the code and by a comment in a
//! test, that each scenario of the protocol has a test, and that everything cited exists.

use crate::report::Report;
use crate::rule_citations::{
    CHAT_RULES, PROTOCOL_RULES, RuleSet, cited_in, coverage, read_rules, rules_document_of, unknown,
};
use crate::rust_source::{only_tests, without_tests};
use crate::scenario_list::{read_scenarios, scenario_coverage, scenarios_in};
use crate::tree::{CRATE_DIRECTORIES, Tree};

/// The simulator and the adversary mention rules without implementing them, so their citations do
/// not count.
const IGNORED_CITATIONS: &[&str] = &["testing/sim/", "testing/adversary/"];
/// Each rules document and its minimum number of rules. Finding fewer means that the parser no
/// longer understands the document.
const RULE_DOCUMENTS: [(&str, usize); 2] = [(PROTOCOL_RULES, 90), (CHAT_RULES, 20)];
/// The list of the protocol's scenarios.
const SCENARIOS: &str = "testing/scenarios.txt";
/// The minimum number of scenarios, for the same reason as for the rules.
const MIN_SCENARIOS: usize = 50;

pub(crate) fn run(tree: &Tree) -> Report {
    let mut report = Report::default();
    let mut rule_set = RuleSet::default();
    for (path, minimum) in RULE_DOCUMENTS {
        let Some(text) = tree.read(path) else {
            return Report::one_failed(format!("{path} is missing"));
        };
        let RuleSet { rules, mut problems } = read_rules(&text);
        let misplaced = rules.iter().filter(|(number, _)| rules_document_of(number) != path);
        problems.extend(
            misplaced.map(|(number, line)| {
                format!("line {line}: {number} belongs in {}", rules_document_of(number))
            }),
        );
        report.check(problems.iter().map(|problem| format!("{path}, {problem}")).collect());
        if rules.len() < minimum {
            report.failures.push(format!(
                "{path} has {} rules, expected {minimum} at least; a rule is a line `- **V3** text`",
                rules.len()
            ));
        }
        rule_set.rules.extend(rules);
    }
    let code = production_sources(tree);
    let tests = test_sources(tree);
    let is_ignored = |path: &str| IGNORED_CITATIONS.iter().any(|folder| path.starts_with(folder));
    let (mentions, code): (Vec<_>, Vec<_>) = borrowed(&code).partition(|(path, _)| is_ignored(path));
    report.check(unknown(&rule_set, &cited_in(mentions)));
    let problems = coverage(&rule_set, &cited_in(code), &cited_in(borrowed(&tests)));
    // Every rule counts as two checks, cited by code and by a test.
    report.add(grouped(2 * rule_set.rules.len(), problems));
    report.add(scenarios(&tree.read(SCENARIOS).unwrap_or_default(), &tests));
    report
}

/// Checks that each scenario is covered by a test, unless the document marks it as postponed.
fn scenarios(document: &str, tests: &[(String, String)]) -> Report {
    let listed = read_scenarios(document);
    let found = listed.known.len();
    let mut report = grouped(found, scenario_coverage(&listed, &scenarios_in(borrowed(tests))));
    report.check(listed.problems.iter().map(|problem| format!("{SCENARIOS}, {problem}")).collect());
    if found < MIN_SCENARIOS {
        report.failures.push(format!("{SCENARIOS} has {found} scenarios, expected {MIN_SCENARIOS} at least"));
    }
    report
}

/// Reports a number of checks and their problems. Consecutive problems that differ only in their
/// last word, such as a rule number, share one message.
pub(super) fn grouped(checks: usize, problems: Vec<String>) -> Report {
    let mut groups: Vec<(&str, Vec<&str>)> = Vec::new();
    for problem in &problems {
        let (what, number) = problem.rsplit_once(' ').unwrap_or((problem, ""));
        match groups.last_mut() {
            Some((last, numbers)) if *last == what => numbers.push(number),
            _ => groups.push((what, vec![number])),
        }
    }
    Report {
        passed: checks.saturating_sub(problems.len()) as u64,
        failures: groups.iter().map(|(what, numbers)| format!("{what} {}", numbers.join(", "))).collect(),
        more_failed: (problems.len() - groups.len()) as u64,
        ..Report::default()
    }
}

/// Returns the path and text of every crate's source files, without their unit tests.
pub(super) fn production_sources(tree: &Tree) -> Vec<(String, String)> {
    let mut files = sources(tree, "src");
    files.iter_mut().for_each(|(path, text)| text.truncate(without_tests(path, text).len()));
    files
}

/// Returns the path and text of every crate's unit tests and integration tests.
fn test_sources(tree: &Tree) -> Vec<(String, String)> {
    let files = ["src", "tests"].into_iter().flat_map(|part| sources(tree, part));
    files.filter_map(|(path, text)| only_tests(&path, &text).map(|tests| (path, tests))).collect()
}

/// Returns the path and text of the Rust files in every crate's `part` directory, such as `src`.
fn sources(tree: &Tree, part: &str) -> Vec<(String, String)> {
    let files = tree.rust_files(CRATE_DIRECTORIES, part).into_iter();
    files.filter_map(|path| tree.read(&path).map(|text| (path, text))).collect()
}

/// Borrows each pair of path and text.
pub(super) fn borrowed(sources: &[(String, String)]) -> impl Iterator<Item = (&str, &str)> {
    sources.iter().map(|(path, text)| (path.as_str(), text.as_str()))
}
