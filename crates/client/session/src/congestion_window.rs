//! Congestion control: limits how many requests a session has in flight (P5). The window shrinks
//! when replicas are overloaded and grows as outcomes arrive.
//!
//! A session that immediately resends a rejected request gains nothing and crowds out others.
//! Sessions therefore share the replicas' capacity in the way that TCP connections share a network.
//! The window starts small and grows by one per outcome (slow start). On congestion it is halved,
//! and then grows by one per full window of outcomes.
//!
//! Congestion is signalled when replicas report long queues, or at the latest when they reject a
//! request. The early signal matters, because clients that only slow down once rejected send most
//! requests several times.

use outvote_types::Instant;
use outvote_types::limits::NONCE_WINDOW;

/// Minimum time between two reductions of the window, in microseconds. Replicas reject many
/// requests at once and may briefly keep reporting congestion after it has ended, and all of that
/// should count as one event.
const MIN_SHRINK_INTERVAL_US: u64 = 200_000;
/// After this many microseconds without congestion, the window grows as fast as in slow start
/// again.
const SLOW_START_AFTER_US: u64 = 1_000_000;
/// The delay in microseconds that a replica's full window adds to every request (P14).
const QUEUEING_US: u64 = 100_000;

/// The number of requests that a session may have in flight, based on the replicas' apparent
/// capacity.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CongestionWindow {
    requests: usize,
    /// The number of outcomes since the window last changed.
    outcomes: usize,
    /// The time of the last reduction.
    shrunk_at: Option<Instant>,
}

/// The initial window. It is small so that a thousand sessions starting together do not each send a
/// full window.
const INITIAL_WINDOW: usize = 4;
/// The maximum window.
const MAX_WINDOW: usize = NONCE_WINDOW as usize;

impl Default for CongestionWindow {
    fn default() -> Self {
        Self { requests: INITIAL_WINDOW, outcomes: 0, shrunk_at: None }
    }
}

impl CongestionWindow {
    pub(crate) const fn get(&self) -> usize {
        self.requests
    }

    /// Shrinks the window because replicas rejected a request while `sent_count` requests were in
    /// flight.
    pub(crate) fn on_rejection(&mut self, now: Instant, sent_count: usize) {
        self.shrink(now, sent_count, 1);
    }

    /// Shrinks the window because replicas reported congestion with the outcome of a request sent
    /// at `sent_at`. Ignores requests sent before the last reduction, because they carry no new
    /// information.
    ///
    /// An attacker needs only a few keys to cause congestion, but sessions take turns (P14), so the
    /// others' requests stay quick. The window therefore falls below its initial size only if this
    /// request took much longer than `fastest_us`, which shows that many sessions are waiting.
    pub(crate) fn on_congestion(
        &mut self,
        now: Instant,
        sent_at: Instant,
        sent_count: usize,
        fastest_us: u64,
    ) {
        let has_queued = now.since(sent_at) > fastest_us.saturating_add(QUEUEING_US);
        let minimum = if has_queued { 1 } else { INITIAL_WINDOW };
        if self.requests < minimum {
            // This session has a smaller window than a new session's, so let it recover.
            self.grow(now);
        } else if self.shrunk_at.is_none_or(|at| sent_at >= at) {
            self.shrink(now, sent_count, minimum);
        }
    }

    fn shrink(&mut self, now: Instant, sent_count: usize, minimum: usize) {
        if self.shrunk_at.is_none_or(|at| now.since(at) >= MIN_SHRINK_INTERVAL_US) {
            let requests = (self.requests.min(sent_count) / 2).max(minimum);
            *self = Self { requests, outcomes: 0, shrunk_at: Some(now) };
        }
    }

    /// Grows the window because an outcome arrived without a congestion signal.
    pub(crate) fn grow(&mut self, now: Instant) {
        self.outcomes += 1;
        let is_slow_start = self.shrunk_at.is_none_or(|at| now.since(at) >= SLOW_START_AFTER_US);
        if (is_slow_start || self.outcomes >= self.requests) && self.requests < MAX_WINDOW {
            self.requests += 1;
            self.outcomes = 0;
        }
    }
}
