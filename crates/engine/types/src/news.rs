//! Gossip about membership changes, exchanged over the client port (H18, H19, H25).
//!
//! Anyone may request or deliver this gossip, because each item carries the signatures needed to
//! verify it.
//!
//! Peer connections cannot carry this gossip, for two reasons (H19). They exist only between
//! replicas of the same epoch. Also, a replica that was offline may know none of the current
//! connection keys, and then cannot open a peer connection at all.

use crate::bounded::{Blob, BoundedVec};
use crate::change::Change;
use crate::checkpoint::CheckpointCertificate;
use crate::committee::Committee;
use crate::digest::Digest;
use crate::epoch_change::EpochChangeProof;
use crate::fetch::{Data, Fetch};
use crate::id::{Epoch, ReplicaId, Sequence, WallTime};
use crate::joining::Applicant;
use crate::limits::MAX_REPLICAS;
use crate::signing::{Domain, Kind, PublicKey, Signature};
use borsh::{BorshDeserialize, BorshSerialize};

/// Maximum number of epoch change proofs in one message. A client that needs more must ask again.
pub const MAX_EPOCH_PROOFS_PER_MESSAGE: usize = 16;
/// Maximum number of pending changes that are stored on the strength of a single member's approval.
pub const MAX_CHANGES_PER_MEMBER: usize = 4;
/// Maximum number of addresses in one message.
pub const MAX_ADDRESSES: usize = 4096;
/// Maximum length of a `host:port` string in bytes.
pub const MAX_ADDRESS_BYTES: usize = 262;

/// A list of replica IDs, each with that replica's signature.
pub type Signatures = BoundedVec<(ReplicaId, Signature), MAX_REPLICAS>;

/// A pending membership change that is not yet in a block, with the signatures collected so far.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct PendingChange {
    /// The proposed change.
    pub change: Change,
    /// The members that have approved the change (H2).
    pub approvals: Signatures,
    /// The members that have withdrawn their approval, each by signing a
    /// [`MembershipStatement::Withdrawal`].
    pub withdrawals: Signatures,
    /// The consents of the joining replicas that have copied the state (H3), by consensus key.
    pub consents: BoundedVec<(PublicKey, Signature), MAX_REPLICAS>,
}

/// The network address of a member or a joining replica.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Address {
    /// The consensus key of the replica at this address.
    pub of: PublicKey,
    /// The key that announces the address: the replica itself, or the member that proposed adding
    /// it.
    pub by: PublicKey,
    /// The time of the announcement. The newest announcement wins.
    pub time: WallTime,
    /// The `host:port` to which replicas and clients connect.
    pub address: Blob<MAX_ADDRESS_BYTES>,
    /// The address of the replica's web app, or empty if it serves none.
    pub http: Blob<MAX_ADDRESS_BYTES>,
    /// A display name for the replica's operator. May be empty.
    pub name: Blob<64>,
}

impl Address {
    /// Returns the bytes to sign. They use the client signing domain, because an address remains
    /// valid across epochs (H25).
    #[must_use]
    pub fn signing_bytes(&self, clients: &Domain) -> [u8; 65] {
        clients.signing_bytes(Kind::Address, &Digest::of_canonical(self))
    }
}

/// An address announcement with the announcer's signature.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedAddress {
    /// The address announcement.
    pub body: Address,
    /// The signature by the key `body.by`.
    pub signature: Signature,
}

/// Membership gossip: the sender's knowledge of past and pending membership changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct MembershipGossip {
    /// The configuration digest of the latest committee that the sender knows. `changes` and
    /// `stable` refer to that committee.
    pub committee: Digest,
    /// Epoch change proofs for consecutive epochs, earliest first.
    pub epoch_proofs: BoundedVec<EpochChangeProof, MAX_EPOCH_PROOFS_PER_MESSAGE>,
    /// The pending membership changes.
    pub changes: BoundedVec<PendingChange, { MAX_CHANGES_PER_MEMBER * MAX_REPLICAS }>,
    /// The latest known address announcements.
    pub addresses: BoundedVec<SignedAddress, MAX_ADDRESSES>,
    /// The latest stable checkpoint of the committee identified by `committee`.
    pub stable: Option<CheckpointCertificate>,
}

/// A node's membership gossip and its own status. The status is unsigned, and is authenticated only
/// by the key of the connection.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct GossipResponse {
    /// The latest epoch for which the node has the epoch change proofs.
    pub epoch: Epoch,
    /// The node's last executed sequence number.
    pub executed: Sequence,
    /// Whether the node's persisted voting state is intact, which it must be for the node to vote.
    /// A member also reports false while its application state needs repair (H6).
    pub may_vote: bool,
    /// Whether the node is a member and has entered `epoch`.
    pub is_in_epoch: bool,
    /// H12: the genesis committee, whose digest is the cluster ID. Included only if the client
    /// asked for proofs from the first epoch on.
    pub first: Option<Committee>,
    /// The node's membership gossip.
    pub gossip: MembershipGossip,
}

/// A statement that a member or a joining replica signs outside the consensus protocol.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum MembershipStatement {
    /// A request for blocks or part of the state (H18). Without `fetch`, it requests the state
    /// digest.
    Query {
        /// The recipient's connection key, which prevents the recipient from replaying the request
        /// to other replicas.
        to: PublicKey,
        /// The requested data. The replica ID inside the `Fetch` is ignored.
        fetch: Option<Fetch>,
    },
    /// Withdraws the signer's approval of a membership change, so that the approval is no longer
    /// passed on.
    Withdrawal {
        /// The configuration digest of the committee in which the approval was given.
        committee: Digest,
        /// The ID of the change.
        change: Digest,
    },
    /// Asks to be put on the waiting list of the replica that issued a join token (H27).
    Application {
        /// The link key of that replica.
        to: PublicKey,
        /// The signer's public identity.
        applicant: Applicant,
    },
    /// Identifies the signer to a peer from which it fetches blobs, or to which it announces them.
    BlobTransfer {
        /// The peer's connection key, which prevents the peer from reusing the signature elsewhere.
        to: PublicKey,
    },
    /// States the signer's state root after the final block of an epoch (C18).
    FinalState {
        /// The sequence number of the final block.
        sequence: Sequence,
        /// The ID of the final block.
        id: Digest,
        /// The state root after executing that block.
        state_root: Digest,
    },
}

impl MembershipStatement {
    /// Returns the bytes to sign. They use the client signing domain, because the sender and the
    /// recipient may be in different epochs.
    #[must_use]
    pub fn signing_bytes(&self, clients: &Domain) -> [u8; 65] {
        clients.signing_bytes(Kind::Copying, &Digest::of_canonical(self))
    }
}

/// A signed [`MembershipStatement::Query`]. The recipient's key is omitted because the
/// connection determines it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CopyRequest {
    /// The requester's consensus key.
    pub requester: PublicKey,
    /// The requested data, or `None` to request the state digest.
    pub fetch: Option<Fetch>,
    /// The requester's signature.
    pub signature: Signature,
}

/// The response to a [`CopyRequest`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum CopyResponse {
    /// The requested blocks or state.
    Data(Data),
    /// The last executed sequence number, and the state digest after that block.
    Digest(Sequence, Digest),
    /// The replica cannot serve the request at the moment, or does not serve this requester.
    Refused,
}
