//! The outbox's error type.

use crate::error::ClientError;
use std::io;
use std::path::PathBuf;

/// An error in storing or delivering a request. A rejected request is reported as an `Outcome`, not
/// as an error.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OutboxError {
    /// A file operation failed.
    #[error(
        "cannot {doing} {}: {source}: check that the folder exists, its permissions and the free space",
        path.display()
    )]
    File {
        /// The operation that failed, such as "read" or "write".
        doing: &'static str,
        /// The path of the file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The file cannot be parsed as an outbox.
    #[error(
        "{} is damaged: {why}. It holds what was not agreed on yet: put it back from a copy, or remove it and look what is missing",
        path.display()
    )]
    Damaged {
        /// The path of the file.
        path: PathBuf,
        /// The parse error.
        why: String,
    },
    /// The file belongs to another key. Sending its requests with this key could execute them a
    /// second time.
    #[error("{} is the outbox of another key: use that key, or another file", path.display())]
    OtherKey {
        /// The path of the file.
        path: PathBuf,
    },
    /// The outbox is full, so the operation was not stored.
    #[error(
        "{limit} requests wait already, and no more are kept: this was not sent. `outvote doctor` says what is wrong with the cluster"
    )]
    Full {
        /// The maximum number of stored requests.
        limit: usize,
    },
    /// The request has left the outbox and will not be sent again, but its outcome is unknown.
    #[error(
        "another process has sent this, and too few replicas say what came of it: look before you ask for it again"
    )]
    OutcomeUnknown,
    /// The client failed.
    #[error(transparent)]
    Client(#[from] ClientError),
}
