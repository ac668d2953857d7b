//! NAT traversal for the commands: the settings, the replica's endpoint, and a throw-away endpoint
//! for commands that only dial.
//!
//! The feature `overlay` selects between `enabled.rs` and `disabled.rs`, which have the same
//! interface. Only `enabled.rs` and its two submodules depend on that feature.

mod config;
pub(crate) mod consent;
mod guest;
#[cfg_attr(feature = "overlay", path = "enabled.rs")]
#[cfg_attr(not(feature = "overlay"), path = "disabled.rs")]
mod implementation;
mod paths;

use crate::common::failure::Failure;
use outvote::NodeDir;
use outvote_directory::ReplicaFile;
use outvote_transport::Connector;
use outvote_types::PublicKey;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

pub use config::{RelayOptions, load_config, save_config};
pub(crate) use config::{check_available, check_section};
pub use guest::GuestRoutes;
pub(crate) use implementation::{Callers, client_overlay, connector_to, replica_overlay};
pub use implementation::{Endpoint, IS_AVAILABLE, connector_of, contact_of, parse_relay};
pub use outvote_node::OverlayConfig;
pub use outvote_transport::overlay::{key_address, key_in_address};
pub(crate) use paths::{Paths, RelayReport};

impl Endpoint {
    /// Returns the connector for peer connections that run without a node.
    pub fn connector(&self) -> Connector {
        self.transport().map(Connector::new).unwrap_or_default()
    }
}

/// How others can reach a replica that has a key address.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Contact {
    /// The configured relays, and those that members run.
    pub relays: Vec<String>,
    /// The replica's direct UDP addresses, the most promising one first.
    pub addresses: Vec<SocketAddr>,
}

/// The files in which a directory keeps its settings and the replicas' direct addresses.
struct Files {
    config: PathBuf,
    peers: PathBuf,
}

impl Files {
    fn of_replica(home: &NodeDir) -> Self {
        Self { config: home.config(), peers: home.root().join(ReplicaFile::Peers) }
    }

    /// A guest's directory must not look like a replica directory.
    fn of_guest(directory: &Path) -> Self {
        Self {
            config: directory.join(ReplicaFile::ClientOverlay),
            peers: directory.join(ReplicaFile::ClientPeers),
        }
    }
}

/// Returns how others can reach the replica in `home`, as it last saved it.
pub fn contact(home: &NodeDir) -> Result<Contact, Failure> {
    contact_of(home.root(), home.keys()?.link.public_key())
}

/// Saves direct addresses of the replica with the link key `key`, for the replica in `home`.
pub fn remember(home: &NodeDir, key: PublicKey, addresses: &[SocketAddr]) -> Result<(), Failure> {
    implementation::save_addresses(&Files::of_replica(home).peers, key, addresses)
}

/// Silences iroh and its parts, which warn about every packet that cannot be sent. Directives after
/// these can turn them on again.
pub(crate) const LOG_FILTER: &str = "iroh=off,noq=off,netwatch=off,netlink=off,portmapper=off,igd_next=off,swarm_discovery=off,acto=off,n0_=off";

const NOT_AVAILABLE: &str = "this program was built without NAT traversal, which relays and key addresses need. \
     Install a package, or build it with `--features overlay` (in your own program, with \
     `--features outvote-operator/overlay`). Otherwise, give every replica a public address with --address";

/// Fails if this program was built without NAT traversal.
pub fn require() -> Result<(), Failure> {
    if IS_AVAILABLE { Ok(()) } else { Err(Failure::usage(NOT_AVAILABLE)) }
}
