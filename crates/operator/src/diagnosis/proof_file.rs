//! Handles files given as receipts or evidence: repairs line wrapping by mail programs, and
//! recognises files of the wrong kind.

use serde_json::Value;
use std::borrow::Cow;

/// The hint for a receipt that was passed to the wrong command.
pub const IS_RECEIPT: &str = "it is a receipt. Check it with `outvote receipt verify`";
/// The hint for evidence that was passed to the wrong command.
pub(crate) const IS_EVIDENCE: &str =
    "it is evidence that a replica lied. Check it with `outvote evidence verify`";

/// Removes line breaks inside JSON strings. Valid JSON has none, so they come from a program that
/// wrapped long lines. The signatures later show whether the repaired text is authentic.
pub fn unwrap_lines(text: &str) -> Cow<'_, str> {
    let mut whole = String::new();
    let mut rest = text;
    let mut is_changed = false;
    while let Some((before, string)) = rest.split_once('"') {
        let end = end_of_string(string);
        let (inside, after) = string.split_at(end);
        whole.push_str(before);
        whole.push('"');
        if inside.contains(['\n', '\r']) {
            is_changed = true;
            join(inside, &mut whole);
        } else {
            whole.push_str(inside);
        }
        let Some(after) = after.strip_prefix('"') else {
            // Leave an unterminated string for the JSON parser to report.
            return Cow::Borrowed(text);
        };
        whole.push('"');
        rest = after;
    }
    whole.push_str(rest);
    if is_changed { Cow::Owned(whole) } else { Cow::Borrowed(text) }
}

/// Splits off a field that an application has added to a receipt. Returns the receipt without that
/// field, and the field's text.
pub fn without_field<'a>(text: &'a str, name: &str) -> (Cow<'a, str>, Option<String>) {
    let Ok(Value::Object(mut fields)) = serde_json::from_str(text) else { return (text.into(), None) };
    match fields.remove(name) {
        Some(value) => {
            (Value::Object(fields).to_string().into(), Some(value.as_str().unwrap_or_default().into()))
        }
        None => (text.into(), None),
    }
}

/// Returns the offset of a string's closing quotation mark, or the text's length if there is none.
fn end_of_string(text: &str) -> usize {
    let mut is_escaped = false;
    let end = text.bytes().position(|byte| {
        let ends = byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        ends
    });
    end.unwrap_or(text.len())
}

/// Rejoins the lines of a wrapped string: hexadecimal digits directly, and words with a space.
fn join(inside: &str, whole: &mut String) {
    let lines = inside.lines().map(str::trim).filter(|line| !line.is_empty());
    let is_digits =
        inside.chars().all(|character| character.is_ascii_hexdigit() || character.is_whitespace());
    let between = if is_digits { "" } else { " " };
    whole.push_str(&lines.collect::<Vec<_>>().join(between));
}

/// Identifies which kind of Outvote file `text` is, and returns a hint on how to use it.
pub fn identify_file(text: &str) -> Option<&'static str> {
    let Ok(value) = serde_json::from_str::<Value>(text) else {
        return text.contains("[[member]]").then_some("it is a committee file. Pass it with `--committee`");
    };
    let has = |field: &str| value.get(field).is_some();
    if has("format") {
        Some(IS_RECEIPT)
    } else if has("proof") {
        Some(IS_EVIDENCE)
    } else if has("evidence") {
        Some("it is a list of evidence. Save a single proof with `outvote evidence show ID`")
    } else if has("valid") {
        Some(
            "it is the result of verifying a proof, not the proof itself. Ask for the file that was \
             verified",
        )
    } else if has("receipt") {
        Some("it contains a receipt among other data. Save only the value of its `receipt` field")
    } else {
        None
    }
}
