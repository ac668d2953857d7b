//! How a guest, who has only a link to the cluster, reaches replicas that have key addresses.

use super::config::{RELAYS_MAX, read_config};
use super::consent::ask_for_consent;
use super::implementation::{connector_to, records_of, save_addresses, save_records};
use super::{Files, OverlayConfig, RelayOptions, connector_of, contact_of, key_in_address, parse_relay};
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::note;
use outvote_transport::Connector;
use outvote_types::{Digest, PublicKey};
use std::net::SocketAddr;
use std::path::Path;

const RELAY: &str = "relay=";
const RECORD: &str = "record=";
const UDP: &str = "udp=";
/// Every hint makes the link longer.
const HINTED_RELAYS_MAX: usize = 3;
const ADDRESSES_MAX: usize = 2;

/// The relays and address records in a link to a cluster, and the unsigned direct addresses of its
/// first key address.
#[derive(Debug)]
pub struct GuestRoutes {
    config: OverlayConfig,
    replica: Option<PublicKey>,
    addresses: Vec<SocketAddr>,
    /// One record per line. They are verified when they are used.
    records: String,
    /// The relays that the guest uses already, which need no consent and are not saved again.
    known_relays: Vec<String>,
}

fn first_key(replicas: &[String]) -> Option<PublicKey> {
    replicas.iter().find_map(|address| key_in_address(address))
}

fn keys_of(replicas: &[String]) -> Vec<PublicKey> {
    replicas.iter().filter_map(|address| key_in_address(address)).collect()
}

impl GuestRoutes {
    /// Returns the hints for a link that lists `replicas`. Host addresses need none.
    pub fn hints(directory: &Path, replicas: &[String]) -> Result<Vec<String>, Failure> {
        let Some(key) = first_key(replicas) else { return Ok(Vec::new()) };
        let contact = contact_of(directory, key)?;
        let relays = contact.relays.iter().take(HINTED_RELAYS_MAX).map(|relay| format!("{RELAY}{relay}"));
        let addresses = contact.addresses.iter().take(ADDRESSES_MAX).map(|address| format!("{UDP}{address}"));
        // Records make a link much longer, and a relay leads to every replica without them.
        let keys = if contact.relays.is_empty() { keys_of(replicas) } else { Vec::new() };
        let records = records_of(directory, &keys, "")?;
        Ok(relays.chain(addresses).chain(records.lines().map(|record| format!("{RECORD}{record}"))).collect())
    }

    /// Reads the routes in a link. `options` replace the link's relays. Without them, the guest is
    /// asked before any relay is used.
    pub fn new(replicas: &[String], hints: &[String], options: &RelayOptions) -> Result<Self, Failure> {
        let mut routes = Self::in_link(replicas, hints);
        options.apply(&mut routes.config)?;
        if !options.is_given() {
            ask_for_consent(&routes.config.relays)?;
        }
        routes.use_local_network_if_needed();
        Ok(routes)
    }

    /// Adds a link's routes to those that a guest has saved in `directory`. Returns `None` if that
    /// changes nothing. A new relay is left out unless the guest agrees to it.
    pub fn extend(
        directory: &Path,
        replicas: &[String],
        hints: &[String],
        options: &RelayOptions,
    ) -> Result<Option<Self>, Failure> {
        let path = Files::of_guest(directory).config;
        let mut routes = Self::in_link(replicas, hints);
        let saved = if path.is_file() { read_config(&path)?.unwrap_or_default() } else { Default::default() };
        let mut new = std::mem::replace(&mut routes.config, saved.clone()).relays;
        let contact = routes.replica.filter(|_| super::IS_AVAILABLE).map(|key| contact_of(directory, key));
        let Some(contact) = contact.transpose()? else { return Ok(None) };
        new.retain(|relay| !contact.relays.contains(relay));
        options.apply(&mut routes.config)?;
        if !routes.config.ignore_member_relays {
            routes.known_relays =
                contact.relays.into_iter().filter(|one| !saved.relays.contains(one)).collect();
        }
        if !options.is_given() && !saved.ignore_member_relays {
            match ask_for_consent(&new) {
                Ok(()) => {
                    routes.config.relays =
                        new.into_iter().chain(saved.relays.clone()).take(RELAYS_MAX).collect();
                }
                Err(refusal) => note(&format!("warning: {refusal}")),
            }
        }
        routes.use_local_network_if_needed();
        let has_new_address = routes.addresses.iter().any(|address| !contact.addresses.contains(address));
        let keys = keys_of(replicas);
        routes.records = records_of(directory, &keys, &routes.records)?;
        let has_new_record = routes.records != records_of(directory, &keys, "")?;
        Ok((has_new_address || has_new_record || routes.config != saved).then_some(routes))
    }

