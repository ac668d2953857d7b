//! Tells a client's handles how many replicas it reaches, and how far away they are.

use crate::client::Client;
use crate::driver::Driver;
use crate::heartbeat::Liveness;
use std::time::Duration;

/// The longest time that counts as a round trip. A slower handshake has probably met a lost packet
/// or a busy machine, and must not delay the client's retries for as long as it runs.
const MAX_ROUND_TRIP: Duration = Duration::from_millis(400);
/// The round trips of a new connection: one for TCP, and one for TLS.
const HANDSHAKE_ROUND_TRIPS: u32 = 2;

/// A summary of the connections. The driver publishes it whenever one of them changes.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Reachability {
    /// The number of connected replicas that have not missed a heartbeat.
    responsive: usize,
    round_trip: Duration,
}

impl Driver {
    pub(crate) fn publish_reachability(&mut self) {
        let connected = || self.links.iter().filter(|link| link.queue.is_some());
        let responsive = connected().filter(|link| link.liveness != Liveness::Silent).count();
        let mut handshakes: Vec<Duration> = connected().map(|link| link.handshake).collect();
        handshakes.sort_unstable();
        // Liars could delay their handshakes, so the `f` slowest do not count.
        let place = handshakes.len().saturating_sub(self.pool.keyring().quorum().weak());
        let handshake = handshakes.get(place).copied().unwrap_or_default();
        let round_trip = (handshake / HANDSHAKE_ROUND_TRIPS).min(MAX_ROUND_TRIP);
        self.pool.set_round_trip_ms(u64::try_from(round_trip.as_millis()).unwrap_or(0));
        self.reachability.send_replace(Reachability { responsive, round_trip });
    }
}

impl Client {
    /// Returns the number of connected replicas. While the client has a watch, that leaves out
    /// those that have missed a heartbeat. This sends nothing.
    #[doc(hidden)]
    #[must_use]
    pub fn responsive_replicas(&self) -> usize {
        self.reachability.borrow().responsive
    }

    /// Returns true if the [responsive replicas](Self::responsive_replicas) form a quorum.
    #[doc(hidden)]
    #[must_use]
    pub fn reaches_quorum(&self) -> bool {
        self.committee().committee.quorum().is_ok_and(|sizes| self.responsive_replicas() >= sizes.quorum())
    }

    /// Returns the round-trip time to the replicas, as measured by the connections' handshakes.
    #[doc(hidden)]
    #[must_use]
    pub fn round_trip(&self) -> Duration {
        self.reachability.borrow().round_trip
    }
}
