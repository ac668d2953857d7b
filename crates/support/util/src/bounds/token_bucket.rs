//! A token bucket rate limiter.

use std::time::{Duration, Instant};

/// Limits the average rate per second, while allowing a burst after an idle period.
#[derive(Clone, Copy, Debug)]
pub struct TokenBucket {
    per_second: u32,
    burst: Duration,
    /// The time by which everything charged so far would have been processed at the steady rate.
    due: Instant,
}

impl TokenBucket {
    /// Creates a limiter for `per_second` units per second (0 is treated as 1). It allows bursts of
    /// as many units as that rate yields during `burst`.
    #[must_use]
    pub fn new(per_second: u32, burst: Duration, now: Instant) -> Self {
        Self { per_second: per_second.max(1), burst, due: now }
    }

    /// Charges `count` units and returns how long to wait before accepting more. Returns `None`
    /// instead of a zero duration, because even a zero-length sleep would cost a timer tick.
    pub fn charge(&mut self, now: Instant, count: usize) -> Option<Duration> {
        let cost = Duration::from_secs(1) * u32::try_from(count).unwrap_or(u32::MAX) / self.per_second;
        self.due = self.due.max(now) + cost;
        let wait = self.due.saturating_duration_since(now).saturating_sub(self.burst);
        (!wait.is_zero()).then_some(wait)
    }

    /// Like `charge`, but for a bucket shared by many callers. The wait never exceeds `longest`,
    /// however much the others were charged.
    pub fn charge_shared(&mut self, now: Instant, count: usize, longest: Duration) -> Option<Duration> {
        if count == 0 {
            return None;
        }
        let wait = self.charge(now, count);
        self.due = self.due.min(now + self.burst + longest);
        wait.map(|wait| wait.min(longest))
    }
}
