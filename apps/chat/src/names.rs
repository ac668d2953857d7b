//! Validation and normalisation of user and room names.

use outvote_types::{Digest, PublicKey};
use unicode_normalization::UnicodeNormalization as _;

/// The maximum length of a user or room name in bytes.
pub const MAX_NAME_BYTES: usize = 64;

/// Returns true for a valid user or room name: 1 to 64 bytes of UTF-8, without control characters,
/// and not only white space.
#[must_use]
pub fn is_name(name: &str) -> bool {
    let is_length_fine = (1..=MAX_NAME_BYTES).contains(&name.len());
    is_length_fine && !name.chars().any(is_control) && !name.chars().all(is_white_space)
}

/// Normalises a name to Unicode NFC, so that an accented `e` is one character however it was typed.
/// The Unicode table comes from a fixed release of the normalisation crate, so all replicas get the
/// same result.
#[must_use]
pub fn composed(name: &str) -> String {
    if name.is_ascii() {
        return name.into();
    }
    name.nfc().collect()
}

/// Returns the name of the direct message room of two users. It is longer than any valid name, so
/// no user can create a room with that name.
#[must_use]
pub fn direct_name(one: &PublicKey, other: &PublicKey) -> String {
    let (first, second) = if one <= other { (one, other) } else { (other, one) };
    format!("@{}", Digest::of_parts(&[b"outvote direct", &first.0, &second.0]).to_hex())
}

/// Returns true if `room` has the form of a direct message room's name.
pub(crate) fn is_direct(room: &str) -> bool {
    room.len() == MAX_NAME_BYTES + 1 && room.starts_with('@')
}

/// Returns true for Unicode control characters (category Cc), a set that never changes.
fn is_control(character: char) -> bool {
    matches!(character, '\u{0}'..='\u{1f}' | '\u{7f}'..='\u{9f}')
}

/// Returns true for Unicode white space. The characters are listed explicitly, because replicas
/// must agree even if they were built with different Unicode versions.
fn is_white_space(character: char) -> bool {
    matches!(
        character,
        '\u{9}'..='\u{d}'
            | '\u{20}'
            | '\u{85}'
            | '\u{a0}'
            | '\u{1680}'
            | '\u{2000}'..='\u{200a}'
            | '\u{2028}'
            | '\u{2029}'
            | '\u{202f}'
            | '\u{205f}'
            | '\u{3000}'
    )
}

/// Quotes a name for an error message, and truncates it if it exceeds the maximum name length. The
/// name is not escaped, so clients must escape the message like any other user input.
///
/// This avoids standard library formatting that consults Unicode tables, such as `{:?}`, because
/// its output could differ between replicas.
pub(crate) fn quoted(name: &str) -> String {
    if name.len() <= MAX_NAME_BYTES {
        return format!("\"{name}\"");
    }
    let end = (0..=MAX_NAME_BYTES).rev().find(|end| name.is_char_boundary(*end)).unwrap_or(0);
    format!("\"{}...\"", &name[..end])
}
