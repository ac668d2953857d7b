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
const SHRINKS_EVERY_US: u64 = 200_000;
/// After this many microseconds without congestion, the window grows as fast as in slow start
/// again.
const CALM_AFTER_US: u64 = 1_000_000;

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
const FIRST: usize = 4;
/// The maximum window.
const MOST: usize = NONCE_WINDOW as usize;

impl Default for CongestionWindow {
    fn default() -> Self {
        Self { requests: FIRST, outcomes: 0, shrunk_at: None }
    }
}

impl CongestionWindow {
    pub(crate) const fn get(&self) -> usize {
        self.requests
    }

    /// Shrinks the window because replicas rejected a request while `under_way` requests were in
    /// flight.
    pub(crate) fn refuse(&mut self, now: Instant, under_way: usize) {
        self.shrink(now, under_way, 1);
    }

    /// Shrinks the window because replicas reported congestion with the outcome of a request sent
    /// at `sent_at`. Ignores requests sent before the last reduction, because they carry no new
    /// information.
    ///
    /// This signal never shrinks the window below its initial size: an attacker needs only a few
    /// keys to cause congestion, and a session with few requests in flight is not the cause.
    pub(crate) fn give_way(&mut self, now: Instant, sent_at: Instant, under_way: usize) {
        if self.requests < FIRST {
            // Earlier rejections have left this session with a smaller window than a new session's,
            // so let it recover.
            self.grow(now);
        } else if self.shrunk_at.is_none_or(|at| sent_at >= at) {
            self.shrink(now, under_way, FIRST);
        }
    }

    fn shrink(&mut self, now: Instant, under_way: usize, least: usize) {
        if self.shrunk_at.is_none_or(|at| now.since(at) >= SHRINKS_EVERY_US) {
            let requests = (self.requests.min(under_way) / 2).max(least);
            *self = Self { requests, outcomes: 0, shrunk_at: Some(now) };
        }
    }

    /// Grows the window because an outcome arrived without a congestion signal.
    pub(crate) fn grow(&mut self, now: Instant) {
        self.outcomes += 1;
        let is_calm = self.shrunk_at.is_none_or(|at| now.since(at) >= CALM_AFTER_US);
        if (is_calm || self.outcomes >= self.requests) && self.requests < MOST {
            (self.requests, self.outcomes) = (self.requests + 1, 0);
        }
    }
}
