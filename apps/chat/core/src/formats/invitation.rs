//! Invitation links: `URL/#SECRET[-TITLE][.REPLICAS]`, where each part is in base32.
//!
//! Browsers never send the part after the `#` to a server. Older programs ignore the optional
//! parts. The web app has the same code in `apps/chat/web/src/lib/chat/invitation.ts`.

use super::is_name;
use outvote_sdk::{Digest, KeyPair, PublicKey};
use outvote_text::pasted;
use std::fmt;
use url::Url;

/// The base32 alphabet. It has no look-alike letters, and no punctuation that could end a link.
pub(crate) const LETTERS: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
const BYTES: usize = 3 * 32;
const LENGTH: usize = (8 * BYTES).div_ceil(5);
/// A run of this many letters is treated as a part of a link. A shorter run reveals too little of
/// the secret to guess the rest.
const PART_LENGTH_MIN: usize = 32;
/// How many replica addresses a link carries. With three, it still works after one replica was
/// replaced while another is offline or lying.
const REPLICAS_MAX: usize = 3;
/// An encoded list of replicas has at least this many letters.
const REPLICAS_LENGTH_MIN: usize = 8;

/// The secret that lets people into a room.
#[derive(Debug)]
pub struct Invitation {
    /// The chat's cluster ID.
    pub cluster: Digest,
    /// The invitation's own key pair. The replicas only know the public key.
    pub ticket: KeyPair,
    /// The inviter according to the link, which anybody can alter. The verified inviter is in
    /// [`crate::InvitationStatus::by`].
    pub inviter: PublicKey,
}

impl fmt::Display for Invitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&to_base32(&[self.cluster.0, *self.ticket.seed(), self.inviter.0].concat()))
    }
}

/// The last letter is padded with zero bits.
fn to_base32(bytes: &[u8]) -> String {
    let bit = |at: usize| bytes.get(at / 8).map_or(0, |byte| usize::from(byte >> (7 - at % 8) & 1));
    let value = |letter: usize| (5 * letter..5 * letter + 5).fold(0, |value, at| value << 1 | bit(at));
    (0..(8 * bytes.len()).div_ceil(5)).map(|letter| char::from(LETTERS[value(letter)])).collect()
}

/// Decodes up to the first character that is not in the alphabet, and ignores leftover bits.
fn decode_prefix(letters: &str) -> Vec<u8> {
    let value = |letter: u8| u8::try_from(LETTERS.iter().position(|item| *item == letter)?).ok();
    let values: Vec<u8> = letters.bytes().map_while(value).collect();
    let bit = |at: usize| values[at / 5] >> (4 - at % 5) & 1;
    let byte = |at: usize| (8 * at..8 * at + 8).fold(0, |value, at| value << 1 | bit(at));
    (0..5 * values.len() / 8).map(byte).collect()
}

/// Returns `None` unless the text is exactly what [`to_base32`] writes.
fn from_base32(letters: &str) -> Option<Vec<u8>> {
    Some(decode_prefix(letters)).filter(|bytes| to_base32(bytes) == letters)
}

impl Invitation {
    /// The first invitation for the owner of the replica with this consensus key.
    #[must_use]
    pub fn of_machine(cluster: Digest, member: &KeyPair) -> Self {
        Self::nth_of_machine(cluster, member, 0)
    }

    /// G32: one of the invitations for the owner of the replica with this consensus key. The one to
    /// use has the lowest number that is neither used up nor withdrawn. They are derived from the
    /// key, so they are the same after a restart, and cannot be lost while the replica is a member.
    #[must_use]
    pub fn nth_of_machine(cluster: Digest, member: &KeyPair, number: u32) -> Self {
        // Stored chats contain the first link, which is derived without a number.
        let first = Digest::of_parts(&[b"outvote chat seat key", &member.seed()[..]]);
        let later =
            || Digest::of_parts(&[b"outvote chat later seat", &member.seed()[..], &number.to_le_bytes()]);
        let seed = if number == 0 { first } else { later() };
        Self { cluster, ticket: KeyPair::from_seed(seed.0), inviter: member.public_key() }
    }

