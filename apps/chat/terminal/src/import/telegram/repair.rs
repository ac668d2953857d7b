//! Corrects the invalid JSON that some versions of Telegram Desktop write.

use std::borrow::Cow;

/// The key whose value version 4.1 writes without quotation marks.
const UNQUOTED_KEY: &[u8] = b"\"document_id\":";

/// Returns the export with its known flaws corrected. Valid JSON is returned unchanged.
pub(super) fn repaired(bytes: &[u8]) -> Cow<'_, [u8]> {
    let mut output = Vec::new();
    let mut copied = 0;
    let mut at = 0;
    while let Some(skipped) = bytes.get(at..).and_then(|rest| memchr::memchr2(b'\\', b'"', rest)) {
        at += skipped;
        let rest = &bytes[at..];
        let (kept, removed, replacement): (usize, usize, &[u8]) = match rest {
            // A control character is written as `\x0C`.
            [b'\\', b'x', high, low, ..] if high.is_ascii_hexdigit() && low.is_ascii_hexdigit() => {
                (1, 1, b"u00")
            }
            // An escaped line or paragraph separator is followed by the last two of its own bytes.
            [b'\\', b'u', b'2', b'0', b'2', b'8' | b'9', 0x80, 0xa8 | 0xa9, ..] => (6, 2, b""),
            [b'\\', ..] => (2, 0, b""),
            _ => match rest.strip_prefix(UNQUOTED_KEY) {
                Some(value) => (UNQUOTED_KEY.len(), unquoted_length(value), b"null"),
                None => (1, 0, b""),
            },
        };
        at += kept;
        if removed > 0 {
            output.extend_from_slice(&bytes[copied..at]);
            output.extend_from_slice(replacement);
            at += removed;
            copied = at;
        }
    }
    if copied == 0 {
        return bytes.into();
    }
    output.extend_from_slice(&bytes[copied..]);
    output.into()
}

/// Returns the length of a leading value such as `video_files/sticker (2).webm`, or 0 if the value
/// is JSON.
fn unquoted_length(rest: &[u8]) -> usize {
    let end = rest.iter().position(|byte| b"\"{}[\r\n".contains(byte)).unwrap_or(rest.len());
    let value = rest[..end].trim_ascii_end();
    let value = value.strip_suffix(b",").unwrap_or(value);
    if serde_json::from_slice::<serde::de::IgnoredAny>(value).is_ok() { 0 } else { value.len() }
}
