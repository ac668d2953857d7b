//! Copies blocks and state through the members' client ports, and executes the blocks outside the
//! consensus protocol (H18). A new machine uses this to catch up before it consents to join (H3). A
//! member uses it if it lacks the previous epoch's final block.
//!
//! Blocks are copied from as far back as any member has them. The archive, from which receipts are
//! built, therefore survives even if all original members are replaced.

use super::copy_source::{CopySource, Fetched, Position};
use super::copy_verifier::CopyVerifier;
use super::epoch_runtime::NodeResources;
use super::epochs::ledger;
use crate::execution::{ExecutionJob, LookupCallback};
use crate::ordering::EpochEvent;
use crate::process::NOT_A_MEMBER;
use crate::serving::CopyProgress;
use crate::serving::joining::Confirmation;
use outvote_ledger::{ExecutionError, Ledger, Transfer};
use outvote_types::{
    Data, Digest, EpochBase, FromLedger, Member, OrderedBlock, PublicKey, Quorum, Sequence, ToLedger,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

/// If a member has not responded after this long, the next member is asked too. A silent liar
/// therefore cannot delay the machine that is meant to replace it.
const ASK_NEXT_AFTER: Duration = Duration::from_millis(100);
/// The polling interval when no member has new blocks and a membership change is imminent or has
/// already happened.
const PAUSE_SHORT: Duration = Duration::from_millis(10);
/// The polling interval at other times. A change may wait days for its approvals.
const PAUSE_LONG: Duration = Duration::from_millis(250);
/// B1: the maximum number of local state digests that are kept for comparison with members that
/// have not responded yet.
const DIGESTS_MAX: usize = 4096;
/// After this many fetched states, the copy is reported as too slow.
const STATES_EXPECTED_MAX: usize = 3;

/// H13: returns the block up to which the state is durable, first flushing the state if it is
/// exactly at the epoch boundary `base`. Returns 0 if a state transfer is incomplete, or if the
/// state is at a different block with the same sequence number.
pub(super) fn durable_state(
    ledger: &mut Ledger<LookupCallback>,
    base: &EpochBase,
) -> Result<Sequence, ExecutionError> {
    let executor = ledger.executor();
    let is_at_epoch_end = executor.executed() == base.sequence;
    if executor.interrupted_transfer().is_some() || (is_at_epoch_end && executor.executed_id() != base.id) {
        return Ok(Sequence(0));
    }
    if is_at_epoch_end && executor.restarts_at() < base.sequence {
        ledger.freeze()?;
    }
    Ok(ledger.executor().restarts_at())
}

/// Writes the executed state to disk. Returns false if a transfer has left it incomplete.
fn flush_state(ledger: &mut Ledger<LookupCallback>) -> Result<bool, ExecutionError> {
    let is_complete = ledger.executor().interrupted_transfer().is_none();
    if is_complete {
        ledger.freeze()?;
    }
    Ok(is_complete)
}

/// H3: the result of comparing a member's state digest with this node's.
#[derive(Clone, Copy, PartialEq, Eq)]
enum DigestComparison {
    /// The member reported its digest at a block that this node has not executed yet.
    At(Sequence, Digest),
    Equal,
    Different,
}

/// One member's response.
struct MemberResponse {
    member: PublicKey,
    /// The local ledger's position when the member was asked.
    at: Position,
    digest: Option<(Sequence, Digest)>,
    fetched: Option<Fetched>,
}

pub(super) struct Copier {
    resources: Arc<NodeResources>,
    verifier: Arc<CopyVerifier>,
    /// For a member, the epoch boundary at which copying stops. `None` for a new machine.
    goal: Option<EpochBase>,
    /// The ledger's state transfer messages.
    from_ledger: mpsc::UnboundedReceiver<FromLedger>,
    sources: BTreeMap<PublicKey, CopySource>,
    visits: JoinSet<MemberResponse>,
    /// The members with a request in flight.
    visited: BTreeSet<PublicKey>,
    /// The round-robin position among the members.
    turn: usize,
    /// The number of responses without new blocks since blocks last arrived.
    misses: usize,
    /// A checkpoint that a member has offered since blocks last arrived.
    offer: Option<ToLedger>,
    shown: BTreeMap<PublicKey, DigestComparison>,
    /// The members whose digests have been requested, each with its last known executed block.
    comparing: BTreeMap<PublicKey, Sequence>,
    /// This node's state digests from the lowest block in `comparing` onwards. Without them, the
    /// fastest member, which may be a liar, could advance this node past every block for which the
    /// others report a digest.
    digests: BTreeMap<Sequence, Digest>,
    /// How many complete states were fetched since the state was last verified.
    states_fetched: usize,
    /// True if the state has been replaced because of a digest mismatch. This repair is tried only
    /// once.
    has_repaired: bool,
}

impl Copier {
    pub(super) fn new(
        resources: Arc<NodeResources>,
        from_ledger: mpsc::UnboundedReceiver<FromLedger>,
    ) -> Self {
        let identity = resources.state.identity();
        let verifier = Arc::new(CopyVerifier::new(Arc::clone(&identity.lineage)));
        let goal = (identity.me != NOT_A_MEMBER).then(|| identity.lineage.base());
        let (sources, visits, visited, shown) = Default::default();
        Self {
            states_fetched: 0,
            comparing: BTreeMap::new(),
            digests: BTreeMap::new(),
            resources,
            verifier,
            goal,
            from_ledger,
            sources,
            visits,
            visited,
            turn: 0,
            misses: 0,
            offer: None,
            shown,
            has_repaired: false,
        }
    }

    /// Copies until a member has reached the epoch boundary. A new machine keeps copying until the
    /// epoch ends.
    pub(super) async fn run(mut self, events: mpsc::UnboundedSender<EpochEvent>) {
        loop {
            let (goal, verifier) = (self.goal.clone(), Arc::clone(&self.verifier));
            let (at, is_at_end, fetching, is_done) = ledger(&self.resources, move |ledger| {
                let is_done = match &goal {
                    Some(base) => durable_state(ledger, base)? >= base.sequence,
                    None => false,
                };
                let executor = ledger.executor();
                let at = Position { sequence: executor.executed(), id: executor.executed_id() };
                let is_at_end =
                    executor.executed_header().is_some_and(|last| verifier.is_open_end(&last.body));
                Ok((at, is_at_end, ledger.transfer().map(Transfer::checkpoint), is_done))
            })
            .await;
            if is_done {
                return drop(events.send(EpochEvent::CaughtUp));
            }
            if let Some(checkpoint) = fetching {
                // A transfer of checkpoint 0 stands for the snapshot that the cluster began from.
                self.show_progress(checkpoint == Sequence(0));
                self.fetch_state().await;
            } else if is_at_end {
                tokio::time::sleep(PAUSE_LONG).await;
            } else {
                self.advance(at).await;
            }
        }
    }

    /// Returns the members to copy from, which are those that have responded recently. The list is
    /// empty for a non-member that has not been proposed.
    fn members(&self) -> Vec<Member> {
        let (known, own) = (self.resources.state.changes.known(), self.resources.own());
        let is_newcomer = |member: &Member| known.newcomers().any(|newcomer| newcomer == member);
        if self.goal.is_none() && !is_newcomer(&own) {
            return Vec::new();
        }
        let is_source =
            |member: &Member| *member != own && !is_newcomer(member) && known.heard(member).is_some();
        known.peers().into_values().filter(is_source).collect()
    }

    fn source(&mut self, member: Member) -> CopySource {
        let new = || CopySource::new(&self.resources, &self.verifier, member);
        self.sources.entry(member.consensus_key).or_insert_with(new).clone()
    }

    /// Asks the next member, and processes a response if one arrives within `ASK_NEXT_AFTER`.
    async fn advance(&mut self, at: Position) {
        let members = self.members();
        self.turn = self.turn.wrapping_add(1);
        let in_turn = members.iter().cycle().skip(self.turn % members.len().max(1)).take(members.len());
        if let Some(member) = in_turn.copied().find(|member| !self.visited.contains(&member.consensus_key)) {
            self.visit(member, at);
        }
        match tokio::time::timeout(ASK_NEXT_AFTER, self.visits.join_next()).await {
            Ok(Some(Ok(visit))) => self.take(visit, at).await,
            Ok(Some(Err(error))) => std::panic::resume_unwind(Box::new(error)),
            Ok(None) => self.misses += 1,
            Err(_) => return,
        }
        self.consent().await;
        // A state transfer leaves a gap in the archive, so first ask every member for blocks.
        if self.misses >= members.len().max(1) {
            self.misses = 0;
            if let Some(offer) = self.offer.take() {
                return self.send_to_ledger(offer);
            }
            let is_near = self.goal.is_some() || self.resources.state.changes.known().has_agreed_change();
            tokio::time::sleep(if is_near { PAUSE_SHORT } else { PAUSE_LONG }).await;
        }
    }

    fn visit(&mut self, member: Member, at: Position) {
        let (source, key) = (self.source(member), member.consensus_key);
        let is_present = self.resources.state.identity().place_of(&key).is_some();
        let wants_digest = self.goal.is_none()
            && is_present
            && !self.shown.contains_key(&key)
            && !self.is_shown(DigestComparison::Equal);
        let repair = !self.has_repaired
            && self.is_shown(DigestComparison::Different)
            && !self.is_shown(DigestComparison::Equal);
        // Skip blocks that this node would not retain anyway, by fetching a checkpoint. Do this
        // only at the start, because the members advance during a transfer, and the node could be
        // just as far behind after each one.
        let retained = self.resources.config.limits.retain_blocks;
        let stable = self.resources.state.changes.known().stable.as_ref().map(|stable| stable.sequence);
        let is_far = retained > 0
            && at.sequence == Sequence(0)
            && stable.is_some_and(|stable| stable.since(at.sequence) > retained);
        let last = self.goal.as_ref().map_or(Sequence(u64::MAX), |base| base.sequence);
        self.visited.insert(key);
        if wants_digest && let Some(heard) = self.resources.state.changes.known().heard(&member) {
            self.comparing.insert(key, heard.executed);
        }
        self.visits.spawn(async move {
            let digest = if wants_digest { source.digest().await } else { None };
            let state = if repair || is_far { source.state(at, repair).await } else { None };
            let fetched = if state.is_some() { state } else { source.blocks(at, last).await };
            MemberResponse { member: key, at, digest, fetched }
        });
    }

    /// Processes a member's response. `at` is the ledger's current position, which other members'
    /// responses may have advanced since the request.
    async fn take(&mut self, visit: MemberResponse, at: Position) {
        self.visited.remove(&visit.member);
        self.comparing.remove(&visit.member);
        self.misses += 1;
        if let Some((sequence, digest)) = visit.digest {
            self.shown.insert(visit.member, DigestComparison::At(sequence, digest));
            self.compare_digests().await;
        }
        match visit.fetched {
            Some(Fetched::Blocks(mut blocks)) => {
                blocks.retain(|block| block.sequence() > at.sequence);
                let continues = |first: &OrderedBlock| {
                    (first.sequence(), first.header().parent) == (at.sequence.next(), at.id)
                };
                if blocks.first().is_some_and(continues) {
                    (self.misses, self.offer) = (0, None);
                    self.execute(blocks).await;
                }
            }
            Some(Fetched::State { certificate, repair }) if visit.at == at => {
                self.offer = Some(ToLedger::FetchState { certificate, repair });
            }
            _ => {}
        }
    }

    async fn execute(&mut self, blocks: Vec<OrderedBlock>) {
        self.compare_digests().await;
        for block in blocks {
            let sequence = block.sequence();
            self.send_to_ledger(ToLedger::Ordered(Arc::new(block)));
            if self.comparing.values().any(|from| *from <= sequence)
                || self
                    .shown
                    .values()
                    .any(|shown| matches!(shown, DigestComparison::At(at, _) if *at == sequence))
            {
                self.compare_digests().await;
            }
        }
    }

    fn send_to_ledger(&self, from_ledger: ToLedger) {
        // Sending fails only if the node is stopping.
        let _ = self.resources.execution.send(ExecutionJob::Step(from_ledger.into()));
    }

    /// C6: relays the ledger's state transfer requests to the members, and their responses to the
    /// ledger, until the transfer ends.
    async fn fetch_state(&mut self) {
        self.has_repaired |= self.is_shown(DigestComparison::Different);
        self.states_fetched += 1;
        (self.visits, self.visited, self.shown, self.comparing, self.digests) = Default::default();
        let (mut asked, mut awaited) = (JoinSet::new(), BTreeMap::new());
        loop {
            tokio::select! {
                from_ledger = self.from_ledger.recv() => {
                    let Some(FromLedger::FetchState { to, fetch }) = from_ledger else { return };
                    if let Some(member) = self.resources.state.identity().committee.committee.member(to).copied() {
                        let source = self.source(member);
                        // B1: abort the previous request to this member, which the ledger has
                        // abandoned.
                        let before = awaited.insert(to, asked.spawn(async move { (to, source.data(fetch).await) }));
                        before.iter().for_each(tokio::task::AbortHandle::abort);
                    }
                }
                Some(answer) = asked.join_next() => if let Ok((from, data)) = answer {
                    self.send_to_ledger(ToLedger::StateData { from, data: data.unwrap_or(Data::Gone { oldest: Sequence(0) }) });
                },
            }
        }
    }

    /// Returns true if a weak quorum of members, and therefore at least one honest member, has this
    /// comparison result.
    fn is_shown(&self, verdict: DigestComparison) -> bool {
        let weak =
            self.resources.state.identity().committee.committee.quorum().map_or(usize::MAX, Quorum::weak);
        self.shown.values().filter(|shown| **shown == verdict).count() >= weak
    }

    fn show_progress(&self, lacks_first_state: bool) {
        let progress = if lacks_first_state {
            CopyProgress::LacksFirstState
        } else if self.is_shown(DigestComparison::Equal) {
            CopyProgress::Verified
        } else if self.is_shown(DigestComparison::Different) {
            CopyProgress::Different
        } else if self.states_fetched >= STATES_EXPECTED_MAX {
            CopyProgress::Repeating
        } else {
            CopyProgress::Copying
        };
        self.resources.state.changes.known().copy = progress;
    }

    /// H3: a new machine consents once `f + 1` members have shown the same state digest, a quorum
    /// has reached it at its address, and its state is durable. Under load each member is at a
    /// different block, so each digest is compared at its own block.
    async fn consent(&mut self) {
        self.compare_digests().await;
        if !self.is_shown(DigestComparison::Equal) {
            return self.show_progress(false);
        }
        self.states_fetched = 0;
        let (membership, own) = (&self.resources.state.changes, self.resources.own());
        if !membership.known().awaits_consent_of(&own) {
            return self.show_progress(false);
        }
        // H29: read the file each time, because the owner confirms while this node runs.
        let confirmation = Confirmation::load(self.resources.home.root());
        let is_due = {
            let mut known = membership.known();
            let is_confirmed = known.changes_to_consent_to(&own, &confirmation).next().is_some();
            known.copy = if is_confirmed { CopyProgress::Verified } else { CopyProgress::Unconfirmed };
            // H14: without its voting state it would become a member that can never vote.
            is_confirmed && known.own.may_vote && known.is_reached_by_quorum(&own.consensus_key)
        };
        if is_due && ledger(&self.resources, flush_state).await {
            membership.consent(&*self.resources.scheme, own, &confirmation);
        }
    }

    /// Compares the members' digests for blocks that this node has executed, and discards those
    /// that can no longer be compared.
    async fn compare_digests(&mut self) {
        let wanted: Vec<Sequence> = self
            .shown
            .values()
            .filter_map(|shown| if let DigestComparison::At(at, _) = shown { Some(*at) } else { None })
            .collect();
        if self.is_shown(DigestComparison::Equal) {
            self.comparing.clear();
        }
        let from = self.comparing.values().min().copied();
        if wanted.is_empty() && from.is_none() {
            return;
        }
        let (executed, own) = ledger(&self.resources, move |ledger| {
            let executed = ledger.executor().executed();
            let is_wanted = wanted.contains(&executed) || from.is_some_and(|from| from <= executed);
            Ok((executed, is_wanted.then(|| ledger.state_digest()).flatten()))
        })
        .await;
        self.digests.extend(own);
        if self.digests.len() > DIGESTS_MAX {
            self.digests.pop_first();
        }
        let was_different = self.is_shown(DigestComparison::Different);
        self.shown.retain(|_, shown| {
            if let DigestComparison::At(at, digest) = *shown
                && let Some(own) = self.digests.get(&at)
            {
                *shown = if digest == *own { DigestComparison::Equal } else { DigestComparison::Different };
            }
            !matches!(shown, DigestComparison::At(at, _) if *at <= executed)
        });
        if !was_different && self.is_shown(DigestComparison::Different) {
            tracing::error!(
                "executing the fetched blocks produced a different state than on the members, so this \
                 node refuses to join the committee. Check that it runs the same version as the members"
            );
        }
    }
}
