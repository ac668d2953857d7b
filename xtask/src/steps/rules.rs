//! Checks that each protocol and chat rule is cited by a comment in the code and by a comment in a
//! test, and that every cited rule exists.

use crate::report::Report;
use crate::rule_book::{
    Book, CHAT_RULES, Citations, PROTOCOL_RULES, cited_in, coverage, read_rules, rules_document_of, unknown,
};
use crate::tree::{CRATE_DIRECTORIES, Tree};

/// The simulator and the adversary mention rules without implementing them, so their citations do
/// not count.
const NO_PROOF: &[&str] = &["testing/sim/", "testing/adversary/"];
/// Each rules document and its minimum number of rules. Finding fewer means that the parser no
/// longer understands the document.
const BOOKS: [(&str, usize); 2] = [(PROTOCOL_RULES, 90), (CHAT_RULES, 20)];

pub(crate) fn run(tree: &Tree) -> Report {
    let (mut report, mut book) = (Report::default(), Book::default());
    for (path, fewest) in BOOKS {
        let Some(text) = tree.read(path) else {
            return Report::one_failed(format!("{path} is missing"));
        };
        let Book { rules, mut complaints } = read_rules(&text);
        let strays = rules.iter().filter(|(number, _)| rules_document_of(number) != path);
        complaints.extend(
            strays.map(|(number, line)| {
                format!("line {line}: {number} belongs in {}", rules_document_of(number))
            }),
        );
        report.check(complaints.iter().map(|complaint| format!("{path}, {complaint}")).collect());
        if rules.len() < fewest {
            report.failures.push(format!(
                "{path} has {} rules, expected {fewest} at least; a rule is a line `- **V3** text`",
                rules.len()
            ));
        }
        book.rules.extend(rules);
    }
    let is_proof = |path: &str| !NO_PROOF.iter().any(|folder| path.starts_with(folder));
    let code = citations(tree, "src", is_proof);
    let talk = citations(tree, "src", |path| !is_proof(path));
    report.check(unknown(&book, &talk));
    let complaints = coverage(&book, &code, &citations(tree, "tests", |_| true));
    // Every rule counts as two checks, cited by code and by a test.
    report.passed += (2 * book.rules.len()).saturating_sub(complaints.len()) as u64;
    let failed = complaints.len() as u64;
    let grouped = grouped(complaints);
    report.more_failed += failed.saturating_sub(grouped.len() as u64);
    report.failures.extend(grouped);
    report
}

/// Merges consecutive messages that differ only in their last word, such as a rule number.
pub(super) fn grouped(complaints: Vec<String>) -> Vec<String> {
    let mut groups: Vec<(String, Vec<String>)> = Vec::new();
    for complaint in complaints {
        let (what, number) = complaint.rsplit_once(' ').unwrap_or((&complaint, ""));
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
