//! Sets up the endpoints of `outvote-overlay` from a directory's files.

#[path = "callers.rs"]
mod callers;
#[path = "dialling.rs"]
mod dialling;

pub(crate) use callers::Callers;
pub use dialling::connector_of;
pub(crate) use dialling::{client_overlay, connector_to};

use super::config::{only_refuses_relays, read_config};
use super::paths::{RelayReport, SavedPaths};
use super::{Contact, Files, OverlayConfig, check_section, key_in_address};
use crate::NatTraversal;
use crate::common::failure::Failure;
use crate::common::files;
use outvote::{CommitteeFile, KeyPair, NodeDir, NodeHandle};
use outvote_client_dir::ClientDir;
use outvote_directory::ReplicaFile;
use outvote_https::Server;
use outvote_node::Settings as NodeSettings;
use outvote_overlay::{AddressDiscovery, AddressRecords, DISCOVERY_PORT, Forwarder, Peers, Relay, Settings};
use outvote_transport::overlay::{Overlay, RelayState};
use outvote_types::{Digest, PublicKey};
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinHandle;

/// Whether this program has NAT traversal.
pub const IS_AVAILABLE: bool = true;

/// How long a replica waits for a relay before it hands out its addresses.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(3);
/// How often a running replica compares its relays with the members' announcements.
const FOLLOW_INTERVAL: Duration = Duration::from_secs(1);

/// Returns the file through which commands find the forwarder of a directory's replica.
fn forwarding_file(files: &Files) -> PathBuf {
    files.peers.with_file_name(ReplicaFile::Forwarding.name())
}

fn records_file(files: &Files) -> PathBuf {
    files.peers.with_file_name(ReplicaFile::AddressRecords.name())
}

fn is_of_guest(files: &Files, directory: &Path) -> bool {
    files.peers == Files::of_guest(directory).peers
}

fn link_keys(file: &CommitteeFile) -> Vec<PublicKey> {
    file.committee.members.iter().map(|member| member.link_key).collect()
}

fn has_key_addresses(file: &CommitteeFile) -> bool {
    file.addresses.iter().any(|address| key_in_address(address).is_some())
}

/// A member whose web app is on port 443 serves HTTPS, and therefore a relay.
fn relay_at(web_address: &str) -> Option<String> {
    parse_relay(&format!("https://{}", web_address.strip_suffix(":443")?)).ok()
}

fn member_relays(config: &OverlayConfig, file: &CommitteeFile) -> Vec<String> {
    if config.ignore_member_relays {
        return Vec::new();
    }
    file.http.iter().filter_map(|address| relay_at(address)).collect()
}

/// Returns the relays in the members' saved address records.
fn offered_relays(config: &OverlayConfig, file: &CommitteeFile, files: &Files) -> Vec<String> {
    if config.ignore_member_relays {
        return Vec::new();
    }
    let records = AddressRecords::load(&records_file(files));
    link_keys(file).iter().filter_map(|key| records.relay_of(key)).map(String::from).collect()
}

/// Returns the relay that a replica offers to the others. Another port than 443 may be meant only
/// for a local network, so the operator must also have listed that relay.
fn own_offer(node: &NodeSettings, config: &OverlayConfig) -> Option<String> {
    let host = &node.https.as_ref()?.host;
    relay_at(&host.address())
        .or_else(|| parse_relay(&host.url()).ok().filter(|url| config.relays.contains(url)))
}

/// Refusing the members' relays does not cover the relay that this replica serves itself, so this
/// adds that one to the settings.
fn with_own_relay(node: &NodeSettings) -> OverlayConfig {
    let mut config = node.overlay.clone().unwrap_or_default();
    if config.ignore_member_relays {
        let own = node.https.as_ref().and_then(|https| relay_at(&https.host.address()));
        config.relays.extend(own.filter(|own| !config.relays.contains(own)));
    }
    config
}

