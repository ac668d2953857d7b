//! Parses the numbered rules of the protocol and the chat, and finds where code and tests cite
//! them.

use crate::fault_catalogue;
use crate::rust_source::{is_word, line_at, split};
use std::collections::BTreeMap;

/// The letters that a rule number can start with, in document order.
const LETTERS: &str = "QMNVTDCERPXWBGH";

/// The protocol's rules.
pub(crate) const PROTOCOL_RULES: &str = "docs/reference/protocol-rules.md";
/// The chat's rules, which have the letter G.
pub(crate) const CHAT_RULES: &str = "apps/chat/docs/spec/rules.md";

/// Returns the document that must define the rule with this number.
pub(crate) fn rules_document_of(number: &str) -> &'static str {
    if number.starts_with('G') { CHAT_RULES } else { PROTOCOL_RULES }
}

/// The maximum number of digits in a rule number, so that words such as `P256` do not match.
const MAX_DIGITS: usize = 2;

/// The rules that a document defines.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RuleSet {
    /// Every rule's number, with the line that states it.
    pub rules: BTreeMap<String, usize>,
    /// Format errors in the document.
    pub problems: Vec<String>,
}

/// Maps each cited rule to the first place that cites it.
pub type Citations = BTreeMap<String, String>;

/// Parses a rules document. A rule is a list item `- **V3** text`, and every rule number that the
/// text mentions must be defined.
#[must_use]
pub fn read_rules(text: &str) -> RuleSet {
    let mut rule_set = RuleSet::default();
    for (index, line) in text.lines().enumerate() {
        let Some(rest) = line.strip_prefix("- **") else { continue };
        let Some((number, statement)) = rest.split_once("** ") else { continue };
        if !is_number(number) {
            rule_set.problems.push(format!("line {}: `{number}` is not a valid rule number", index + 1));
        } else if statement.trim().is_empty() {
            rule_set.problems.push(format!("line {}: rule {number} has no text", index + 1));
        } else if let Some(first) = rule_set.rules.insert(number.to_owned(), index + 1) {
            rule_set
                .problems
                .push(format!("line {}: rule {number} is already defined on line {first}", index + 1));
        }
    }
    for (at, number) in numbers_in(text) {
        if !rule_set.rules.contains_key(number) {
            rule_set
                .problems
                .push(format!("line {}: {number} is mentioned but not defined", line_at(text, at)));
        }
    }
    rule_set
}

/// The rules that the comments of Rust sources cite. `sources` are pairs of path and text.
#[must_use]
pub fn cited_in<'a>(sources: impl IntoIterator<Item = (&'a str, &'a str)>) -> Citations {
    let mut citations = Citations::new();
    for (path, text) in sources {
        let comments = split(text).comments;
        for (at, number) in numbers_in(&comments) {
            citations
                .entry(number.to_owned())
                .or_insert_with(|| format!("{path}:{}", line_at(&comments, at)));
        }
    }
    citations
}

/// Describes each rule that the code or the tests do not cite, and each citation of an unknown
/// rule.
#[must_use]
pub fn coverage(rule_set: &RuleSet, code: &Citations, tests: &Citations) -> Vec<String> {
    let mut problems = unknown(rule_set, code);
    problems.extend(unknown(rule_set, tests));
    problems.extend(uncited(rule_set, code, "no comment in the code of a correct replica or client cites"));
    problems.extend(uncited(rule_set, tests, "no comment in a test cites"));
    problems
}

/// Describes each citation of a rule that is not defined.
#[must_use]
pub fn unknown(rule_set: &RuleSet, citations: &Citations) -> Vec<String> {
    let undefined = citations.iter().filter(|(number, _)| !rule_set.rules.contains_key(*number));
    undefined
        .map(|(number, place)| {
            format!("{place} cites {number}, which {} does not have", rules_document_of(number))
        })
        .collect()
}

fn uncited(rule_set: &RuleSet, citations: &Citations, what: &str) -> Vec<String> {
    let mut ordered: Vec<&String> =
        rule_set.rules.keys().filter(|number| !citations.contains_key(*number)).collect();
    ordered.sort_by_key(|number| order_of(number));
    ordered.into_iter().map(|number| format!("{what} {number}")).collect()
}

/// The sort key: the letter's position in the document, then the number.
fn order_of(number: &str) -> (Option<usize>, u32) {
    let letter = number.chars().next();
    let place = letter.and_then(|letter| LETTERS.find(letter));
    (place, number.get(1..).and_then(|digits| digits.parse().ok()).unwrap_or(0))
}

fn is_number(word: &str) -> bool {
    let mut characters = word.chars();
    let letter_fits = characters.next().is_some_and(|letter| LETTERS.contains(letter));
    let digits = characters.as_str();
    letter_fits
        && (1..=MAX_DIGITS).contains(&digits.len())
        && digits.bytes().all(|digit| digit.is_ascii_digit())
        && !digits.starts_with('0')
}

/// Finds the rule numbers that appear as whole words, each with its offset. Fault IDs such as
/// `F-P12` do not count.
fn numbers_in(text: &str) -> Vec<(usize, &str)> {
    let bytes = text.as_bytes();
    let mut found = Vec::new();
    let mut at = 0;
    let end = bytes.len().saturating_sub(1);
    while at < end {
        if let b'A'..=b'Z' = bytes[at]
            && let b'1'..=b'9' = bytes[at + 1]
        {
            let (before, rest) = text.split_at(at);
            let word = rest.split(|character| !is_word(character)).next().unwrap_or_default();
            if is_number(word) && !before.ends_with(is_word) && !before.ends_with(fault_catalogue::PREFIX) {
                found.push((at, word));
            }
        }
        at += 1;
    }
    found
}
