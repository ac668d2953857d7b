//! A simulated machine: one replica with the disk, ledger and gateway that its process would have.

use crate::application::TestApplication;
use crate::coverage::State;
use crate::disk::Disk;
use crate::event_queue::SimEvent;
use crate::keys;
use crate::ledger_driver::QuerySender;
use crate::old_disk_copies::Backup;
use crate::plan::{Plan, START_US, STUCK_US, TIMER_RATE_TRUE};
use outvote_adversary::omitter::{Omitter, TURN_US};
use outvote_adversary::{Adversary, Behaviour};
use outvote_crypto::{RequestChecker, Scheme};
use outvote_ledger::{
    Archive, ArchivedBlock, Executor, ExecutorConfig, HashMemo, Input, Ledger, LedgerConfig, MemoryBackend,
    PendingBlocks,
};
use outvote_replica::{Action, Config, Recovered, Replica, ReplySigner, Voting};
use outvote_types::client::Hint;
use outvote_types::{
    Committee, Data, EpochBase, EpochChangeProof, Fetch, Instant, Nonce, PublicKey, ReplicaId, ResultKind,
    Sequence, WallTime,
};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

/// A liar floods others with one in so many of its replica's messages.
const FLOOD_EVERY: u64 = 4;
/// Microseconds between the simulation's origin and the Unix epoch.
const WALL_US: u64 = 1_700_000_000_000_000;

/// What a wall clock that is right shows.
#[must_use]
pub const fn wall_clock_at(now: Instant) -> WallTime {
    WallTime(WALL_US + now.0)
}

/// Where requests were applied. Numbers are compared sooner than keys, of which there are few.
pub type Applied = BTreeMap<(Nonce, PublicKey), Sequence>;

/// One replica and its surroundings.
pub struct Machine {
    /// Who it is.
    pub id: ReplicaId,
    /// Its key.
    pub scheme: Arc<dyn Scheme>,
    /// What it tells clients in its own name.
    pub(crate) word: ReplySigner,
    /// Running, or not.
    pub replica: Option<Replica>,
    /// What stands between it and the world.
    pub adversary: Adversary,
    /// Its log.
    pub disk: Disk,
    /// Its executed blocks, as whoever reads beside the ledger sees them.
    pub archive: Archive,
    /// What executes and keeps them; `None` while it is down.
    pub ledger: Option<Ledger<QuerySender>>,
    /// What waits for that.
    pub(crate) inputs: VecDeque<Input<QuerySender>>,
    /// Whether the first of these is being dealt with.
    pub(crate) is_executing: bool,
    /// When the ledger wants its next tick, as of its last step.
    pub(crate) ledger_wakes_at: Option<Instant>,
    /// Whether a state was half in place before the last step of the ledger.
    pub(crate) was_installing: bool,
    /// The block of which its ledger is about to speak, if not for the first time.
    pub(crate) told_again: Option<Sequence>,
    /// Where its requests were applied, for judges.
    pub applied: Applied,
    /// Whose results it sends without being asked.
    pub watched: BTreeSet<PublicKey>,
    /// Counts the starts; what was scheduled for an earlier one is void.
    pub incarnation: u64,
    /// The next wake-up that is scheduled.
    pub wake_us: Option<u64>,
    /// How long a flush takes.
    pub disk_us: u64,
    /// Blocks whose state was fetched, durably: it stands for them (C6), also when more was
    /// executed since.
    pub installed: BTreeSet<outvote_types::Digest>,
    /// Whether a flush never returns while this process runs.
    pub is_stuck: bool,
    /// How far its wall clock is off.
    pub clock_us: i64,
    /// How fast its timers run, in thousandths of true time.
    pub timer_rate: u64,
    /// What a restart says of its promises, besides what the disk does.
    pub voting: Voting,
    /// Where it stands, as of its last step.
    pub(crate) state: State,
    /// What waits while the process is stopped; `None` while it is not.
    pub(crate) inbox: Option<Vec<SimEvent>>,
    /// Whether the next flush fails, and for how long the process is down then.
    pub(crate) flush_fails: Option<u64>,
    /// Whether nothing can be written.
    pub(crate) is_full: bool,
    /// Whether nothing can be read for peers.
    pub(crate) is_unreadable: bool,
    /// A copy of its disk.
    pub backup: Option<Backup>,
    /// Whether its member is not in this epoch yet, or any more: then nothing starts it.
    pub(crate) is_away: bool,
    /// Whether its ledger has lived on from the epoch before, and has not heard of this one.
    pub(crate) is_entering: bool,
    /// The proof with which its replica has ended the epoch, until its home has kept that.
    pub(crate) ended: Option<Box<EpochChangeProof>>,
    gateway: RequestChecker,
    pub(crate) backend: MemoryBackend,
    /// Machines of one world hash the same states.
    memo: HashMemo,
    committee: Committee,
    base: EpochBase,
    tunables: outvote_replica::Tunables,
    flush_blocks: u64,
    flush_lasts_blocks: u32,
    pub(crate) gives_up_blocks: bool,
}

