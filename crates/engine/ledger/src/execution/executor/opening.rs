//! Opens the state in a backend, and checks its cluster, format version and execution progress.

use super::charges::Charges;
use super::logic::LogicState;
use super::{Executed, Executor, ExecutorConfig};
use crate::error::ExecutionError;
use crate::execution::session_cache::SessionCache;
use crate::execution::successes::Successes;
use crate::state::{Backend, BackendError, Checkpoints, HashMemo, Store, Writes, layout};
use borsh::BorshDeserialize;
use outvote_application::Application;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{BoundedVec, CheckpointCertificate, Digest, Sequence, SequenceOffset, decode, encode};

/// The format version of the state, and of the other data that a node stores in the same database.
pub(crate) const FORMAT: u32 = 3;

impl Executor {
    /// Opens the state in `backend`, or initialises a new state if the backend is empty.
    ///
    /// # Errors
    /// Fails if the backend fails, is corrupt, belongs to another cluster or has an unsupported
    /// format.
    pub fn open(
        backend: Box<dyn Backend>,
        application: Box<dyn Application>,
        config: ExecutorConfig,
    ) -> Result<Self, ExecutionError> {
        Self::open_with(backend, application, config, HashMemo::default())
    }

    /// Like [`open`](Self::open), but shares a cache of hash results with other executors in this
    /// process.
    ///
    /// # Errors
    /// Fails in the same cases as [`open`](Self::open).
    pub fn open_with(
        mut backend: Box<dyn Backend>,
        application: Box<dyn Application>,
        config: ExecutorConfig,
        memo: HashMemo,
    ) -> Result<Self, ExecutionError> {
        check_identity(&mut *backend, &config)?;
        check_origin(&mut *backend, &config)?;
        let installing = read(&*backend, layout::INSTALLING, "the state transfer marker")?;
        // E23, E28: a program without the saved state's logic could not compute that state again.
        let saved = LogicState::read(&*backend, &*application)?;
        let can_replay = !(saved.is_missing() || saved.is_adopting())
            || injected_bugs::is_on(Bug::SavepointOfOtherLogicRestored);
        let has_savepoint = roll_back_to_checkpoint(&mut *backend, installing.is_some(), can_replay)?;
        let logic = LogicState::read(&*backend, &*application)?;
        let charges = Charges::read(&*backend)?;
        let installed = backend.get(layout::INSTALLED)?;
        let mut executed = read_executed(&*backend, &config)?;
        let outvoted = match installed.as_deref() {
            // Older versions did not record whether the replaced state was wrong. Assume that it
            // was, which loses nothing permanently.
            Some([]) => Some(executed.sequence),
            _ => read(&*backend, layout::INSTALLED, "the data replaced by a state transfer")?.flatten(),
        };
        if injected_bugs::is_on(Bug::CheckpointBytesForgotten) {
            executed.bytes = 0;
        }
        let store =
            Store::open(backend, memo)?.ok_or(ExecutionError::Damaged { what: "a bucket's digest" })?;
        let mut executor = Self {
            store,
            sessions: SessionCache::default(),
            successes: Successes::default(),
            charges,
            application,
            monitor: None,
            config,
            flushed: executed.sequence,
            opened_at: executed.sequence,
            is_savepoint_temporary: false,
            flushing: None,
            due: None,
            unreported_checkpoints: Vec::new(),
            is_flushed_checkpoint: executed.is_checkpoint(),
            executed,
            logic,
            is_checkpoint_due: false,
            checkpoints: Checkpoints::default(),
            installing,
            is_counted: false,
            has_savepoint,
            savepoint_at: None,
            next_savepoint_at: None,
            logged_stable: Sequence(0),
            is_member: true,
            is_installed: installed.is_some(),
            outvoted,
            committees: Vec::new(),
            is_initialized: false,
            is_stopped: false,
        };
        if executor.executed.is_checkpoint() && executor.installing.is_none() {
            executor.take_snapshot()?;
        }
        Ok(executor)
    }

    /// Reloads the execution progress from the durable state.
    pub(crate) fn reread_executed(&mut self) -> Result<(), ExecutionError> {
        let executed = read_executed(self.store.backend(), &self.config)?;
        self.set_executed(executed);
        self.reread_logic()
    }
}

