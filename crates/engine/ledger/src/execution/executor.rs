//! Executes committed blocks in order.

mod accounts;
mod blobs;
mod charges;
mod checkpoint_requests;
mod checkpoints;
mod committees;
mod dry_run;
mod logic;
mod opening;
mod preview;
mod reading;
mod resting;

pub(crate) use opening::FORMAT;
pub use reading::Reading;

use crate::error::ExecutionError;
use crate::execution::answer_budget::AnswerBudget;
use crate::execution::block_run::BlockRun;
use crate::execution::monitor::Monitor;
use crate::execution::session::SessionState;
use crate::execution::session_cache::SessionCache;
use crate::execution::successes::Successes;
use crate::result::BlockResult;
use crate::state::{Backend, CheckpointState, Checkpoints, PendingCheckpoint, Store};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_application::Application;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::merkle::Tree;
use outvote_types::{
    Answer, Block, CheckpointCertificate, Committee, Data, Digest, Fetch, Parameters, PublicKey, Sequence,
    SequenceOffset, SignedHeader, WallTime,
};
use std::sync::Arc;

/// The configuration of an [`Executor`]. `genesis`, `parameters` and `origin` must be the same on
/// all replicas.
#[derive(Clone, Copy, Debug)]
pub struct ExecutorConfig {
    /// The ID of the genesis block, which is the parent of the first block.
    pub genesis: Digest,
    /// The committee's settings, which determine when checkpoints are due.
    pub parameters: Parameters,
    /// Whether to run each operation twice to detect a non-deterministic application. This halves
    /// the execution speed.
    pub execute_twice: bool,
    /// Whether a restart rolls back to a checkpoint no later than the last stable one, so that its
    /// snapshot can be served to peers again (C15). The cost is that each start re-executes some
    /// blocks. A `Ledger` turns this on if it has peers and cannot supply every block.
    pub restarts_at_checkpoint: bool,
    /// Whether nothing else in the replica directory is tied to a cluster yet. If so, a state that
    /// has executed no blocks may be reassigned to a different cluster.
    pub is_directory_blank: bool,
    /// The offset of the application's block numbers, which is non-zero if the cluster was started
    /// from a snapshot.
    pub origin: SequenceOffset,
}

impl ExecutorConfig {
    /// Returns the default configuration for `committee`. In debug builds, operations run twice.
    #[must_use]
    pub fn new(committee: &Committee) -> Self {
        Self {
            genesis: committee.genesis_id(),
            parameters: committee.parameters,
            execute_twice: cfg!(debug_assertions),
            restarts_at_checkpoint: false,
            is_directory_blank: false,
            origin: SequenceOffset::default(),
        }
    }
}

/// The execution progress. It is stored in the same commit as the state (E11).
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Executed {
    pub(crate) sequence: Sequence,
    pub(crate) id: Digest,
    /// The last executed block's header, or `None` at genesis.
    pub(crate) header: Option<SignedHeader>,
    /// The total size of the blocks since the last checkpoint (C1). After genesis, it is 0 exactly
    /// at checkpoints.
    pub(crate) bytes: u64,
    /// C26: whether a checkpoint was due in the same second of agreed time as the last executed
    /// block. It has a row of its own, because older releases must be able to decode this record.
    #[borsh(skip)]
    pub(crate) has_recent_checkpoint: bool,
}

impl Executed {
    /// Returns the progress for a checkpoint that was installed by state transfer.
    pub(crate) fn at_checkpoint(header: SignedHeader) -> Self {
        // C1: every replica resets its byte count at a checkpoint.
        Self {
            sequence: header.body.sequence,
            id: header.body.id(),
            header: Some(header),
            bytes: 0,
            has_recent_checkpoint: true,
        }
    }

    /// Returns the progress after the next block, and whether a checkpoint is due at that block.
    /// `is_forced` makes one due, and must be the same on every replica.
    fn next(
        &self,
        id: Digest,
        header: &SignedHeader,
        parameters: &Parameters,
        is_forced: bool,
    ) -> (Self, bool) {
        let sequence = header.body.sequence;
        let bytes = self.bytes.saturating_add(header.body.block_bytes());
        // H17: the final block of an epoch is always a checkpoint.
        let is_due = parameters.is_checkpoint(sequence, bytes) || header.body.is_change() || is_forced;
        let has_recent_checkpoint = is_due || self.has_checkpoint_in_second_of(&header.body);
        let bytes = if is_due && !injected_bugs::is_on(Bug::BytesSinceCheckpointKept) { 0 } else { bytes };
        (Self { sequence, id, header: Some(header.clone()), bytes, has_recent_checkpoint }, is_due)
    }