impl Machine {
    /// What its process tells clients of its term, if it runs.
    #[must_use]
    pub fn hint(&self) -> Option<Hint> {
        self.replica.as_ref().map(|replica| {
            let status = replica.status();
            Hint::new(status.view, status.timeout_us, status.crowded)
        })
    }

    /// A replica that has never run.
    #[must_use]
    pub fn new(plan: &Plan, committee: &Committee, id: ReplicaId, memo: &HashMemo) -> Option<Self> {
        let scheme = keys::scheme(plan.seed, u64::from(id.0), plan.real_signatures);
        Self::with_key(plan, committee, EpochBase::genesis(committee), id, scheme, memo)
    }

    /// The same in any epoch.
    pub(crate) fn with_key(
        plan: &Plan,
        committee: &Committee,
        base: EpochBase,
        id: ReplicaId,
        scheme: Arc<dyn Scheme>,
        memo: &HashMemo,
    ) -> Option<Self> {
        let behaviour =
            plan.liars.iter().find(|(liar, _)| *liar == id).map_or(Behaviour::Honest, |(_, b)| *b);
        let seed = plan.seed ^ u64::from(id.0) << 48;
        let mut adversary = Adversary::new(behaviour, Arc::clone(&scheme), committee, id, seed).ok()?;
        if behaviour == Behaviour::Omit {
            // A seed is over after a turn or two, so each begins with another one.
            adversary.lie(Box::new(Omitter::new(seed, TURN_US)));
        }
        let backend = MemoryBackend::with_commit_delay(plan.flush_lasts_blocks);
        Some(Self {
            id,
            gateway: RequestChecker::new(committee.clone(), Arc::clone(&scheme)),
            word: ReplySigner::new(Arc::clone(&scheme), committee, id),
            scheme,
            replica: None,
            adversary: adversary.sparing(FLOOD_EVERY),
            disk: Disk::first(committee),
            archive: archive_of(&backend),
            ledger: None,
            inputs: VecDeque::new(),
            is_executing: false,
            ledger_wakes_at: None,
            was_installing: false,
            told_again: None,
            applied: Applied::new(),
            watched: BTreeSet::new(),
            incarnation: 0,
            wake_us: None,
            disk_us: plan.disk_us,
            installed: BTreeSet::new(),
            is_stuck: false,
            clock_us: 0,
            timer_rate: plan.timer_rates.get(id.index()).copied().unwrap_or(TIMER_RATE_TRUE),
            voting: Voting::Allowed,
            state: State::Following,
            inbox: None,
            flush_fails: None,
            is_full: false,
            is_unreadable: false,
            backup: None,
            is_away: false,
            is_entering: false,
            ended: None,
            base,
            backend,
            memo: memo.clone(),
            committee: committee.clone(),
            tunables: plan.tunables.clone(),
            flush_blocks: plan.flush_blocks,
            flush_lasts_blocks: plan.flush_lasts_blocks,
            gives_up_blocks: plan.gives_up_blocks,
        })
    }

