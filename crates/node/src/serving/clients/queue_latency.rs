//! Measures how long client requests wait in the shared queues, to detect overload (P5).

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// The replica counts as overloaded if requests wait this many microseconds for verification and
/// for the core.
const OVERLOADED_FROM_US: u64 = 100_000;

/// The minimum queueing time of any request since the last check, in microseconds. All requests
/// waited at least this long.
#[derive(Debug)]
pub(crate) struct QueueLatency(AtomicU64);

impl Default for QueueLatency {
    fn default() -> Self {
        Self(AtomicU64::new(u64::MAX))
    }
}

impl QueueLatency {
    /// Returns true if every request since the last check waited long, and resets the measurement.
    pub(crate) fn was_high(&self) -> bool {
        // The value is still `u64::MAX` if no request arrived.
        (OVERLOADED_FROM_US..u64::MAX).contains(&self.0.swap(u64::MAX, Ordering::Relaxed))
    }
}

/// Times a group of requests on their way through the verification workers to the core, and holds
/// their memory budget until they arrive.
pub(crate) struct TimedRequests<R> {
    _room: R,
    /// When the requests entered the workers' queue, or `None` if they bypassed it.
    since: Option<Instant>,
    latency: Arc<QueueLatency>,
}

impl<R> TimedRequests<R> {
    /// Starts timing. Requests that bypass the workers' queue are not measured. One such request
    /// per check would hide any overload, and clients would keep sending until they were refused.
    pub(crate) fn begin(room: R, now: Instant, is_in_line: bool, latency: &Arc<QueueLatency>) -> Self {
        Self { _room: room, since: is_in_line.then_some(now), latency: Arc::clone(latency) }
    }
}

impl<R> Drop for TimedRequests<R> {
    fn drop(&mut self) {
        if let Some(since) = self.since {
            let took_us = u64::try_from(since.elapsed().as_micros()).unwrap_or(u64::MAX);
            self.latency.0.fetch_min(took_us, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{QueueLatency, TimedRequests};
    use std::sync::Arc;
    use std::time::{Duration, Instant};

    // P5: clients are told about congestion when even the quickest request waited long. A request
    // that needs no verification does not wait at all.
    // Faults: F-X08
    #[test]
    fn requests_that_bypass_the_queue_do_not_hide_its_length() {
        let (latency, now) = (Arc::new(QueueLatency::default()), Instant::now());
        let pass = |since, is_in_line| drop(TimedRequests::begin("room", since, is_in_line, &latency));
        let long_ago = now.checked_sub(Duration::from_millis(200)).unwrap();
        // However long this test itself is held up, it has not begun yet.
        let to_come = now + Duration::from_secs(3_600);
        assert!(!latency.was_high(), "nobody came");
        pass(long_ago, true);
        pass(to_come, false);
        assert!(latency.was_high());
        assert!(!latency.was_high(), "what was told once is of then");
        pass(long_ago, true);
        pass(to_come, true);
        assert!(!latency.was_high(), "one of them came through quickly");
    }
}
