//! A simulated machine: one replica with the disk, ledger and gateway that its process would have.

use crate::application::{Edition, TestApplication};
use crate::coverage::State;
use crate::disk::Disk;
use crate::event_queue::SimEvent;
use crate::keys;
use crate::ledger_driver::QuerySender;
use crate::old_disk_copies::Backup;
use crate::plan::{Plan, START_US, STUCK_US, TIMER_RATE_TRUE};
use crate::retention_hold::RetentionHold;
use outvote_admission::{Admission, Policy};
use outvote_adversary::omitter::{Omitter, TURN_US};
use outvote_adversary::{Adversary, Behaviour};
use outvote_crypto::{RequestChecker, Scheme};
use outvote_ledger::{
    Application, Archive, ArchivedBlock, Executor, ExecutorConfig, HashMemo, Input, Ledger, LedgerConfig,
    MemoryBackend, PendingBlocks,
};
use outvote_replica::{Action, Config, Recovered, Replica, ReplySigner, Space, Voting};
use outvote_types::client::Hint;
use outvote_types::{
    Committee, Data, EpochBase, EpochChangeProof, Fetch, Instant, Nonce, PublicKey, ReplicaId, ResultKind,
    Sequence, WallTime,
};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

/// A flooding liar adds its extra messages to one in this many real ones.
const FLOOD_EVERY: u64 = 4;
/// Microseconds between the simulation's origin and the Unix epoch.
const WALL_US: u64 = 1_700_000_000_000_000;

/// Converts simulated time to the reading of a correct wall clock.
#[must_use]
pub const fn wall_clock_at(now: Instant) -> WallTime {
    WallTime(WALL_US + now.0)
}

/// The sequence number at which each request was applied. The nonce comes first in the key because
/// it is faster to compare.
pub type Applied = BTreeMap<(Nonce, PublicKey), Sequence>;

/// One replica and its environment.
pub struct Machine {
    /// The replica's ID.
    pub id: ReplicaId,
    /// The replica's signing key.
    pub scheme: Arc<dyn Scheme>,
    /// Signs the replica's messages to clients.
    pub(crate) word: ReplySigner,
    /// The replica, or `None` while it is down.
    pub replica: Option<Replica>,
    /// The wrapper that makes the replica lie, if it is a liar.
    pub adversary: Adversary,
    /// The program that the next start runs, or `None` for one that names no logic.
    pub edition: Option<Edition>,
    /// The write-ahead log.
    pub disk: Disk,
    /// A read handle to the executed blocks.
    pub archive: Archive,
    /// The ledger, which executes and stores blocks. `None` while the process is down.
    pub ledger: Option<Ledger<QuerySender>>,
    /// The ledger's queued inputs.
    pub(crate) inputs: VecDeque<Input<QuerySender>>,
    /// Whether the first queued input is being processed.
    pub(crate) is_executing: bool,
    /// When the ledger wants its next tick, as of its last step.
    pub(crate) ledger_wakes_at: Option<Instant>,
    /// Whether a state transfer was partly installed before the ledger's last step.
    pub(crate) was_installing: bool,
    /// The block that the ledger is about to report, if it has executed that block before.
    pub(crate) told_again: Option<Sequence>,
    /// The position of each applied request, for the checkers.
    pub applied: Applied,
    /// The sessions that have subscribed to their results.
    pub watched: BTreeSet<PublicKey>,
    /// Counts starts and crashes, so that the events of an earlier process can be dropped.
    pub incarnation: u64,
    /// The next wake-up that is scheduled.
    pub wake_us: Option<u64>,
    /// How long a flush takes.
    pub disk_us: u64,
    /// The blocks whose state was durably installed by state transfer. The state counts as holding
    /// the block (C6), even after later blocks are executed.
    pub installed: BTreeSet<outvote_types::Digest>,
    /// Whether a flush never returns while this process runs.
    pub is_stuck: bool,
    /// How far its wall clock is off.
    pub clock_us: i64,
    /// How fast its timers run, in thousandths of true time.
    pub timer_rate: u64,
    /// Overrides the disk's voting permission at startup, unless it is `Allowed`.
    pub voting: Voting,
    /// The replica's coverage state after its last step.
    pub(crate) state: State,
    /// The events queued while the process is paused, or `None` if it is not paused.
    pub(crate) inbox: Option<Vec<SimEvent>>,
    /// If set, the next flush fails and the process is down for this many microseconds.
    pub(crate) flush_fails: Option<u64>,
    /// Whether the disk is full.
    pub(crate) is_full: bool,
    /// Whether reads for peers fail.
    pub(crate) is_unreadable: bool,
    /// A copy of its disk.
    pub backup: Option<Backup>,
    /// True before the member enters this epoch and after it leaves. The replica cannot start then.
    pub(crate) is_away: bool,
    /// True if the ledger survives from the previous epoch and has not been told about this one.
    pub(crate) is_entering: bool,
    /// The proof with which the replica ended the epoch, until its replica directory stores it.
    pub(crate) ended: Option<Box<EpochChangeProof>>,
    /// The committees up to this epoch's, each with the block after which it starts ordering.
    pub(crate) committees: Vec<(Sequence, Committee)>,
    pub(crate) retention: RetentionHold,
    gateway: RequestChecker,
    pub(crate) admission: Admission,
    /// The disk space that the running process knows to be left.
    pub(crate) space: Space,
    pub(crate) backend: MemoryBackend,
    /// Shared by the machines of a world, which all hash the same states.
    memo: HashMemo,
    committee: Committee,
    base: EpochBase,
    /// The tuning with which the replica starts.
    pub tunables: outvote_replica::Tunables,
    flush_blocks: u64,
    saves_when_idle: bool,
    /// The age at which the replica erases its history, from its next start on.
    pub forget_after_us: Option<u64>,
    flush_lasts_blocks: u32,
    pub(crate) gives_up_blocks: bool,
}

