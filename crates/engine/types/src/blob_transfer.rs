//! The messages that transfer blobs over the client port.
//!
//! Each [`BlobRequest`] gets exactly one [`BlobResponse`], in order. A request blocks its
//! connection until it is answered, so transfers use connections of their own.

use crate::approval::Approval;
use crate::blob_id::{BLOB_CHUNK_BYTES, BlobId};
use crate::bounded::{Blob, BoundedVec};
use crate::limits::{MAX_QUERY_BYTES, MAX_REPLICAS};
use crate::signing::{PublicKey, Signature, Signed};
use borsh::{BorshDeserialize, BorshSerialize};

/// The number of chunks in the largest blob.
const MAX_CHUNKS: usize = 512;

/// The bytes of a manifest or of one chunk.
pub type BlobBytes = Blob<BLOB_CHUNK_BYTES>;

/// A request that concerns one blob.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct BlobRequest {
    /// The blob's ID.
    pub id: BlobId,
    /// The sender's proof that it may make this request.
    pub credential: BlobCredential,
    /// The requested action.
    pub action: BlobAction,
}

/// Authorises a [`BlobRequest`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum BlobCredential {
    /// A client's query, which the application's `may_access` checks.
    Query(Blob<MAX_QUERY_BYTES>),
    /// Proves that the sender is a member, or the new replica of a pending membership change.
    Peer {
        /// The sender's consensus key.
        key: PublicKey,
        /// The signature on [`BlobTransfer`](crate::news::MembershipStatement::BlobTransfer).
        signature: Signature,
    },
}

/// The action that a [`BlobRequest`] asks for. Chunks are numbered from 0.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum BlobAction {
    /// Uploads the manifest, which must precede the chunks.
    PutManifest(BlobBytes),
    /// Uploads the chunk with this number.
    PutChunk(u32, BlobBytes),
    /// Downloads the manifest.
    GetManifest,
    /// Downloads the chunk with this number.
    GetChunk(u32),
    /// Asks for the blob's [`BlobStatus`].
    Status,
    /// Tells a peer that the sender has some or all of the blob. The peer starts to fetch it, and
    /// responds with its status.
    Announce,
    /// Measures the round-trip time. The ID and the credential are ignored.
    Ping,
}

/// The response to a [`BlobRequest`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum BlobResponse {
    /// Acknowledges an upload or a ping.
    Done,
    /// The requested manifest or chunk, which the receiver must verify.
    Bytes(BlobBytes),
    /// The blob's status on this replica.
    Status(BlobStatus),
    /// The request failed.
    Refused(BlobRefusal),
}

/// One replica's unverified report on its copy of a blob.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct BlobStatus {
    /// Whether the replica has the manifest.
    pub has_manifest: bool,
    /// The numbers of the chunks that the replica lacks, in ascending order.
    pub missing: BoundedVec<u32, MAX_CHUNKS>,
    /// The current committee's approvals that the replica knows, in ascending order of replica ID.
    /// The list is empty for a client that may not upload.
    pub approvals: BoundedVec<Signed<Approval>, MAX_REPLICAS>,
}

/// The reason for refusing a [`BlobRequest`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, thiserror::Error)]
pub enum BlobRefusal {
    /// The credential does not allow the action.
    #[error("access to the blob was denied")]
    Denied,
    /// The application does not list the blob. The replica may also be lagging.
    #[error("the replica does not know the blob")]
    Unknown,
    /// The replica lacks the manifest or the requested chunk.
    #[error("the replica lacks the blob's manifest or this chunk")]
    Missing,
    /// The uploaded bytes or the chunk number do not belong to the blob.
    #[error("the bytes or the chunk number do not match the blob")]
    Invalid,
    /// The replica has too little free disk space to store more.
    #[error("the replica's disk is full")]
    DiskFull,
    /// The replica is not a member, is repairing its state, or cannot use its disk.
    #[error("the replica cannot transfer blobs at the moment")]
    Unavailable,
}
