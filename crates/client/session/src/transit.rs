//! R4, R7: the time that messages need on the network. A copy that is sent before then only delays
//! the original, because both share one uplink.

use crate::output::RequestId;
use crate::pool::Pool;
use crate::pool_sending::WAKE_FOLLOWERS_MS;
use crate::timers::after_ms;
use outvote_types::{Instant, Quorum};

/// The time for one byte on the slowest supported uplink, which has 1 Mbit/s.
const SLOWEST_BYTE_US: u64 = 8;
/// Requests of fewer bytes get no time for their transfer, and do not measure the rate.
const BULK_BYTES: u64 = 8 << 10;
/// A write takes two and a half round trips, and three if a follower forwards it.
const WRITE_ROUND_TRIPS: u64 = 4;
/// The most that a request's size delays its broadcast. The client cannot tell a slow transfer from
/// a hung leader, which is replaced only once the other replicas have the request.
const MAX_BROADCAST_DELAY_MS: u64 = 4_000;
/// The longest interval at which a query without responses is repeated.
const MAX_REPEAT_MS: u64 = 2_000;

/// What is known about the network between the client and the replicas.
#[derive(Debug, Default)]
pub(crate) struct Transit {
    /// `None` until the owner of the connections has measured it. The timers are fixed until then.
    round_trip_ms: Option<u64>,
    /// The bytes in flight with the last bulk request, and the microseconds until its outcome.
    last_bulk: Option<(u64, u64)>,
}

impl Transit {
    /// Returns false while the pool uses its fixed timers.
    pub(crate) const fn is_measured(&self) -> bool {
        self.round_trip_ms.is_some()
    }

    /// Returns how long to wait for a response that needs one round trip.
    pub(crate) fn response_ms(&self) -> u64 {
        self.round_trip_ms.unwrap_or(0).saturating_mul(2)
    }

    /// Returns how long a query waits for responses that may still be arriving. Each wait is as
    /// long as all earlier ones together.
    pub(crate) fn backoff_ms(&self, waited_us: u64) -> u64 {
        self.round_trip_ms.map_or(0, |_| (waited_us / 1000).min(MAX_REPEAT_MS))
    }

    /// Records that a request had an outcome after `took_us`, with `bytes` in flight.
    pub(crate) const fn on_outcome(&mut self, bytes: u64, took_us: u64) {
        if bytes >= BULK_BYTES {
            self.last_bulk = Some((bytes, took_us));
        }
    }

    /// Forgets the rate if a bulk request has taken longer than it predicts.
    pub(crate) const fn on_overdue(&mut self, bytes: u64) {
        if bytes >= BULK_BYTES {
            self.last_bulk = None;
        }
    }

    /// Returns twice the time that `bytes` need at the measured rate. A lying leader can lower that
    /// rate, but not below what the client's and the leader's copies need on the slowest uplink.
    fn transfer_ms(&self, bytes: u64, quorum: Quorum) -> u64 {
        if bytes < BULK_BYTES {
            return 0;
        }
        let copies = (quorum.weak() + quorum.n() - 1) as u64;
        let slowest_us = bytes * copies * SLOWEST_BYTE_US;
        let measured_us = self.last_bulk.map(|(sent, took_us)| took_us.saturating_mul(2 * bytes) / sent);
        measured_us.map_or(slowest_us, |measured_us| measured_us.min(slowest_us)) / 1000
    }
}

impl Pool {
    /// Reports the round-trip time of the connections. The pool's timers then also allow for the
    /// size of requests and responses.
    #[doc(hidden)]
    pub const fn set_round_trip_ms(&mut self, milliseconds: u64) {
        self.transit.round_trip_ms = Some(milliseconds);
    }

    /// Records until when a request that has just been sent may be on its way, behind the earlier
    /// requests of its session.
    pub(crate) fn begin_transit(&mut self, now: Instant, request_id: RequestId) {
        let Some(round_trip_ms) = self.transit.round_trip_ms else { return };
        let quorum = self.keyring().quorum();
        // Replicas that connect later need their copies.
        if self.links.reachable().len() < quorum.quorum() {
            return;
        }
        let Some(state) = self.sessions.get_mut(&request_id.session) else { return };
        let bytes = state.pending.range(..=request_id.nonce).map(|(_, pending)| pending.bytes).sum();
        let Some(pending) = state.pending.get_mut(&request_id.nonce) else { return };
        // T10: the copies that wake the followers are not retries.
        let wakes_followers = pending.broadcast_at <= after_ms(now, WAKE_FOLLOWERS_MS);
        if pending.is_sent && !pending.is_deferred && (bytes >= BULK_BYTES || !wakes_followers) {
            let trips_ms = round_trip_ms.saturating_mul(WRITE_ROUND_TRIPS);
            pending.bytes_in_flight = bytes;
            let limit_ms = if pending.is_broadcast { u64::MAX } else { MAX_BROADCAST_DELAY_MS };
            let transfer_ms = self.transit.transfer_ms(bytes, quorum).min(limit_ms);
            pending.transit_until = after_ms(after_ms(now, trips_ms), transfer_ms);
        }
    }

    /// Returns all requests to the fixed timers, because a closed connection may have lost them.
    pub(crate) fn end_transits(&mut self) {
        for pending in self.sessions.values_mut().flat_map(|state| state.pending.values_mut()) {
            pending.transit_until = Instant(0);
        }
    }
}
