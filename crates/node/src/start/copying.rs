//! Copies blocks and states over the clients' port, and executes them outside of the protocol (H18):
//! for a newcomer, which consents once it has what the members have (H3), and for a member that
//! lacks the border.
//!
//! Blocks are taken as far back as anybody has them. So the archive, from which receipts are made,
//! outlives all of the first members.

use super::copied::Judge;
use super::epochs::ledger;
use super::term::Seat;
use crate::execution::{Asker, ExecutionJob};
use crate::ordering::EpochEvent;
use crate::process::NO_PLACE;
use crate::serving::Line;
use outvote_ledger::{ExecutionError, Ledger};
use outvote_types::news::{Copied, CopyQuestion, Word};
use outvote_types::{
    Base, Data, Digest, Domain, Fetch, FromLedger, Member, Ordered, PublicKey, Quorum, Sequence, ToClient,
    ToLedger, ToReplica,
};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{Mutex, mpsc};
use tokio::task::JoinSet;

/// How long an answer is waited for: a megabyte or two, on a slow line.
const PATIENCE: Duration = Duration::from_secs(20);
/// Who takes longer has the next one asked first from then on.
const SLOW: Duration = Duration::from_secs(1);
/// The pause when nobody has more, while a border is near or past.
const PAUSE_SHORT: Duration = Duration::from_millis(10);
/// And otherwise: a change may wait for its approvals for days.
const PAUSE_LONG: Duration = Duration::from_millis(250);
/// Blocks that are fetched one by one at most, below one that is known to be committed.
const BRIDGE_BLOCKS: u64 = 4096;
/// Bytes of those at most.
const BRIDGE_BYTES: u64 = 256 << 20;

/// H13: up to which block the state is durable, once one that stands at this border is. One that
/// is being replaced, or has come another way, counts for nothing.
pub(super) fn durable_state(ledger: &mut Ledger<Asker>, base: &Base) -> Result<Sequence, ExecutionError> {
    let executor = ledger.executor();
    let is_at_border = executor.executed() == base.sequence;
    if executor.interrupted_transfer().is_some() || (is_at_border && executor.executed_id() != base.id) {
        return Ok(Sequence(0));
    }
    if is_at_border && executor.restarts_at() < base.sequence {
        ledger.freeze()?;
    }
    Ok(ledger.executor().restarts_at())
}

/// Where the ledger stands.
#[derive(Clone, Copy)]
struct Position {
    sequence: Sequence,
    id: Digest,
}

/// H3: how a member's digest compares with this node's.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Shown {
    /// This node is not as far yet.
    At(Sequence, Digest),
    Equal,
    Different,
}

/// What came of asking one member for blocks.
enum Fetched {
    Blocks(Vec<Ordered>),
    /// It has none that follow this node's, and a state instead.
    Gone,
    /// What it has is committed, and does not go on from this node's.
    Astray,
    Nothing,
}

pub(super) struct Copier {
    seat: Arc<Seat>,
    judge: Judge,
    /// The border, for a member: it copies no further.
    goal: Option<Base>,
    /// What the ledger says of a state that it fetches.
    told: mpsc::UnboundedReceiver<FromLedger>,
    lines: BTreeMap<PublicKey, Arc<Mutex<Line>>>,
    /// Which of the sources is asked first.
    turn: usize,
    shown: BTreeMap<PublicKey, Shown>,
    has_repaired: bool,
}

impl Copier {
    pub(super) fn new(seat: Arc<Seat>, told: mpsc::UnboundedReceiver<FromLedger>) -> Self {
        let identity = seat.state.identity();
        let (judge, goal) = (
            Judge::new(Arc::clone(&identity.lineage)),
            (identity.me != NO_PLACE).then(|| identity.lineage.base()),
        );
        let (lines, shown) = Default::default();
        Self { seat, judge, goal, told, lines, turn: 0, shown, has_repaired: false }
    }

    /// Until a member has the border. A newcomer goes on until the epoch ends.
    pub(super) async fn run(mut self, events: mpsc::UnboundedSender<EpochEvent>) {
        loop {
            let goal = self.goal.clone();
            let (at, last, is_fetching, is_done) = ledger(&self.seat, move |ledger| {
                let is_done = match &goal {
                    Some(base) => durable_state(ledger, base)? >= base.sequence,
                    None => false,
                };
                let executor = ledger.executor();
                let at = Position { sequence: executor.executed(), id: executor.executed_id() };
                Ok((at, executor.executed_header().cloned(), ledger.transfer().is_some(), is_done))
            })
            .await;
            if is_done {
                return drop(events.send(EpochEvent::CaughtUp));
            }
            if is_fetching {
                self.fetch_state().await;
                continue;
            }
            let (sources, is_at_end) =
                (self.sources(), last.is_some_and(|last| self.judge.is_open_end(&last.body)));
            if self.goal.is_none() {
                self.compare(&sources).await;
            }
            if is_at_end || !self.go_on(&sources, at).await {
                let is_near = self.goal.is_some() || self.seat.state.changes.known().has_agreed_change();
                tokio::time::sleep(if is_near { PAUSE_SHORT } else { PAUSE_LONG }).await;
            }
        }
    }

