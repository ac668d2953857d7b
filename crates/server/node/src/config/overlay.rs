//! The `[overlay]` section of `config/config.toml`.

use crate::process::NodeError;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

/// The keys of the section, which the generated file does not contain, and their descriptions.
pub(super) const OVERLAY_KEYS: &[(&str, &str)] = &[
    (
        "relays",
        "The relays that carry encrypted traffic when two machines cannot connect directly: URLs, or \
         \"public\" for those of n0.computer. Members with --https are used too.",
    ),
    (
        "ignore_member_relays",
        "True to use only the relays in `relays`. Otherwise, any member can name a host that this \
         replica then contacts.",
    ),
    ("mdns", "True to announce this replica on the local network, and to find the others there."),
    ("port_mapping", "True to ask the router to forward the UDP port (UPnP, PCP or NAT-PMP)."),
    ("relay_ca", "A PEM file with root certificates for relays that have no publicly trusted one."),
];

/// How a replica reaches members that have no public address. Nothing is on by default. The
/// operator commands and `outvote_operator::NatTraversal` apply these settings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct OverlayConfig {
    /// The relays to use besides those of members: URLs, or `public`.
    pub relays: Vec<String>,
    /// Whether to leave out the relays that members announce.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub ignore_member_relays: bool,
    /// Whether to find members on the local network with multicast DNS.
    pub mdns: bool,
    /// Whether to ask the router to forward the UDP port.
    pub port_mapping: bool,
    /// A PEM file with further root certificates for relays.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub relay_ca: Option<PathBuf>,
}

impl OverlayConfig {
    /// Writes the section to an existing configuration file, and keeps the rest of it.
    ///
    /// # Errors
    /// Fails if the file is invalid or cannot be written.
    #[cfg(feature = "http")]
    pub fn save(&self, path: &Path) -> Result<(), NodeError> {
        super::config_section::replace(path, "overlay", Some(self))
    }
}
