//! Reads the list of injected bugs from the source files, so that the list exists in only one
//! place.

use crate::tree::{CRATE_DIRECTORIES, Tree};

/// The source files that declare injected bugs.
const LISTS: &[&str] =
    &["crates/engine/types/src/injected_bugs/bugs.rs", "crates/server/storage/src/injected_bugs.rs"];

/// A deliberate bug that can be enabled at run time, to check that the tests detect it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InjectedBug {
    /// The name of the bug's enum variant.
    pub name: String,
    /// The protocol rule or the row of the fault catalogue that the bug violates.
    pub rule: String,
    /// A description of the bug.
    pub what: String,
    /// The source files that check whether the bug is enabled.
    pub places: Vec<String>,
}

impl InjectedBug {
    /// The first of `places`, shortened for display.
    pub(super) fn place(&self) -> String {
        self.places.first().map_or_else(String::new, |path| path.replace("/src/", "/").replace(".rs", ""))
    }
}

/// Parses bug declarations of the form `NAME: "rule", "description";`.
#[must_use]
pub fn bugs_in(text: &str) -> Vec<InjectedBug> {
    let read = |line: &str| {
        let (name, rest) = line.trim().strip_suffix("\";")?.split_once(": \"")?;
        let (rule, what) = rest.split_once("\", \"")?;
        let is_name = name.chars().all(char::is_alphanumeric);
        is_name.then(|| InjectedBug {
            name: name.into(),
            rule: rule.into(),
            what: what.into(),
            places: Vec::new(),
        })
    };
    text.lines().filter_map(read).collect()
}

/// Returns all declared bugs, each with the files that use it.
pub(super) fn declared_bugs(tree: &Tree) -> Vec<InjectedBug> {
    let mut declared: Vec<InjectedBug> =
        LISTS.iter().flat_map(|list| bugs_in(&tree.read(list).unwrap_or_default())).collect();
    for path in tree.rust_files(CRATE_DIRECTORIES, "src") {
        let text = tree.read(&path).unwrap_or_default();
        for bug in &mut declared {
            let asked = format!("Bug::{}", bug.name);
            let asks = |at: usize| !text[at + asked.len()..].starts_with(char::is_alphanumeric);
            if text.match_indices(&asked).any(|(at, _)| asks(at)) {
                bug.places.push(path.clone());
            }
        }
    }
    declared
}
