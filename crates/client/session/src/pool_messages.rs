//! The pool's handling of messages from replicas.

use crate::output::{Outcome, Output, ReceiptId, RequestId};
use crate::pending::{FollowUp, NONCE_REUSED_CODE, Pending};
use crate::pool::Pool;
use crate::tally::BlockResult;
use crate::timers::{Timer, after_ms};
use outvote_types::client::{Bundle, Hint, ProvenResult, ReceiptParts, ToClient, ToReplica};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Instant, Nonce, PublicKey, ReplicaId, Reply, Signed};
use std::sync::Arc;

/// The interval in milliseconds at which unanswered queries and lookups are repeated.
pub(crate) const REPEAT_MS: u64 = 200;

impl Pool {
    /// Handles a message from the authenticated connection to `from`.
    pub fn on_message(&mut self, now: Instant, from: ReplicaId, message: ToClient) {
        self.active_at.get_or_insert(now);
        match message {
            ToClient::Results { reply, hint, bundle } => {
                // Record the hint first, so that congestion control sees it when processing these
                // results. Resend to a new leader last, so that requests which just finished are
                // not resent.
                let has_moved = self.links.on_hint(now, from, hint);
                self.on_results(now, from, reply, bundle);
                if has_moved {
                    self.resend_all();
                }
            }
            ToClient::NotYet(hint) => self.on_hint(now, from, hint),
            ToClient::Welcome { cluster, hint, .. } => {
                if cluster == self.keyring().committee().cluster_id() {
                    self.on_hint(now, from, hint);
                } else {
                    self.report_misbehaviour(from, "a greeting from a different cluster");
                }
            }
            ToClient::Busy { session, nonce, retry_after_ms } => {
                self.on_busy(now, from, RequestId { session, nonce }, u64::from(retry_after_ms));
            }
            ToClient::Invalid { session, nonce, reason } => {
                self.on_invalid(now, from, RequestId { session, nonce }, &reason);
            }
            ToClient::Session { session, next, .. } => self.on_next_nonce(now, from, session, next),
            ToClient::Answer { id, outcome, answer } => self.on_answer(now, from, id, outcome, answer),
            ToClient::Answers { outcomes, answers } => {
                self.on_answers(now, from, outcomes, answers.into_inner())
            }
            ToClient::Receipt { id, parts } => self.on_receipt_parts(from, id, parts.map(|parts| *parts)),
            ToClient::Report { id, json } => self.on_statement(now, from, id, &json),
            // These messages are handled by a `BlockSubscriber`, or by the caller that contacted
            // this replica directly.
            ToClient::Block { .. }
            | ToClient::StreamGone { .. }
            | ToClient::Behaved { .. }
            | ToClient::News(_)
            | ToClient::Copied(_)
            | ToClient::Applied(_)
            | ToClient::Changed { .. }
            | ToClient::WatchRefused { .. }
            | ToClient::Blob(_) => {}
        }
    }

    pub(crate) fn report_misbehaviour(&mut self, replica: ReplicaId, why: &'static str) {
        self.outputs.push(Output::Misbehaviour { replica, why });
    }

    /// Handles a replica's report that a request is invalid. The report names only the nonce, so it
    /// may be a late report about an earlier request that released this nonce. Trusting it could
    /// make the user resubmit a request that was in fact executed, so the request is also checked
    /// locally.
    fn on_invalid(&mut self, now: Instant, from: ReplicaId, request_id: RequestId, reason: &[u8]) {
        let weak = self.keyring().quorum().weak();
        let Some(pending) = self
            .sessions
            .get_mut(&request_id.session)
            .and_then(|state| state.pending.get_mut(&request_id.nonce))
        else {
            return;
        };
        pending.on_invalid(from, reason);
        // N8: validity depends only on the request's bytes, so the client can check it too. Do so
        // only once enough reports have arrived to reject the request.
        if pending.is_invalid(weak) && self.verifier.is_valid_request(&pending.request) {
            return pending.forget_invalid();
        }
        self.settle(now, request_id);
    }

