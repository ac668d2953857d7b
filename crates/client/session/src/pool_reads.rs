//! Reads: queries that need no transferable proof, so a replica can sign many responses at once
//! (R12).

use crate::output::{Output, QueryId};
use crate::pending::ReplicaSet;
use crate::pool::Pool;
use crate::timers::after_ms;
use outvote_types::client::{SHARES_SIGNATURE, id_and_lead};
use outvote_types::reply::QueryResponses;
use outvote_types::{Answer, Instant, ReplicaId, Signature, Signed};

/// The number of queries in flight at which reads start going to only `f + 1` replicas first. With
/// fewer, the saved work is not worth the risk of waiting for a slow replica.
const TARGETED_READS_FROM: usize = 8;
/// The lower and upper bound, in milliseconds, on how long to wait for the first `f + 1` replicas
/// before asking the others. Within these bounds, the wait is twice the latency of a recent read
/// sent to all replicas, which a liar cannot prolong. A fixed wait would double the queries to a
/// cluster that is already slow under load.
const READ_TIMEOUT_RANGE_MS: (u64, u64) = (50, 400);
/// How many milliseconds a measured read latency remains valid.
const LATENCY_VALID_MS: u64 = 10_000;
/// How many milliseconds reads go to all replicas after a timeout, so that an unresponsive replica
/// delays only a few reads.
const BROADCAST_PERIOD_MS: u64 = 1_000;

/// The state for choosing which replicas get the next reads.
#[derive(Debug, Default)]
pub(crate) struct Reads {
    /// The reads to send in the next drain, each with the time at which it became ready.
    pub(crate) fresh: Vec<(Instant, u64)>,
    broadcast_until: Instant,
    /// The latency in microseconds of the last read sent to all replicas, and the time at which
    /// this measurement expires.
    took: (u64, Instant),
    turn: usize,
}

impl Reads {
    /// Records the latency of a read that was sent to all replicas at `asked_at`.
    pub(crate) fn on_answered(&mut self, now: Instant, asked_at: Instant) {
        self.took = (now.since(asked_at), after_ms(now, LATENCY_VALID_MS));
    }

    fn late_at(&self, now: Instant) -> Instant {
        let (took_us, until) = self.took;
        let twice_ms = if now < until { took_us / 500 } else { 0 };
        after_ms(now, twice_ms.clamp(READ_TIMEOUT_RANGE_MS.0, READ_TIMEOUT_RANGE_MS.1))
    }
}

impl Pool {
    /// Like [`Pool::query`] at [`Pool::seen`], but much cheaper when many reads are in flight. The
    /// response is verified just as strictly, but comes without a proof for third parties.
    pub fn read(&mut self, now: Instant, bytes: Vec<u8>) -> Option<QueryId> {
        let mut query = self.new_query(now, bytes, self.seen())?;
        query.is_read = true;
        let id = self.insert_query(query);
        self.reads.fresh.push((now, id));
        Some(QueryId(id))
    }

    /// Like [`Pool::query_latest`], but cheaper and without a proof for third parties.
    pub fn read_latest(&mut self, now: Instant, bytes: Vec<u8>) -> Option<QueryId> {
        let id = self.query_latest(now, bytes)?;
        // It is not too late to set this, because the query is only sent once a quorum has reported
        // its locks.
        self.queries.get_mut(&id.0)?.is_read = true;
        Some(id)
    }

    /// R12: sends the queued reads. They all go to the same replicas, and the choice of replicas
    /// rotates with each call.
    pub(crate) fn send_reads(&mut self) {
        if self.reads.fresh.is_empty() {
            return;
        }
        let quorum = self.keyring().quorum();
        let mut reachable = self.links.reachable();
        self.reads.turn = self.reads.turn.wrapping_add(1);
        let first = self.reads.turn.checked_rem(reachable.len()).unwrap_or(0);
        reachable.rotate_left(first);
        let has_choice = self.queries.len() >= TARGETED_READS_FROM && reachable.len() > quorum.weak();
        for (now, id) in core::mem::take(&mut self.reads.fresh) {
            let Some(query) = self.queries.get_mut(&id) else { continue };
            let Some(message) = query.message(id, quorum) else { continue };
            let mut asked = &reachable[..];
            if has_choice && now >= self.reads.broadcast_until {
                asked = &asked[..quorum.weak()];
                let few = query.few.insert(ReplicaSet::default());
                for to in asked {
                    few.add(*to);
                }
                let late_at = self.reads.late_at(now).min(query.timer_at);
                self.move_query_timer(id, late_at);
            } else {
                query.asked_of_all_at = Some(now);
            }
            self.outputs.extend(asked.iter().map(|to| Output::Send { to: *to, message: message.clone() }));
        }
    }

    /// Falls back to all replicas because the first `f + 1` did not all respond in time.
    pub(crate) fn on_late_read(&mut self, now: Instant, id: u64) {
        self.reads.broadcast_until = after_ms(now, BROADCAST_PERIOD_MS);
        self.query_remaining_replicas(id);
    }

    pub(crate) fn query_remaining_replicas(&mut self, id: u64) {
        let quorum = self.keyring().quorum();
        let Some(query) = self.queries.get_mut(&id) else { return };
        let Some(few) = query.few.take() else { return };
        let message = query.message(id, quorum);
        let at = query.repeat_at.min(query.deadline);
        self.move_query_timer(id, at);
        let others = self.links.reachable().into_iter().filter(|to| !few.has(*to));
        self.outputs.extend(others.filter_map(|to| Some(Output::Send { to, message: message.clone()? })));
    }

    /// R12: handles a batch of responses under one signature. The signature is verified only if one
    /// of them is still needed.
    pub(crate) fn on_answers(
        &mut self,
        now: Instant,
        from: ReplicaId,
        outcomes: Signed<QueryResponses>,
        answers: Vec<Answer>,
    ) {
        // Accept these only for reads, because a query that yields a transferable proof needs its
        // own signature.
        let is_wanted = |pool: &Self, id: u64| {
            pool.queries.get(&id_and_lead(id & !SHARES_SIGNATURE).0).is_some_and(|query| query.is_read)
        };
        if !outcomes.body.each.iter().any(|(id, _)| is_wanted(self, *id)) {
            return;
        }
        if !self.verifier.are_responses_signed_by(from, &outcomes) {
            return self.report_misbehaviour(from, "responses with an invalid signature");
        }
        for ((id, body), answer) in outcomes.body.each.into_inner().into_iter().zip(answers) {
            if is_wanted(self, id) {
                let outcome = Signed { body, signature: Signature::default() };
                self.on_response(now, from, id, (outcome, answer), |_, _| true);
            }
        }
    }
}
