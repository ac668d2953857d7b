//! The `Ledger` state machine. It executes, archives and persists committed blocks, runs state
//! transfers, and answers queries once the state that they wait for has been reached.
//!
//! A [`Ledger`] has no threads, clock or sockets. [`Ledger::step`] takes the time and an [`Input`],
//! and returns [`Output`]s. The driver must carry these out in order before the next step. In the
//! diagram and the identifiers, "ordering" means the consensus layer.
//!
//! ```text
//! ordering --- Ordered, Certified, Stable, FetchState, StateData ---> +--------+ --- ToOrdering
//! ---> ordering clients  --- Query, Session -------------------------------------> | Ledger | ---
//! Executed, Answer ---> clients a clock  --- Tick, Answer: when due, and after each other step -->
//! +--------+ --- ReleaseLog ---> the log | Backend: state and archive, in common commits
//! ```
//!
//! A step that executes a block returns before a checkpoint's flush starts, so that clients get
//! their replies first (D6). The next step that is not `Input::Answer` starts the flush. Blocks
//! that are unflushed when the process exits are re-executed from the log.

mod answering;
mod backup;
mod checkpoint_requests;
mod digest_schedule;
mod early_checkpoint;
mod early_requests;
mod execution;
mod fetching;
mod flush_schedule;
mod forgetting;
mod logic;
mod message;
mod pruning;
mod queries;
mod rewrite;
mod saving;

pub use answering::ReadyQuery;
pub use backup::BackupBase;
pub use early_requests::MAX_EARLY_BYTES;
pub use flush_schedule::FLUSH_BLOCKS;
pub use logic::LogicPosition;
pub use message::{Input, LookupResult, Output};
pub use queries::QueryQueue;

use crate::archive::Archive;
use crate::error::ExecutionError;
use crate::execution::{Executor, Reading};
use crate::state::CheckpointState;
use crate::transfer::Transfer;
use checkpoint_requests::CheckpointRequests;
use digest_schedule::DigestSchedule;
use early_checkpoint::EarlyCheckpoint;
use early_requests::EarlyRequests;
use execution::Unreported;
use flush_schedule::FlushSchedule;
use outvote_types::{
    CheckpointCertificate, Committee, Digest, Fetch, FromLedger, Instant, Quorum, ReplicaId, RequestBody,
    Sequence, ToLedger, WallTime,
};
use std::sync::Arc;

/// The interval in microseconds at which a flush in progress is polled, so that a failure stops the
/// replica promptly even when it is idle (D20).
const FLUSH_POLL_US: u64 = 50_000;
/// How many microseconds after its last block a replica still counts as busy executing blocks.
const AT_WORK_US: u64 = 100_000;

/// The configuration of a [`Ledger`].
#[derive(Clone, Copy, Debug)]
pub struct LedgerConfig {
    /// This replica's ID.
    pub me: ReplicaId,
    /// The quorum sizes of this replica's committee.
    pub quorum: Quorum,
    /// The number of recent blocks that the archive keeps, or 0 to keep all. Blocks that peers may
    /// still need are always kept.
    pub retain_blocks: u64,
    /// The number of blocks after which the state is flushed, however little has changed. This is
    /// normally [`FLUSH_BLOCKS`].
    pub flush_blocks: u64,
}

/// Returns this replica's position in the staggered flush schedule, starting at 1, and the number
/// of positions. A non-member gets the last position.
fn turns_of(config: &LedgerConfig) -> (usize, usize) {
    ((config.me.index() + 1).min(config.quorum.n()), config.quorum.n())
}

/// The potentially slow work that a step did.
enum LongWork {
    Block,
    /// The step answered a query. `was_at_work` is true if the replica was busy executing blocks at
    /// the time.
    Answer {
        was_at_work: bool,
    },
    StateData,
}

