//! Decides which endpoints and addresses a replica may contact. An endpoint is user input, so
//! without these checks any user could make replicas send requests into their operators' networks.

use super::PushConfig;
use axum::http::Uri;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use url::Url;

/// An endpoint that the configuration allows.
pub(super) struct Endpoint {
    pub(super) url: Uri,
    /// The host in lower case.
    pub(super) host: String,
    /// The scheme, host and any non-default port, which is the audience of a VAPID token.
    pub(super) origin: String,
    /// False only for `push.test_origin`.
    pub(super) uses_tls: bool,
    /// The address of `push.test_origin`, if this endpoint belongs to it.
    pub(super) test_address: Option<SocketAddr>,
}

impl Endpoint {
    /// Parses an endpoint. Returns `None` if it is malformed or not allowed.
    pub(super) fn check(endpoint: &str, config: &PushConfig) -> Option<Self> {
        let parsed = Url::parse(endpoint).ok()?;
        let host = parsed.host_str()?;
        // The request keeps the endpoint's own spelling, because its path is the service's token.
        // `Url` repairs its input, so the request must name exactly the host and port that are
        // checked here. That also rules out credentials and encoded hosts.
        let url: Uri = endpoint.parse().ok()?;
        let authority = url.authority()?.as_str().to_ascii_lowercase();
        if authority != host && authority != format!("{host}:{}", parsed.port_or_known_default()?) {
            return None;
        }
        let origin = parsed.origin().ascii_serialization();
        let uses_tls = parsed.scheme() == "https";
        if config.test_url().is_some_and(|test| test.origin() == parsed.origin()) {
            let address = config.test_address()?;
            let host = address.ip().to_string();
            return Some(Self { url, host, origin, uses_tls, test_address: Some(address) });
        }
        let is_name = host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte));
        let is_listed = config.hosts.iter().any(|entry| matches(entry, host));
        let is_allowed = uses_tls && parsed.port().is_none() && is_name && is_listed;
        is_allowed.then(|| Self { url, host: host.into(), origin, uses_tls, test_address: None })
    }
}

fn matches(entry: &str, host: &str) -> bool {
    let entry = entry.to_ascii_lowercase();
    match entry.strip_prefix('*') {
        Some(suffix) => host.strip_suffix(suffix).is_some_and(|subdomain| !subdomain.is_empty()),
        None => host == entry,
    }
}

/// Returns true for a globally routable unicast address. `IpAddr::is_global` is not stable yet.
pub(super) fn is_global(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => is_global_v4(address),
        IpAddr::V6(address) => match address.segments() {
            // NAT64 forwards to the embedded address, and IPv6-only hosts depend on it.
            [0x64, 0xff9b, 0, 0, 0, 0, high, low] => {
                is_global_v4((u32::from(high) << 16 | u32::from(low)).into())
            }
            // Protocol assignments such as Teredo, documentation, and 6to4.
            [0x2001, 0..0x200 | 0xdb8, ..] | [0x3fff, 0..0x1000, ..] | [0x2002, ..] => false,
            [first, ..] => (0x2000..0x4000).contains(&first),
        },
    }
}

fn is_global_v4(address: Ipv4Addr) -> bool {
    // "This network", carrier-grade NAT, protocol assignments, 6to4 relays, benchmarking, and
    // multicast with everything above it.
    let is_reserved = matches!(
        address.octets(),
        [0, ..]
            | [100, 64..128, ..]
            | [192, 0, 0, _]
            | [192, 88, 99, _]
            | [198, 18 | 19, ..]
            | [224..=255, ..]
    );
    let is_local = address.is_private() || address.is_loopback() || address.is_link_local();
    !(is_reserved || is_local || address.is_documentation())
}