    /// Returns a connector for a link to another cluster than the directory's, such as its
    /// successor. A member's relay admits only the endpoints of its own cluster, so this is
    /// necessary even if the link has no new route. `new` is the result of `extend`.
    pub fn connector_to_other_cluster(
        directory: &Path,
        cluster: Digest,
        replicas: &[String],
        hints: &[String],
        new: Option<&Self>,
    ) -> Result<Connector, Failure> {
        let path = Files::of_guest(directory).config;
        let mut routes = Self::in_link(replicas, hints);
        let Some(key) = routes.replica.filter(|_| super::IS_AVAILABLE) else {
            return Ok(connector_of(directory.into()));
        };
        routes.config = match new {
            Some(new) => new.config.clone(),
            None if path.is_file() => read_config(&path)?.unwrap_or_default(),
            None => OverlayConfig::default(),
        };
        routes.known_relays = contact_of(directory, key)?.relays;
        routes.connector(directory, cluster)
    }

    fn in_link(replicas: &[String], hints: &[String]) -> Self {
        let values = |prefix| hints.iter().filter_map(move |hint| hint.strip_prefix(prefix));
        let addresses = values(UDP).filter_map(|text| text.parse().ok()).take(ADDRESSES_MAX).collect();
        let mut config = OverlayConfig::default();
        config.relays = values(RELAY).filter_map(|text| parse_relay(text).ok()).take(RELAYS_MAX).collect();
        let records = values(RECORD).collect::<Vec<_>>().join("\n");
        Self { config, replica: first_key(replicas), addresses, records, known_relays: Vec::new() }
    }

    /// A group without a relay shares a local network, on which its addresses may change.
    fn use_local_network_if_needed(&mut self) {
        self.config.mdns |=
            self.config.relays.is_empty() && self.addresses.iter().any(|one| !one.ip().is_loopback());
    }

    /// Returns a connector that reaches the replicas of `cluster` over these routes. If the link
    /// has no key address, it uses the routes that are saved in `directory`.
    pub fn connector(&self, directory: &Path, cluster: Digest) -> Result<Connector, Failure> {
        let Some(key) = self.replica.filter(|_| super::IS_AVAILABLE) else {
            return Ok(connector_of(directory.into()));
        };
        let mut config = self.config.clone();
        config.relays.extend_from_slice(&self.known_relays);
        connector_to(&config, cluster, key, &self.addresses, &self.records)
    }

    /// Saves the routes in the guest's directory, which must have its committee file by now.
    pub fn save(&self, directory: &Path) -> Result<(), Failure> {
        let replica = self.replica.filter(|_| super::IS_AVAILABLE && !self.addresses.is_empty());
        if self.config != OverlayConfig::default() || replica.is_some() || !self.records.is_empty() {
            let Files { config, peers } = Files::of_guest(directory);
            config.parent().map_or(Ok(()), files::create_private_dir)?;
            files::replace(&config, b"# How this directory reaches replicas without a public address.\n")?;
            self.config.save(&config)?;
            // Anybody can send a link, so unsigned addresses are not kept beside a signed record.
            if let Some(key) = replica
                && records_of(directory, &[key], "")?.is_empty()
            {
                save_addresses(&peers, key, &self.addresses)?;
            }
            save_records(directory, &self.records)?;
        }
        Ok(())
    }
}
