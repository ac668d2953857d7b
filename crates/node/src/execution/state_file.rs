//! Opens the state database, and replaces it with a new one if it is corrupt.

use crate::process::NodeError;
use outvote_storage::{DataDir, StateOptions, StateStore, StorageError};

/// Opens the state database. A corrupt file is moved aside unchanged. This is safe because its
/// contents derive from the log and can be fetched from peers (E11, C6), and it holds no voting
/// state (D12). This happens only once: after a second corruption, the operator should check the
/// disk. `may_recreate` receives a description of the problem before any file is changed, and can
/// refuse.
///
/// # Errors
/// Fails if the database cannot be opened, if it is corrupt and an earlier corrupt file is still
/// present, or if `may_recreate` reports that its contents cannot be recovered.
pub(crate) fn open_state(
    directory: &DataDir,
    options: StateOptions,
    may_recreate: impl FnOnce(&str) -> Result<(), NodeError>,
) -> Result<StateStore, NodeError> {
    let path = directory.state_path();
    if !path.try_exists().unwrap_or(true) {
        may_recreate("is missing")?;
        return Ok(StateStore::open(path, options)?);
    }
    let error = match StateStore::open(&path, options) {
        Err(error @ StorageError::Damaged { .. }) => error,
        opened => return Ok(opened?),
    };
    if let StorageError::Damaged { what, .. } = &error {
        may_recreate(&format!("is damaged ({what})"))?;
    }
    let Some(quarantined) = directory.quarantine_state()? else {
        tracing::error!(
            "the state database is damaged again, and state.redb.damaged from last time still exists: \
                check the disk"
        );
        return Err(error.into());
    };
    tracing::error!(
        %error,
        set_aside = %quarantined.display(),
        "the state database is damaged; rebuilding it from the log and from any other replicas"
    );
    Ok(StateStore::open(path, options)?)
}
