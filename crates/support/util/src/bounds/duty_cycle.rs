//! Throttles background work so that it leaves time for more urgent work.

use std::time::Duration;

/// A throttle that alternates a period of work with a pause several times as long.
#[derive(Clone, Copy, Debug)]
pub struct DutyCycle {
    /// The approximate amount of work between two pauses.
    work: Duration,
    /// The length of a pause, as a multiple of the preceding work time.
    pause_factor: u32,
    /// The time spent working since the last pause.
    done: Duration,
}

impl DutyCycle {
    /// Creates a throttle that pauses after `work` has been spent working, for `pause_factor` times
    /// as long as the work took.
    #[must_use]
    pub const fn new(work: Duration, pause_factor: u32) -> Self {
        Self { work, pause_factor, done: Duration::ZERO }
    }

    /// Records `took` of work. Returns how long to pause if a pause is due.
    pub fn worked(&mut self, took: Duration) -> Option<Duration> {
        self.done += took;
        if self.done < self.work {
            return None;
        }
        Some(std::mem::take(&mut self.done) * self.pause_factor)
    }
}
