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

#[cfg(test)]
mod tests {
    use super::Subscriptions;
    use crate::serving::clients::ConnectionId;
    use outvote_types::PublicKey;
    use std::cell::Cell;

    // B3: otherwise each result would go to a thousand unrelated clients before the next result is
    // sent to anyone.
    // Faults: F-K12
    #[test]
    fn only_a_few_watchers_of_another_clients_session_are_notified() {
        let mut subscriptions = Subscriptions::default();
        let owner = Cell::new(None);
        let [session, other] = [1, 2].map(|byte| PublicKey([byte; 32]));
        let told = |subscriptions: &Subscriptions| -> Vec<ConnectionId> {
            subscriptions.of(&session, || owner.get()).collect()
        };
        (1..=8).for_each(|id| subscriptions.watch(id, vec![session]));
        assert_eq!(told(&subscriptions), [8, 7, 6, 5, 4, 3, 2, 1], "a user may have several");
        assert!(!subscriptions.has_crowd());
        (9..=1_000).for_each(|id| subscriptions.watch(id, vec![session, other]));
        assert_eq!(told(&subscriptions), [1_000, 999, 998, 997, 996, 995, 994, 993]);
        // The holder of the session's key is among them, whenever it connected.
        owner.set(Some(3));
        assert_eq!(told(&subscriptions), [3, 1_000, 999, 998, 997, 996, 995, 994]);
        // It reconnects.
        subscriptions.stop(3);
        assert_eq!(told(&subscriptions).len(), 8);
        subscriptions.watch(1_001, vec![session]);
        owner.set(Some(1_001));
        assert_eq!(told(&subscriptions), [1_001, 1_000, 999, 998, 997, 996, 995, 994], "once each");
        (1..=992).for_each(|id| subscriptions.stop(id));
        assert!(subscriptions.has_crowd());
        subscriptions.stop(993);
        assert!(!subscriptions.has_crowd());
    }
}
