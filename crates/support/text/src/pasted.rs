//! Cleans links, join tokens, codes and public identities that have passed through a messenger, a
//! mail program or an editor.

use crate::escape::is_unseen;
use percent_encoding::percent_decode;
use std::sync::OnceLock;
use unicode_normalization::UnicodeNormalization as _;
use zeroize::Zeroizing;

/// Each redirector that a link passes through adds a layer of percent-encoding.
const ENCODINGS_MAX: usize = 3;
/// The escapes that remain in text which was copied from the source of an HTML mail.
const ENTITIES: [(&str, char); 4] = [("&quot;", '"'), ("&gt;", '>'), ("&lt;", '<'), ("&nbsp;", ' ')];
/// No more than this is read after the start of a join token. It exceeds every valid token.
const TOKEN_BYTES_MAX: usize = 4200;
/// The length of a public key in hexadecimal digits.
const KEY_DIGITS: usize = 64;

/// Undoes percent-encoding, Markdown and HTML escapes, and typographic substitutions.
///
/// Each line break or invisible character becomes one space, together with a `=` before it and the
/// quoting marks or indentation after it. Letter case and the letters of other scripts are kept.
/// The text may contain a secret, so the result is erased when it is dropped.
#[must_use]
pub fn clean(text: &str) -> Zeroizing<String> {
    let decoded = percent_decoded(text);
    let mut cleaned = Zeroizing::new(String::with_capacity(decoded.len()));
    let mut rest = decoded.as_str();
    while let Some(first) = rest.chars().next() {
        let entity = ENTITIES.iter().find(|(entity, _)| rest.starts_with(entity));
        let (length, sign) = entity.map_or((first.len_utf8(), first), |(entity, sign)| (entity.len(), *sign));
        rest = &rest[length..];
        match sign {
            // These are JSON's escapes in a machine's name. Any other backslash was added.
            '\\' if rest.starts_with(['"', '\\']) => {
                cleaned.extend(["\\", &rest[..1]]);
                rest = &rest[1..];
            }
            '\\' => {}
            '\u{2010}'..='\u{2015}' | '\u{2212}' => cleaned.push('-'),
            '\u{201c}'..='\u{201f}' | '«' | '»' | '\u{2033}' => cleaned.push('"'),
            _ if sign.nfkc().all(|plain| plain.is_ascii()) => {
                sign.nfkc().for_each(|plain| push(&mut cleaned, plain));
            }
            _ => push(&mut cleaned, sign),
        }
    }
    cleaned
}

fn push(cleaned: &mut String, sign: char) {
    if matches!(sign, '>' | '|' | '\u{2502}') || is_unseen(sign) {
        cleaned.truncate(cleaned.trim_end_matches([' ', '=']).len());
        cleaned.push(' ');
    } else {
        cleaned.push(sign);
    }
}

fn percent_decoded(text: &str) -> Zeroizing<String> {
    let mut bytes = Zeroizing::new(text.as_bytes().to_vec());
    for _ in 0..ENCODINGS_MAX {
        // Reserve the space first, because growing the buffer would leave a copy behind.
        let mut decoded = Zeroizing::new(Vec::with_capacity(bytes.len()));
        decoded.extend(percent_decode(&bytes));
        bytes = decoded;
    }
    Zeroizing::new(String::from_utf8_lossy(&bytes).into_owned())
}

/// Splits cleaned text into its runs of letters and digits.
#[must_use]
pub fn words(cleaned: &str) -> Vec<&str> {
    cleaned.split(|sign: char| !sign.is_alphanumeric()).filter(|word| !word.is_empty()).collect()
}

/// Finds the join token in a text, and returns `None` if nothing in it starts like one.
///
/// Nothing marks the end of a wrapped token. `parse`, which verifies the checksum, is therefore
/// tried at the end of every word, starting with the last.
pub fn find_token<T, E>(text: &str, parse: impl Fn(&str) -> Result<T, E>) -> Option<Result<T, E>> {
    let cleaned = clean(text);
    let (version, digits) = split_token(&cleaned)?;
    let mut token = Zeroizing::new(format!("{version}-"));
    let mut ends = Vec::new();
    for (at, sign) in digits.char_indices().take_while(|(at, _)| *at < TOKEN_BYTES_MAX) {
        if !sign.is_ascii_alphanumeric() {
            ends.push(token.len());
        }
        if sign != ' ' && !digits[at..].starts_with("- ") {
            token.push(sign);
        }
    }
    ends.push(token.len());
    ends.dedup();
    let mut results = ends.iter().rev().map(|end| parse(&token[..*end]));
    let longest = results.next()?;
    Some(longest.or_else(|error| results.find(Result::is_ok).unwrap_or(Err(error))))
}

/// Finds a word such as `ov1` that is followed by a hyphen. Returns it and the text after both.
fn split_token(cleaned: &str) -> Option<(&str, &str)> {
    cleaned.match_indices('-').find_map(|(at, _)| {
        let version = cleaned[..at].trim_end().rsplit(|sign: char| !sign.is_ascii_alphanumeric()).next()?;
        let is_version = matches!(version.as_bytes(), [b'o' | b'O', b'v' | b'V', b'0'..=b'9']);
        is_version.then(|| (version, &cleaned[at + 1..]))
    })
}

