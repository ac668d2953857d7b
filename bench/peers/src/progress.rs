//! Reports a run's progress and its estimated remaining time.

use std::cell::Cell;
use std::time::Instant;

/// Counts the finished and remaining loads.
pub(crate) struct Progress<'a> {
    say: &'a dyn Fn(&str),
    begun: Instant,
    /// The number of loads that have been run.
    done: Cell<usize>,
    /// The number of loads that remain.
    left: Cell<usize>,
}

impl<'a> Progress<'a> {
    /// Creates a counter for `loads` loads.
    pub(crate) fn new(loads: usize, say: &'a dyn Fn(&str)) -> Self {
        Self { say, begun: Instant::now(), done: Cell::new(0), left: Cell::new(loads) }
    }

    /// Removes skipped loads from the remaining ones.
    pub(crate) fn skip(&self, loads: usize) {
        self.left.set(self.left.get().saturating_sub(loads));
    }

    /// Counts finished loads, and prints a message with the estimated remaining time.
    pub(crate) fn report(&self, loads: usize, words: &str) {
        self.skip(loads);
        self.done.set(self.done.get() + loads);
        let each = self.begun.elapsed().as_secs_f64() / self.done.get().max(1) as f64;
        let seconds = (each * self.left.get() as f64) as u64;
        (self.say)(&format!("[{}:{:02} left] {words}", seconds / 60, seconds % 60));
    }
}
