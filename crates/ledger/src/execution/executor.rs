//! Executes committed blocks, one after the other.

mod checkpoints;
mod committees;
mod opening;

pub(crate) use opening::FORMAT;

use crate::error::ExecutionError;
use crate::execution::answer_budget::AnswerBudget;
use crate::execution::application::Application;
use crate::execution::block_run::{BlockRun, ask};
use crate::execution::session::SessionStanding;
use crate::execution::session_cache::SessionCache;
use crate::result::BlockResult;
use crate::state::{Backend, CheckpointState, Checkpoints, Due, Store, Undo};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::merkle::Tree;
use outvote_types::planted::{self, Bug};
use outvote_types::{
    Answer, Block, CheckpointCertificate, Committee, Data, Digest, Fetch, Origin, Parameters, PublicKey,
    Sequence, SignedHeader,
};
use std::sync::Arc;

/// How an [`Executor`] works. The first two must be the same on all replicas.
#[derive(Clone, Copy, Debug)]
pub struct ExecutorConfig {
    /// The identity of the block before the first one.
    pub genesis: Digest,
    /// When checkpoints are due.
    pub parameters: Parameters,
    /// Whether each operation runs twice, to find an application that is not deterministic. Costs
    /// half the speed.
    pub execute_twice: bool,
    /// Whether a restart begins at one of the latest checkpoints, as a rule no later than the last
    /// stable one, so that its snapshot is there for peers again (C6). Needed where blocks are
    /// given up; each start executes some blocks again for it.
    pub restarts_at_checkpoint: bool,
    /// Whether nothing else in this home belongs to a cluster yet: then a state that has executed
    /// nothing may change its own.
    pub is_home_blank: bool,
    /// Where the application's own numbering of blocks begins. The same on all replicas, too.
    pub origin: Origin,
}

impl ExecutorConfig {
    /// What this committee agreed on. Operations run twice in debug builds.
    #[must_use]
    pub fn new(committee: &Committee) -> Self {
        Self {
            genesis: committee.genesis_id(),
            parameters: committee.parameters,
            execute_twice: cfg!(debug_assertions),
            restarts_at_checkpoint: false,
            is_home_blank: false,
            origin: Origin::default(),
        }
    }
}

/// How far the state in the backend has come; written in the same commit as the state (E11).
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Executed {
    pub(crate) sequence: Sequence,
    pub(crate) id: Digest,
    /// `None` at genesis.
    pub(crate) header: Option<SignedHeader>,
    /// Bytes of the blocks since the last checkpoint (C1): 0 at genesis and at a checkpoint, and
    /// nowhere else.
    pub(crate) bytes: u64,
}

impl Executed {
    /// A checkpoint that was fetched from peers.
    pub(crate) fn at_checkpoint(header: SignedHeader) -> Self {
        // C1: the count begins anew there for everybody.
        Self { sequence: header.body.sequence, id: header.body.id(), header: Some(header), bytes: 0 }
    }

    /// After the next block, and whether a checkpoint is due there.
    fn next(&self, id: Digest, header: &SignedHeader, parameters: &Parameters) -> (Self, bool) {
        let sequence = header.body.sequence;
        let bytes = self.bytes.saturating_add(header.body.block_bytes());
        // H17: one follows the border.
        let is_due = parameters.is_checkpoint(sequence, bytes) || header.body.is_change();
        let bytes = if is_due && !planted::is_on(Bug::BytesSinceCheckpointKept) { 0 } else { bytes };
        (Self { sequence, id, header: Some(header.clone()), bytes }, is_due)
    }

    pub(crate) const fn is_checkpoint(&self) -> bool {
        self.sequence.0 > 0 && self.bytes == 0
    }
}

