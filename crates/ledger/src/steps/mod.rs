//! What becomes of ordered blocks: they are executed, archived and made durable, states are fetched
//! from peers, and questions are answered once the state is there for which they wait.
//!
//! A [`Ledger`] has no threads, no clock and no sockets. [`Ledger::step`] takes the time and an
//! [`Input`], and gives [`Output`]s, which its driver carries out in their order before the next
//! step:
//!
//! ```text
//! ordering --- Ordered, Certified, Stable, FetchState, StateData ---> +--------+ --- ToOrdering ---> ordering
//! clients  --- Query, Session -------------------------------------> | Ledger | --- Executed, Answer ---> clients
//! a clock  --- Tick, Answer: when due, and after each other step --> +--------+ --- ReleaseLog ---> the log
//!                                                                        |
//!                                    Backend: state and archive, in common commits
//! ```
//!
//! A step that executes a block ends before the flush of a checkpoint begins. The next one that is
//! no answer begins with it: so clients hear of the block first (D6). Whatever is not flushed when
//! the process ends is executed again, from the log.

mod digest_schedule;
mod execution;
mod fetching;
mod flush_schedule;
mod message;
mod questions;

pub use flush_schedule::FLUSH_BLOCKS;
pub use message::{Found, Input, Output};
pub use questions::WaitingQuestions;

use crate::archive::Archive;
use crate::error::ExecutionError;
use crate::execution::Executor;
use crate::state::CheckpointState;
use crate::transfer::Transfer;
use digest_schedule::DigestSchedule;
use execution::Unreported;
use flush_schedule::FlushSchedule;
use outvote_types::{
    CheckpointCertificate, Committee, Digest, Fetch, FromLedger, Instant, Quorum, ReplicaId, Sequence,
    ToLedger,
};
use std::sync::Arc;

/// How often a flush that is under way is looked at, microseconds: if it fails, the replica stops
/// at once (D20), also where nothing else comes.
const FLUSH_LOOKED_AT_US: u64 = 50_000;
/// How long after its last block a replica counts as being at work, microseconds.
const AT_WORK_US: u64 = 100_000;

/// How a [`Ledger`] works.
#[derive(Clone, Copy, Debug)]
pub struct LedgerConfig {
    /// Whose ledger it is.
    pub me: ReplicaId,
    /// Of which committee.
    pub quorum: Quorum,
    /// Blocks that the archive keeps, besides those that peers may still want; 0 keeps all.
    pub retain_blocks: u64,
    /// Blocks after which the state is flushed, however little waits: [`FLUSH_BLOCKS`] as a rule.
    pub flush_blocks: u64,
}

/// This replica's turn to flush, from 1, among so many. Who is no member has the last.
fn turns_of(config: &LedgerConfig) -> (usize, usize) {
    ((config.me.index() + 1).min(config.quorum.n()), config.quorum.n())
}

/// What a step did that may take long.
enum LongWork {
    Block,
    /// Whether blocks were being executed when it began.
    Answer {
        was_at_work: bool,
    },
    StateData,
}

/// One replica's state, archive and state transfer. `T` is whoever asked something: it comes back
/// with the answer, and is let go of if there is none.
pub struct Ledger<T> {
    executor: Executor,
    archive: Archive,
    config: LedgerConfig,
    transfer: Option<Transfer>,
    questions: WaitingQuestions<T>,
    flushes: FlushSchedule,
    digests: DigestSchedule,
    /// The last executed block, if ordering has not heard of it.
    unreported: Option<Unreported>,
    /// Where the state stood when the last transfer ended: what follows is handed over anew.
    resumes_at: Option<Sequence>,
    /// The lowest block that peers may still want from the log.
    retain_from: Sequence,
    /// The log need not keep what lies below.
    released: Sequence,
    is_flushing: bool,
    /// When the last step began, and what it did.
    now: Instant,
    did: Option<LongWork>,
    /// When a block was executed last. Steps since then do not count: no block could come.
    worked_at: Option<Instant>,
    out: Vec<Output<T>>,
}

