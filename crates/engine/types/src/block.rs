//! Headers, batches and blocks: the entries of the replicated log.

use crate::batch_digest;
use crate::bounded::{Blob, BoundedVec};
use crate::digest::Digest;
use crate::hashed::Hashed;
use crate::id::{Epoch, Rank, ReplicaId, Sequence, View, WallTime};
use crate::limits::{MAX_BATCHES_PER_HEADER, MAX_OPERATIONS_PER_BLOCK, MAX_REQUESTS_PER_BATCH};
use crate::merkle;
use crate::nested;
use crate::reply::PayloadLeaf;
use crate::request::Request;
use crate::signing::{Kind, Signable, Signed};
use alloc::vec::Vec;
use borsh::{BorshDeserialize, BorshSerialize};

/// Maximum size in bytes of a control operation (a membership change).
pub const MAX_CONTROL_BYTES: usize = 16 * 1024;

/// Encoding overhead of a batch in bytes: the author, the batch counter and the number of requests.
pub const BATCH_FRAME_BYTES: usize = 2 + 8 + 4;

/// Encoding overhead of a block in bytes, beyond the header body and the batches: the leader's
/// signature and the number of batches.
const BLOCK_FRAME_BYTES: u64 = 64 + 4;

/// A group of requests collected by one replica. Blocks and messages wrap a batch in `Hashed`, so
/// that its bytes are hashed only once.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Batch {
    /// The replica that created the batch.
    pub author: ReplicaId,
    /// The batch's number among its author's batches, starting at 1.
    pub lane_sequence: u64,
    /// The requests, in the order of execution.
    pub requests: BoundedVec<Request, MAX_REQUESTS_PER_BATCH>,
}

impl Batch {
    /// Returns the digests of the payload Merkle leaves, in execution order. A request has one
    /// per operation, unless it has the nested form (M15).
    #[must_use]
    pub fn payload_leaves(&self) -> Vec<Digest> {
        payload_leaves(core::iter::once(self))
    }

    /// Returns the size of the batch's canonical encoding in bytes.
    #[must_use]
    pub fn encoded_bytes(&self) -> usize {
        BATCH_FRAME_BYTES + self.requests.iter().map(Request::encoded_bytes).sum::<usize>()
    }
}

/// Returns the digests of the payload Merkle leaves of all `batches`, in execution order.
#[must_use]
pub fn payload_leaves<'a>(batches: impl Iterator<Item = &'a Batch> + Clone) -> Vec<Digest> {
    let requests = batches.flat_map(|batch| batch.requests.iter());
    // Preallocate: a block can have thousands of leaves, which a growing vector would copy
    // repeatedly.
    let mut leaves = Vec::with_capacity(requests.clone().map(nested::leaf_count).sum());
    for request in requests {
        if nested::is_nested(request) {
            // M15: one leaf for the whole request.
            leaves.push(nested::leaf(request));
        } else {
            // M11: one leaf per operation, in the order of execution.
            leaves.extend(PayloadLeaf::of_request(request).map(|leaf| leaf.digest()));
        }
    }
    leaves
}

impl Hashed<Batch> {
    /// Returns the reference by which a header identifies this batch.
    #[must_use]
    pub fn reference(&self) -> BatchRef {
        BatchRef {
            author: self.author,
            lane_sequence: self.lane_sequence,
            // M9: the digest covers the requests' signatures, so a batch is valid either for all
            // replicas or for none.
            digest: self.digest(),
            count: u32::try_from(self.requests.len()).unwrap_or(u32::MAX),
            bytes: u32::try_from(self.encoded_bytes()).unwrap_or(u32::MAX),
        }
    }
}

/// A header's reference to a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct BatchRef {
    /// The replica that created the batch.
    pub author: ReplicaId,
    /// The batch's number among its author's batches.
    pub lane_sequence: u64,
    /// The batch's digest.
    pub digest: Digest,
    /// The number of requests in the batch.
    pub count: u32,
    /// The encoded size of the batch in bytes.
    pub bytes: u32,
}