/// One replica's state, archive and state transfer. `T` identifies the recipient of a query's
/// response. It is returned with the response, or dropped if the query is never answered.
pub struct Ledger<T> {
    executor: Executor,
    archive: Archive,
    config: LedgerConfig,
    transfer: Option<Transfer>,
    queries: QueryQueue<(Option<u64>, Reading, T)>,
    early: EarlyRequests,
    flushes: FlushSchedule,
    digests: DigestSchedule,
    idle: saving::IdleSaves,
    early_checkpoint: EarlyCheckpoint,
    checkpoint_requests: CheckpointRequests,
    logic: logic::LogicSwitch,
    /// `None` if the history is kept regardless of its age.
    forgetting: Option<forgetting::Forgetting>,
    rewrite: Option<rewrite::Rewrite>,
    has_started: bool,
    /// The last executed block, if it has not been reported to consensus yet.
    unreported: Option<Unreported>,
    /// The timer that consensus was last told about, with the last executed block if it is overdue.
    reported_timer: Option<(WallTime, Sequence)>,
    /// The last executed block when the most recent state transfer ended. Consensus redelivers the
    /// blocks after it.
    resumes_at: Option<Sequence>,
    /// The lowest block that peers may still need from the log.
    retain_from: Sequence,
    /// The log has been allowed to discard the blocks below this one.
    released: Sequence,
    is_flushing: bool,
    /// The time at which the last step started. `last_long_work` records its slow work, if any.
    now: Instant,
    last_long_work: Option<LongWork>,
    /// The time at which a block was last executed. It is shifted forward by the duration of later
    /// steps, during which no block could arrive.
    worked_at: Option<Instant>,
    out: Vec<Output<T>>,
}

impl<T> Ledger<T> {
    /// Creates a ledger that resumes from the contents of the database.
    ///
    /// # Errors
    /// Fails if the database fails or is corrupt.
    pub fn open(
        mut executor: Executor,
        archive: Archive,
        config: LedgerConfig,
    ) -> Result<Self, ExecutionError> {
        executor.is_member = config.quorum.has(config.me);
        if let Some(outvoted) = executor.outvoted() {
            // The process exited before a wrong state was fully replaced, or before the archive's
            // floor was written. Prune the results that may be wrong.
            archive.give_up(outvoted.max(executor.executed()).next());
        }
        if archive.drop_above(executor.executed())? {
            // E11: delete the blocks above the durable state now, before anything can read them.
            executor.begin_side_commit()?;
            executor.wait_for_flush()?;
        }
        let mut ledger = Self {
            executor,
            archive,
            transfer: None,
            queries: QueryQueue::default(),
            early: EarlyRequests::default(),
            flushes: FlushSchedule::new(turns_of(&config), config.flush_blocks),
            config,
            digests: DigestSchedule::default(),
            idle: saving::IdleSaves::default(),
            early_checkpoint: EarlyCheckpoint::Unnecessary,
            checkpoint_requests: CheckpointRequests::default(),
            logic: logic::LogicSwitch::default(),
            forgetting: None,
            rewrite: None,
            has_started: false,
            unreported: None,
            reported_timer: None,
            resumes_at: None,
            retain_from: Sequence(0),
            released: Sequence(0),
            is_flushing: false,
            now: Instant(0),
            last_long_work: None,
            worked_at: None,
            out: Vec::new(),
        };
        if ledger.executor.executed.is_checkpoint() {
            ledger.checkpoint_requests.own = ledger.executor.executed();
        }
        ledger.require_savepoint_if_needed();
        Ok(ledger)
    }

    /// Restores the stable checkpoint recorded in the log, so that the snapshot taken on opening
    /// may be served to peers (C6).
    pub fn recall_stable(&mut self, certificate: &CheckpointCertificate) {
        self.executor.on_stable(certificate);
    }

    /// Runs the first step. It resumes any state transfer that an earlier process did not finish.
    ///
    /// # Errors
    /// Fails in the same cases as [`step`](Self::step).
    pub fn start(&mut self, now: Instant) -> Result<Vec<Output<T>>, ExecutionError> {
        self.now = now;
        self.has_started = true;
        if let Some(certificate) = self.executor.interrupted_transfer().cloned() {
            self.fetch_state(certificate, false)?;
        }
        self.logic.on_started();
        self.report_logic();
        // A new consensus instance knows of no debts and no timer.
        self.executor.charges.is_report_due = !self.executor.debts().entries.is_empty();
        self.report_debts();
        self.reported_timer = None;
        self.report_next_timer()?;
        self.checkpoint_requests.on_started();
        self.try_request_checkpoint();
        self.report_digest();
        // Report the checkpoint at which the state was opened, because a process that exited while
        // writing it could not vote for it.
        self.report_checkpoints();
        Ok(std::mem::take(&mut self.out))
    }

