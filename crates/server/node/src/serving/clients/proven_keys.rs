//! R15, R16: records what each connection has proven, and decides whose results it may see.

use super::ConnectionId;
use crate::process::locked;
use outvote_types::{Committee, Nonce, PublicKey};
use outvote_util::bounds::RecentMap;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

/// The maximum number of keys that one connection may prove.
const KEYS_PER_CONNECTION_MAX: usize = 16_384;
/// The number of keys that every connection may prove, even if the table is full.
///
/// A client should therefore act for at most this many different callers.
const KEYS_GUARANTEED: usize = 128;
/// Once the table has this many keys, connections get only their guaranteed ones.
const KEYS_MAX: usize = 262_144;
/// The minimum number of presented requests remembered. A client that misses a result presents its
/// request again.
const REQUESTS_REMEMBERED: usize = 65_536;

#[derive(Debug)]
struct Table {
    keys: BTreeMap<ConnectionId, BTreeSet<PublicKey>>,
    count: usize,
    requests: RecentMap<(ConnectionId, PublicKey, Nonce), ()>,
}

impl Table {
    fn has(&self, id: ConnectionId, key: &PublicKey) -> bool {
        self.keys.get(&id).is_some_and(|keys| keys.contains(key))
    }
}

#[derive(Debug)]
pub(crate) struct ProvenKeys {
    pub(crate) is_private: bool,
    table: Mutex<Table>,
}

impl Default for ProvenKeys {
    fn default() -> Self {
        let table = Table { keys: BTreeMap::new(), count: 0, requests: RecentMap::new(REQUESTS_REMEMBERED) };
        Self { is_private: false, table: Mutex::new(table) }
    }
}

impl ProvenKeys {
    /// B1: records that the connection has proven `key`, unless that exceeds a limit.
    pub(super) fn add(&self, id: ConnectionId, key: PublicKey) {
        let table = &mut *locked(&self.table);
        let keys = table.keys.entry(id).or_default();
        let limit = if table.count < KEYS_MAX { KEYS_PER_CONNECTION_MAX } else { KEYS_GUARANTEED };
        if keys.len() < limit && keys.insert(key) {
            table.count += 1;
        }
    }

    pub(super) fn close(&self, id: ConnectionId) {
        let mut table = locked(&self.table);
        let closed = table.keys.remove(&id).unwrap_or_default();
        table.count -= closed.len();
    }

    pub(super) fn has(&self, id: ConnectionId, key: &PublicKey) -> bool {
        locked(&self.table).has(id, key)
    }

    /// R16, R18: returns true if the connection has proven the consensus key of a member.
    pub(super) fn is_member(&self, id: ConnectionId, committee: &Committee) -> bool {
        let table = locked(&self.table);
        committee.members.iter().any(|member| table.has(id, &member.consensus_key))
    }

    /// R16: returns true if the application is private and the connection is a member's. A member
    /// is exempt from privacy, because it stores the same blocks.
    pub(super) fn is_exempt_member(&self, id: ConnectionId, committee: &Committee) -> bool {
        self.is_private && self.is_member(id, committee)
    }

    /// R16: returns true if this replica may attest any session's next nonce to the connection.
    pub(super) fn may_see_all_nonces(&self, id: ConnectionId, committee: &Committee) -> bool {
        !self.is_private || self.is_member(id, committee)
    }

    /// R16: returns true if the connection may learn this session's next nonce and all its results.
    pub(super) fn may_see_session(&self, id: ConnectionId, session: &PublicKey) -> bool {
        !self.is_private || self.has(id, session)
    }

    /// Records that the connection has presented a request whose signatures are valid.
    pub(super) fn note_request(&self, id: ConnectionId, session: PublicKey, nonce: Nonce) {
        if self.is_private {
            let mut table = locked(&self.table);
            if !table.has(id, &session) {
                table.requests.insert((id, session, nonce), ());
            }
        }
    }

    /// R16: returns true if the connection may learn anything about this request.
    pub(super) fn may_see(&self, id: ConnectionId, session: &PublicKey, nonce: Nonce) -> bool {
        !self.is_private || {
            let table = locked(&self.table);
            table.has(id, session) || table.requests.get(&(id, *session, nonce)).is_some()
        }
    }
}
