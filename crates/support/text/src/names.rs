//! Validation and normalisation of names. Replicas apply these rules while they execute blocks, so
//! the results must never change.

use unicode_normalization::UnicodeNormalization as _;

/// The maximum length of a name in bytes.
pub const MAX_NAME_BYTES: usize = 64;

/// Returns true for a valid name: 1 to 64 bytes of UTF-8, without control characters,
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
