//! This replica's own clock, for code that runs outside the replicated state machine.

use outvote_sdk::protocol::WallTime;
use std::time::{SystemTime, UNIX_EPOCH};

pub(crate) fn wall() -> WallTime {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    WallTime(u64::try_from(since.as_micros()).unwrap_or(u64::MAX))
}
