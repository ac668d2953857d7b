//! Checks that the library names no concept of the chat, so that either can change alone.

/// The terms that only the chat has, in lower case. Words that also have an ordinary meaning, such
/// as "room" and "poll", are listed only in phrases. An example may be a small chat of its own.
const TERMS: &[&str] = &[
    "apps/chat",
    "outvote chat",
    "the chat",
    "this chat",
    "chat command",
    "private room",
    "public room",
    "encrypted room",
    "push service",
    "push notification",
    "push config",
    "push status",
    "vapid",
    "read mark",
    "unconfirmed message",
    "device list",
    "recovery code",
    "pairing code",
];
/// The program joins the library and the chat, and the folder's map says where the chat is.
const OUTSIDE_THE_LIBRARY: &[&str] = &["crates/cli/", "crates/README.md"];

/// Describes each line of a library file that has one of the chat's terms. A term is found in prose
/// and in identifiers, so `ReadMarks` and `read_mark` both count as "read mark".
#[must_use]
pub fn named(path: &str, text: &str) -> Vec<String> {
    if !path.starts_with("crates/") || OUTSIDE_THE_LIBRARY.iter().any(|outside| path.starts_with(outside)) {
        return Vec::new();
    }
    let (words, lines) = words_of(text);
    let mut found = Vec::new();
    for term in TERMS {
        let needle = words_of(term).0;
        let needle = needle.trim_end();
        for (at, _) in words.match_indices(needle) {
            let rest = &words[at + needle.len()..];
            if rest.starts_with(' ') || rest.starts_with("s ") {
                let line = lines.partition_point(|start| *start <= at + 1);
                found.push(format!(
                    "{line}: \"{term}\" belongs to the chat; move it to apps/chat, or reword it"
                ));
            }
        }
    }
    found
}

/// Returns the words of a text in lower case, each with one space on both sides, and the offset at
/// which each line starts in them. A term is therefore also found across a wrapped comment. A full
/// stop, a comma or a bracket counts as a word, so that it separates its neighbours.
fn words_of(text: &str) -> (String, Vec<usize>) {
    let bytes = text.as_bytes();
    let mut words = String::from(" ");
    let mut lines = vec![0];
    let mut is_in_word = false;
    // An indexed loop, because xtask is compiled without optimisation.
    let mut at = 0;
    while at < bytes.len() {
        let byte = bytes[at];
        let is_letter = byte.is_ascii_alphanumeric();
        if is_in_word && (!is_letter || (byte.is_ascii_uppercase() && bytes[at - 1].is_ascii_lowercase())) {
            words.push(' ');
        }
        is_in_word = is_letter;
        match byte {
            b'\n' => lines.push(words.len()),
            b'.' | b',' | b'(' | b')' | b':' | b'"' => words.push_str(". "),
            _ if is_letter => words.push(char::from(byte.to_ascii_lowercase())),
            _ => {}
        }
        at += 1;
    }
    if is_in_word {
        words.push(' ');
    }
    (words, lines)
}
