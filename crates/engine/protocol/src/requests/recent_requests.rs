//! Remembers when the leader proposed its latest requests, to tell whether requests are so rare
//! that waiting for a batch would be pointless (N2).

use outvote_types::Instant;

/// The number of remembered requests, which is the default size of the pipeline.
const REQUESTS_MAX: usize = 8;

/// The times at which the latest requests were proposed, newest first.
#[derive(Debug, Default)]
pub(crate) struct RecentRequests([Option<Instant>; REQUESTS_MAX]);

impl RecentRequests {
    /// Records that a block with `requests` requests has been proposed.
    pub(crate) fn add(&mut self, requests: usize, now: Instant) {
        let count = requests.min(REQUESTS_MAX);
        self.0.rotate_right(count);
        self.0[..count].fill(Some(now));
    }

    /// Returns true if fewer than `limit` requests are pending or were proposed in the last
    /// `period_us` microseconds.
    pub(crate) fn are_fewer_than(&self, limit: u64, pending: usize, period_us: u64, now: Instant) -> bool {
        let proposed = self.0.iter().flatten().take_while(|at| now.since(**at) < period_us).count();
        (proposed.saturating_add(pending) as u64) < limit.min(REQUESTS_MAX as u64)
    }
}
