//! Opens the state database, and begins a new one where the old one is damaged.

use crate::process::NodeError;
use outvote_storage::{DataFolder, StateOptions, StateStore, StorageError};

/// Opens the database. A damaged one is set aside, whole: what it held is derived from the log and
/// can be had from the others (E11, C6), and no promise is in it (D12). It happens once; a second
/// time somebody should look at the disk. `may_begin_anew` is told what is wrong before anything is
/// changed.
///
/// # Errors
/// When the database cannot be opened, or is damaged and an earlier damaged one has not been taken
/// away, or what it held may not be had again.
pub(crate) fn open_state(
    folder: &DataFolder,
    options: StateOptions,
    may_begin_anew: impl FnOnce(&str) -> Result<(), NodeError>,
) -> Result<StateStore, NodeError> {
    let path = folder.state_path();
    if !path.try_exists().unwrap_or(true) {
        may_begin_anew("is not there")?;
        return Ok(StateStore::open(path, options)?);
    }
    let error = match StateStore::open(&path, options) {
        Err(error @ StorageError::Damaged { .. }) => error,
        opened => return Ok(opened?),
    };
    if let StorageError::Damaged { what, .. } = &error {
        may_begin_anew(&format!("is damaged ({what})"))?;
    }
    let Some(aside) = folder.set_state_aside()? else {
        tracing::error!("this is not the first time, and state.redb.damaged is still there: check the disk");
        return Err(error.into());
    };
    tracing::error!(
        %error,
        set_aside = %aside.display(),
        "the state database is damaged; a new one is filled from the log, and from the other replicas where there are any"
    );
    Ok(StateStore::open(path, options)?)
}
