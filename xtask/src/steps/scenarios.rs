//! Checks that each scenario of `docs/reference/protocol-rules.md` is covered by a test, unless
//! that page marks it as postponed.

use super::rules::{grouped, sources};
use crate::report::Report;
use crate::rule_citations::PROTOCOL_RULES as DOCUMENT;
use crate::scenario_list::{read_scenarios, scenario_coverage, scenarios_in};
use crate::tree::Tree;

/// Finding fewer scenarios than this means that the parser no longer understands the document.
const MIN_SCENARIOS: usize = 50;

pub(crate) fn run(tree: &Tree) -> Report {
    let Some(text) = tree.read(DOCUMENT) else {
        return Report::one_failed(format!("{DOCUMENT} is missing"));
    };
    let listed = read_scenarios(&text);
    let mut report = Report::default();
    report.check(listed.problems.iter().map(|problem| format!("{DOCUMENT}, {problem}")).collect());
    if listed.known.len() < MIN_SCENARIOS {
        let found = listed.known.len();
        report.failures.push(format!("{DOCUMENT} has {found} scenarios, expected {MIN_SCENARIOS} at least"));
    }
    let tests = sources(tree, "tests");
    let covered = scenarios_in(tests.iter().map(|(path, text)| (path.as_str(), text.as_str())));
    let problems = scenario_coverage(&listed, &covered);
    report.passed += listed.known.len().saturating_sub(problems.len()) as u64;
    let failed = problems.len() as u64;
    let grouped = grouped(problems);
    report.more_failed += failed.saturating_sub(grouped.len() as u64);
    report.failures.extend(grouped);
    report
}
