//! E28: compares a program with the outcomes in a backup of a release up to 0.1.5.

use super::error::{BackupError, Cause};
use super::{UNPACED, files};
use crate::process::NodeError;
use crate::recovery::stopped::StoppedReplica;
use outvote_directory::ReplicaFile;
use std::path::Path;

/// If the operator has created this file in a generation, its blocks may get other outcomes.
const ACCEPT_CHANGES: &str = "accept-changes";

/// Gives the outcomes to the replica directory that executes the backup's blocks.
pub(super) fn unpack(generation: &Path, scratch: &Path) -> Result<(), BackupError> {
    if generation.join(ACCEPT_CHANGES).exists() {
        return Ok(());
    }
    files::copy(generation, scratch, ReplicaFile::Outcomes.as_ref(), UNPACED, &mut Vec::new())
}

/// Explains why `replica` has failed to execute one of the backup's blocks.
pub(super) fn explain(generation: &Path, replica: &StoppedReplica, error: NodeError) -> BackupError {
    let Some(command) = replica.monitor.changed_command() else { return error.into() };
    let message = format!(
        "this program would change confirmed history, because it gives another result or other writes for \
         {command}. Restore with a program that handles every command as before. To change the \
         history on purpose, create the empty file {}",
        generation.join(ACCEPT_CHANGES).display()
    );
    BackupError::new(Cause::Refused, message)
}