    /// Switches the ledger to a new committee's consensus instance, and then acts like
    /// [`start`](Self::start). `me` need not be a member if this node only copies the state.
    ///
    /// # Errors
    /// Fails in the same cases as [`step`](Self::step).
    pub fn enter(
        &mut self,
        me: ReplicaId,
        quorum: Quorum,
        committees: Vec<(Sequence, Committee)>,
    ) -> Result<Vec<Output<T>>, ExecutionError> {
        self.end_block()?;
        self.cancel_rewrite()?;
        self.config.me = me;
        self.config.quorum = quorum;
        self.flushes.set_turns(turns_of(&self.config));
        self.executor.set_committees(committees);
        self.executor.is_member = quorum.has(me);
        self.require_savepoint_if_needed();
        // Abandon any state transfer, because its peers belong to the previous committee.
        self.transfer = None;
        // P13: the next committee may check signatures that the previous one took on trust (M8).
        self.early = EarlyRequests::default();
        // H17: report the checkpoint at the end of the epoch again, because the previous consensus
        // instance could not vote for it.
        if let Some(state) = self.snapshot(self.executor.executed()) {
            let sequence = state.sequence();
            let state_root = state.state_root();
            self.send_to_consensus(FromLedger::CheckpointTaken { sequence, state_root });
        }
        self.start(self.now)
    }

    /// Processes one input at time `now`. Carry out the returned outputs in order before the next
    /// step, and follow every other input with an [`Input::Tick`].
    ///
    /// # Errors
    /// Fails if the database fails. The ledger is then unusable, and the replica must stop (D20).
    pub fn step(&mut self, now: Instant, input: Input<T>) -> Result<Vec<Output<T>>, ExecutionError> {
        self.now = now;
        self.last_long_work = None;
        // Answering a query should neither wait for a flush nor have the flush's time charged to
        // it.
        if !matches!(input, Input::Answer) {
            self.end_block()?;
        }
        match input {
            Input::FromOrdering(message) => self.on_ordering(message)?,
            Input::Query { requester, query, reading, min_sequence, to } => {
                let first = Sequence(self.executor.lacks_logic().into());
                let at = min_sequence.max(self.executor.executed()).max(first);
                self.queries.add(now, requester, at, query, (requester, reading, to));
            }
            // B3: queue session lookups like queries, because they also read the state.
            Input::Session { key, to } => self.queries.add_session(now, key, (None, Reading::Anonymous, to)),
            Input::Answer => self.answer_next()?,
            Input::Tick => self.tick()?,
        }
        Ok(std::mem::take(&mut self.out))
    }

    fn on_ordering(&mut self, message: ToLedger) -> Result<(), ExecutionError> {
        match message {
            ToLedger::Ordered(block) => self.execute(block)?,
            ToLedger::Forwarded { sequence, requests } => {
                self.executor.charges.forwarders = (sequence, requests.into_iter().collect());
            }
            ToLedger::Certified(certificate) => self.archive.certify(certificate),
            ToLedger::Stable { certificate, retain_from } => {
                self.executor.checkpoints.on_stable(&certificate);
                self.retain_from = self.retain_from.max(retain_from);
                self.prune_old_blocks();
            }
            ToLedger::StableLogged(sequence) => self.executor.on_stable_logged(sequence),
            ToLedger::Preview(block) => self.preview(block)?,
            ToLedger::Serve { to, fetch } => self.serve(to, &fetch)?,
            ToLedger::FetchState { certificate, repair } => self.fetch_state(certificate, repair)?,
            ToLedger::StateData { from, data } => self.on_state_data(from, data)?,
        }
        Ok(())
    }

    /// Reports the time at which the last step and its outputs were finished, so that the ledger
    /// can account for slow blocks, queries and state transfers. A driver whose clock stands still
    /// during a step need not call this.
    pub fn ended(&mut self, now: Instant) {
        let took_us = now.since(self.now);
        match self.last_long_work.take() {
            Some(LongWork::Block) => self.digests.on_executed(now),
            Some(LongWork::Answer { was_at_work }) => self.queries.answered(now, took_us, was_at_work),
            // C11: pause the transfer's timeouts only for its own work. Time spent on other work
            // does not excuse silent peers.
            Some(LongWork::StateData) => {
                if let Some(transfer) = &mut self.transfer {
                    transfer.exclude_local_time(took_us);
                }
            }
            None => {}
        }
        if self.is_at_work() {
            self.worked_at = self.worked_at.map(|at| at.plus(took_us));
        }
    }

    /// Returns true if the replica was busy executing blocks when the last step started.
    fn is_at_work(&self) -> bool {
        self.worked_at.is_some_and(|at| self.now.since(at) < AT_WORK_US)
    }

    /// Handles expired timers and the follow-up work from the previous step.
    fn tick(&mut self) -> Result<(), ExecutionError> {
        if self.digests.is_due(self.now, &mut self.executor) {
            self.report_digest();
        }
        self.queries.expire(self.now);
        self.wake_transfer()?;
        self.report_logic();
        self.continue_rewrite()?;
        self.try_forget()?;
        self.report_next_timer()?;
        self.try_save_idle()?;
        self.is_flushing = self.flushes.take_turn(&mut self.executor, self.archive.pending_bytes())?;
        // The flush may have ended just now, and nothing else would wake a round that waits for it.
        self.try_forget()?;
        self.try_request_checkpoint();
        self.report_checkpoints();
        self.release_log();
        Ok(())
    }

