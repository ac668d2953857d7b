//! Withdraws requests that must not reach the replicas after a deadline. Otherwise the pool would
//! resend them until they have an outcome.

use crate::driver::{Driver, respond};
use crate::submission::Finished;
use outvote_session::{Outcome, SubmitError, Ticket};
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
    ) -> Result<Ticket, SubmitError> {
        let ticket = Ticket { session: request.body.session, nonce: request.body.nonce };
        match self.pool.submit_signed(now, request.clone()) {
            Err(SubmitError::NonceTaken) => {
                self.withdraw(ticket);
                self.pool.submit_signed(now, request)?
            }
            submitted => submitted?,
        };
        if let Some(until) = until {
            self.expiries.insert(ticket, until);
        } else {
            self.expiries.remove(&ticket);
            // The nonce may have been used so long ago that no replica still reports a result for
            // it, so also ask for the session's next nonce.
            self.pool.check_standing(now, ticket);
        }
        Ok(ticket)
    }

    /// Withdraws all expired requests. Uses the wall clock, which keeps running while a laptop
    /// sleeps.
    pub(crate) fn expire(&mut self) {
        let expired: Vec<_> = self.expiries.extract_if(.., |_, until| *until <= SystemTime::now()).collect();
        for (ticket, _) in expired {
            self.withdraw(ticket);
        }
    }

    fn withdraw(&mut self, ticket: Ticket) {
        self.pool.withdraw(ticket);
        self.batches.abandon(ticket);
        for answer in self.finishing.remove(&ticket).unwrap_or_default() {
            respond(answer, Ok(Finished { ticket, outcome: Outcome::Pending }));
        }
    }
}
