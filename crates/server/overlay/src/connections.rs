//! The open QUIC connections of an endpoint, and their bounds.

use crate::binding::widen;
use crate::peers::Peers;
use crate::record::Record;
use crate::stream::StreamCount;
use iroh::TransportAddr;
use iroh::endpoint::Connection;
use outvote_transport::overlay::Path;
use outvote_types::PublicKey;
use outvote_util::bounds::largest_above;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

/// Both sides may dial at once, and a connection to a process that died lingers for some seconds.
const PER_KEY_MAX: usize = 4;
/// The connections from endpoints that are not members. Each can hold a send window of memory.
const STRANGERS_MAX: usize = 64;
/// A connection is closed after this many seconds without a stream. If another connection to the
/// same member carries the link, seconds without data count too.
const IDLE_SECONDS_MAX: u32 = 10;

/// Who opened a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    Dialled,
    /// A host in this network, as [`outvote_transport::limits::network`] defines it.
    Network(IpAddr),
    /// All relayed strangers count as one, because keys cost nothing.
    Relayed,
}

#[derive(Debug)]
struct Entry {
    key: PublicKey,
    connection: Connection,
    source: Source,
    streams: StreamCount,
    idle_seconds: u32,
    /// The number of frames with data that had been sent and received at the last tick.
    data_frames: u64,
    /// The addresses at which the other side says that it sees further endpoints.
    introductions: Peers,
    /// Unverified records from the other side. They wait here until their keys are followed.
    records: Vec<Record>,
}

impl Entry {
    /// Returns true if a stream has carried data since the last call.
    fn take_has_moved_data(&mut self) -> bool {
        let stats = self.connection.stats();
        let frames = stats.frame_tx.stream.saturating_add(stats.frame_rx.stream);
        std::mem::replace(&mut self.data_frames, frames) != frames
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        // This also ends its streams, which would otherwise keep it open.
        self.connection.close(0u32.into(), b"");
    }
}

#[derive(Debug, Default)]
pub(crate) struct Connections {
    /// The oldest comes first.
    entries: Vec<Entry>,
    members: Vec<PublicKey>,
}

impl Connections {
    pub(crate) fn set_members(&mut self, members: &[PublicKey]) {
        self.members = members.to_vec();
        let of_members = self.entries.iter().filter(|entry| members.contains(&entry.key));
        of_members.for_each(|entry| widen(&entry.connection));
    }

    pub(crate) fn is_member(&self, key: &PublicKey) -> bool {
        self.members.contains(key)
    }

    fn is_stranger(&self, entry: &Entry) -> bool {
        entry.source != Source::Dialled && !self.is_member(&entry.key)
    }

    /// Adds a connection. Returns false, and closes it, if there is no room.
    pub(crate) fn insert(&mut self, connection: Connection, source: Source) -> bool {
        self.entries.retain(|entry| entry.connection.close_reason().is_none());
        let key = key_of(&connection);
        let (streams, introductions, records) = Default::default();
        let entry = Entry {
            key,
            connection,
            source,
            streams,
            idle_seconds: 0,
            data_frames: 0,
            introductions,
            records,
        };
        if self.entries.iter().filter(|other| other.key == key).count() >= PER_KEY_MAX {
            let same_key = self.entries.iter().enumerate().filter(|(_, other)| other.key == key);
            // Prefer the oldest connection that carries no stream.
            let victim = same_key.min_by_key(|(_, other)| !other.streams.is_zero()).map(|(at, _)| at);
            victim.map(|at| self.entries.remove(at));
        }
        if !self.is_stranger(&entry) {
            widen(&entry.connection);
        } else if !self.make_room(source) {
            return false;
        }
        self.entries.push(entry);
        true
    }

    fn make_room(&mut self, source: Source) -> bool {
        let strangers = self.entries.iter().enumerate().filter(|(_, entry)| self.is_stranger(entry));
        let strangers: Vec<_> = strangers.map(|(at, entry)| (entry.source, at)).collect();
        strangers.len() < STRANGERS_MAX
            || eviction_victim(&strangers, source).map(|at| self.entries.remove(at)).is_some()
    }

    fn open(&self) -> impl DoubleEndedIterator<Item = &Entry> {
        self.entries.iter().filter(|entry| entry.connection.close_reason().is_none())
    }

    /// Returns the newest connection to `key`. An older one may lead to a process that has died.
    pub(crate) fn newest(&self, key: &PublicKey) -> Option<(Connection, StreamCount)> {
        let entry = self.open().rfind(|entry| entry.key == *key)?;
        Some((entry.connection.clone(), entry.streams.clone()))
    }

    /// Counts a stream that the other side opened on `connection`.
    pub(crate) fn count_stream(&self, connection: &Connection) -> Option<StreamCount> {
        let entry =
            self.entries.iter().find(|entry| entry.connection.stable_id() == connection.stable_id())?;
        Some(entry.streams.clone())
    }

    pub(crate) fn path(&self, key: &PublicKey) -> Option<Path> {
        let same_key = self.open().filter(|entry| entry.key == *key);
        let entry = same_key.max_by_key(|entry| !entry.streams.is_zero())?;
        match remote_of(&entry.connection)? {
            TransportAddr::Relay(url) => Some(Path::Relay(url.host_str()?.trim_end_matches('.').into())),
            _ => Some(Path::Direct),
        }
    }

    /// Returns true if there is a connection to a member, or one that this endpoint dialled.
    pub(crate) fn has_link(&self) -> bool {
        self.open().any(|entry| !self.is_stranger(entry))
    }

