//! The `[https]` section of `config/config.toml`.
//!
//! The section's URL is put first in `network.http_hosts`, so the cross-site guard, the signed
//! profile and links to the cluster need no second source of host names.

use crate::process::NodeError;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::str::FromStr;

/// The port that browsers use when an `https://` URL names none.
const DEFAULT_PORT: u16 = 443;
/// The longest DNS name, and the longest label between its dots.
const NAME_BYTES_MAX: usize = 253;
const LABEL_BYTES_MAX: usize = 63;

/// How a replica serves its web app over HTTPS. Without `cert` and `behind_proxy`, the certificate
/// comes from an ACME authority.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct HttpsConfig {
    /// The host and port that users open.
    pub host: HttpsHost,
    /// The address to listen on. Defaults to the port of `host` on all interfaces.
    pub listen: Option<SocketAddr>,
    /// The PEM file with the certificate chain. A relative path starts at the replica directory.
    pub cert: Option<PathBuf>,
    /// The PEM file with the certificate's private key.
    pub key: Option<PathBuf>,
    /// True if a reverse proxy handles TLS and forwards requests to `network.http`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub behind_proxy: bool,
    /// True if the owner has accepted the ACME authority's terms of service.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accept_acme_terms: bool,
    /// The directory URL of an ACME authority other than Let's Encrypt.
    pub acme_directory: Option<String>,
    /// A PEM file with the root certificates that authenticate `acme_directory`. Defaults to the
    /// operating system's roots.
    pub acme_root: Option<PathBuf>,
}

impl HttpsConfig {
    /// Creates settings for `host` with every other key at its default.
    #[must_use]
    pub const fn new(host: HttpsHost) -> Self {
        Self {
            host,
            listen: None,
            cert: None,
            key: None,
            behind_proxy: false,
            accept_acme_terms: false,
            acme_directory: None,
            acme_root: None,
        }
    }

    /// Replaces the section in a configuration file, or removes it if `config` is `None`.
    ///
    /// # Errors
    /// Fails if the file cannot be read or written, or if the settings are invalid.
    #[cfg(feature = "http")]
    pub fn save(config: Option<&Self>, path: &Path) -> Result<(), NodeError> {
        super::config_section::replace(path, "https", config)
    }

    /// Returns true if the certificate comes from an ACME authority.
    #[doc(hidden)]
    #[must_use]
    pub const fn uses_acme(&self) -> bool {
        self.cert.is_none() && !self.behind_proxy
    }

    /// Checks that the keys do not contradict each other.
    pub(crate) fn check(&self) -> Result<(), String> {
        let has_acme_keys = self.acme_directory.is_some() || self.acme_root.is_some();
        let problem = if self.cert.is_some() != self.key.is_some() {
            "https.cert and https.key must be set together"
        } else if self.behind_proxy && (self.cert.is_some() || self.listen.is_some()) {
            "with https.behind_proxy, the proxy holds the certificate and forwards to network.http: remove \
             https.cert, https.key and https.listen"
        } else if has_acme_keys && !self.uses_acme() {
            "https.acme_directory and https.acme_root have no effect with https.cert or https.behind_proxy: \
             remove them"
        } else if self.acme_directory.as_ref().is_some_and(|url| !url.starts_with("https://")) {
            "https.acme_directory must be a URL that starts with https://"
        } else {
            return Ok(());
        };
        Err(problem.into())
    }
}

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
        let text = text.strip_prefix("https://").unwrap_or(text);
        let text = text.strip_suffix('/').unwrap_or(text);
        if text.contains('/') {
            return Err("give only a host and an optional port, such as app.example.org, without \
                        http:// or a path"
                .into());
        }
        let (host, port) = match text.rsplit_once(':') {
            Some((host, port)) if !text.ends_with(']') && text.parse::<Ipv6Addr>().is_err() => {
                let port = port.parse().ok().filter(|port| *port != 0);
                (host, port.ok_or("the port must be a number between 1 and 65535")?)
            }
            _ => (text, DEFAULT_PORT),
        };
        let unbracketed = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
        let name = match unbracketed.unwrap_or(host).parse::<IpAddr>() {
            Ok(ip) if ip.to_canonical().is_unspecified() => {
                return Err(format!("users cannot open {ip}: give this machine's public name or address"));
            }
            Ok(ip) => ip.to_canonical().to_string(),
            Err(_) => dns_name(host)?,
        };
        Ok(Self { name, port })
    }
}

fn dns_name(host: &str) -> Result<String, String> {
    let name = host.strip_suffix('.').unwrap_or(host).to_ascii_lowercase();
    let is_label = |label: &str| {
        (1..=LABEL_BYTES_MAX).contains(&label.len())
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    // Browsers read a name that ends in a number as an IP address.
    let is_numeric =
        name.rsplit('.').next().is_some_and(|last| last.bytes().all(|byte| byte.is_ascii_digit()));
    if name.len() <= NAME_BYTES_MAX && name.split('.').all(is_label) && !is_numeric {
        return Ok(name);
    }
    Err(format!(
        "{host:?} is neither a DNS name nor an IP address. Give a name such as app.example.org, and write \
         international names in Punycode (xn--)"
    ))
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
