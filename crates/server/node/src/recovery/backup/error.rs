//! The error type of backups. A running replica passes it on to the command that asked.

use crate::process::NodeError;
use outvote_ledger::ExecutionError;
use serde::{Deserialize, Serialize};
use std::fmt::Display;
use std::io;
use std::path::Path;

/// The kind of a [`BackupError`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Cause {
    /// The directory is unsuitable.
    Refused,
    /// The backup is damaged or incomplete.
    Damaged,
    /// A later attempt may succeed without any change by the operator.
    NotReady,
    /// A file or the database failed.
    Failed,
}

/// An error in writing or reading a backup.
#[derive(Clone, Debug, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct BackupError {
    cause: Cause,
    message: String,
    #[serde(skip)]
    is_disk_full: bool,
}

impl BackupError {
    /// Returns the kind of error.
    #[must_use]
    pub const fn cause(&self) -> Cause {
        self.cause
    }

    pub(crate) fn new(cause: Cause, message: impl Display) -> Self {
        Self { cause, message: message.to_string(), is_disk_full: false }
    }

    pub(super) const fn is_disk_full(&self) -> bool {
        self.is_disk_full
    }

    /// `problem` completes a sentence about the file.
    pub(super) fn damaged(path: &Path, problem: impl Display) -> Self {
        let path = path.display();
        let advice = "Use another copy, or make a new backup in an empty directory";
        Self::new(Cause::Damaged, format!("the backup is damaged: {path} {problem}. {advice}"))
    }

    pub(super) fn not_ready(reason: impl Display) -> Self {
        Self::new(Cause::NotReady, format!("no backup was made, because {reason}. Try again later"))
    }
}

impl From<NodeError> for BackupError {
    fn from(error: NodeError) -> Self {
        Self::new(Cause::Failed, error)
    }
}

impl From<ExecutionError> for BackupError {
    fn from(error: ExecutionError) -> Self {
        Self::new(Cause::Failed, error)
    }
}

/// Returns a function that describes a failed operation on `path`, such as "read".
pub(super) fn cannot<'a>(action: &'a str, path: &'a Path) -> impl Fn(io::Error) -> BackupError + Copy + 'a {
    move |error: io::Error| {
        let advice = "Check that its disk is mounted and has space, and that the replica's user has access";
        let message = format!("cannot {action} {}: {error}. {advice}", path.display());
        let is_disk_full = matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded);
        BackupError { cause: Cause::Failed, message, is_disk_full }
    }
}
