//! Wall-clock time in seconds since 1970, the resolution of certificates.

use std::time::{SystemTime, UNIX_EPOCH};
use time::OffsetDateTime;

pub(crate) const MINUTE: u64 = 60;
pub(crate) const HOUR: u64 = 60 * MINUTE;
pub(crate) const DAY: u64 = 24 * HOUR;

pub(crate) fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs()
}

/// Converts a date to seconds. Dates before 1970 become 0.
pub(crate) fn seconds(time: OffsetDateTime) -> u64 {
    u64::try_from(time.unix_timestamp()).unwrap_or(0)
}

/// Formats a time, as in `2026-03-01 14:05 UTC`.
pub(crate) fn format(seconds: u64) -> String {
    let time = i64::try_from(seconds).ok().and_then(|time| OffsetDateTime::from_unix_timestamp(time).ok());
    time.map_or_else(
        || "a date after the year 9999".into(),
        |time| format!("{} {:02}:{:02} UTC", time.date(), time.hour(), time.minute()),
    )
}
