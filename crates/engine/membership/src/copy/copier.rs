//! Decides which member to ask next, passes the responses to the ledger, and signs a new machine's
//! consent.
//!
//! The copier works in rounds. Each round locates the ledger, visits one more member, and processes
//! at most one finished visit. A round is a list of [`Step`]s, each of which may have to [`Wait`].

use super::digests::DigestComparisons;
use super::final_state::FinalStateClaims;
use super::ledger::{LedgerAnswer, LedgerQuery, Position, QueryKind};
use super::repairs::Repairs;
use super::visit::{Fetched, Visit, VisitStep};
use super::{CopyAnswer, CopyVerifier};
use crate::interface::{Answer, Channel, ConfirmationQuery, Notice, Outbox, Output};
use crate::obstacles::CopyProgress;
use crate::{LocalNode, MembershipState, Runtime};
use outvote_types::news::{CopyRequest, MembershipStatement};
use outvote_types::{
    Committee, Data, Domain, EpochBase, Fetch, FromLedger, Instant, Member, OrderedBlock, PublicKey, Quorum,
    ReplicaId, Sequence, ToLedger, ToReplica,
};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// If a member has not responded after this long, the next member is asked too. A silent liar
/// therefore cannot delay the machine that is meant to replace it.
const ASK_NEXT_AFTER_US: u64 = 100_000;
/// The polling interval when no member has new blocks and a membership change is imminent or has
/// already happened.
const PAUSE_SHORT_US: u64 = 10_000;
/// The polling interval at other times. A change may wait days for its approvals.
const PAUSE_LONG_US: u64 = 250_000;
/// The timeout for a response, which may be several megabytes on a slow connection. Other members
/// are asked in the meantime.
const RESPONSE_TIMEOUT_US: u64 = 60_000_000;
/// After this many fetched states, the copy is reported as too slow.
const STATES_EXPECTED_MAX: usize = 3;

enum Step {
    Execute(OrderedBlock),
    CompareDigests,
    Consent,
    EndRound,
}

enum Wait {
    Nothing,
    /// The result of the ledger query or confirmation query with this ID.
    Query(u64),
    /// A finished visit, until this time at the latest.
    Visit(Instant),
    Until(Instant),
    /// The end of the ledger's state transfer.
    Transfer,
    /// The copy is complete.
    Forever,
}

pub(crate) struct Copier {
    node: LocalNode,
    committee: Committee,
    verifier: Arc<CopyVerifier>,
    /// For a member, the epoch boundary at which copying stops. A new machine keeps copying until
    /// the epoch ends.
    goal: Option<EpochBase>,
    /// The remaining steps of this round.
    steps: VecDeque<Step>,
    wait: Wait,
    /// The ledger's position at the start of this round.
    at: Position,
    /// The number of members that could be asked in this round, but at least one.
    sources: usize,
    /// The round-robin position among the members.
    turn: usize,
    visits: BTreeMap<PublicKey, Visit>,
    finished: VecDeque<(Visit, Option<Fetched>)>,
    /// The number of responses without new blocks since blocks last arrived.
    misses: usize,
    /// A checkpoint that a member has offered since blocks last arrived.
    offer: Option<ToLedger>,
    /// The ledger's state transfer messages.
    from_ledger: VecDeque<FromLedger>,
    digests: DigestComparisons,
    claims: FinalStateClaims,
    /// The changes that get this machine's consent once its state is durable.
    confirmed: Option<ConfirmationQuery>,
    /// How many complete states were fetched since the state was last verified.
    states_fetched: usize,
    repairs: Repairs,
}

impl Copier {
    pub(crate) fn new(Runtime { node, lineage, .. }: &Runtime, state: &MembershipState) -> Self {
        let committee = lineage.present().clone();
        Self {
            node: node.clone(),
            verifier: Arc::new(CopyVerifier::new(Arc::clone(lineage), Arc::clone(&state.verifier))),
            goal: id_in(&committee, &node.member.consensus_key).map(|_| lineage.base()),
            steps: VecDeque::new(),
            wait: Wait::Nothing,
            at: Position::default(),
            sources: 1,
            turn: 0,
            visits: BTreeMap::new(),
            finished: VecDeque::new(),
            misses: 0,
            offer: None,
            from_ledger: VecDeque::new(),
            digests: DigestComparisons::new(committee.quorum().map_or(usize::MAX, Quorum::weak)),
            claims: FinalStateClaims::default(),
            confirmed: None,
            states_fetched: 0,
            repairs: Repairs::default(),
            committee,
        }
    }

    pub(crate) const fn is_done(&self) -> bool {
        matches!(self.wait, Wait::Forever)
    }

