//! The `[https]` section of `config/config.toml`.
//!
//! The section's URL is put first in `network.http_hosts`, so the cross-site guard, the signed
//! profile and links to the cluster need no second source of host names.

#[cfg(feature = "http")]
pub use super::https_host::HttpsHost;
#[cfg(feature = "http")]
use crate::process::NodeError;
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;
#[cfg(feature = "http")]
use std::path::Path;
use std::path::PathBuf;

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

/// The host under which users open a replica over HTTPS. A build without the feature `http` serves
/// nothing there, so it keeps the text without parsing it.
#[cfg(not(feature = "http"))]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct HttpsHost(String);
