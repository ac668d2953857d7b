//! The pool's handling of queries, which it repeats until `f + 1` replicas give the same response.

use crate::output::{Output, QueryId};
use crate::pool::Pool;
use crate::query::{BlockResult, Query};
use crate::signed_answer::SignedStatement;
use crate::timers::{Timer, after_ms};
use crate::verifier::ReplyVerifier;
use outvote_types::client::{SHARES_SIGNATURE, ToReplica, id_and_lead};
use outvote_types::limits::{MAX_OPERATION_BYTES, MAX_QUERY_BYTES};
use outvote_types::reply::ResponseStatement;
use outvote_types::{Answer, Challenge, Instant, ReplicaId, Sequence, Signed, StatusStatement, decode};
use std::collections::BTreeMap;

impl Pool {
    /// Sends a query to all replicas. The result arrives as [`Output::Answered`]. Returns `None` if
    /// the query exceeds the size limit.
    ///
    /// The response reflects at least the state at `min_sequence`. Pass [`Pool::seen`] to read your
    /// own writes.
    pub fn query(&mut self, now: Instant, bytes: Vec<u8>, min_sequence: Sequence) -> Option<QueryId> {
        let query = self.new_query(now, bytes, min_sequence)?;
        Some(self.begin_query(query))
    }

    /// Like `query`, but linearizable: the response reflects every write that was confirmed to any
    /// client before this call (R10). This needs a quorum of reachable replicas, but no round of
    /// consensus.
    pub fn query_latest(&mut self, now: Instant, bytes: Vec<u8>) -> Option<QueryId> {
        let mut query = self.new_query(now, bytes, self.seen())?;
        query.locks = Some(BTreeMap::new());
        Some(self.begin_query(query))
    }

    /// R17: like `query_latest`, but asks for the response together with the locks. That saves a
    /// round trip, unless a replica's response turns out to be too old and must be fetched again.
    #[doc(hidden)]
    pub fn query_latest_eagerly(&mut self, now: Instant, bytes: Vec<u8>) -> Option<QueryId> {
        let mut query = self.new_query(now, bytes, self.seen())?;
        query.locks = Some(BTreeMap::new());
        query.is_eager = true;
        Some(self.begin_query(query))
    }

    pub(crate) fn new_query(&self, now: Instant, bytes: Vec<u8>, min_sequence: Sequence) -> Option<Query> {
        let deadline = after_ms(now, self.deadline_ms());
        let repeat_at = after_ms(now, self.tunables.query_patience_ms.max(self.transit.response_ms()));
        let fits = bytes.len() <= MAX_QUERY_BYTES.min(MAX_OPERATION_BYTES);
        fits.then(|| Query::new(bytes, min_sequence, now, deadline, repeat_at))
    }

    pub(crate) fn insert_query(&mut self, query: Query) -> u64 {
        let id = self.fresh_id();
        self.timers.set(query.timer_at, Timer::Query(id));
        self.queries.insert(id, query);
        id
    }

    fn begin_query(&mut self, query: Query) -> QueryId {
        let id = self.insert_query(query);
        for to in self.links.reachable() {
            self.send_query(to, id);
        }
        QueryId(id)
    }

    pub(crate) fn move_query_timer(&mut self, id: u64, at: Instant) {
        let Some(query) = self.queries.get_mut(&id) else { return };
        self.timers.cancel(core::mem::replace(&mut query.timer_at, at), Timer::Query(id));
        self.timers.set(at, Timer::Query(id));
    }

    pub(crate) fn send_query(&mut self, to: ReplicaId, id: u64) {
        let Some(query) = self.queries.get(&id) else { return };
        if query.locks.is_some() {
            let last = self.lock_requests.entry(to).or_default();
            *last = id.max(*last);
        }
        let message = query.message(id, self.keyring().quorum()).or_else(|| query.eager_message(id, to));
        self.outputs.extend(message.map(|message| Output::Send { to, message }));
    }

    /// R10: asks each replica for its lock once on behalf of all queries that need it, using the
    /// latest query's ID.
    pub(crate) fn ask_for_locks(&mut self) {
        for (to, id) in core::mem::take(&mut self.lock_requests) {
            let (highest, outstanding) = self.locks_outstanding.entry(to).or_default();
            *highest = id.max(*highest);
            *outstanding += 1;
            // No challenge is needed, because the authenticated connection and the ID already show
            // that the statement is fresh.
            let message = ToReplica::Inspect { id, what: Challenge::default().report_name() };
            self.outputs.push(Output::Send { to, message });
        }
    }

    fn send_to_all(&mut self, message: &ToReplica) {
        let all = self.links.reachable().into_iter();
        self.outputs.extend(all.map(|to| Output::Send { to, message: message.clone() }));
    }