fn settings(config: &OverlayConfig, listen: SocketAddr, cluster: Digest) -> Result<Settings, Failure> {
    let settings = Settings::new(listen, cluster).mdns(config.mdns).relays(&config.relays);
    let settings = match &config.relay_ca {
        Some(path) => settings.and_then(|settings| settings.trust(path)),
        None => settings,
    };
    settings.map_err(Failure::usage)
}

/// A client listens on any port. It stays on loopback if all replicas that it knows are there.
fn client_listen(known: impl IntoIterator<Item = SocketAddr>) -> SocketAddr {
    let known: Vec<_> = known.into_iter().map(|address| address.ip()).collect();
    let loopback = known.first().filter(|_| known.iter().all(IpAddr::is_loopback));
    (loopback.copied().unwrap_or(Ipv6Addr::UNSPECIFIED.into()), 0).into()
}

/// A replica's endpoint, which serves all of its epochs and its own client connections. Dropping it
/// closes the endpoint.
#[derive(Debug, Default)]
pub struct Endpoint {
    inner: Option<Arc<outvote_overlay::Endpoint>>,
    config: OverlayConfig,
    is_bound: bool,
    relay: Option<Relay>,
    discovery: Option<AddressDiscovery>,
    following: Option<JoinHandle<()>>,
}

/// Creates a replica's endpoint from its directory, without opening a socket.
fn replica_endpoint(
    home: &NodeDir,
    node: &NodeSettings,
    link_key: &KeyPair,
    file: &CommitteeFile,
) -> Result<Arc<outvote_overlay::Endpoint>, Failure> {
    let config = with_own_relay(node);
    let settings = settings(&config, node.network.listen, file.committee.cluster_id())?;
    let files = Files::of_replica(home);
    let settings = settings.port_mapping(config.port_mapping).peers_file(files.peers.clone());
    let settings = settings.records_file(records_file(&files)).offered_relays(!config.ignore_member_relays);
    let settings = settings.own_relay(own_offer(node, &config).unwrap_or_default());
    let endpoint = Arc::new(outvote_overlay::Endpoint::for_replica(link_key, settings));
    endpoint.set_member_relays(&member_relays(&config, file));
    endpoint.set_records(AddressRecords::load(&records_file(&files)), &link_keys(file));
    Ok(endpoint)
}

/// Creates the endpoint of an embedded replica.
pub(crate) fn replica_overlay(home: &NodeDir, node: &NodeSettings) -> Result<Arc<dyn Overlay>, Failure> {
    check_section(node, &home.config())?;
    let file = outvote_node::load_committee(&home.present_committee())?;
    Ok(replica_endpoint(home, node, &home.keys()?.link, &file)?)
}

impl Endpoint {
    /// Creates the endpoint of the replica in `home`, which must then get its
    /// [`transport`](Self::transport). In a cluster of host addresses, it opens no socket until it
    /// first dials a key address.
    pub async fn start(home: &NodeDir, node: &NodeSettings) -> Result<Self, Failure> {
        check_section(node, &home.config())?;
        // The replica itself explains missing keys and an unusable committee file.
        let Ok(keys) = home.keys() else { return Ok(Self::default()) };
        let Ok(file) = ClientDir::of_replica(home.root()).committee() else { return Ok(Self::default()) };
        let is_required = node.overlay.as_ref().is_some_and(|config| !only_refuses_relays(config))
            || home.has_key_address();
        let is_bound = is_required || has_key_addresses(&file);
        let endpoint = replica_endpoint(home, node, &keys.link, &file)?;
        if is_bound && let Err(error) = endpoint.bind().await {
            // Another member's key address must not stop this replica, because a liar may announce
            // one.
            if is_required {
                return Err(Failure::failed(error));
            }
            tracing::warn!("members with key addresses are unreachable: {error}");
        }
        let config = with_own_relay(node);
        Ok(Self { inner: Some(endpoint), config, is_bound, relay: None, discovery: None, following: None })
    }

