//! Questions that need no ordering, answered by `f + 1` replicas alike.

use crate::output::{Answered, Ticket};
use crate::pending::Members;
use outvote_types::client::{MAX_LEAD, SHARES_SIGNATURE, ToReplica, id_with_lead};
use outvote_types::planted::{self, Bug};
use outvote_types::reply::Outcome as SignedOutcome;
use outvote_types::{Answer, Blob, Digest, Instant, PublicKey, Quorum, ReplicaId, Sequence, Signed};
use std::collections::BTreeMap;

/// The first lead that is tried: each further one is at least twice as long.
const FIRST_LEAD: u16 = 2;
/// Repetitions of the question that one round may outlast: longer than replicas wait for a block.
const REPEATS_PER_ROUND: u8 = 3;

/// One replica's answer. A read's may have no signature here: it shared one, which was checked.
pub(crate) type Word = (Signed<SignedOutcome>, Answer);

/// One question on its way.
#[derive(Debug)]
pub(crate) struct Query {
    pub(crate) question: Vec<u8>,
    digest: Digest,
    pub(crate) min_sequence: Sequence,
    /// The session under which it is ordered if replicas do not agree in time.
    pub(crate) via: Option<PublicKey>,
    /// Set once it was ordered.
    pub(crate) ticket: Option<Ticket>,
    pub(crate) deadline: Instant,
    pub(crate) order_at: Instant,
    pub(crate) timer_at: Instant,
    /// R10: for a question that is to see the latest, the lowest lock that each replica has stated
    /// since it was asked.
    pub(crate) locks: Option<BTreeMap<ReplicaId, Sequence>>,
    /// R12: whether its answers may share signatures with others.
    pub(crate) is_read: bool,
    /// Who was asked, as long as the others were not.
    pub(crate) few: Option<Members>,
    /// When it left, if it is a read that went to all at once.
    pub(crate) asked_of_all_at: Option<Instant>,
    /// Each replica's last answer without a lead, and with one: a repetition must not take the
    /// place of the answer at which the others are about to arrive.
    answers: BTreeMap<(ReplicaId, bool), Word>,
    round: Round,
}

/// R11: one attempt to have replicas answer at the same block. The first has no lead.
#[derive(Debug, Default)]
struct Round {
    /// The block from which the lead counts.
    base: Sequence,
    lead: u16,
    answered: Members,
    /// How often the question was repeated meanwhile.
    repeats: u8,
}

impl Query {
    pub(crate) fn new(
        question: Vec<u8>,
        min_sequence: Sequence,
        via: Option<PublicKey>,
        deadline: Instant,
        order_at: Instant,
    ) -> Self {
        Self {
            digest: Digest::of(&question),
            question,
            min_sequence,
            via,
            ticket: None,
            deadline,
            order_at,
            timer_at: order_at.min(deadline),
            locks: None,
            is_read: false,
            few: None,
            asked_of_all_at: None,
            answers: BTreeMap::new(),
            round: Round::default(),
        }
    }

    pub(crate) fn forget_answers(&mut self) {
        self.locks.iter_mut().for_each(BTreeMap::clear);
        (self.answers, self.round, self.few) = Default::default();
    }

    pub(crate) fn has(&self, from: ReplicaId) -> bool {
        [false, true].iter().any(|has_lead| self.answers.contains_key(&(from, *has_lead)))
    }

    /// Whether the few that were asked first have all answered.
    pub(crate) fn have_few_answered(&self, quorum: Quorum) -> bool {
        self.few.as_ref().is_some_and(|few| quorum.members().all(|id| !few.has(id) || self.has(id)))
    }

    /// Whether the answer is to this question and new enough; asked before its signature is
    /// checked.
    pub(crate) fn fits(&self, outcome: &SignedOutcome, answer: &Answer) -> bool {
        outcome.question == self.digest
            && outcome.sequence >= self.min_sequence
            && outcome.answer == answer.digest()
    }

    pub(crate) fn on_answer(&mut self, lead: u16, outcome: Signed<SignedOutcome>, answer: Answer) {
        if lead == self.round.lead {
            self.round.answered.add(outcome.body.replica);
        }
        self.answers.insert((outcome.body.replica, lead > 0), (outcome, answer));
    }

    /// Whether this word on a lock would change anything; asked before its signature is checked.
    pub(crate) fn wants_lock(&self, from: ReplicaId, locked: Sequence, quorum: Quorum) -> bool {
        let is_news =
            |locks: &BTreeMap<ReplicaId, Sequence>| locks.get(&from).is_none_or(|known| locked < *known);
        self.locks.as_ref().is_some_and(is_news) && self.floor(quorum).is_none_or(|floor| locked < floor)
    }

    /// Takes a replica's word on its lock. Each one since the question is good, and a lock on a
    /// block that was dropped with its view comes down again.
    pub(crate) fn on_lock(&mut self, from: ReplicaId, locked: Sequence) {
        if let Some(locks) = &mut self.locks {
            let lowest = locks.entry(from).or_insert(locked);
            *lowest = locked.min(*lowest);
        }
    }