impl<T> Ledger<T> {
    /// Goes on from what the database holds.
    ///
    /// # Errors
    /// When the database fails, or is damaged.
    pub fn open(
        mut executor: Executor,
        archive: Archive,
        config: LedgerConfig,
    ) -> Result<Self, ExecutionError> {
        if let Some(outvoted) = executor.outvoted() {
            // The process ended before the wrong state was replaced, or before the archive's floor
            // was written.
            archive.give_up(outvoted.max(executor.executed()).next());
        }
        if archive.drop_above(executor.executed())? {
            // E11: before anybody reads them.
            executor.begin_side_commit()?;
            executor.settle()?;
        }
        Ok(Self {
            executor,
            archive,
            transfer: None,
            questions: WaitingQuestions::default(),
            flushes: FlushSchedule::new(turns_of(&config), config.flush_blocks),
            config,
            digests: DigestSchedule::default(),
            unreported: None,
            resumes_at: None,
            retain_from: Sequence(0),
            released: Sequence(0),
            is_flushing: false,
            now: Instant(0),
            did: None,
            worked_at: None,
            out: Vec::new(),
        })
    }

    /// The log knows that this checkpoint is stable: the snapshot that was taken at the opening may
    /// be served (C6).
    pub fn recall_stable(&mut self, certificate: &CheckpointCertificate) {
        self.executor.on_stable(certificate);
    }

    /// The first step: a transfer that an earlier process did not end goes on.
    ///
    /// # Errors
    /// As [`step`](Self::step).
    pub fn start(&mut self, now: Instant) -> Result<Vec<Output<T>>, ExecutionError> {
        self.now = now;
        if let Some(certificate) = self.executor.interrupted_transfer().cloned() {
            self.fetch_state(certificate, false)?;
        }
        self.show_digest();
        // A process that ended while its last checkpoint was written could not vote for it.
        self.tell_checkpoints();
        Ok(std::mem::take(&mut self.out))
    }

    /// A new run of ordering begins on this ledger, for another committee: as
    /// [`start`](Self::start) does in a new process. `me` may be no member's place, where a state
    /// is only copied.
    ///
    /// # Errors
    /// As [`step`](Self::step).
    pub fn enter(
        &mut self,
        me: ReplicaId,
        quorum: Quorum,
        committees: Vec<(Sequence, Committee)>,
    ) -> Result<Vec<Output<T>>, ExecutionError> {
        self.end_block()?;
        (self.config.me, self.config.quorum) = (me, quorum);
        self.flushes.set_turns(turns_of(&self.config));
        self.executor.set_committees(committees);
        // Its peers were others.
        self.transfer = None;
        // H17: the run that was told of the border's checkpoint could not vote for it.
        if let Some(state) = self.snapshot(self.executor.executed()) {
            let (sequence, state_root) = (state.sequence(), state.state_root());
            self.tell(FromLedger::CheckpointTaken { sequence, state_root });
        }
        self.start(self.now)
    }

    /// Something happened now. Outputs are to be carried out in their order, and before the next
    /// step; a [`Input::Tick`] follows each other input.
    ///
    /// # Errors
    /// When the database fails: nothing more can be done then, and the replica stops (D20).
    pub fn step(&mut self, now: Instant, input: Input<T>) -> Result<Vec<Output<T>>, ExecutionError> {
        (self.now, self.did) = (now, None);
        // An answer waits for no flush, and is not charged for one.
        if !matches!(input, Input::Answer) {
            self.end_block()?;
        }
        match input {
            Input::FromOrdering(told) => self.on_ordering(told)?,
            Input::Query { asker, question, min_sequence, to } => {
                let at = min_sequence.max(self.executor.executed());
                self.questions.add(now, asker, at, question, to);
            }
            // B3: it takes a look into the state, as any answer does.
            Input::Session { key, to } => self.questions.add_session(now, key, to),
            Input::Answer => self.answer_next()?,
            Input::Tick => self.tick()?,
        }
        Ok(std::mem::take(&mut self.out))
    }

