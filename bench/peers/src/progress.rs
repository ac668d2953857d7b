//! Reports a run's progress and its estimated remaining time.

use std::time::{Duration, Instant};

/// Counts the finished and remaining measurements.
pub(crate) struct Progress<'a> {
    say: &'a dyn Fn(&str),
    begun: Instant,
    /// The expected duration of one measurement.
    expected: Duration,
    done: usize,
    /// The estimated number of measurements that remain.
    pub(crate) left: usize,
}

impl<'a> Progress<'a> {
    pub(crate) fn new(expected: Duration, say: &'a dyn Fn(&str)) -> Self {
        Self { say, begun: Instant::now(), expected, done: 0, left: 0 }
    }

    /// Counts a finished measurement, and prints its result.
    pub(crate) fn finish_one(&mut self, words: &str) {
        self.done += 1;
        self.left = self.left.saturating_sub(1);
        self.say(words);
    }

    /// Prints a message with the estimated remaining time.
    pub(crate) fn say(&self, words: &str) {
        // The expected duration counts as one measurement, so there is an estimate from the start.
        let each = (self.begun.elapsed() + self.expected).as_secs_f64() / (self.done + 1) as f64;
        let seconds = (each * self.left as f64) as u64;
        (self.say)(&format!("[{}:{:02} left] {words}", seconds / 60, seconds % 60));
    }
}
