//! The engine's rules version, which decides how a leader's new batches are hashed (M12 to M16).
//!
//! It is independent of the application's rules version. Execution is the same under both versions,
//! so the state does not record it. Clients need to know it only to send nested requests.

use crate::bounded::BoundedVec;
use crate::digest::Digest;
use crate::id::ReplicaId;
use crate::limits::MAX_REPLICAS;
use crate::signing::{Kind, Signable, Signature, Signed};
use borsh::{BorshDeserialize, BorshSerialize};

/// The prefix with which an approval is hashed.
const APPROVAL_TAG: &[u8] = b"outvote/engine-rules";

/// A version of the engine's rules. A program cannot decode a version that it does not know.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum EngineRules {
    /// A batch's digest covers its whole encoding. Every epoch starts with this version.
    V1 = 1,
    /// A batch's digest covers its requests' IDs and signatures, and requests may be nested.
    V2 = 2,
}

impl EngineRules {
    /// The latest version that this program supports.
    pub const LATEST: Self = Self::V2;

    /// Returns the number by which reports and the manual name this version.
    #[must_use]
    pub const fn number(self) -> u8 {
        self as u8
    }
}

/// A replica's statement that its program supports a version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct EngineApproval {
    /// The supported version.
    pub version: EngineRules,
    /// The approving replica.
    pub replica: ReplicaId,
}

impl Signable for EngineApproval {
    /// [`Kind`] cannot grow, and an application can have any body of [`Kind::Approval`] signed. The
    /// hashed bytes are shorter than every STATUS, so neither can be passed off as the other.
    fn kind(&self) -> Kind {
        Kind::Status
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
    fn digest(&self) -> Digest {
        Digest::of_prefixed(APPROVAL_TAG, self)
    }
}

/// The approvals of one version by all replicas of a committee.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct EngineCertificate {
    /// The approved version.
    pub version: EngineRules,
    /// Each replica's signature on its approval, in the committee's order.
    pub signatures: BoundedVec<Signature, MAX_REPLICAS>,
}

impl EngineCertificate {
    /// Returns the signed approvals, in the committee's order.
    pub fn approvals(&self) -> impl Iterator<Item = Signed<EngineApproval>> + '_ {
        self.signatures.iter().zip(0..).map(|(signature, index)| {
            Signed::new(EngineApproval { version: self.version, replica: ReplicaId(index) }, *signature)
        })
    }
}
