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
