//! Extracts a public identity from text that has passed through a chat, a mail or an editor.

use super::RULES_FIELD;

/// The length of a public key in hexadecimal digits.
const KEY_DIGITS: usize = 64;

/// Returns the JSON object or the one-line form without code fences, quotation marks, line wraps
/// and surrounding text. The caller validates its fields.
pub(super) fn identity_in(text: &str) -> Result<String, &'static str> {
    let words = split_words(text);
    let joined = words.concat();
    let starts: Vec<usize> =
        (0..joined.len()).filter(|at| starts_with_keys(&joined.as_bytes()[*at..])).collect();
    if starts.len() + joined.matches("consensus_key").count() > 1 {
        return Err("it contains several identities; pass each one separately");
    }
    if let [start] = starts[..] {
        return Ok(line_from(&words, start));
    }
    let open = joined.find("{\"").ok_or("no keys were found in it; a key has 64 hexadecimal digits")?;
    // Without a closing brace, the JSON parser reports the truncation.
    let close = joined[open..].rfind('}').map_or(joined.len(), |at| open + at + 1);
    Ok(joined[open..close].into())
}

/// Splits the text at white space, which no identity contains, and restores plain characters.
fn split_words(text: &str) -> Vec<String> {
    let plain = |sign: char| match sign {
        '\u{201c}'..='\u{201f}' | '«' | '»' | '\u{2033}' | '\u{ff02}' => Some('"'),
        '\u{2010}'..='\u{2013}' | '\u{2212}' => Some('-'),
        '\u{ad}'
        | '\u{200b}'..='\u{200f}'
        | '\u{202a}'..='\u{202e}'
        | '\u{2060}'..='\u{206f}'
        | '\u{feff}' => None,
        _ => Some(sign),
    };
    let text = text.chars().filter_map(plain).collect::<String>().replace("\\_", "_").replace("&quot;", "\"");
    let unquoted =
        text.lines().map(|line| line.trim_start_matches(|sign: char| sign == '>' || sign.is_whitespace()));
    unquoted.flat_map(str::split_whitespace).map(String::from).collect()
}

/// Returns true if the bytes start with `KEY@KEY@`.
fn starts_with_keys(bytes: &[u8]) -> bool {
    let is_key =
        |field: &[u8]| field.ends_with(b"@") && field[..KEY_DIGITS].iter().all(u8::is_ascii_hexdigit);
    bytes.get(..2 * (KEY_DIGITS + 1)).is_some_and(|keys| keys.chunks(KEY_DIGITS + 1).all(is_key))
}

/// The one-line form that begins `start` bytes into the joined words. It ends with the word that
/// holds the rules version, or with a closing code fence or quotation mark.
fn line_from(words: &[String], start: usize) -> String {
    let mut joined = String::new();
    for word in words {
        joined.push_str(word);
        let rules = joined.get(start..).and_then(|line| line.split_once(RULES_FIELD));
        if rules.is_some_and(|(_, version)| !version.is_empty()) {
            break;
        }
    }
    let line = joined[start..].split(['`', '"']).next().unwrap_or_default();
    let is_trailing = |sign: char| !sign.is_alphanumeric() && !matches!(sign, '@' | '=');
    // Without a rules version, the line may end with a name, which can contain punctuation.
    if line.contains(RULES_FIELD) { line.trim_end_matches(is_trailing) } else { line }.into()
}
