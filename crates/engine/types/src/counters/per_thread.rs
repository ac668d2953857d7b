//! Keeps the counters of each thread apart, so that parallel tests do not disturb each other. This
//! module may use `std` because it is only compiled with the feature `injected-bugs`.

extern crate std;

use super::Counter;
use core::cell::Cell;

std::thread_local! {
    static COUNTS: [Cell<usize>; 3] = const { [const { Cell::new(0) }; 3] };
}

/// Adds `amount` to this thread's counter.
#[inline]
pub fn add(counter: Counter, amount: usize) {
    COUNTS.with(|counts| counts[counter as usize].update(|count| count.wrapping_add(amount)));
}

/// Returns this thread's counter, and resets it to zero.
#[must_use]
pub fn take(counter: Counter) -> usize {
    COUNTS.with(|counts| counts[counter as usize].take())
}
