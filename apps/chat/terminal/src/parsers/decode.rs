//! Decodes a log file's bytes into text, strips formatting codes, and undoes old escapes.

use encoding_rs::Encoding;
use encoding_rs_io::{DecodeReaderBytes, DecodeReaderBytesBuilder};
use outvote_text::{escape_lines, is_hidden};
use std::borrow::Cow;
use std::io::{BufReader, Read};

/// A reader that transcodes a log to UTF-8, if the log's encoding is known.
pub type Decoded<R> = BufReader<DecodeReaderBytes<R, Vec<u8>>>;

/// Wraps a reader to decode the named encoding, such as `koi8-r`. If no encoding is named, a byte
/// order mark selects UTF-8 or UTF-16, and input without such a mark is passed through unchanged.
///
/// # Errors
/// Fails if the encoding is unknown. The error is the encoding's name.
pub fn decoded<R: Read>(reader: R, encoding: Option<&str>) -> Result<Decoded<R>, String> {
    let named = |label: &str| Encoding::for_label(label.as_bytes()).ok_or_else(|| label.to_string());
    let encoding = encoding.map(named).transpose()?;
    let mut builder = DecodeReaderBytesBuilder::new();
    builder.encoding(encoding).bom_override(true).strip_bom(true).utf8_passthru(true);
    Ok(BufReader::new(builder.build(reader)))
}

/// Restores the invisible characters that earlier versions wrote as `\u{..}` and `chat history` now
/// keeps. A text in plain ASCII is left alone, because there the code was typed by its author.
pub(super) fn restore_escaped(text: &str) -> Cow<'_, str> {
    if text.is_ascii() || !text.contains("\\u{") {
        return Cow::Borrowed(text);
    }
    let mut parts = text.split("\\u{");
    let mut restored = parts.next().unwrap_or_default().to_string();
    for part in parts {
        let code = part.split_once('}').and_then(|(digits, rest)| {
            let character = char::from_u32(u32::from_str_radix(digits, 16).ok()?)?;
            (is_hidden(character) && !character.is_control()).then_some((character, rest))
        });
        match code {
            Some((character, rest)) => restored.extend([character].into_iter().chain(rest.chars())),
            None => restored.extend(["\\u{", part]),
        }
    }
    if escape_lines(&restored, 0) == restored { Cow::Owned(restored) } else { Cow::Borrowed(text) }
}

/// Removes IRC and ANSI formatting codes, such as bold and colours, from the text.
pub(super) fn without_formatting(text: String) -> String {
    if !text.contains(is_format) {
        return text;
    }
    let mut plain = String::with_capacity(text.len());
    let mut rest = text.as_str();
    while let Some(at) = rest.find(is_format) {
        plain.push_str(&rest[..at]);
        let (sign, after) = rest[at..].split_at(1);
        rest = match sign {
            "\u{3}" => without_colours(after, 2, |byte| byte.is_ascii_digit()),
            "\u{1b}" => without_code(after),
            "\u{4}" => without_colours(after, 6, |byte| byte.is_ascii_hexdigit()),
            _ => after,
        };
    }
    plain + rest
}

fn is_format(character: char) -> bool {
    matches!(character, '\u{2}'..='\u{4}' | '\u{f}' | '\u{11}' | '\u{16}' | '\u{1b}' | '\u{1d}'..='\u{1f}')
}

/// Skips the rest of an ANSI colour sequence, such as `[1;31m`.
fn without_code(text: &str) -> &str {
    let code = text
        .strip_prefix('[')
        .map(|code| code.trim_start_matches(|next: char| next.is_ascii_digit() || next == ';'));
    code.and_then(|code| code.strip_prefix('m')).unwrap_or(text)
}

/// Skips the numbers of an IRC foreground colour and an optional background colour, such as `4,12`.
fn without_colours(text: &str, digits_max: usize, is_digit: impl Fn(u8) -> bool) -> &str {
    let digits = |text: &str| text.bytes().take(digits_max).take_while(|byte| is_digit(*byte)).count();
    let rest = &text[digits(text)..];
    match rest.strip_prefix(',') {
        Some(background) if rest.len() < text.len() && digits(background) > 0 => {
            &background[digits(background)..]
        }
        _ => rest,
    }
}