    fn on_ordering(&mut self, told: ToLedger) -> Result<(), ExecutionError> {
        match told {
            ToLedger::Ordered(block) => self.execute(block)?,
            ToLedger::Certified(certificate) => self.archive.certify(certificate),
            ToLedger::Stable { certificate, retain_from } => {
                self.executor.on_stable(&certificate);
                self.retain_from = self.retain_from.max(retain_from);
                self.give_up_old_blocks();
            }
            ToLedger::Serve { to, fetch } => self.serve(to, &fetch)?,
            ToLedger::FetchState { certificate, repair } => self.fetch_state(certificate, repair)?,
            ToLedger::StateData { from, data } => self.on_state_data(from, data)?,
        }
        Ok(())
    }

    /// The last step has come to its end now, and its outputs were carried out. Blocks, answers
    /// and large states take their time; a driver whose clock stands still meanwhile has nothing
    /// to say here.
    pub fn ended(&mut self, now: Instant) {
        let took_us = now.since(self.now);
        match self.did.take() {
            Some(LongWork::Block) => self.digests.on_executed(now),
            Some(LongWork::Answer { was_at_work }) => self.questions.answered(now, took_us, was_at_work),
            // C11: other work is no excuse for peers that keep silent.
            Some(LongWork::StateData) => {
                if let Some(transfer) = &mut self.transfer {
                    transfer.was_away(took_us);
                }
            }
            None => {}
        }
        if self.is_at_work() {
            self.worked_at = self.worked_at.map(|at| at.plus(took_us));
        }
    }

    /// Whether blocks were being executed when the last step began.
    fn is_at_work(&self) -> bool {
        self.worked_at.is_some_and(|at| self.now.since(at) < AT_WORK_US)
    }

    /// What is due by the clock, and what a step leaves to be done.
    fn tick(&mut self) -> Result<(), ExecutionError> {
        if self.digests.is_due(self.now, &mut self.executor) {
            self.show_digest();
        }
        self.questions.expire(self.now);
        self.wake_transfer()?;
        self.is_flushing = self.flushes.take_turn(&mut self.executor, self.archive.pending_bytes())?;
        self.tell_checkpoints();
        self.release_log();
        Ok(())
    }

