//! Tracks the clients that got a reply since the last proposal. The leader briefly waits for their
//! next requests to fill its batch (N2).

use alloc::collections::BTreeSet;
use outvote_types::PublicKey;

/// The maximum number of sessions tracked. With this many clients, batches fill without waiting.
const SESSIONS_MAX: usize = 4_096;
/// A wait is worthwhile if at least one in this many expected sessions returns.
const RETURNING_SHARE: usize = 4;
/// The maximum number of batches between two waits, so that the leader notices a change of load.
const BACKOFF_MAX: u32 = 256;

/// The sessions from which the leader expects another request.
#[derive(Debug, Default)]
pub(crate) struct ExpectedSessions {
    sessions: BTreeSet<PublicKey>,
    /// Whether the last block had a single request although more were expected. The leader then
    /// does not wait, or two alternating clients would keep waiting for each other.
    was_wait_wasted: bool,
    /// The number of expected sessions that have returned since the last proposal.
    returned: usize,
    /// The number of further batches that do not wait.
    skips: u32,
    /// The value that `skips` gets after the next wait that runs out.
    backoff: u32,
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
        self.returned = self.returned.saturating_add(usize::from(self.sessions.remove(session)));
    }

    /// Stops expecting any session, because a block with `requests` requests has been proposed.
    /// `has_timed_out` is true if the block waited for them until its deadline.
    pub(crate) fn end(&mut self, requests: usize, has_timed_out: bool) {
        let returned = core::mem::take(&mut self.returned);
        let expected = returned.saturating_add(self.sessions.len());
        if requests > 0 {
            self.was_wait_wasted = requests == 1 && !self.sessions.is_empty();
            if self.skips > 0 {
                self.skips = self.skips.saturating_sub(1);
            } else if returned > 0 && returned.saturating_mul(RETURNING_SHARE) >= expected {
                self.backoff = 0;
            } else if has_timed_out {
                // N2: these clients send on a schedule of their own, so waiting only delays them.
                self.skips = self.backoff;
                self.backoff = self.backoff.saturating_mul(2).clamp(1, BACKOFF_MAX);
            }
        }
        self.sessions.clear();
    }

    /// Returns true if waiting for more requests is worthwhile.
    pub(crate) fn is_expected(&self) -> bool {
        !self.was_wait_wasted && self.skips == 0 && !self.sessions.is_empty()
    }
}
