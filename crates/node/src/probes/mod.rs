//! Entry points for fuzzers and tests only: decoders for internal formats, the HTTP server without
//! a replica, and the state database without an executor.

mod blob_service;
mod http_side;

pub use crate::http::HandshakeRates;
pub use crate::serving::RateController;
pub use blob_service::TestBlobService;
pub use http_side::HttpSide;

use crate::execution::{
    DatabaseArchive, ExecutionJob, ExecutionThread, LedgerSettings, RedbBackend, ScheduledQueries,
};
use crate::ordering::LedgerOutputs;
pub use crate::process::RetentionHold;
use crate::process::{Clock, DataLock, DiskWatch, Identity, NodeError};
use crate::serving::{DispatcherJob, Replies, ServingState, SharedMembership, SubscriberGuard};
use crate::start::{Ports, queues};
use outvote_crypto::{CommitteeChain, Ed25519, KeyPair, Scheme};
use outvote_ledger::archive::ArchiveStore;
use outvote_ledger::{
    Application, Archive, ArchivedBlock, Backend, BlockResult, ExecutedOperation, ExecutionError, Input,
    PendingBlocks, Writes,
};
use outvote_membership::AddressBook;
use outvote_session::CommitteeFile;
use outvote_storage::{StateReader, StateStore};
use outvote_types::merkle::Tree;
use outvote_types::{
    Block, Certificate, Digest, Handovers, OrderedBlock, PublicKey, ReplicaId, Sequence, SequenceOffset,
    ToLedger, decode, encode,
};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::sync::mpsc::UnboundedReceiver;

/// Builds the serving state for member 0 of a cluster's first committee.
fn first_member(committee: CommitteeFile, home: PathBuf) -> Arc<ServingState> {
    let Ok(lineage) = CommitteeChain::new(committee.committee.clone()).map(Arc::new) else {
        unreachable!("tests provide a valid committee of the first epoch");
    };
    let membership = SharedMembership::new(Arc::clone(&lineage), AddressBook::default());
    let identity = Identity {
        me: ReplicaId(0),
        committee,
        lineage,
        handovers: Handovers::default(),
        home,
        lies: Default::default(),
    };
    Arc::new(ServingState::new(&Arc::new(identity), membership))
}

/// Decodes an archived block and encodes it again.
#[must_use]
pub fn archived_block(bytes: &[u8]) -> Option<Vec<u8>> {
    decode::<ArchivedBlock>(bytes).ok().map(|block| encode(&block))
}

/// Returns the executor's database backend, with no blocks to archive.
///
/// # Errors
/// Fails if the operating system cannot create a thread.
pub fn state_backend(store: StateStore) -> std::io::Result<Box<dyn Backend>> {
    state_backend_after(store, Duration::ZERO)
}

/// Like `state_backend`, but delays writing a large checkpoint by `turn`, as replicas do to stagger
/// their writes.
///
/// # Errors
/// Fails if the operating system cannot create a thread.
pub fn state_backend_after(store: StateStore, turn: Duration) -> std::io::Result<Box<dyn Backend>> {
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
#[must_use]
pub fn archive_store(reader: StateReader) -> Arc<dyn ArchiveStore> {
    Arc::new(DatabaseArchive::new(reader, None))
}

/// A block archive without a replica. Blocks are not executed, so the test supplies their results.
pub struct TestArchive {
    /// The archive, as a node would use it.
    pub archive: Archive,
    backend: RedbBackend,
}

impl std::fmt::Debug for TestArchive {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("TestArchive")
    }
}

impl TestArchive {
    /// Opens the archive in this database.
    ///
    /// # Errors
    /// Fails if the database is corrupt or a thread cannot be spawned.
    pub fn open(store: StateStore) -> Result<Self, NodeError> {
        let (stored, pending) = (archive_store(store.reader()), PendingBlocks::default());
        let backend = archiving_backend(store, pending.clone(), Duration::ZERO).map_err(NodeError::Thread)?;
        Ok(Self { archive: Archive::open(pending, stored, Sequence(0))?, backend })
    }

