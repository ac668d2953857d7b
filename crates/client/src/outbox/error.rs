//! What can go wrong with an outbox.

use crate::error::ClientError;
use std::io;
use std::path::PathBuf;

/// An outbox that cannot keep or deliver. A rejection is no error but an outcome.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OutboxError {
    /// The system refused.
    #[error(
        "cannot {doing} {}: {source}: check that the folder exists, its permissions and the free space",
        path.display()
    )]
    File {
        /// What was tried.
        doing: &'static str,
        /// With which file.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
    /// The file is no outbox.
    #[error(
        "{} is damaged: {why}. It holds what was not agreed on yet: put it back from a copy, or remove it and look what is missing",
        path.display()
    )]
    Damaged {
        /// Which.
        path: PathBuf,
        /// What is wrong in it.
        why: String,
    },
    /// Its requests would be executed a second time, under another key.
    #[error("{} is the outbox of another key: use that key, or another file", path.display())]
    OtherKey {
        /// Which.
        path: PathBuf,
    },
    /// The operation was not kept.
    #[error(
        "{limit} requests wait already, and no more are kept: this was not sent. `outvote doctor` says what is wrong with the cluster"
    )]
    Full {
        /// The bound.
        limit: usize,
    },
    /// The request has left the outbox and is not sent again.
    #[error(
        "another process has sent this, and too few replicas say what came of it: look before you ask for it again"
    )]
    OutcomeUnknown,
    /// The client failed.
    #[error(transparent)]
    Client(#[from] ClientError),
}
