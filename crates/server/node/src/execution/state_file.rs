//! Sets a damaged state database aside.

use super::leftovers;
use crate::process::NodeError;
use outvote_storage::{DataDir, StorageError};

/// Renames the database without changing its contents, and logs its `damage`.
pub(crate) fn set_state_aside(directory: &DataDir, damage: Option<&StorageError>) -> Result<(), NodeError> {
    leftovers::restart_age(&directory.state_path());
    if let Some(quarantined) = directory.quarantine_state()? {
        tracing::error!(
            error = damage.map(tracing::field::display),
            set_aside = %quarantined.display(),
            "the state database is damaged; rebuilding it from the log and from any other replicas"
        );
    }
    Ok(())
}
