//! Tracks the clients that got a reply since the last proposal. The leader briefly waits for their
//! next requests to fill its batch (N2).

use alloc::collections::BTreeSet;
use outvote_types::PublicKey;

/// The maximum number of sessions tracked. With this many clients, batches fill without waiting.
const SESSIONS_MAX: usize = 4_096;

/// The sessions from which the leader expects another request.
#[derive(Debug, Default)]
pub(crate) struct ExpectedSessions {
    sessions: BTreeSet<PublicKey>,
    /// Whether the last block had a single request although more were expected. The leader then
    /// does not wait, or two alternating clients would keep waiting for each other.
    was_wait_wasted: bool,
}

impl ExpectedSessions {
    /// Expects another request from a session whose last pending request was just committed.
    pub(crate) fn add(&mut self, session: PublicKey) {
        if self.sessions.len() < SESSIONS_MAX {
            self.sessions.insert(session);
        }
    }

    /// Records that this session has sent its next request.
    pub(crate) fn remove(&mut self, session: &PublicKey) {
        self.sessions.remove(session);
    }

    /// Stops expecting any session, because a block with `requests` requests has been proposed.
    pub(crate) fn end(&mut self, requests: usize) {
        if requests > 0 {
            self.was_wait_wasted = requests == 1 && !self.sessions.is_empty();
        }
        self.sessions.clear();
    }

    /// Returns true if waiting for more requests is worthwhile.
    pub(crate) fn is_expected(&self) -> bool {
        !self.was_wait_wasted && !self.sessions.is_empty()
    }
}