    /// Its monotonic clock, by which its timers run; at the start of the world all show the same.
    #[must_use]
    pub const fn monotonic(&self, now_us: u64) -> Instant {
        Instant(START_US + now_us.saturating_sub(START_US) * self.timer_rate / TIMER_RATE_TRUE)
    }

    /// When its monotonic clock shows this, in true time.
    const fn true_us(&self, at: Instant) -> u64 {
        let passed_us = at.0.saturating_sub(START_US);
        // Most timers run true, and this is asked at each step.
        if self.timer_rate == TIMER_RATE_TRUE {
            return START_US + passed_us;
        }
        START_US + (passed_us * TIMER_RATE_TRUE).div_ceil(self.timer_rate)
    }

    /// Its wall clock.
    #[must_use]
    pub const fn wall(&self, now_us: u64) -> WallTime {
        let WallTime(true_us) = wall_clock_at(Instant(now_us));
        WallTime(true_us.saturating_add_signed(self.clock_us))
    }

    /// Starts it from what its disk holds.
    pub fn start(&mut self, now_us: u64) -> Option<Vec<Action>> {
        let mut ledger = self.ledger.take().or_else(|| self.open_ledger(self.backend.clone()))?;
        // A snapshot is served only under its certificate, which the log keeps.
        if let Some(certificate) = self.disk.stable() {
            ledger.recall_stable(certificate);
        }
        let executor = ledger.executor();
        let executed = (executor.executed(), executor.executed_id());
        // What was executed above the last flush comes again.
        self.applied.retain(|_, sequence| *sequence <= executed.0);
        let recovered = Recovered {
            executed,
            executed_header: executor.executed_header().cloned(),
            voting: if self.voting == Voting::Allowed { self.disk.voting() } else { self.voting },
            ..self.disk.found().clone()
        };
        self.incarnation += 1;
        let config = Config {
            committee: self.committee.clone(),
            base: self.base.clone(),
            me: self.id,
            tunables: self.tunables.clone(),
        };
        let (replica, actions) = Replica::recover(
            config,
            recovered,
            Arc::clone(&self.scheme),
            self.monotonic(now_us),
            self.wall(now_us),
        );
        self.replica = Some(replica);
        self.archive = ledger.archive().clone();
        self.ledger = Some(ledger);
        Some(actions)
    }

    /// As a node does, on memory.
    pub(crate) fn open_ledger(&self, backend: MemoryBackend) -> Option<Ledger<QuerySender>> {
        let mut config = ExecutorConfig::new(&self.committee);
        config.execute_twice = false;
        config.restarts_at_checkpoint = self.gives_up_blocks;
        let (pending, store) = (backend.pending_blocks(), backend.archive_store());
        let memo = self.memo.clone();
        let executor =
            Executor::open_with(Box::new(backend), Box::new(TestApplication), config, memo).ok()?;
        let archive = Archive::open(pending, store, executor.executed()).ok()?;
        let config = LedgerConfig {
            me: self.id,
            quorum: self.committee.quorum().ok()?,
            retain_blocks: u64::from(self.gives_up_blocks),
            flush_blocks: self.flush_blocks,
        };
        Ledger::open(executor, archive, config).ok()
    }

    /// Power loss.
    pub fn crash(&mut self, random: &mut crate::random::Random, torn: bool, scattered: bool) {
        self.replica = None;
        (self.inbox, self.ended) = (None, None);
        (self.ledger, self.ledger_wakes_at) = (None, None);
        self.inputs.clear();
        self.watched.clear();
        self.is_executing = false;
        self.is_stuck = self.disk_us >= STUCK_US;
        self.wake_us = None;
        // What the state's database was at may have become durable, or nothing of it: turn and turn
        // about, so that no draw is needed. Starts and crashes both count, so a process that runs
        // has an odd number.
        if self.incarnation % 4 == 1 {
            self.backend.land();
        } else {
            self.backend.lose();
        }
        self.archive = archive_of(&self.backend);
        self.incarnation += 1;
        self.disk.crash(random, torn, scattered);
    }