/// The application, its state and the clients' sessions on one replica.
///
/// Not a thread of its own: whoever owns it calls [`execute`](Self::execute) for each committed
/// block in order, and [`begin_flush`](Self::begin_flush) when
/// [`unflushed_bytes`](Self::unflushed_bytes) reaches some MiB. What is not durable is executed
/// again after a restart, from the log, to the same state.
pub struct Executor {
    pub(crate) store: Store,
    pub(crate) sessions: SessionCache,
    application: Box<dyn Application>,
    pub(crate) config: ExecutorConfig,
    pub(crate) executed: Executed,
    /// Whether a checkpoint is due after it whose flush has not begun.
    is_checkpoint_due: bool,
    /// The last block whose effects are durable.
    pub(crate) flushed: Sequence,
    /// What the flush under way will have made durable: the last block in it, and whether that is a
    /// checkpoint.
    pub(crate) flushing: Option<(Sequence, bool)>,
    /// The checkpoint in that flush of which no snapshot was taken yet.
    pub(crate) due: Option<Due>,
    /// Checkpoints that nobody was told of since their snapshots are durable: as many of the latest
    /// as snapshots are kept.
    pub(crate) untold: Vec<(Sequence, Digest)>,
    pub(crate) checkpoints: Checkpoints,
    /// The checkpoint of a state transfer that began and did not end.
    pub(crate) installing: Option<CheckpointCertificate>,
    /// Whether the buckets' sums are of what was really there when this process went on with that
    /// transfer.
    pub(crate) is_counted: bool,
    /// Whether the backend has a mark: what was here before that transfer, so that it can be put
    /// back, or without one the last stable checkpoint.
    pub(crate) is_marked: bool,
    /// The checkpoint that is marked, while no transfer is under way.
    pub(crate) marked_at: Option<Sequence>,
    /// Checkpoints that were flushed since.
    pub(crate) marked_age: u32,
    /// Whether what is durable is a checkpoint.
    pub(crate) is_flushed_checkpoint: bool,
    /// A transfer ended, and the next commit forgets that.
    pub(crate) is_installed: bool,
    /// How far the state had come that it replaced, if that one was wrong; forgotten with it.
    pub(crate) outvoted: Option<Sequence>,
    /// Each with the sequence above which it orders; none if the application is shown none.
    committees: Vec<(Sequence, Committee)>,
    is_stopped: bool,
    /// What an operation writes is noted here; kept for its room.
    undo: Undo,
}

impl Executor {
    /// Executes the next block. Its batches and their signatures were checked before it was voted
    /// for.
    ///
    /// Where a checkpoint is due (C1) its root is in the result, and a flush of the state begins.
    /// Later blocks need not wait for that; once it is durable, a snapshot is kept for peers that
    /// catch up, and [`new_checkpoints`](Self::new_checkpoints) names it.
    ///
    /// # Errors
    /// When the block is not the next one, a state transfer is under way, or the database fails.
    /// Nothing in the block's operations is an error.
    pub fn execute(&mut self, block: &Block) -> Result<BlockResult, ExecutionError> {
        let mut result = self.execute_block(block.header.body.id(), block)?;
        result.state_root = self.begin_checkpoint()?;
        Ok(result)
    }

