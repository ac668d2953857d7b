//! User and room names.

pub use outvote_text::{MAX_NAME_BYTES, composed, is_name};

use caseless::Caseless as _;
use outvote_sdk::{Digest, PublicKey};
use unicode_normalization::UnicodeNormalization as _;
use unicode_security::skeleton;

/// A character that looks like a space, but that Unicode counts as a symbol.
const BLANK_BRAILLE: char = '\u{2800}';
/// The combining dot above a letter.
const DOT_ABOVE: char = '\u{307}';

/// The name of the public room that every chat has.
pub const LOBBY: &str = "lobby";

/// G89: returns the two forms by which replicas compare names. Two names look alike if they have a
/// form in common.
///
/// One form cannot cover both shape and case. A capital `I` looks like `l` and folds to `i`, so a
/// single form would also confuse `i` with `l`.
#[must_use]
pub fn confusable_forms(name: &str) -> [String; 2] {
    let shape = by_shape(name);
    let folded = caseless::default_case_fold_str(name);
    let folded_shape = if folded == name { shape.clone() } else { by_shape(&folded) };
    [shape, folded_shape]
}

/// G94: returns true for a valid name that has more than white space and invisible characters.
#[must_use]
pub fn is_visible_name(name: &str) -> bool {
    is_name(name) && !by_shape(name).is_empty()
}

/// G89: removes each combining dot that only redraws the dot of an `i` or a `j`. UTS 39 keeps it.
pub(crate) fn without_hidden_dots(form: &str) -> String {
    let mut visible = String::with_capacity(form.len());
    for sign in form.chars() {
        if sign != DOT_ABOVE || !visible.ends_with(['i', 'j']) {
            visible.push(sign);
        }
    }
    visible
}

/// Returns a name's UTS 39 skeleton, without case, compatibility variants or white space. Each step
/// can produce characters that the skeleton maps again. All tables come from pinned crates.
fn by_shape(name: &str) -> String {
    let decomposed: String = skeleton(name).nfkd().collect();
    let folded: String = skeleton(&decomposed).default_case_fold().collect();
    let is_visible = |sign: &char| *sign != BLANK_BRAILLE && is_name(sign.encode_utf8(&mut [0; 4]));
    skeleton(&folded).filter(is_visible).collect()
}

/// Returns the name of the direct message room of two users. It is longer than any valid name, so
/// no user can create a room with that name.
#[must_use]
pub fn direct_name(item: &PublicKey, other: &PublicKey) -> String {
    let (first, second) = if item <= other { (item, other) } else { (other, item) };
    format!("@{}", Digest::of_parts(&[b"outvote direct", &first.0, &second.0]).to_hex())
}

/// Returns true if `room` has the form of a direct message room's name.
pub(crate) fn is_direct(room: &str) -> bool {
    room.len() == MAX_NAME_BYTES + 1 && room.starts_with('@')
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