    /// Returns true if the text contains a part of a link. Clients refuse such a text as a name,
    /// because names are public, and a truncated link may still contain the whole secret.
    #[must_use]
    pub fn is_part(text: &str) -> bool {
        let is_letter = |letter: char| {
            u8::try_from(letter.to_ascii_lowercase()).is_ok_and(|byte| LETTERS.contains(&byte))
        };
        // Pure hexadecimal is a key or a digest. A link mixes digits and letters, while a long name
        // has no digits, or a number at one end.
        let is_mixed = |run: &[u8]| {
            let turns = run.windows(2).filter(|pair| pair[0].is_ascii_digit() != pair[1].is_ascii_digit());
            turns.count() > 1
        };
        let mut runs = text.split(|letter| !is_letter(letter)).map(str::as_bytes);
        runs.any(|run| {
            run.len() >= PART_LENGTH_MIN && !run.iter().all(u8::is_ascii_hexdigit) && is_mixed(run)
        })
    }

    /// Finds the invitation in a text, even after an editor, a mail program or a messenger has
    /// quoted, wrapped or encoded the link. Returns `None` if the secret is incomplete.
    #[must_use]
    pub fn parse(link: &str) -> Option<Self> {
        let bytes = Parts::find(link)?.secret;
        let [cluster, seed, inviter] = [0, 1, 2].map(|part| std::array::from_fn(|at| bytes[32 * part + at]));
        Some(Self { cluster: Digest(cluster), ticket: KeyPair::from_seed(seed), inviter: PublicKey(inviter) })
    }

    /// The secret followed by the title of an encrypted room, which no replica can tell the guest.
    #[must_use]
    pub fn with_title(&self, title: &str) -> String {
        format!("{self}-{}", to_base32(title.as_bytes()))
    }

    /// The whole link. The title may be empty. The first three of the replicas' addresses are
    /// included, so that a command-line client can join without reaching the web app.
    #[must_use]
    pub fn link(&self, web_address: &str, title: &str, replicas: &[String]) -> String {
        self.link_with_hints(web_address, title, replicas, &[])
    }

    /// Like [`Self::link`], with hints that name the current committee, or say how to reach
    /// replicas behind NAT. A hint has the form `NAME=VALUE` and no comma. Readers of the addresses
    /// stop at the first hint.
    #[must_use]
    pub fn link_with_hints(
        &self,
        web_address: &str,
        title: &str,
        replicas: &[String],
        hints: &[String],
    ) -> String {
        let secret = if title.is_empty() { self.to_string() } else { self.with_title(title) };
        let list: String =
            replicas.iter().take(REPLICAS_MAX).chain(hints).map(|entry| format!("{entry},")).collect();
        let separator = if list.is_empty() { "" } else { "." };
        format!("{}/#{secret}{separator}{}", web_address.trim_end_matches('/'), to_base32(list.as_bytes()))
    }

    /// The unverified room title in a link.
    #[must_use]
    pub fn title_in(link: &str) -> Option<String> {
        let after = Parts::find(link)?.after;
        let (title, rest) = split_letters(after.trim_start().strip_prefix('-')?);
        // Only a list of replicas shows where a wrapped title ends.
        let list = rest.strip_prefix('.').map(|list| split_letters(list).0.replace(' ', ""));
        let is_delimited = list.is_some_and(|list| list.len() >= REPLICAS_LENGTH_MIN);
        let decode =
            |letters: &str| String::from_utf8(from_base32(letters)?).ok().filter(|item| is_name(item));
        let whole = is_delimited.then(|| decode(&title.replace(' ', ""))).flatten();
        whole.or_else(|| decode(title.split_whitespace().next()?))
    }

