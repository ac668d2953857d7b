//! The overlay's interface in a program that was built without it.

use super::{Contact, NOT_AVAILABLE, OverlayConfig, check_available, check_section, require};
use crate::NatTraversal;
use crate::common::failure::Failure;
use outvote::{CommitteeFile, NodeDir, NodeHandle};
use outvote_https::Server;
use outvote_node::Settings;
use outvote_transport::Connector;
use outvote_transport::overlay::Overlay;
use outvote_types::{Digest, PublicKey};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Whether this program has NAT traversal.
pub const IS_AVAILABLE: bool = false;

/// Stands in for the endpoint of a replica that uses only TCP.
#[derive(Debug, Default)]
pub struct Endpoint(());

impl Endpoint {
    /// Fails if the replica needs NAT traversal.
    pub async fn start(home: &NodeDir, settings: &Settings) -> Result<Self, Failure> {
        check_section(settings, &home.config())?;
        check_available(settings)?;
        // Another member's key address must not stop this replica, because a liar may announce one.
        // Each attempt to dial it is logged with an explanation.
        if home.has_key_address() {
            require()?;
        }
        Ok(Self(()))
    }

    /// Returns no transport, so that the replica uses TCP.
    pub fn transport(&self) -> Option<NatTraversal> {
        None
    }

    /// Does nothing, because this program has no relay.
    pub(crate) fn mount_relay(&mut self, _: &mut Server, _: &NodeDir) {}

    /// Returns at once, because there is no relay to wait for.
    pub async fn until_reachable(&self) {}

    /// Does nothing, because no relay can be used.
    pub fn follow(&mut self, _: &NodeHandle) {}
}

/// Fails, because no relay can be used.
pub fn parse_relay(_: &str) -> Result<String, String> {
    Err(NOT_AVAILABLE.into())
}

pub(super) fn check_roots(_: &Path) -> Result<(), Failure> {
    require()
}

/// Returns no relays and no addresses.
pub fn contact_of(_: &Path, _: PublicKey) -> Result<Contact, Failure> {
    Ok(Contact::default())
}

/// Fails, because no key address can be dialled.
pub(super) fn save_addresses(_: &Path, _: PublicKey, _: &[SocketAddr]) -> Result<(), Failure> {
    require()
}

/// Fails, because this program has no endpoint.
pub(crate) fn replica_overlay(_: &NodeDir, _: &Settings) -> Result<Arc<dyn Overlay>, Failure> {
    Err(Failure::usage(NOT_AVAILABLE))
}

/// Fails, because this program has no endpoint.
pub(crate) fn client_overlay(_: &CommitteeFile, _: &[String]) -> Result<Arc<dyn Overlay>, Failure> {
    Err(Failure::usage(NOT_AVAILABLE))
}

/// Returns the connector for TCP. Dialling a key address then fails with an explanation.
pub fn connector_of(_: PathBuf) -> Connector {
    Connector::default()
}

/// Returns no address records.
pub(super) fn records_of(_: &Path, _: &[PublicKey], _: &str) -> Result<String, Failure> {
    Ok(String::new())
}

/// Does nothing, because no address record can be used.
pub(super) fn save_records(_: &Path, _: &str) -> Result<(), Failure> {
    Ok(())
}

/// Fails, because no key address can be dialled.
pub(crate) fn connector_to(
    _: &OverlayConfig,
    _: Digest,
    _: PublicKey,
    _: &[SocketAddr],
    _: &str,
) -> Result<Connector, Failure> {
    Err(Failure::usage(NOT_AVAILABLE))
}

/// Stands in for the search for replicas with unknown key addresses.
pub(crate) struct Callers(());

impl Callers {
    /// Fails, because no key address can be dialled.
    pub(crate) fn new(_: &NodeDir) -> Result<Self, Failure> {
        require().map(Self)
    }

    /// Returns the connector for TCP.
    pub(crate) fn connector(&self) -> Connector {
        Connector::default()
    }

    /// Fails, because this program cannot listen at a key address.
    pub(crate) async fn listen(&mut self, _: &NodeDir) -> Result<(), Failure> {
        require()
    }

    /// Returns no addresses.
    pub(crate) fn addresses(&self, _: &Endpoint) -> Vec<String> {
        Vec::new()
    }
}
