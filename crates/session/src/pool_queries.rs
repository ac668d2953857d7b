//! How a pool asks questions, until `f + 1` replicas answer alike.

use crate::output::{Output, QueryId};
use crate::pool::Pool;
use crate::pool_messages::REPEAT_MS;
use crate::query::{Query, Word};
use crate::signed_answer::SignedStatement;
use crate::timers::{Timer, after_ms};
use crate::verifier::ReplyVerifier;
use outvote_types::client::{SHARES_SIGNATURE, ToReplica, id_and_lead};
use outvote_types::limits::{MAX_OPERATION_BYTES, MAX_QUESTION_BYTES};
use outvote_types::reply::Outcome as SignedOutcome;
use outvote_types::{
    Answer, Blob, Challenge, Instant, Operation, PublicKey, ReplicaId, Sequence, Signed, StatusStatement,
    decode,
};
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

    pub(crate) fn new_query(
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

    pub(crate) fn keep_query(&mut self, query: Query) -> u64 {
        let id = self.fresh_id();
        self.timers.set(query.timer_at, Timer::Query(id));
        self.queries.insert(id, query);
        id
    }

    fn begin_query(&mut self, query: Query) -> QueryId {
        let id = self.keep_query(query);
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
            let last = self.lock_wishes.entry(to).or_default();
            *last = id.max(*last);
        }
        let message = query.message(id, self.keyring().quorum());
        self.outputs.extend(message.map(|message| Output::Send { to, message }));
    }

    /// R10: once for all questions that need it, under the id of the last of them.
    pub(crate) fn ask_for_locks(&mut self) {
        for (to, id) in core::mem::take(&mut self.lock_wishes) {
            let (highest, owed) = self.locks_owed.entry(to).or_default();
            (*highest, *owed) = (id.max(*highest), *owed + 1);
            // The link and the id show that a statement is new: it needs no challenge.
            let message = ToReplica::Inspect { id, what: Challenge::default().report_name() };
            self.outputs.push(Output::Send { to, message });
        }
    }

    fn send_to_all(&mut self, message: &ToReplica) {
        let all = self.links.reachable().into_iter();
        self.outputs.extend(all.map(|to| Output::Send { to, message: message.clone() }));
    }

    /// R10: a replica's word on its lock. Ids rise, so it was asked for after all questions up to
    /// this id had begun. It counts for no later one.
    pub(crate) fn on_statement(&mut self, now: Instant, from: ReplicaId, id: u64, json: &[u8]) {
        let Some((_, owed)) = self.locks_owed.get_mut(&from).filter(|(highest, _)| id <= *highest) else {
            return;
        };
        // An older replica says that it has no such report.
        let Ok(signed) = serde_json::from_slice::<SignedStatement>(json) else { return };
        let Some(statement) =
            decode(&signed.body.0).ok().filter(|body: &StatusStatement| body.replica == from)
        else {
            return self.distrust(from, "a statement that is not its own");
        };
        // B3: each takes a look at all open questions, so no more are taken than were asked for.
        let Some(fewer) = owed.checked_sub(1) else { return };
        *owed = fewer;
        let (quorum, earlier) = (self.keyring().quorum(), self.queries.range(..=id));
        let wanting = earlier.filter(|(_, query)| query.wants_lock(from, statement.locked, quorum));
        let wanting: Vec<u64> = wanting.map(|(id, _)| *id).collect();
        if wanting.is_empty() {
            return;
        }
        if signed.verify_with(self.verifier.keyring(), self.verifier.verify()).is_err() {
            return self.distrust(from, "a statement without its own valid signature");
        }
        // D17: it has forgotten what it voted for.
        if statement.may_vote {
            wanting.into_iter().for_each(|id| self.on_lock(now, from, id, statement.locked));
        }
    }

    fn on_lock(&mut self, now: Instant, from: ReplicaId, id: u64, locked: Sequence) {
        let quorum = self.keyring().quorum();
        let Some(query) = self.queries.get_mut(&id) else { return };
        let was_asked = query.floor(quorum).is_some();
        query.on_lock(from, locked);
        if was_asked {
            // The floor may have come down to answers that are here.
            self.try_decide(now, id);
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
        outcome: Signed<SignedOutcome>,
        answer: Answer,
    ) {
        self.on_word(now, from, id, (outcome, answer), |verifier, outcome| {
            verifier.is_answer_of(from, outcome)
        });
    }

    /// One replica's answer. `is_signed` is asked last, and only if it matters.
    pub(crate) fn on_word(
        &mut self,
        now: Instant,
        from: ReplicaId,
        id: u64,
        (outcome, answer): Word,
        is_signed: impl FnOnce(&ReplyVerifier, &Signed<SignedOutcome>) -> bool,
    ) {
        let (quorum, (id, lead)) = (self.keyring().quorum(), id_and_lead(id & !SHARES_SIGNATURE));
        let Some(query) = self.queries.get_mut(&id) else { return };
        let fits = query.fits(&outcome.body, &answer);
        if query.has(from) && query.ticket.is_none() && !fits {
            return;
        }
        if !fits || outcome.body.replica != from || !is_signed(&self.verifier, &outcome) {
            return self.distrust(from, "an answer that does not fit the question, or without its signature");
        }
        query.on_answer(lead, outcome, answer);
        self.try_decide(now, id);
        let Some(query) = self.queries.get_mut(&id).filter(|query| query.ticket.is_none()) else { return };
        if query.have_few_answered(quorum) {
            self.ask_the_others(id);
        } else if query.is_exhausted(quorum) {
            self.order_query(now, id);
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
        if query.few.is_some() {
            return self.on_late_read(now, id);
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
