//! The results of operations and queries, and the Merkle leaves that prove them.

use crate::bounded::{Blob, BoundedVec};
use crate::digest::Digest;
use crate::id::{Nonce, ReplicaId, Sequence};
use crate::limits::MAX_ANSWER_BYTES;
use crate::merkle;
use crate::request::{Operation, Request};
use crate::signing::{Kind, PublicKey, Signable};
use alloc::string::String;
use alloc::vec::Vec;
use borsh::{BorshDeserialize, BorshSerialize};

/// How an ordered operation was handled. Only [`ResultKind::Applied`] proves that it was executed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum ResultKind {
    /// The application executed the operation.
    Applied = 0,
    /// The request was ordered before an earlier nonce of its session, and waits for that nonce. It
    /// appears again, with its final result, in the block that releases it.
    Held = 1,
    /// The same request has already been executed.
    Duplicate = 2,
    /// A different request has already been executed with this nonce.
    NonceReused = 3,
    /// The nonce is too far ahead of the session's next nonce for the request to be held.
    TooFar = 4,
    /// The application rejected the operation, or the rate limit on new sessions was exceeded. The
    /// `Answer` gives the reason.
    Refused = 5,
}

impl ResultKind {
    /// E6, E9: returns true if the request was deferred without changing its session, so that it
    /// may be ordered again and executed later.
    #[doc(hidden)]
    #[must_use]
    pub fn is_put_off(self, answer: &Answer) -> bool {
        match self {
            Self::TooFar => true,
            Self::Refused => answer.is_too_many_new_sessions(),
            Self::Applied | Self::Held | Self::Duplicate | Self::NonceReused => false,
        }
    }

    /// E2: returns true if this is the request's final result. At most one request per nonce ever
    /// gets a final result.
    #[doc(hidden)]
    #[must_use]
    pub fn is_end(self, answer: &Answer) -> bool {
        matches!(self, Self::Applied | Self::Refused) && !self.is_put_off(answer)
    }
}

/// E12: the error code for a result that does not fit beside the others of its request.
pub const REQUEST_RESULTS_FULL: &str = "answers-too-long";
/// E12: the error code for a result that does not fit beside the others of its block.
pub const BLOCK_RESULTS_FULL: &str = "no-room-for-answer";

/// The error code and message of [`Answer::too_many_new_sessions`].
const TOO_MANY_NEW_SESSIONS: [&str; 2] =
    ["too-many-new-sessions", "too many new sessions at once; try again in a second"];

/// The application's result for an operation, or its response to a query.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Answer {
    /// Success, with the result in the application's own encoding.
    Done(Blob<MAX_ANSWER_BYTES>),
    /// The operation or query was rejected. All honest replicas give the same reason.
    Refused {
        /// A stable, machine-readable error code, such as `no-such-account`.
        #[borsh(deserialize_with = "crate::bounded::text")]
        code: String,
        /// A human-readable explanation.
        #[borsh(deserialize_with = "crate::bounded::text")]
        message: String,
    },
}

impl Answer {
    /// Returns a successful result that contains `bytes`. If `bytes` exceeds [`MAX_ANSWER_BYTES`],
    /// returns a rejection instead, identically on every replica.
    #[must_use]
    pub fn done(bytes: Vec<u8>) -> Self {
        Blob::new(bytes)
            .map_or_else(|| Self::refused("answer-too-long", "the answer exceeds 1 MiB"), Self::Done)
    }

    /// Returns a rejection with a machine-readable `code` and a human-readable `message`.
    #[must_use]
    pub fn refused(code: &str, message: &str) -> Self {
        Self::Refused { code: code.into(), message: message.into() }
    }

    /// E9: returns the rejection for a request that exceeds the rate limit on new sessions. The
    /// session is unchanged, so the client may resend the same request.
    #[doc(hidden)]
    #[must_use]
    pub fn too_many_new_sessions() -> Self {
        let [code, message] = TOO_MANY_NEW_SESSIONS;
        Self::refused(code, message)
    }

    /// Returns true for the `too_many_new_sessions` rejection. Compares the message too, because an
    /// application may use the same code for a final rejection.
    fn is_too_many_new_sessions(&self) -> bool {
        matches!(self, Self::Refused { code, message } if [&**code, &**message] == TOO_MANY_NEW_SESSIONS)
    }

