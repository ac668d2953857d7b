//! The certificate authority that the settings select.

use crate::error::Error;
use crate::tls_client;
use instant_acme::LetsEncrypt;
use outvote_node::{HttpsConfig, HttpsHost};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

/// The top-level domains that are reserved for private use or for examples.
const PRIVATE_DOMAINS: [&str; 10] =
    ["alt", "arpa", "example", "home", "internal", "invalid", "lan", "local", "localhost", "test"];

/// An ACME authority.
#[derive(Clone, Debug)]
pub(crate) struct Authority {
    /// The URL of its directory, which lists its other URLs.
    pub(super) directory: String,
    /// The file with the roots that authenticate it, if they are not the operating system's.
    pub(super) root: Option<PathBuf>,
}

impl Authority {
    /// Fails if the authority is Let's Encrypt and could never validate the host.
    pub(crate) fn of(home: &Path, config: &HttpsConfig) -> Result<Self, Error> {
        if config.acme_directory.is_none()
            && let Some(reason) = why_not_public(&config.host)
        {
            return Err(Error::NotPublic { host: config.host.to_string(), reason });
        }
        let directory = config.acme_directory.as_deref().unwrap_or(LetsEncrypt::Production.url()).into();
        Ok(Self { directory, root: config.acme_root.as_ref().map(|path| home.join(path)) })
    }

    /// Fails if a file with root certificates is configured but unusable.
    pub(crate) fn check_root(&self) -> Result<(), Error> {
        self.root.as_deref().map_or(Ok(()), |root| tls_client::trusting(Some(root)).map(drop))
    }
}

/// Names the terms that the owner must accept before the replica contacts the authority.
#[must_use]
pub fn terms_of_service(config: &HttpsConfig) -> String {
    match &config.acme_directory {
        Some(url) => format!("the terms of service of the certificate authority at {url}"),
        None => "the Subscriber Agreement of Let's Encrypt (https://letsencrypt.org/repository/)".into(),
    }
}

fn why_not_public(host: &HttpsHost) -> Option<&'static str> {
    let is_private = match host.ip() {
        Some(IpAddr::V4(ip)) => {
            // 100.64.0.0/10 is used by carrier-grade NAT and by Tailscale.
            let is_shared = matches!(ip.octets(), [100, 64..128, ..]);
            ip.is_private() || ip.is_loopback() || ip.is_link_local() || ip.is_documentation() || is_shared
        }
        Some(IpAddr::V6(ip)) => ip.is_loopback() || ip.is_unique_local() || ip.is_unicast_link_local(),
        None => host.name().rsplit_once('.').is_none_or(|(_, domain)| PRIVATE_DOMAINS.contains(&domain)),
    };
    if is_private {
        return Some("that host cannot be reached from the internet");
    }
    (host.port() != 443).then_some("it verifies a host only on port 443")
}