    pub(crate) const fn is_checkpoint(&self) -> bool {
        self.sequence.0 > 0 && self.bytes == 0
    }
}

/// Runs the application on one replica, and owns its state and the client sessions.
///
/// The executor has no thread of its own. Its owner calls [`execute`](Self::execute) for each
/// committed block in order, and calls [`begin_flush`](Self::begin_flush) when
/// [`unflushed_bytes`](Self::unflushed_bytes) reaches a few MiB. After a restart, blocks whose
/// effects were not durable are re-executed from the log, which gives the same state.
pub struct Executor {
    pub(crate) store: Store,
    pub(crate) sessions: SessionCache,
    pub(crate) successes: Successes,
    pub(crate) charges: charges::Charges,
    pub(super) application: Box<dyn Application>,
    pub(crate) monitor: Option<Arc<dyn Monitor>>,
    pub(crate) config: ExecutorConfig,
    pub(crate) executed: Executed,
    pub(crate) logic: logic::LogicState,
    /// Whether a checkpoint is due at the last executed block and its flush has not started yet.
    is_checkpoint_due: bool,
    /// The last block whose effects are durable.
    pub(crate) flushed: Sequence,
    /// The last block included in the flush in progress, and whether that block is a checkpoint.
    pub(crate) flushing: Option<(Sequence, bool)>,
    /// The checkpoint that is being flushed, whose snapshot has not been taken yet.
    pub(crate) due: Option<PendingCheckpoint>,
    /// Checkpoints whose snapshots are durable but that `new_checkpoints` has not reported yet.
    /// Only the latest `MAX_SNAPSHOTS` are kept.
    pub(crate) unreported_checkpoints: Vec<(Sequence, Digest)>,
    pub(crate) checkpoints: Checkpoints,
    /// The target checkpoint of an unfinished state transfer.
    pub(crate) installing: Option<CheckpointCertificate>,
    /// Whether this process has recomputed the bucket hashes from the database's actual contents
    /// for that state transfer.
    pub(crate) is_counted: bool,
    /// Whether the backend has a savepoint. During a state transfer it holds the
    /// previous state, so that the transfer can be undone. Otherwise it holds the checkpoint
    /// at which a restart begins.
    pub(crate) has_savepoint: bool,
    /// The checkpoint that the savepoint holds, when no state transfer is in progress.
    pub(crate) savepoint_at: Option<Sequence>,
    /// Whether [`save`](Self::save) has set the savepoint, which the next flush then removes.
    pub(crate) is_savepoint_temporary: bool,
    /// The block at which the state was opened. Another program may have executed those up to it.
    pub(crate) opened_at: Sequence,
    /// The later checkpoint that a second savepoint holds until it may replace the first (C15).
    pub(crate) next_savepoint_at: Option<Sequence>,
    /// The latest stable checkpoint that a restart would know to be stable.
    pub(crate) logged_stable: Sequence,
    /// Whether this node is in the committee. A node that is only copying votes for no checkpoint.
    pub(crate) is_member: bool,
    /// Whether the durable state is exactly at a checkpoint.
    pub(crate) is_flushed_checkpoint: bool,
    /// Whether a state transfer has just finished. The next commit removes the record of it.
    pub(crate) is_installed: bool,
    /// If that transfer replaced a wrong state, the block that the wrong state had reached. Cleared
    /// together with `is_installed`.
    pub(crate) outvoted: Option<Sequence>,
    /// The known committees, each with the sequence number after which it starts ordering. Empty if
    /// the application is not given a committee.
    pub(super) committees: Vec<(Sequence, Committee)>,
    /// Whether the overlay holds the initial state (E16). This matters only before the first block.
    pub(super) is_initialized: bool,
    is_stopped: bool,
}

impl Executor {
    /// Executes the next block. The block's batches and signatures must already have been verified.
    ///
    /// If a checkpoint is due (C1), the result includes the state root and a flush starts. Later
    /// blocks need not wait for that flush. Once it is durable, a snapshot is kept for peers that
    /// are catching up, and [`new_checkpoints`](Self::new_checkpoints) reports the checkpoint.
    ///
    /// # Errors
    /// Fails if the block is not the next one, if a state transfer is in progress, or if the
    /// database fails. The block's operations never cause an error.
    pub fn execute(&mut self, block: &Block) -> Result<BlockResult, ExecutionError> {
        let mut result = self.execute_block(block.header.body.id(), block)?;
        result.state_root = self.begin_checkpoint()?;
        Ok(result)
    }