    /// Returns true if none of those connections is relayed.
    pub(crate) fn are_links_direct(&self) -> bool {
        self.open().all(|entry| self.is_stranger(entry) || direct_address(&entry.connection).is_some())
    }

    /// Returns true if an endpoint that is not a member is connected through a relay.
    pub(crate) fn is_client_relayed(&self) -> bool {
        self.open().any(|entry| self.is_stranger(entry) && direct_address(&entry.connection).is_none())
    }

    /// Returns true if more than half of the members are connected, counting `own`.
    pub(crate) fn reaches_majority(&self, own: &PublicKey) -> bool {
        let reached = self.members.iter().filter(|key| *key == own || self.newest(key).is_some());
        2 * reached.count() > self.members.len()
    }

    /// Returns the addresses at which members are directly connected.
    pub(crate) fn member_addresses(&self) -> Vec<(PublicKey, SocketAddr)> {
        let of_members = self.open().filter(|entry| self.is_member(&entry.key));
        of_members.filter_map(|entry| Some((entry.key, direct_address(&entry.connection)?))).collect()
    }

    /// Returns the addresses of all endpoints that are directly connected.
    pub(crate) fn direct_addresses(&self) -> Peers {
        let mut peers = Peers::default();
        let direct = self.open().filter_map(|entry| Some((entry.key, direct_address(&entry.connection)?)));
        direct.for_each(|(key, address)| peers.set(key, [address]));
        peers
    }

    pub(crate) fn set_introductions(&mut self, connection: &Connection, list: Peers, records: Vec<Record>) {
        let is_same = |entry: &&mut Entry| entry.connection.stable_id() == connection.stable_id();
        if let Some(entry) = self.entries.iter_mut().find(is_same) {
            entry.introductions = list;
            entry.records = records;
        }
    }

    /// Removes and returns the received records of these keys.
    pub(crate) fn take_records(&mut self, keys: &[PublicKey]) -> Vec<Record> {
        let lists = self.entries.iter_mut().map(|entry| &mut entry.records);
        lists.flat_map(|list| list.extract_if(.., |record| keys.contains(&record.key))).collect()
    }

    /// Returns the key of each connected endpoint, and its address unless it is relayed.
    pub(crate) fn remotes(&self) -> Vec<(PublicKey, Option<SocketAddr>)> {
        self.open().map(|entry| (entry.key, direct_address(&entry.connection))).collect()
    }

    /// Returns the addresses at which members see `key`. Each connection contributes at most one.
    /// A liar can still make a dial fail, by naming an address at which it answers first.
    pub(crate) fn introduced(&self, key: &PublicKey) -> Vec<SocketAddr> {
        let of_members = self.open().filter(|entry| self.is_member(&entry.key));
        of_members.filter_map(|entry| entry.introductions.of(key).first().copied()).collect()
    }

    /// Returns the addresses at which more members see `key` than can lie.
    pub(crate) fn vouched_for(&self, key: &PublicKey) -> Vec<SocketAddr> {
        let liars_max = self.members.len().saturating_sub(1) / 3;
        let sees = |member: &PublicKey, address: &SocketAddr| {
            self.open().any(|entry| entry.key == *member && entry.introductions.of(key).contains(address))
        };
        let mut addresses = self.introduced(key);
        addresses
            .retain(|address| self.members.iter().filter(|member| sees(member, address)).count() > liars_max);
        addresses
    }

    /// Closes idle connections. Call this once per second.
    pub(crate) fn tick(&mut self) {
        let linked: Vec<_> =
            self.open().filter(|entry| entry.streams.has_link()).map(|entry| entry.key).collect();
        self.entries.retain_mut(|entry| {
            // After both sides have dialled at once, the second connection would double the cost
            // of keep-alives. Its clients reconnect through the first. It stays if it has any
            // stream of the link, because losing one can start a view change.
            let is_spare = linked.contains(&entry.key) && !entry.streams.has_link();
            let is_idle = entry.streams.is_zero() || (is_spare && !entry.take_has_moved_data());
            entry.idle_seconds = if is_idle { entry.idle_seconds + 1 } else { 0 };
            entry.idle_seconds <= IDLE_SECONDS_MAX && entry.connection.close_reason().is_none()
        });
    }

    pub(crate) fn close_all(&mut self) {
        self.entries.clear();
    }
}

/// B1: chooses the connection that gives way to a newcomer, from each one's source and ID, oldest
/// first. The source with the most connections loses its oldest one, unless the newcomer's source
/// would then have more.
pub(crate) fn eviction_victim<S: Copy + Ord, I: Copy>(connections: &[(S, I)], newcomer: S) -> Option<I> {
    let mut by_address: BTreeMap<S, (usize, I)> = BTreeMap::new();
    for (source, id) in connections {
        by_address.entry(*source).or_insert((0, *id)).0 += 1;
    }
    let own = by_address.get(&newcomer).map_or(0, |(count, _)| *count);
    largest_above(by_address.into_values(), own + 1)
}

pub(crate) fn key_of(connection: &Connection) -> PublicKey {
    PublicKey(*connection.remote_id().as_bytes())
}

/// Returns the other end of the path that carries the connection's data.
pub(crate) fn remote_of(connection: &Connection) -> Option<TransportAddr> {
    let paths = connection.paths();
    paths.iter().max_by_key(|path| path.is_selected()).map(|path| path.remote_addr().clone())
}

/// Returns the peer's address, or `None` if the connection is relayed.
pub(crate) fn direct_address(connection: &Connection) -> Option<SocketAddr> {
    match remote_of(connection)? {
        TransportAddr::Ip(address) => Some(address),
        _ => None,
    }
}
