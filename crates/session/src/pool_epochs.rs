//! A pool goes over to the next committee, with all that waits (H22).

use crate::links::Links;
use crate::output::{Output, Ticket};
use crate::pool::Pool;
use outvote_crypto::{Keyring, Lineage};
use outvote_types::{Instant, QuorumError};
use std::sync::Arc;

impl Pool {
    /// Goes on with the present committee of this lineage, with all links down. Requests keep their
    /// bytes, so each still runs once.
    ///
    /// # Errors
    /// When that committee has a size that agreement cannot serve.
    pub fn enter(&mut self, now: Instant, lineage: Lineage) -> Result<(), QuorumError> {
        self.links = Links::new(lineage.present().quorum()?, self.tunables.seed);
        self.verifier = self.verifier.with_keyring(Arc::new(Keyring::new(lineage.present().clone())));
        // A member's number may be another member's now. So nothing that one said counts on.
        self.outputs.retain(|output| !matches!(output, Output::Send { .. }));
        self.requests.clear();
        self.lock_wishes.clear();
        self.locks_owed.clear();
        self.inquiries.clear();
        self.queries.values_mut().for_each(|query| query.forget_answers());
        self.know_lineage(lineage);
        for session in self.next_nonces.keys().copied().collect::<Vec<_>>() {
            self.ask_standing(now, session);
        }
        let mut open = Vec::new();
        for (session, state) in &mut self.sessions {
            state.watched_by = Default::default();
            for (nonce, pending) in &mut state.pending {
                pending.forget_members();
                open.extend((!pending.parked).then_some(Ticket { session: *session, nonce: *nonce }));
            }
        }
        open.into_iter().for_each(|ticket| self.start(now, ticket));
        Ok(())
    }
}
