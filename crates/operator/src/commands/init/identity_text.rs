//! Extracts a public identity from text that has passed through a messenger, a mail or an editor.

use super::{IdentityFields, RULES_FIELD};
use outvote_text::pasted;
use outvote_types::PublicKey;

/// JSON's escape for a backslash, and the start of its escape for a character such as `ë`.
const ESCAPES: [&str; 2] = [r"\\", r"\u"];

/// Returns the JSON object or the one-line form without code fences, quotation marks, line wraps
/// and surrounding text. The caller validates its fields.
pub(super) fn identity_in(text: &str) -> Result<String, &'static str> {
    // Cleaning takes a `=` at the end of a line for a mail program's mark of a wrapped line.
    let cleaned = clean_around(text, &ESCAPES).replace("@rules ", RULES_FIELD);
    let words: Vec<&str> = cleaned.split_whitespace().collect();
    let joined = words.concat();
    let starts = pasted::identity_starts(&joined);
    if starts.len() + joined.matches("consensus_key").count() > 1 {
        return Err("it contains several identities; pass each one separately");
    }
    if let Some(json) = intact_json(text) {
        return Ok(json.into());
    }
    if let [start] = starts[..] {
        return Ok(line_from(&words, start));
    }
    let open = joined.find("{\"").ok_or("no keys were found in it; a key has 64 hexadecimal digits")?;
    // Without a closing brace, the JSON parser reports the truncation.
    let close = joined[open..].rfind('}').map_or(joined.len(), |at| open + at + 1);
    Ok(joined[open..close].into())
}

/// Cleans the text between the escapes, because cleaning removes most backslashes.
fn clean_around(text: &str, escapes: &[&str]) -> String {
    match escapes {
        [] => pasted::clean(text).to_string(),
        [escape, others @ ..] => {
            text.split(escape).map(|piece| clean_around(piece, others)).collect::<Vec<_>>().join(escape)
        }
    }
}

/// Returns the JSON object in the text, unless it was damaged on its way. Only the machine's name
/// may contain more than printable ASCII, and cleaning could change that name.
fn intact_json(text: &str) -> Option<&str> {
    let json = text.get(text.find('{')?..=text.rfind('}')?)?;
    let IdentityFields { consensus_key, link_key, address, http, .. } = serde_json::from_str(json).ok()?;
    let has_keys = [consensus_key, link_key].iter().all(|key| PublicKey::from_hex(key).is_some());
    (has_keys && address.bytes().chain(http.bytes()).all(|byte| byte.is_ascii_graphic())).then_some(json)
}

/// The one-line form that begins `start` bytes into the joined words. It ends with the word that
/// holds the rules version, or with a closing code fence or quotation mark.
fn line_from(words: &[&str], start: usize) -> String {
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
    line.trim_end_matches(is_trailing).into()
}
