//! The state database, the archive and the execution thread, each without a replica around it.

use crate::execution::archive_store::DatabaseArchive;
use crate::execution::{ExecutionJob, ExecutionThread, LedgerSettings, RedbBackend, ScheduledQueries};
use crate::ordering::LedgerOutputs;
use crate::probes::first_member;
use crate::process::{Clock, DataLock, DiskWatch, NodeError};
use crate::serving::{DispatcherJob, Replies};
use crate::start::{Ports, queues};
use outvote_crypto::{Ed25519, KeyPair, Scheme};
use outvote_ledger::archive::ArchiveStore;
use outvote_ledger::{
    Application, Archive, ArchivedBlock, Backend, BlockResult, ExecutedOperation, ExecutionError, Input,
    PendingBlocks, Writes,
};
use outvote_session::CommitteeFile;
use outvote_storage::{StateReader, StateStore};
use outvote_types::merkle::Tree;
use outvote_types::{
    Block, Certificate, Digest, OrderedBlock, PublicKey, ReplicaId, Sequence, SequenceOffset, ToLedger,
};
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::sync::mpsc::UnboundedReceiver;

/// Returns the executor's database backend, with no blocks to archive.
pub(super) fn state_backend(store: StateStore) -> std::io::Result<Box<dyn Backend>> {
    state_backend_after(store, Duration::ZERO)
}

/// Like `state_backend`, but delays writing a large checkpoint by `turn`, as replicas do to stagger
/// their writes.
pub(super) fn state_backend_after(store: StateStore, turn: Duration) -> std::io::Result<Box<dyn Backend>> {
    Ok(Box::new(archiving_backend(store, PendingBlocks::default(), turn)?))
}

fn archiving_backend(
    store: StateStore,
    pending: PendingBlocks,
    turn: Duration,
) -> std::io::Result<RedbBackend> {
    RedbBackend::new(store, pending, Arc::new(DiskWatch::new(Clock::start())), turn)
}

/// Returns a reader for the archive's tables in a database.
pub(super) fn archive_store(reader: StateReader) -> Arc<dyn ArchiveStore> {
    Arc::new(DatabaseArchive::new(reader, None))
}

/// A block archive without a replica. Blocks are not executed, so the test supplies their results.
pub(super) struct TestArchive {
    /// The archive, as a node would use it.
    pub(super) archive: Archive,
    backend: RedbBackend,
}

impl TestArchive {
    /// Opens the archive in this database.
    pub(super) fn open(store: StateStore) -> Result<Self, NodeError> {
        let stored = archive_store(store.reader());
        let pending = PendingBlocks::default();
        let backend = archiving_backend(store, pending.clone(), Duration::ZERO).map_err(NodeError::Thread)?;
        Ok(Self { archive: Archive::open(pending, stored, Sequence(0))?, backend })
    }

    /// Adds a block, its certificate if it has one, and the results of its operations.
    pub(super) fn add(
        &self,
        block: Block,
        certificate: Option<Certificate>,
        results: Vec<ExecutedOperation>,
    ) {
        let id = block.header.body.id();
        let sequence = block.header.body.sequence;
        let result = BlockResult {
            sequence,
            id,
            result_root: Digest::ZERO,
            results,
            tree: Tree::default(),
            state_root: None,
            alarms: Vec::new(),
        };
        let ordered = Arc::new(OrderedBlock { id, block: block.into(), certificate });
        self.archive.add(Arc::new(ArchivedBlock::new(ordered, result)));
    }

    /// Commits `state` and the added blocks, as a flush of the executor's state does.
    pub(super) fn flush(&mut self, state: Writes) -> Result<(), NodeError> {
        Ok(self.backend.commit(state).map_err(ExecutionError::from)?)
    }
}

