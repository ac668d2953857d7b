//! A non-blocking counting semaphore.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// A shared quota of bytes or slots. Clones draw on the same quota.
#[derive(Clone, Debug)]
pub struct Budget {
    used: Arc<AtomicUsize>,
    max: usize,
}

/// A reservation from a `Budget`, which is released on drop.
#[derive(Debug)]
pub struct Reservation {
    budget: Budget,
    amount: usize,
}

impl Budget {
    /// Creates a budget of `max` units, all available.
    #[must_use]
    pub fn new(max: usize) -> Self {
        Self { used: Arc::default(), max }
    }

    /// Reserves `amount` units, or returns `None` if not enough are available.
    #[must_use]
    pub fn take(&self, amount: usize) -> Option<Reservation> {
        let mut share = Reservation { budget: self.clone(), amount: 0 };
        share.grow(amount).then_some(share)
    }

    /// Returns the number of available units.
    #[must_use]
    pub fn free(&self) -> usize {
        self.max.saturating_sub(self.used.load(Ordering::Relaxed))
    }
}

impl Reservation {
    /// Reserves `more` additional units. Returns false and leaves the reservation unchanged if not
    /// enough are available.
    #[must_use]
    pub fn grow(&mut self, more: usize) -> bool {
        let Budget { used, max } = &self.budget;
        let add = |used: usize| used.checked_add(more).filter(|used| used <= max);
        // Relaxed ordering suffices, because the counter guards no other memory.
        let fits = used.try_update(Ordering::Relaxed, Ordering::Relaxed, add).is_ok();
        if fits {
            self.amount += more;
        }
        fits
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.budget.used.fetch_sub(self.amount, Ordering::Relaxed);
    }
}
