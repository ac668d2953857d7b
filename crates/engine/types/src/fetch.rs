//! Messages for fetching missing blocks and state from peers.
//!
//! A FETCH is signed, but the response is not. The receiver checks every byte of the response
//! against a digest signed by a quorum or a leader, so another signature would add nothing.

use crate::batch_digest;
use crate::block::{Batch, Block};
use crate::bounded::{Blob, BoundedVec};
use crate::checkpoint::CheckpointCertificate;
use crate::digest::Digest;
use crate::hashed::Hashed;
use crate::id::{ReplicaId, Sequence};
use crate::limits::{
    MAX_BATCHES_PER_HEADER, MAX_BLOCKS_PER_FETCH, MAX_KEY_BYTES, MAX_PAIRS_PER_CHUNK, MAX_VALUE_BYTES,
    STATE_BUCKETS,
};
use crate::signing::{Kind, Signable};
use crate::vote::Certificate;
use borsh::{BorshDeserialize, BorshSerialize};

/// A request to a peer for missing data.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub enum Fetch {
    /// Requests batches by digest.
    Batches {
        /// The digests of the requested batches.
        digests: BoundedVec<Digest, MAX_BATCHES_PER_HEADER>,
        /// The requesting replica.
        replica: ReplicaId,
    },
    /// Requests a block by ID, whether or not it is committed.
    Block {
        /// The ID of the requested block.
        id: Digest,
        /// The requesting replica.
        replica: ReplicaId,
    },
    /// Requests as many committed blocks from `first` onwards as fit in one response, with a commit
    /// certificate that covers them.
    Range {
        /// The lowest requested sequence number.
        first: Sequence,
        /// The highest requested sequence number.
        last: Sequence,
        /// The requesting replica.
        replica: ReplicaId,
    },
    /// Requests the certificate and bucket digests of the latest stable checkpoint.
    Manifest {
        /// The requesting replica.
        replica: ReplicaId,
    },
    /// Requests the key-value pairs after the key `after` in one bucket of a stable checkpoint's
    /// state.
    Bucket {
        /// The checkpoint's sequence number.
        checkpoint: Sequence,
        /// The bucket's index.
        bucket: u16,
        /// The last key received so far. Empty in the first request for a bucket.
        after: Blob<MAX_KEY_BYTES>,
        /// The requesting replica.
        replica: ReplicaId,
    },
}

impl Signable for Fetch {
    fn kind(&self) -> Kind {
        Kind::Fetch
    }
    fn signer(&self) -> ReplicaId {
        match self {
            Self::Batches { replica, .. }
            | Self::Block { replica, .. }
            | Self::Range { replica, .. }
            | Self::Manifest { replica }
            | Self::Bucket { replica, .. } => *replica,
        }
    }
}

/// The manifest of a state transfer. It lists the digests of all state buckets, which together hash
/// to the state root.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Snapshot {
    /// The stable checkpoint.
    pub certificate: CheckpointCertificate,
    /// The signed header of the checkpoint's block, so that the receiver can continue the log from
    /// there.
    pub header: crate::block::SignedHeader,
    /// One digest per bucket.
    pub buckets: BoundedVec<Digest, STATE_BUCKETS>,
}

/// A key and its value.
pub type Pair = (Blob<MAX_KEY_BYTES>, Blob<MAX_VALUE_BYTES>);

/// A response to a [`Fetch`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Data {
    /// The requested batches that the responding replica has.
    Batches(
        #[borsh(serialize_with = "batch_digest::write_list", deserialize_with = "batch_digest::read_list")]
        BoundedVec<Hashed<Batch>, MAX_BATCHES_PER_HEADER>,
    ),
    /// The requested block.
    Block(alloc::boxed::Box<Block>),
    /// Committed blocks in ascending order without gaps, and a commit certificate for the last of
    /// them (C5).
    Range {
        /// The committed blocks.
        blocks: BoundedVec<Block, MAX_BLOCKS_PER_FETCH>,
        /// The commit certificate for the last block.
        certificate: Certificate,
    },
    /// The manifest of the latest stable checkpoint.
    Manifest(alloc::boxed::Box<Snapshot>),
    /// A chunk of a bucket's key-value pairs, in ascending key order.
    Bucket {
        /// The checkpoint's sequence number.
        checkpoint: Sequence,
        /// The bucket's index.
        bucket: u16,
        /// The key after which this chunk starts, echoed from the request.
        after: Blob<MAX_KEY_BYTES>,
        /// The key-value pairs.
        pairs: BoundedVec<Pair, MAX_PAIRS_PER_CHUNK>,
        /// Whether this is the bucket's last chunk.
        last: bool,
    },
    /// The responding replica does not have the requested data, or has pruned it.
    Gone {
        /// The lowest committed sequence number that the replica can still serve.
        oldest: Sequence,
    },
}
