//! Checks the properties of source files for which clippy has no lint. Each problem is reported as
//! `LINE: description`.

use super::bindings;
use crate::rust_source::{line_at, located, offsets, split, without_tests, word_offsets};
use crate::tiers;

/// A longer file causes a warning, which a reviewer weighs.
const LONG_FILE_LINES: usize = 400;
/// The maximum width of a line that contains only a comment.
const MAX_COMMENT_COLUMNS: usize = 100;

/// Markers of unfinished work, which belongs in an issue instead.
const LEFTOVER_WORDS: &[&str] = &["TODO", "FIXME", "XXX"];
/// The keywords of items that do not belong in a `lib.rs`.
const ITEMS: &[&str] = &["fn", "impl", "struct", "enum", "trait", "macro_rules"];

/// The top-level directories of machine-specific paths.
const MACHINE_FOLDERS: &[&str] = &["work", "home", "root", "Users"];

/// Returns the errors in a Rust source, and adds lesser problems to `warnings`.
#[must_use]
pub fn rust(path: &str, text: &str, warnings: &mut Vec<String>) -> Vec<String> {
    let parts = split(text);
    let is_test = path.contains("/tests/") || path.contains("/benches/");
    warnings.extend(length(path, text));
    let mut found = Vec::new();
    found.extend([&parts.code, &parts.comments].into_iter().flat_map(|part| leftovers(part)));
    found.extend(wide_comments(text));
    found.extend(ignored_tests(text));
    found.extend(test_names(&parts.code));
    found.extend(bindings::packed(&parts.code));
    let is_outside_tests =
        |at: &usize| line_at(&parts.code, *at) <= without_tests(path, text).lines().count();
    let file = path.rsplit('/').next().unwrap_or(path);
    if is_test && (file.starts_with("test") || file.ends_with("_test.rs")) {
        found.push(format!("1: rename `{file}` after the topic of its tests"));
    }
    if path.contains("/src/") {
        // The other checks would mistake such a test for production code.
        let stray = test_offsets(&parts.code).find(is_outside_tests);
        found.extend(located(&parts.code, stray, "move this test into `#[cfg(test)] mod tests`"));
    }
    if !is_test && path.ends_with("src/lib.rs") {
        let items = ITEMS.iter().flat_map(|item| word_offsets(&parts.code, item)).filter(is_outside_tests);
        found.extend(located(&parts.code, items, "keep only docs, modules and re-exports in lib.rs"));
    }
    found
}

/// Returns the errors in a source file of the web app.
#[must_use]
pub fn page(path: &str, text: &str, warnings: &mut Vec<String>) -> Vec<String> {
    warnings.extend(length(path, text));
    [leftovers(text), bindings::packed(text)].concat()
}

/// Checks that a crate inherits the workspace's lints, which forbid unsafe code among other things.
#[must_use]
pub fn manifest(text: &str) -> Vec<String> {
    let table = text.parse::<toml::Table>().unwrap_or_default();
    let flag = |section: &str, key: &str| table.get(section)?.get(key)?.as_bool();
    let mut found = Vec::new();
    // Cargo lets a crate either inherit the lints or set its own. A crate without code has no need
    // of the workspace's lints, and sets only Cargo's.
    let has_cargo_lints = table.get("lints").is_some_and(|lints| lints.get("cargo").is_some());
    if flag("lints", "workspace") != Some(true) && !has_cargo_lints {
        found.push("1: add `[lints]` with `workspace = true`".to_owned());
    }
    found
}

/// Reports each machine-specific absolute path.
#[must_use]
pub fn machine_paths(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for folder in MACHINE_FOLDERS.iter().map(|name| format!("/{name}/")) {
        // Only the start of a path counts, so `docs/home/` is allowed.
        let continues_path = |before: char| before.is_alphanumeric() || "_-.~/})".contains(before);
        let starts = offsets(text, &folder).into_iter().filter(|&at| !text[..at].ends_with(continues_path));
        let problem = format!("names {folder}, which is specific to one machine; use a relative path");
        found.extend(located(text, starts, &problem));
    }
    found
}

/// Returns a warning if the file is long.
fn length(path: &str, text: &str) -> Option<String> {
    let count = offsets(text, "\n").len();
    (count > LONG_FILE_LINES).then(|| format!("{path} has {count} lines; consider splitting it"))
}

/// Reports each attribute that ignores a test without putting it into a tier.
fn ignored_tests(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for (start, is_conditional) in [("#[ignore", false), ("#[cfg_attr(", true)] {
        let starts_line = |at: &usize| text[..*at].trim_end_matches(' ').ends_with('\n');
        let has_no_tier = |at: &usize| {
            let attribute = text[*at..].split(']').next().unwrap_or_default();
            attribute.split_once("ignore").is_some_and(|(_, rest)| {
                !tiers::is_valid_reason(rest.split('"').nth(1).unwrap_or_default(), is_conditional)
            })
        };
        let attributes = offsets(text, start).into_iter().filter(starts_line).filter(has_no_tier);
        found.extend(located(text, attributes, &format!("no tier runs this test; {}", tiers::advice())));
    }
    found
}

/// Reports comments that are too wide. Table rows and text diagrams are exempt.
fn wide_comments(text: &str) -> Vec<String> {
    let mut is_drawing = false;
    let mut found = Vec::new();
    for (index, line) in text.lines().enumerate() {
        let Some(comment) = line.trim_ascii_start().strip_prefix("//") else { continue };
        let comment = comment.trim_start_matches(['/', '!', ' ']);
        if comment.starts_with("```") {
            is_drawing = comment == "```text";
        }
        let is_wide = line.chars().count() > MAX_COMMENT_COLUMNS && comment.contains(' ');
        if is_wide && !is_drawing && !comment.starts_with('|') {
            found.push(format!("{}: wrap this comment at {MAX_COMMENT_COLUMNS} columns", index + 1));
        }
    }
    found
}

fn leftovers(text: &str) -> Vec<String> {
    let found = LEFTOVER_WORDS.iter().flat_map(|word| word_offsets(text, word));
    located(text, found, "finish this work, or file an issue instead")
}

/// Checks that each test's name is a sentence, such as `a_torn_tail_is_dropped`.
fn test_names(code: &str) -> Vec<String> {
    let is_vague = |at: &usize| {
        // Attributes such as `should_panic` may precede the function. A macro's `$name` is exempt.
        let name = code[*at..].split_once("fn ").and_then(|(_, rest)| rest.split('(').next());
        name.is_some_and(|name| name.starts_with("test_") || !name.contains(['_', '$']))
    };
    located(code, test_offsets(code).filter(is_vague), "name the test after the behaviour that it checks")
}

fn test_offsets(code: &str) -> impl Iterator<Item = usize> {
    ["#[test]", "#[tokio::test]"].into_iter().flat_map(move |mark| offsets(code, mark))
}
