//! The last known direct addresses of replicas, and their file `data/peers`.

use crate::error::OverlayError;
use crate::relay_list::parse_url;
use iroh::RelayUrl;
use outvote_transport::overlay::{key_address, key_in_address};
use outvote_types::PublicKey;
use outvote_util::fs::{atomic_file, text_file};
use std::net::{IpAddr, SocketAddr};
use std::path::Path;

const PEERS_MAX: usize = 256;
const ADDRESSES_MAX: usize = 8;
const FILE_BYTES_MAX: u64 = 256 << 10;
/// The first word of the line that names the home relay.
const RELAY: &str = "relay";

/// The UDP addresses at which replicas were last seen. They are only hints, because the other side
/// must prove its key. A wrong one can make a dial fail, if another endpoint answers there first.
///
/// Each line of the file has a key address, followed by its `IP:PORT` addresses. One more line
/// can name the relay that was nearest to this machine, as `relay URL`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Peers {
    /// The most recently added entry comes first.
    entries: Vec<(PublicKey, Vec<SocketAddr>)>,
    /// A restarted replica dials before iroh has found the nearest relay again.
    pub(crate) home_relay: Option<RelayUrl>,
}

impl Peers {
    /// Reads the file. Whatever is missing or invalid is skipped, so a damaged file stops nothing.
    #[must_use]
    pub fn load(path: &Path) -> Self {
        Self::parse(&text_file::read(path, FILE_BYTES_MAX).unwrap_or_default())
    }

    /// Parses the file's format, and skips whatever is invalid.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        let mut peers = Self::default();
        for mut words in text.lines().rev().map(str::split_whitespace) {
            let first = words.next();
            if first == Some(RELAY) {
                peers.home_relay = words.next().and_then(|text| {
                    parse_url(text).ok().filter(|url| url.origin().ascii_serialization() == text)
                });
            } else if let Some(key) = first.and_then(key_in_address) {
                peers.set(key, words.filter_map(|word| word.parse().ok()));
            }
        }
        peers
    }

    /// Writes these entries to the file, and keeps its entries for other replicas.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn merge_into(&self, path: &Path) -> Result<(), OverlayError> {
        let saved = Self::load(path);
        let mut merged = saved.clone();
        self.entries.iter().rev().for_each(|(key, addresses)| merged.set(*key, addresses.iter().copied()));
        merged.home_relay = self.home_relay.clone().or(merged.home_relay);
        if merged == saved {
            return Ok(());
        }
        atomic_file::replace(path, merged.to_text().as_bytes(), 0o600)
            .map_err(|source| OverlayError::Peers { path: path.into(), source })
    }

    /// Returns the entries in the file's format.
    #[must_use]
    pub fn to_text(&self) -> String {
        let line = |(key, addresses): &(PublicKey, Vec<SocketAddr>)| {
            let addresses: Vec<_> = addresses.iter().map(ToString::to_string).collect();
            format!("{} {}\n", key_address(key), addresses.join(" "))
        };
        let relay =
            self.home_relay.iter().map(|url| format!("{RELAY} {}\n", url.origin().ascii_serialization()));
        self.entries.iter().map(line).chain(relay).collect()
    }

    /// Returns the addresses of the replica with this link key, the most promising one first.
    #[must_use]
    pub fn of(&self, key: &PublicKey) -> &[SocketAddr] {
        self.entries.iter().find(|(own, _)| own == key).map_or(&[], |(_, addresses)| addresses)
    }

    /// Returns true if a replica other than the one with this link key is listed at `address`.
    #[must_use]
    pub fn is_listed_for_another(&self, key: &PublicKey, address: &SocketAddr) -> bool {
        self.entries.iter().any(|(other, addresses)| other != key && addresses.contains(address))
    }

    /// Returns the most promising address of each replica.
    pub fn best_addresses(&self) -> impl Iterator<Item = SocketAddr> {
        self.entries.iter().filter_map(|(_, addresses)| addresses.first().copied())
    }

    /// Replaces the addresses of the replica with this link key.
    pub fn set(&mut self, key: PublicKey, addresses: impl IntoIterator<Item = SocketAddr>) {
        let addresses = addresses.into_iter().filter(is_dialable).take(ADDRESSES_MAX).collect();
        match self.entries.iter_mut().find(|(own, _)| *own == key) {
            Some(entry) => entry.1 = addresses,
            None => {
                self.entries.insert(0, (key, addresses));
                self.entries.truncate(PEERS_MAX);
            }
        }
    }
}

pub(crate) fn is_dialable(address: &SocketAddr) -> bool {
    let ip = address.ip().to_canonical();
    let is_broadcast = matches!(ip, IpAddr::V4(ip) if ip.is_broadcast());
    address.port() != 0 && !ip.is_unspecified() && !ip.is_multicast() && !is_broadcast
}

/// Ranks this machine's addresses by how likely others can use them, lowest first. A home network
/// comes before the other private ranges, which often belong to containers.
pub(crate) fn rank(address: &SocketAddr) -> u8 {
    match address.ip() {
        ip if ip.is_loopback() => 5,
        IpAddr::V4(ip) if matches!(ip.octets(), [192, 168, ..]) => 0,
        IpAddr::V4(ip) if !ip.is_private() && !ip.is_link_local() => 1,
        IpAddr::V4(ip) if matches!(ip.octets(), [10, ..]) => 2,
        IpAddr::V6(_) => 3,
        IpAddr::V4(_) => 4,
    }
}
