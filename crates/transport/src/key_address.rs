//! Key addresses, which name a replica by its link key instead of a host.

use data_encoding::BASE32_NOPAD;
use outvote_types::PublicKey;

/// RFC 9476 reserves `.alt` for names that must never be looked up in DNS.
const DOMAIN: &str = ".outvote.alt";
/// The port only gives a key address the form `host:port`. It is never dialled.
const PORT: u16 = 4100;

/// Returns the address of a replica that has no public host name or IP address.
#[must_use]
pub fn key_address(link_key: &PublicKey) -> String {
    format!("{}{DOMAIN}:{PORT}", BASE32_NOPAD.encode(&link_key.0).to_ascii_lowercase())
}

/// Returns the link key in a key address, or `None` for any other address.
#[must_use]
pub fn key_in_address(address: &str) -> Option<PublicKey> {
    let decoded = BASE32_NOPAD.decode(label(address)?.to_ascii_uppercase().as_bytes()).ok()?;
    Some(PublicKey(decoded.try_into().ok()?))
}

/// Returns true if the host lies in the domain of key addresses, even if its key is malformed.
pub(crate) fn is_reserved(address: &str) -> bool {
    label(address).is_some()
}

fn label(address: &str) -> Option<&str> {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host).trim_end_matches('.');
    let (label, domain) = host.split_at_checked(host.len().checked_sub(DOMAIN.len())?)?;
    domain.eq_ignore_ascii_case(DOMAIN).then_some(label)
}
