//! Extracts a public identity from text that has passed through a messenger, a mail or an editor.

use super::RULES_FIELD;
use outvote_text::pasted;

/// Returns the JSON object or the one-line form without code fences, quotation marks, line wraps
/// and surrounding text. The caller validates its fields.
pub(super) fn identity_in(text: &str) -> Result<String, &'static str> {
    // Cleaning takes a `=` at the end of a line for a mail program's mark of a wrapped line.
    let cleaned = pasted::clean(text).replace("@rules ", RULES_FIELD);
    let words: Vec<&str> = cleaned.split_whitespace().collect();
    let joined = words.concat();
    let starts = pasted::identity_starts(&joined);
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