    /// When the next [`Input::Tick`] is due, or [`Input::Answer`] where one [may be
    /// given](Self::may_answer). What is past is due at once.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        let flush = self.is_flushing.then(|| self.now.plus(FLUSH_LOOKED_AT_US));
        let block = self.unreported.as_ref().map(|_| self.now);
        let question = self.questions.next_turn(self.executor.executed());
        let transfer = self.transfer.as_ref().and_then(Transfer::wake_at);
        let all = [flush, block, question, transfer, self.questions.next_expiry(), self.digests.wake_at()];
        all.into_iter().flatten().min()
    }

    /// Whether a question has its turn now.
    #[must_use]
    pub fn may_answer(&self, now: Instant) -> bool {
        self.questions.next_turn(self.executor.executed()).is_some_and(|at| at <= now)
    }

    /// D5: ordering hears of a checkpoint once its snapshot is durable. Blocks are executed
    /// meanwhile.
    fn tell_checkpoints(&mut self) {
        for (sequence, state_root) in self.executor.new_checkpoints() {
            if self.digests.on_checkpoint(self.now, sequence) {
                self.out.push(Output::Digest { sequence, digest: state_root });
            }
            self.tell(FromLedger::CheckpointTaken { sequence, state_root });
        }
    }

    fn show_digest(&mut self) {
        let (sequence, digest) = (self.executor.executed(), self.executor.state_digest());
        self.digests.on_shown(sequence);
        self.out.push(Output::Digest { sequence, digest });
    }

    /// Lets the log drop what is durable in the state and no peer may still want (C3).
    fn release_log(&mut self) {
        let below = self.executor.restarts_at().next().min(self.retain_from);
        if below > self.released {
            self.released = below;
            self.out.push(Output::ReleaseLog { below });
        }
    }

    /// Gives up what the configuration does not want kept and no peer may still want.
    fn give_up_old_blocks(&self) {
        if self.config.retain_blocks > 0 {
            let below = Sequence((self.executor.executed().0 + 1).saturating_sub(self.config.retain_blocks));
            self.archive.give_up(below.min(self.retain_from));
        }
    }

    /// What is at hand is answered; a part of a state is read elsewhere, for that takes its time.
    fn serve(&mut self, to: ReplicaId, fetch: &Fetch) -> Result<(), ExecutionError> {
        if let Fetch::Bucket { checkpoint, bucket, after, .. } = fetch
            && let Some(state) = self.snapshot(*checkpoint)
            && let Ok(bucket) = u8::try_from(*bucket)
        {
            let (state, after) = (Arc::clone(state), after.clone());
            self.out.push(Output::ReadState { to, state, bucket, after });
            return Ok(());
        }
        let data = self.executor.serve(fetch, self.archive.oldest())?;
        self.tell(FromLedger::Served { to, data });
        Ok(())
    }

    fn snapshot(&self, checkpoint: Sequence) -> Option<&Arc<CheckpointState>> {
        self.executor.snapshots().iter().find(|state| state.sequence() == checkpoint)
    }

    /// B3: answers one question, if it is its turn.
    fn answer_next(&mut self) -> Result<(), ExecutionError> {
        let sequence = self.executor.executed();
        let (to, found) = if let Some((key, to)) = self.questions.take_session(self.now) {
            (to, self.executor.session(&key).map(Found::Session))
        } else if let Some((question, to)) = self.questions.take(self.now, sequence) {
            (to, self.executor.query(&question).map(Found::Answer))
        } else {
            return Ok(());
        };
        // While it is answered no block is executed: a long one would seem to have disturbed none.
        self.did = Some(LongWork::Answer { was_at_work: self.is_at_work() });
        match found {
            Ok(found) => self.out.push(Output::Answer { to, sequence, found }),
            // Until a fetched state is in place there is none.
            Err(ExecutionError::Installing) => {}
            // D20: the database gives nothing more. A block would find that out, but where nobody
            // orders anything none comes, and the cure begins with the next start.
            Err(error) => return Err(error),
        }
        Ok(())
    }

    fn tell(&mut self, told: FromLedger) {
        self.out.push(Output::ToOrdering(told));
    }

    /// The last executed block, and the state's digest after it: costs a hash of whatever changed
    /// since it was asked for. `None` until a fetched state is in place.
    pub fn state_digest(&mut self) -> Option<(Sequence, Digest)> {
        let is_whole = self.executor.interrupted_transfer().is_none();
        is_whole.then(|| (self.executor.executed(), self.executor.state_digest()))
    }

    /// The state after the last block, made durable and to be read at leisure; `None` if nothing
    /// was executed.
    ///
    /// # Errors
    /// As [`Executor::freeze`].
    pub fn freeze(&mut self) -> Result<Option<Arc<CheckpointState>>, ExecutionError> {
        self.end_block()?;
        self.executor.freeze()
    }

    /// The state transfer under way.
    #[must_use]
    pub const fn transfer(&self) -> Option<&Transfer> {
        self.transfer.as_ref()
    }

    /// The state, for whoever only reads.
    #[must_use]
    pub const fn executor(&self) -> &Executor {
        &self.executor
    }

    /// The archive, for readers on any thread.
    #[must_use]
    pub const fn archive(&self) -> &Archive {
        &self.archive
    }
}
