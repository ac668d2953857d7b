//! Checks that only the list in `crates/server/directory` spells a path inside a replica directory.

use crate::rust_source::without_tests;

/// The file with the list.
const LIST: &str = "crates/server/directory/src/files.rs";
/// The starts of such paths, as string literals.
const STARTS: &[&str] = &["\"data/", "\"config/", "\"keys/", "\"client/", "\"state.redb"];
/// The ways to enter one of its folders.
const FOLDERS: &[&str] = &[".join(\"data\")", ".join(\"config\")", ".join(\"keys\")", ".join(\"client\")"];
/// The usual names of the directory and of its data, followed by a literal.
const JOINS: &[&str] = &["home.join(\"", "home().join(\"", "home.root().join(\"", "data.join(\""];

/// Returns the lines of the product that spell such a path. A message may name a file in a
/// sentence.
#[must_use]
pub fn spelled(path: &str, text: &str) -> Vec<String> {
    let is_product = (path.starts_with("crates/") || path.starts_with("apps/")) && path.contains("/src/");
    if !is_product || path == LIST {
        return Vec::new();
    }
    let lines = without_tests(path, text).lines().zip(1..);
    let found =
        lines.filter(|(line, _)| line.contains('"') && !line.trim_start().starts_with("//") && spells(line));
    found
        .map(|(_, number)| {
            format!("{number}: use `ReplicaFile` for this path, and add a row to {LIST} if it is new")
        })
        .collect()
}

fn spells(line: &str) -> bool {
    let is_path = |rest: &str| rest.split_once('"').is_some_and(|(literal, _)| !literal.contains(' '));
    FOLDERS.iter().chain(JOINS).any(|call| line.contains(call))
        || STARTS.iter().any(|start| line.split_once(start).is_some_and(|(_, rest)| is_path(rest)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_found_in_the_product_but_not_in_a_sentence_or_a_test() {
        let count = |path, text| spelled(path, text).len();
        for text in ["const FILE: &str = \"data/new\";", "root.join(\"keys\")", "data.join(\"new\")"] {
            assert_eq!(count("crates/server/node/src/new.rs", text), 1, "{text}");
            assert_eq!(count("crates/server/node/tests/new.rs", text), 0, "{text}");
        }
        assert_eq!(count("crates/server/node/src/new.rs", "fail(\"data/log is missing\")"), 0);
    }
}
