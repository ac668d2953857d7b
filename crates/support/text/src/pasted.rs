//! Cleans links, join tokens, codes and public identities that have passed through a messenger, a
//! mail program or an editor.
//!
//! The web app has the same cleaning in `apps/chat/web/src/lib/text/pasted.ts`, and both are tested
//! with `apps/chat/vectors/typed.json`.

use crate::escape::is_unseen;
use percent_encoding::percent_decode;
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

/// The things that users pass to each other, and may then give to the wrong command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Kind {
    /// A link that admits a user to a chat.
    InvitationLink,
    /// A token that admits a machine to a cluster.
    JoinToken,
    /// The public keys and the address of a replica.
    PublicIdentity,
    /// A code or a link that adds a device to a user.
    PairingCode,
    /// The code that restores a user's name.
    RecoveryCode,
    /// The fingerprint of a machine's keys. A pairing code without spaces has the same form.
    MachineCode,
}

impl Kind {
    /// Guesses the kind from the form of a text, which need not be complete or valid.
    #[must_use]
    pub fn of(text: &str) -> Option<Self> {
        let mut cleaned = clean(text);
        cleaned.make_ascii_lowercase();
        let joined = Zeroizing::new(cleaned.replace(' ', ""));
        let words = words(&cleaned);
        let starts_with_secret = |text: &str| {
            text.bytes().filter(|byte| *byte != b' ').take_while(u8::is_ascii_alphanumeric).count() >= 32
        };
        // Ordinary words of the same length have no digits.
        let is_code = |words: &[&str], lengths: &[usize]| {
            words.iter().map(|word| word.len()).eq(lengths.iter().copied())
                && words.iter().all(|word| word.is_ascii())
                && words.iter().any(|word| word.bytes().any(|byte| byte.is_ascii_digit()))
        };
        if joined.contains("consensus_key") || !identity_starts(&joined).is_empty() {
            Some(Self::PublicIdentity)
        } else if split_token(&cleaned).is_some_and(|(_, digits)| starts_with_secret(digits)) {
            Some(Self::JoinToken)
        } else if joined.contains("#device") || joined.contains("devicesjoin") || is_code(&words, &[4; 3]) {
            Some(Self::PairingCode)
        } else if joined.split('#').skip(1).any(starts_with_secret) {
            Some(Self::InvitationLink)
        } else if is_code(&words, &[28]) || words.windows(7).any(|groups| is_code(groups, &[4; 7])) {
            Some(Self::RecoveryCode)
        } else {
            is_code(&words, &[12]).then_some(Self::MachineCode)
        }
    }

    /// Returns an error message if `text`, which could not be read as this kind, is of another
    /// kind. The message names the command for that kind, and never repeats the text.
    #[must_use]
    pub fn explain_mix_up(self, text: &str) -> Option<String> {
        let is_short_code = |kind| matches!(kind, Self::PairingCode | Self::MachineCode);
        let found = Self::of(text).filter(|found| *found != self)?;
        // A mistyped pairing code without spaces looks like a machine's code.
        (found != Self::MachineCode || !is_short_code(self))
            .then(|| format!("this looks like {}, not {}. {}", found.name(), self.name(), found.advice()))
    }

    const fn name(self) -> &'static str {
        match self {
            Self::InvitationLink => "an invitation link",
            Self::JoinToken => "a join token",
            Self::PublicIdentity => "a replica's public identity",
            Self::PairingCode => "a code for linking a device",
            Self::RecoveryCode => "a recovery code",
            Self::MachineCode => "a machine's code",
        }
    }

    const fn advice(self) -> &'static str {
        match self {
            Self::InvitationLink => "To join the chat with it, run `outvote join 'LINK' --as NAME`",
            Self::JoinToken => "To add this machine to the cluster with it, run `outvote gather TOKEN`",
            Self::PublicIdentity => {
                "Pass it to `outvote committee add`, or to `outvote committee create` for a new cluster"
            }
            Self::PairingCode => {
                "To link this device, run `outvote chat devices join CODE`. On a new machine, first run \
                 `outvote join --setup-only` with any invitation link"
            }
            Self::RecoveryCode => "Keep it secret. To restore your name with it, run `outvote chat recover`",
            Self::MachineCode => {
                "Owners compare those codes during `outvote gather`, and scripts pass them with --expect. If \
                 it is a code for linking a device instead, run `outvote chat devices join CODE`"
            }
        }
    }
}
