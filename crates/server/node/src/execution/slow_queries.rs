//! Logs slow queries, without letting clients flood the log.

use outvote_ledger::ReadyQuery;
use outvote_types::Instant;

/// A query that takes this many microseconds is slow.
const SLOW_US: u64 = 250_000;
/// The minimum interval between two warnings, in microseconds.
const INTERVAL_US: u64 = 60_000_000;

/// One thread's record of slow queries.
#[derive(Default)]
pub(crate) struct SlowQueries {
    quiet_until: Instant,
    unreported: u64,
}

impl SlowQueries {
    /// Logs a query if it was slow. Its content may be private, so only its first byte appears.
    pub(super) fn note<T>(&mut self, query: &ReadyQuery<T>, started: Instant, now: Instant, advice: &str) {
        if let Some(slow_queries) = self.count(started, now) {
            tracing::warn!(
                first_byte = query.query.first(),
                caller = query.reading.caller().map(|caller| caller.to_hex()),
                slow_queries,
                "a query took {} ms. {advice}",
                now.since(started) / 1000
            );
        }
    }

    /// If a warning is due, returns the number of slow queries since the last one.
    fn count(&mut self, started: Instant, now: Instant) -> Option<u64> {
        if now.since(started) < SLOW_US {
            return None;
        }
        self.unreported += 1;
        (now >= self.quiet_until).then(|| {
            self.quiet_until = now.plus(INTERVAL_US);
            std::mem::take(&mut self.unreported)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{Instant, SlowQueries};

    #[test]
    fn slow_queries_are_counted_and_reported_once_a_minute() {
        let mut slow = SlowQueries::default();
        let reports = [(0, 249), (250, 500), (500, 900), (61_000, 61_001), (62_000, 63_000)]
            .map(|(started_ms, now_ms)| slow.count(Instant(started_ms * 1000), Instant(now_ms * 1000)));
        assert_eq!(reports, [None, Some(1), None, None, Some(2)]);
    }
}
