//! Tracks the clients that got a reply since the last proposal. The leader briefly waits for their
//! next requests to fill its batch (N2).

use alloc::collections::BTreeSet;
use core::ops::Range;
use outvote_types::PublicKey;

/// The maximum number of sessions tracked. With this many clients, batches fill without waiting.
const SESSIONS_MAX: usize = 4_096;
/// The block sizes that indicate a light load. With even fewer requests, a shorter wait would leave
/// each request alone in its block.
const LIGHT_LOAD_REQUESTS: Range<usize> = 3..16;

/// The sessions from which the leader expects another request.
#[derive(Debug, Default)]
pub(crate) struct ExpectedSessions {
    sessions: BTreeSet<PublicKey>,
    /// Whether the last block had a single request although more were expected. The leader then
    /// does not wait, or two alternating clients would keep waiting for each other.
    was_wait_wasted: bool,
    /// Whether any expected session has sent a request since the last proposal.
    has_any_returned: bool,
    /// Under a light load, the sessions that were expected in vain for the last block. Their return
    /// restores the full wait, or two groups of clients could keep missing each other's blocks.
    missed: BTreeSet<PublicKey>,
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
        self.has_any_returned |= self.sessions.remove(session) || self.missed.contains(session);
    }

    /// Stops expecting any session, because a block with `requests` requests has been proposed.
    /// Unless the leader `could_wait`, the block's size says nothing about the use of waiting.
    pub(crate) fn end(&mut self, requests: usize, could_wait: bool) {
        let has_any_returned = core::mem::take(&mut self.has_any_returned);
        if requests > 0 {
            self.was_wait_wasted = could_wait && requests == 1 && !self.sessions.is_empty();
        }
        self.missed = core::mem::take(&mut self.sessions);
        if has_any_returned || !LIGHT_LOAD_REQUESTS.contains(&requests) {
            self.missed.clear();
        }
    }

    /// Returns true if the last block was small, and none of the expected sessions has returned.
    pub(crate) fn is_light_load(&self) -> bool {
        !self.missed.is_empty() && !self.has_any_returned
    }

    /// Returns true if waiting for more requests is worthwhile.
    pub(crate) fn is_expected(&self) -> bool {
        !self.was_wait_wasted && !self.sessions.is_empty()
    }
}
