//! The messages with which a machine that has a join token applies for membership (H26 to H29).

use crate::bounded::{Blob, BoundedVec};
use crate::committee::{Member, Mode};
use crate::digest::Digest;
use crate::id::ReplicaId;
use crate::news::MAX_ADDRESS_BYTES;
use crate::signing::Signature;
use borsh::{BorshDeserialize, BorshSerialize};

/// H27: the maximum number of machines on a waiting list.
pub const MAX_APPLICANTS: usize = 8;

/// The secret in a join token.
pub type JoinSecret = [u8; 16];

/// The public identity of a machine that wants to become a member.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Applicant {
    /// The machine's public keys.
    pub member: Member,
    /// The `host:port` to which replicas and clients connect.
    pub address: Blob<MAX_ADDRESS_BYTES>,
    /// The address of the machine's web app, or empty if others cannot reach it.
    pub http: Blob<MAX_ADDRESS_BYTES>,
    /// A display name for the machine's owner. May be empty.
    pub name: Blob<64>,
}

/// An applicant, with its signature on [`crate::news::MembershipStatement::Application`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedApplicant {
    /// The machine that applies.
    pub applicant: Applicant,
    /// The signature by the machine's consensus key.
    pub signature: Signature,
}

/// Asks the replica that issued a join token for its waiting list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct JoinRequest {
    /// The secret from the token.
    pub secret: JoinSecret,
    /// The machine to put on the list, or `None` to only read the list.
    pub applicant: Option<SignedApplicant>,
}

/// The membership change that the inviter intends to propose. Every owner is asked to confirm the
/// committee that it produces.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct JoinPlan {
    /// The fault tolerance mode after the change.
    pub mode: Mode,
    /// The member that is replaced, if there is one.
    pub leave: Option<ReplicaId>,
    /// The machines that join.
    pub come: BoundedVec<Applicant, MAX_APPLICANTS>,
    /// True once the inviter has confirmed the machines' codes.
    pub is_confirmed: bool,
}

/// The machines that have applied with one join token.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct WaitingList {
    /// The configuration digest of the committee that `plan` changes.
    pub committee: Digest,
    /// The machines, in the order in which they applied.
    pub applicants: BoundedVec<Applicant, MAX_APPLICANTS>,
    /// The inviter's plan, once enough machines have applied.
    pub plan: Option<JoinPlan>,
}

/// The response to a [`JoinRequest`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum JoinResponse {
    /// The token is valid, and the applicant, if there was one, is on this list.
    Waiting(WaitingList),
    /// The applicant is a member already.
    Joined,
    /// The replica cannot update its list at the moment. The applicant should ask again.
    Busy,
    /// Asking again will not help.
    Refused(JoinRefusal),
}

/// The reason why a [`JoinRequest`] was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum JoinRefusal {
    /// The replica has no invitation with this secret.
    UnknownToken,
    /// The token has expired.
    Expired,
    /// The inviter has confirmed other machines, or the committee has changed.
    Closed,
    /// The waiting list is full.
    Full,
    /// A key is unusable or belongs to another machine, or the name or an address is invalid.
    InvalidIdentity,
    /// A member or another applicant has the same address.
    AddressTaken,
}
