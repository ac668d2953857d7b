//! Parses and normalises hosts and origins, both from browsers' headers and from the configuration.

use crate::host_setting;
use axum::http::Uri;
use axum::http::uri::Authority;
use std::net::IpAddr;

/// Stands for the scheme of any installed app's web view, such as `tauri` or `capacitor`.
const APP_SCHEME: &str = "app";

/// A web page's origin: its scheme, host and port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Origin {
    scheme: &'static str,
    /// The host, normalised by [`plain`].
    pub(crate) host: String,
    port: u16,
}

impl Origin {
    /// Parses an `Origin` header. Returns `None` for `null` and for files and browser extensions,
    /// whose origins do not name a web host.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let uri: Uri = text.parse().ok()?;
        let (scheme, port) = match uri.scheme_str()? {
            "http" => ("http", 80),
            "https" => ("https", 443),
            other if other == "file" || other.ends_with("extension") => return None,
            _ => (APP_SCHEME, 0),
        };
        Some(Self { scheme, host: plain(uri.host()?), port: uri.port_u16().unwrap_or(port) })
    }

    /// Returns true if a request to `host` is a same-origin request. HTTP and HTTPS count as one
    /// scheme, because a proxy may have terminated TLS.
    pub(crate) fn is_at(&self, host: &Authority) -> bool {
        let port = host.port_u16().unwrap_or(if self.scheme == "https" { 443 } else { 80 });
        self.scheme != APP_SCHEME && self.port == port && self.host == plain(host.host())
    }
}

/// Returns the URL of a web app that a member announced as `HOST:PORT`. Committee files have no
/// field for the scheme, so port 443 means HTTPS.
#[must_use]
pub fn web_url(address: &str) -> String {
    address.strip_suffix(":443").map_or_else(|| format!("http://{address}"), |host| format!("https://{host}"))
}

fn address(host: &str) -> Option<IpAddr> {
    host.trim_matches(['[', ']']).parse().ok()
}

/// Returns true if `host` is an IP address literal, which needs no DNS lookup.
pub(crate) fn is_address(host: &str) -> bool {
    address(host).is_some()
}

/// Normalises a host for comparison: lowercase, no trailing dot, and IP addresses in their
/// canonical short form.
pub(crate) fn plain(host: &str) -> String {
    match address(host) {
        Some(address) => address.to_string(),
        None => host.strip_suffix('.').unwrap_or(host).to_ascii_lowercase(),
    }
}

/// Extracts the normalised host from a setting. Operators may also have written a port or a
/// complete URL.
pub(crate) fn named(setting: &str) -> Option<String> {
    host_setting::parse(setting)?.host_str().map(plain)
}
