//! Adaptive batch size (N2): batches grow under load for as long as commits stay fast.

use outvote_types::Instant;

/// Batches grow while commits take less than the target time divided by this.
const GROWTH_DIVISOR: u64 = 2;
/// The fastest commit time rises by 1/128 with each commit, to adapt to network changes.
const FASTEST_DECAY_DIVISOR: u64 = 128;
/// The target commit time is at least this multiple of the fastest, which allows for distant
/// replicas.
const LEAST_TIMES: u64 = 3;

/// The leader's batch size controller, driven by its own commit times.
#[derive(Debug)]
pub(crate) struct BatchSize {
    /// The current batch limit, as a multiple of the configured batch size.
    times: usize,
    /// The approximate fastest commit time in microseconds, or 0 before the first commit.
    least_us: u64,
    /// The limit is not reduced again before this time, so that the last reduction can take effect.
    cut_at: Instant,
}

impl BatchSize {
    /// Starts at the maximum batch size, until slow commits reduce it.
    pub(crate) const fn new() -> Self {
        Self { times: usize::MAX, least_us: 0, cut_at: Instant(0) }
    }

    /// Returns the current batch limit as a multiple of the configured size, at most `max`.
    pub(crate) fn times(&self, max: usize) -> usize {
        self.times.min(max).max(1)
    }

    /// Returns the approximate commit time on an idle cluster, in microseconds.
    pub(crate) const fn least_us(&self) -> u64 {
        self.least_us
    }

    /// Adjusts the batch limit after a block took `us` microseconds from proposal to commit.
    ///
    /// Each slot waits for the work ahead of it. With more than a view timeout of work in flight,
    /// the leader would suspect itself (V3), and followers would think that it skips requests (V2).
    pub(crate) fn on_commit(&mut self, us: u64, half_view_timeout_us: u64, max: usize, now: Instant) {
        self.least_us = match self.least_us {
            0 => us,
            least => us.min(least.saturating_add(least / FASTEST_DECAY_DIVISOR).saturating_add(1)),
        };
        let target = half_view_timeout_us.max(self.least_us.saturating_mul(LEAST_TIMES));
        if us > target && now >= self.cut_at {
            self.times = (self.times(max) / 2).max(1);
            self.cut_at = now.plus(us.max(target));
        } else if us < target / GROWTH_DIVISOR {
            self.times = self.times(max).saturating_add(1).min(max.max(1));
        }
    }
}

#[cfg(test)]
mod tests {
    //! Unit tests of the leader's adaptive batch size (N2).

    use super::BatchSize;
    use outvote_types::Instant;

    const HALF: u64 = 250_000;

    #[test]
    fn batches_shrink_while_commits_are_slow_and_grow_back() {
        let mut growth = BatchSize::new();
        assert_eq!(growth.times(16), 16);
        growth.on_commit(3_000, HALF, 16, Instant(0));
        growth.on_commit(300_000, HALF, 16, Instant(1_000_000));
        assert_eq!(growth.times(16), 8);
        assert_eq!(growth.least_us(), 3_024, "one slow commit says little of how quick they can be");
        growth.on_commit(400_000, HALF, 16, Instant(1_000_001));
        assert_eq!(growth.times(16), 8, "what was in flight before the cut says nothing about it");
        for step in 2..20 {
            growth.on_commit(300_000, HALF, 16, Instant(step * 1_000_000));
        }
        assert_eq!(growth.times(16), 1);
        for step in 20..60 {
            growth.on_commit(20_000, HALF, 16, Instant(step * 1_000_000));
        }
        assert_eq!(growth.times(16), 16);
    }

    #[test]
    fn distant_replicas_are_not_mistaken_for_slow_ones() {
        let mut growth = BatchSize::new();
        for step in 1..1_000 {
            growth.on_commit(400_000 + step % 7 * 20_000, HALF, 16, Instant(step * 100_000));
        }
        assert_eq!(growth.times(16), 16);
    }
}