    /// Those who may have blocks and have answered of late; nobody for a home that is not proposed.
    fn sources(&self) -> Vec<Member> {
        let (known, own) = (self.seat.state.changes.known(), self.seat.own());
        if self.goal.is_none() && known.newcomers().all(|newcomer| *newcomer != own) {
            return Vec::new();
        }
        let is_newcomer = |member: &Member| known.newcomers().any(|newcomer| newcomer == member);
        let is_source = |member: &Member| {
            *member != own && !is_newcomer(member) && known.heard(&member.consensus_key).is_some()
        };
        known.peers().into_values().filter(is_source).collect()
    }

    /// H18: the question is signed, for this one member.
    fn ask(&mut self, member: Member, fetch: Option<Fetch>) -> impl Future<Output = Option<Copied>> + use<> {
        let Seat { state, scheme, .. } = &*self.seat;
        let address =
            state.changes.known().addresses.place(&member.consensus_key).map(|place| place.address.clone());
        let clients = Domain::clients(&state.identity().committee.committee.cluster_id());
        let signature = scheme
            .sign(&Word::Question { to: member.link_key, fetch: fetch.clone() }.signing_bytes(&clients));
        let question =
            [ToReplica::Copy(Box::new(CopyQuestion { asker: scheme.public_key(), fetch, signature }))];
        let line = Arc::clone(self.lines.entry(member.consensus_key).or_default());
        async move {
            match line.lock().await.ask_of(&address?, member.link_key, &question, PATIENCE).await {
                Ok(ToClient::Copied(copied)) => Some(*copied),
                _ => None,
            }
        }
    }

    async fn data(&mut self, member: Member, fetch: Fetch) -> Option<Data> {
        match self.ask(member, Some(fetch)).await? {
            Copied::Data(data) => Some(data),
            Copied::Digest(..) | Copied::Refused => None,
        }
    }

    /// Executes the next blocks, or begins to fetch a state. Whether anybody had either.
    async fn go_on(&mut self, sources: &[Member], at: Position) -> bool {
        let (retained, stable) =
            (self.seat.config.limits.retain_blocks, self.seat.state.changes.known().stable.clone());
        // What this node would not keep it need not execute.
        let is_far =
            retained > 0 && stable.is_some_and(|stable| stable.sequence.since(at.sequence) > retained);
        if is_far && self.begin_state(sources, Some(at.sequence)).await {
            return true;
        }
        let (mut gone, mut astray) = (Vec::new(), Vec::new());
        for _ in 0..sources.len() {
            let (source, begun) = (sources[self.turn % sources.len()], Instant::now());
            match self.blocks_of(source, at).await {
                Fetched::Blocks(blocks) => {
                    self.turn += usize::from(begun.elapsed() > SLOW);
                    self.execute(blocks).await;
                    return true;
                }
                Fetched::Gone => gone.push(source),
                Fetched::Astray => astray.push(source),
                Fetched::Nothing => {}
            }
            self.turn += 1;
        }
        // H20: former keys can sign another past, but none that leads to the proven border.
        self.begin_state(&astray, None).await || self.begin_state(&gone, Some(at.sequence)).await
    }

    async fn blocks_of(&mut self, source: Member, at: Position) -> Fetched {
        let (first, last) =
            (at.sequence.next(), self.goal.as_ref().map_or(Sequence(u64::MAX), |base| base.sequence));
        if first > last {
            return Fetched::Astray;
        }
        let mut blocks = match self.data(source, Fetch::Range { first, last, replica: NO_PLACE }).await {
            Some(Data::Range { blocks, certificate }) => self.judge.range(blocks.into_inner(), certificate),
            Some(Data::Gone { oldest }) if oldest > first => return Fetched::Gone,
            Some(_) => None,
            None => return Fetched::Nothing,
        }
        .unwrap_or_default();
        blocks.retain(|block| (first..=last).contains(&block.sequence()));
        // Blocks below a border may have no certificate but its proof.
        let below = blocks.first().map(|lowest| (Sequence(lowest.sequence().0 - 1), lowest.header().parent));
        let Some((mut sequence, mut id)) = below
            .or_else(|| self.judge.border_above(at.sequence).map(|border| (border.sequence, border.id())))
        else {
            return Fetched::Nothing;
        };
        let (mut bridge, mut bytes) = (Vec::new(), 0);
        while sequence > at.sequence {
            if sequence.since(at.sequence) > BRIDGE_BLOCKS || bytes > BRIDGE_BYTES {
                return Fetched::Gone;
            }
            let Some(Data::Block(block)) = self.data(source, Fetch::Block { id, replica: NO_PLACE }).await
            else {
                return Fetched::Nothing;
            };
            let block = self.judge.block(id, *block).filter(|block| block.sequence() == sequence);
            let Some(block) = block.filter(|block| !self.judge.is_open_end(block.header())) else {
                return Fetched::Nothing;
            };
            (sequence, id, bytes) =
                (Sequence(sequence.0 - 1), block.header().parent, bytes + block.header().block_bytes());
            bridge.push(block);
        }
        if id == at.id {
            Fetched::Blocks(bridge.into_iter().rev().chain(blocks).collect())
        } else {
            Fetched::Astray
        }
    }

