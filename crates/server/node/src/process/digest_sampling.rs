//! Chooses blocks at which all replicas compute their state digest, so that `doctor` and feeds can
//! compare them while the cluster is busy. Otherwise, each computes it when its own timer expires.

use outvote_types::{Instant, WallTime};

/// A sample is the first block in each period of this length. The periods count in the agreed time,
/// so all replicas choose the same blocks.
const PERIOD_US: u64 = 1_000_000;
/// How long sampling continues after a request.
const REQUEST_LASTS_US: u64 = 5_000_000;
/// B3: any client may ask, so a sample is followed by a pause this many times as long as it took.
const PAUSE_FACTOR: u64 = 20;

/// Decides after which blocks this replica computes an extra state digest.
#[derive(Debug, Default)]
pub(crate) struct DigestSampling {
    /// True if a client has asked since the last block.
    is_requested: bool,
    /// The period of the last block.
    period: u64,
    requested_until: Instant,
    paused_until: Instant,
}

impl DigestSampling {
    pub(crate) const fn request(&mut self) {
        self.is_requested = true;
    }

    /// Returns true if the state after the block with this timestamp is to be hashed.
    pub(crate) fn on_block(&mut self, now: Instant, time: WallTime) -> bool {
        if std::mem::take(&mut self.is_requested) {
            self.requested_until = now.plus(REQUEST_LASTS_US);
        }
        let period = time.0 / PERIOD_US;
        let is_first = std::mem::replace(&mut self.period, period) != period;
        is_first && (self.paused_until..self.requested_until).contains(&now)
    }

    pub(crate) fn on_sampled(&mut self, started: Instant, now: Instant) {
        self.paused_until = now.plus(now.since(started).saturating_mul(PAUSE_FACTOR));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Executes a block every 300 ms for nine seconds, and returns the sampled blocks' numbers.
    fn samples(is_requested: bool, delay_us: u64, hashing_us: u64) -> Vec<u64> {
        let mut sampling = DigestSampling { is_requested, ..DigestSampling::default() };
        let is_sampled = |block: &u64| {
            let time = WallTime(block * 300_000);
            let now = Instant::default().plus(time.0 + delay_us);
            let is_due = sampling.on_block(now, time);
            if is_due {
                sampling.on_sampled(now, now.plus(hashing_us));
            }
            is_due
        };
        (1..=30).filter(is_sampled).collect()
    }

    #[test]
    fn a_late_replica_samples_the_same_blocks_until_the_request_expires() {
        assert_eq!(samples(true, 0, 1_000), [4, 7, 10, 14, 17]);
        assert_eq!(samples(true, 700_000, 1_000), [4, 7, 10, 14, 17]);
        assert_eq!(samples(false, 0, 1_000), [0; 0]);
    }

    // B3
    #[test]
    fn an_expensive_digest_is_sampled_less_often() {
        assert_eq!(samples(true, 0, 100_000), [4, 14]);
    }
}
