//! The execution thread, which drives the ledger. It feeds in committed blocks and clients'
//! queries, and routes the ledger's output to its recipients.

use super::fetch_queues::{FetchQueues, PeerFetch};
use super::lent_views::{Borrower, LendAt, LentViews};
use super::scheduled_queries::{ScheduledQueries, ScheduledQuery};
use super::{
    ExecutionOutputs, LogicWatch, QueryThreads, RejectedTimers, SlowQueries, Watches, alarms, leftovers,
};
use crate::process::{Activity, Clock, NOT_A_MEMBER, NodeError, ReplyPolicy, SharedStatus, stored_outcomes};
use crate::status::is_nearly_used_up;
use outvote_admission::Debt;
use outvote_ledger::{
    ArchivedBlock, ExecutionError, Input, Ledger, LookupResult, Output, Reading, ReadyQuery, SessionState,
};
use outvote_types::{
    Answer, Committee, FromLedger, PublicKey, Quorum, ReplicaId, Sequence, ToLedger, WallTime,
};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender};
use std::time::Duration;

/// How long the thread sleeps when nothing is due.
const LONGEST_SLEEP: Duration = Duration::from_secs(5);
const SLOW_QUERY_ADVICE: &str = "No block was executed meanwhile. If the machine is not overloaded, the \
    application should implement `clone_for_queries`, or read fewer rows";

/// A callback that receives a lookup's result and the last executed sequence number. It is dropped
/// without being called if there is no response.
pub(crate) type LookupCallback = Box<dyn FnOnce(Sequence, LookupResult) + Send>;

/// A job for the execution thread. The queue is unbounded, because the core must never block. Rule
/// E10 limits the queued blocks instead: with more than `E` unexecuted blocks, no leader proposes
/// requests. The protocol delivers at most `E + K` blocks and 96 MiB.
pub(crate) enum ExecutionJob {
    /// An input for the ledger.
    Step(Input<LookupCallback>),
    /// A query that is to be answered at a future block.
    Leading(ScheduledQuery),
    /// A closure to run on the ledger between two steps.
    With(LedgerWork),
    /// R18: a feed asks for a view of the state.
    LendView { at: LendAt, to: Borrower },
    /// Switch to a new epoch's replica, or to a period without a consensus core.
    Begin(Box<EpochContext>),
    /// The log has committed blocks up to this one, which queries must not overtake.
    Replay(Sequence),
    /// Exit the thread. Any unflushed state can be recovered from the log.
    Stop,
}

type LedgerWork = Box<dyn FnOnce(&mut Ledger<LookupCallback>) -> Result<(), ExecutionError> + Send>;

/// The ledger's context for one epoch. The ledger itself outlives epochs, because it owns the
/// application.
pub(crate) struct EpochContext {
    pub(crate) sinks: Box<dyn ExecutionOutputs>,
    pub(crate) fetches: Arc<FetchQueues>,
    pub(crate) me: ReplicaId,
    pub(crate) quorum: Quorum,
    /// All committees so far, each with the block at which it began.
    pub(crate) committees: Vec<(Sequence, Committee)>,
}

/// Runs `work` on the execution thread after all previously queued jobs. Returns `None` if the node
/// is stopping. An error from `work` also stops the node.
pub(crate) async fn with_ledger<T: Send + 'static>(
    execution: &Sender<ExecutionJob>,
    work: impl FnOnce(&mut Ledger<LookupCallback>) -> Result<T, ExecutionError> + Send + 'static,
) -> Option<T> {
    let (done, outcome) = tokio::sync::oneshot::channel();
    // The caller may have stopped waiting.
    let job = ExecutionJob::With(Box::new(move |ledger| work(ledger).map(|found| drop(done.send(found)))));
    execution.send(job).ok()?;
    outcome.await.ok()
}

impl ExecutionJob {
    /// Creates a job that queries the application once block `min_sequence` has been executed.
    /// `requester` identifies the client's connection.
    pub(crate) fn query(
        requester: Option<u64>,
        query: Vec<u8>,
        min_sequence: Sequence,
        on_result: impl FnOnce(Sequence, Answer) + Send + 'static,
    ) -> Self {
        let to: LookupCallback = Box::new(move |sequence, found| {
            if let LookupResult::Answer(answer) = found {
                on_result(sequence, answer);
            }
        });
        Self::Step(Input::Query { requester, query, reading: Reading::Anonymous, min_sequence, to })
    }

    /// R15: sets how this query is answered, such as for a verified caller.
    pub(crate) fn read_as(mut self, how: Reading) -> Self {
        if let Self::Step(Input::Query { reading, .. }) = &mut self {
            *reading = how;
        }
        self
    }