    /// Returns the replica's transport, unless its directory is unusable.
    pub fn transport(&self) -> Option<NatTraversal> {
        Some(NatTraversal::over(self.inner.clone()?))
    }

    /// Serves a relay for the cluster on the replica's HTTPS listener.
    pub(crate) fn mount_relay(&mut self, server: &mut Server, home: &NodeDir) {
        let Ok(file) = ClientDir::of_replica(home.root()).committee() else { return };
        let relay = Relay::new(file.committee.cluster_id());
        server.mount(relay.router());
        self.relay = Some(relay);
        if let Some((certificate, listen)) = server.resolver().zip(server.local_address()) {
            let started = AddressDiscovery::start((listen.ip(), DISCOVERY_PORT).into(), certificate);
            self.discovery = started.inspect_err(|error| tracing::warn!("{error}")).ok();
        }
    }

    /// Waits a few seconds at most until [`super::contact`] has this replica's public address.
    pub async fn until_reachable(&self) {
        if let Some(endpoint) = self.inner.as_ref().filter(|_| self.is_bound) {
            // Without a relay, the local addresses are all there is.
            let _ = tokio::time::timeout(SETTLE_TIMEOUT, endpoint.until_settled()).await;
        }
    }

    /// From now on, follows the running replica's members and the relays that they announce,
    /// saves its paths, and forwards this machine's commands to members with key addresses.
    pub fn follow(&mut self, handle: &NodeHandle) {
        let Some(endpoint) = self.inner.clone() else { return };
        let config = self.config.clone();
        let relay = self.relay.clone();
        let handle = handle.clone();
        self.following = Some(tokio::spawn(async move {
            let mut saved = SavedPaths { pid: std::process::id(), ..SavedPaths::default() };
            let mut forwarder = None;
            loop {
                let file = handle.committee();
                if forwarder.is_none() && has_key_addresses(file) {
                    forwarder = Some(start_forwarder(&endpoint, &NodeDir::new(handle.home())).await);
                }
                endpoint.set_member_relays(&member_relays(&config, file));
                if let Some(relay) = &relay {
                    relay.set_members(&link_keys(file));
                }
                let current = paths_of(&endpoint, file);
                if current != saved {
                    save_paths(&NodeDir::new(handle.home()), &current).await;
                    saved = current;
                }
                tokio::time::sleep(FOLLOW_INTERVAL).await;
            }
        }));
    }
}

impl Drop for Endpoint {
    fn drop(&mut self) {
        self.following.iter().for_each(JoinHandle::abort);
        self.inner.iter().for_each(|endpoint| endpoint.close());
    }
}

async fn start_forwarder(endpoint: &Arc<outvote_overlay::Endpoint>, home: &NodeDir) -> Option<Forwarder> {
    let started = Forwarder::start(Arc::clone(endpoint), forwarding_file(&Files::of_replica(home))).await;
    started
        .inspect_err(|error| {
            tracing::warn!("commands on this machine cannot use this replica's connections: {error}")
        })
        .ok()
}

/// A cluster of host addresses has neither paths nor relays here, so it writes no file.
fn paths_of(endpoint: &outvote_overlay::Endpoint, file: &CommitteeFile) -> SavedPaths {
    let keys = file.committee.members.iter().map(|member| member.link_key);
    let paths = keys.filter_map(|key| Some((key.to_hex(), endpoint.path(&key)?.to_string()))).collect();
    let report = |state: RelayState| RelayReport {
        url: state.url,
        public: state.is_public,
        reachable: state.is_checked.then_some(state.error.is_none()),
        error: state.error,
    };
    let is_used = has_key_addresses(file);
    let relays = endpoint.relays().into_iter().filter(|_| is_used).map(report).collect();
    SavedPaths { pid: std::process::id(), paths, relays }
}

async fn save_paths(home: &NodeDir, paths: &SavedPaths) {
    let file = SavedPaths::file(home);
    let json = serde_json::to_vec(paths).unwrap_or_default();
    if let Ok(Err(error)) = tokio::task::spawn_blocking(move || files::replace(&file, &json)).await {
        tracing::warn!("`outvote status` may show outdated paths: {error}");
    }
}

