//! Copies a stopped replica, so that blocks can be executed without changing the original.

use super::error::BackupError;
use super::writer::copy_settings;
use super::{UNPACED, files};
use crate::process::NodeError;
use outvote_directory::ReplicaFile;
use outvote_storage::{DataDir, StateOptions, StateStore};
use std::path::Path;

/// Copies the settings, the keys and the closed state database in `home` to the new directory
/// `scratch`. The copy has no voting state, so it signs nothing.
pub(crate) fn copy_stopped(home: &Path, scratch: &Path) -> Result<(), BackupError> {
    files::create_dir(scratch)?;
    copy_settings(home, scratch, UNPACED)?;
    let directory = DataDir::open(scratch).map_err(NodeError::from)?;
    files::copy(home, scratch, ReplicaFile::State.as_ref(), UNPACED, &mut Vec::new())?;
    // Opening would return to the savepoint, but the copy has no log to replay from there.
    let store = StateStore::open(directory.state_path(), StateOptions::default());
    store.and_then(|mut store| store.delete_savepoint()).map_err(NodeError::from)?;
    Ok(())
}
