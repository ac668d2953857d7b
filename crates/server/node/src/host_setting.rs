//! Reads `https.host`, or an entry of `network.http_hosts`, as a browser reads an address.

use std::net::Ipv6Addr;
use url::{Host, Url};

/// Parses a host, a host with a port, or a URL. An entry without a scheme stands for an HTTPS URL.
/// Returns `None` if no browser would send the entry's host.
pub(crate) fn parse(entry: &str) -> Option<Url> {
    let entry = entry.trim();
    let text = match entry.parse::<Ipv6Addr>() {
        Ok(address) => format!("https://[{address}]"),
        Err(_) if has_scheme(entry) => entry.into(),
        Err(_) => format!("https://{entry}"),
    };
    let url = Url::parse(&text).ok()?;
    // The URL Standard also permits names such as `*.example.org`, which would match nothing.
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
    let is_pattern = matches!(url.host()?, Host::Domain(name) if !name.bytes().all(is_plain));
    (!is_pattern).then_some(url)
}

/// Returns true if the entry is a full URL.
pub(crate) fn has_scheme(entry: &str) -> bool {
    entry.contains("://")
}

/// Returns the start of links to a web app: its origin and path, without a final slash.
pub(crate) fn link_prefix(url: &Url) -> String {
    format!("{}{}", url.origin().ascii_serialization(), url.path().trim_end_matches('/'))
}