    /// The block from which on answers count; `None` until a quorum has stated its locks.
    ///
    /// R10: a quorum voted COMMIT for whatever anybody was told, and any other quorum has an honest
    /// one of those: so liars cannot hold the `q`-th lowest lock below it. Nor can they push that
    /// beyond the honest ones' locks, once these are all here.
    pub(crate) fn floor(&self, quorum: Quorum) -> Option<Sequence> {
        let Some(locks) = &self.locks else { return Some(self.min_sequence) };
        let mut locks: Vec<Sequence> = locks.values().copied().collect();
        locks.sort_unstable();
        let floor = *locks.get(quorum.quorum() - 1)?;
        Some(self.min_sequence.max(if planted::is_on(Bug::LowestLockIsLatest) { locks[0] } else { floor }))
    }

    /// The question as it is sent, once its floor is known.
    pub(crate) fn message(&self, id: u64, quorum: Quorum) -> Option<ToReplica> {
        // The floor may be a liar's until the last honest replica has spoken, and a question for a
        // block that never comes holds a place at each replica.
        let locks = self.locks.iter().flat_map(|locks| locks.values().copied());
        let min_sequence = reached(locks, quorum).min(self.floor(quorum)?).max(self.min_sequence);
        self.asked_as(id, min_sequence)
    }

    fn asked_as(&self, id: u64, min_sequence: Sequence) -> Option<ToReplica> {
        let id = if self.is_read { id | SHARES_SIGNATURE } else { id };
        Some(ToReplica::Query { id, min_sequence, question: Blob::new(self.question.clone())? })
    }

    /// R7: the answer that `f + 1` replicas give alike, at the lowest of their sequences.
    pub(crate) fn decided(&self, quorum: Quorum) -> Option<Answered> {
        let floor = self.floor(quorum)?;
        let words = || self.answers.values().filter(|(outcome, _)| outcome.body.sequence >= floor);
        words().find_map(|(first, answer)| {
            let alike = words().filter(|(outcome, _)| outcome.body.answer == first.body.answer);
            let mut proof: Vec<Signed<SignedOutcome>> = alike.map(|(outcome, _)| outcome.clone()).collect();
            proof.dedup_by_key(|outcome| outcome.body.replica);
            if proof.len() < quorum.weak() {
                return None;
            }
            proof.truncate(quorum.weak());
            let sequence = proof.iter().map(|outcome| outcome.body.sequence).min()?;
            let proof = if self.is_read { Vec::new() } else { proof };
            Some(Answered { answer: answer.clone(), sequence, ordered: false, proof })
        })
    }

    /// The highest block at which each replica has answered.
    fn sequences(&self) -> BTreeMap<ReplicaId, Sequence> {
        let mut highest = BTreeMap::new();
        for (outcome, _) in self.answers.values() {
            let sequence: &mut Sequence = highest.entry(outcome.body.replica).or_default();
            *sequence = outcome.body.sequence.max(*sequence);
        }
        highest
    }

    /// Whether all who answered stand at one block that is new enough: then they differ for another
    /// reason than their pace.
    fn is_level(&self, quorum: Quorum) -> bool {
        let sequences = self.sequences();
        let lowest = sequences.values().min().copied();
        lowest == sequences.values().max().copied() && lowest >= self.floor(quorum)
    }

    /// Whether every replica answered at the same block, so that waiting longer brings no
    /// agreement.
    pub(crate) fn is_exhausted(&self, quorum: Quorum) -> bool {
        self.sequences().len() >= quorum.n() && self.is_level(quorum)
    }

    /// R11: once a quorum has answered at different blocks, the question that asks all for a block
    /// that is still ahead of them.
    pub(crate) fn next_round(&mut self, id: u64, quorum: Quorum) -> Option<ToReplica> {
        let last = &self.round;
        if last.answered.count() < quorum.quorum() || last.lead >= MAX_LEAD || self.is_level(quorum) {
            return None;
        }
        let base = reached(self.sequences().into_values(), quorum).max(self.min_sequence);
        // So far the cluster moved in the last round trip. Between distant replicas that is dozens
        // of blocks, and doubling alone would take as many seconds as a page waits.
        let moved = if last.lead == 0 { 0 } else { base.0.saturating_sub(last.base.0) };
        let lead = u16::try_from(moved).unwrap_or(MAX_LEAD).max(last.lead).saturating_mul(2);
        self.round = Round { base, lead: lead.clamp(FIRST_LEAD, MAX_LEAD), ..Round::default() };
        self.asked_as(id_with_lead(id, self.round.lead), base)
    }

    /// The question is repeated. Rounds begin anew when one has lasted too long: it was the last,
    /// or an answer was lost with its link.
    pub(crate) fn on_repeated(&mut self) {
        self.round.repeats += 1;
        if self.round.repeats > REPEATS_PER_ROUND {
            self.round = Round::default();
        }
    }
}

/// The highest block that `f + 1` replicas name: an honest one is that far.
fn reached(sequences: impl Iterator<Item = Sequence>, quorum: Quorum) -> Sequence {
    let mut sequences: Vec<Sequence> = sequences.collect();
    sequences.sort_unstable_by(|a, b| b.cmp(a));
    sequences.get(quorum.f()).copied().unwrap_or_default()
}
