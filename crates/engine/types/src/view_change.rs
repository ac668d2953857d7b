//! The messages of a view change: SUSPECT, its certificate, VIEWCHANGE and NEWVIEW.

use crate::bounded::BoundedVec;
use crate::digest::Digest;
use crate::id::{Rank, ReplicaId, View};
use crate::limits::MAX_REPLICAS;
use crate::quorum::Quorum;
use crate::signing::{Kind, Signable, Signature, Signed};
use crate::vote::{Certificate, is_ascending_quorum};
use borsh::{BorshDeserialize, BorshSerialize};

/// A request to replace the current leader. It is not binding, and the signer keeps voting in the
/// current view.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Suspect {
    /// The view whose leader is suspected.
    pub view: View,
    /// The replica that suspects the leader.
    pub replica: ReplicaId,
}

impl Signable for Suspect {
    fn kind(&self) -> Kind {
        Kind::Suspect
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
}

/// A timeout certificate (TC): SUSPECT messages for one view from a quorum. A replica that receives
/// one may and must enter the next view.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct TimeoutCertificate {
    /// The view that ended.
    pub view: View,
    /// The suspecting replicas and their signatures, in strictly ascending order of replica ID.
    pub votes: BoundedVec<(ReplicaId, Signature), MAX_REPLICAS>,
}

impl TimeoutCertificate {
    /// Returns true if the signers are a quorum of distinct members in ascending order. Does not
    /// verify signatures.
    #[must_use]
    pub fn is_well_formed(&self, quorum: Quorum) -> bool {
        is_ascending_quorum(self.votes.iter().map(|(id, _)| *id), quorum)
    }
}

/// The signed part of a VIEWCHANGE. It identifies the highest certificate that the signer has
/// persisted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct ViewChangeHead {
    /// The view that the signer entered.
    pub view: View,
    /// The rank of the signer's highest certificate, or (0, 0) for genesis.
    pub rank: Rank,
    /// The ID of the block that the certificate is for, or the genesis ID.
    pub id: Digest,
    /// The signer.
    pub replica: ReplicaId,
}

impl ViewChangeHead {
    /// Returns true if an honest replica could have signed this head, which requires the
    /// certificate to be from a view before the one being entered.
    #[must_use]
    pub fn is_allowed(&self) -> bool {
        self.view.0 > 0 && self.rank.view < self.view
    }
}

impl Signable for ViewChangeHead {
    fn kind(&self) -> Kind {
        Kind::ViewChange
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
}

/// VIEWCHANGE: a signed head, the certificate that it identifies (none for genesis), and the
/// timeout certificate that justifies entering the view.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct ViewChange {
    /// The signed claim about the sender's highest certificate.
    pub head: Signed<ViewChangeHead>,
    /// The certificate that `head` identifies. It may be a prepare or a commit certificate.
    pub certificate: Option<Certificate>,
    /// The timeout certificate for view `head.view - 1`.
    pub timeout: TimeoutCertificate,
}

/// The signed part of a NEWVIEW.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct NewViewBody {
    /// The view being started.
    pub view: View,
    /// The leader of the new view.
    pub leader: ReplicaId,
    /// VIEWCHANGE heads for this view from a quorum, in strictly ascending order of signer.
    pub heads: BoundedVec<Signed<ViewChangeHead>, MAX_REPLICAS>,
}

impl NewViewBody {
    /// Returns true if an honest leader could have signed this body. It must name the view's leader
    /// and contain valid heads for this view from a quorum of distinct replicas.
    #[must_use]
    pub fn is_allowed(&self, quorum: Quorum) -> bool {
        self.view.0 > 0
            && quorum.leader(self.view) == self.leader
            && self.heads.iter().all(|head| head.body.view == self.view && head.body.is_allowed())
            && is_ascending_quorum(self.heads.iter().map(|head| head.body.replica), quorum)
    }

    /// Returns the highest `(rank, id)` among the heads, which identifies the block that the new
    /// view must extend.
    #[must_use]
    pub fn base(&self) -> Option<(Rank, Digest)> {
        let locks = self.heads.iter().map(|head| (head.body.rank, head.body.id));
        locks.max()
    }
}

impl Signable for NewViewBody {
    fn kind(&self) -> Kind {
        Kind::NewView
    }
    fn signer(&self) -> ReplicaId {
        self.leader
    }
}

/// NEWVIEW: the signed body, plus the certificate of the block that the view extends (none for
/// genesis). The leader's signature does not cover the certificate.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct NewView {
    /// The body with the new leader's signature.
    pub signed: Signed<NewViewBody>,
    /// The certificate of the block that the view extends. It must match the highest `(rank, id)`
    /// among the heads.
    pub certificate: Option<Certificate>,
}
