//! Reads: questions whose answers are not handed on, so that one signature covers many (R12).

use crate::output::{Output, QueryId};
use crate::pending::Members;
use crate::pool::Pool;
use crate::timers::after_ms;
use outvote_types::client::{SHARES_SIGNATURE, id_and_lead};
use outvote_types::reply::Outcomes;
use outvote_types::{Answer, Instant, PublicKey, ReplicaId, Signature, Signed};

/// Questions under way from which on `f + 1` replicas are asked first. For fewer, the work saved is
/// not worth the wait for a slow replica.
const COMPANY: usize = 8;
/// How long those may take until the others are asked, milliseconds: twice as long as it lately
/// took to ask all, which no liar prolongs, within these bounds. With a fixed time, a cluster that
/// is slow for its load would be asked twice as much.
const LATE_MS: (u64, u64) = (50, 400);
/// For how long that counts as lately.
const LATELY_MS: u64 = 10_000;
/// For how long all are asked at once after that, so that a mute replica holds up few reads.
const ALL_FOR_MS: u64 = 1_000;

/// Who is asked what next.
#[derive(Debug, Default)]
pub(crate) struct Reads {
    /// Those that leave with the next drain, each with the moment since which it may.
    pub(crate) fresh: Vec<(Instant, u64)>,
    all_until: Instant,
    /// How long the last read took that was asked of all, microseconds, and until when that counts.
    took: (u64, Instant),
    turn: usize,
}

impl Reads {
    /// A read that was asked of all then is answered now.
    pub(crate) fn on_answered(&mut self, now: Instant, asked_at: Instant) {
        self.took = (now.since(asked_at), after_ms(now, LATELY_MS));
    }

    fn late_at(&self, now: Instant) -> Instant {
        let (took_us, until) = self.took;
        let twice_ms = if now < until { took_us / 500 } else { 0 };
        after_ms(now, twice_ms.clamp(LATE_MS.0, LATE_MS.1))
    }
}

impl Pool {
    /// As [`Pool::query`] at [`Pool::seen`], for a fraction of the work where many are under way.
    /// The answer is checked alike, but has no proof to hand on.
    pub fn read(&mut self, now: Instant, via: Option<PublicKey>, question: Vec<u8>) -> Option<QueryId> {
        let mut query = self.new_query(now, via, question, self.seen())?;
        query.is_read = true;
        let id = self.keep_query(query);
        self.reads.fresh.push((now, id));
        Some(QueryId(id))
    }

    /// The same for [`Pool::query_latest`].
    pub fn read_latest(
        &mut self,
        now: Instant,
        via: Option<PublicKey>,
        question: Vec<u8>,
    ) -> Option<QueryId> {
        let id = self.query_latest(now, via, question)?;
        // Nothing of it leaves before a quorum has stated its locks.
        self.queries.get_mut(&id.0)?.is_read = true;
        Some(id)
    }

    /// R12: reads that leave together go to the same replicas, which take turns.
    pub(crate) fn send_reads(&mut self) {
        if self.reads.fresh.is_empty() {
            return;
        }
        let (quorum, mut reachable) = (self.keyring().quorum(), self.links.reachable());
        self.reads.turn = self.reads.turn.wrapping_add(1);
        let first = self.reads.turn.checked_rem(reachable.len()).unwrap_or(0);
        reachable.rotate_left(first);
        let has_choice = self.queries.len() >= COMPANY && reachable.len() > quorum.weak();
        for (now, id) in core::mem::take(&mut self.reads.fresh) {
            let Some(query) = self.queries.get_mut(&id) else { continue };
            let Some(message) = query.message(id, quorum) else { continue };
            let mut asked = &reachable[..];
            if has_choice && now >= self.reads.all_until {
                asked = &asked[..quorum.weak()];
                let few = query.few.insert(Members::default());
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

    /// The few that were asked first have not all answered in time.
    pub(crate) fn on_late_read(&mut self, now: Instant, id: u64) {
        self.reads.all_until = after_ms(now, ALL_FOR_MS);
        self.ask_the_others(id);
    }

    pub(crate) fn ask_the_others(&mut self, id: u64) {
        let quorum = self.keyring().quorum();
        let Some(query) = self.queries.get_mut(&id) else { return };
        let Some(few) = query.few.take() else { return };
        let (message, at) = (query.message(id, quorum), query.order_at.min(query.deadline));
        self.move_query_timer(id, at);
        let others = self.links.reachable().into_iter().filter(|to| !few.has(*to));
        self.outputs.extend(others.filter_map(|to| Some(Output::Send { to, message: message.clone()? })));
    }

    /// R12: one signature for all of them, looked at only when one still matters.
    pub(crate) fn on_answers(
        &mut self,
        now: Instant,
        from: ReplicaId,
        outcomes: Signed<Outcomes>,
        answers: Vec<Answer>,
    ) {
        // A question that is to be handed on needs a signature of its own.
        let is_wanted = |pool: &Self, id: u64| {
            pool.queries.get(&id_and_lead(id & !SHARES_SIGNATURE).0).is_some_and(|query| query.is_read)
        };
        if !outcomes.body.each.iter().any(|(id, _)| is_wanted(self, *id)) {
            return;
        }
        if !self.verifier.are_answers_of(from, &outcomes) {
            return self.distrust(from, "answers without its own valid signature");
        }
        for ((id, body), answer) in outcomes.body.each.into_inner().into_iter().zip(answers) {
            if is_wanted(self, id) {
                let outcome = Signed { body, signature: Signature::default() };
                self.on_word(now, from, id, (outcome, answer), |_, _| true);
            }
        }
    }
}
