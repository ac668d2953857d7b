//! The setting `https.host`.

use crate::host_setting;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;
use url::{Host, Url};

/// The port that browsers use when an `https://` URL names none.
const DEFAULT_PORT: u16 = 443;
/// The longest DNS name, and the longest label between its dots.
const NAME_BYTES_MAX: usize = 253;
const LABEL_BYTES_MAX: usize = 63;

/// The DNS name or IP address, and the port, under which users open a replica over HTTPS.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct HttpsHost {
    name: String,
    port: u16,
}

impl HttpsHost {
    /// Returns the lowercase DNS name, or the IP address without brackets.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the IP address, or `None` for a DNS name.
    #[must_use]
    pub fn ip(&self) -> Option<IpAddr> {
        self.name.parse().ok()
    }

    /// Returns the port, which is 443 by default.
    #[must_use]
    pub const fn port(&self) -> u16 {
        self.port
    }

    /// Returns `HOST:PORT`, the form in which the replica announces it (H25).
    #[must_use]
    pub fn address(&self) -> String {
        format!("{}:{}", self.bracketed(), self.port)
    }

    /// Returns the URL of the web app, without a trailing slash.
    #[must_use]
    pub fn url(&self) -> String {
        format!("https://{self}")
    }

    fn bracketed(&self) -> String {
        if self.name.contains(':') { format!("[{}]", self.name) } else { self.name.clone() }
    }
}

impl fmt::Display for HttpsHost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&if self.port == DEFAULT_PORT { self.bracketed() } else { self.address() })
    }
}

impl FromStr for HttpsHost {
    type Err = String;

    /// Parses `HOST[:PORT]`, or the same text as an `https://` URL.
    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let invalid = || {
            format!(
                "{text:?} is not a host. Give a DNS name or an IP address with an optional port, such as \
                 app.example.org or 192.0.2.7:8443, without http:// or a path"
            )
        };
        let url = host_setting::parse(text).filter(is_https_origin).ok_or_else(invalid)?;
        let name = match url.host() {
            Some(Host::Ipv6(ip)) => ip.to_canonical().to_string(),
            // Browsers ignore an empty port and complete `1.2.3` to `1.2.0.3`. In a setting, both
            // are mistakes.
            _ if text.ends_with(':') => return Err(invalid()),
            Some(Host::Ipv4(ip)) if text.contains(&ip.to_string()) => ip.to_string(),
            Some(Host::Domain(name)) => dns_name(name).ok_or_else(invalid)?.into(),
            _ => return Err(invalid()),
        };
        let host = Self { name, port: url.port().unwrap_or(DEFAULT_PORT) };
        if host.port == 0 {
            return Err("the port must be a number between 1 and 65535".into());
        }
        if let Some(ip) = host.ip().filter(IpAddr::is_unspecified) {
            return Err(format!("users cannot open {ip}: give this machine's public name or address"));
        }
        Ok(host)
    }
}

/// Returns true for an `https://` URL without credentials, a path, a query or a fragment.
fn is_https_origin(url: &Url) -> bool {
    url.scheme() == "https" && url.as_str() == format!("{}/", url.origin().ascii_serialization())
}

/// Returns the name without a final dot, or `None` if no certificate could list it.
fn dns_name(host: &str) -> Option<&str> {
    let name = host.strip_suffix('.').unwrap_or(host);
    let is_label = |label: &str| {
        (1..=LABEL_BYTES_MAX).contains(&label.len())
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    (name.len() <= NAME_BYTES_MAX && name.split('.').all(is_label)).then_some(name)
}

impl TryFrom<String> for HttpsHost {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<HttpsHost> for String {
    fn from(host: HttpsHost) -> Self {
        host.to_string()
    }
}
