//! The error type of the calls that set up a replica.

use outvote_node::NodeError;
use outvote_node::backup::{BackupError, Cause};
use outvote_types::{Mode, PublicKey};

/// The reason why a replica could not be set up, backed up or restored.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SetupError {
    /// The input is unsuitable, so repeating the call would not help. The text names a remedy.
    #[error("{1}")]
    Refused(Refusal, String),
    /// A backup could not be written or read.
    #[error("{0}")]
    Backup(String),
    /// A file of the replica directory is missing, invalid or not writable.
    #[error(transparent)]
    Directory(#[from] NodeError),
}

/// The reason for a [`SetupError::Refused`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Refusal {
    /// A name, an address, a path, a public identity or a committee file cannot be used.
    InvalidInput,
    /// The cluster is a demo, in which anybody can make a replica lie.
    Demo,
    /// The cluster has this mode instead of the expected one.
    OtherMode(Mode),
    /// The committee has the member with this link key, who is not trusted.
    UntrustedMember(PublicKey),
    /// The new cluster leaves out the trusted member with this link key.
    MissingMember(PublicKey),
    /// The directory belongs to another cluster.
    OtherCluster,
    /// The directory has other keys than the given ones or the backup.
    OtherKeys,
    /// The cluster already knows one of the keys from another directory.
    UsedKey,
    /// The backup belongs to another application.
    OtherApplication,
    /// The directory has no replica that has joined a cluster.
    NoReplica,
    /// The replica still has its data, so it needs no restore.
    HasData,
    /// Only a successor cluster can continue from this data.
    NeedsSuccessor,
}

impl SetupError {
    pub(super) fn of_backup(error: BackupError) -> Self {
        let message = error.to_string();
        if error.cause() == Cause::Refused {
            Self::Refused(Refusal::InvalidInput, message)
        } else {
            Self::Backup(message)
        }
    }
}
