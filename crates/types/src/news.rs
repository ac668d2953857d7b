//! What travels over the clients' port about changes of the members (H18, H19, H25).
//!
//! Anybody may ask for it and bring it: each part carries the signatures that it is believed by.

use crate::border::BorderProof;
use crate::bounded::{Blob, BoundedVec};
use crate::change::Change;
use crate::checkpoint::CheckpointCertificate;
use crate::committee::Committee;
use crate::digest::Digest;
use crate::fetch::{Data, Fetch};
use crate::id::{Epoch, ReplicaId, Sequence, WallTime};
use crate::limits::MAX_REPLICAS;
use crate::signing::{Domain, Kind, PublicKey, Signature};
use borsh::{BorshDeserialize, BorshSerialize};

/// Border proofs in one message at most; who needs more asks again.
pub const MAX_BORDERS_PER_MESSAGE: usize = 16;
/// Open changes that are kept for the sake of one member's approval at most.
pub const MAX_CHANGES_PER_MEMBER: usize = 4;
/// Addresses in one message at most.
pub const MAX_ADDRESSES: usize = 4096;
/// Bytes of `host:port` at most.
pub const MAX_ADDRESS_BYTES: usize = 262;

/// Members, each with a signature.
pub type Signatures = BoundedVec<(ReplicaId, Signature), MAX_REPLICAS>;

/// A change that is not in a block yet, and what was signed of it so far.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct OpenChange {
    /// What is to change.
    pub change: Change,
    /// Who has said yes (H2).
    pub approvals: Signatures,
    /// Which of them no longer want their yes shown: each signs [`Word::Withdrawal`].
    pub withdrawals: Signatures,
    /// The newcomers that have the state (H3), by their consensus keys.
    pub consents: BoundedVec<(PublicKey, Signature), MAX_REPLICAS>,
}

/// Where a member or a newcomer is.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Address {
    /// Whose it is: the consensus key.
    pub of: PublicKey,
    /// Who says so: that key itself, or the member that proposed a newcomer.
    pub by: PublicKey,
    /// When. The newest counts.
    pub time: WallTime,
    /// Where replicas and clients connect, `host:port`.
    pub address: Blob<MAX_ADDRESS_BYTES>,
    /// Where its page is; empty if it has none.
    pub http: Blob<MAX_ADDRESS_BYTES>,
    /// Whose machine it is; may be empty.
    pub name: Blob<64>,
}

impl Address {
    /// What is signed, in the clients' domain: an address outlives the epoch (H25).
    #[must_use]
    pub fn signing_bytes(&self, clients: &Domain) -> [u8; 65] {
        clients.signing_bytes(Kind::Address, &Digest::of_canonical(self))
    }
}

/// An address and the signature of who says so.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedAddress {
    /// What is said.
    pub body: Address,
    /// By `body.by`.
    pub signature: Signature,
}

/// What somebody knows of changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Tidings {
    /// The configuration digest of the latest committee that the sender knows. Changes and
    /// checkpoint are of that one.
    pub committee: Digest,
    /// Proofs of consecutive borders, the earliest first.
    pub borders: BoundedVec<BorderProof, MAX_BORDERS_PER_MESSAGE>,
    /// Changes that are open.
    pub changes: BoundedVec<OpenChange, { MAX_CHANGES_PER_MEMBER * MAX_REPLICAS }>,
    /// The newest addresses.
    pub addresses: BoundedVec<SignedAddress, MAX_ADDRESSES>,
    /// That committee's latest stable checkpoint.
    pub stable: Option<CheckpointCertificate>,
}

/// A node's tidings, and what it says of itself. That is not signed: it is the word of whoever has
/// the connection's link key.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct News {
    /// The latest epoch that it holds the proofs for.
    pub epoch: Epoch,
    /// Its last executed block.
    pub executed: Sequence,
    /// Whether its promises are whole.
    pub may_vote: bool,
    /// Whether it is a member that has entered that epoch.
    pub is_in_epoch: bool,
    /// H12: the cluster's first committee, for who asks from the first epoch on. Its digest is the
    /// cluster's name.
    pub first: Option<Committee>,
    /// What it knows.
    pub tidings: Tidings,
}

/// What a member or a newcomer signs outside of the protocol.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Word {
    /// It asks for blocks or a part of a state (H18), or without a fetch for the state's digest.
    Question {
        /// The link key of who is asked: that one cannot ask others with it.
        to: PublicKey,
        /// For what. Who it names as the asker does not count.
        fetch: Option<Fetch>,
    },
    /// Its approval of a change is not to be shown any more.
    Withdrawal {
        /// The configuration digest of the committee in which it was given.
        committee: Digest,
        /// The change's identity.
        change: Digest,
    },
}

impl Word {
    /// What is signed, in the clients' domain: who asks may be in another epoch than who answers.
    #[must_use]
    pub fn signing_bytes(&self, clients: &Domain) -> [u8; 65] {
        clients.signing_bytes(Kind::Copying, &Digest::of_canonical(self))
    }
}

/// A signed [`Word::Question`]. Whom it is put to, the connection says.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CopyQuestion {
    /// The asker's consensus key.
    pub asker: PublicKey,
    /// For what.
    pub fetch: Option<Fetch>,
    /// The asker's signature.
    pub signature: Signature,
}

/// The answer to a [`CopyQuestion`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Copied {
    /// What was fetched.
    Data(Data),
    /// The last executed block, and the state's digest after it.
    Digest(Sequence, Digest),
    /// Not now, or not for this asker.
    Refused,
}
