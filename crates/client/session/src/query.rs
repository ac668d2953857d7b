//! Queries that bypass consensus and are accepted once `f + 1` replicas give the same response.

use crate::output::QueryResponse;
use crate::pending::ReplicaSet;
use outvote_types::client::{MAX_LEAD, SHARES_SIGNATURE, ToReplica, id_with_lead};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::reply::ResponseStatement;
use outvote_types::{Answer, Blob, Digest, Instant, Quorum, ReplicaId, Sequence, Signed};
use std::collections::BTreeMap;

/// The first lead to try, in blocks. The lead is how far ahead the replicas are asked to respond,
/// and it at least doubles in each round.
const FIRST_LEAD: u16 = 2;
/// The number of query repetitions after which a round is abandoned. This takes longer than
/// replicas wait for a block.
const REPEATS_PER_ROUND: u8 = 3;

/// One replica's response. For a read, the signature may be blank because a shared signature has
/// already been verified.
pub(crate) type BlockResult = (Signed<ResponseStatement>, Answer);

/// A query in flight.
#[derive(Debug)]
pub(crate) struct Query {
    pub(crate) bytes: Vec<u8>,
    digest: Digest,
    pub(crate) min_sequence: Sequence,
    pub(crate) asked_at: Instant,
    /// The replicas that have sent a lock or a response.
    heard: ReplicaSet,
    pub(crate) deadline: Instant,
    /// The time of the first repetition.
    pub(crate) repeat_at: Instant,
    pub(crate) timer_at: Instant,
    /// R10: for a linearizable query, the lowest lock that each replica has reported since the
    /// query started.
    pub(crate) locks: Option<BTreeMap<ReplicaId, Sequence>>,
    /// R17: whether a linearizable query is sent before its lower bound is known.
    pub(crate) is_eager: bool,
    /// The replicas whose response to an eager query was too old, and that were asked again.
    asked_again: ReplicaSet,
    /// R12: whether replicas may sign the response together with others.
    pub(crate) is_read: bool,
    /// The replicas that got the query, as long as it has only gone to a subset.
    pub(crate) few: Option<ReplicaSet>,
    /// The time of sending, if this is a read that went to all replicas at once.
    pub(crate) asked_of_all_at: Option<Instant>,
    /// Each replica's latest response without a lead and latest response with one. They are kept
    /// apart so that the response to a repetition does not overwrite one that the other replicas
    /// are about to match.
    answers: BTreeMap<(ReplicaId, bool), BlockResult>,
    round: Round,
}

/// R11: one attempt to make the replicas respond at the same block. The first round has no lead.
#[derive(Debug, Default)]
struct Round {
    /// The sequence number to which the lead is added.
    base: Sequence,
    lead: u16,
    answered: ReplicaSet,
    /// The number of times that the query has been repeated during this round.
    repeats: u8,
}

impl Query {
    pub(crate) fn new(
        bytes: Vec<u8>,
        min_sequence: Sequence,
        asked_at: Instant,
        deadline: Instant,
        repeat_at: Instant,
    ) -> Self {
        Self {
            digest: Digest::of(&bytes),
            bytes,
            min_sequence,
            asked_at,
            heard: ReplicaSet::default(),
            deadline,
            repeat_at,
            timer_at: repeat_at.min(deadline),
            locks: None,
            is_eager: false,
            asked_again: ReplicaSet::default(),
            is_read: false,
            few: None,
            asked_of_all_at: None,
            answers: BTreeMap::new(),
            round: Round::default(),
        }
    }

    pub(crate) fn forget_answers(&mut self) {
        self.locks.iter_mut().for_each(BTreeMap::clear);
        (self.answers, self.round, self.few, self.asked_again) = Default::default();
    }

    /// Records a message from `from`. Returns true if it completes the query's first round trip.
    pub(crate) const fn on_heard(&mut self, from: ReplicaId, weak: usize) -> bool {
        self.heard.add(from) && self.heard.count() == weak
    }

    pub(crate) fn has(&self, from: ReplicaId) -> bool {
        [false, true].iter().any(|has_lead| self.answers.contains_key(&(from, *has_lead)))
    }

