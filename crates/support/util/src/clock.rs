//! The local clock, in microseconds since 1970.

use std::time::{SystemTime, UNIX_EPOCH};

/// One second in microseconds.
pub const SECOND_US: u64 = 1_000_000;
/// One day in microseconds.
pub const DAY_US: u64 = 86_400 * SECOND_US;

/// Returns the local clock's time in microseconds since 1970.
#[must_use]
pub fn now_us() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_micros()).unwrap_or(u64::MAX)
}
