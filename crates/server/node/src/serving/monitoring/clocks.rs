//! Detects wrong wall clocks by comparing each clock with the majority, using the protocol's own
//! tolerances.

use outvote_replica::Tunables;
use std::time::Duration;

/// A measurement of a replica's clock over the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClockReading {
    /// How far the clock is ahead of the measuring node's, in microseconds. Negative if it is
    /// behind.
    pub ahead_us: i64,
    /// The uncertainty of the measurement, which is half the round-trip time.
    pub error_us: u64,
}

impl ClockReading {
    /// The reading for the measuring node's own clock.
    pub const OWN: Self = Self { ahead_us: 0, error_us: 0 };

    /// Creates a reading from the time `reported_us` that a replica reported. The request was sent
    /// at local time `asked_us`, and `took` is the round-trip time.
    #[must_use]
    pub fn new(reported_us: u64, asked_us: u64, took: Duration) -> Self {
        let error_us = u64::try_from(took.as_micros() / 2).unwrap_or(u64::MAX);
        let signed = |time_us| i64::try_from(time_us).unwrap_or(i64::MAX);
        let ahead_us = signed(reported_us).saturating_sub(signed(asked_us.saturating_add(error_us)));
        Self { ahead_us, error_us }
    }
}

/// How one clock compares with the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClockOffset {
    /// How far the clock is ahead of the median clock, in microseconds. 0 if the difference is
    /// within the measurement's uncertainty.
    pub ahead_us: i64,
    /// True if the offset certainly exceeds what the protocol allows.
    pub is_off: bool,
}

/// The result of comparing the replicas' clocks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClockComparison {
    /// The result for each clock, in the order of the readings. `None` if the clock was not
    /// measured, or if there are too few readings to judge.
    pub clocks: Vec<Option<ClockOffset>>,
    /// True if a majority agrees on the time. Otherwise, the offsets are still relative to the
    /// median clock, but no clock can be considered correct.
    pub has_majority: bool,
}

/// Compares all replicas' clocks with the median clock. If most clocks are correct, the median lies
/// between two correct ones, regardless of what `f` liars report.
#[must_use]
pub fn compare(readings: &[Option<ClockReading>], f: usize) -> ClockComparison {
    let mut read: Vec<ClockReading> = readings.iter().flatten().copied().collect();
    read.sort_unstable_by_key(|reading| reading.ahead_us);
    let Some(middle) = read.get(read.len().saturating_sub(1) / 2).filter(|_| read.len() > f) else {
        return ClockComparison { clocks: vec![None; readings.len()], has_majority: true };
    };
    let find = |reading: &ClockReading| {
        let ahead_us = reading.ahead_us.saturating_sub(middle.ahead_us);
        let error_us = reading.error_us.saturating_add(middle.error_us);
        let difference_us = ahead_us.unsigned_abs().saturating_sub(error_us);
        // W2: replicas do not vote for a leader whose clock is further ahead than this.
        ClockOffset {
            ahead_us: if difference_us == 0 { 0 } else { ahead_us },
            is_off: difference_us > Tunables::default().time_ahead_us,
        }
    };
    let right = read.iter().filter(|reading| !find(reading).is_off).count();
    let clocks = readings.iter().map(|reading| reading.as_ref().map(find)).collect();
    ClockComparison { clocks, has_majority: right > f && right * 2 > read.len() }
}

/// Returns true if a replica whose clock has this offset rejects the timestamps of leaders with
/// correct clocks, and therefore votes for none of their blocks (W2).
#[must_use]
pub fn prevents_voting(ahead_us: i64) -> bool {
    let Tunables { time_ahead_us, time_behind_us, .. } = Tunables::default();
    let max_us = if ahead_us < 0 { time_ahead_us } else { time_behind_us.saturating_add(time_ahead_us) };
    ahead_us.unsigned_abs() > max_us
}
