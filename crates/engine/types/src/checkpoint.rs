//! CHECKPOINT votes and certificates.

use crate::bounded::BoundedVec;
use crate::digest::Digest;
use crate::id::{Nonce, ReplicaId, Sequence};
use crate::limits::MAX_REPLICAS;
use crate::quorum::Quorum;
use crate::signing::{Kind, Signable, Signature};
use crate::vote::is_ascending_quorum;
use borsh::{BorshDeserialize, BorshSerialize};

/// E15: the lowest nonce of a tick. No session gets near it, so a tick has the result "too far"
/// (E6). It changes no state and never reaches the application.
pub const FIRST_TICK_NONCE: Nonce = Nonce(1 << 63);
/// C25: the lowest nonce of a checkpoint request.
pub const FIRST_CHECKPOINT_REQUEST_NONCE: Nonce = Nonce(3 << 62);

/// A replica's statement of the state root that it computed after executing a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct CheckpointVote {
    /// The executed block's sequence number.
    pub sequence: Sequence,
    /// The executed block's ID.
    pub id: Digest,
    /// The state root after executing the block.
    pub state_root: Digest,
    /// The signer.
    pub replica: ReplicaId,
}

impl Signable for CheckpointVote {
    fn kind(&self) -> Kind {
        Kind::Checkpoint
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
}

/// A quorum of matching CHECKPOINT votes, which makes the checkpoint stable.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct CheckpointCertificate {
    /// The sequence number of the checkpoint's block.
    pub sequence: Sequence,
    /// The ID of the checkpoint's block.
    pub id: Digest,
    /// The state root after executing the block.
    pub state_root: Digest,
    /// The signers and their signatures, in strictly ascending order of replica ID.
    pub votes: BoundedVec<(ReplicaId, Signature), MAX_REPLICAS>,
}

impl CheckpointCertificate {
    /// Returns the vote that `replica` signed for this certificate.
    #[must_use]
    pub const fn vote_of(&self, replica: ReplicaId) -> CheckpointVote {
        CheckpointVote { sequence: self.sequence, id: self.id, state_root: self.state_root, replica }
    }

    /// Returns true if the signers are a quorum of distinct members in ascending order. Does not
    /// verify signatures.
    #[must_use]
    pub fn is_well_formed(&self, quorum: Quorum) -> bool {
        is_ascending_quorum(self.votes.iter().map(|(id, _)| *id), quorum)
    }
}
