//! Keeps the priority of established sessions from causing false suspicions, and false signals of
//! congestion (P15).

use super::{Pool, RequestKey, Source};
use crate::limits::PRIORITY_TURNS;
use crate::requests::session::PendingRequest;
use alloc::vec::Vec;
use outvote_types::Nonce;
use outvote_types::injected_bugs::{self, Bug};

impl Pool {
    /// P15: gives priority to a request that a peer has relayed, and to its session's earlier ones,
    /// if they wait among this replica's own clients. The peer now times that request (V2), and
    /// would suspect this leader if it waited ten times as long as the others.
    pub(crate) fn promote(&mut self, (key, relayed): &RequestKey) {
        // Until a session earns priority, all wait in one lane and get equal turns.
        if !self.uses_priority || injected_bugs::is_on(Bug::RelayedNewcomersWait) {
            return;
        }
        let Some(session) = self.sessions.get_mut(key) else { return };
        let is_due = |waiting: &PendingRequest| {
            waiting.source == Source::Own && !waiting.is_proposed && !waiting.has_priority
        };
        let due = session.waiting.iter().filter(|(nonce, waiting)| nonce <= relayed && is_due(waiting));
        let due: Vec<Nonce> = due.map(|(nonce, _)| nonce).collect();
        for nonce in due {
            let Some(waiting) = session.waiting.get_mut(nonce) else { continue };
            self.unproposed.remove(waiting);
            waiting.has_priority = true;
            self.unproposed.add(waiting);
        }
        // The lowest nonces stay the same, so no new request needs a relay timer.
        session.reschedule(key, &mut self.turns);
    }

    /// P15: returns the number of own clients' unproposed requests that count towards congestion.
    /// Newcomers hardly delay requests with priority, so they must not slow those clients down.
    ///
    /// While requests with priority are waiting, any other request therefore counts as a tenth of
    /// one.
    pub(crate) fn congestion(&self) -> usize {
        let (all, with_priority) = (self.unproposed_own(), self.unproposed.with_priority());
        if with_priority == 0 {
            return all;
        }
        with_priority.saturating_add(all.saturating_sub(with_priority) / (PRIORITY_TURNS + 1))
    }
}
