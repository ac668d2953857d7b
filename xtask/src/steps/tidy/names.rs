//! Rejects identifiers and file names that use words that were retired because newcomers did not
//! understand them.

use crate::rust_source::lines;

/// Each retired word and its suggested replacement.
const RETIRED: &[(&str, &str)] = &[
    ("breath", "throttle"),
    ("heed", "update_from"),
    ("herald", "replies"),
    ("let_out", "yield_now"),
    ("lone", "only"),
    ("mutiny", "view_change"),
    ("shelf", "pending_replies"),
    ("turnover", "execution_backlog"),
    ("untaken", "unproposed"),
];
/// File names that are too vague, although the words are acceptable in identifiers.
const VAGUE_FILES: &[&str] =
    &["done", "found", "growth", "news", "own", "owners", "passage", "row", "seen", "turns", "wants", "word"];
/// The directories in which those file names are rejected.
const ENGINE: &[&str] = &["crates/protocol/src/", "crates/node/src/"];

/// Reports each retired word in a Rust file's code or name as `LINE: description`.
#[must_use]
pub fn retired(path: &str, text: &str) -> Vec<String> {
    let file = path.rsplit('/').next().unwrap_or(path).trim_end_matches(".rs");
    let mut found: Vec<String> = in_name(file).map(|(old, new)| format!("1: {}", advice(old, new))).collect();
    if VAGUE_FILES.contains(&file) && ENGINE.iter().any(|top| path.starts_with(top)) {
        found.push(format!("1: `{file}` does not describe the file's contents; rename the file"));
    }
    for (index, line) in lines(text).iter().enumerate() {
        let is_word = |character: char| character.is_alphanumeric() || character == '_';
        let names = line.code.split(|character| !is_word(character)).flat_map(in_name);
        found.extend(names.map(|(old, new)| format!("{}: {}", index + 1, advice(old, new))));
    }
    found
}

fn advice(old: &str, new: &str) -> String {
    format!("the name `{old}` is retired; use `{new}` or another descriptive name")
}

/// Returns the retired words in an identifier.
fn in_name(name: &str) -> impl Iterator<Item = &'static (&'static str, &'static str)> {
    let words = format!("_{}_", in_snake_case(name));
    RETIRED.iter().filter(move |(old, _)| words.contains(&format!("_{old}_")))
}

fn in_snake_case(name: &str) -> String {
    let mut snake = String::new();
    for character in name.chars() {
        if character.is_uppercase() && !snake.is_empty() {
            snake.push('_');
        }
        snake.extend(character.to_lowercase());
    }
    snake
}
