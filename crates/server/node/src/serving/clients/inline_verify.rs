//! Decides when to handle requests on the connection's own task, because waking a worker would cost
//! as much as the work. This applies to requests whose signatures are already known to be valid,
//! and occasionally to a single new signature.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The minimum interval between inline verifications, across all connections. Signatures that
/// arrive more often are batched by the workers, at less than half the cost each.
const EVERY: Duration = Duration::from_millis(1);

/// The time of the last inline verification.
#[derive(Clone, Debug, Default)]
pub(crate) struct InlineVerify(Arc<Mutex<Option<Instant>>>);

impl InlineVerify {
    /// Returns true if a message with `requests` requests and `signatures` unverified signatures
    /// should be handled inline. Otherwise, clients that resend a lot would fill the workers' queue
    /// with empty jobs and delay real verification.
    pub(super) fn needs_no_worker(&self, now: Instant, requests: usize, signatures: usize) -> bool {
        signatures == 0 || ((requests, signatures) == (1, 1) && self.may_verify_inline(now))
    }

    /// Returns true, and records the time, if an inline verification is allowed now.
    fn may_verify_inline(&self, now: Instant) -> bool {
        // The value is only a timestamp, which is valid even if the mutex is poisoned.
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let may = last.is_none_or(|last| now.saturating_duration_since(last) >= EVERY);
        if may {
            *last = Some(now);
        }
        may
    }
}

#[cfg(test)]
mod tests {
    use super::InlineVerify;
    use std::time::{Duration, Instant};

    // Signatures that arrive more often go to the workers, which verify them in batches.
    #[test]
    fn a_single_signature_per_millisecond_is_verified_inline() {
        let inline = InlineVerify::default();
        let now = Instant::now();
        let at = |us| now + Duration::from_micros(us);
        let may = [0, 999, 1_000, 1_500, 2_000].map(|us| inline.needs_no_worker(at(us), 1, 1));
        assert_eq!(may, [true, false, true, false, true]);
        let may = [(1, 2), (2, 1), (2, 2)].map(|(requests, signatures)| {
            // A multi-operation request whose author signed as well, one new request among others,
            // and two of them.
            inline.needs_no_worker(at(9_000), requests, signatures)
        });
        assert_eq!(may, [false; 3]);
    }

    // P8: they have nothing left to verify, so they delay no other request.
    // Faults: F-K04, F-K11
    #[test]
    fn repeated_requests_bypass_the_signature_queue() {
        let inline = InlineVerify::default();
        let now = Instant::now();
        assert!((1..=256).all(|requests| inline.needs_no_worker(now, requests, 0)));
        assert!(inline.needs_no_worker(now, 1, 1), "and take no lone one's place");
    }
}
