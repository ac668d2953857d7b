//! R7: the round-trip time to the replicas, to which a query's timers adapt.

use crate::pool_messages::REPEAT_MS;
use outvote_types::Instant;

/// The longest time that counts as a round trip, in milliseconds. Anything longer is an outage.
const MAX_MS: u64 = 2_000;

/// The time that `f + 1` replicas last took to respond. Liars can neither shorten nor prolong it
/// beyond the times of the honest replicas.
#[derive(Debug, Default)]
pub(crate) struct RoundTrip {
    ms: u64,
}

impl RoundTrip {
    pub(crate) fn record(&mut self, now: Instant, asked_at: Instant) {
        self.ms = (now.since(asked_at) / 1000).min(MAX_MS);
    }

    /// Returns the interval at which an unanswered query is repeated.
    pub(crate) fn repeat_ms(&self) -> u64 {
        self.ms.max(REPEAT_MS)
    }
}
