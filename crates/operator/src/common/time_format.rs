//! Formats dates, durations and clock problems for users.

use crate::common::cluster_status::{ClusterStatus, MemberStatus};
use outvote_node::clocks::prevents_voting;
use outvote_util::clock::{DAY_US, SECOND_US};
use outvote_util::words::format_duration;
use time::OffsetDateTime;

/// Formats a timestamp's UTC date.
pub fn day(time_us: u64) -> String {
    let seconds = i64::try_from(time_us / SECOND_US).unwrap_or(i64::MAX);
    OffsetDateTime::from_unix_timestamp(seconds).unwrap_or(OffsetDateTime::UNIX_EPOCH).date().to_string()
}

/// Formats a time in microseconds since 1970 as a date and a time of day.
pub fn minute(time_us: u64) -> String {
    let minutes = time_us % DAY_US / (60 * SECOND_US);
    format!("{} {:02}:{:02} UTC", day(time_us), minutes / 60, minutes % 60)
}

/// Describes the offset of a replica's wrong clock from the others, and its effect on voting (W2).
pub(crate) fn describe_wrong_clock(replica: &MemberStatus) -> String {
    let ahead_us = replica.clock_ahead_us.unwrap_or(0);
    let (side, consequence) = match (ahead_us < 0, prevents_voting(ahead_us)) {
        (true, _) => (
            "behind",
            "this replica does not vote for the blocks that the others propose, and the cluster has one \
             vote fewer",
        ),
        (false, true) => (
            "ahead of",
            "this replica and the others reject each other's blocks, and the cluster has one vote fewer",
        ),
        (false, false) => ("ahead of", "the others do not vote for its blocks, and it cannot be the leader"),
    };
    format!(
        "{} {side} the other replicas' clocks, so {consequence}",
        format_duration(ahead_us.unsigned_abs())
    )
}

/// Lists the offsets of all clocks when no majority agrees, such as `replica 0 +3.0 s, replica 1
/// 0.0 s`.
pub(crate) fn describe_clock_offsets(report: &ClusterStatus) -> String {
    let replicas = report.replicas.iter();
    let clocks = replicas.filter_map(|replica| {
        let ahead_us = replica.clock_ahead_us?;
        let sign = ["", "+", "-"][usize::from(ahead_us > 0) + 2 * usize::from(ahead_us < 0)];
        Some(format!("replica {} {sign}{}", replica.id, format_duration(ahead_us.unsigned_abs())))
    });
    clocks.collect::<Vec<_>>().join(", ")
}

/// Returns a warning if new blocks are getting timestamps in the future.
pub(crate) fn future_date_warning(report: &ClusterStatus) -> Option<String> {
    let day = day(report.dated_us?);
    Some(format!(
        "new blocks are dated {day} (UTC), because the replicas' clocks were once set to that date. \
         The cluster's time never goes backwards, so it stays at that date until the clocks catch up"
    ))
}
