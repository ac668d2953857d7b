//! Detects requests whose nonce was used but whose outcome the replicas can no longer report.

use crate::output::{Output, RequestId};
use crate::pending::ReplicaSet;
use crate::pool::Pool;
use crate::timers::after_ms;
use outvote_types::client::ToReplica;
use outvote_types::{Instant, ReplicaId};

/// A pending lookup of one request's outcome.
#[derive(Debug)]
pub(crate) struct OutcomeLookup {
    id: u64,
    /// The replicas that responded that they have no result for the request.
    without_result: ReplicaSet,
}

impl Pool {
    /// Asks for the outcome of a request whose nonce has been used. It asks for the receipt,
    /// because that response echoes an ID. A NOTYET response has no ID, so it might concern another
    /// request or merely report the view timeout.
    pub(crate) fn look_up_outcome(&mut self, request_id: RequestId) {
        let fresh = OutcomeLookup { id: self.fresh_id(), without_result: ReplicaSet::default() };
        let id = self.outcome_lookups.entry(request_id).or_insert(fresh).id;
        for to in self.links.reachable() {
            let message =
                ToReplica::Receipt { id, session: request_id.session, nonce: request_id.nonce, index: 0 };
            self.outputs.push(Output::Send { to, message });
        }
    }

    /// Records that replica `from` has no result for lookup `id`.
    pub(crate) fn on_no_result(&mut self, from: ReplicaId, id: u64) {
        if let Some(lookup) = self.outcome_lookups.values_mut().find(|lookup| lookup.id == id) {
            lookup.without_result.add(from);
        }
    }

    /// Asks the replicas whether the session has advanced past this request's nonce. Call it when
    /// retrying a request, because [`Pool::is_outcome_gone`] depends on the answer.
    pub fn check_nonce_used(&mut self, now: Instant, request_id: RequestId) {
        let is_known =
            self.sessions.get(&request_id.session).is_none_or(|state| state.is_nonce_used(request_id.nonce));
        if !is_known && !self.next_nonces.contains_key(&request_id.session) {
            self.request_next_nonce(now, request_id.session);
        }
    }

    /// R3: returns true if the request's outcome can no longer be determined, for example after a
    /// move to other replicas.
    ///
    /// This is the case if its nonce has been known to be used for half a deadline, and a quorum
    /// has since reported having no result. Either this request or another one with its nonce was
    /// executed once, and it will never be executed again.
    #[must_use]
    pub fn is_outcome_gone(&self, now: Instant, request_id: &RequestId) -> bool {
        let pending =
            self.sessions.get(&request_id.session).and_then(|state| state.pending.get(&request_id.nonce));
        let Some(pending) = pending else { return false };
        let Some(lookup) = self.outcome_lookups.get(request_id) else { return false };
        let is_over = after_ms(pending.nonce_used_at, self.deadline_ms() / 2) <= now;
        is_over && lookup.without_result.count() >= self.keyring().quorum().quorum()
    }
}
