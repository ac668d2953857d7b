//! The pool's timer queue.

use outvote_types::{Instant, PublicKey, ReplicaId};
use std::collections::BTreeSet;

/// The subject of a timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// A request's deadline, retransmission, or broadcast to all replicas.
    Request(PublicKey, u64),
    /// The end of a request's backoff after this replica responded "busy".
    Busy(PublicKey, u64, ReplicaId),
    /// A check for room in the window of a session that has queued requests.
    Queue(PublicKey),
    /// A lookup of a session's next nonce.
    NextNonce(PublicKey),
    /// A query.
    Query(u64),
    /// A request for a receipt.
    Receipt(u64),
}

/// All pending timers, earliest first. There are at most a few per request in flight.
#[derive(Debug, Default)]
pub(crate) struct Timers(BTreeSet<(Instant, Timer)>);

impl Timers {
    pub(crate) fn set(&mut self, at: Instant, timer: Timer) {
        self.0.insert((at, timer));
    }

    pub(crate) fn cancel(&mut self, at: Instant, timer: Timer) {
        self.0.remove(&(at, timer));
    }

    pub(crate) fn next(&self) -> Option<Instant> {
        self.0.first().map(|(at, _)| *at)
    }

    /// Removes and returns the earliest expired timer.
    pub(crate) fn pop_due(&mut self, now: Instant) -> Option<Timer> {
        if self.next()? > now {
            return None;
        }
        self.0.pop_first().map(|(_, timer)| timer)
    }
}

/// Returns the time `milliseconds` after `now`.
pub(crate) const fn after_ms(now: Instant, milliseconds: u64) -> Instant {
    now.plus(milliseconds.saturating_mul(1000))
}
