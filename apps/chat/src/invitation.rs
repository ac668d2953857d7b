//! The part of an invitation link behind its `#`, which browsers send to nobody. The page has the
//! same (`web/src/lib/chat/invitation.ts`).

use crate::names::is_name;
use crate::terminal::is_unseen;
use outvote_crypto::KeyPair;
use outvote_types::{Digest, PublicKey};
use std::fmt;

/// Five bits each. None of them looks like another, and none is a sign at which programs end a
/// link.
pub(crate) const LETTERS: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
const BYTES: usize = 3 * 32;
const LENGTH: usize = (8 * BYTES).div_ceil(5);
/// So many letters in a row are taken for a part of a link. What a shorter one leaves of the secret
/// is too much to be guessed.
const TELLING: usize = 32;
/// How often a link is percent-encoded on its way at most.
const ENCODED_MAX: usize = 3;

/// What lets people into a room.
#[derive(Debug)]
pub struct Invitation {
    /// The chat's name.
    pub cluster: Digest,
    /// The invitation's own keys. The log knows the public one alone.
    pub ticket: KeyPair,
    /// Who invites, by the link's own word: anybody can write another one. The log knows better
    /// ([`crate::InvitationStatus::by`]).
    pub inviter: PublicKey,
}

impl fmt::Display for Invitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&as_letters(&[self.cluster.0, *self.ticket.seed(), self.inviter.0].concat()))
    }
}

/// The last letter is filled up with zeros.
fn as_letters(bytes: &[u8]) -> String {
    let bit = |at: usize| bytes.get(at / 8).map_or(0, |byte| usize::from(byte >> (7 - at % 8) & 1));
    let value = |letter: usize| (5 * letter..5 * letter + 5).fold(0, |value, at| value << 1 | bit(at));
    (0..(8 * bytes.len()).div_ceil(5)).map(|letter| char::from(LETTERS[value(letter)])).collect()
}

/// The bytes that are written so, if any are.
fn from_letters(letters: &str) -> Option<Vec<u8>> {
    let value = |letter: u8| u8::try_from(LETTERS.iter().position(|one| *one == letter)?).ok();
    let values: Vec<u8> = letters.bytes().map(value).collect::<Option<_>>()?;
    let bit = |at: usize| values[at / 5] >> (4 - at % 5) & 1;
    let byte = |at: usize| (8 * at..8 * at + 8).fold(0, |value, at| value << 1 | bit(at));
    Some((0..5 * values.len() / 8).map(byte).collect::<Vec<u8>>())
        .filter(|bytes| as_letters(bytes) == letters)
}

impl Invitation {
    /// The link by which the machine with this consensus key lets its owner in. It follows from the
    /// key, so it is the same after a restart, and cannot be lost while the machine is a member.
    #[must_use]
    pub fn of_machine(cluster: Digest, member: &KeyPair) -> Self {
        let seed = Digest::of_parts(&[b"outvote chat seat key", &member.seed()[..]]);
        Self { cluster, ticket: KeyPair::from_seed(seed.0), inviter: member.public_key() }
    }

    /// Whether a text has a part of a link in it. Names stand in blocks, for everybody, and a link
    /// that lost an end still has its secret: so no program takes such a text for a name.
    #[must_use]
    pub fn is_part(text: &str) -> bool {
        let is_letter = |letter: char| {
            u8::try_from(letter.to_ascii_lowercase()).is_ok_and(|byte| LETTERS.contains(&byte))
        };
        // What has nothing but hexadecimal digits is a key or a digest. In a link, digits are
        // strewn among the letters: a long name has none, or a number at one end.
        let is_strewn = |run: &[u8]| {
            let turns = run.windows(2).filter(|pair| pair[0].is_ascii_digit() != pair[1].is_ascii_digit());
            turns.count() > 1
        };
        let mut runs = text.split(|letter| !is_letter(letter)).map(str::as_bytes);
        runs.any(|run| run.len() >= TELLING && !run.iter().all(u8::is_ascii_hexdigit) && is_strewn(run))
    }

    /// Reads a link, or what stands behind its `#`, also as mail programs and messengers pass it
    /// on. `None` if it is not whole.
    #[must_use]
    pub fn parse(link: &str) -> Option<Self> {
        let bytes = from_letters(&plain(link).split('#').find_map(letters_of)?.0)?;
        let [cluster, seed, inviter] = [0, 1, 2].map(|part| std::array::from_fn(|at| bytes[32 * part + at]));
        Some(Self { cluster: Digest(cluster), ticket: KeyPair::from_seed(seed), inviter: PublicKey(inviter) })
    }

    /// What stands behind the `#` of a link into a sealed room, whose title no replica can tell the
    /// guest. Older programs pass over the title.
    #[must_use]
    pub fn with_title(&self, title: &str) -> String {
        format!("{self}-{}", as_letters(title.as_bytes()))
    }

    /// The title that a link carries, by its own word.
    #[must_use]
    pub fn title_in(link: &str) -> Option<String> {
        let link = plain(link);
        let behind = link.split('#').find_map(letters_of)?.1.strip_prefix('-')?;
        let letters = behind.split(|sign: char| !sign.is_ascii_alphanumeric()).next()?;
        String::from_utf8(from_letters(letters)?).ok().filter(|title| is_name(title))
    }
}

/// A service that checks links writes the address into its own, and another one may do so too.
fn plain(link: &str) -> String {
    (0..ENCODED_MAX).fold(link.to_ascii_lowercase(), |link, _| percent_decoded(&link))
}

/// The word at the beginning of a text, if it is as long as an invitation, and what follows. Mail
/// programs break a long word, with an `=` before the break, the `>` of a quotation behind it, or
/// unseen hyphens.
fn letters_of(text: &str) -> Option<(String, &str)> {
    let is_break = |sign: char| sign.is_whitespace() || sign == '>' || is_unseen(sign);
    let (mut letters, mut rest) = (String::with_capacity(LENGTH), text);
    while letters.len() < LENGTH {
        rest = rest.strip_prefix('=').filter(|rest| rest.starts_with(is_break)).unwrap_or(rest);
        let mut signs = rest.trim_start_matches(is_break).chars();
        letters.push(signs.next().filter(char::is_ascii_alphanumeric)?.to_ascii_lowercase());
        rest = signs.as_str();
    }
    (!rest.starts_with(|next: char| next.is_ascii_alphanumeric())).then_some((letters, rest))
}

/// The text with what each `%23` and the like stands for.
fn percent_decoded(text: &str) -> String {
    let mut parts = text.split('%');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        match part.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok()) {
            Some(byte) => bytes.extend([byte].into_iter().chain(part.bytes().skip(2))),
            None => bytes.extend("%".bytes().chain(part.bytes())),
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}