    /// R10: handles a status statement that reports a replica's lock. IDs increase, so the
    /// statement was requested after all queries up to `id` had started. It must not be used for
    /// later queries.
    pub(crate) fn on_statement(&mut self, now: Instant, from: ReplicaId, id: u64, json: &[u8]) {
        let Some((_, outstanding)) =
            self.locks_outstanding.get_mut(&from).filter(|(highest, _)| id <= *highest)
        else {
            return;
        };
        let Ok(signed) = serde_json::from_slice::<SignedStatement>(json) else { return };
        let Some(statement) =
            decode(&signed.body.0).ok().filter(|body: &StatusStatement| body.replica == from)
        else {
            return self.report_misbehaviour(from, "a status statement for a different replica or challenge");
        };
        // B3: each statement costs a scan of all pending queries, so accept no more statements than
        // were requested.
        let Some(fewer) = outstanding.checked_sub(1) else { return };
        *outstanding = fewer;
        let quorum = self.keyring().quorum();
        let earlier = self.queries.range(..=id);
        let wanting = earlier.filter(|(_, query)| query.wants_lock(from, statement.locked, quorum));
        let wanting: Vec<u64> = wanting.map(|(id, _)| *id).collect();
        if wanting.is_empty() {
            return;
        }
        if signed.verify_with(self.verifier.keyring(), self.verifier.verify()).is_err() {
            return self.report_misbehaviour(from, "a status statement with an invalid signature");
        }
        // D17: ignore the lock of a replica that has lost the record of its votes.
        if statement.may_vote {
            wanting.into_iter().for_each(|id| self.on_lock(now, from, id, statement.locked));
        }
    }

    fn on_lock(&mut self, now: Instant, from: ReplicaId, id: u64, locked: Sequence) {
        let quorum = self.keyring().quorum();
        let Some(query) = self.queries.get_mut(&id) else { return };
        if query.on_heard(from, quorum.weak()) {
            self.round_trip.record(now, query.asked_at);
        }
        let was_asked = query.floor(quorum).is_some();
        query.on_lock(from, locked);
        if was_asked {
            // The lower bound may have dropped far enough for the responses that have already
            // arrived.
            self.try_decide(now, id);
        } else if query.is_eager {
            self.decide_or_ask_again(now, id);
        } else if query.is_read {
            self.reads.fresh.extend(query.floor(quorum).map(|_| (now, id)));
        } else if let Some(message) = query.message(id, quorum) {
            self.send_to_all(&message);
        }
    }

    pub(crate) fn on_answer(
        &mut self,
        now: Instant,
        from: ReplicaId,
        id: u64,
        outcome: Signed<ResponseStatement>,
        answer: Answer,
    ) {
        self.on_response(now, from, id, (outcome, answer), |verifier, outcome| {
            verifier.is_response_signed_by(from, outcome)
        });
    }

    /// Handles one replica's response to a query. `is_signed` is expensive, so it is called last
    /// and only if necessary.
    pub(crate) fn on_response(
        &mut self,
        now: Instant,
        from: ReplicaId,
        id: u64,
        (outcome, answer): BlockResult,
        is_signed: impl FnOnce(&ReplyVerifier, &Signed<ResponseStatement>) -> bool,
    ) {
        let quorum = self.keyring().quorum();
        let (id, lead) = id_and_lead(id & !SHARES_SIGNATURE);
        let Some(query) = self.queries.get_mut(&id) else { return };
        let fits = query.fits(&outcome.body, &answer);
        if query.has(from) && !fits {
            return;
        }
        if !fits || outcome.body.replica != from || !is_signed(&self.verifier, &outcome) {
            return self.report_misbehaviour(
                from,
                "a response that does not match the query or has an invalid signature",
            );
        }
        if query.on_heard(from, quorum.weak()) {
            self.round_trip.record(now, query.asked_at);
        }
        query.on_answer(lead, outcome, answer);
        self.decide_or_ask_again(now, id);
    }

    fn decide_or_ask_again(&mut self, now: Instant, id: u64) {
        let quorum = self.keyring().quorum();
        self.try_decide(now, id);
        let Some(query) = self.queries.get_mut(&id) else { return };
        if query.is_eager && query.floor(quorum).is_none() {
            return;
        }
        for to in query.take_outdated(quorum) {
            self.outputs.extend(query.message(id, quorum).map(|message| Output::Send { to, message }));
        }
        if query.has_subset_responded(quorum) {
            self.query_remaining_replicas(id);
        } else if let Some(message) = query.next_round(id, quorum) {
            self.send_to_all(&message);
        }
    }

    fn try_decide(&mut self, now: Instant, id: u64) {
        let Some(query) = self.queries.get(&id) else { return };
        let Some(answer) = query.decided(self.keyring().quorum()) else { return };
        if let Some(asked_at) = query.asked_of_all_at {
            self.reads.on_answered(now, asked_at);
        }
        self.timers.cancel(query.timer_at, Timer::Query(id));
        self.queries.remove(&id);
        // R7: remember this sequence number, so that later queries never return older state. An
        // honest replica has reached it, so it is real.
        self.record_seen(answer.sequence);
        self.outputs.push(Output::Answered { query: QueryId(id), answer: Some(answer) });
    }

    pub(crate) fn on_query_timer(&mut self, now: Instant, id: u64) {
        let Some(query) = self.queries.get(&id) else { return };
        if now >= query.deadline {
            self.queries.remove(&id);
            self.outputs.push(Output::Answered { query: QueryId(id), answer: None });
            return;
        }
        if query.few.is_some() {
            return self.on_late_read(now, id);
        }
        let mut repeat_ms = self.round_trip.repeat_ms();
        if query.lacks_responses(self.keyring().quorum()) {
            repeat_ms = repeat_ms.max(self.transit.backoff_ms(now.since(query.asked_at)));
        }
        let Some(query) = self.queries.get_mut(&id) else { return };
        query.timer_at = after_ms(now, repeat_ms).min(query.deadline);
        self.timers.set(query.timer_at, Timer::Query(id));
        query.on_repeated();
        for to in self.links.reachable() {
            self.send_query(to, id);
        }
    }
}
