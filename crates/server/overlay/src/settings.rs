//! The settings of an endpoint.

use crate::error::OverlayError;
use crate::relay_list::RelayList;
use outvote_types::Digest;
use outvote_util::fs::text_file;
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

/// The largest file of root certificates that is read.
const ROOTS_BYTES_MAX: u64 = 4 << 20;

/// Where an endpoint listens and whom it may contact. Everything is off until it is turned on.
#[derive(Clone, Debug)]
pub struct Settings {
    pub(crate) listen: SocketAddr,
    pub(crate) relays: RelayList,
    pub(crate) roots: Vec<CertificateDer<'static>>,
    pub(crate) mdns: bool,
    pub(crate) port_mapping: bool,
    pub(crate) peers_file: Option<PathBuf>,
    pub(crate) records_file: Option<PathBuf>,
    pub(crate) own_relay: String,
    pub(crate) uses_offered_relays: bool,
}

impl Settings {
    /// Returns the settings of an endpoint of this cluster on the UDP address `listen`. An
    /// unspecified IP address covers both IPv4 and IPv6.
    #[must_use]
    pub fn new(listen: SocketAddr, cluster: Digest) -> Self {
        let relays = RelayList::new(cluster);
        Self {
            listen,
            relays,
            roots: Vec::new(),
            mdns: false,
            port_mapping: false,
            peers_file: None,
            records_file: None,
            own_relay: String::new(),
            uses_offered_relays: false,
        }
    }

    /// Adds relays, each of which is a URL or [`PUBLIC_RELAYS`](crate::PUBLIC_RELAYS).
    ///
    /// # Errors
    /// Fails if one of them is neither.
    pub fn relays(mut self, relays: &[String]) -> Result<Self, OverlayError> {
        relays.iter().try_for_each(|relay| self.relays.add(relay))?;
        Ok(self)
    }

    /// Trusts the root certificates in a PEM file for relays, besides the usual public ones.
    ///
    /// # Errors
    /// Fails if the file cannot be read or contains no valid certificate.
    pub fn trust(mut self, path: &Path) -> Result<Self, OverlayError> {
        let unusable =
            |reason: &dyn ToString| OverlayError::Roots { path: path.into(), why: reason.to_string() };
        let pem = text_file::read_bytes(path, ROOTS_BYTES_MAX).map_err(|error| unusable(&error))?;
        let pem = outvote_transport::pem::text(&pem).map_err(|error| unusable(&error))?;
        let roots: Vec<_> = CertificateDer::pem_slice_iter(pem.as_bytes())
            .collect::<Result<_, _>>()
            .map_err(|error| unusable(&error))?;
        let (valid, _) = RootCertStore::empty().add_parsable_certificates(roots.iter().cloned());
        if valid == 0 {
            return Err(unusable(&"it contains no certificate"));
        }
        self.roots.extend(roots);
        Ok(self)
    }

    /// Looks for replicas on the local network with multicast DNS. A replica also announces itself.
    #[must_use]
    pub const fn mdns(mut self, is_on: bool) -> Self {
        self.mdns = is_on;
        self
    }

    /// Asks the router to forward the endpoint's port.
    #[must_use]
    pub const fn port_mapping(mut self, is_on: bool) -> Self {
        self.port_mapping = is_on;
        self
    }

    /// Offers this relay, which the replica serves itself, in the replica's address record.
    #[must_use]
    pub fn own_relay(mut self, url: String) -> Self {
        self.own_relay = url;
        self
    }

    /// Uses the relays that members offer in their address records.
    #[must_use]
    pub const fn offered_relays(mut self, is_on: bool) -> Self {
        self.uses_offered_relays = is_on;
        self
    }

    /// Saves new [`AddressRecords`](crate::AddressRecords) in this file.
    #[must_use]
    pub fn records_file(mut self, path: PathBuf) -> Self {
        self.records_file = Some(path);
        self
    }

    /// Dials the addresses in this file of [`Peers`](crate::Peers). A replica also keeps the file
    /// up to date.
    #[must_use]
    pub fn peers_file(mut self, path: PathBuf) -> Self {
        self.peers_file = Some(path);
        self
    }
}
