//! Approvals: a replica's signed support for a decision outside the consensus protocol, such as an
//! upgrade of the application's rules.

use crate::digest::Digest;
use crate::id::{ReplicaId, WallTime};
use crate::signing::{Kind, Signable};
use borsh::{BorshDeserialize, BorshSerialize};

/// A replica's approval of a statement defined by the application. The signature covers the message
/// kind, so an approval cannot be passed off as a consensus vote, or the reverse.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Approval {
    /// The approving replica.
    pub replica: ReplicaId,
    /// The time of the approval, by the approving replica's clock.
    pub time: WallTime,
    /// The digest of the statement.
    pub statement: Digest,
}

impl Signable for Approval {
    fn kind(&self) -> Kind {
        Kind::Approval
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
}
