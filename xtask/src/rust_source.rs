//! A minimal Rust lexer that separates code from comments and string literals, and the searches
//! that the source checks run on its output.
//!
//! xtask is compiled without optimisation, which makes string patterns and iterators many times
//! slower than an indexed loop. The loops that visit every byte of the repository therefore use
//! indices, and the checks compute a line number only after they have found something.

/// A source file, split into code and comments. Both parts keep every line break, so their line
/// numbers are those of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Split {
    /// The code. String and character literals are emptied, so their contents never match.
    pub code: String,
    /// The comments, doc comments included.
    pub comments: String,
}

/// Splits a source file into code and comments.
#[must_use]
pub fn split(source: &str) -> Split {
    let bytes = source.as_bytes();
    let length = source.len();
    let mut parts = Split::default();
    // The code from `start` to `at` has not been copied yet.
    let mut start = 0;
    let mut at = 0;
    while at < length {
        let token = match bytes[at] {
            b'\n' => {
                parts.comments.push('\n');
                None
            }
            b'/' => comment(&source[at..]).map(|(text, length)| {
                parts.code.push_str(&source[start..at]);
                parts.code.push_str(&line_breaks(text));
                parts.comments.push_str(text);
                length
            }),
            b'"' => {
                let before = &source[start..at];
                let raw = before.trim_end_matches('#').strip_suffix('r');
                let length = string_length(&source[at..], raw.map(|code| &before[code.len() + 1..]));
                let breaks = line_breaks(&source[at..at + length]);
                parts.code.extend([raw.unwrap_or(before), "\"", &breaks, "\""]);
                parts.comments.push_str(&breaks);
                Some(length)
            }
            b'\'' => {
                parts.code.push_str(&source[start..=at]);
                Some(character_length(&source[at..]).unwrap_or(1))
            }
            _ => None,
        };
        match token {
            Some(length) => {
                at += length;
                start = at;
            }
            None => at += 1,
        }
    }
    parts.code.push_str(&source[start..]);
    parts
}

/// Returns the part of a source file that precedes its tests. A file called `tests.rs`, or one in a
/// directory called `tests`, has no such part. Clippy ensures that an inline test module comes
/// last.
#[must_use]
pub fn without_tests<'a>(path: &str, source: &'a str) -> &'a str {
    if path.split('/').any(|part| matches!(part, "tests" | "tests.rs")) {
        return "";
    }
    let start = offsets(source, "\n#[cfg(test)]\nmod tests {").first().copied();
    start.map_or(source, |at| &source[..=at])
}

/// Returns the part that [`without_tests`] omits, padded so that it keeps its line numbers.
#[must_use]
pub fn only_tests(path: &str, source: &str) -> Option<String> {
    let (before, tests) = source.split_at(without_tests(path, source).len());
    (!tests.is_empty()).then(|| line_breaks(before) + tests)
}

/// Returns the text and the full length of the comment that `rest` starts with, if there is one.
fn comment(rest: &str) -> Option<(&str, usize)> {
    if rest.starts_with("//") {
        let end = rest.find('\n').unwrap_or(rest.len());
        return Some((&rest[2..end], end));
    }
    let inner = rest.strip_prefix("/*")?;
    let mut depth = 1;
    let mut at = 0;
    loop {
        match inner.as_bytes().get(at..at + 2)? {
            b"*/" if depth == 1 => return Some((&inner[..at], at + 4)),
            b"*/" => {
                depth -= 1;
                at += 2;
            }
            b"/*" => {
                depth += 1;
                at += 2;
            }
            _ => at += 1,
        }
    }
}

/// Returns the length of the string literal that `rest` starts with, from its opening quote. A raw
/// string has no escapes, and its closing quote is followed by `raw_hashes`.
fn string_length(rest: &str, raw_hashes: Option<&str>) -> usize {
    let bytes = rest.as_bytes();
    let length = rest.len();
    let hashes = raw_hashes.unwrap_or_default();
    let mut at = 1;
    while at < length {
        match bytes[at] {
            b'"' if rest[at + 1..].starts_with(hashes) => return at + 1 + hashes.len(),
            b'\\' if raw_hashes.is_none() => at += 2,
            _ => at += 1,
        }
    }
    length
}

/// Returns the length of the character literal that `rest` starts with, or `None` for a lifetime.
fn character_length(rest: &str) -> Option<usize> {
    match rest[1..].chars().next()? {
        '\\' => Some(rest.get(3..)?.find('\'')? + 4),
        first => rest[1 + first.len_utf8()..].starts_with('\'').then_some(first.len_utf8() + 2),
    }
}

fn line_breaks(text: &str) -> String {
    "\n".repeat(offsets(text, "\n").len())
}

/// Returns the offsets at which `needle`, which must not be empty, appears in `text`.
pub(crate) fn offsets(text: &str, needle: &str) -> Vec<usize> {
    let bytes = text.as_bytes();
    let needle = needle.as_bytes();
    let first = needle[0];
    let last = needle[needle.len() - 1];
    let width = needle.len() - 1;
    let mut found = Vec::new();
    let mut at = 0;
    let end = bytes.len().saturating_sub(width);
    while at < end {
        if bytes[at] == first && bytes[at + width] == last && bytes[at..].starts_with(needle) {
            found.push(at);
        }
        at += 1;
    }
    found
}

/// Returns the offsets at which `word` appears in `text` as a whole word.
pub(crate) fn word_offsets(text: &str, word: &str) -> Vec<usize> {
    let mut found = offsets(text, word);
    found.retain(|&at| !text[..at].ends_with(is_word) && !text[at + word.len()..].starts_with(is_word));
    found
}

/// Returns true if the character can be part of an identifier.
pub(crate) fn is_word(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

/// Returns the 1-based number of the line that contains `offset`.
pub(crate) fn line_at(text: &str, offset: usize) -> usize {
    offsets(&text[..offset], "\n").len() + 1
}

/// Formats `problem` as `LINE: problem` for each of the offsets in `text`.
pub(crate) fn located(text: &str, offsets: impl IntoIterator<Item = usize>, problem: &str) -> Vec<String> {
    offsets.into_iter().map(|offset| format!("{}: {problem}", line_at(text, offset))).collect()
}