/// Validates `public` or a relay's URL, and returns it in its shortest form.
pub fn parse_relay(text: &str) -> Result<String, String> {
    outvote_overlay::parse_relay(text).map_err(|error| error.to_string())
}

pub(super) fn check_roots(path: &Path) -> Result<(), Failure> {
    Settings::new(client_listen(None), Digest::ZERO).trust(path).map(drop).map_err(Failure::usage)
}

/// Returns how the replica with the link key `key` can be reached, as far as `directory` knows.
pub fn contact_of(directory: &Path, key: PublicKey) -> Result<Contact, Failure> {
    let (files, config) = files_in(&ClientDir::new(directory))?;
    let mut relays = config.relays.clone();
    let file = ClientDir::new(directory).committee()?;
    for relay in [member_relays(&config, &file), offered_relays(&config, &file, &files)].concat() {
        if !relays.contains(&relay) {
            relays.push(relay);
        }
    }
    let mut addresses = Peers::load(&files.peers).of(&key).to_vec();
    // Only a replica keeps its file of peers up to date.
    if is_of_guest(&files, directory)
        && let Some(signed) = AddressRecords::load(&records_file(&files)).addresses_of(&key)
    {
        addresses = signed.to_vec();
    }
    if addresses.iter().any(|address| !address.ip().is_loopback()) {
        addresses.retain(|address| !address.ip().is_loopback());
    }
    Ok(Contact { relays, addresses })
}

pub(super) fn save_addresses(file: &Path, key: PublicKey, addresses: &[SocketAddr]) -> Result<(), Failure> {
    let mut peers = Peers::default();
    peers.set(key, addresses.iter().copied());
    peers.merge_into(file).map_err(Failure::failed)
}

/// Returns the newest valid address records of these link keys, one per line. They come from the
/// directory and from the lines in `more`.
pub(super) fn records_of(directory: &Path, keys: &[PublicKey], more: &str) -> Result<String, Failure> {
    let mut records = AddressRecords::load(&records_file(&files_in(&ClientDir::new(directory))?.0));
    records.add(more);
    records.retain(keys);
    Ok(records.to_text())
}

/// Saves the members' records among these lines in a guest's directory.
pub(super) fn save_records(directory: &Path, lines: &str) -> Result<(), Failure> {
    let mut records = AddressRecords::default();
    let path = records_file(&Files::of_guest(directory));
    records.add(lines);
    records.merge_into(&path, &link_keys(&ClientDir::new(directory).committee()?)).map_err(Failure::failed)
}

/// Returns the files of a replica directory, of the first replica in a cluster's directory, or of a
/// guest's directory, with the settings in them.
fn files_in(dir: &ClientDir) -> Result<(Files, OverlayConfig), Failure> {
    let home = dir.replica_dirs().into_iter().map(NodeDir::new).find(|home| home.config().is_file());
    let files = home.map_or_else(|| Files::of_guest(dir.path()), |home| Files::of_replica(&home));
    let node =
        if files.config.is_file() { NodeSettings::load(&files.config)? } else { NodeSettings::default() };
    check_section(&node, &files.config)?;
    if !dir.has_left_replica() {
        return Ok((files, with_own_relay(&node)));
    }
    // The users are guests of a successor now, and keep the relays that they chose for the replica.
    let files = Files::of_guest(dir.path());
    let mut config = node.overlay.unwrap_or_default();
    if let Some(added) = files.config.is_file().then(|| read_config(&files.config)).transpose()?.flatten() {
        config.relays.retain(|_| !added.ignore_member_relays);
        config.relays.extend(added.relays);
        config.relay_ca = added.relay_ca.or(config.relay_ca);
        config.mdns |= added.mdns;
        config.ignore_member_relays |= added.ignore_member_relays;
    }
    Ok((files, config))
}