    pub(crate) const fn wake_at(&self) -> Option<Instant> {
        if let Wait::Visit(at) | Wait::Until(at) = self.wait { Some(at) } else { None }
    }

    /// Takes steps until the copier has to wait.
    pub(crate) fn poll(&mut self, state: &mut MembershipState, outbox: &mut Outbox) {
        loop {
            match self.wait {
                Wait::Nothing => self.take_step(state, outbox),
                Wait::Visit(_) if !self.finished.is_empty() || self.visits.is_empty() => self.take_visit(),
                Wait::Visit(at) | Wait::Until(at) if at <= state.now => self.wait = Wait::Nothing,
                Wait::Transfer if !self.from_ledger.is_empty() => self.relay_transfer(state, outbox),
                _ => return,
            }
        }
    }

    fn take_step(&mut self, state: &mut MembershipState, outbox: &mut Outbox) {
        match self.steps.pop_front() {
            None => {
                let goal = self.goal.clone();
                let verifier = Arc::clone(&self.verifier);
                self.query(outbox, QueryKind::Locate { goal, verifier });
            }
            Some(Step::Execute(block)) => {
                if self.digests.needs_own_at(block.sequence()) {
                    self.steps.push_front(Step::CompareDigests);
                }
                outbox.outputs.push(Output::ToLedger(ToLedger::Ordered(Arc::new(block))));
            }
            Some(Step::CompareDigests) => {
                if let Some(query) = self.digests.query() {
                    self.query(outbox, query);
                }
            }
            Some(Step::Consent) => self.try_consent(state, outbox),
            // A state transfer leaves a gap in the archive, so first ask every member for blocks.
            Some(Step::EndRound) if self.misses < self.sources => {}
            Some(Step::EndRound) => {
                self.misses = 0;
                if let Some(offer) = self.offer.take() {
                    return outbox.outputs.push(Output::ToLedger(offer));
                }
                let is_near = self.goal.is_some() || state.has_agreed_change();
                self.wait = Wait::Until(state.now.plus(if is_near { PAUSE_SHORT_US } else { PAUSE_LONG_US }));
            }
        }
    }

    fn query(&mut self, outbox: &mut Outbox, kind: QueryKind) {
        let id = outbox.next_id();
        self.wait = Wait::Query(id);
        outbox.outputs.push(Output::QueryLedger(LedgerQuery { id, kind }));
    }

    /// Ends the wait for this query. Returns false if an earlier runtime's copier sent the query.
    fn end_query(&mut self, id: u64) -> bool {
        let is_awaited = matches!(self.wait, Wait::Query(awaited) if awaited == id);
        if is_awaited {
            self.wait = Wait::Nothing;
        }
        is_awaited
    }

    pub(crate) fn on_ledger_answer(
        &mut self,
        state: &mut MembershipState,
        outbox: &mut Outbox,
        id: u64,
        answer: LedgerAnswer,
    ) {
        if !self.end_query(id) {
            return;
        }
        match answer {
            LedgerAnswer::AtGoal => self.wait = Wait::Forever,
            LedgerAnswer::Transferring(checkpoint) => self.begin_transfer(state, outbox, checkpoint),
            LedgerAnswer::AtEpochEnd => self.wait = Wait::Until(state.now.plus(PAUSE_LONG_US)),
            LedgerAnswer::At(at) => {
                self.at = at;
                self.wait = Wait::Visit(state.now.plus(ASK_NEXT_AFTER_US));
                self.visit_next(state, outbox);
            }
            LedgerAnswer::Digest { executed, own } => {
                let was_different = self.digests.is_different();
                self.digests.on_own(executed, own);
                if !was_different && self.digests.is_different() {
                    self.repairs.on_difference(executed);
                    state.notices.push(Notice::DifferentState);
                }
            }
            LedgerAnswer::Flushed(is_durable) => {
                if let Some(confirmed) = self.confirmed.take().filter(|_| is_durable) {
                    state.consent(&*self.node.key, &confirmed.committee, &confirmed.changes);
                }
            }
        }
    }

    /// Returns the members to copy from, which are those that have responded recently. The list is
    /// empty for a non-member that has not been proposed.
    fn members(&self, state: &MembershipState) -> Vec<Member> {
        let own = self.node.member;
        let is_newcomer = |member: &Member| state.newcomers().any(|newcomer| newcomer == member);
        if self.goal.is_none() && !is_newcomer(&own) {
            return Vec::new();
        }
        let is_source =
            |member: &Member| *member != own && !is_newcomer(member) && state.heard(member).is_some();
        state.peers().into_values().filter(is_source).collect()
    }