/// An execution thread without a replica. It counts the replies that it would send to clients.
pub(super) struct TestExecution {
    jobs: Sender<ExecutionJob>,
    thread: JoinHandle<Result<(), NodeError>>,
    dispatcher_jobs: UnboundedReceiver<DispatcherJob>,
    /// Simulates a connected client, so that replies are produced.
    _listening: Box<dyn Send>,
}

impl TestExecution {
    /// Starts an execution thread on `store`, as a member that may reply to clients. The replica
    /// directory stays locked while the thread runs.
    pub(super) fn start(
        home: &Path,
        store: StateStore,
        committee: CommitteeFile,
        application: impl Application,
    ) -> Result<Self, NodeError> {
        let directory = Arc::new(DataLock::open(home)?.0);
        let clock = Clock::start();
        let watch = Arc::new(DiskWatch::new(clock));
        let quorum = committee.committee.quorum().map_err(NodeError::Size)?;
        let state = first_member(committee, home.into());
        let opening = LedgerSettings {
            lineage: &state.identity().lineage,
            quorum,
            me: ReplicaId(0),
            retain_blocks: 0,
            is_directory_blank: false,
            origin: SequenceOffset::default(),
        };
        let (ledger, ()) = opening.open(store, Box::new(application), &directory, &watch, |_| Ok(()))?;
        state.policy.set_may_reply(true);
        let listening = Box::new(state.listeners.join());
        let scheme: Arc<dyn Scheme> = Arc::new(Ed25519::new(KeyPair::from_seed([1; 32])));
        let (Ports { core, log, dispatcher, fetches, .. }, receivers) = queues();
        let mut thread = ExecutionThread {
            query_threads: None,
            lent_views: Default::default(),
            slow_queries: Default::default(),
            rejected_timers: Default::default(),
            ledger,
            data: directory.path().into(),
            clock,
            status: Arc::clone(&state.status),
            policy: Arc::clone(&state.policy),
            activity: Arc::clone(&state.activity),
            sinks: Box::new(LedgerOutputs::new(Replies::new(&state, &scheme, dispatcher), core, log)),
            fetches,
            leading: ScheduledQueries::default(),
            watches: Arc::clone(&state.watches),
            logic: crate::execution::LogicWatch::new(Default::default()),
            replay_until: outvote_types::Sequence(0),
            on_executed: Box::new(|_| ()),
        };
        let (execution, jobs) = channel();
        let thread = std::thread::Builder::new().spawn(move || thread.run(&jobs));
        let thread = thread.map_err(NodeError::Thread)?;
        Ok(Self { jobs: execution, thread, dispatcher_jobs: receivers.dispatcher, _listening: listening })
    }

    /// Queues the next block for execution.
    pub(super) fn execute(&self, block: Block) {
        let id = block.header.body.id();
        let ordered = OrderedBlock { id, block: block.into(), certificate: None };
        // If the thread has failed, `stop` returns the error.
        let _ = self.jobs.send(ExecutionJob::Step(Input::FromOrdering(ToLedger::Ordered(Arc::new(ordered)))));
    }

    /// Queues a query to run once block `min_sequence` has been executed. Does not wait for the
    /// response.
    pub(super) fn ask(&self, query: Vec<u8>, min_sequence: Sequence) {
        let _ = self.jobs.send(ExecutionJob::query(None, query, min_sequence, |_, _| ()));
    }

    /// Looks up a session and waits for the response. Returns false if there was none.
    pub(super) fn ask_session(&self, key: PublicKey) -> bool {
        let (sender, responses) = channel();
        let job = ExecutionJob::session(key, move |_, _| {
            let _ = sender.send(());
        });
        let _ = self.jobs.send(job);
        responses.recv().is_ok()
    }

    /// Returns the number of blocks for which the replica has produced replies to clients.
    pub(super) fn replied_blocks(&self) -> usize {
        self.dispatcher_jobs.len()
    }

    /// Stops the thread and waits for it to exit.
    pub(super) fn stop(self) -> Result<(), NodeError> {
        let _ = self.jobs.send(ExecutionJob::Stop);
        self.thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}
