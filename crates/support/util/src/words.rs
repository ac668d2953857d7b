//! Wording that several crates' messages share.

use crate::clock::SECOND_US;
use std::fmt::Display;
use std::time::Duration;

/// The units of a duration, and their lengths in seconds.
const UNITS: [(char, u64); 4] = [('d', 24 * 3600), ('h', 3600), ('m', 60), ('s', 1)];
/// About a century, which can be added to any date without overflow.
const DURATION_MAX_SECONDS: u64 = 3_200_000_000;

/// Reads a positive duration such as `30d`, `2h`, `15m` or `10s`.
#[must_use]
pub fn parse_duration(text: &str) -> Option<Duration> {
    let seconds = UNITS
        .iter()
        .find_map(|(unit, length)| text.strip_suffix(*unit)?.parse::<u64>().ok()?.checked_mul(*length));
    seconds.filter(|seconds| (1..=DURATION_MAX_SECONDS).contains(seconds)).map(Duration::from_secs)
}

/// Writes a duration's whole seconds in the form that [`parse_duration`] reads.
#[must_use]
pub fn duration_text(duration: Duration) -> String {
    let seconds = duration.as_secs().clamp(1, DURATION_MAX_SECONDS);
    let (unit, length) =
        UNITS.into_iter().find(|(_, length)| seconds.is_multiple_of(*length)).unwrap_or(('s', 1));
    format!("{}{unit}", seconds / length)
}

/// Formats a duration in microseconds, rounded to a suitable unit.
#[must_use]
pub fn format_duration(us: u64) -> String {
    let tenths = us.saturating_add(SECOND_US / 20) / (SECOND_US / 10);
    let seconds = us.saturating_add(SECOND_US / 2) / SECOND_US;
    match seconds {
        0..10 => format!("{}.{} s", tenths / 10, tenths % 10),
        10..180 => format!("{seconds} s"),
        180..10_800 => format!("{} minutes", seconds / 60),
        10_800..172_800 => format!("{} hours", seconds / 3_600),
        _ => format!("{} days", seconds / 86_400),
    }
}

/// Names replicas in a sentence: "replica 2", "replicas 2 and 3" or "replicas 0, 1 and 3".
pub fn replica_list(ids: &[impl Display]) -> String {
    match ids {
        [] => "no replica".to_owned(),
        [only] => format!("replica {only}"),
        [others @ .., last] => {
            let others: Vec<String> = others.iter().map(ToString::to_string).collect();
            format!("replicas {} and {last}", others.join(", "))
        }
    }
}