impl Machine {
    /// Returns the view hint that the replica gives to clients, if it is running.
    #[must_use]
    pub fn hint(&self) -> Option<Hint> {
        self.replica.as_ref().map(|replica| {
            let status = replica.status();
            Hint::new(status.view, status.timeout_us, false)
        })
    }

    /// A replica that has never run.
    #[must_use]
    pub fn new(plan: &Plan, committee: &Committee, id: ReplicaId, memo: &HashMemo) -> Option<Self> {
        let scheme = keys::scheme(plan.seed, u64::from(id.0), plan.real_signatures);
        Self::with_key(plan, committee, EpochBase::genesis(committee), id, scheme, memo)
    }

    /// Creates a machine with the given key in any epoch.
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
            // A run lasts only one or two of the omitter's turns, so the seed chooses the first.
            adversary.lie(Box::new(Omitter::new(seed, TURN_US)));
        }
        let backend = MemoryBackend::with_commit_delay(plan.flush_lasts_blocks);
        Some(Self {
            id,
            gateway: RequestChecker::new(committee.clone(), Arc::clone(&scheme)),
            admission: Admission::new(Policy::default()),
            space: Space::Enough,
            word: ReplySigner::new(Arc::clone(&scheme), committee, id),
            scheme,
            replica: None,
            adversary: adversary.flooding_every(FLOOD_EVERY),
            edition: plan.first_edition,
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
            committees: vec![(base.sequence, committee.clone())],
            retention: RetentionHold::default(),
            base,
            backend,
            memo: memo.clone(),
            committee: committee.clone(),
            tunables: plan.tunables.clone(),
            flush_blocks: plan.flush_blocks,
            saves_when_idle: plan.saves_when_idle,
            forget_after_us: plan.forget_after_us,
            flush_lasts_blocks: plan.flush_lasts_blocks,
            gives_up_blocks: plan.gives_up_blocks,
        })
    }

    /// Reads the monotonic clock that drives the timers. All machines agree at the world's start.
    #[must_use]
    pub const fn monotonic(&self, now_us: u64) -> Instant {
        Instant(START_US + now_us.saturating_sub(START_US) * self.timer_rate / TIMER_RATE_TRUE)
    }

    /// Converts a reading of the monotonic clock to true simulated time.
    const fn true_us(&self, at: Instant) -> u64 {
        let passed_us = at.0.saturating_sub(START_US);
        // A fast path, because most timers do not drift and this runs at every step.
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
        if let Some(age_us) = self.forget_after_us {
            ledger.forget_after(std::time::Duration::from_micros(age_us)).ok()?;
        }
        ledger.skip_blocks_of_other_logic();
        if self.saves_when_idle {
            ledger.save_when_idle();
        }
        // A snapshot is served only under its certificate, which the log keeps.
        if let Some(certificate) = self.disk.stable() {
            ledger.recall_stable(certificate);
        }
        let executor = ledger.executor();
        let executed = (executor.executed(), executor.executed_id());
        // Blocks executed after the last flush will be executed again.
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

    /// Opens a ledger as a real node does, but on an in-memory backend.
    pub(crate) fn open_ledger(&self, backend: MemoryBackend) -> Option<Ledger<QuerySender>> {
        let mut config = ExecutorConfig::new(&self.committee);
        config.execute_twice = false;
        config.restarts_at_checkpoint = self.gives_up_blocks;
        let pending = backend.pending_blocks();
        let store = backend.archive_store();
        let memo = self.memo.clone();
        let application: Box<dyn Application> = match self.edition {
            Some(edition) => Box::new(edition),
            None => Box::new(TestApplication),
        };
        let mut executor = Executor::open_with(Box::new(backend), application, config, memo).ok()?;
        executor.set_committees(self.committees.clone());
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
        self.inbox = None;
        self.ended = None;
        self.retention = RetentionHold::default();
        self.ledger = None;
        self.ledger_wakes_at = None;
        self.inputs.clear();
        self.admission = Admission::new(Policy::default());
        self.space = Space::Enough;
        self.watched.clear();
        self.is_executing = false;
        self.is_stuck = self.disk_us >= STUCK_US;
        self.wake_us = None;
        // A state commit in progress survives every other crash, which needs no random number. Both
        // starts and crashes are counted, so a running process has an odd incarnation.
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
        // H13: a replica cannot start with a state from before its epoch.
        self.is_away |= self.base.sequence.0 > 0;
    }

    /// Answers a peer that asks for blocks, from archive or log.
    #[must_use]
    pub fn serve(&self, fetch: &Fetch) -> Option<Data> {
        if self.is_unreadable {
            return None;
        }
        let archived = self.archive.serve(fetch, || true).ok().flatten();
        // C9: the log may hold a proposed block that this replica has not seen committed.
        let logged = || match fetch {
            Fetch::Block { id, .. } => self.disk.block(id),
            _ => None,
        };
        let found = archived.or_else(|| logged().map(|block| Data::Block(Box::new((**block).clone()))));
        Some(found.unwrap_or_else(|| Data::Gone { oldest: self.archive.oldest() }))
    }

    /// Returns the executor, if the process is running.
    pub(crate) fn executor(&self) -> Option<&Executor> {
        self.ledger.as_ref().map(Ledger::executor)
    }

    /// Returns the sequence number up to which the state is durable, if the process is running.
    #[must_use]
    pub fn flushed(&self) -> Option<Sequence> {
        self.executor().map(Executor::flushed)
    }

    /// Whether it fetches a state from peers.
    #[must_use]
    pub fn is_fetching(&self) -> bool {
        self.ledger.as_ref().is_some_and(|ledger| ledger.transfer().is_some())
    }

    /// Returns true if a state transfer is partly installed.
    #[must_use]
    pub fn is_installing(&self) -> bool {
        self.executor().is_some_and(|executor| executor.interrupted_transfer().is_some())
    }

    /// Records a block's applied requests for the checkers.
    pub(crate) fn note_applied(&mut self, block: &ArchivedBlock) {
        note_applied(&mut self.applied, block);
    }

    /// Returns the block that holds this request's result.
    #[must_use]
    pub fn executed_in(&self, key: &PublicKey, nonce: Nonce) -> Option<Arc<ArchivedBlock>> {
        // As in a real node, only a repeated request causes a lookup.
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

    /// Returns the time of its next timer, in true simulated time.
    #[must_use]
    pub fn wake_at(&self) -> Option<u64> {
        let replica = self.replica.as_ref()?.wake_at();
        let first = [replica, self.ledger_wakes_at, self.adversary.wake_at()].into_iter().flatten().min();
        first.map(|at| self.true_us(at))
    }
}

/// Adds a block's applied requests to `applied`.
pub(crate) fn note_applied(applied: &mut Applied, block: &ArchivedBlock) {
    for result in &block.results {
        if matches!(result.leaf.kind, ResultKind::Applied | ResultKind::Refused) {
            applied.insert((result.nonce, result.session), block.sequence());
        }
    }
}

/// Returns the archive that a restarted process would find.
pub(crate) fn archive_of(backend: &MemoryBackend) -> Archive {
    let archive = Archive::open(PendingBlocks::default(), backend.archive_store(), Sequence(0));
    let Ok(archive) = archive else { unreachable!("memory can be read") };
    archive
}
