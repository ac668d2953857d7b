//! Switches a pool and its pending work to a new committee after a membership change (H22).

use crate::links::Links;
use crate::output::{Output, RequestId};
use crate::pool::Pool;
use outvote_crypto::{CommitteeChain, Keyring};
use outvote_types::{Instant, QuorumError};
use std::sync::Arc;

impl Pool {
    /// Switches to the current committee of `lineage`. All connections are then considered down.
    /// Pending requests are resent unchanged, so each is still executed at most once.
    ///
    /// # Errors
    /// Fails if the new committee's size is not supported in its mode.
    pub fn switch_committee(&mut self, now: Instant, lineage: CommitteeChain) -> Result<(), QuorumError> {
        self.links = Links::new(lineage.present().quorum()?, self.tunables.seed);
        self.verifier = self.verifier.with_keyring(Arc::new(Keyring::new(lineage.present().clone())));
        // Replica IDs may now belong to different replicas, so discard everything that is keyed by
        // them.
        self.outputs.retain(|output| !matches!(output, Output::Send { .. }));
        self.requests.clear();
        self.lock_requests.clear();
        self.locks_outstanding.clear();
        self.outcome_lookups.clear();
        self.queries.values_mut().for_each(|query| query.forget_answers());
        self.set_committee_chain(lineage);
        for session in self.next_nonces.keys().copied().collect::<Vec<_>>() {
            self.request_next_nonce(now, session);
        }
        let mut open = Vec::new();
        for (session, state) in &mut self.sessions {
            state.watched_by = Default::default();
            for (nonce, pending) in &mut state.pending {
                pending.forget_members();
                open.extend((!pending.parked).then_some(RequestId { session: *session, nonce: *nonce }));
            }
        }
        open.into_iter().for_each(|request_id| self.start(now, request_id));
        Ok(())
    }
}