    /// The unverified `HOST:PORT` addresses of replicas in a link. Links from older versions have
    /// none, and a truncated link yields those that are complete.
    #[must_use]
    pub fn replicas_in(link: &str) -> Vec<String> {
        // These are entries of a committee file, not URLs, and keep their exact spelling.
        let is_address = |text: &String| {
            text.chars().all(|sign| sign.is_ascii_alphanumeric() || ".-_:[]".contains(sign))
                && text.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok())
        };
        entries_in(link).into_iter().take_while(is_address).take(REPLICAS_MAX).collect()
    }

    /// The unverified hints that [`Self::link_with_hints`] put into a link.
    #[must_use]
    pub fn hints_in(link: &str) -> Vec<String> {
        entries_in(link).into_iter().filter(|entry| entry.contains('=')).collect()
    }

    /// Stands in for the web address in a link to a chat that has no public one. The domain
    /// `.invalid` is reserved, so a browser that opens the link shows this name and sends nothing.
    pub const NO_WEB_ADDRESS: &'static str = "https://use-outvote-join.invalid";

    /// The URL of the web app that a link leads to, without a trailing slash.
    #[must_use]
    pub fn web_address_in(link: &str) -> Option<String> {
        let before = Parts::find(link)?.before;
        let before = before.trim_end().strip_suffix(['#', '*'])?;
        let joined = before.replace(' ', "");
        let lowercase = joined.to_ascii_lowercase();
        let mut url = match lowercase.rfind("http://").max(lowercase.rfind("https://")) {
            Some(start) => Url::parse(&joined[start..]),
            // Some messengers hide the scheme.
            None => Url::parse(&format!("https://{}", before.rsplit(|sign| !is_in_url(sign)).next()?)),
        }
        .ok()?;
        url.set_query(None);
        let address = url.as_str().trim_end_matches('/');
        let is_plain = address.chars().all(|sign| is_in_url(sign) || "[]".contains(sign));
        (is_plain && address != Self::NO_WEB_ADDRESS).then(|| address.into())
    }
}

/// Returns the complete entries of a link's list of replicas.
fn entries_in(link: &str) -> Vec<String> {
    let after = Parts::find(link).map(|parts| parts.after.replace(' ', "")).unwrap_or_default();
    let rest = after.strip_prefix('-').map_or(after.as_str(), |title| split_letters(title).1);
    let bytes = decode_prefix(rest.strip_prefix('.').unwrap_or_default());
    let list = String::from_utf8_lossy(&bytes);
    list.split_inclusive(',').map_while(|entry| entry.strip_suffix(',')).map(String::from).collect()
}

fn is_in_url(sign: char) -> bool {
    sign.is_ascii_alphanumeric() || "-._~:/".contains(sign)
}

/// A normalised text, split around the secret.
struct Parts {
    before: String,
    secret: Vec<u8>,
    /// In lower case.
    after: String,
}

impl Parts {
    /// The secret normally follows a `#`. If that was lost or rewritten, any word may start it.
    fn find(text: &str) -> Option<Self> {
        let text = pasted::clean(text);
        let after_signs =
            |is_sign: fn(char) -> bool| text.match_indices(is_sign).map(|(at, sign)| at + sign.len());
        let starts = after_signs(|sign| sign == '#').chain([0]);
        // Starting only at words keeps the search linear in a text such as `- - - -`.
        let words = after_signs(|sign| !sign.is_ascii_alphanumeric())
            .filter(|start| text[*start..].starts_with(|sign: char| sign.is_ascii_alphanumeric()));
        starts.chain(words).find_map(|start| {
            let rest = &text[start..];
            let is_wrap = |at: usize| rest[at..].starts_with(' ') || rest[at..].starts_with("- ");
            let signs = rest.char_indices().filter(|(at, _)| !is_wrap(*at));
            let end = signs.take_while(|(_, sign)| sign.is_ascii_alphanumeric()).nth(LENGTH - 1)?.0 + 1;
            let (secret, after) = rest.split_at(end);
            let secret = from_base32(&secret.replace([' ', '-'], "").to_ascii_lowercase())?;
            let is_whole = !after.starts_with(|next: char| next.is_ascii_alphanumeric());
            is_whole.then(|| Self { before: text[..start].into(), secret, after: after.to_ascii_lowercase() })
        })
    }
}

/// Splits a text after its leading letters, digits and spaces.
fn split_letters(text: &str) -> (&str, &str) {
    text.split_at(text.find(|sign: char| !sign.is_ascii_alphanumeric() && sign != ' ').unwrap_or(text.len()))
}
