//! Checks that each protocol and chat rule is cited by a comment in the code and by a comment in a
//! test, and that every cited rule exists.

use crate::report::Report;
use crate::rule_citations::{
    CHAT_RULES, Citations, PROTOCOL_RULES, RuleSet, cited_in, coverage, read_rules, rules_document_of,
    unknown,
};
use crate::tree::{CRATE_DIRECTORIES, Tree};

/// The simulator and the adversary mention rules without implementing them, so their citations do
/// not count.
const IGNORED_CITATIONS: &[&str] = &["testing/sim/", "testing/adversary/"];
/// Each rules document and its minimum number of rules. Finding fewer means that the parser no
/// longer understands the document.
const RULE_DOCUMENTS: [(&str, usize); 2] = [(PROTOCOL_RULES, 90), (CHAT_RULES, 20)];

pub(crate) fn run(tree: &Tree) -> Report {
    let (mut report, mut rule_set) = (Report::default(), RuleSet::default());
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
    let is_implementation = |path: &str| !IGNORED_CITATIONS.iter().any(|folder| path.starts_with(folder));
    let code = citations(tree, "src", is_implementation);
    let mentions = citations(tree, "src", |path| !is_implementation(path));
    report.check(unknown(&rule_set, &mentions));
    let problems = coverage(&rule_set, &code, &citations(tree, "tests", |_| true));
    // Every rule counts as two checks, cited by code and by a test.
    report.passed += (2 * rule_set.rules.len()).saturating_sub(problems.len()) as u64;
    let failed = problems.len() as u64;
    let grouped = grouped(problems);
    report.more_failed += failed.saturating_sub(grouped.len() as u64);
    report.failures.extend(grouped);
    report
}

/// Merges consecutive messages that differ only in their last word, such as a rule number.
pub(super) fn grouped(problems: Vec<String>) -> Vec<String> {
    let mut groups: Vec<(String, Vec<String>)> = Vec::new();
    for problem in problems {
        let (what, number) = problem.rsplit_once(' ').unwrap_or((&problem, ""));
        match groups.last_mut() {
            Some((last, numbers)) if last == what => numbers.push(number.to_owned()),
            _ => groups.push((what.to_owned(), vec![number.to_owned()])),
        }
    }
    groups.into_iter().map(|(what, numbers)| format!("{what} {}", numbers.join(", "))).collect()
}

/// Returns the path and text of the Rust files in every crate's `part` directory, such as `src`.
pub(super) fn sources(tree: &Tree, part: &str) -> Vec<(String, String)> {
    let files = tree.rust_files(CRATE_DIRECTORIES, part).into_iter();
    files.filter_map(|path| tree.read(&path).map(|text| (path, text))).collect()
}

fn citations(tree: &Tree, part: &str, is_wanted: impl Fn(&str) -> bool) -> Citations {
    let mut sources = sources(tree, part);
    sources.retain(|(path, _)| is_wanted(path));
    cited_in(sources.iter().map(|(path, text)| (path.as_str(), text.as_str())))
}
