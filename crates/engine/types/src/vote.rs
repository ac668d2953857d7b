//! PREPARE and COMMIT votes and the certificates made of them.

use crate::bounded::BoundedVec;
use crate::digest::Digest;
use crate::id::{Rank, ReplicaId, Sequence, View};
use crate::limits::MAX_REPLICAS;
use crate::signing::{Kind, Signable, Signature};
use borsh::{BorshDeserialize, BorshSerialize};

/// The voting round that a vote belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Phase {
    /// The first round: the voter has the block, and it is the first block that the voter saw for
    /// this slot.
    Prepare = 0,
    /// The second round: the voter has persisted a quorum of PREPARE votes for the block.
    Commit = 1,
}

impl Phase {
    /// Returns the signature kind for votes of this phase.
    #[must_use]
    pub const fn kind(self) -> Kind {
        match self {
            Self::Prepare => Kind::Prepare,
            Self::Commit => Kind::Commit,
        }
    }
}

/// One replica's vote for one block. The phase is encoded both in the body and in the signature
/// kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
pub struct Vote {
    /// The voting round.
    pub phase: Phase,
    /// The view in the block's header. Replicas never vote again for blocks from earlier views.
    pub view: View,
    /// The block's sequence number.
    pub sequence: Sequence,
    /// The block's ID.
    pub id: Digest,
    /// The voter.
    pub replica: ReplicaId,
}

impl Vote {
    /// Returns the rank of a certificate formed from votes like this one.
    #[must_use]
    pub const fn rank(&self) -> Rank {
        Rank { view: self.view, sequence: self.sequence }
    }
}

impl Signable for Vote {
    fn kind(&self) -> Kind {
        self.phase.kind()
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
}

/// A quorum certificate: votes from `q` distinct members, in ascending order, that differ only in
/// the voter. In crash-tolerant mode, the leader's PREPARE vote alone is a prepare certificate.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Certificate {
    /// Whether the votes are PREPARE or COMMIT votes.
    pub phase: Phase,
    /// The view of the block's header.
    pub view: View,
    /// The block's sequence number.
    pub sequence: Sequence,
    /// The block's ID.
    pub id: Digest,
    /// The voters and their signatures, in strictly ascending order of replica ID.
    pub votes: BoundedVec<(ReplicaId, Signature), MAX_REPLICAS>,
}

impl Certificate {
    /// Returns the certificate's rank, which compares by view and then by sequence number.
    #[must_use]
    pub const fn rank(&self) -> Rank {
        Rank { view: self.view, sequence: self.sequence }
    }

    /// Returns the vote that `replica` signed for this certificate.
    #[must_use]
    pub const fn vote_of(&self, replica: ReplicaId) -> Vote {
        Vote { phase: self.phase, view: self.view, sequence: self.sequence, id: self.id, replica }
    }

    /// Returns true if the voters are at least a quorum of distinct members in ascending order.
    /// Does not verify signatures.
    #[must_use]
    pub fn is_well_formed(&self, quorum: crate::quorum::Quorum) -> bool {
        if self.phase == Phase::Prepare && quorum.prepares_alone() {
            // N18: in crash-tolerant mode, a prepare certificate consists of exactly the leader's
            // vote.
            return self.votes.iter().map(|(id, _)| *id).eq([quorum.leader(self.view)]);
        }
        is_ascending_quorum(self.votes.iter().map(|(id, _)| *id), quorum)
    }
}

/// Returns true if `signers` are at least a quorum of distinct members in ascending order (Q4).
#[must_use]
pub fn is_ascending_quorum(signers: impl Iterator<Item = ReplicaId>, quorum: crate::quorum::Quorum) -> bool {
    let mut last: Option<ReplicaId> = None;
    let mut count = 0usize;
    for id in signers {
        // Q4: a non-member or a repeated signer invalidates the certificate.
        if !quorum.has(id) || last.is_some_and(|last| last >= id) {
            return false;
        }
        last = Some(id);
        count += 1;
    }
    count >= quorum.quorum()
}
