//! Sets up the endpoints of `outvote-overlay` from a directory's files.

use super::{Contact, Files, OverlayConfig, key_in_address, read_config};
use outvote::{CommitteeFile, Home, NodeConfig, NodeHandle};
use outvote_command::failure::Failure;
use outvote_command::home_folder::HomeFolder;
use outvote_https::Server;
use outvote_overlay::{AddressDiscovery, DISCOVERY_PORT, Peers, Relay, Settings};
use outvote_transport::overlay::{Overlay, install_for_clients, install_for_replica};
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

fn committee_in(directory: &Path) -> Result<CommitteeFile, Failure> {
    HomeFolder { home: directory.into() }.committee()
}

/// A member whose web app is on port 443 serves HTTPS, and therefore a relay.
fn member_relays(file: &CommitteeFile) -> Vec<String> {
    let hosts = file.http.iter().filter_map(|address| address.strip_suffix(":443"));
    hosts.filter_map(|host| parse_relay(&format!("https://{host}")).ok()).collect()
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
    is_bound: bool,
    relay: Option<Relay>,
    discovery: Option<AddressDiscovery>,
    following: Option<JoinHandle<()>>,
}

impl Endpoint {
    /// Installs the endpoint of the replica in `home`, which must start afterwards. In a cluster of
    /// host addresses, it opens no socket until it first dials a key address.
    pub async fn start(home: &Home, node: &NodeConfig) -> Result<Self, Failure> {
        let config = read_config(&home.config())?;
        // The replica itself explains missing keys and an unusable committee file.
        let (Ok(keys), Ok(file)) = (home.keys(), committee_in(home.root())) else {
            return Ok(Self::default());
        };
        let is_bound = config.is_some()
            || home.has_key_address()
            || file.addresses.iter().any(|one| key_in_address(one).is_some());
        let config = config.unwrap_or_default();
        let settings = settings(&config, node.network.listen, file.committee.cluster_id())?;
        let settings = settings.port_mapping(config.port_mapping).peers_file(Files::of_replica(home).peers);
        let endpoint = Arc::new(outvote_overlay::Endpoint::for_replica(&keys.link, settings));
        endpoint.set_member_relays(&member_relays(&file));
        if is_bound {
            endpoint.bind().await.map_err(Failure::failed)?;
        }
        let overlay: Arc<dyn Overlay> = endpoint.clone();
        install_for_replica(keys.link.public_key(), &overlay);
        install_for_clients(overlay);
        Ok(Self { inner: Some(endpoint), is_bound, relay: None, discovery: None, following: None })
    }

    /// Serves a relay for the cluster on the replica's HTTPS listener.
    pub(crate) fn mount_relay(&mut self, server: &mut Server, home: &Home) {
        let Ok(file) = committee_in(home.root()) else { return };
        let relay = Relay::new(file.committee.cluster_id());
        server.mount(relay.router());
        self.relay = Some(relay);
        if let Some((certificate, listen)) = server.resolver().zip(server.local_address()) {
            let started = AddressDiscovery::start((listen.ip(), DISCOVERY_PORT).into(), certificate);
            self.discovery = started.inspect_err(|error| tracing::warn!("{error}")).ok();
        }
    }

    /// Waits a few seconds at most until [`contact`] has this replica's public address.
    pub async fn until_reachable(&self) {
        if let Some(endpoint) = self.inner.as_ref().filter(|_| self.is_bound) {
            // Without a relay, the local addresses are all there is.
            let _ = tokio::time::timeout(SETTLE_TIMEOUT, endpoint.until_settled()).await;
        }
    }

    /// From now on, follows the running replica's members and the relays that they announce.
    pub fn follow(&mut self, handle: &NodeHandle) {
        let Some(endpoint) = self.inner.clone() else { return };
        let (relay, handle) = (self.relay.clone(), handle.clone());
        self.following = Some(tokio::spawn(async move {
            loop {
                let file = handle.committee();
                endpoint.set_member_relays(&member_relays(file));
                if let Some(relay) = &relay {
                    let keys: Vec<_> = file.committee.members.iter().map(|member| member.link_key).collect();
                    relay.set_members(&keys);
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

/// Validates `public` or a relay's URL, and returns it in its shortest form.
pub fn parse_relay(text: &str) -> Result<String, String> {
    outvote_overlay::parse_relay(text).map_err(|error| error.to_string())
}

pub(super) fn check_roots(path: &Path) -> Result<(), Failure> {
    Settings::new(client_listen(None), Digest::ZERO).trust(path).map(drop).map_err(Failure::usage)
}

/// Returns how the replica with the link key `key` can be reached, as far as `directory` knows.
pub fn contact_of(directory: &Path, key: PublicKey) -> Result<Contact, Failure> {
    let (files, OverlayConfig { mut relays, .. }) = files_in(directory)?;
    for relay in member_relays(&committee_in(directory)?) {
        if !relays.contains(&relay) {
            relays.push(relay);
        }
    }
    let mut addresses = Peers::load(&files.peers).of(&key).to_vec();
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

/// Lets this process's clients reach the replica with the link key `key` without a directory.
pub fn dial_with(
    config: &OverlayConfig,
    cluster: Digest,
    key: PublicKey,
    addresses: &[SocketAddr],
) -> Result<(), Failure> {
    let listen = client_listen(addresses.iter().copied());
    let endpoint = outvote_overlay::Endpoint::for_client(settings(config, listen, cluster)?);
    endpoint.set_addresses(key, addresses);
    install_for_clients(Arc::new(endpoint));
    Ok(())
}

/// Lets this process's clients dial key addresses with the relays and addresses that `directory`
/// knows. Nothing is read or opened until a client dials one.
pub fn dial_from(directory: PathBuf) {
    outvote_transport::overlay::install_for_clients_on_demand(move || {
        let endpoint = client_endpoint(&directory).map_err(|failure| failure.to_string())?;
        Ok(Arc::new(endpoint))
    });
}

/// Returns the files of a replica directory, of the first replica in a cluster's directory, or of a
/// guest's directory, with the settings in them.
fn files_in(directory: &Path) -> Result<(Files, OverlayConfig), Failure> {
    let mut homes = HomeFolder { home: directory.into() }.homes().into_iter().map(Home::new);
    let home = homes.find(|home| home.config().is_file());
    let files = home.map_or_else(|| Files::of_guest(directory), |home| Files::of_replica(&home));
    let config = if files.config.is_file() { read_config(&files.config)? } else { None };
    Ok((files, config.unwrap_or_default()))
}

fn client_endpoint(directory: &Path) -> Result<outvote_overlay::Endpoint, Failure> {
    let (file, (files, config)) = (committee_in(directory)?, files_in(directory)?);
    let listen = client_listen(Peers::load(&files.peers).best_addresses());
    let settings = settings(&config, listen, file.committee.cluster_id())?;
    let endpoint = outvote_overlay::Endpoint::for_client(settings.peers_file(files.peers));
    endpoint.set_member_relays(&member_relays(&file));
    Ok(endpoint)
}