    fn on_results(&mut self, now: Instant, from: ReplicaId, reply: Signed<Reply>, bundle: Bundle) {
        let block_result = BlockResult::of(&reply.body);
        let weak = self.keyring().quorum().weak();
        let is_wanted = |result: &ProvenResult| {
            let state = self.sessions.get(&result.session);
            let pending = state.and_then(|state| state.pending.get(&result.nonce));
            pending.is_some_and(|pending| {
                pending.wants(from, result, &block_result) || pending.is_displaced(from, result)
            })
        };
        // R1: one signature and one Merkle proof cover all of these results. Skip verifying them if
        // no result is still needed.
        if !bundle.results.iter().any(is_wanted) {
            return;
        }
        if !self.verifier.is_reply_signed_by(from, &reply) {
            return self.report_misbehaviour(from, "a REPLY with an invalid signature");
        }
        // R2: the Merkle proof must lead from the results to the signed root.
        let is_covered = self.verifier.is_proven(&bundle, reply.body.result_root);
        if !is_covered {
            return self.report_misbehaviour(from, "results that do not match the signed result root");
        }
        let reply = Arc::new(reply);
        for result in bundle.results.into_inner() {
            let request_id = RequestId { session: result.session, nonce: result.nonce };
            let Some(pending) =
                self.sessions.get_mut(&request_id.session).and_then(|l| l.pending.get_mut(&request_id.nonce))
            else {
                continue;
            };
            if !pending.wants(from, &result, &block_result) {
                if pending.on_other(from, &result) {
                    self.settle(now, request_id);
                }
                continue;
            }
            match pending.on_result(&reply, result) {
                FollowUp::Nothing => self.settle(now, request_id),
                FollowUp::AskOriginal => {
                    let message = ToReplica::Ask { session: request_id.session, nonce: request_id.nonce };
                    self.outputs.push(Output::Send { to: from, message });
                }
                FollowUp::NotHeld => pending.on_not_held(from, weak),
            }
        }
    }

    /// Reports a request's outcome if enough replicas agree on it.
    fn settle(&mut self, now: Instant, request_id: RequestId) {
        // R2, R3: require f + 1 replicas, so that at least one is honest.
        let weak =
            if injected_bugs::is_on(Bug::OneWordIsEnough) { 1 } else { self.keyring().quorum().weak() };
        let state = self.sessions.get(&request_id.session);
        let Some(pending) = state.and_then(|state| state.pending.get(&request_id.nonce)) else { return };
        if let Some(batch) = pending.batch_results(request_id, weak) {
            self.remove_decided(now, request_id);
            self.record_seen(batch.sequence);
            self.outputs.push(Output::BatchExecuted(batch));
            return self.send_deferred(now, request_id.session);
        }
        let Some(outcome) = pending.outcome(weak) else { return };
        let Some(pending) = self.remove_decided(now, request_id) else { return };
        let Some(state) = self.sessions.get_mut(&request_id.session) else { return };
        // E2: only an invalid request leaves its nonce unused. A rejection by the application uses
        // up the nonce, whatever its error code.
        if pending.is_invalid(weak) || injected_bugs::is_on(Bug::RetriesUnderNewNonce) {
            state.release(request_id.nonce);
        }
        if pending.is_reported_pending {
            state.store_late(request_id.nonce, outcome.clone());
        }
        // A rejection counts too. After a session's end (E29), for example, a query must show all
        // of the session's executed requests.
        if let Some(sequence) = pending.decided_at(weak) {
            self.record_seen(sequence);
        }
        let is_behind = matches!(&outcome, Outcome::Rejected(reason) if reason.code == NONCE_REUSED_CODE);
        if is_behind && !self.next_nonces.contains_key(&request_id.session) {
            // Another program with this key may have used many more nonces. Fetch the next nonce
            // again, so that later requests are not rejected too.
            self.request_next_nonce(now, request_id.session);
        }
        if pending.is_reported_pending {
            self.outputs.push(Output::Late { request_id });
        } else {
            self.outputs.push(Output::Finished { request_id, outcome });
        }
        self.send_deferred(now, request_id.session);
    }

    /// Removes a request that has an outcome, cancels its timer and updates the congestion window.
    fn remove_decided(&mut self, now: Instant, request_id: RequestId) -> Option<Pending> {
        let state = self.sessions.get_mut(&request_id.session)?;
        let pending = state.pending.remove(&request_id.nonce)?;
        self.outcome_lookups.remove(&request_id);
        self.busy_replicas.clear();
        // The outcome of a repeated request may belong to an earlier transmission.
        if pending.is_sent && !pending.is_broadcast {
            self.fastest_us = self.fastest_us.min(now.since(pending.sent_at));
            self.transit.on_outcome(pending.bytes_in_flight, now.since(pending.sent_at));
        }
        state.on_outcome(now, &pending, self.links.is_congested_since(pending.sent_at), self.fastest_us);
        self.timers.cancel(pending.timer_at, Timer::Request(request_id.session, request_id.nonce.0));
        Some(pending)
    }