    /// Returns true if the query went to a subset of the replicas and all of them have responded.
    pub(crate) fn has_subset_responded(&self, quorum: Quorum) -> bool {
        self.few.as_ref().is_some_and(|few| quorum.members().all(|id| !few.has(id) || self.has(id)))
    }

    /// Returns true if the response is for this query and is recent enough. Called before verifying
    /// its signature.
    pub(crate) fn fits(&self, outcome: &ResponseStatement, answer: &Answer) -> bool {
        outcome.question == self.digest
            && outcome.sequence >= self.min_sequence
            && outcome.answer == answer.digest()
    }

    pub(crate) fn on_answer(&mut self, lead: u16, outcome: Signed<ResponseStatement>, answer: Answer) {
        if lead == self.round.lead {
            self.round.answered.add(outcome.body.replica);
        }
        self.answers.insert((outcome.body.replica, lead > 0), (outcome, answer));
    }

    /// Returns true if this reported lock could affect the query's lower bound. Called before
    /// verifying the report's signature.
    pub(crate) fn wants_lock(&self, from: ReplicaId, locked: Sequence, quorum: Quorum) -> bool {
        let is_new =
            |locks: &BTreeMap<ReplicaId, Sequence>| locks.get(&from).is_none_or(|known| locked < *known);
        self.locks.as_ref().is_some_and(is_new) && self.floor(quorum).is_none_or(|floor| locked < floor)
    }

    /// Records a replica's lock, keeping the lowest. Any report made since the query started is
    /// valid, and a lock can decrease when a view change drops its block.
    pub(crate) fn on_lock(&mut self, from: ReplicaId, locked: Sequence) {
        if let Some(locks) = &mut self.locks {
            let lowest = locks.entry(from).or_insert(locked);
            *lowest = locked.min(*lowest);
        }
    }

    /// Returns the lowest sequence number at which a response is acceptable. For a linearizable
    /// query, returns `None` until a quorum has reported its locks.
    ///
    /// R10: a quorum voted COMMIT for every confirmed write, and any other quorum includes an
    /// honest one of those voters. Liars therefore cannot push the `q`-th lowest lock below a
    /// confirmed write. Nor can they push it above the honest replicas' locks once all of those
    /// have arrived.
    pub(crate) fn floor(&self, quorum: Quorum) -> Option<Sequence> {
        let Some(locks) = &self.locks else { return Some(self.min_sequence) };
        let mut locks: Vec<Sequence> = locks.values().copied().collect();
        locks.sort_unstable();
        let floor = *locks.get(quorum.quorum() - 1)?;
        Some(self.min_sequence.max(if injected_bugs::is_on(Bug::LowestLockIsLatest) {
            locks[0]
        } else {
            floor
        }))
    }

    /// Returns the query message to send, or `None` while the lower bound is unknown.
    pub(crate) fn message(&self, id: u64, quorum: Quorum) -> Option<ToReplica> {
        // Only ask for a block that an honest replica has reached. The lower bound may come from a
        // liar until every honest replica has reported, and a query for a block that never arrives
        // occupies a slot on each replica.
        let locks = self.locks.iter().flat_map(|locks| locks.values().copied());
        let min_sequence = reached(locks, quorum).min(self.floor(quorum)?).max(self.min_sequence);
        self.asked_as(id, min_sequence)
    }

    /// Returns the message for a replica that has not responded to an eager query yet.
    pub(crate) fn eager_message(&self, id: u64, to: ReplicaId) -> Option<ToReplica> {
        if self.is_eager && !self.has(to) { self.asked_as(id, self.min_sequence) } else { None }
    }

    /// Returns the replicas that responded to an eager query before they reached its lower bound.
    /// Each is returned only once, so that a liar cannot make the client ask again and again.
    pub(crate) fn take_outdated(&mut self, quorum: Quorum) -> Vec<ReplicaId> {
        let Some(floor) = self.floor(quorum).filter(|_| self.is_eager) else { return Vec::new() };
        let mut outdated = Vec::new();
        for (replica, sequence) in self.sequences() {
            if sequence < floor && self.asked_again.add(replica) {
                self.round.answered.remove(replica);
                outdated.push(replica);
            }
        }
        outdated
    }

