//! A monotonic clock for timers, and a wall clock for timestamps.

use outvote_types::{Instant, WallTime};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Reads the monotonic clock and the wall clock. Copies of a `Clock` share the same starting point.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    origin: std::time::Instant,
}

impl Clock {
    /// Creates a clock whose monotonic time starts at zero now.
    pub(crate) fn start() -> Self {
        Self { origin: std::time::Instant::now() }
    }

    /// Returns the monotonic time in microseconds since `start`.
    pub(crate) fn now(&self) -> Instant {
        self.time_of(std::time::Instant::now())
    }

    /// Converts an instant to microseconds since `start`.
    pub(crate) fn time_of(&self, at: std::time::Instant) -> Instant {
        Instant(u64::try_from(at.saturating_duration_since(self.origin).as_micros()).unwrap_or(u64::MAX))
    }

    /// Returns the wall-clock time in microseconds since the Unix epoch, or 0 if the clock is set
    /// earlier than that.
    pub(crate) fn wall() -> WallTime {
        let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or(Duration::ZERO);
        WallTime(u64::try_from(since.as_micros()).unwrap_or(u64::MAX))
    }

    /// Returns the time until `at`, or zero if `at` has passed.
    pub(crate) fn until(&self, at: Instant) -> Duration {
        Duration::from_micros(at.since(self.now()))
    }
}
