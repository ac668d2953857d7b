//! Measures the time in which the leader was not allowed to propose, which does not count towards a
//! relayed request's deadline (V24).

use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Instant, Sequence};

/// The time for which the leader has been blocked since its latest proposal.
#[derive(Debug, Default)]
pub(super) struct BlockedTime {
    /// The sequence number of that proposal.
    tip: Sequence,
    /// The time since which the leader has been blocked, if it is now.
    since: Option<Instant>,
    /// The total length of the periods that have ended, in microseconds.
    total_us: u64,
    /// When the last of those periods ended.
    ended_at: Instant,
}

impl BlockedTime {
    /// Records the leader's latest proposal, and whether it is blocked now.
    pub(super) fn observe(&mut self, tip: Sequence, is_blocked: bool, now: Instant) {
        if tip != self.tip {
            // V24: this proposal could have contained the request. A censor could otherwise earn
            // time by keeping its pipeline full of empty blocks.
            *self = Self { tip, ..Self::default() };
        }
        if is_blocked && !injected_bugs::is_on(Bug::BlockedLeaderTimed) {
            self.since.get_or_insert(now);
        } else if let Some(since) = self.since.take() {
            self.total_us = self.total_us.saturating_add(now.since(since));
            self.ended_at = now;
        }
    }

    /// Postpones a deadline by the blocked time, but at most to `view_timeout_us` after that time
    /// ended. Returns `None` while the deadline's clock stands still.
    pub(super) fn postpone(&self, due: Instant, view_timeout_us: u64) -> Option<Instant> {
        let due = due.plus(self.total_us).min(self.ended_at.plus(view_timeout_us)).max(due);
        self.since.is_none_or(|since| due <= since).then_some(due)
    }
}
