//! Questions that need no ordering, answered by `f + 1` replicas alike.

use crate::output::{Answered, Ticket};
use crate::pending::Members;
use outvote_types::client::{MAX_LEAD, ToReplica, id_with_lead};
use outvote_types::planted::{self, Bug};
use outvote_types::reply::Outcome as SignedOutcome;
use outvote_types::{Answer, Blob, Digest, Instant, PublicKey, Quorum, ReplicaId, Sequence, Signed};
use std::collections::BTreeMap;

/// The first lead that is tried: each further one is twice as long.
const FIRST_LEAD: u16 = 2;

/// One replica's answer.
type Word = (Signed<SignedOutcome>, Answer);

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
    /// Each replica's last answer without a lead, and with one: a repetition must not take the
    /// place of the answer at which the others are about to arrive.
    answers: BTreeMap<(ReplicaId, bool), Word>,
    /// R11: the lead of the present round, and who has answered in it.
    lead: u16,
    in_round: Members,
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
            answers: BTreeMap::new(),
            lead: 0,
            in_round: Members::default(),
        }
    }

    pub(crate) fn has(&self, from: ReplicaId) -> bool {
        [false, true].iter().any(|has_lead| self.answers.contains_key(&(from, *has_lead)))
    }

    /// Whether the answer is to this question and new enough; asked before its signature is
    /// checked.
    pub(crate) fn fits(&self, outcome: &SignedOutcome, answer: &Answer) -> bool {
        outcome.question == self.digest
            && outcome.sequence >= self.min_sequence
            && outcome.answer == answer.digest()
    }

    pub(crate) fn on_answer(&mut self, lead: u16, outcome: Signed<SignedOutcome>, answer: Answer) {
        if lead == self.lead {
            self.in_round.add(outcome.body.replica);
        }
        self.answers.insert((outcome.body.replica, lead > 0), (outcome, answer));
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
        if self.in_round.count() < quorum.quorum() || self.lead >= MAX_LEAD || self.is_level(quorum) {
            return None;
        }
        self.lead = (self.lead * 2).max(FIRST_LEAD);
        self.in_round.clear();
        let min_sequence = reached(self.sequences().into_values(), quorum).max(self.min_sequence);
        let question = Blob::new(self.question.clone())?;
        Some(ToReplica::Query { id: id_with_lead(id, self.lead), min_sequence, question })
    }

    /// The question is repeated. Rounds begin anew if the last one is over, or has not ended for so
    /// long that one of its answers may be lost.
    pub(crate) fn on_repeated(&mut self, quorum: Quorum) {
        if self.lead >= MAX_LEAD || self.in_round.count() >= quorum.weak() {
            self.lead = 0;
            self.in_round.clear();
        }
    }
}

/// The highest block that `f + 1` replicas name: an honest one is that far.
fn reached(sequences: impl Iterator<Item = Sequence>, quorum: Quorum) -> Sequence {
    let mut sequences: Vec<Sequence> = sequences.collect();
    sequences.sort_unstable_by(|a, b| b.cmp(a));
    sequences.get(quorum.f()).copied().unwrap_or_default()
}