fn check_identity(backend: &mut dyn Backend, config: &ExecutorConfig) -> Result<(), ExecutionError> {
    let format: Option<u32> = read(backend, layout::FORMAT, "the format version")?;
    let genesis: Option<Digest> = read(backend, layout::GENESIS, "the genesis")?;
    if let Some(found) = format.filter(|found| !(FORMAT..=layout::COMPACT_FORMAT).contains(found)) {
        return Err(ExecutionError::NewerFormat { found, known: layout::COMPACT_FORMAT });
    }
    // A replica directory without committed data is not tied to a cluster yet, so starting once
    // with the wrong committee file does no harm.
    let is_blank = config.is_directory_blank
        && backend.get(layout::ORIGIN)?.is_none()
        && backend.get(layout::EXECUTED)?.is_none()
        && backend.get(layout::INSTALLING)?.is_none();
    match genesis {
        Some(found) if found == config.genesis => Ok(()),
        Some(found) if !is_blank => Err(ExecutionError::OtherCluster { found, ours: config.genesis }),
        _ => Ok(backend.commit(Writes::from([
            (layout::FORMAT.to_vec(), Some(encode(&FORMAT).into())),
            (layout::GENESIS.to_vec(), Some(encode(&config.genesis).into())),
        ]))?),
    }
}

/// Checks that the state's block numbering offset matches the configured one.
///
/// If the cluster was started from a snapshot but the imported state has been lost, no block can be
/// executed on the empty database. It is then marked as an interrupted state transfer, which
/// accepts the first stable checkpoint.
fn check_origin(backend: &mut dyn Backend, config: &ExecutorConfig) -> Result<(), ExecutionError> {
    let stored: Option<SequenceOffset> = read(backend, layout::ORIGIN, "the first block number")?;
    let is_used = backend.get(layout::EXECUTED)?.is_some() || backend.get(layout::INSTALLING)?.is_some();
    match stored {
        Some(found) if found != config.origin => {
            Err(ExecutionError::OtherOrigin { found: found.sequence, ours: config.origin.sequence })
        }
        None if config.origin != SequenceOffset::default() && !is_used => {
            let sequence = Sequence(0);
            let state_root = Digest::ZERO;
            let votes = BoundedVec::default();
            let any = CheckpointCertificate { sequence, id: config.genesis, state_root, votes };
            Ok(backend.commit(Writes::from([
                (layout::ORIGIN.to_vec(), Some(encode(&config.origin).into())),
                (layout::INSTALLING.to_vec(), Some(encode(&any).into())),
            ]))?)
        }
        _ => Ok(()),
    }
}

/// Rolls back to the checkpoint in the savepoint, so that later blocks are re-executed from the
/// log. Returns true if a savepoint remains, which happens only during a state transfer.
fn roll_back_to_checkpoint(
    backend: &mut dyn Backend,
    is_installing: bool,
    can_replay: bool,
) -> Result<bool, BackendError> {
    let has_savepoint = backend.has_savepoint()?;
    if is_installing || !has_savepoint {
        return Ok(has_savepoint);
    }
    // The savepoint is also obsolete if the process crashed just after finishing a state transfer.
    if !can_replay || backend.get(layout::INSTALLED)?.is_some() {
        backend.delete_savepoint()?;
    } else {
        backend.restore_savepoint()?;
    }
    Ok(false)
}

fn read_executed(backend: &dyn Backend, config: &ExecutorConfig) -> Result<Executed, ExecutionError> {
    let genesis = Executed {
        sequence: Sequence(0),
        id: config.genesis,
        header: None,
        bytes: 0,
        has_recent_checkpoint: false,
    };
    let executed = read(backend, layout::EXECUTED, "the executed block")?.unwrap_or(genesis);
    Ok(executed.with_recent_checkpoint(backend)?)
}

fn read<T: BorshDeserialize>(
    backend: &dyn Backend,
    key: &[u8],
    what: &'static str,
) -> Result<Option<T>, ExecutionError> {
    backend.get(key)?.map(|bytes| decode(&bytes).map_err(|_| ExecutionError::Damaged { what })).transpose()
}
