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
pub struct QueueLatency(AtomicU64);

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