    /// R11: makes this query run exactly `lead` blocks after its minimum sequence number, provided
    /// that those blocks arrive soon.
    pub(crate) fn scheduled_after(self, lead: u16) -> Self {
        match self {
            Self::Step(Input::Query { requester, query, reading, min_sequence, to }) if lead > 0 => {
                let at = Sequence(min_sequence.0.saturating_add(lead.into()));
                Self::Leading(ScheduledQuery { requester, query, reading, min_sequence, at, to })
            }
            other => other,
        }
    }

    /// Creates a job that looks up a session's current state, such as its next nonce.
    pub(crate) fn session(
        key: PublicKey,
        on_result: impl FnOnce(Sequence, SessionState) + Send + 'static,
    ) -> Self {
        let to: LookupCallback = Box::new(move |sequence, found| {
            if let LookupResult::Session(session_state) = found {
                on_result(sequence, session_state);
            }
        });
        Self::Step(Input::Session { key, to })
    }
}

/// The ledger and the destinations of its output.
pub(crate) struct ExecutionThread {
    /// `None` if the application's queries must run on this thread.
    pub(crate) query_threads: Option<QueryThreads>,
    pub(crate) lent_views: LentViews,
    pub(crate) slow_queries: SlowQueries,
    pub(crate) rejected_timers: RejectedTimers,
    pub(crate) ledger: Ledger<LookupCallback>,
    /// The path of `data/`.
    pub(crate) data: PathBuf,
    pub(crate) clock: Clock,
    pub(crate) status: Arc<SharedStatus>,
    pub(crate) policy: Arc<ReplyPolicy>,
    pub(crate) activity: Arc<Activity>,
    pub(crate) sinks: Box<dyn ExecutionOutputs>,
    pub(crate) fetches: Arc<FetchQueues>,
    pub(crate) leading: ScheduledQueries,
    pub(crate) logic: LogicWatch,
    pub(crate) watches: Arc<Watches>,
    /// E11: the last block that was committed before the restart. An earlier state may lack writes
    /// that this replica has already confirmed, so it answers no query and no session lookup.
    pub(crate) replay_until: Sequence,
    /// Notifies in-process subscribers of each executed block, across all epochs.
    pub(crate) on_executed: OnExecuted,
}

type OnExecuted = Box<dyn FnMut(&Arc<ArchivedBlock>) + Send>;

impl ExecutionThread {
    fn begin(&mut self, run: EpochContext) -> Result<(), NodeError> {
        let EpochContext { sinks, fetches, me, quorum, committees } = run;
        self.sinks = sinks;
        self.fetches = fetches;
        let entered = self.ledger.enter(me, quorum, committees)?;
        self.route_outputs(entered);
        Ok(())
    }

    /// Runs until told to stop. A database error stops the node.
    pub(crate) fn run(&mut self, jobs: &Receiver<ExecutionJob>) -> Result<(), NodeError> {
        // The latest stable checkpoint, until this replica has executed its block.
        let mut stable = None;
        loop {
            let executor = self.ledger.executor();
            if stable.take_if(|stable| *stable <= executor.executed()).is_some()
                && !executor.is_adopting_logic()
            {
                stored_outcomes::delete(&self.data);
            }
            if let Some(threads) = &mut self.query_threads {
                threads.tick(self.clock.now());
                if self.ledger.needs_views_closed() {
                    threads.cancel();
                }
            }
            if self.ledger.needs_views_closed() {
                self.lent_views.close();
            }
            while let Some(query) = self.watches.next_query(self.ledger.executor().executed()) {
                self.step(query)?;
            }
            match jobs.recv_timeout(self.sleep()) {
                Ok(ExecutionJob::Stop) | Err(RecvTimeoutError::Disconnected) => return Ok(()),
                Ok(ExecutionJob::Step(Input::FromOrdering(ToLedger::Ordered(ordered)))) => {
                    let time = ordered.block.header.body.time;
                    self.step(Input::FromOrdering(ToLedger::Ordered(ordered)))?;
                    self.sample_digest(time)?;
                    self.leading.on_block(self.clock.now());
                    self.answer_scheduled()?;
                    // Answer queries after every block until their time budget is used, even if
                    // more blocks are queued. With only one query per block, a few heavy clients
                    // could delay all others for too long. Do this before the tick, which may block
                    // on the disk.
                    while self.ledger.may_answer(self.clock.now()) {
                        self.answer_next()?;
                    }
                    self.step(Input::Tick)?;
                }
                Ok(ExecutionJob::Step(input)) => {
                    if let Input::FromOrdering(ToLedger::StableLogged(sequence)) = input {
                        stable = Some(sequence);
                    }
                    self.sinks.flush_to_consensus();
                    self.step(input)?;
                    self.step(Input::Tick)?;
                }
                Ok(ExecutionJob::Leading(query)) => {
                    self.sinks.flush_to_consensus();
                    self.leading.add(self.clock.now(), query);
                    self.answer_scheduled()?;
                    self.step(Input::Tick)?;
                }
                Ok(ExecutionJob::With(work)) => {
                    self.sinks.flush_to_consensus();
                    work(&mut self.ledger)?;
                    self.step(Input::Tick)?;
                }
                Ok(ExecutionJob::LendView { at: LendAt::Now, to }) => {
                    self.lent_views.lend(&mut self.ledger, to)?
                }
                Ok(ExecutionJob::LendView { at: LendAt::NextSample, to }) => {
                    self.status.comparison().sampling.request();
                    self.lent_views.add(to);
                }
                Ok(ExecutionJob::Begin(run)) => self.begin(*run)?,
                Ok(ExecutionJob::Replay(until)) => self.replay_until = until,
                Err(RecvTimeoutError::Timeout) => {
                    self.sinks.flush_to_consensus();
                    self.answer_scheduled()?;
                    self.answer_next()?;
                    self.step(Input::Tick)?;
                }
            }
        }
    }

