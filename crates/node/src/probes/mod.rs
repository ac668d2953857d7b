//! Doors for fuzzers and tests alone: readers of bytes that are part of no interface, the HTTP side
//! without a replica behind it, and the state's database without an executor before it.

mod http_side;

pub use http_side::HttpSide;

use crate::execution::{
    DatabaseArchive, ExecutionJob, ExecutionThread, LeadingQuestions, Opening, RedbBackend,
};
use crate::ordering::LedgerOutlets;
pub use crate::process::RetentionHold;
use crate::process::{Clock, DataLock, DiskWatch, Identity, NodeError};
use crate::serving::{AddressBook, Board, GatewayJob, Listening, Replies, ServingState};
use crate::start::{Ports, queues};
use outvote_crypto::{Ed25519, KeyPair, Lineage, Scheme};
use outvote_ledger::archive::ArchiveStore;
use outvote_ledger::{
    Application, Archive, ArchivedBlock, Backend, BlockResult, ExecutedOperation, ExecutionError, Input,
    PendingBlocks, Writes,
};
use outvote_session::CommitteeFile;
use outvote_storage::{StateReader, StateStore};
use outvote_types::merkle::Tree;
use outvote_types::{
    Block, Certificate, Digest, Handovers, Ordered, Origin, PublicKey, ReplicaId, Sequence, ToLedger, decode,
    encode,
};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::sync::mpsc::UnboundedReceiver;

/// What member 0 of a cluster's first committee serves from.
fn first_member(committee: CommitteeFile, home: PathBuf) -> Arc<ServingState> {
    let Ok(lineage) = Lineage::new(committee.committee.clone()).map(Arc::new) else {
        unreachable!("tests bring a sound committee of the first epoch");
    };
    let board = Board::new(Arc::clone(&lineage), AddressBook::default());
    let identity = Identity { me: ReplicaId(0), committee, lineage, handovers: Handovers::default(), home };
    Arc::new(ServingState::new(&Arc::new(identity), board))
}

/// Reads the bytes of an archived block and writes it again.
#[must_use]
pub fn archived_block(bytes: &[u8]) -> Option<Vec<u8>> {
    decode::<ArchivedBlock>(bytes).ok().map(|block| encode(&block))
}

/// The database as a replica's executor has it, with nothing to archive.
///
/// # Errors
/// When the system has no thread left.
pub fn state_backend(store: StateStore) -> std::io::Result<Box<dyn Backend>> {
    state_backend_after(store, Duration::ZERO)
}

/// The same at a replica before which others write a long checkpoint for so long.
///
/// # Errors
/// When the system has no thread left.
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

/// The archive's tables in a database.
#[must_use]
pub fn archive_store(reader: StateReader) -> Arc<dyn ArchiveStore> {
    Arc::new(DatabaseArchive::new(reader, None))
}

/// The archive without a replica: nobody executes its blocks, so they have the results that they
/// are given.
pub struct TestArchive {
    /// As a node has it.
    pub archive: Archive,
    backend: RedbBackend,
}

impl std::fmt::Debug for TestArchive {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("TestArchive")
    }
}

impl TestArchive {
    /// What is in this database.
    ///
    /// # Errors
    /// When the database is damaged, or the system has no thread left.
    pub fn open(store: StateStore) -> Result<Self, NodeError> {
        let (stored, pending) = (archive_store(store.reader()), PendingBlocks::default());
        let backend = archiving_backend(store, pending.clone(), Duration::ZERO).map_err(NodeError::Thread)?;
        Ok(Self { archive: Archive::open(pending, stored, Sequence(0))?, backend })
    }

    /// Adds a block with its own certificate, if it has one, and what came of its operations.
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
        let ordered = Arc::new(Ordered { id, block: block.into(), certificate });
        self.archive.add(Arc::new(ArchivedBlock::new(ordered, result)));
    }

    /// What a flush of the state does.
    ///
    /// # Errors
    /// When the database fails.
    pub fn flush(&mut self, state: Writes) -> Result<(), NodeError> {
        Ok(self.backend.commit(state).map_err(ExecutionError::from)?)
    }
}

