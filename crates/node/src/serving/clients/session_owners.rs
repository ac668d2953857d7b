//! Tracks which connection owns each session. Any client can subscribe to a session's results, but
//! only the key's holder can produce its requests.

use super::ConnectionId;
use outvote_types::{Nonce, PublicKey};
use outvote_util::bounds::RecentMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The minimum number of sessions remembered. A forgotten session's owner is learned again from its
/// next request.
const REMEMBERED: usize = 16_384;

/// The nonce of a session's latest valid request, and the connection that submitted it first.
type Latest = (Nonce, ConnectionId);

/// For each session, the connection that first submitted its latest valid request. Only the first
/// counts, because requests can be replayed. Members see all requests, so a liar could otherwise
/// have its own connections notified instead of the user's.
#[derive(Debug)]
pub(crate) struct SessionOwners(Mutex<RecentMap<PublicKey, Latest>>);

impl Default for SessionOwners {
    fn default() -> Self {
        Self(Mutex::new(RecentMap::new(REMEMBERED)))
    }
}

impl SessionOwners {
    fn latest(&self) -> MutexGuard<'_, RecentMap<PublicKey, Latest>> {
        // Entries are added in single steps, so the table is valid even if the mutex is poisoned.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records that connection `id` submitted validly signed requests with these sessions and
    /// nonces.
    pub(crate) fn note(&self, id: ConnectionId, names: impl Iterator<Item = (PublicKey, Nonce)>) {
        let mut known = self.latest();
        for (session, nonce) in names {
            if known.get(&session).is_none_or(|(latest, _)| nonce > *latest) {
                known.insert(session, (nonce, id));
            }
        }
    }

    pub(crate) fn of(&self, session: &PublicKey) -> Option<ConnectionId> {
        self.latest().get(session).map(|(_, id)| *id)
    }
}

#[cfg(test)]
mod tests {
    use super::SessionOwners;
    use outvote_types::{Nonce, PublicKey};

    // B1
    #[test]
    fn session_owners_are_remembered_for_a_limited_time() {
        let (owners, session) = (SessionOwners::default(), |number: u32| {
            let mut key = [0; 32];
            key[..4].copy_from_slice(&number.to_le_bytes());
            (PublicKey(key), Nonce(1))
        });
        owners.note(1, (0..16_384).map(session));
        owners.note(2, (16_384..32_768).map(session));
        assert_eq!([0, 16_384].map(|number| owners.of(&session(number).0)), [Some(1), Some(2)]);
        owners.note(3, (32_768..32_769).map(session));
        assert_eq!([0, 16_384, 32_768].map(|number| owners.of(&session(number).0)), [None, Some(2), Some(3)]);
    }
}
