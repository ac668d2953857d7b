//! Remembers requests that were rejected as busy, so that later requests of the same session are
//! rejected too (P5).
//!
//! Requests execute in nonce order. A later request would only be ordered and then held, and the
//! session would stall until the rejected one is retried.

use crate::limits::{REFUSAL_COUNTS_US, REFUSAL_LASTS_US, REFUSALS_MAX};
use alloc::collections::BTreeMap;
use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{Instant, Nonce, PublicKey};

/// A request that was rejected as busy.
#[derive(Clone, Copy, Debug)]
struct BusyRejection {
    nonce: Nonce,
    /// When the request was first rejected.
    since: Instant,
    /// When the request was last rejected.
    at: Instant,
}

impl BusyRejection {
    const fn is_recent(&self, now: Instant) -> bool {
        now.since(self.at) <= REFUSAL_LASTS_US
    }
}

/// The recent rejections, by session.
#[derive(Debug, Default)]
pub(crate) struct BusyRejections {
    /// The lowest rejected request of each session.
    lowest: BTreeMap<PublicKey, BusyRejection>,
    /// When expired entries were last removed.
    swept: Instant,
}

impl BusyRejections {
    pub(crate) fn len(&self) -> usize {
        self.lowest.len()
    }

    /// Returns true if an earlier request of this session was rejected and has not been accepted
    /// since.
    pub(crate) fn precede(&self, session: &PublicKey, nonce: Nonce, now: Instant) -> bool {
        let refused = self.lowest.get(session);
        // A replayed request from long ago must not block the session's current requests.
        let is_behind = |lowest: Nonce| lowest < nonce && nonce.since(lowest) < NONCE_WINDOW;
        refused.is_some_and(|refused| is_behind(refused.nonce) && refused.is_recent(now))
    }

    /// Returns true if this request has been rejected repeatedly for a long time. That can apply to
    /// only one request per session.
    pub(crate) fn is_persistent(&self, session: &PublicKey, nonce: Nonce, now: Instant) -> bool {
        self.since(session, nonce, now).is_some_and(|since| now.since(since) >= REFUSAL_COUNTS_US)
    }

    /// Returns the time since which every attempt to submit this request has been rejected.
    fn since(&self, session: &PublicKey, nonce: Nonce, now: Instant) -> Option<Instant> {
        let refused = self.lowest.get(session)?;
        (refused.nonce == nonce && refused.is_recent(now)).then_some(refused.since)
    }

    /// Records that a request was rejected.
    pub(crate) fn add(&mut self, session: PublicKey, nonce: Nonce, now: Instant) {
        if self.precede(&session, nonce, now) {
            // Do not refresh the earlier rejection. It must expire if that request is never
            // retried.
            return;
        }
        if self.lowest.len() >= REFUSALS_MAX && now.since(self.swept) >= REFUSAL_LASTS_US / 4 {
            self.swept = now;
            self.lowest.retain(|_, refused| refused.is_recent(now));
        }
        // B1: when the table is full, later requests may be admitted and then held. That is
        // harmless, and also happens when requests arrive out of order.
        if self.lowest.len() < REFUSALS_MAX || self.lowest.contains_key(&session) {
            let since = self.since(&session, nonce, now).unwrap_or(now);
            self.lowest.insert(session, BusyRejection { nonce, since, at: now });
        }
    }

    /// Clears the rejection of a request that has now been accepted or committed.
    pub(crate) fn end(&mut self, session: &PublicKey, nonce: Nonce) {
        if self.lowest.get(session).is_some_and(|refused| refused.nonce == nonce) {
            self.lowest.remove(session);
        }
    }
}
