//! Key addresses, which name a replica by its link key instead of a host.

use outvote_types::PublicKey;

/// RFC 9476 reserves `.alt` for names that must never be looked up in DNS.
const DOMAIN: &str = ".outvote.alt";
/// The port only gives a key address the form `host:port`. It is never dialled.
const PORT: u16 = 4100;
/// The base32 alphabet of RFC 4648, in lower case.
const LETTERS: &[u8; 32] = b"abcdefghijklmnopqrstuvwxyz234567";
const KEY_LETTERS: usize = 52;
/// The hexadecimal digits with which a message names a person's key.
const OWNER_DIGITS: usize = 8;

/// Returns the address of a replica that has no public host name or IP address.
#[must_use]
pub fn key_address(link_key: &PublicKey) -> String {
    format!("{}{DOMAIN}:{PORT}", to_base32(link_key))
}

/// The last letter is padded with zero bits.
fn to_base32(key: &PublicKey) -> String {
    let bit = |at: usize| key.0.get(at / 8).map_or(0, |byte| usize::from(byte >> (7 - at % 8) & 1));
    let value = |letter: usize| (5 * letter..5 * letter + 5).fold(0, |value, at| value << 1 | bit(at));
    (0..KEY_LETTERS).map(|letter| char::from(LETTERS[value(letter)])).collect()
}

/// Returns the link key in a key address, or `None` for any other address.
#[must_use]
pub fn key_in_address(address: &str) -> Option<PublicKey> {
    let label = label(address).filter(|label| label.len() == KEY_LETTERS)?.to_ascii_lowercase();
    let value = |letter| u8::try_from(LETTERS.iter().position(|known| *known == letter)?).ok();
    let values: Vec<u8> = label.bytes().map(value).collect::<Option<_>>()?;
    let bit = |at: usize| values[at / 5] >> (4 - at % 5) & 1;
    let key = PublicKey(std::array::from_fn(|byte| {
        (8 * byte..8 * byte + 8).fold(0, |value, at| value << 1 | bit(at))
    }));
    // Other padding bits would give one key several addresses.
    (to_base32(&key) == label).then_some(key)
}

/// Returns true if the host lies in the domain of key addresses, even if its key is malformed.
pub(crate) fn is_reserved(address: &str) -> bool {
    label(address).is_some()
}

/// Returns the text for an address in a message. A `Peer`'s address consists of its owner's key and
/// a signature, so the start of that key stands for it.
pub(crate) fn shown(address: &str) -> String {
    let owner = label(address).and_then(|label| label.split_once('.')?.0.get(..OWNER_DIGITS));
    owner.map_or_else(|| address.into(), |owner| format!("the peer {owner}"))
}

fn label(address: &str) -> Option<&str> {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host).trim_end_matches('.');
    let (label, domain) = host.split_at_checked(host.len().checked_sub(DOMAIN.len())?)?;
    domain.eq_ignore_ascii_case(DOMAIN).then_some(label)
}
