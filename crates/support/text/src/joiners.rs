//! Decides where a zero-width joiner or non-joiner is legitimate in a name. These invisible
//! characters change how adjacent letters are drawn. Where they have no effect, they could make two
//! different names look identical.

const NON_JOINER: char = '\u{200c}';
const JOINER: char = '\u{200d}';
/// The number of code points in the longest emoji.
const EMOJI_CHARS_MAX: usize = 10;

/// Returns the emoji at the start of the text, or an empty string. The emoji may be a sequence of
/// several code points, some of which are invisible on their own.
pub(crate) fn leading_emoji(text: &str) -> &str {
    let ends = text.char_indices().map(|(at, character)| at + character.len_utf8()).take(EMOJI_CHARS_MAX);
    let is_emoji = |part: &str| emojis::get(part).is_some_and(|emoji| emoji.as_str() == part);
    ends.map(|end| &text[..end]).filter(|part| is_emoji(part)).last().unwrap_or_default()
}

/// Returns true if a zero-width joiner or non-joiner visibly changes the adjacent letters.
pub(crate) fn is_joiner_needed(before: &str, joiner: char, after: &str) -> bool {
    let previous = before.chars().next_back();
    let next = after.chars().next();
    let Some(previous) = previous else { return false };
    let next = next.unwrap_or(' ');
    match joiner {
        NON_JOINER => {
            separates_letters(before, after) || (forms_conjuncts(previous) && is_same_script(previous, next))
        }
        JOINER => has_joined_forms(previous, next),
        _ => false,
    }
}

/// Returns true if a non-joiner here separates two Arabic-script letters that would otherwise be
/// connected, as is common in Persian.
fn separates_letters(before: &str, after: &str) -> bool {
    let is_letter = |character: &char| !is_vowel_mark(*character);
    let previous = before.chars().rev().find(is_letter);
    let next = after.chars().find(is_letter);
    previous.is_some_and(joins_both_sides)
        && next.is_some_and(|next| joins_both_sides(next) || joins_before(next))
}

fn is_vowel_mark(character: char) -> bool {
    matches!(character, '\u{64b}'..='\u{65f}' | '\u{670}')
}

/// Returns true for Arabic letters that connect to both the previous and the next letter.
fn joins_both_sides(character: char) -> bool {
    matches!(
        character,
        '\u{620}' | '\u{626}' | '\u{628}' | '\u{62a}'..='\u{62e}' | '\u{633}'..='\u{647}' | '\u{649}'..='\u{64a}'
            | '\u{66e}'..='\u{66f}' | '\u{678}'..='\u{687}' | '\u{69a}'..='\u{6bf}' | '\u{6c1}'..='\u{6c2}'
            | '\u{6cc}' | '\u{6ce}' | '\u{6d0}'..='\u{6d1}' | '\u{6fa}'..='\u{6fc}' | '\u{6ff}'
    )
}

/// Returns true for Arabic letters that connect only to the previous letter.
fn joins_before(character: char) -> bool {
    matches!(
        character,
        '\u{622}'..='\u{625}' | '\u{627}' | '\u{629}' | '\u{62f}'..='\u{632}' | '\u{648}' | '\u{671}'..='\u{673}'
            | '\u{675}'..='\u{677}' | '\u{688}'..='\u{699}' | '\u{6c0}' | '\u{6c3}'..='\u{6cb}' | '\u{6cd}'
            | '\u{6cf}' | '\u{6d2}'..='\u{6d3}' | '\u{6d5}' | '\u{6ee}'..='\u{6ef}'
    )
}

/// Returns true for the virama, which merges the adjacent consonants into one glyph, in Devanagari,
/// Bengali, Gujarati, Oriya, Telugu, Kannada and Malayalam.
fn forms_conjuncts(character: char) -> bool {
    matches!(character, '\u{94d}' | '\u{9cd}' | '\u{acd}' | '\u{b4d}' | '\u{c4d}' | '\u{ccd}' | '\u{d4d}')
}

/// Returns true if a joiner between these characters selects a special glyph: a half form in
/// Devanagari, Bengali or Gujarati, a joined form in Sinhala, or a final form in Malayalam. For
/// `ra` before another consonant in Bengali and Kannada, the joiner precedes the virama.
fn has_joined_forms(previous: char, next: char) -> bool {
    match previous {
        '\u{94d}' | '\u{9cd}' | '\u{acd}' | '\u{dca}' => is_same_script(previous, next),
        '\u{d4d}' => true,
        '\u{9b0}' => next == '\u{9cd}',
        '\u{cb0}' => next == '\u{ccd}',
        _ => false,
    }
}

/// Compares Unicode blocks, since each Indic script occupies one block of 128 code points.
fn is_same_script(one: char, other: char) -> bool {
    u32::from(one) >> 7 == u32::from(other) >> 7
}
