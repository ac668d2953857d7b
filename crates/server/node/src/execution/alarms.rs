//! Logs the application's faults for the operator.

use outvote_ledger::Alarm;
use outvote_types::{Instant, Sequence};

/// The minimum interval between two warnings about timers, in microseconds.
const INTERVAL_US: u64 = 60_000_000;

/// Counts the timers whose commands were rejected. Clients can schedule millions of timers, so a
/// warning for each would let them flood the log.
#[derive(Default)]
pub(crate) struct RejectedTimers {
    quiet_until: Instant,
    unreported: u64,
}

impl RejectedTimers {
    /// If a warning is due, returns the number of rejections since the last one.
    fn count(&mut self, now: Instant) -> Option<u64> {
        self.unreported += 1;
        (now >= self.quiet_until).then(|| {
            self.quiet_until = now.plus(INTERVAL_US);
            std::mem::take(&mut self.unreported)
        })
    }
}

/// Logs a panic, a rejected timer or nondeterminism that the application showed in a block.
pub(crate) fn raise(sequence: Sequence, alarm: &Alarm, timers: &mut RejectedTimers, now: Instant) {
    match alarm {
        Alarm::Panicked { position, message } => {
            tracing::error!(
                sequence = sequence.0,
                position,
                message,
                "the application panicked, so the operation was rejected"
            );
        }
        // The error's content may be private, so it is never logged.
        Alarm::TimerRejected { id, code } if code == "application-error" => match timers.count(now) {
            Some(rejected_timers) => tracing::warn!(
                sequence = sequence.0,
                id,
                rejected_timers,
                "`apply` returned an error for a timer's command, which had no effect and will not run \
                 again. No client receives this error, so return `Ok` if it is an expected outcome"
            ),
            None => tracing::debug!(sequence = sequence.0, id, "the application rejected a timer's command"),
        },
        Alarm::TimerRejected { id, code } => {
            tracing::warn!(
                sequence = sequence.0,
                id,
                code,
                "a timer's operation was rejected and will not run again"
            );
        }
        Alarm::NotDeterministic { position, what } => {
            tracing::error!(
                sequence = sequence.0,
                position,
                what,
                "the application is not deterministic: replicas will diverge. Check whether `apply` reads \
                 the system clock, random numbers or files, or iterates over a HashMap"
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Instant, RejectedTimers};

    #[test]
    fn rejected_timers_are_counted_and_reported_once_a_minute() {
        let mut timers = RejectedTimers::default();
        let reports = [0, 1, 59, 60, 61].map(|seconds| timers.count(Instant(seconds * 1_000_000)));
        assert_eq!(reports, [Some(1), None, None, Some(3), None]);
    }
}
