//! Checks that a crate's directories depend on each other only as their table permits, by reading
//! the paths used in the source code.

use crate::layers::LayeredCrate;
use crate::rust_source::{split, without_tests};
use std::collections::BTreeSet;

/// Describes every import between directories that the table does not allow. `sources` are pairs of
/// path and text, with paths relative to the crate's `src`. Tests may import anything.
#[must_use]
pub fn forbidden_imports(layered: &LayeredCrate, sources: &[(&str, &str)]) -> Vec<String> {
    let directories: BTreeSet<&str> = sources.iter().filter_map(|(path, _)| directory_of(path)).collect();
    let modules: BTreeSet<Vec<String>> = sources.iter().map(|(path, _)| module_of(path)).collect();
    let known = |name: &str| layered.directories.iter().find(|directory| directory.name == name);
    let mut found = Vec::new();
    for name in directories.iter().filter(|name| known(name).is_none()) {
        found.push(format!("{}{name} has no row in xtask/src/layers.rs; add one", layered.sources));
    }
    for directory in layered.directories.iter().filter(|directory| !directories.contains(directory.name)) {
        let name = directory.name;
        found.push(format!("{}{name} has a row in xtask/src/layers.rs but does not exist", layered.sources));
    }
    for (path, text) in sources {
        let Some(from) = directory_of(path).and_then(known) else { continue };
        for (line, named) in paths_in(without_tests(path, text), &module_of(path)) {
            let [to, rest @ ..] = &named[..] else { continue };
            if to == from.name || !directories.contains(to.as_str()) {
                continue;
            }
            let place = format!("{}{path}:{line}", layered.sources);
            if !from.allowed_internal.contains(&to.as_str()) {
                let from = from.name;
                found.push(format!("{place}: {from} names {to}; xtask/src/layers.rs forbids it"));
            } else if rest.len() > 1 && modules.contains(&named[..2]) {
                let inner = named[..2].join("::");
                found.push(format!(
                    "{place}: reaches into {inner}; use only the items that {to}/mod.rs exports"
                ));
            }
        }
    }
    found.dedup();
    found
}

/// Returns `catch_up` for `catch_up/range.rs`. Top-level files have no directory, so the table does
/// not restrict them.
fn directory_of(path: &str) -> Option<&str> {
    path.split_once('/').map(|(directory, _)| directory)
}

/// Returns the module path of a source file.
pub(crate) fn module_of(path: &str) -> Vec<String> {
    let mut parts: Vec<String> = path.trim_end_matches(".rs").split('/').map(str::to_owned).collect();
    if parts.last().is_some_and(|last| matches!(last.as_str(), "mod" | "lib" | "main")) {
        parts.pop();
    }
    parts
}

/// Resolves every `crate::`, `self::` and `super::` path in `text` relative to the crate root, and
/// returns each with its line number.
#[must_use]
pub fn paths_in(text: &str, module: &[String]) -> Vec<(usize, Vec<String>)> {
    paths_from(text, module, |word| matches!(word, "crate" | "self" | "super"))
}

/// Like [`paths_in`], for the paths whose first word satisfies `is_root`.
pub(crate) fn paths_from(
    text: &str,
    module: &[String],
    is_root: fn(&str) -> bool,
) -> Vec<(usize, Vec<String>)> {
    let code = split(text).code;
    let tokens = tokens(&code);
    let mut found = Vec::new();
    let mut at = 0;
    while let Some(&(line, word)) = tokens.get(at) {
        let begins = is_root(word)
            && tokens.get(at + 1).is_some_and(|&(_, next)| next == "::")
            && (at == 0 || tokens[at - 1].1 != "::");
        if begins {
            let mut paths = Vec::new();
            at = branch(&tokens, at, module, Vec::new(), &mut paths);
            found.extend(paths.into_iter().map(|path| (line, path)));
        } else {
            at += 1;
        }
    }
    found
}

/// Parses one path, including nested braces, from token `at`. Returns the position after it.
fn branch(
    tokens: &[(usize, &str)],
    mut at: usize,
    module: &[String],
    mut path: Vec<String>,
    found: &mut Vec<Vec<String>>,
) -> usize {
    while let Some(&(_, word)) = tokens.get(at) {
        match word {
            "crate" => path.clear(),
            "self" if path.is_empty() => path = module.to_vec(),
            "self" => {}
            "super" => {
                if path.is_empty() {
                    path = module.to_vec();
                }
                path.pop();
            }
            "{" => return branches(tokens, at + 1, module, &path, found),
            word if word.starts_with(|first: char| first.is_alphabetic() || first == '_') => {
                path.push(word.to_owned());
            }
            // A glob, or the `<` of `::<T>`.
            _ => break,
        }
        at += 1;
        if tokens.get(at).is_none_or(|&(_, word)| word != "::") {
            break;
        }
        at += 1;
    }
    found.push(path);
    at
}

/// Parses the paths inside a pair of braces. Returns the position after the closing brace.
fn branches(
    tokens: &[(usize, &str)],
    mut at: usize,
    module: &[String],
    path: &[String],
    found: &mut Vec<Vec<String>>,
) -> usize {
    while let Some(&(_, word)) = tokens.get(at) {
        match word {
            "}" => break,
            "," => at += 1,
            _ => {
                at = branch(tokens, at, module, path.to_vec(), found);
                // Skip a glob or an `as` alias.
                while tokens.get(at).is_some_and(|&(_, word)| word != "," && word != "}") {
                    at += 1;
                }
            }
        }
    }
    at + 1
}

/// Splits code into words, `::` and punctuation, each with its 1-based line number.
fn tokens(code: &str) -> Vec<(usize, &str)> {
    let bytes = code.as_bytes();
    let length = code.len();
    let mut found = Vec::new();
    let mut line = 1;
    let mut at = 0;
    while at < length {
        let start = at;
        while at < length && matches!(bytes[at], b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'_' | 0x80..) {
            at += 1;
        }
        if at == start {
            at += if bytes[at] == b':' && code[at..].starts_with("::") { 2 } else { 1 };
        }
        match bytes[start] {
            b'\n' => line += 1,
            b' ' | b'\t' | b'\r' => {}
            _ => found.push((line, &code[start..at])),
        }
    }
    found
}
