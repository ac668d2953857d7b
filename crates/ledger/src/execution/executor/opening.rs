//! Opens what the backend holds: whose state it is, in which format, and how far it has come.

use super::{Executed, Executor, ExecutorConfig};
use crate::error::ExecutionError;
use crate::execution::application::Application;
use crate::execution::session_cache::SessionCache;
use crate::state::{Backend, BackendError, Checkpoints, HashMemo, Store, Undo, Writes, layout};
use borsh::BorshDeserialize;
use outvote_types::planted::{self, Bug};
use outvote_types::{BoundedVec, CheckpointCertificate, Digest, Origin, Sequence, decode, encode};

/// The format of the state in the backend, and of what a node keeps beside it in the same database.
pub(crate) const FORMAT: u32 = 3;

impl Executor {
    /// Opens a state, or begins one in an empty backend.
    ///
    /// # Errors
    /// When the backend fails, is damaged, or belongs to another cluster or a newer program.
    pub fn open(
        backend: Box<dyn Backend>,
        application: Box<dyn Application>,
        config: ExecutorConfig,
    ) -> Result<Self, ExecutionError> {
        Self::open_with(backend, application, config, HashMemo::default())
    }

    /// As [`open`](Self::open), and shares what is hashed with others in this process.
    ///
    /// # Errors
    /// As [`open`](Self::open).
    pub fn open_with(
        mut backend: Box<dyn Backend>,
        application: Box<dyn Application>,
        config: ExecutorConfig,
        memo: HashMemo,
    ) -> Result<Self, ExecutionError> {
        check_identity(&mut *backend, &config)?;
        check_origin(&mut *backend, &config)?;
        let installing = read(&*backend, layout::INSTALLING, "the mark of a state transfer")?;
        let is_marked = go_back_to_checkpoint(&mut *backend, installing.is_some())?;
        let installed = backend.get(layout::INSTALLED)?;
        let mut executed = read_executed(&*backend, &config)?;
        let outvoted = match installed.as_deref() {
            // An earlier program did not say; nothing is lost for good by taking it for wrong.
            Some([]) => Some(executed.sequence),
            _ => read(&*backend, layout::INSTALLED, "what a state transfer replaced")?.flatten(),
        };
        if planted::is_on(Bug::CheckpointBytesForgotten) {
            executed.bytes = 0;
        }
        let store =
            Store::open(backend, memo)?.ok_or(ExecutionError::Damaged { what: "a bucket's digest" })?;
        let mut executor = Self {
            store,
            sessions: SessionCache::default(),
            application,
            config,
            flushed: executed.sequence,
            flushing: None,
            due: None,
            untold: Vec::new(),
            is_flushed_checkpoint: executed.is_checkpoint(),
            executed,
            is_checkpoint_due: false,
            checkpoints: Checkpoints::default(),
            installing,
            is_counted: false,
            is_marked,
            marked_at: None,
            marked_age: 0,
            is_installed: installed.is_some(),
            outvoted,
            committees: Vec::new(),
            is_stopped: false,
            undo: Undo::default(),
        };
        if executor.executed.is_checkpoint() && executor.installing.is_none() {
            executor.take_snapshot()?;
        }
        Ok(executor)
    }

    /// Goes on from what is durable.
    pub(crate) fn reread_executed(&mut self) -> Result<(), ExecutionError> {
        let executed = read_executed(self.store.backend(), &self.config)?;
        self.set_executed(executed);
        Ok(())
    }
}

fn check_identity(backend: &mut dyn Backend, config: &ExecutorConfig) -> Result<(), ExecutionError> {
    let format: Option<u32> = read(backend, layout::FORMAT, "the format's number")?;
    let genesis: Option<Digest> = read(backend, layout::GENESIS, "the genesis")?;
    if let Some(found) = format.filter(|found| *found != FORMAT) {
        return Err(ExecutionError::NewerFormat { found, known: FORMAT });
    }
    // A home without anything agreed is nobody's yet: a start with the wrong committee file does
    // not spoil it.
    let is_blank = config.is_home_blank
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

/// A cluster that went on from an earlier one's state numbers its blocks on, as the state says too.
/// Where that state is lost and nothing was executed since, no block can be executed on what is
/// left: it counts as a transfer that began, of whichever checkpoint is stable first.
fn check_origin(backend: &mut dyn Backend, config: &ExecutorConfig) -> Result<(), ExecutionError> {
    let stored: Option<Origin> = read(backend, layout::ORIGIN, "where its numbers begin")?;
    let is_used = backend.get(layout::EXECUTED)?.is_some() || backend.get(layout::INSTALLING)?.is_some();
    match stored {
        Some(found) if found != config.origin => {
            Err(ExecutionError::OtherOrigin { found: found.sequence, ours: config.origin.sequence })
        }
        None if config.origin != Origin::default() && !is_used => {
            let (sequence, state_root, votes) = (Sequence(0), Digest::ZERO, BoundedVec::default());
            let any = CheckpointCertificate { sequence, id: config.genesis, state_root, votes };
            Ok(backend.commit(Writes::from([
                (layout::ORIGIN.to_vec(), Some(encode(&config.origin).into())),
                (layout::INSTALLING.to_vec(), Some(encode(&any).into())),
            ]))?)
        }
        _ => Ok(()),
    }
}

/// Goes back to the checkpoint that is marked; what followed it is executed again, from the log.
/// Says whether a mark is left: that of a transfer under way.
fn go_back_to_checkpoint(backend: &mut dyn Backend, is_installing: bool) -> Result<bool, BackendError> {
    let is_marked = backend.is_marked()?;
    if is_installing || !is_marked {
        return Ok(is_marked);
    }
    if backend.get(layout::INSTALLED)?.is_some() {
        // The process died right after a transfer's last change.
        backend.unmark()?;
    } else {
        backend.go_back()?;
    }
    Ok(false)
}

fn read_executed(backend: &dyn Backend, config: &ExecutorConfig) -> Result<Executed, ExecutionError> {
    let genesis = Executed { sequence: Sequence(0), id: config.genesis, header: None, bytes: 0 };
    Ok(read(backend, layout::EXECUTED, "the executed block")?.unwrap_or(genesis))
}

fn read<T: BorshDeserialize>(
    backend: &dyn Backend,
    key: &[u8],
    what: &'static str,
) -> Result<Option<T>, ExecutionError> {
    backend.get(key)?.map(|bytes| decode(&bytes).map_err(|_| ExecutionError::Damaged { what })).transpose()
}