    /// Returns the digest of this answer, as stored in a result leaf.
    #[must_use]
    pub fn digest(&self) -> Digest {
        Digest::of_canonical(self)
    }

    /// Returns the size in bytes of the result, or of the rejection's code and message.
    #[must_use]
    pub fn length(&self) -> usize {
        match self {
            Self::Done(bytes) => bytes.len(),
            Self::Refused { code, message } => code.len() + message.len(),
        }
    }
}

/// The Merkle leaf of one operation under a header's `payload_root`.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct PayloadLeaf {
    /// The key of the session that submitted the operation.
    pub session: PublicKey,
    /// The request's nonce.
    pub nonce: Nonce,
    /// The operation's index within its request.
    pub index: u32,
    /// The request's ID.
    pub request: Digest,
    /// The author's key. This is the session key unless a separate author signed the operation.
    pub author: PublicKey,
    /// Whether the operation is a read-only query.
    pub query: bool,
    /// SHA-256 of the operation's payload.
    pub payload: Digest,
}

impl PayloadLeaf {
    /// Returns the payload leaves of `request`, one per operation.
    pub fn of_request(request: &Request) -> impl Iterator<Item = Self> + '_ {
        let operations = request.body.operations.iter().zip(0u32..);
        operations.map(move |(operation, index)| Self::of_operation(request, operation, index))
    }

    /// Returns the leaf of `operation`, which is at `index` in `request`.
    pub(crate) fn of_operation(request: &Request, operation: &Operation, index: u32) -> Self {
        let body = &request.body;
        Self {
            session: body.session,
            nonce: body.nonce,
            index,
            request: request.digest(),
            author: operation.author.as_ref().map_or(body.session, |author| author.key),
            query: operation.query,
            payload: Digest::of(&operation.payload),
        }
    }

    /// Returns the leaf's Merkle hash.
    #[must_use]
    pub fn digest(&self) -> Digest {
        merkle::leaf_of(self)
    }
}

/// The Merkle leaf of one operation's result.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ResultLeaf {
    /// The request's ID.
    pub request: Digest,
    /// The operation's index within its request.
    pub index: u32,
    /// Whether the operation was executed, and if not, why.
    pub kind: ResultKind,
    /// SHA-256 of the canonical [`Answer`].
    pub answer: Digest,
}

impl ResultLeaf {
    /// Returns the leaf's Merkle hash.
    #[must_use]
    pub fn digest(&self) -> Digest {
        merkle::leaf_of(self)
    }

    /// Returns true if `next` is the leaf of the next operation in the same request. Adjacent
    /// leaves for which this holds are grouped together.
    #[must_use]
    pub fn is_followed_by(&self, next: &Self) -> bool {
        self.index.checked_add(1) == Some(next.index) && self.request == next.request
    }
}

/// A replica's statement of the results of one block. A single signature covers all of the block's
/// operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
pub struct Reply {
    /// The block's sequence number.
    pub sequence: Sequence,
    /// The block's ID.
    pub id: Digest,
    /// Merkle root over the result leaves.
    pub result_root: Digest,
    /// The signer.
    pub replica: ReplicaId,
}

impl Signable for Reply {
    fn kind(&self) -> Kind {
        Kind::Reply
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
}

/// A replica's statement of its response to a query that did not go through consensus.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct ResponseStatement {
    /// The digest of the query.
    pub question: Digest,
    /// The sequence number of the last executed block when the query was answered.
    pub sequence: Sequence,
    /// The digest of the canonical [`Answer`].
    pub answer: Digest,
    /// The signer.
    pub replica: ReplicaId,
}

impl Signable for ResponseStatement {
    fn kind(&self) -> Kind {
        Kind::Outcome
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
}

/// Maximum number of query responses under one signature.
pub const MAX_QUERY_RESPONSES: usize = 64;

/// R12: a replica's responses to several queries from one client, signed together.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct QueryResponses {
    /// The responses, each paired with the ID of its query.
    pub each: BoundedVec<(u64, ResponseStatement), MAX_QUERY_RESPONSES>,
    /// The signer. Every `ResponseStatement` in `each` names the same replica.
    pub replica: ReplicaId,
}

impl Signable for QueryResponses {
    fn kind(&self) -> Kind {
        Kind::Outcomes
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
}
