//! Tracks which connections have subscribed to which sessions' results.

use super::ConnectionId;
use outvote_types::PublicKey;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of sessions that one connection may subscribe to.
const SESSIONS_PER_CONNECTION_MAX: usize = 16_384;
/// The number of subscriptions that a connection is guaranteed even if the table is full, so that
/// one client cannot lock out the others.
const SESSIONS_PER_CONNECTION_GUARANTEED: usize = 128;
/// Once the table has this many entries, connections get only their guaranteed subscriptions.
const ENTRIES_MAX: usize = 262_144;
/// The maximum number of connections that receive one session's results. A client uses one
/// connection, and a web app user may have one for each replica that forwards their requests.
const SUBSCRIBERS_MAX: usize = 8;

/// The subscriptions, indexed by session and by connection.
#[derive(Debug, Default)]
pub(super) struct Subscriptions {
    by_session: BTreeMap<PublicKey, BTreeSet<ConnectionId>>,
    by_connection: BTreeMap<ConnectionId, BTreeSet<PublicKey>>,
    entries: usize,
    /// The number of sessions with more than `SUBSCRIBERS_MAX` subscribers.
    crowded: usize,
}

impl Subscriptions {
    /// B1: adds subscriptions, ignoring those that exceed the limits. The client can still get
    /// those results by asking for them.
    pub(super) fn watch(&mut self, id: ConnectionId, sessions: Vec<PublicKey>) {
        let watched = self.by_connection.entry(id).or_default();
        for session in sessions {
            let is_full = self.entries >= ENTRIES_MAX && watched.len() >= SESSIONS_PER_CONNECTION_GUARANTEED;
            if is_full || watched.len() >= SESSIONS_PER_CONNECTION_MAX {
                break;
            }
            if watched.insert(session) {
                self.entries += 1;
                let watchers = self.by_session.entry(session).or_default();
                watchers.insert(id);
                self.crowded += usize::from(watchers.len() == SUBSCRIBERS_MAX + 1);
            }
        }
    }

    pub(super) fn stop(&mut self, id: ConnectionId) {
        for session in self.by_connection.remove(&id).unwrap_or_default() {
            self.entries -= 1;
            if let Some(watchers) = self.by_session.get_mut(&session) {
                self.crowded -= usize::from(watchers.len() == SUBSCRIBERS_MAX + 1);
                watchers.remove(&id);
                if watchers.is_empty() {
                    self.by_session.remove(&session);
                }
            }
        }
    }

    /// Returns true if some session has more subscribers than are notified.
    pub(super) fn has_crowd(&self) -> bool {
        self.crowded > 0
    }

    /// Returns the connections to notify of this session's results. B3: without a limit, a thousand
    /// unrelated subscribers to one session could delay everyone else's results. If there are too
    /// many, the session's `owner` and the newest connections are notified, and the rest must ask.
    pub(super) fn of(
        &self,
        session: &PublicKey,
        owner: impl FnOnce() -> Option<ConnectionId>,
    ) -> impl Iterator<Item = ConnectionId> {
        let watchers = self.by_session.get(session);
        let crowd = watchers.filter(|watchers| watchers.len() > SUBSCRIBERS_MAX);
        let owner = crowd.and_then(|crowd| owner().filter(|id| crowd.contains(id)));
        let others = watchers.into_iter().flat_map(|watchers| watchers.iter().rev().copied());
        owner.into_iter().chain(others.filter(move |id| Some(*id) != owner)).take(SUBSCRIBERS_MAX)
    }
}