    /// Like [`execute`](Self::execute), but takes the block's precomputed ID and does not start a
    /// checkpoint's flush. The caller can do other work first, and must then call
    /// [`begin_checkpoint`](Self::begin_checkpoint).
    pub(crate) fn execute_block(&mut self, id: Digest, block: &Block) -> Result<BlockResult, ExecutionError> {
        self.check_next(block)?;
        let fires_timers = self.check_logic(block)?;
        self.is_flush_done()?;
        self.try_initialize()?;
        // Mark the executor as stopped until the block completes, because an early return would
        // leave a partial block in the overlay.
        self.is_stopped = true;
        let header = &block.header.body;
        let requests = block.batches.iter().flat_map(|batch| batch.requests.iter());
        let operations = block.operations();
        let mut run = BlockRun {
            store: &mut self.store,
            application: &*self.application,
            monitor: self.monitor.as_deref().map(|monitor| (monitor, id)),
            execute_twice: self.config.execute_twice,
            origin: self.config.origin,
            sequence: header.sequence,
            time: self.config.origin.time_of(header.sequence, header.time),
            room: AnswerBudget::of_block(requests.clone().count()),
            results: Vec::with_capacity(operations),
            leaves: Vec::with_capacity(operations),
            alarms: Vec::new(),
            outcomes: Vec::new(),
        };
        self.charges.has_fired_timer = fires_timers && run.fire_timers(operations)?;
        let parent = self.executed.header.as_ref().map(|parent| (parent.body.epoch, parent.body.view));
        self.charges.is_opening = parent != Some((header.epoch, header.view));
        // E1: execute the requests in the order in which the block lists them.
        for request in requests {
            let session = self.sessions.open(run.store, &request.body.session)?;
            let before = session.session.leaf_bytes();
            run.request(session, &request.body, request.digest())?;
            let after = session.session.leaf_bytes();
            self.sessions.replace_leaves(before, after);
        }
        if run.monitor.is_some_and(|(monitor, _)| !monitor.end_block(header.sequence, id, &run.outcomes)) {
            return Err(ExecutionError::Stopped);
        }
        // Build the full Merkle tree, because each operation's client needs a proof.
        let results = run.results;
        let tree = Tree::new(run.leaves);
        let alarms = run.alarms;
        debug_assert_eq!(id, header.id(), "the executed block's ID belongs to this block");
        let is_forced = self.record_declarations(block)? || self.grants_checkpoint_request(block);
        let (executed, is_checkpoint) =
            self.executed.next(id, &block.header, &self.config.parameters, is_forced);
        if is_forced {
            self.checkpoints.on_requested(header.sequence);
        }
        self.executed = executed;
        self.store.end_block();
        self.successes.on_executed(&results);
        if header.is_change() {
            self.update_members();
        }
        self.is_stopped = false;
        self.is_checkpoint_due = is_checkpoint;
        Ok(BlockResult {
            sequence: header.sequence,
            id,
            result_root: tree.root(),
            results,
            tree,
            state_root: None,
            alarms,
        })
    }

    pub(crate) fn refuse_if_stopped(&self) -> Result<(), ExecutionError> {
        if self.is_stopped { Err(ExecutionError::Stopped) } else { Ok(()) }
    }

    /// D20: stops the executor permanently if `result` is an error, because the contents of memory
    /// and disk are unknown after a failure.
    pub(crate) fn stop_on_error<T, E>(&mut self, result: Result<T, E>) -> Result<T, E> {
        self.is_stopped |= result.is_err();
        result
    }

    fn refuse_if_unreadable(&self) -> Result<(), ExecutionError> {
        self.refuse_if_stopped()?;
        if self.installing.is_some() { Err(ExecutionError::Installing) } else { Ok(()) }
    }

    /// E23: a program without the active logic answers no client, as during a state transfer.
    fn refuse_if_unanswerable(&self) -> Result<(), ExecutionError> {
        self.refuse_if_unreadable()?;
        if self.lacks_logic() { Err(ExecutionError::Installing) } else { Ok(()) }
    }

    fn check_next(&self, block: &Block) -> Result<(), ExecutionError> {
        let header = &block.header.body;
        self.refuse_if_unreadable()?;
        let expected = self.executed.sequence.next();
        if header.sequence != expected {
            return Err(ExecutionError::OutOfOrder { expected, found: header.sequence });
        }
        if header.parent != self.executed.id {
            return Err(ExecutionError::WrongParent { sequence: header.sequence });
        }
        Ok(())
    }

