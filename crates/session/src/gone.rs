//! Detects requests whose nonce was used but whose outcome the replicas can no longer report.

use crate::output::{Output, Ticket};
use crate::pending::Members;
use crate::pool::Pool;
use crate::timers::after_ms;
use outvote_types::client::ToReplica;
use outvote_types::{Instant, ReplicaId};

/// A pending lookup of one request's outcome.
#[derive(Debug)]
pub(crate) struct Inquiry {
    id: u64,
    /// The replicas that responded that they have no result for the request.
    silent: Members,
}

impl Pool {
    /// Asks for the outcome of a request whose nonce has been used. It asks for the receipt,
    /// because that response echoes an ID. A NOTYET response has no ID, so it might concern another
    /// request or merely report the view timeout.
    pub(crate) fn inquire(&mut self, ticket: Ticket) {
        let fresh = Inquiry { id: self.fresh_id(), silent: Members::default() };
        let id = self.inquiries.entry(ticket).or_insert(fresh).id;
        for to in self.links.reachable() {
            let message = ToReplica::Receipt { id, session: ticket.session, nonce: ticket.nonce, index: 0 };
            self.outputs.push(Output::Send { to, message });
        }
    }

    /// Records that replica `from` has no result for lookup `id`.
    pub(crate) fn on_silence(&mut self, from: ReplicaId, id: u64) {
        if let Some(inquiry) = self.inquiries.values_mut().find(|inquiry| inquiry.id == id) {
            inquiry.silent.add(from);
        }
    }

    /// Asks the replicas whether the session has advanced past this request's nonce. Call it when
    /// retrying a request, because [`Pool::is_outcome_gone`] depends on the answer.
    pub fn check_standing(&mut self, now: Instant, ticket: Ticket) {
        let is_known = self.sessions.get(&ticket.session).is_none_or(|state| state.has_passed(ticket.nonce));
        if !is_known && !self.next_nonces.contains_key(&ticket.session) {
            self.ask_standing(now, ticket.session);
        }
    }

    /// R3: returns true if the request's outcome can no longer be determined, for example after a
    /// move to other replicas.
    ///
    /// This is the case if its nonce has been known to be used for half a deadline, and a quorum
    /// has since reported having no result. Either this request or another one with its nonce was
    /// executed once, and it will never be executed again.
    #[must_use]
    pub fn is_outcome_gone(&self, now: Instant, ticket: &Ticket) -> bool {
        let pending = self.sessions.get(&ticket.session).and_then(|state| state.pending.get(&ticket.nonce));
        let (Some(pending), Some(inquiry)) = (pending, self.inquiries.get(ticket)) else { return false };
        let is_over = after_ms(pending.passed_at, self.deadline_ms() / 2) <= now;
        is_over && inquiry.silent.count() >= self.keyring().quorum().quorum()
    }
}