    fn visit_next(&mut self, state: &mut MembershipState, outbox: &mut Outbox) {
        let members = self.members(state);
        self.turn = self.turn.wrapping_add(1);
        self.sources = members.len().max(1);
        let is_busy = |key: &PublicKey| {
            self.visits.contains_key(key)
                || self.finished.iter().any(|(visit, _)| visit.member.consensus_key == *key)
        };
        let mut in_turn = members.iter().cycle().skip(self.turn % self.sources).take(members.len());
        let Some(&member) = in_turn.find(|member| !is_busy(&member.consensus_key)) else { return };
        let key = member.consensus_key;
        let wants_digest = self.goal.is_none()
            && id_in(&self.committee, &key).is_some()
            && self.digests.needs_digest_of(&key);
        if wants_digest && let Some(heard) = state.heard(&member) {
            self.digests.on_requested(key, heard.executed);
        }
        let stable = state.stable.as_ref().map(|stable| stable.sequence);
        let repair =
            self.repairs.is_worth_trying(stable) && self.digests.is_different() && !self.digests.is_equal();
        // Skip blocks that this node would not retain anyway, by fetching a checkpoint. Do this
        // only at the start, because the members advance during a transfer, and the node could be
        // just as far behind after each one.
        let retained = self.node.retain_blocks;
        let is_far = retained > 0
            && self.at.sequence == Sequence(0)
            && state.stable.as_ref().is_some_and(|stable| stable.sequence.0 > retained);
        let last = self.goal.as_ref().map_or(Sequence(u64::MAX), |base| base.sequence);
        let mut visit = Visit::new(member, self.at, last, (repair || is_far).then_some(repair));
        let step = visit.begin(wants_digest);
        self.continue_visit(state, outbox, visit, step);
    }

    fn continue_visit(
        &mut self,
        state: &mut MembershipState,
        outbox: &mut Outbox,
        visit: Visit,
        step: VisitStep,
    ) {
        match step {
            VisitStep::Done(fetched) => self.finished.push_back((visit, fetched)),
            VisitStep::Ask(fetch) => {
                if self.ask(state, outbox, &visit.member, fetch) {
                    self.visits.insert(visit.member.consensus_key, visit);
                } else {
                    self.finished.push_back((visit, None));
                }
            }
        }
    }

    /// H18: sends a request whose signature is valid only for this member. Returns false if the
    /// member's address is unknown.
    fn ask(
        &self,
        state: &mut MembershipState,
        outbox: &mut Outbox,
        member: &Member,
        fetch: Option<Fetch>,
    ) -> bool {
        let Some(place) = state.addresses.place(&member.consensus_key) else { return false };
        let statement = MembershipStatement::Query { to: member.link_key, fetch: fetch.clone() };
        let signature =
            self.node.key.sign(&statement.signing_bytes(&Domain::clients(&self.committee.cluster_id())));
        let request = CopyRequest { requester: self.node.member.consensus_key, fetch, signature };
        let channel = Channel::Copy(member.consensus_key);
        let messages = vec![ToReplica::Copy(Box::new(request))];
        let verifier = Some(Arc::clone(&self.verifier));
        outbox.request(
            channel,
            &place.address,
            Some(member.link_key),
            messages,
            RESPONSE_TIMEOUT_US,
            verifier,
        );
        true
    }

    pub(crate) fn on_answer(
        &mut self,
        state: &mut MembershipState,
        outbox: &mut Outbox,
        member: PublicKey,
        answer: Answer,
    ) {
        let answer = match answer {
            Answer::Copy(CopyAnswer::Other(Data::Manifest(manifest)))
                if !self.verifier.is_manifest(&manifest, state.has_taken_over()) =>
            {
                let vouched = self.claims.accept(state, &self.verifier, manifest);
                vouched.map_or(CopyAnswer::None, |manifest| CopyAnswer::Other(Data::Manifest(manifest)))
            }
            Answer::Copy(answer) => answer,
            _ => CopyAnswer::None,
        };
        if let Some(mut visit) = self.visits.remove(&member) {
            let step = visit.on_answer(&self.verifier, answer);
            self.continue_visit(state, outbox, visit, step);
        } else if let Wait::Transfer = &self.wait
            && let Some(from) = id_in(&self.committee, &member)
        {
            outbox.outputs.push(state_data(from, answer));
        }
    }

