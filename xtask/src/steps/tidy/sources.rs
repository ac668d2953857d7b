//! Checks the contents of source files. Each problem is reported as `LINE: description`.

use crate::rust_source::{Line, functions, lines, word_offsets};

/// A longer file causes a warning.
const LONG_FILE_LINES: usize = 400;
/// A longer file is an error.
const MAX_FILE_LINES: usize = 600;
/// A longer function is an error.
const MAX_FUNCTION_LINES: usize = 70;
/// The limit for `lib.rs`, which holds only documentation, modules and re-exports.
const MAX_LIBRARY_LINES: usize = 150;

/// The maximum width of a line that contains only a comment.
const MAX_COMMENT_COLUMNS: usize = 100;

/// Markers of unfinished work, which belongs in an issue instead.
const LEFTOVER_WORDS: &[&str] = &["TODO", "FIXME", "XXX"];
const LEFTOVER_MACROS: &[&str] = &["todo!", "unimplemented!", "dbg!"];
const PANICS: &[&str] = &[".unwrap()", ".expect("];
const ITEMS: &[&str] = &["fn", "impl", "struct", "enum", "trait", "macro_rules"];

/// The top-level directories of machine-specific paths. The names are split so that this file
/// passes its own check.
const MACHINE_FOLDERS: &[&[&str]] = &[&["wo", "rk"], &["ho", "me"], &["ro", "ot"], &["Us", "ers"]];

/// Returns the errors in a Rust source, and adds lesser problems to `warnings`.
#[must_use]
pub fn rust(path: &str, text: &str, warnings: &mut Vec<String>) -> Vec<String> {
    let split = lines(text);
    let is_test = path.contains("/tests/") || path.contains("/benches/");
    let mut found = leftovers(&split);
    found.extend(wide_comments(text));
    if is_test {
        found.extend(test_names(path, &split));
        warnings.extend(length(path, text, usize::MAX).1);
    } else {
        let (too_long, long) = length(path, text, MAX_FILE_LINES);
        found.extend(too_long);
        warnings.extend(long);
        found.extend(long_functions(&split));
        // An example is a single file, so it may contain its own test.
        if !path.contains("/examples/") {
            found.extend(inline_tests(&split));
        }
        if path.contains("/src/") {
            found.extend(panics(&split));
        }
        if path.ends_with("src/lib.rs") {
            found.extend(library(&split));
        }
    }
    found
}

/// Returns the errors in a source file of the web app.
#[must_use]
pub fn page(path: &str, text: &str, warnings: &mut Vec<String>) -> Vec<String> {
    let (mut found, long) = length(path, text, MAX_FILE_LINES);
    warnings.extend(long);
    for (index, line) in text.lines().enumerate() {
        for word in LEFTOVER_WORDS.iter().filter(|word| word_offsets(line, word).next().is_some()) {
            found.push(format!("{}: {word}; finish the work or file an issue", index + 1));
        }
    }
    found
}

/// Checks that a crate inherits the workspace's lints, which forbid unsafe code among other things.
#[must_use]
pub fn manifest(text: &str) -> Vec<String> {
    let takes_lints = text
        .parse::<toml::Table>()
        .ok()
        .and_then(|table| table.get("lints")?.get("workspace")?.as_bool())
        .unwrap_or(false);
    if takes_lints { Vec::new() } else { vec!["1: add `[lints]` with `workspace = true`".to_owned()] }
}

/// Reports each line that contains a machine-specific absolute path.
#[must_use]
pub fn machine_paths(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for folder in MACHINE_FOLDERS {
        let folder = format!("/{}/", folder.concat());
        for (index, line) in text.lines().enumerate() {
            // Only the start of a path counts, so `docs/home/` is allowed.
            let is_leading = |offset: usize| {
                let before = line[..offset].chars().next_back();
                !before.is_some_and(|before| before.is_alphanumeric() || "_-.~/})".contains(before))
            };
            if line.match_indices(&folder).any(|(offset, _)| is_leading(offset)) {
                found.push(format!(
                    "{}: names {folder}, which is specific to one machine; use a relative path",
                    index + 1
                ));
            }
        }
    }
    found
}

/// Returns the errors and the warnings about a file's length.
fn length(path: &str, text: &str, max: usize) -> (Vec<String>, Vec<String>) {
    let count = text.lines().count();
    if count > max {
        (vec![format!("{count}: more than {max} lines; split the file by topic")], Vec::new())
    } else if count > LONG_FILE_LINES {
        (Vec::new(), vec![format!("{path} has {count} lines; consider splitting it")])
    } else {
        (Vec::new(), Vec::new())
    }
}