    /// Returns true if the replicas disagree about this request's result more than `f` liars could
    /// explain. The request was executed, and the usual cause is a non-deterministic application.
    /// The request gets no outcome while the disagreement lasts.
    #[must_use]
    pub fn is_contradicted(&self, request_id: &RequestId) -> bool {
        let pending =
            self.sessions.get(&request_id.session).and_then(|state| state.pending.get(&request_id.nonce));
        pending.is_some_and(|pending| pending.is_contradicted(self.keyring().quorum().f()))
    }

    /// Handles a replica's hint. If the probable leader has changed, resends the requests in flight
    /// immediately.
    fn on_hint(&mut self, now: Instant, from: ReplicaId, hint: Hint) {
        if self.links.on_hint(now, from, hint) {
            self.resend_all();
        }
    }

    fn on_next_nonce(&mut self, now: Instant, from: ReplicaId, session: PublicKey, next: Nonce) {
        let weak = self.keyring().quorum().weak();
        if let Some(lookup) = self.next_nonces.get_mut(&session) {
            let is_new = !lookup.has(from);
            lookup.on_answer(from, next);
            if is_new && lookup.count() == weak {
                self.round_trip.record(now, lookup.asked_at);
            }
            self.try_ready(now, session);
        }
    }

    fn try_ready(&mut self, now: Instant, session: PublicKey) {
        let quorum = self.keyring().quorum();
        let Some(lookup) = self.next_nonces.get(&session) else { return };
        let leader = self.transit.is_measured().then(|| self.links.leader());
        let Some(next) = lookup.decided(quorum, leader, now) else { return };
        self.next_nonces.remove(&session);
        let Some(state) = self.sessions.get_mut(&session) else { return };
        let was_ready = state.is_ready();
        state.on_reported_next_nonce(now, next);
        let passed = state.pending.keys().next().copied().filter(|nonce| *nonce < next);
        if !was_ready {
            self.outputs.push(Output::Ready { session, next });
        } else if let Some(nonce) = passed {
            // This request's nonce has been used, so it no longer blocks later requests and the
            // session may have room.
            self.outputs.push(Output::Late { request_id: RequestId { session, nonce } });
        }
    }

    pub(crate) fn on_next_nonce_timer(&mut self, now: Instant, session: PublicKey) {
        self.try_ready(now, session);
        let reachable = self.links.reachable();
        let Some(lookup) = self.next_nonces.get_mut(&session) else { return };
        if now < lookup.retry_at {
            return;
        }
        lookup.retry_at = after_ms(now, self.tunables.retransmit_ms);
        self.timers.set(lookup.retry_at, Timer::NextNonce(session));
        // Ask all replicas again, because their earlier responses may be outdated.
        for to in reachable {
            self.outputs.push(Output::Send { to, message: ToReplica::Session(session) });
        }
    }

    fn on_receipt_parts(&mut self, from: ReplicaId, id: u64, parts: Option<ReceiptParts>) {
        if parts.is_none() {
            self.on_no_result(from, id);
        }
        let Some(receipt_request) = self.receipt_requests.get_mut(&id) else { return };
        // The timer asks again if a replica has no parts yet. Only accept a replica's first parts,
        // because each new set would trigger verifying dozens of signatures again.
        let Some(parts) = parts.filter(|_| !receipt_request.has(from)) else { return };
        if !receipt_request.on_parts(from, parts) {
            self.report_misbehaviour(from, "receipt parts that were not requested");
            return;
        }
        if let Some(receipt) =
            self.lineage.as_ref().and_then(|all| receipt_request.build(all, self.verifier.verify()))
        {
            let at = receipt_request.retry_at;
            self.receipt_requests.remove(&id);
            self.timers.cancel(at, Timer::Receipt(id));
            self.outputs.push(Output::Receipt { receipt: ReceiptId(id), result: Some(Box::new(receipt)) });
        }
    }

    pub(crate) fn on_receipt_timer(&mut self, now: Instant, id: u64) {
        let reachable = self.links.reachable();
        let Some(receipt_request) = self.receipt_requests.get_mut(&id) else { return };
        if now >= receipt_request.deadline {
            self.receipt_requests.remove(&id);
            self.outputs.push(Output::Receipt { receipt: ReceiptId(id), result: None });
            return;
        }
        let repeat_ms = REPEAT_MS.max(self.transit.response_ms());
        receipt_request.retry_at = after_ms(now, repeat_ms).min(receipt_request.deadline);
        self.timers.set(receipt_request.retry_at, Timer::Receipt(id));
        for to in reachable.into_iter().filter(|to| !receipt_request.has(*to)) {
            self.outputs.push(Output::Send { to, message: receipt_request.ask.clone() });
        }
    }
}