    /// Loses its state and archive as well, but not the log.
    pub fn wipe_state(&mut self) {
        self.backend = MemoryBackend::with_commit_delay(self.flush_lasts_blocks);
        self.archive = archive_of(&self.backend);
        self.installed.clear();
        self.applied.clear();
        // H13: no replica starts below its epoch's border.
        self.is_away |= self.base.sequence.0 > 0;
    }

    /// Answers a peer that asks for blocks, from archive or log.
    #[must_use]
    pub fn serve(&self, fetch: &Fetch) -> Option<Data> {
        if self.is_unreadable {
            return None;
        }
        let archived = self.archive.serve(fetch, || true).ok().flatten();
        // C9: a block may have been proposed here and never agreed on, as far as this replica
        // knows.
        let logged = || match fetch {
            Fetch::Block { id, .. } => self.disk.block(id),
            _ => None,
        };
        let found = archived.or_else(|| logged().map(|block| Data::Block(Box::new((**block).clone()))));
        Some(found.unwrap_or_else(|| Data::Gone { oldest: self.archive.oldest() }))
    }

    /// Where its state stands, while it runs.
    pub(crate) fn executor(&self) -> Option<&Executor> {
        self.ledger.as_ref().map(Ledger::executor)
    }

    /// Up to which block its state is durable, while it runs.
    #[must_use]
    pub fn flushed(&self) -> Option<Sequence> {
        self.executor().map(Executor::flushed)
    }

    /// Whether it fetches a state from peers.
    #[must_use]
    pub fn is_fetching(&self) -> bool {
        self.ledger.as_ref().is_some_and(|ledger| ledger.transfer().is_some())
    }

    /// Whether its state is half another one.
    #[must_use]
    pub fn is_installing(&self) -> bool {
        self.executor().is_some_and(|executor| executor.interrupted_transfer().is_some())
    }

    /// Notes for judges what was applied.
    pub(crate) fn note_applied(&mut self, block: &ArchivedBlock) {
        for result in &block.results {
            if matches!(result.leaf.kind, ResultKind::Applied | ResultKind::Refused) {
                self.applied.insert((result.nonce, result.session), block.sequence());
            }
        }
    }

    /// The block that tells what became of this request.
    #[must_use]
    pub fn executed_in(&self, key: &PublicKey, nonce: Nonce) -> Option<Arc<ArchivedBlock>> {
        // As in a node, only what comes again is looked up.
        self.applied.get(&(nonce, *key))?;
        let at = self.archive.executed_at(key, nonce).ok().flatten()?;
        self.archive.block(at).ok().flatten()
    }

    /// Checks a request that a client sent.
    #[must_use]
    pub fn admit(
        &self,
        request: outvote_types::Request,
    ) -> Option<outvote_types::Verified<outvote_types::Request>> {
        self.gateway.check(vec![request]).pop()?.ok()
    }

    /// When it wants to be woken, in true time.
    #[must_use]
    pub fn wake_at(&self) -> Option<u64> {
        let replica = self.replica.as_ref()?.wake_at();
        let first = [replica, self.ledger_wakes_at, self.adversary.wake_at()].into_iter().flatten().min();
        first.map(|at| self.true_us(at))
    }
}

/// The archive that a start would find.
pub(crate) fn archive_of(backend: &MemoryBackend) -> Archive {
    let archive = Archive::open(PendingBlocks::default(), backend.archive_store(), Sequence(0));
    let Ok(archive) = archive else { unreachable!("memory can be read") };
    archive
}