    /// Records the state after the block with this timestamp, if `doctor` or a feed may compare it.
    fn sample_digest(&mut self, time: WallTime) -> Result<(), NodeError> {
        let started = self.clock.now();
        let is_due = self.status.comparison().sampling.on_block(started, time);
        if is_due && let Some((at, digest)) = self.ledger.state_digest() {
            self.lent_views.on_sample(&mut self.ledger)?;
            let mut comparison = self.status.comparison();
            comparison.record_own(at, digest);
            comparison.sampling.on_sampled(started, self.clock.now());
        }
        Ok(())
    }

    /// R11: answers the queries that target the block just executed, before the next block runs.
    /// Queries that have stopped waiting, or that exceed the time budget, join the ordinary query
    /// queue.
    fn answer_scheduled(&mut self) -> Result<(), NodeError> {
        let sequence = self.ledger.executor().executed();
        for asked in self.leading.take_due(self.clock.now(), sequence) {
            let ScheduledQuery { requester, query, reading, min_sequence, at, to } = asked;
            let started = self.clock.now();
            if at == sequence && sequence >= self.replay_until && self.leading.has_time(started) {
                self.answer(ReadyQuery { requester, query, reading, to })?;
                self.leading.answered(started, self.clock.now());
            } else {
                self.step(Input::Query { requester, query, reading, min_sequence, to })?;
            }
        }
        Ok(())
    }

    /// Handles the next queued query or session lookup, if one is ready.
    fn answer_next(&mut self) -> Result<(), NodeError> {
        // Both calls need the same time, or the ledger could answer a query itself.
        let now = self.clock.now();
        if let Some(query) = self.ledger.take_query(now) {
            self.answer(query)?;
        } else {
            let outputs = self.ledger.step(now, Input::Answer)?;
            self.route_outputs(outputs);
        }
        self.ledger.ended(self.clock.now());
        Ok(())
    }

    /// Hands a query to the query threads with a view of the executed state, or answers it here.
    fn answer(&mut self, query: ReadyQuery<LookupCallback>) -> Result<(), NodeError> {
        let started = self.clock.now();
        let sequence = self.ledger.executor().executed();
        if self.ledger.executor().interrupted_transfer().is_some() || self.ledger.executor().lacks_logic() {
            // There is no state to read during a state transfer, so drop the query. E23: nor may
            // another logic read it.
            return Ok(());
        }
        if let Some(threads) = self.query_threads.as_mut().filter(|_| query.reading.is_for_application()) {
            let view = self.ledger.read_view(&query.reading)?;
            threads.add(started, query, view);
        } else {
            let found = self.ledger.executor().answer(&query.query, &query.reading)?.into();
            self.slow_queries.note(&query, started, self.clock.now(), SLOW_QUERY_ADVICE);
            self.route_outputs(vec![Output::Answer { to: query.to, sequence, found }]);
        }
        Ok(())
    }

    fn sleep(&self) -> Duration {
        let threads = self.query_threads.as_ref().and_then(|threads| threads.wake_at);
        let due = [self.ledger.wake_at(), self.leading.wake_at(), threads].into_iter().flatten();
        due.map(|at| self.clock.until(at)).chain(self.sinks.buffer_timeout()).min().unwrap_or(LONGEST_SLEEP)
    }