    async fn execute(&mut self, blocks: Vec<Ordered>) {
        for block in blocks {
            let sequence = block.sequence();
            self.tell(ToLedger::Ordered(Arc::new(block)));
            if self.shown.values().any(|shown| matches!(shown, Shown::At(at, _) if *at == sequence)) {
                self.judge_digests().await;
            }
        }
    }

    fn tell(&self, told: ToLedger) {
        // The thread is gone only when the node stops.
        let _ = self.seat.execution.send(ExecutionJob::Step(told.into()));
    }

    fn is_manifest(&self, manifest: &outvote_types::Snapshot) -> bool {
        self.judge.is_manifest(manifest, self.seat.state.changes.known().is_settled())
    }

    /// Has the ledger fetch a state that one of these offers: one above this block, or any in the
    /// place of a wrong one.
    async fn begin_state(&mut self, sources: &[Member], above: Option<Sequence>) -> bool {
        for source in sources {
            if let Some(Data::Manifest(manifest)) =
                self.data(*source, Fetch::Manifest { replica: NO_PLACE }).await
                && Some(manifest.certificate.sequence) > above
                && self.is_manifest(&manifest)
            {
                self.tell(ToLedger::FetchState {
                    certificate: manifest.certificate,
                    repair: above.is_none(),
                });
                return true;
            }
        }
        false
    }

    /// C6: carries the ledger's questions to the members, and their answers back, until it is done.
    async fn fetch_state(&mut self) {
        let mut asked = JoinSet::new();
        loop {
            tokio::select! {
                told = self.told.recv() => {
                    let Some(FromLedger::FetchState { to, fetch }) = told else { return };
                    if let Some(member) = self.seat.state.identity().committee.committee.member(to).copied() {
                        let answer = self.ask(member, Some(fetch));
                        asked.spawn(async move { (to, answer.await) });
                    }
                }
                Some(Ok((from, answer))) = asked.join_next() => {
                    let data = match answer {
                        Some(Copied::Data(Data::Manifest(manifest))) if !self.is_manifest(&manifest) => None,
                        Some(Copied::Data(data)) => Some(data),
                        _ => None,
                    };
                    self.tell(ToLedger::StateData { from, data: data.unwrap_or(Data::Gone { oldest: Sequence(0) }) });
                }
            }
        }
    }

    /// H3: consents once `w` members have shown the digest that this program comes to. Under load
    /// each stands at another block, so each is compared at its own.
    async fn compare(&mut self, sources: &[Member]) {
        let present = self.seat.state.identity().committee.committee.clone();
        let weak = present.quorum().map_or(usize::MAX, Quorum::weak);
        let count =
            |shown: &BTreeMap<_, _>, verdict| shown.values().filter(|shown| **shown == verdict).count();
        for source in sources.iter().filter(|source| present.members.contains(source)) {
            if count(&self.shown, Shown::Equal) < weak
                && !self.shown.contains_key(&source.consensus_key)
                && let Some(Copied::Digest(at, digest)) = self.ask(*source, None).await
            {
                self.shown.insert(source.consensus_key, Shown::At(at, digest));
            }
        }
        self.judge_digests().await;
        let may_vote = self.seat.state.changes.known().own.may_vote;
        if count(&self.shown, Shown::Equal) >= weak {
            // H14: with lost promises it would be a member without a vote.
            if may_vote {
                self.seat.state.changes.consent(&*self.seat.scheme, self.seat.own());
            }
        } else if count(&self.shown, Shown::Different) >= weak && !self.has_repaired {
            self.has_repaired = true;
            tracing::error!(
                "the copied blocks lead to another state here than at the members: no consent is given. Is this program their version?"
            );
            if self.begin_state(sources, None).await {
                self.shown.clear();
                self.fetch_state().await;
            }
        }
    }

    /// Compares what was shown of the block that was executed last, and forgets what lies before it.
    async fn judge_digests(&mut self) {
        let wanted: Vec<Sequence> = self
            .shown
            .values()
            .filter_map(|shown| if let Shown::At(at, _) = shown { Some(*at) } else { None })
            .collect();
        if wanted.is_empty() {
            return;
        }
        let (executed, own) = ledger(&self.seat, move |ledger| {
            let executed = ledger.executor().executed();
            Ok((executed, wanted.contains(&executed).then(|| ledger.state_digest()).flatten()))
        })
        .await;
        self.shown.retain(|_, shown| {
            if let (Shown::At(at, digest), Some(own)) = (*shown, own)
                && at == own.0
            {
                *shown = if digest == own.1 { Shown::Equal } else { Shown::Different };
            }
            !matches!(shown, Shown::At(at, _) if *at <= executed)
        });
    }
}
