//! Spreads an uploaded chunk over time, so that it does not fill the queue of the client's router.
//!
//! A chunk that is sent at once occupies a 10 Mbit/s uplink for 200 ms, and the client's requests
//! would wait behind it although they use other connections.

use std::time::Duration;

/// Chunks are written in pieces of this size.
pub(super) const PIECE_BYTES: usize = 8 << 10;
/// A chunk that needs less time than this cannot delay a request noticeably.
const MIN_SPREAD: Duration = Duration::from_millis(30);
/// The longest spread. It limits the time that is lost after a chunk was slow for another reason.
const MAX_SPREAD: Duration = Duration::from_secs(1);

/// Estimates the speed of the connection from the time that its previous chunk took.
#[derive(Debug, Default)]
pub(super) struct ChunkSpreader {
    /// The shortest exchange so far, which approximates the round-trip time.
    round_trip: Option<Duration>,
    /// The transmission time of the first chunk, which is sent at once. It limits the spread,
    /// because later times include the spread itself and could otherwise keep increasing it.
    first_transmission: Option<Duration>,
    spread: Duration,
}

impl ChunkSpreader {
    /// Returns the time over which to spread the next full chunk.
    pub(super) const fn spread(&self) -> Duration {
        self.spread
    }

    /// Records the time from the start of a request until its response.
    pub(super) fn record(&mut self, elapsed: Duration, is_chunk: bool) {
        let round_trip = self.round_trip.map_or(elapsed, |shortest| shortest.min(elapsed));
        self.round_trip = Some(round_trip);
        if is_chunk {
            let transmission = elapsed - round_trip;
            let limit = MAX_SPREAD.min(*self.first_transmission.get_or_insert(transmission));
            // Sending slightly faster than the estimate keeps the link busy with a short queue, and
            // lets the estimate follow a link that becomes faster.
            let spread = (transmission * 7 / 8).min(limit);
            self.spread = if spread < MIN_SPREAD { Duration::ZERO } else { spread };
        }
    }
}
