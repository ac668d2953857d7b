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
        "cannot {doing} {}: {source}. Check that the directory exists, that you have permission to use \
         it, and that the disk has free space",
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
        "{} is damaged: {why}. This file holds requests that have not been confirmed yet. Delete it, and \
         check which requests are missing",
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
    #[error("{} is the outbox of another key. Use that key, or choose a different file", path.display())]
    OtherKey {
        /// The path of the file.
        path: PathBuf,
    },
    /// The outbox is full, so the operation was not stored.
    #[error(
        "the outbox is full ({limit} requests are waiting), so this request was not sent. Call \
         `Health::of` to find out why the cluster is not accepting them"
    )]
    Full {
        /// The number of waiting requests, which have reached the limit on their number or size.
        limit: usize,
    },
    /// The request has left the outbox and will not be sent again, but its outcome is unknown.
    #[error(
        "another process may have sent this request, and too few replicas know its outcome. Check whether \
         it took effect before you send it again"
    )]
    OutcomeUnknown,
    /// The client failed.
    #[error(transparent)]
    Client(#[from] ClientError),
}
