//! Initialises new replica directories with the state from an earlier cluster's snapshot.

use crate::execution::RedbBackend;
use crate::process::{Clock, DataLock, DiskWatch, NodeError};
use crate::replica_dir::NodeDir;
use outvote_directory::ReplicaFile;
use outvote_ledger::snapshot_file::import_for_successor;
use outvote_ledger::{PendingBlocks, SnapshotError, SnapshotReader, import_state};
use outvote_storage::{StateOptions, StateStore};
use outvote_types::{Committee, SequenceOffset};
use outvote_util::fs::atomic_file;
use outvote_util::os;
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// An error in writing a snapshot's state to new replica directories.
#[derive(Debug, thiserror::Error)]
pub enum SeedError {
    /// The snapshot cannot be used.
    #[error(transparent)]
    Snapshot(#[from] SnapshotError),
    /// A replica directory already has a state.
    #[error(
        "{path} already exists: if this replica has lost its state, stop it and move this file away first"
    )]
    Taken {
        /// The path of the existing state database.
        path: PathBuf,
    },
    /// A replica directory cannot be written.
    #[error(transparent)]
    Home(#[from] NodeError),
}

/// A snapshot's description of its application, by which a replica refuses a program that would
/// misread the state. Each part is empty if the snapshot lacks it.
struct SavedApplication {
    name: String,
    types: Vec<u8>,
}

impl SavedApplication {
    fn of(snapshot: &SnapshotReader<impl Read>) -> Self {
        let name = String::from_utf8_lossy(&snapshot.head().application).into_owned();
        Self { name, types: snapshot.types().to_vec() }
    }

    /// A directory that has only lost its state keeps its own records, which may be newer.
    fn record_in(&self, home: &NodeDir) -> Result<(), NodeError> {
        if !self.name.is_empty() && home.application()?.is_none() {
            home.set_application(&self.name)?;
        }
        let path = home.root().join(ReplicaFile::Types);
        if self.types.is_empty() || path.exists() {
            return Ok(());
        }
        atomic_file::replace(&path, &self.types, 0o644).map_err(|source| NodeError::Write { path, source })
    }
}

/// Writes a snapshot's state into replica directories that have no state yet, and assigns them to
/// the snapshot's application. `committee` is the successor that continues from the snapshot.
/// Periodically calls `progress` with the number of bytes written. Each directory receives either
/// the whole state or none of it.
///
/// # Errors
/// Fails if the snapshot is incomplete or corrupt, or if a directory already has a state or cannot
/// be written.
pub fn seed_directories(
    homes: &[NodeDir],
    committee: &Committee,
    snapshot: SnapshotReader<impl Read>,
    origin: SequenceOffset,
    progress: impl FnMut(u64),
) -> Result<(), SeedError> {
    let Some((first, others)) = homes.split_first() else { return Ok(()) };
    let application = SavedApplication::of(&snapshot);
    let directory = found(first, &application, |path| {
        Ok(import_state(snapshot, &mut open_draft(path)?, (committee.genesis_id(), origin), progress)?)
    })?;
    for home in others {
        found(home, &application, |path| {
            let copied = fs::copy(directory.state_path(), path)
                .and_then(|_| outvote_util::fs::sync_all(&os::open_to_flush(path)?));
            Ok(copied.map_err(|source| NodeError::Write { path: path.into(), source })?)
        })?;
    }
    Ok(())
}

/// H37: like `seed_directories`, for a cluster's only member. Its first block is a checkpoint, so
/// that the machines which join can copy the state.
pub(super) fn seed_founder(
    home: &NodeDir,
    committee: &Committee,
    snapshot: SnapshotReader<impl Read>,
    origin: SequenceOffset,
) -> Result<(), SeedError> {
    let application = SavedApplication::of(&snapshot);
    let write = |path: &Path| {
        Ok(import_for_successor(snapshot, &mut open_draft(path)?, (committee.genesis_id(), origin))?)
    };
    found(home, &application, write).map(drop)
}

/// Opens a new state database. Its file is complete only after it has been closed.
pub(super) fn open_draft(path: &Path) -> Result<RedbBackend, NodeError> {
    let store = StateStore::open(path, StateOptions::default())?;
    let watch = Arc::new(DiskWatch::new(Clock::start()));
    RedbBackend::new(store, PendingBlocks::default(), watch, Duration::ZERO).map_err(NodeError::Thread)
}

/// Locks a replica directory that has no state yet, and calls `write` with the path of its data
/// directory. Use it to add the files that must be in place before the state.
///
/// # Errors
/// Fails if the directory is in use or already has a state.
pub fn before_seeding<T>(home: &NodeDir, write: impl FnOnce(&Path) -> T) -> Result<T, SeedError> {
    let directory = lock_without_state(home)?;
    Ok(write(directory.path()))
}

fn lock_without_state(home: &NodeDir) -> Result<DataLock, SeedError> {
    let (directory, _) = DataLock::open(home.root()).map_err(NodeError::from)?;
    if directory.has_state() { Err(SeedError::Taken { path: directory.state_path() }) } else { Ok(directory) }
}

/// Locks a replica directory, calls `write` to create a temporary state database, and moves that
/// database into place.
fn found(
    home: &NodeDir,
    application: &SavedApplication,
    write: impl FnOnce(&Path) -> Result<(), SeedError>,
) -> Result<DataLock, SeedError> {
    let directory = lock_without_state(home)?;
    let taken = || SeedError::Taken { path: directory.state_path() };
    application.record_in(home)?;
    let draft = directory.state_draft();
    let is_in_place =
        write(&draft).and_then(|()| Ok(directory.take_state_draft().map_err(NodeError::from)?));
    if !matches!(is_in_place, Ok(true)) {
        let _ = fs::remove_file(&draft);
    }
    if is_in_place? { Ok(directory) } else { Err(taken()) }
}
