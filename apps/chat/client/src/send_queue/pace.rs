//! Limits an import's bytes in flight to what the replicas commit in a short time. Other users'
//! messages wait behind those bytes.

use outvote_chat_core::import::PlannedOperation;
use std::time::Duration;

/// The size reserved for encoding overhead, once per operation and once per request.
pub(super) const OVERHEAD_BYTES: usize = 256;
/// The first and lowest limit. Its copies leave an uplink of 1 Mbit/s in about half a second.
const MIN_BYTES: usize = 32 << 10;
/// How much longer than the fastest request a request may take.
const TARGET_DELAY: Duration = Duration::from_millis(400);

/// Returns the size with which an operation counts.
pub(super) fn size_of_operation(planned: &PlannedOperation) -> usize {
    OVERHEAD_BYTES + planned.operation.encode().len()
}

/// The limit on an import's bytes in flight.
pub(super) struct Pace {
    pub(super) bytes: usize,
    /// The shortest time that a request has taken, which is mostly the distance to the replicas.
    fastest: Duration,
}

impl Default for Pace {
    fn default() -> Self {
        Self { bytes: MIN_BYTES, fastest: Duration::MAX }
    }
}

impl Pace {
    /// Adapts the limit to a request that was started with `in_flight` bytes, including its own,
    /// and had its outcome after `took`. The limit grows at most to twice that amount.
    pub(super) fn on_outcome(&mut self, in_flight: usize, took: Duration) {
        self.fastest = self.fastest.min(took);
        let allowed_us = (self.fastest + TARGET_DELAY).as_micros();
        let fitting = in_flight as u128 * allowed_us / took.as_micros().max(1);
        self.bytes = usize::try_from(fitting).unwrap_or(usize::MAX).min(2 * in_flight).max(MIN_BYTES);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the limit after twenty requests, each of which takes `distance` and its transfer.
    fn settled_bytes(distance: Duration, bytes_per_second: u32) -> usize {
        let mut pace = Pace::default();
        for _ in 0..20 {
            let bytes = pace.bytes.min(1 << 20);
            pace.on_outcome(bytes, distance + Duration::from_secs(bytes as u64) / bytes_per_second);
        }
        pace.bytes
    }

    #[test]
    fn the_limit_follows_the_rate_and_not_the_distance() {
        for distance in [Duration::from_millis(1), Duration::from_millis(750)] {
            for rate in [40_000, 200_000] {
                let expected = MIN_BYTES + rate as usize * 2 / 5;
                assert!(settled_bytes(distance, rate).abs_diff(expected) < 1000, "{distance:?}, {rate}");
            }
            assert!(settled_bytes(distance, 100_000_000) >= 1 << 20, "a fast network gets full requests");
        }
    }
}
