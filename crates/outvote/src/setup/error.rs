//! The error type of the calls that set up a replica.

use outvote_node::NodeError;
use outvote_node::backup::{BackupError, Cause};

/// The reason why a replica could not be set up, backed up or restored.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SetupError {
    /// The input is unsuitable, so repeating the call would not help. The text names a remedy.
    #[error("{0}")]
    Refused(String),
    /// A backup could not be written or read.
    #[error("{0}")]
    Backup(String),
    /// A file of the replica directory is missing, invalid or not writable.
    #[error(transparent)]
    Directory(#[from] NodeError),
}

impl SetupError {
    pub(super) fn of_backup(error: BackupError) -> Self {
        let message = error.to_string();
        if error.cause() == Cause::Refused { Self::Refused(message) } else { Self::Backup(message) }
    }
}