/// Returns the offsets at which `KEY@KEY@`, the start of a one-line public identity, occurs.
#[must_use]
pub fn identity_starts(text: &str) -> Vec<usize> {
    let is_key =
        |field: &[u8]| field.ends_with(b"@") && field[..KEY_DIGITS].iter().all(u8::is_ascii_hexdigit);
    let windows = text.as_bytes().windows(2 * (KEY_DIGITS + 1)).enumerate();
    windows.filter(|(_, keys)| keys.chunks(KEY_DIGITS + 1).all(is_key)).map(|(at, _)| at).collect()
}

/// A cleaned text in lower case, whose form a [`Kind`] inspects.
pub struct Shape {
    cleaned: Zeroizing<String>,
    joined: Zeroizing<String>,
}

impl Shape {
    fn of(text: &str) -> Self {
        let mut cleaned = clean(text);
        cleaned.make_ascii_lowercase();
        Self { joined: Zeroizing::new(cleaned.replace(' ', "")), cleaned }
    }

    /// Returns the text without its spaces.
    #[must_use]
    pub fn joined(&self) -> &str {
        &self.joined
    }

    /// Returns true if the text is a code whose groups have these lengths.
    #[must_use]
    pub fn is_code(&self, lengths: &[usize]) -> bool {
        is_code(&words(&self.cleaned), lengths)
    }

    /// Returns true if such a code, which has at least one group, is anywhere in the text.
    #[must_use]
    pub fn contains_code(&self, lengths: &[usize]) -> bool {
        words(&self.cleaned).windows(lengths.len()).any(|groups| is_code(groups, lengths))
    }

    /// Returns true if a part of a text starts with at least 32 letters and digits.
    #[must_use]
    pub fn starts_with_secret(part: &str) -> bool {
        part.bytes().filter(|byte| *byte != b' ').take_while(u8::is_ascii_alphanumeric).count() >= 32
    }
}

/// Ordinary words of the same lengths have no digits.
fn is_code(words: &[&str], lengths: &[usize]) -> bool {
    words.iter().map(|word| word.len()).eq(lengths.iter().copied())
        && words.iter().all(|word| word.is_ascii())
        && words.iter().any(|word| word.bytes().any(|byte| byte.is_ascii_digit()))
}

/// A thing that users pass to each other, and may then give to the wrong command. Two kinds are
/// equal if their names are.
#[derive(Clone, Copy, Debug)]
pub struct Kind {
    /// The name in a message, with its article.
    pub name: &'static str,
    /// A sentence that names the right command.
    pub advice: &'static str,
    /// Returns true if a text, which need not be complete or valid, has this kind's form.
    pub matches: fn(&Shape) -> bool,
}

impl PartialEq for Kind {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

static APPLICATION_KINDS: OnceLock<&[Kind]> = OnceLock::new();

/// Makes this process recognise an application's own kinds too. They are tried after identities and
/// tokens, and before a machine's code. Only the first call has an effect. The setting is global,
/// because the parsers of command-line arguments get no context.
pub fn set_application_kinds(kinds: &'static [Kind]) {
    APPLICATION_KINDS.get_or_init(|| kinds);
}

impl Kind {
    /// The public keys and the address of a replica.
    pub const PUBLIC_IDENTITY: Self = Self {
        name: "a replica's public identity",
        advice: "Pass it to `outvote committee add`, or to `outvote committee create` for a new cluster",
        matches: |text| text.joined.contains("consensus_key") || !identity_starts(&text.joined).is_empty(),
    };

    /// A token that admits a machine to a cluster.
    pub const JOIN_TOKEN: Self = Self {
        name: "a join token",
        advice: "To add this machine to the cluster with it, run `outvote gather TOKEN`",
        matches: |text| {
            split_token(&text.cleaned).is_some_and(|(_, digits)| Shape::starts_with_secret(digits))
        },
    };

    /// The fingerprint of a machine's keys.
    pub const MACHINE_CODE: Self = Self {
        name: "a machine's code",
        advice: "Owners compare those codes during `outvote gather`, and scripts pass them with --expect",
        matches: |text| text.is_code(&[12]),
    };

    /// Guesses the kind from the form of a text.
    #[must_use]
    pub fn of(text: &str) -> Option<Self> {
        let shape = Shape::of(text);
        let own = APPLICATION_KINDS.get().copied().unwrap_or_default();
        let all = [&[Self::PUBLIC_IDENTITY, Self::JOIN_TOKEN][..], own, &[Self::MACHINE_CODE]].concat();
        all.into_iter().find(|kind| (kind.matches)(&shape))
    }

    /// Returns an error message if `text`, which could not be read as this kind, is of another
    /// kind. The message names the command for that kind, and never repeats the text.
    #[must_use]
    pub fn explain_mix_up(self, text: &str) -> Option<String> {
        let found = Self::of(text).filter(|found| *found != self)?;
        Some(format!("this looks like {}, not {}. {}", found.name, self.name, found.advice))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_application_adds_its_kinds_to_those_of_the_operator_commands() {
        const VOUCHER: Kind =
            Kind { name: "a voucher", advice: "Run `shop redeem`", matches: |text| text.is_code(&[3, 3]) };
        assert_eq!(Kind::of("A7C-9DE"), None);
        set_application_kinds(&[VOUCHER]);
        let message = Kind::JOIN_TOKEN.explain_mix_up("A7C-9DE");
        assert_eq!(
            message.as_deref(),
            Some("this looks like a voucher, not a join token. Run `shop redeem`")
        );
        assert_eq!(VOUCHER.explain_mix_up("A7C-9DE"), None);
        assert_eq!(Kind::of("k7qm2xwd9htv"), Some(Kind::MACHINE_CODE));
    }
}