    /// Returns the time at which to send the next [`Input::Tick`], or an [`Input::Answer`] if a
    /// query [is ready](Self::may_answer). A time in the past means immediately.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        let flush = self.is_flushing.then(|| self.now.plus(FLUSH_POLL_US));
        let block = self.unreported.as_ref().map(|_| self.now);
        let query = self.queries.next_turn(self.answerable());
        let transfer = self.transfer.as_ref().and_then(Transfer::wake_at);
        let all = [flush, block, query, transfer, self.queries.next_expiry(), self.digests.wake_at()];
        all.into_iter()
            .flatten()
            .chain(self.idle.due)
            .chain(self.checkpoint_requests.wake_at)
            .chain(self.rewrite.as_ref().map(|rewrite| rewrite.wake_at))
            .min()
    }

    /// Returns true if a queued query may be answered now.
    #[must_use]
    pub fn may_answer(&self, now: Instant) -> bool {
        self.queries.next_turn(self.answerable()).is_some_and(|at| at <= now)
    }

    /// D5: reports checkpoints to consensus once their snapshots are durable. Execution continues
    /// in the meantime.
    fn report_checkpoints(&mut self) {
        for (sequence, state_root) in self.executor.new_checkpoints() {
            if self.digests.on_checkpoint(self.now, sequence) {
                self.out.push(Output::Digest { sequence, digest: state_root });
            }
            self.send_to_consensus(FromLedger::CheckpointTaken { sequence, state_root });
        }
    }

    fn report_digest(&mut self) {
        let sequence = self.executor.executed();
        let digest = self.executor.state_digest();
        self.digests.on_reported(sequence);
        self.out.push(Output::Digest { sequence, digest });
    }

    /// Responds to a peer's state transfer request. Reading a bucket is slow, so that is delegated
    /// through `Output::ReadState`.
    fn serve(&mut self, to: ReplicaId, fetch: &Fetch) -> Result<(), ExecutionError> {
        if let Fetch::Bucket { checkpoint, bucket, after, .. } = fetch
            && let Some(state) = self.snapshot(*checkpoint)
            && let Ok(bucket) = u8::try_from(*bucket)
        {
            let state = Arc::clone(state);
            let after = after.clone();
            self.out.push(Output::ReadState { to, state, bucket, after });
            return Ok(());
        }
        if matches!(fetch, Fetch::Manifest { .. }) {
            self.request_early_checkpoint();
        }
        let data = self.executor.serve(fetch, self.archive.oldest())?;
        self.send_to_consensus(FromLedger::Served { to, data });
        Ok(())
    }

    fn snapshot(&self, checkpoint: Sequence) -> Option<&Arc<CheckpointState>> {
        self.executor.snapshots().iter().find(|state| state.sequence() == checkpoint)
    }

    fn send_to_consensus(&mut self, message: FromLedger) {
        self.out.push(Output::ToOrdering(message));
    }

    /// Returns the last executed block and the state digest after it, or `None` during a state
    /// transfer. This hashes everything that has changed since the digest was last computed.
    pub fn state_digest(&mut self) -> Option<(Sequence, Digest)> {
        let is_whole = self.executor.interrupted_transfer().is_none();
        is_whole.then(|| (self.executor.executed(), self.executor.state_digest()))
    }

    /// Flushes the state after the last block and returns a snapshot of it. Returns `None` if no
    /// block has been executed.
    ///
    /// # Errors
    /// Fails in the same cases as [`Executor::freeze`].
    pub fn freeze(&mut self) -> Result<Option<Arc<CheckpointState>>, ExecutionError> {
        self.end_block()?;
        self.executor.freeze()
    }

    /// See [`Executor::try_command`].
    ///
    /// # Errors
    /// Fails if the database fails.
    #[doc(hidden)]
    pub fn try_command(&mut self, request: &RequestBody) -> Result<(), ExecutionError> {
        self.executor.try_command(request)
    }

    /// Returns the state transfer in progress, if any.
    #[must_use]
    pub const fn transfer(&self) -> Option<&Transfer> {
        self.transfer.as_ref()
    }

    /// Returns read-only access to the executor and its state.
    #[must_use]
    pub const fn executor(&self) -> &Executor {
        &self.executor
    }

    /// Returns the archive, which may be read from any thread.
    #[must_use]
    pub const fn archive(&self) -> &Archive {
        &self.archive
    }
}