/// The thread that executes blocks, without a replica: what it tells clients is counted.
pub struct TestExecution {
    jobs: Sender<ExecutionJob>,
    thread: JoinHandle<Result<(), NodeError>>,
    told: UnboundedReceiver<GatewayJob>,
    /// Somebody is to be told.
    _listening: Listening,
}

impl std::fmt::Debug for TestExecution {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("TestExecution")
    }
}

impl TestExecution {
    /// Over this database, at a member that may reply. The home is locked as long as it runs.
    ///
    /// # Errors
    /// When the home is in use, the database is damaged, or the system has no thread left.
    pub fn start(
        home: &Path,
        store: StateStore,
        committee: CommitteeFile,
        application: impl Application,
    ) -> Result<Self, NodeError> {
        let (folder, clock) = (Arc::new(DataLock::open(home)?.0), Clock::start());
        let watch = Arc::new(DiskWatch::new(clock));
        let quorum = committee.committee.quorum().map_err(NodeError::Size)?;
        let state = first_member(committee, home.into());
        let opening = Opening {
            lineage: &state.identity().lineage,
            quorum,
            me: ReplicaId(0),
            retain_blocks: 0,
            is_home_blank: false,
            origin: Origin::default(),
        };
        let (ledger, ()) = opening.open(store, Box::new(application), &folder, &watch, |_| Ok(()))?;
        state.policy.let_reply(true);
        let listening = state.listeners.join();
        let scheme: Arc<dyn Scheme> = Arc::new(Ed25519::new(KeyPair::from_seed([1; 32])));
        let (Ports { core, log, gateway, questions, .. }, receivers) = queues();
        let mut thread = ExecutionThread {
            ledger,
            clock,
            status: Arc::clone(&state.status),
            policy: Arc::clone(&state.policy),
            activity: Arc::clone(&state.activity),
            outlets: Box::new(LedgerOutlets::new(Replies::new(&state, &scheme, gateway), core, log)),
            questions,
            leading: LeadingQuestions::default(),
            on_executed: Box::new(|_| ()),
        };
        let (execution, jobs) = channel();
        let thread = std::thread::Builder::new().spawn(move || thread.run(&jobs));
        let thread = thread.map_err(NodeError::Thread)?;
        Ok(Self { jobs: execution, thread, told: receivers.gateway, _listening: listening })
    }

    /// Hands it the next block.
    pub fn execute(&self, block: Block) {
        let id = block.header.body.id();
        let ordered = Ordered { id, block: block.into(), certificate: None };
        // If it has failed, its end says so.
        let _ = self.jobs.send(ExecutionJob::Step(Input::FromOrdering(ToLedger::Ordered(Arc::new(ordered)))));
    }

    /// Asks the application something as soon as this block is executed, and does not wait for the
    /// answer.
    pub fn ask(&self, question: Vec<u8>, min_sequence: Sequence) {
        let _ = self.jobs.send(ExecutionJob::query(None, question, min_sequence, |_, _| ()));
    }

    /// Asks where a session stands, and waits until that is told. Says whether it was.
    #[must_use]
    pub fn ask_session(&self, key: PublicKey) -> bool {
        let (told, heard) = channel();
        let job = ExecutionJob::session(key, move |_, _| {
            let _ = told.send(());
        });
        let _ = self.jobs.send(job);
        heard.recv().is_ok()
    }

    /// Of how many blocks clients were given the replica's word.
    #[must_use]
    pub fn told(&self) -> usize {
        self.told.len()
    }

    /// Ends it.
    ///
    /// # Errors
    /// What it failed with.
    pub fn stop(self) -> Result<(), NodeError> {
        let _ = self.jobs.send(ExecutionJob::Stop);
        self.thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}
