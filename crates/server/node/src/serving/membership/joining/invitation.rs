//! The inviter's record of the join token that it has issued. The command writes this file, and
//! the replica reads it for every request.

use crate::process::NodeError;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_directory::ReplicaFile;
use outvote_types::joining::{JoinPlan, JoinSecret};
use outvote_types::{Digest, ReplicaId, WallTime, decode, encode};
use outvote_util::fs::{atomic_file, text_file};
use std::path::Path;

/// The size limit of the file. A longer file is ignored, like a damaged one.
const BYTES_MAX: u64 = 16 << 10;

/// A replica's only invitation. Saving another one revokes the earlier token.
#[derive(Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct OpenInvitation {
    /// The secret in the token.
    pub secret: JoinSecret,
    /// The time at which the token expires.
    pub expires: WallTime,
    /// The configuration digest of the committee. The token works only until that changes.
    pub committee: Digest,
    /// The member that the new machine replaces, if there is one.
    pub replaces: Option<ReplicaId>,
    /// The change that the owners are asked to confirm, once enough machines have applied.
    pub plan: Option<JoinPlan>,
}

impl OpenInvitation {
    /// Reads the invitation in a replica directory. A missing or damaged file admits nobody.
    #[must_use]
    pub fn load(home: &Path) -> Option<Self> {
        decode(&text_file::read_bytes(&home.join(ReplicaFile::Invitation), BYTES_MAX).ok()?).ok()
    }

    /// Saves the invitation atomically and durably.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn save(&self, home: &Path) -> Result<(), NodeError> {
        let path = home.join(ReplicaFile::Invitation);
        atomic_file::replace(&path, &encode(self), 0o600).map_err(|source| NodeError::Write { path, source })
    }

    /// Revokes the token of a replica directory, if it has one.
    ///
    /// # Errors
    /// Fails if the file cannot be deleted.
    pub fn revoke(home: &Path) -> Result<(), NodeError> {
        let path = home.join(ReplicaFile::Invitation);
        match std::fs::remove_file(&path)
            .and_then(|()| outvote_util::fs::sync_directory(&home.join(ReplicaFile::DataFolder)))
        {
            Err(source) if source.kind() != std::io::ErrorKind::NotFound => {
                Err(NodeError::Write { path, source })
            }
            _ => Ok(()),
        }
    }

    /// Returns true if the inviter has confirmed the plan.
    #[must_use]
    pub fn is_confirmed(&self) -> bool {
        self.plan.as_ref().is_some_and(|plan| plan.is_confirmed)
    }
}
