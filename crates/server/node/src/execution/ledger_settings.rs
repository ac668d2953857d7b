//! Opens the ledger on the persistent state database.

use super::archive_store::DatabaseArchive;
use super::backend::{RedbBackend, turn};
use super::execution_thread::LookupCallback;
use crate::process::{DataLock, DiskWatch, NodeError};
use outvote_crypto::CommitteeChain;
use outvote_ledger::steps::FLUSH_BLOCKS;
use outvote_ledger::{
    Answer, Application, Archive, Context, Executor, ExecutorConfig, Ledger, LedgerConfig, Logic,
    PendingBlocks, StateReader, StateWriter,
};
use outvote_storage::StateStore;
use outvote_types::{Quorum, ReplicaId, SequenceOffset};
use std::path::Path;
use std::sync::Arc;

/// Takes the application's place in an executor that is not running it.
struct Absent;

impl Application for Absent {
    fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer {
        unreachable!("the real application executes the blocks")
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        unreachable!("the real application answers the queries")
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

/// The identity and settings needed to open a ledger.
pub(crate) struct LedgerSettings<'a> {
    pub(crate) lineage: &'a CommitteeChain,
    pub(crate) quorum: Quorum,
    pub(crate) me: ReplicaId,
    /// The number of blocks that the archive retains. 0 retains all blocks.
    pub(crate) retain_blocks: u64,
    /// True if nothing else in this replica directory belongs to a cluster yet.
    pub(crate) is_directory_blank: bool,
    /// The point from which the application's block numbers continue.
    pub(crate) origin: SequenceOffset,
}

impl LedgerSettings<'_> {
    /// Opens the ledger from the database's contents. The data directory stays locked while any
    /// reader of the database exists. `read_log` is called before any data in the database is
    /// discarded in favour of the log.
    ///
    /// # Errors
    /// Fails if the database fails, is corrupt or belongs to another cluster, if a thread cannot be
    /// spawned, or if `read_log` fails.
    pub(crate) fn open<L>(
        &self,
        store: StateStore,
        application: Box<dyn Application>,
        directory: &Arc<DataLock>,
        watch: &Arc<DiskWatch>,
        read_log: impl FnOnce(&Executor) -> Result<L, NodeError>,
    ) -> Result<(Ledger<LookupCallback>, L), NodeError> {
        let (executor, archive, log) =
            self.open_parts(store, application, Some(directory), watch, read_log)?;
        let me = self.me;
        let quorum = self.quorum;
        let retain_blocks = self.retain_blocks;
        let config = LedgerConfig { me, quorum, retain_blocks, flush_blocks: FLUSH_BLOCKS };
        Ok((Ledger::open(executor, archive, config)?, log))
    }

    /// Opens a database whose changes stay in memory. The archive keeps the blocks that are ahead
    /// of the state, and the caller must swap in an application before it executes any.
    pub(crate) fn open_without_application(
        &self,
        store: StateStore,
        watch: &Arc<DiskWatch>,
    ) -> Result<(Executor, Archive), NodeError> {
        let (executor, archive, ()) = self.open_parts(store, Box::new(Absent), None, watch, |_| Ok(()))?;
        Ok((executor, archive))
    }

    /// Like `open_without_application`, for the saved state in the database at `path`. A start
    /// would return to the savepoint, which lacks the latest blocks.
    pub(crate) fn open_saved(
        &self,
        path: &Path,
        watch: &Arc<DiskWatch>,
    ) -> Result<(Executor, Archive), NodeError> {
        let mut store = StateStore::open_scratch(path)?;
        if store.has_savepoint()? {
            store.delete_savepoint()?;
        }
        self.open_without_application(store, watch)
    }

    fn open_parts<L>(
        &self,
        store: StateStore,
        application: Box<dyn Application>,
        directory: Option<&Arc<DataLock>>,
        watch: &Arc<DiskWatch>,
        read_log: impl FnOnce(&Executor) -> Result<L, NodeError>,
    ) -> Result<(Executor, Archive, L), NodeError> {
        let tables = Arc::new(DatabaseArchive::new(store.reader(), directory.cloned()));
        let pending = PendingBlocks::default();
        let backend = RedbBackend::new(store, pending.clone(), Arc::clone(watch), turn(self.me));
        let backend = Box::new(backend.map_err(NodeError::Thread)?);
        let config = ExecutorConfig {
            is_directory_blank: self.is_directory_blank,
            origin: self.origin,
            ..ExecutorConfig::new(self.lineage.first())
        };
        let mut executor = Executor::open(backend, application, config)?;
        executor.set_committees(self.lineage.committees());
        let log = read_log(&executor)?;
        let archive = Archive::open(pending, tables, executor.executed())?;
        Ok((executor, archive, log))
    }
}