    fn step(&mut self, mut input: Input<LookupCallback>) -> Result<(), NodeError> {
        if self.ledger.executor().executed() < self.replay_until {
            match &mut input {
                Input::Query { min_sequence, .. } => *min_sequence = self.replay_until.max(*min_sequence),
                // A session lookup cannot wait for a block, but its client asks again.
                Input::Session { .. } => return Ok(()),
                _ => {}
            }
        }
        let outputs = self.ledger.step(self.clock.now(), input)?;
        self.route_outputs(outputs);
        self.ledger.ended(self.clock.now());
        Ok(())
    }

    /// Routes the ledger's outputs. Send errors are ignored, because a closed queue means that the
    /// node is stopping.
    fn route_outputs(&mut self, outputs: Vec<Output<LookupCallback>>) {
        self.status.set_forget_by(self.ledger.forget_by());
        self.status.set_executed(self.ledger.executor().executed());
        self.logic.update(&self.ledger, &self.status);
        for output in outputs {
            match output {
                Output::Charged { time, requests } => {
                    self.sinks.charged(time, &requests);
                    let is_large = |Debt { payer, paid_at }| {
                        is_nearly_used_up(payer, payer.owed_bytes(paid_at, time), true)
                    };
                    if requests.iter().any(|request| request.debt.is_some_and(is_large)) {
                        self.status.set_debts(self.ledger.executor().debts());
                    }
                }
                Output::Executed(block) => {
                    self.activity.note_work();
                    self.sinks.executed(&block);
                    (self.on_executed)(&block);
                    let executed = self.ledger.executor().executed();
                    self.watches.on_block(executed, |is_wanted| self.ledger.take_written(is_wanted));
                }
                Output::ExecutedBefore(block) => self.sinks.executed_before(&block),
                Output::Answer { to, sequence, found } => {
                    // C4: a replica whose state has diverged from the quorum's does not answer
                    // queries.
                    if !self.policy.is_diverged() {
                        to(sequence, found);
                    }
                }
                Output::ToOrdering(message) => {
                    if matches!(message, FromLedger::Debts(_)) {
                        self.status.set_debts(self.ledger.executor().debts());
                    }
                    self.send_to_consensus(message);
                }
                Output::ReleaseLog { below } => self.sinks.release_log(below),
                Output::EraseLog { below } => {
                    if !self.sinks.erase_log(below) {
                        self.ledger.abandon_round();
                    }
                }
                Output::Forgotten { below, cutoff } => {
                    leftovers::delete(&self.data, cutoff);
                    tracing::info!(first_kept_block = below.0, "erased the old history");
                }
                Output::ReadState { to, state, bucket, after } => {
                    self.fetches.ask(to, PeerFetch::State { state: Arc::downgrade(&state), bucket, after });
                }
                Output::Digest { sequence, digest } => self.status.set_digest(sequence, digest),
                // A new machine is expected to lack the state. Its change reports any obstacle.
                Output::FetchBegins { checkpoint: Sequence(0), .. }
                    if self.status.read(|report| report.me == NOT_A_MEMBER.0) =>
                {
                    self.status.set_repairing(true)
                }
                Output::FetchBegins { checkpoint: Sequence(0), .. } => {
                    tracing::error!(
                        "this replica lacks the snapshot from which its cluster started, so it is \
                         waiting to copy the state from the other replicas' next checkpoint. If they \
                         have none yet, stop it, delete its data/state.redb (which is still empty), and \
                         restore that snapshot into its directory"
                    );
                    self.status.set_repairing(true);
                }
                Output::FetchBegins { checkpoint, repair } => {
                    tracing::info!(checkpoint = checkpoint.0, repair, "fetching the state from peers");
                    self.status.set_repairing(repair);
                }
                Output::Blame { from, why } => {
                    tracing::warn!(
                        from = from.0,
                        why,
                        "a peer sent a state that the quorum did not sign, so that state was rejected"
                    );
                }
                Output::Alarm { sequence, alarm } => {
                    alarms::raise(sequence, &alarm, &mut self.rejected_timers, self.clock.now());
                }
            }
        }
    }

    fn send_to_consensus(&mut self, message: FromLedger) {
        match &message {
            FromLedger::StateInstalled { certificate, .. } => {
                tracing::info!(checkpoint = certificate.sequence.0, "installed the fetched state");
                // C4: the replaced state may have been wrong.
                self.query_threads.iter().for_each(QueryThreads::cancel);
                self.lent_views.close();
                self.watches.on_new_state(self.ledger.executor().executed());
                self.status.set_repairing(false);
            }
            FromLedger::StateKept { header } => {
                let executed = header.as_ref().map_or(0, |header| header.body.sequence.0);
                tracing::info!(executed, "state transfer cancelled; continuing from the local state");
                self.watches.on_new_state(self.ledger.executor().executed());
                self.status.set_repairing(false);
            }
            _ => {}
        }
        self.sinks.send_to_consensus(message);
    }
}