    /// Adds a block, its certificate if it has one, and the results of its operations.
    pub fn add(&self, block: Block, certificate: Option<Certificate>, results: Vec<ExecutedOperation>) {
        let (id, sequence) = (block.header.body.id(), block.header.body.sequence);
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
    ///
    /// # Errors
    /// Fails if the database fails.
    pub fn flush(&mut self, state: Writes) -> Result<(), NodeError> {
        Ok(self.backend.commit(state).map_err(ExecutionError::from)?)
    }
}

/// An execution thread without a replica. It counts the replies that it would send to clients.
pub struct TestExecution {
    jobs: Sender<ExecutionJob>,
    thread: JoinHandle<Result<(), NodeError>>,
    dispatcher_jobs: UnboundedReceiver<DispatcherJob>,
    /// Simulates a connected client, so that replies are produced.
    _listening: SubscriberGuard,
}

impl std::fmt::Debug for TestExecution {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("TestExecution")
    }
}

impl TestExecution {
    /// Starts an execution thread on `store`, as a member that may reply to clients. The replica
    /// directory stays locked while the thread runs.
    ///
    /// # Errors
    /// Fails if the directory is in use, the database is corrupt, or a thread cannot be spawned.
    pub fn start(
        home: &Path,
        store: StateStore,
        committee: CommitteeFile,
        application: impl Application,
    ) -> Result<Self, NodeError> {
        let (directory, clock) = (Arc::new(DataLock::open(home)?.0), Clock::start());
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
        let listening = state.listeners.join();
        let scheme: Arc<dyn Scheme> = Arc::new(Ed25519::new(KeyPair::from_seed([1; 32])));
        let (Ports { core, log, dispatcher, fetches, .. }, receivers) = queues();
        let mut thread = ExecutionThread {
            ledger,
            clock,
            status: Arc::clone(&state.status),
            policy: Arc::clone(&state.policy),
            activity: Arc::clone(&state.activity),
            sinks: Box::new(LedgerOutputs::new(Replies::new(&state, &scheme, dispatcher), core, log)),
            fetches,
            leading: ScheduledQueries::default(),
            watches: Arc::clone(&state.watches),
            replay_until: outvote_types::Sequence(0),
            on_executed: Box::new(|_| ()),
        };
        let (execution, jobs) = channel();
        let thread = std::thread::Builder::new().spawn(move || thread.run(&jobs));
        let thread = thread.map_err(NodeError::Thread)?;
        Ok(Self { jobs: execution, thread, dispatcher_jobs: receivers.dispatcher, _listening: listening })
    }

    /// Queues the next block for execution.
    pub fn execute(&self, block: Block) {
        let id = block.header.body.id();
        let ordered = OrderedBlock { id, block: block.into(), certificate: None };
        // If the thread has failed, `stop` returns the error.
        let _ = self.jobs.send(ExecutionJob::Step(Input::FromOrdering(ToLedger::Ordered(Arc::new(ordered)))));
    }

    /// Queues a query to run once block `min_sequence` has been executed. Does not wait for the
    /// response.
    pub fn ask(&self, query: Vec<u8>, min_sequence: Sequence) {
        let _ = self.jobs.send(ExecutionJob::query(None, query, min_sequence, |_, _| ()));
    }

    /// Looks up a session and waits for the response. Returns false if there was none.
    #[must_use]
    pub fn ask_session(&self, key: PublicKey) -> bool {
        let (dispatcher_jobs, heard) = channel();
        let job = ExecutionJob::session(key, move |_, _| {
            let _ = dispatcher_jobs.send(());
        });
        let _ = self.jobs.send(job);
        heard.recv().is_ok()
    }

    /// Returns the number of blocks for which the replica has produced replies to clients.
    #[must_use]
    pub fn replied_blocks(&self) -> usize {
        self.dispatcher_jobs.len()
    }

    /// Stops the thread and waits for it to exit.
    ///
    /// # Errors
    /// Returns the error with which the thread failed, if any.
    pub fn stop(self) -> Result<(), NodeError> {
        let _ = self.jobs.send(ExecutionJob::Stop);
        self.thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}
