//! The crate's error type.

use outvote_client::{ClientError, OutboxError};
use outvote_crypto::KeyFileError;
use outvote_text::MAX_NAME_BYTES;
use outvote_util::shell::shell_word;
use std::io;
use std::path::PathBuf;

/// An error in using a client directory, or in talking to its cluster.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// A file or directory could not be created, written or removed.
    #[error(
        "cannot {action} {}: {source}. Check that the directory exists, has the right permissions and has free space",
        path.display()
    )]
    Io {
        /// The operation that failed, such as "write".
        action: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// A file could not be read.
    #[error("cannot read {}: {source}. Check the path", path.display())]
    Read {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The operating system user may not enter a directory.
    #[error(
        "permission denied: user {user} cannot access {}{}. Run the program as the owner (`sudo -u`), or change the owner (`chown`)",
        path.display(),
        owner.map(|owner| format!(", which belongs to user {owner}")).unwrap_or_default()
    )]
    AccessDenied {
        /// The directory that denies access.
        path: PathBuf,
        /// The user ID of the directory's owner, if it is known.
        owner: Option<u32>,
        /// The user ID of this process.
        user: u32,
    },
    /// A file is too large, damaged or of the wrong kind.
    #[error("cannot use {}: {reason}", path.display())]
    InvalidFile {
        /// The file.
        path: PathBuf,
        /// The defect, and how to fix it.
        reason: String,
    },
    /// Other users can read a file that contains secret keys.
    #[error(
        "{} contains secret keys, but other users can read it (its mode is {mode:04o}). Run `chmod 600 {}`",
        path.display(),
        shell_word(path)
    )]
    SecretExposed {
        /// The file.
        path: PathBuf,
        /// The file's permission bits.
        mode: u32,
    },
    /// The directory has no committee file, so it does not belong to any cluster yet.
    #[error("there is no committee.toml in {} or in its config directory", dir.display())]
    NoCommittee {
        /// The directory.
        dir: PathBuf,
    },
    /// A committee file cannot be read, or its contents or proofs are invalid.
    #[error("{}: {reason}", path.display())]
    InvalidCommittee {
        /// The file.
        path: PathBuf,
        /// The defect.
        reason: String,
    },
    /// H23: the membership has changed, and the directory has had no contact with the cluster for
    /// 180 days. The message omits the new committee's digest, which must come from an operator.
    #[error(
        "the membership has changed, and this directory has been out of contact for over 180 days, so the change cannot be verified \
         safely. Get the current committee file from an operator"
    )]
    StaleCommittee,
    /// A name for a new identity is invalid.
    #[error(
        "invalid name: a name must be 1 to {MAX_NAME_BYTES} bytes long, must not contain control characters, and must not be only \
         white space"
    )]
    InvalidName,
    /// The directory has no key for the requested name.
    #[error("there is no identity `{name}` in this directory ({} does not exist){}", path.display(), available(known))]
    UnknownIdentity {
        /// The requested name.
        name: String,
        /// The missing key file.
        path: PathBuf,
        /// The names that do have a key.
        known: Vec<String>,
    },
    /// The directory has no identities.
    #[error("there is no identity in this directory yet")]
    NoIdentity,
    /// No name was given, and the directory has several identities but no default.
    #[error("this directory has several identities and no default{}", available(known))]
    AmbiguousIdentity {
        /// The names to choose from.
        known: Vec<String>,
    },
    /// A key file could not be loaded or saved.
    #[error(transparent)]
    KeyFile(#[from] KeyFileError),
    /// The operating system's random number generator failed.
    #[error("the operating system's random number generator failed: {0}")]
    Random(String),
    /// The directory belongs to a local demo cluster that is not running.
    #[error(
        "no replica can be reached, because the demo is not running. Start the demo again with `outvote demo`"
    )]
    DemoStopped,
    /// Too few replicas responded to fetch the cluster's committee file.
    #[error(
        "{summary}.{}\nCheck your network connection. If the replicas have moved, ask for a new link",
        problems.iter().map(|problem| format!("\n  {problem}")).collect::<String>()
    )]
    Discovery {
        /// A description of the failure.
        summary: String,
        /// The error for each address that was tried.
        problems: Vec<String>,
    },
    /// The cluster rejected the request. All honest replicas agree on this result.
    #[error("rejected ({code}): {reason}")]
    Rejected {
        /// The machine-readable error code.
        code: String,
        /// The explanation.
        reason: String,
    },
    /// The request was not committed before its deadline, but may still be committed.
    #[error(
        "still pending: the request was not committed before the deadline, but it may be committed later. Check whether it took \
         effect before you send it again"
    )]
    Pending,
    /// The request has not been committed yet. It stays in the outbox and is sent before the
    /// identity's next request, so do not submit it again.
    #[error("still pending: {reason}")]
    Queued {
        /// The probable cause of the delay.
        reason: String,
    },
    /// The connection to the cluster failed.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The outbox failed.
    #[error(transparent)]
    Outbox(OutboxError),
}

fn available(names: &[String]) -> String {
    if names.is_empty() { String::new() } else { format!(". Available identities: {}", names.join(", ")) }
}

impl Error {
    /// Creates an [`Error::Rejected`].
    pub fn rejected(code: impl Into<String>, reason: impl Into<String>) -> Self {
        Self::Rejected { code: code.into(), reason: reason.into() }
    }

    /// Returns the error code and reason if the cluster rejected the request.
    pub fn rejection(&self) -> Option<(&str, &str)> {
        match self {
            Self::Rejected { code, reason } => Some((code, reason)),
            _ => None,
        }
    }

    /// Returns true if the cluster did not respond in time. A request may still be committed.
    pub fn is_pending(&self) -> bool {
        matches!(self, Self::Pending | Self::Queued { .. } | Self::Client(ClientError::Deadline))
    }

    /// Returns true if the cause is temporary, such as unreachable or overloaded replicas, so that
    /// waiting may fix it.
    ///
    /// If [`is_pending`](Self::is_pending) is true as well, resume a write with
    /// [`Sender::flush`](crate::sending::Sender::flush). Submitting it again could execute it
    /// twice.
    pub fn is_retryable(&self) -> bool {
        use ClientError::{NoProofs, NotReady, TooFewReachable, TooManyWaiting, TooMuchWaiting, Unreachable};
        match self {
            Self::DemoStopped | Self::Discovery { .. } | Self::Outbox(OutboxError::Full { .. }) => true,
            Self::Client(
                TooFewReachable { .. }
                | NotReady
                | Unreachable { .. }
                | TooManyWaiting { .. }
                | TooMuchWaiting { .. }
                | NoProofs,
            ) => true,
            _ => self.is_pending(),
        }
    }
}

impl From<OutboxError> for Error {
    fn from(error: OutboxError) -> Self {
        match error {
            OutboxError::Client(error) => Self::Client(error),
            other => Self::Outbox(other),
        }
    }
}
