//! Checks the repository's tidiness: links, machine paths, file lengths, leftovers, dates and the
//! chat's words in the library.

pub mod bindings;
pub mod chat_words;
pub mod documents;
pub mod replica_paths;
pub mod sources;
pub mod unit_tests;

use crate::report::Report;
use crate::tree::Tree;
use std::collections::BTreeMap;

/// Generated files and released data, which are never edited manually.
const BUILT: &[&str] = &["Cargo.lock", "package-lock.json", "apps/chat/dist/", "testing/released/"];
/// This crate must build when it is copied elsewhere, so it inherits nothing from the workspace.
const STANDALONE: &str = "examples/tiny-bft/";

pub(crate) fn run(tree: &Tree) -> Report {
    let mut report = Report::default();
    let mut known_anchors = BTreeMap::new();
    for path in tree.files().iter().filter(|path| !BUILT.iter().any(|built| path.starts_with(built))) {
        // Skip binary files, such as images.
        let Some(text) = tree.read(path) else { continue };
        let mut problems: Vec<String> = sources::machine_paths(&text);
        problems.extend(chat_words::named(path, &text));
        if path.ends_with(".rs") {
            problems.extend(sources::rust(path, &text, &mut report.warnings));
            problems.extend(replica_paths::spelled(path, &text));
            problems.extend(unit_tests::switched_off(path, &text, |path| tree.read(path)));
        } else if path.ends_with(".ts") || path.ends_with(".svelte") {
            problems.extend(sources::page(path, &text, &mut report.warnings));
        } else if path.ends_with(".md") {
            problems.extend(documents::broken_links(tree, path, &text, &mut known_anchors));
            // Test data may contain dates.
            if !path.contains("/tests/") {
                problems.extend(documents::dates(&text));
            }
        } else if path.ends_with("Cargo.toml") && path.contains('/') && !path.starts_with(STANDALONE) {
            problems.extend(sources::manifest(&text));
        }
        report.check(problems.into_iter().map(|problem| format!("{path}:{problem}")).collect());
    }
    report
}