    /// As [`execute`](Self::execute), for whoever knows the block's identity and has something to
    /// do before a checkpoint's flush: [`begin_checkpoint`](Self::begin_checkpoint) comes next.
    pub(crate) fn execute_block(&mut self, id: Digest, block: &Block) -> Result<BlockResult, ExecutionError> {
        self.check_next(block)?;
        self.is_settled()?;
        // Until the block is through, the overlay holds a part of it.
        self.is_stopped = true;
        let header = &block.header.body;
        let requests = block.batches.iter().flat_map(|batch| batch.requests.iter());
        let operations = block.operations();
        let mut run = BlockRun {
            store: &mut self.store,
            application: &*self.application,
            execute_twice: self.config.execute_twice,
            origin: self.config.origin,
            sequence: header.sequence,
            time: self.config.origin.time_of(header.sequence, header.time),
            room: AnswerBudget::of_block(requests.clone().count()),
            undo: &mut self.undo,
            results: Vec::with_capacity(operations),
            leaves: Vec::with_capacity(operations),
            alarms: Vec::new(),
        };
        // E1: in the order of the block.
        for request in requests {
            let session = self.sessions.open(run.store, &request.body.session)?;
            run.request(session, &request.body, request.digest())?;
        }
        // The whole tree: each operation's client gets its path.
        let (results, tree, alarms) = (run.results, Tree::new(run.leaves), run.alarms);
        debug_assert_eq!(id, header.id(), "the identity is that of this block");
        let (executed, is_checkpoint) = self.executed.next(id, &block.header, &self.config.parameters);
        self.executed = executed;
        self.store.end_block();
        if header.is_change() {
            self.show_members();
        }
        self.undo.end_block();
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

    /// D20: after a failure nobody knows what memory and disk hold, so nothing more is done here.
    pub(crate) fn stop_on_error<T, E>(&mut self, result: Result<T, E>) -> Result<T, E> {
        self.is_stopped |= result.is_err();
        result
    }

    fn refuse_if_unreadable(&self) -> Result<(), ExecutionError> {
        self.refuse_if_stopped()?;
        if self.installing.is_some() { Err(ExecutionError::Installing) } else { Ok(()) }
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
        self.show_members();
    }

    /// The last executed block's place; 0 at genesis.
    #[must_use]
    pub fn executed(&self) -> Sequence {
        self.executed.sequence
    }

    /// The last executed block.
    #[must_use]
    pub fn executed_id(&self) -> Digest {
        self.executed.id
    }

    /// The last executed block's header; `None` at genesis.
    #[must_use]
    pub fn executed_header(&self) -> Option<&SignedHeader> {
        self.executed.header.as_ref()
    }

    /// How far a state had come that was wrong and is being replaced, or was since the last flush:
    /// what is archived up to there may be wrong, too. `None` also where the state that was
    /// replaced was only old.
    #[must_use]
    pub fn outvoted(&self) -> Option<Sequence> {
        // C11: what is only old is marked, to be put back if need be.
        let is_wrong = self.installing.is_some() && !self.is_marked;
        if is_wrong { Some(self.executed.sequence) } else { self.outvoted }
    }

    /// Answers a question from the executed state.
    ///
    /// # Errors
    /// When a state transfer is under way or the database fails, now or before.
    pub fn query(&self, question: &[u8]) -> Result<Answer, ExecutionError> {
        self.refuse_if_unreadable()?;
        Ok(ask(&*self.application, &self.store, question)?)
    }

    /// Where a session stands.
    ///
    /// # Errors
    /// When a state transfer is under way or the database fails, now or before.
    pub fn session(&self, key: &PublicKey) -> Result<SessionStanding, ExecutionError> {
        self.refuse_if_unreadable()?;
        Ok(self.sessions.look(&self.store, key)?.standing())
    }

    /// The state's root as of now, for status pages: costs as much as there was written since it
    /// was last asked for.
    #[must_use]
    pub fn state_digest(&mut self) -> Digest {
        self.sessions.write_back(&mut self.store);
        self.store.root()
    }

    /// A checkpoint became stable: its snapshot may be served from now on.
    pub fn on_stable(&mut self, certificate: &CheckpointCertificate) {
        self.checkpoints.on_stable(certificate);
    }

    /// Answers a peer that asks for a manifest or a bucket. `oldest` is the lowest block that the
    /// archive still serves.
    ///
    /// # Errors
    /// When the database fails.
    pub fn serve(&self, fetch: &Fetch, oldest: Sequence) -> Result<Data, ExecutionError> {
        Ok(self.checkpoints.serve(fetch)?.unwrap_or(Data::Gone { oldest }))
    }

    /// The snapshots kept for peers, oldest first; they may be read from any thread.
    #[must_use]
    pub fn snapshots(&self) -> &[Arc<CheckpointState>] {
        self.checkpoints.all()
    }

    /// The checkpoint whose transfer was interrupted by a crash: no block can be executed before
    /// it, or a later one, is installed with a new [`Transfer`](crate::Transfer).
    #[must_use]
    pub fn interrupted_transfer(&self) -> Option<&CheckpointCertificate> {
        self.installing.as_ref()
    }

    /// Gives the backend back. What was not flushed is lost, as in a crash.
    #[must_use]
    pub fn into_backend(self) -> Box<dyn Backend> {
        self.store.into_backend()
    }
}
