//! The proof that a quorum of replicas has stored a blob.

use crate::scheme::Check;
use crate::verify::Verifier;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::limits::MAX_REPLICAS;
use outvote_types::{Approval, BlobId, BoundedVec, Committee, Signable as _, Signed, decode, encode};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The approvals that replicas sign once they have stored a whole blob on disk. An upload returns a
/// certificate, and the command that posts the blob carries it.
///
/// A certificate is valid only for the committee that signed it. After a membership change, repeat
/// the upload to get a new one.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct BlobCertificate(BoundedVec<Signed<Approval>, MAX_REPLICAS>);

impl BlobCertificate {
    /// Wraps approvals without verifying them. Returns `None` if there are more approvals than a
    /// committee can have members.
    #[must_use]
    pub fn new(approvals: Vec<Signed<Approval>>) -> Option<Self> {
        BoundedVec::new(approvals).map(Self)
    }

    /// Returns the approvals.
    #[must_use]
    pub fn approvals(&self) -> &[Signed<Approval>] {
        &self.0
    }

    /// Returns true if a quorum of `committee` has approved the blob `id`. The approvals must be in
    /// ascending order of replica ID, and all of them must be valid.
    #[must_use]
    pub fn verify(&self, id: BlobId, committee: &Committee) -> bool {
        committee.quorum().is_ok_and(|quorum| self.0.len() >= quorum.quorum())
            // Strictly ascending IDs ensure that no replica is counted twice.
            && self.0.is_sorted_by(|approval, next| approval.body.replica < next.body.replica)
            && self.0.iter().all(|approval| is_blob_approval(approval, id, committee))
    }
}

/// Returns true if a member of `committee` signed `approval` for the blob `id`.
#[must_use]
pub fn is_blob_approval(approval: &Signed<Approval>, id: BlobId, committee: &Committee) -> bool {
    let Signed { body, signature } = approval;
    let Some(member) = committee.member(body.replica) else { return false };
    let bytes = committee.domain().signing_bytes(body.kind(), &body.digest());
    body.statement == id.approval_statement()
        && Verifier::default().verify_one(&Check { key: member.consensus_key, bytes, signature: *signature })
}

impl Serialize for BlobCertificate {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Serialize::serialize(&encode(self), serializer)
    }
}

impl<'de> Deserialize<'de> for BlobCertificate {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes: Vec<u8> = Deserialize::deserialize(deserializer)?;
        decode(&bytes).map_err(|_| D::Error::custom("expected the bytes of a blob certificate"))
    }
}
