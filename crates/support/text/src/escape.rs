//! Escaping untrusted text for a terminal, so that it cannot move the cursor, change colours, ring
//! the bell or reorder the text around it.

use crate::joiners::{is_joiner_needed, leading_emoji};
use crate::names::MAX_NAME_BYTES;
use std::borrow::Cow;
use std::fmt::Write as _;
use unicode_normalization::char::canonical_combining_class;
use unicode_normalization::is_nfc;

/// The flags of England, Scotland and Wales are this emoji followed by invisible tags.
const BLACK_FLAG: char = '\u{1f3f4}';

/// Escapes text for display on one line. Control characters and direction overrides become
/// `\u{..}`, and line feeds and tabs become `\n` and `\t`. Invisible characters that ordinary
/// writing needs are kept, such as the tags of Scotland's flag and the direction marks of Hebrew
/// and Arabic.
#[must_use]
pub fn escape(text: &str) -> Cow<'_, str> {
    if !text.contains(is_hidden) {
        return Cow::Borrowed(text);
    }
    let mut escaped = String::with_capacity(text.len() + 16);
    let mut at = 0;
    let mut closing_at = None;
    while let Some(character) = text[at..].chars().next() {
        let before = &text[..at];
        let after = &text[at + character.len_utf8()..];
        let flag = if character == BLACK_FLAG { leading_emoji(&text[at..]) } else { "" };
        match character {
            _ if !flag.is_empty() => escaped.push_str(flag),
            '\n' => escaped.push_str("\\n"),
            '\t' => escaped.push_str("\\t"),
            _ if !is_hidden(character) || closing_at == Some(at) => escaped.push(character),
            _ if is_part_of_writing(before, character, after) => escaped.push(character),
            _ => match closing_offset(character, after) {
                Some(offset) => {
                    closing_at = Some(text.len() - after.len() + offset);
                    escaped.push(character);
                }
                None => push_escaped(character, &mut escaped),
            },
        }
        at += flag.len().max(character.len_utf8());
    }
    Cow::Owned(escaped)
}

/// Returns true if an invisible character has an ordinary use between these neighbours.
fn is_part_of_writing(before: &str, character: char, after: &str) -> bool {
    let previous = before.chars().next_back();
    let next = after.chars().next();
    match character {
        // A direction mark affects the layout no more than a visible Hebrew or Latin letter does.
        '\u{61c}' | '\u{200e}' | '\u{200f}' => true,
        // Thai, Khmer and Burmese separate words with these, and Mongolian separates vowels.
        '\u{180e}' | '\u{200b}' | '\u{2060}' => {
            previous.is_some_and(|previous| previous >= '\u{e00}' && !is_hidden(previous))
        }
        _ => {
            character == '\u{ad}' && [previous, next].iter().all(|side| side.is_some_and(char::is_alphabetic))
        }
    }
}

/// Finds the character that ends a direction embedding or isolate, which phones put around names,
/// phone numbers and right-to-left sentences. A pair that is closed on the same line and contains
/// no other such character cannot reorder the text around it. Overrides are never accepted.
fn closing_offset(opening: char, after: &str) -> Option<usize> {
    let closing = match opening {
        '\u{202a}' | '\u{202b}' => '\u{202c}',
        '\u{2066}'..='\u{2068}' => '\u{2069}',
        _ => return None,
    };
    let ends_pair =
        |next: char| next.is_control() || matches!(next, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    after.find(ends_pair).filter(|offset| after[*offset..].starts_with(closing))
}

/// Escapes multi-line text, keeping its tabs and line feeds. Every line after the first is indented
/// by `indent` spaces, so that it cannot be mistaken for the start of another message. A carriage
/// return before a line feed is dropped, since it has no effect.
#[must_use]
pub fn escape_lines(text: &str, indent: usize) -> String {
    let between = format!("\n{}", " ".repeat(indent));
    // Tabs are safe: they only move the cursor right within the line, and overwrite nothing.
    let escape_line = |line: &str| line.split('\t').map(escape).collect::<Vec<_>>().join("\t");
    text.replace("\r\n", "\n").split('\n').map(escape_line).collect::<Vec<_>>().join(&between)
}

/// Escapes a name for display on one line, so that invisible differences cannot make two names look
/// identical. Invisible characters become `\u{..}`, as does all white space except a single space
/// between words. Joiners that visibly affect their neighbours are kept. In a name that is not in
/// NFC, the characters that normalisation would change are escaped too.
#[must_use]
pub fn escape_name(name: &str) -> Cow<'_, str> {
    if is_nfc(name) {
        escape_invisible(name)
    } else {
        escape_invisible(&escape_non_nfc(name)).into_owned().into()
    }
}