    pub(crate) fn set_executed(&mut self, executed: Executed) {
        self.flushed = executed.sequence;
        self.is_flushed_checkpoint = executed.is_checkpoint();
        self.executed = executed;
        self.update_members();
        self.successes.forget_flushed();
        self.is_initialized = false;
    }

    /// Returns the sequence number of the last executed block, or 0 at genesis.
    #[must_use]
    pub fn executed(&self) -> Sequence {
        self.executed.sequence
    }

    /// Returns the ID of the last executed block.
    #[must_use]
    pub fn executed_id(&self) -> Digest {
        self.executed.id
    }

    /// Returns the header of the last executed block, or `None` at genesis.
    #[must_use]
    pub fn executed_header(&self) -> Option<&SignedHeader> {
        self.executed.header.as_ref()
    }

    /// Returns the block that a wrong state had reached, if that state is being replaced or has
    /// been replaced since the last flush. Archived results up to that block may be wrong too.
    /// Returns `None` if the replaced state was merely outdated.
    #[must_use]
    pub fn outvoted(&self) -> Option<Sequence> {
        // C11: a state that is merely outdated gets a savepoint so that it can be restored. No
        // savepoint therefore means that the state is wrong.
        let is_wrong = self.installing.is_some() && !self.has_savepoint;
        if is_wrong { Some(self.executed.sequence) } else { self.outvoted }
    }

    /// Answers a query from the executed state.
    ///
    /// # Errors
    /// Fails if a state transfer is in progress, or if the database fails or has failed before.
    pub fn query(&self, query: &[u8]) -> Result<Answer, ExecutionError> {
        Ok(self.answer(query, &Reading::Anonymous)?.0)
    }

    /// Returns the time of the earliest timer, or 0 if any further block would fire it. Returns
    /// `None` if there is no timer, or no state to read.
    pub(crate) fn next_timer(&mut self) -> Result<Option<WallTime>, ExecutionError> {
        if self.refuse_if_unreadable().is_err() {
            return Ok(None);
        }
        let origin = self.config.origin;
        let last = self.executed_header().map(|header| &header.body);
        let now = last.map_or(origin.time, |last| origin.time_of(last.sequence, last.time));
        let earliest = self.store.earliest_timer();
        Ok(self.stop_on_error(earliest)?.map(|(time, _)| if time <= now.next() { WallTime(0) } else { time }))
    }

    /// Returns the state of the session `key`, including its next nonce.
    ///
    /// # Errors
    /// Fails if a state transfer is in progress, or if the database fails or has failed before.
    pub fn session(&self, key: &PublicKey) -> Result<SessionState, ExecutionError> {
        self.refuse_if_unreadable()?;
        Ok(self.sessions.peek(&self.store, key)?.standing())
    }

    /// Returns the current state root, for status reports. The cost is proportional to the amount
    /// written since the root was last computed.
    #[must_use]
    pub fn state_digest(&mut self) -> Digest {
        self.sessions.write_back(&mut self.store);
        self.store.root()
    }

    /// Records that a checkpoint has become stable and that its certificate is durable. Its
    /// snapshot may then be served to peers, and the savepoint may advance to it.
    pub fn on_stable(&mut self, certificate: &CheckpointCertificate) {
        self.checkpoints.on_stable(certificate);
        self.on_stable_logged(certificate.sequence);
    }

    /// Responds to a peer's request for a manifest or a bucket. `oldest` is the lowest block that
    /// the archive still serves, which is reported if the data is unavailable.
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    pub fn serve(&self, fetch: &Fetch, oldest: Sequence) -> Result<Data, ExecutionError> {
        Ok(self.checkpoints.serve(fetch)?.unwrap_or(Data::Gone { oldest }))
    }

    /// Returns the snapshots that are kept for peers, oldest first. They may be read from any
    /// thread.
    #[must_use]
    pub fn snapshots(&self) -> &[Arc<CheckpointState>] {
        self.checkpoints.all()
    }

    /// Returns the target checkpoint of an unfinished state transfer, such as one interrupted by a
    /// crash. No block can be executed until a [`Transfer`](crate::Transfer) has installed that
    /// checkpoint or a later one.
    #[must_use]
    pub fn interrupted_transfer(&self) -> Option<&CheckpointCertificate> {
        self.installing.as_ref()
    }

    /// Consumes the executor and returns its backend. Unflushed changes are lost, as in a crash.
    #[must_use]
    pub fn into_backend(self) -> Box<dyn Backend> {
        self.store.into_backend()
    }
}