    /// Plans the rest of the round from the oldest finished visit, if there is one. Other members'
    /// responses may have advanced the ledger since that visit began.
    fn take_visit(&mut self) {
        self.wait = Wait::Nothing;
        self.misses += 1;
        if let Some((visit, fetched)) = self.finished.pop_front() {
            self.digests.on_response(visit.member.consensus_key, visit.digest);
            self.steps.push_back(Step::CompareDigests);
            match fetched {
                Some(Fetched::Blocks(mut blocks)) => {
                    blocks.retain(|block| block.sequence() > self.at.sequence);
                    let first = blocks.first().map(|first| (first.sequence(), first.header().parent));
                    if first == Some((self.at.sequence.next(), self.at.id)) {
                        self.misses = 0;
                        self.offer = None;
                        self.steps.extend(blocks.into_iter().map(Step::Execute));
                    }
                }
                Some(Fetched::State { certificate, .. })
                    if self.digests.is_different() && !self.repairs.accepts(certificate.sequence) => {}
                Some(Fetched::State { certificate, repair }) if visit.at == self.at => {
                    self.offer = Some(ToLedger::FetchState { certificate, repair });
                }
                _ => {}
            }
        }
        self.steps.extend([Step::CompareDigests, Step::Consent, Step::EndRound]);
    }

    pub(crate) fn on_ledger_message(&mut self, message: FromLedger) {
        use FromLedger::{FetchState, StateInstalled, StateKept};
        if matches!(message, FetchState { .. } | StateInstalled { .. } | StateKept { .. }) {
            self.from_ledger.push_back(message);
        }
    }

    fn begin_transfer(&mut self, state: &mut MembershipState, outbox: &mut Outbox, checkpoint: Sequence) {
        // A transfer of checkpoint 0 stands for the snapshot that the cluster began from.
        state.copy = if checkpoint == Sequence(0) { CopyProgress::LacksFirstState } else { self.progress() };
        if self.digests.is_different() {
            self.repairs.on_repair(checkpoint);
        }
        self.states_fetched += 1;
        self.wait = Wait::Transfer;
        outbox.close(|channel| matches!(channel, Channel::Copy(key) if self.visits.contains_key(&key)));
        (self.visits, self.finished) = Default::default();
        self.digests.clear();
    }

    /// C6: relays one of the ledger's state transfer requests to a member, or ends the transfer.
    fn relay_transfer(&mut self, state: &mut MembershipState, outbox: &mut Outbox) {
        let Some(FromLedger::FetchState { to, fetch }) = self.from_ledger.pop_front() else {
            self.wait = Wait::Nothing;
            return;
        };
        if self.committee.member(to).is_some_and(|member| !self.ask(state, outbox, member, Some(fetch))) {
            outbox.outputs.push(state_data(to, CopyAnswer::None));
        }
    }

    fn progress(&self) -> CopyProgress {
        if self.digests.is_equal() {
            CopyProgress::Verified
        } else if self.digests.is_different() {
            CopyProgress::Different
        } else if self.states_fetched >= STATES_EXPECTED_MAX {
            CopyProgress::Repeating
        } else {
            CopyProgress::Copying
        }
    }

    /// H3: a new machine consents once `f + 1` members have shown the same state digest, a quorum
    /// has reached it at its address, and its state is durable. This checks the first condition.
    fn try_consent(&mut self, state: &mut MembershipState, outbox: &mut Outbox) {
        let is_verified = self.digests.is_equal();
        if is_verified {
            self.states_fetched = 0;
        }
        let changes: Vec<_> = state.changes_awaiting(&self.node.member).cloned().collect();
        if !is_verified || changes.is_empty() {
            state.copy = self.progress();
            return;
        }
        // H29: ask each time, because the owner confirms while this node runs.
        let id = outbox.next_id();
        let committee = state.lineage.present().clone();
        self.wait = Wait::Query(id);
        outbox.outputs.push(Output::QueryConfirmation(ConfirmationQuery { id, committee, changes }));
    }

    pub(crate) fn on_confirmed(
        &mut self,
        state: &mut MembershipState,
        outbox: &mut Outbox,
        confirmed: ConfirmationQuery,
    ) {
        if !self.end_query(confirmed.id) {
            return;
        }
        let is_confirmed = !confirmed.changes.is_empty();
        state.copy = if is_confirmed { CopyProgress::Verified } else { CopyProgress::Unconfirmed };
        // H14: without its voting state it would become a member that can never vote.
        if is_confirmed && state.own.may_vote && state.is_reached_by_quorum(&self.node.member.consensus_key) {
            self.confirmed = Some(confirmed);
            self.query(outbox, QueryKind::Flush);
        }
    }
}

fn id_in(committee: &Committee, key: &PublicKey) -> Option<ReplicaId> {
    crate::signing::replica_id_in(committee, key).ok()
}

/// Passes a member's response to the ledger's state transfer, which verifies the buckets itself.
fn state_data(from: ReplicaId, answer: CopyAnswer) -> Output {
    let data = if let CopyAnswer::Other(data) = answer { data } else { Data::Gone { oldest: Sequence(0) } };
    Output::ToLedger(ToLedger::StateData { from, data })
}
