//! What a replica has recently learned about each session, from valid signatures and from blocks.

use crate::connections::ConnectionId;
use crate::queue::Party;
use outvote_types::{Digest, Nonce, PublicKey};
use outvote_util::bounds::RecentMap;

/// The minimum number of sessions remembered. A forgotten session is recognised again once its next
/// request is executed.
const REMEMBERED: usize = 16_384;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Session {
    /// The last executed nonce.
    pub(crate) executed: Nonce,
    /// The highest nonce that this replica has admitted, or has received and found in a block.
    pub(crate) seen: Nonce,
    /// The connection that first submitted the latest valid request. Only the first counts, because
    /// a liar sees all requests and can replay them.
    pub(crate) owner: Option<ConnectionId>,
    /// The connection whose copy was last dropped (P16). That copy was never verified, so it earns
    /// only repeats (P8) and a turn of its own (P14), and only while there is no owner.
    pub(crate) copier: Option<ConnectionId>,
    /// The account that the application has named for the session's latest request.
    pub(crate) account: Option<Digest>,
}

impl Session {
    /// P14: returns whose turn a request uses. Anybody can claim a session, so only its owner may
    /// use the turns of its account.
    pub(crate) fn party(&self, key: PublicKey, id: ConnectionId) -> Party {
        if self.owner == Some(id) && self.executed > Nonce(0) {
            self.account.map_or(Party::Session(key), Party::Account)
        } else if self.owner.is_none() && self.copier == Some(id) && self.executed > Nonce(0) {
            Party::Session(key)
        } else {
            Party::Connection(id)
        }
    }
}

#[derive(Debug)]
pub(crate) struct Sessions(RecentMap<PublicKey, Session>);

impl Sessions {
    pub(crate) fn new() -> Self {
        Self(RecentMap::new(REMEMBERED))
    }

    pub(crate) fn get(&self, key: &PublicKey) -> Session {
        self.0.get(key).copied().unwrap_or_default()
    }

    pub(crate) fn set(&mut self, key: PublicKey, session: Session) {
        self.0.insert(key, session);
    }
}