    /// Returns true while too few messages have arrived to compare any responses.
    pub(crate) fn lacks_responses(&self, quorum: Quorum) -> bool {
        self.floor(quorum).is_none() || self.sequences().len() < quorum.weak()
    }

    fn asked_as(&self, id: u64, min_sequence: Sequence) -> Option<ToReplica> {
        let id = if self.is_read { id | SHARES_SIGNATURE } else { id };
        Some(ToReplica::Query { id, min_sequence, query: Blob::new(self.bytes.clone())? })
    }

    /// R7: returns the response on which `f + 1` replicas agree, if any, with the lowest of their
    /// sequence numbers.
    pub(crate) fn decided(&self, quorum: Quorum) -> Option<QueryResponse> {
        let floor = self.floor(quorum)?;
        let responses = || self.answers.values().filter(|(outcome, _)| outcome.body.sequence >= floor);
        responses().find_map(|(first, answer)| {
            let matching = responses().filter(|(outcome, _)| outcome.body.answer == first.body.answer);
            let mut proof: Vec<Signed<ResponseStatement>> =
                matching.map(|(outcome, _)| outcome.clone()).collect();
            proof.dedup_by_key(|outcome| outcome.body.replica);
            if proof.len() < quorum.weak() {
                return None;
            }
            proof.truncate(quorum.weak());
            let sequence = proof.iter().map(|outcome| outcome.body.sequence).min()?;
            let proof = if self.is_read { Vec::new() } else { proof };
            Some(QueryResponse { answer: answer.clone(), sequence, proof })
        })
    }

    /// Returns the highest sequence number at which each replica has responded.
    fn sequences(&self) -> BTreeMap<ReplicaId, Sequence> {
        let mut highest = BTreeMap::new();
        for (outcome, _) in self.answers.values() {
            let sequence: &mut Sequence = highest.entry(outcome.body.replica).or_default();
            *sequence = outcome.body.sequence.max(*sequence);
        }
        highest
    }

    /// Returns true if all responses are from the same, sufficiently recent block. Differences
    /// between them are then not caused by replicas lagging.
    fn is_at_same_block(&self, quorum: Quorum) -> bool {
        let sequences = self.sequences();
        let lowest = sequences.values().min().copied();
        lowest == sequences.values().max().copied() && lowest >= self.floor(quorum)
    }

    /// R11: starts a new round once a quorum has responded at different blocks. Returns a query
    /// that asks all replicas to respond at one future block.
    pub(crate) fn next_round(&mut self, id: u64, quorum: Quorum) -> Option<ToReplica> {
        let last = &self.round;
        if last.answered.count() < quorum.quorum() || last.lead >= MAX_LEAD || self.is_at_same_block(quorum) {
            return None;
        }
        let base = reached(self.sequences().into_values(), quorum).max(self.min_sequence);
        // Base the lead on how far the cluster advanced during the last round trip. With distant
        // replicas that is dozens of blocks, and doubling alone would use up the web app's whole
        // timeout.
        let moved = if last.lead == 0 { 0 } else { base.0.saturating_sub(last.base.0) };
        let lead = u16::try_from(moved).unwrap_or(MAX_LEAD).max(last.lead).saturating_mul(2);
        self.round = Round { base, lead: lead.clamp(FIRST_LEAD, MAX_LEAD), ..Round::default() };
        self.asked_as(id_with_lead(id, self.round.lead), base)
    }

    /// Records that the query is being repeated. If the current round has lasted too long, the
    /// rounds start over, because it either had the maximum lead or lost a response to a broken
    /// connection.
    pub(crate) fn on_repeated(&mut self) {
        self.round.repeats += 1;
        if self.round.repeats > REPEATS_PER_ROUND {
            self.round = Round::default();
        }
    }
}

/// Returns the highest sequence number that `f + 1` replicas have reached, which means that an
/// honest replica has reached it.
fn reached(sequences: impl Iterator<Item = Sequence>, quorum: Quorum) -> Sequence {
    let mut sequences: Vec<Sequence> = sequences.collect();
    sequences.sort_unstable_by(|a, b| b.cmp(a));
    sequences.get(quorum.f()).copied().unwrap_or_default()
}