/// Escapes each character that NFC normalisation would merge with the previous character or replace
/// with an equivalent.
fn escape_non_nfc(name: &str) -> String {
    let mut escaped = String::with_capacity(name.len() + 16);
    let mut whole = String::new();
    for character in name.chars() {
        let length = whole.len();
        whole.push(character);
        if length > MAX_NAME_BYTES || !is_nfc(&whole) {
            whole.truncate(length);
            push_escaped(character, &mut escaped);
            continue;
        }
        escaped.push(character);
        if canonical_combining_class(character) == 0 {
            // Later characters cannot combine with anything before this base character.
            whole.drain(..length);
        }
    }
    escaped
}

fn escape_invisible(name: &str) -> Cow<'_, str> {
    if !name.contains(is_unseen) {
        return Cow::Borrowed(name);
    }
    let mut escaped = String::with_capacity(name.len() + 16);
    let mut at = 0;
    while let Some(character) = name[at..].chars().next() {
        let (before, rest) = name.split_at(at);
        let emoji = leading_emoji(rest);
        let after = &rest[character.len_utf8()..];
        let is_between_words =
            character == ' ' && !before.is_empty() && !before.ends_with(' ') && !after.is_empty();
        if !emoji.is_empty() {
            escaped.push_str(emoji);
        } else if is_unseen(character) && !is_between_words && !is_joiner_needed(before, character, after) {
            push_escaped(character, &mut escaped);
        } else {
            escaped.push(character);
        }
        at += emoji.len().max(character.len_utf8());
    }
    Cow::Owned(escaped)
}

fn push_escaped(character: char, escaped: &mut String) {
    // Writing to a string cannot fail.
    let _ = write!(escaped, "\\u{{{:x}}}", u32::from(character));
}

/// Returns true for characters that are unsafe in a terminal: control characters (which start
/// escape sequences), line separators, bidirectional controls and zero-width characters. Joiners,
/// variation selectors and fillers are excluded, because some scripts and emoji need them.
#[must_use]
pub fn is_hidden(character: char) -> bool {
    matches!(
        character,
        '\u{0}'..='\u{1f}'
            | '\u{7f}'..='\u{9f}'
            | '\u{ad}'
            | '\u{61c}'
            | '\u{180e}'
            | '\u{200b}'
            | '\u{200e}'
            | '\u{200f}'
            | '\u{2028}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}'
            | '\u{feff}'
            | '\u{fff9}'..='\u{fffb}'
            | '\u{e0000}'..='\u{e007f}'
    )
}

/// Returns true for characters that are invisible, blank or change the text direction: Unicode's
/// control characters, white space and default ignorable code points, the empty braille cell, and
/// annotation marks. Most of them are legitimate in messages, but not in names.
#[must_use]
pub fn is_unseen(character: char) -> bool {
    character.is_control()
        || character.is_whitespace()
        || matches!(
            character,
            '\u{ad}'
                | '\u{34f}'
                | '\u{61c}'
                | '\u{115f}'..='\u{1160}'
                | '\u{17b4}'..='\u{17b5}'
                | '\u{180b}'..='\u{180f}'
                | '\u{200b}'..='\u{200f}'
                | '\u{202a}'..='\u{202e}'
                | '\u{2060}'..='\u{206f}'
                | '\u{2800}'
                | '\u{3164}'
                | '\u{fe00}'..='\u{fe0f}'
                | '\u{feff}'
                | '\u{ffa0}'
                | '\u{fff0}'..='\u{fffb}'
                | '\u{1bca0}'..='\u{1bca3}'
                | '\u{1d173}'..='\u{1d17a}'
                | '\u{e0000}'..='\u{e0fff}'
        )
}