/// Reports comments that are too wide. Table rows and text diagrams are exempt.
fn wide_comments(text: &str) -> Vec<String> {
    let mut is_drawing = false;
    let mut found = Vec::new();
    for (index, line) in text.lines().enumerate() {
        let Some(comment) = line.trim_start().strip_prefix("//") else { continue };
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

fn leftovers(split: &[Line]) -> Vec<String> {
    let mut found = Vec::new();
    for (index, line) in split.iter().enumerate() {
        for word in LEFTOVER_WORDS {
            let is_present =
                [&line.code, &line.comment].iter().any(|part| word_offsets(part, word).next().is_some());
            if is_present {
                found.push(format!("{}: {word}; finish the work or file an issue", index + 1));
            }
        }
        for name in LEFTOVER_MACROS.iter().filter(|name| calls_macro(&line.code, name)) {
            found.push(format!("{}: remove {name} before committing", index + 1));
        }
    }
    found
}

/// Returns true if `code` calls the macro `name`, which includes the `!`.
fn calls_macro(code: &str, name: &str) -> bool {
    let word = name.trim_end_matches('!');
    word_offsets(code, word).any(|offset| code[offset + word.len()..].starts_with('!'))
}

fn long_functions(split: &[Line]) -> Vec<String> {
    functions(split)
        .into_iter()
        .filter(|function| function.length > MAX_FUNCTION_LINES)
        .map(|function| {
            format!(
                "{}: fn {} has {} lines, but the limit is {MAX_FUNCTION_LINES}; extract some helper functions",
                function.line, function.name, function.length
            )
        })
        .collect()
}

fn panics(split: &[Line]) -> Vec<String> {
    let mut found = Vec::new();
    for (index, line) in split.iter().enumerate() {
        for call in PANICS.iter().filter(|call| line.code.contains(**call)) {
            found.push(format!("{}: `{call}`; return an error, or use assert! with a message", index + 1));
        }
    }
    found
}

fn inline_tests(split: &[Line]) -> Vec<String> {
    let shows = |line: &Line| line.code.contains("#[cfg(test)]") || line.code.trim() == "#[test]";
    let first = split.iter().position(shows);
    first
        .map(|index| format!("{}: move the tests to the crate's tests directory", index + 1))
        .into_iter()
        .collect()
}

fn library(split: &[Line]) -> Vec<String> {
    let mut found = Vec::new();
    if split.len() > MAX_LIBRARY_LINES {
        found.push(format!("{}: lib.rs is too long; keep only docs, modules and re-exports", split.len()));
    }
    for (index, line) in split.iter().enumerate() {
        for item in ITEMS.iter().filter(|item| word_offsets(&line.code, item).next().is_some()) {
            found.push(format!(
                "{}: `{item}` in lib.rs; keep only docs, modules and re-exports there",
                index + 1
            ));
        }
    }
    found
}

/// Checks that each test's name is a sentence, such as `a_torn_tail_is_dropped`, and that its file
/// is named after a topic.
fn test_names(path: &str, split: &[Line]) -> Vec<String> {
    let mut found = Vec::new();
    let file = path.rsplit('/').next().unwrap_or(path).trim_end_matches(".rs");
    if file.starts_with("test") || file.ends_with("_test") || !is_snake_case(file) {
        found.push(format!("1: rename `{file}` after the topic of its tests, in snake_case"));
    }
    for (index, line) in split.iter().enumerate() {
        let code = line.code.trim();
        if code != "#[test]" && code != "#[tokio::test]" {
            continue;
        }
        // Attributes such as should_panic may stand between.
        let name = split[index + 1..].iter().take(5).find_map(|line| {
            let (_, rest) = line.code.split_once("fn ")?;
            Some(rest.split('(').next().unwrap_or(rest).trim().to_owned())
        });
        let Some(name) = name else { continue };
        if name.starts_with("test_") || !name.contains('_') || !is_snake_case(&name) {
            found.push(format!(
                "{}: `{name}` is not a sentence; name the test after the behaviour that it checks",
                index + 1
            ));
        }
    }
    found
}

fn is_snake_case(name: &str) -> bool {
    !name.is_empty()
        && name
            .chars()
            .all(|character| character.is_ascii_lowercase() || character.is_ascii_digit() || character == '_')
}
