//! Opens the ledger on the kept database.

use super::archive_store::DatabaseArchive;
use super::backend::{RedbBackend, turn};
use super::execution_thread::Asker;
use crate::process::{DataLock, DiskWatch, NodeError};
use outvote_crypto::Lineage;
use outvote_ledger::steps::FLUSH_BLOCKS;
use outvote_ledger::{Application, Archive, Executor, ExecutorConfig, Ledger, LedgerConfig, PendingBlocks};
use outvote_storage::StateStore;
use outvote_types::{Origin, Quorum, ReplicaId};
use std::sync::Arc;

/// Whose ledger it is, and what the configuration says of it.
pub(crate) struct Opening<'a> {
    pub(crate) lineage: &'a Lineage,
    pub(crate) quorum: Quorum,
    pub(crate) me: ReplicaId,
    /// Blocks that the archive keeps; 0 keeps all.
    pub(crate) retain_blocks: u64,
    /// Whether nothing else in this home belongs to a cluster yet.
    pub(crate) is_home_blank: bool,
    /// Where the application's numbering of blocks begins.
    pub(crate) origin: Origin,
}

impl Opening<'_> {
    /// Goes on from what the database holds. The folder stays locked as long as anybody can read
    /// there. `read_log` is asked before anything in the database is given up for what the log has.
    ///
    /// # Errors
    /// When the database fails, is damaged or is another cluster's, or the system has no thread
    /// left; and what is said of the log.
    pub(crate) fn open<L>(
        &self,
        store: StateStore,
        application: Box<dyn Application>,
        folder: &Arc<DataLock>,
        watch: &Arc<DiskWatch>,
        read_log: impl FnOnce(&Executor) -> Result<L, NodeError>,
    ) -> Result<(Ledger<Asker>, L), NodeError> {
        let tables = Arc::new(DatabaseArchive::new(store.reader(), Some(Arc::clone(folder))));
        let pending = PendingBlocks::default();
        let backend = RedbBackend::new(store, pending.clone(), Arc::clone(watch), turn(self.me));
        let backend = Box::new(backend.map_err(NodeError::Thread)?);
        let config = ExecutorConfig {
            // Nobody but other members asks for that one.
            restarts_at_checkpoint: self.retain_blocks > 0 && self.quorum.n() > 1,
            is_home_blank: self.is_home_blank,
            origin: self.origin,
            ..ExecutorConfig::new(self.lineage.first())
        };
        let mut executor = Executor::open(backend, application, config)?;
        executor.set_committees(self.lineage.committees());
        let log = read_log(&executor)?;
        let archive = Archive::open(pending, tables, executor.executed())?;
        let (me, quorum, retain_blocks) = (self.me, self.quorum, self.retain_blocks);
        let config = LedgerConfig { me, quorum, retain_blocks, flush_blocks: FLUSH_BLOCKS };
        Ok((Ledger::open(executor, archive, config)?, log))
    }
}