/// A block header, which a leader proposes for one sequence number. Its digest is the block's ID.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Header {
    /// The epoch of the committee that orders the block.
    pub epoch: Epoch,
    /// The view in which the block was proposed. That view's leader signs the header.
    pub view: View,
    /// The block's position in the log.
    pub sequence: Sequence,
    /// The ID of the block at `sequence - 1`.
    pub parent: Digest,
    /// The block's agreed timestamp, in microseconds since the Unix epoch. It is strictly greater
    /// than the parent's.
    pub time: WallTime,
    /// The proposing replica, which must be the leader of `view`.
    pub leader: ReplicaId,
    /// References to the block's batches, in execution order. An empty block has none.
    pub batches: BoundedVec<BatchRef, MAX_BATCHES_PER_HEADER>,
    /// Merkle root over the payload leaves of all operations of all batches.
    pub payload_root: Digest,
    /// In the first block of a view, the digest of the NEWVIEW body that started the view, for
    /// auditing. A block with a version 2 membership change holds a state root here instead (H41).
    pub new_view_digest: Option<Digest>,
    /// A membership change, encoded by [`crate::SignedChange`]. A block with a membership change
    /// has no batches.
    pub control: Option<Blob<MAX_CONTROL_BYTES>>,
}

impl Header {
    /// Returns the block's ID, which is the digest of this header.
    #[must_use]
    pub fn id(&self) -> Digest {
        self.digest()
    }

    /// Returns the rank (view and sequence number) of a certificate for this header.
    #[must_use]
    pub const fn rank(&self) -> Rank {
        Rank { view: self.view, sequence: self.sequence }
    }

    /// Returns the encoded size of the whole block in bytes, computed from the header alone.
    #[doc(hidden)]
    #[must_use]
    pub fn block_bytes(&self) -> u64 {
        // C1: all replicas compute the same size, because they check the header's batch references
        // against the batches before voting.
        let own = borsh::object_length(self).map_or(u64::MAX, |bytes| bytes as u64);
        let batches = self.batches.iter().map(|batch| u64::from(batch.bytes)).sum::<u64>();
        own.saturating_add(BLOCK_FRAME_BYTES).saturating_add(batches)
    }

    /// Returns true if the header carries a membership change, the only allowed use of `control`.
    #[doc(hidden)]
    #[must_use]
    pub const fn is_change(&self) -> bool {
        self.control.is_some()
    }

    /// Returns the total number of requests in the block's batches.
    #[must_use]
    pub fn requests(&self) -> u64 {
        self.batches.iter().map(|batch| u64::from(batch.count)).sum()
    }
}

impl Signable for Header {
    fn kind(&self) -> Kind {
        Kind::Header
    }
    fn signer(&self) -> ReplicaId {
        self.leader
    }
}

/// A header with its leader's signature.
pub type SignedHeader = Signed<Header>;

/// A signed header and the batches that it references, in the header's order.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Block {
    /// The header with its leader's signature.
    pub header: SignedHeader,
    /// The batches, matching `header.body.batches` one by one.
    #[borsh(serialize_with = "batch_digest::write_list", deserialize_with = "batch_digest::read_list")]
    pub batches: BoundedVec<Hashed<Batch>, MAX_BATCHES_PER_HEADER>,
}

impl Block {
    /// Returns the payload Merkle leaves of all operations, in execution order.
    #[must_use]
    pub fn payload_leaves(&self) -> Vec<Digest> {
        payload_leaves(self.batches.iter().map(|batch| &**batch))
    }

    /// Returns the total number of operations in the block's batches.
    #[must_use]
    pub fn operations(&self) -> usize {
        let requests = self.batches.iter().flat_map(|batch| batch.requests.iter());
        requests.map(|request| request.body.operations.len()).sum()
    }

    /// Returns true if the batches match the header exactly (digests, counts, sizes and payload
    /// root) and do not exceed the limit on operations per block.
    #[must_use]
    pub fn is_consistent(&self) -> bool {
        let header = &self.header.body;
        // N8: limit the number of operations, because every replica stores a result for each of
        // them.
        let is_short = self.operations() <= MAX_OPERATIONS_PER_BLOCK;
        is_short
            && self.batches.len() == header.batches.len()
            && self
                .batches
                .iter()
                .zip(header.batches.iter())
                .all(|(batch, named)| batch.reference() == *named)
            && merkle::root(&self.payload_leaves()) == header.payload_root
    }
}
