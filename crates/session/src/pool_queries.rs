//! How a pool asks questions, until `f + 1` replicas answer alike.

use crate::output::{Output, QueryId};
use crate::pool::Pool;
use crate::pool_messages::REPEAT_MS;
use crate::query::Query;
use crate::signed_answer::SignedStatement;
use crate::timers::{Timer, after_ms};
use outvote_types::client::{ToReplica, id_and_lead};
use outvote_types::limits::{MAX_OPERATION_BYTES, MAX_QUESTION_BYTES};
use outvote_types::reply::Outcome as SignedOutcome;
use outvote_types::{Answer, Blob, Challenge, Instant, Operation, PublicKey, ReplicaId, Sequence, Signed};
use std::collections::BTreeMap;

impl Pool {
    /// Asks a question at every replica; [`Output::Answered`] follows. With `via`, the question is
    /// ordered in that session if the replicas do not agree in time. `min_sequence` demands an
    /// answer at least that new; pass [`Pool::seen`] to read one's own writes. `None` when the
    /// question is longer than replicas take.
    pub fn query(
        &mut self,
        now: Instant,
        via: Option<PublicKey>,
        question: Vec<u8>,
        min_sequence: Sequence,
    ) -> Option<QueryId> {
        let query = self.new_query(now, via, question, min_sequence)?;
        Some(self.begin_query(query))
    }

    /// The same for an answer that shows all that anybody was told before now (R10). A quorum has
    /// to be reached for it, but nobody votes.
    pub fn query_latest(
        &mut self,
        now: Instant,
        via: Option<PublicKey>,
        question: Vec<u8>,
    ) -> Option<QueryId> {
        let mut query = self.new_query(now, via, question, self.seen())?;
        query.locks = Some(BTreeMap::new());
        Some(self.begin_query(query))
    }

    fn new_query(
        &self,
        now: Instant,
        via: Option<PublicKey>,
        question: Vec<u8>,
        min_sequence: Sequence,
    ) -> Option<Query> {
        let deadline = after_ms(now, self.deadline_ms());
        let order_at = after_ms(now, self.tunables.query_patience_ms);
        let fits = question.len() <= MAX_QUESTION_BYTES.min(MAX_OPERATION_BYTES);
        fits.then(|| Query::new(question, min_sequence, via, deadline, order_at))
    }

    fn begin_query(&mut self, query: Query) -> QueryId {
        let id = self.fresh_id();
        self.timers.set(query.timer_at, Timer::Query(id));
        self.queries.insert(id, query);
        for to in self.links.reachable() {
            self.send_query(to, id);
        }
        QueryId(id)
    }

    pub(crate) fn send_query(&mut self, to: ReplicaId, id: u64) {
        let Some(query) = self.queries.get(&id) else { return };
        // The link and the id show that a statement is new: it needs no challenge.
        let what = || Challenge::default().report_name();
        let for_lock = query.locks.as_ref().map(|_| ToReplica::Inspect { id, what: what() });
        let messages = for_lock.into_iter().chain(query.message(id, self.keyring().quorum()));
        self.outputs.extend(messages.map(|message| Output::Send { to, message }));
    }

    fn send_to_all(&mut self, message: &ToReplica) {
        let all = self.links.reachable().into_iter();
        self.outputs.extend(all.map(|to| Output::Send { to, message: message.clone() }));
    }

    /// R10: a replica's word on its lock.
    pub(crate) fn on_statement(&mut self, from: ReplicaId, id: u64, json: &[u8]) {
        let quorum = self.keyring().quorum();
        let Some(query) = self.queries.get_mut(&id).filter(|query| query.locks.is_some()) else { return };
        // An older replica says that it has no such report.
        let Ok(signed) = serde_json::from_slice::<SignedStatement>(json) else { return };
        let statement = signed.verify_with(self.verifier.keyring(), self.verifier.verify());
        let Some(statement) = statement.ok().filter(|statement| statement.replica == from) else {
            return self.distrust(from, "a statement without its own valid signature");
        };
        // D17: it has forgotten what it voted for.
        if !statement.may_vote {
            return;
        }
        let was_asked = query.floor(quorum).is_some();
        query.on_lock(from, statement.locked);
        if was_asked {
            // The floor may have come down to answers that are here.
            self.try_decide(id);
        } else if let Some(message) = query.message(id, quorum) {
            self.send_to_all(&message);
        }
    }

    pub(crate) fn on_answer(
        &mut self,
        now: Instant,
        from: ReplicaId,
        id: u64,
        outcome: Signed<SignedOutcome>,
        answer: Answer,
    ) {
        let (quorum, (id, lead)) = (self.keyring().quorum(), id_and_lead(id));
        let Some(query) = self.queries.get_mut(&id) else { return };
        let fits = query.fits(&outcome.body, &answer);
        if query.has(from) && query.ticket.is_none() && !fits {
            return;
        }
        if !fits || !self.verifier.is_answer_of(from, &outcome) {
            return self.distrust(from, "an answer that does not fit the question, or without its signature");
        }
        query.on_answer(lead, outcome, answer);
        self.try_decide(id);
        let Some(query) = self.queries.get_mut(&id).filter(|query| query.ticket.is_none()) else { return };
        if query.is_exhausted(quorum) {
            self.order_query(now, id);
        } else if let Some(message) = query.next_round(id, quorum) {
            self.send_to_all(&message);
        }
    }

    fn try_decide(&mut self, id: u64) {
        let Some(query) = self.queries.get(&id) else { return };
        let Some(answer) = query.decided(self.keyring().quorum()) else { return };
        self.timers.cancel(query.timer_at, Timer::Query(id));
        self.queries.remove(&id);
        // R7: a client that has seen this state is shown none from before it. One of those who say
        // so is honest, so it exists.
        self.note_seen(answer.sequence);
        self.outputs.push(Output::Answered { query: QueryId(id), answer: Some(answer) });
    }

    /// R7: replicas did not agree in time, so the question takes its place in the order.
    fn order_query(&mut self, now: Instant, id: u64) {
        let Some((via, question)) =
            self.queries.get(&id).and_then(|query| query.via.map(|via| (via, query.question.clone())))
        else {
            return;
        };
        let Some(payload) = Blob::new(question) else { return };
        let operation = Operation { author: None, query: true, payload };
        // A full window is no failure: the query's timer tries again.
        if let Ok(ticket) = self.submit(now, &via, vec![operation]) {
            self.ordered.insert(ticket, id);
            if let Some(query) = self.queries.get_mut(&id) {
                query.ticket = Some(ticket);
            }
        }
    }

    pub(crate) fn on_query_timer(&mut self, now: Instant, id: u64) {
        let Some(query) = self.queries.get(&id) else { return };
        // An ordered question ends with its request.
        if query.ticket.is_some() {
            return;
        }
        if now >= query.deadline {
            self.queries.remove(&id);
            self.outputs.push(Output::Answered { query: QueryId(id), answer: None });
            return;
        }
        if now >= query.order_at && query.via.is_some() {
            self.order_query(now, id);
        }
        let Some(query) = self.queries.get_mut(&id).filter(|query| query.ticket.is_none()) else {
            return;
        };
        query.timer_at = after_ms(now, REPEAT_MS).min(query.deadline);
        self.timers.set(query.timer_at, Timer::Query(id));
        query.on_repeated();
        // Also where its session has no room for it: replicas may agree by now.
        for to in self.links.reachable() {
            self.send_query(to, id);
        }
    }
}
