//! K4: how long a response about a room's key may be relied on.

use std::time::{Duration, Instant, SystemTime};

/// A response is fresh for this long after its query was signed.
pub(crate) const FRESHNESS_LIMIT: Duration = Duration::from_secs(5);

/// A point in time by two clocks. The monotonic clock stops while the computer sleeps, and the wall
/// clock can be set back, so neither is enough alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DualInstant(Instant, SystemTime);

impl DualInstant {
    pub(crate) fn now() -> Self {
        Self(Instant::now(), SystemTime::now())
    }

    /// Returns true if at most [`FRESHNESS_LIMIT`] has passed by both clocks.
    pub(crate) fn is_fresh(self) -> bool {
        self.is_within(FRESHNESS_LIMIT)
    }

    /// Returns true if at most `limit` has passed by both clocks.
    pub(crate) fn is_within(self, limit: Duration) -> bool {
        self.0.elapsed() <= limit && self.1.elapsed().is_ok_and(|age| age <= limit)
    }
}
