//! Withdraws requests that must not reach the replicas after a deadline. Otherwise the pool would
//! resend them until they have an outcome.

use crate::driver::{Driver, respond};
use crate::submission::SubmitResult;
use outvote_session::{Outcome, RequestId, SubmitError};
use outvote_types::{Instant, Request};
use std::time::SystemTime;

impl Driver {
    /// Submits a request, replacing any other request with the same nonce. If `until` is set, the
    /// request is withdrawn at that time.
    pub(crate) fn replace(
        &mut self,
        now: Instant,
        request: Request,
        until: Option<SystemTime>,
    ) -> Result<RequestId, SubmitError> {
        let request_id = RequestId { session: request.body.session, nonce: request.body.nonce };
        match self.pool.submit_signed(now, request.clone()) {
            Err(SubmitError::NonceTaken) => {
                self.withdraw(request_id);
                self.pool.submit_signed(now, request)?
            }
            submitted => submitted?,
        };
        if let Some(until) = until {
            self.expiries.insert(request_id, until);
        } else {
            self.expiries.remove(&request_id);
            // The nonce may have been used so long ago that no replica still reports a result for
            // it, so also ask for the session's next nonce.
            self.pool.check_nonce_used(now, request_id);
        }
        Ok(request_id)
    }

    /// Withdraws all expired requests. Uses the wall clock, which keeps running while a laptop
    /// sleeps.
    pub(crate) fn expire(&mut self) {
        let expired: Vec<_> = self.expiries.extract_if(.., |_, until| *until <= SystemTime::now()).collect();
        for (request_id, _) in expired {
            self.withdraw(request_id);
        }
    }

    fn withdraw(&mut self, request_id: RequestId) {
        self.pool.withdraw(request_id);
        self.batches.abandon(request_id);
        for responder in self.outcome_waiters.remove(&request_id).unwrap_or_default() {
            respond(responder, Ok(SubmitResult { ticket: request_id, outcome: Outcome::Pending }));
        }
    }
}
