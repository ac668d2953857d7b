//! The messages exchanged between clients and replicas.

use crate::blob_transfer::{BlobRequest, BlobResponse};
use crate::block::SignedHeader;
use crate::bounded::{Blob, BoundedVec};
use crate::digest::Digest;
use crate::id::{Epoch, Nonce, Sequence, View};
use crate::joining::{JoinRequest, JoinResponse};
use crate::limits::{MAX_OPERATION_BYTES, MAX_OPERATIONS_PER_REQUEST, MAX_QUERY_BYTES};
use crate::merkle::{MultiProof, Path};
use crate::news::{CopyRequest, CopyResponse, GossipResponse, MembershipGossip};
use crate::reply::{
    Answer, MAX_QUERY_RESPONSES, PayloadLeaf, QueryResponses, Reply, ResponseStatement, ResultKind,
    ResultLeaf,
};
use crate::request::Request;
use crate::signing::{PublicKey, Signature, Signed};
use crate::vote::Certificate;
use alloc::vec::Vec;
use borsh::{BorshDeserialize, BorshSerialize};

/// Maximum number of sessions in one WATCH message.
pub const MAX_WATCHED_SESSIONS: usize = 4096;
/// Maximum number of requests in one message.
pub const MAX_REQUESTS_PER_MESSAGE: usize = 256;
/// Maximum number of requests in one result bundle, and also of operations across those requests.
pub const MAX_RESULTS_PER_BUNDLE: usize = 65_536;
/// Maximum number of headers from a block to the nearest descendant that has a commit certificate.
pub const MAX_PROOF_HEADERS: usize = 256;
/// Maximum number of committed operations in one message of the block stream.
pub const MAX_STREAM_PAGE: usize = 65_536;
/// The block stream's flow control window: the maximum number of blocks that a replica sends beyond
/// the last [`ToReplica::More`], or beyond the start of the stream.
pub const FOLLOW_WINDOW_BLOCKS: u64 = 64;
/// Maximum size of [`ToReplica::Broadcast`] in bytes.
pub const MAX_BROADCAST_BYTES: usize = 128;
/// Maximum size of [`ToReplica::Forwarded`] in bytes, which is enough for a request with one
/// operation.
pub const MAX_FORWARDED_BYTES: usize = MAX_OPERATION_BYTES + 1024;
/// Maximum number of watched queries per connection.
pub const MAX_WATCHES: usize = 1024;
/// Maximum size of a watched query in bytes.
pub const MAX_WATCHED_QUERY_BYTES: usize = 4096;
/// The name of the report `{"private": BOOLEAN, "executed": BLOCK}`. The replica
/// of a private application also sends it unasked, when a connection first names a session.
pub const FEATURES_REPORT: &[u8] = b"features";
/// The ID with which that report is requested and sent.
pub const FEATURES_ID: u64 = u64::MAX;
/// R16: the oldest block that a private application's replica names, because it streams none.
pub const NO_BLOCK_STREAM: Sequence = Sequence(u64::MAX);

/// Maximum lead of a query, in blocks (R11). See `id_with_lead`.
pub const MAX_LEAD: u16 = 256;
/// Number of low bits in a query ID that hold the client's own number. The remaining bits hold the
/// lead.
const ID_BITS: u32 = 48;
/// R12: the flag in a query ID by which the client accepts a batched response
/// ([`ToClient::Answers`]). Without it, a replica signs each response separately.
pub const SHARES_SIGNATURE: u64 = 1 << (ID_BITS - 1);

/// R11: returns a query ID that asks for a response at exactly block `min_sequence + lead`, so that
/// all replicas respond from the same state.
#[must_use]
pub fn id_with_lead(id: u64, lead: u16) -> u64 {
    id | u64::from(lead) << ID_BITS
}

/// Splits a query ID into the client's own number and the lead.
#[must_use]
pub fn id_and_lead(id: u64) -> (u64, u16) {
    (id & ((1 << ID_BITS) - 1), u16::try_from(id >> ID_BITS).unwrap_or(0))
}

/// A message from a client to a replica.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum ToReplica {
    /// Submits requests for ordering.
    Submit(BoundedVec<Request, MAX_REQUESTS_PER_MESSAGE>),
    /// Subscribes to the results of these sessions, which are sent as their blocks are executed.
    Watch(BoundedVec<PublicKey, MAX_WATCHED_SESSIONS>),
    /// Asks for the result of a request. The response is [`ToClient::Results`] if the request was
    /// executed, and [`ToClient::NotYet`] otherwise.
    Ask {
        /// The request's session key.
        session: PublicKey,
        /// The request's nonce.
        nonce: Nonce,
    },
    /// Asks for a session's next nonce. The response is [`ToClient::Session`].
    Session(PublicKey),
    /// A read-only query, which the application answers from the executed state without consensus.
    Query {
        /// An ID chosen by the client and echoed in the response. See [`id_with_lead`] and
        /// [`SHARES_SIGNATURE`].
        id: u64,
        /// The replica must execute up to this sequence number before it responds.
        min_sequence: Sequence,
        /// The query, in the application's encoding.
        query: Blob<MAX_QUERY_BYTES>,
    },
    /// Asks for the parts of a receipt for an operation that this replica has executed.
    Receipt {
        /// An ID chosen by the client and echoed in the response.
        id: u64,
        /// The request's session key.
        session: PublicKey,
        /// The request's nonce.
        nonce: Nonce,
        /// The operation's index within its request.
        index: u32,
    },
    /// Asks for the parts of a receipt by log position: result leaf `position` of the block at
    /// `sequence`.
    ReceiptAt {
        /// An ID chosen by the client and echoed in the response.
        id: u64,
        /// The block's sequence number.
        sequence: Sequence,
        /// The index of the result leaf within the block.
        position: u32,
    },
    /// Starts a stream of committed operations, first from the archive and then live.
    /// [`ToReplica::More`] provides flow control.
    Follow {
        /// The sequence number of the first block to send.
        from: Sequence,
    },
    /// Acknowledges streamed blocks, which allows the replica to send more.
    More {
        /// The sequence number of the last block that the client has consumed.
        upto: Sequence,
    },
    /// Asks for a JSON report on the cluster as this replica sees it. Used by the `status` command.
    Inspect {
        /// An ID chosen by the client and echoed in the response.
        id: u64,
        /// The name of the report: `status`, `evidence`, or a [`crate::Challenge::report_name`].
        what: Blob<64>,
    },
    /// Makes a replica lie, or stop lying. Rejected unless the genesis marks the cluster as a demo.
    Behave {
        /// An ID chosen by the client and echoed in the response.
        id: u64,
        /// The behaviour's name.
        behaviour: Blob<64>,
    },
    /// Asks for information about membership changes. The response is [`ToClient::News`].
    GetGossip {
        /// The first epoch for which the client wants the epoch change proof.
        from: Epoch,
    },
    /// Delivers gossip about membership changes. There is no response, but a subsequent `GetGossip`
    /// shows what the replica accepted.
    Gossip(alloc::boxed::Box<MembershipGossip>),
    /// A member's or learner's request to copy blocks or state. The response is
    /// [`ToClient::Copied`].
    Copy(alloc::boxed::Box<CopyRequest>),
    /// Applies for membership with a join token. The response is [`ToClient::Applied`].
    Apply(alloc::boxed::Box<JoinRequest>),
    /// Uploads or downloads part of a blob. The response is [`ToClient::Blob`].
    Blob(alloc::boxed::Box<BlobRequest>),
    /// A short message that the application on another replica has sent to all members.
    /// The application decodes and authenticates it. It is not ordered, and there is no response.
    Broadcast(Blob<MAX_BROADCAST_BYTES>),
    /// R15: proves a key for the rest of this connection. There is no response.
    Introduce {
        /// The client's key.
        key: PublicKey,
        /// Its signature on [`introduction_bytes`](crate::caller::introduction_bytes).
        signature: Signature,
    },
    /// R17: asks for one [`ToClient::Changed`] once a query's response differs from a known one.
    WatchQuery {
        /// An ID chosen by the client. The watch replaces an earlier one with this ID.
        id: u64,
        /// The replica must execute up to this sequence number before it compares.
        min_sequence: Sequence,
        /// The digest of the response that the client has.
        known: Digest,
        /// The query.
        query: Blob<MAX_WATCHED_QUERY_BYTES>,
    },
    /// Ends a watch.
    UnwatchQuery {
        /// The watch's ID.
        id: u64,
    },
    /// A message from the application's routes on another replica, which the application decodes
    /// and authenticates. It is not ordered, and there is no response.
    Forwarded(Blob<MAX_FORWARDED_BYTES>),
    /// A client's message to the application's routes on this replica, which the application
    /// decodes and authenticates. It is not ordered. The response is a [`ToClient::Report`] with
    /// the ID 0. A replica whose application takes none closes the connection.
    RouteMessage(Blob<MAX_FORWARDED_BYTES>),
}

impl ToReplica {
    /// Returns the request for the report [`FEATURES_REPORT`].
    #[must_use]
    pub fn features_request() -> Self {
        Self::Inspect { id: FEATURES_ID, what: Blob::new(FEATURES_REPORT.to_vec()).unwrap_or_default() }
    }

    /// Returns true if an encoded message is a `Submit`. Looks only at the first byte, so it can be
    /// called before decoding.
    #[must_use]
    pub fn is_submit(encoded: &[u8]) -> bool {
        // 0 is the discriminant of `Submit`.
        encoded.first() == Some(&0)
    }
}

/// The outcome of one operation.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct OperationOutcome {
    /// Whether the operation was executed, and if not, why.
    pub kind: ResultKind,
    /// The operation's result, whose digest is in the result leaf.
    pub answer: Answer,
}

/// The outcome of one request, covered by the Merkle proof of its [`Bundle`]. It includes all of
/// the request's operations. Their consecutive result leaves are rebuilt from it, so the request's
/// ID is sent only once.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ProvenResult {
    /// The position of the first operation among the block's result leaves.
    pub position: u32,
    /// The request's session key.
    pub session: PublicKey,
    /// The request's nonce.
    pub nonce: Nonce,
    /// The request's ID.
    pub request: Digest,
    /// The outcomes of the request's operations, in order.
    pub operations: BoundedVec<OperationOutcome, MAX_OPERATIONS_PER_REQUEST>,
}

impl ProvenResult {
    /// Returns the position and digest of each of the request's result leaves.
    fn leaves(&self) -> impl Iterator<Item = (u32, Digest)> + '_ {
        let mut last: Option<(&Answer, Digest)> = None;
        self.operations.iter().zip(0u32..).map(move |(OperationOutcome { kind, answer }, index)| {
            // Consecutive operations often have the same result, so reuse the previous digest.
            let known = last.filter(|(previous, _)| *previous == answer);
            let digest = known.map_or_else(|| answer.digest(), |(_, digest)| digest);
            last = Some((answer, digest));
            let leaf = ResultLeaf { request: self.request, index, kind: *kind, answer: digest };
            // Saturating is safe: on overflow the positions stop ascending, which makes the Merkle
            // proof invalid.
            (self.position.saturating_add(index), leaf.digest())
        })
    }
}

/// Results from one block, with a single Merkle proof for all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Bundle {
    /// The results, in the order of their leaves.
    pub results: BoundedVec<ProvenResult, MAX_RESULTS_PER_BUNDLE>,
    /// The Merkle proof from the results' leaves to the root that the replica signed.
    pub paths: MultiProof,
}

impl Bundle {
    /// Computes the result root from the results and their Merkle proof. Returns `None` if there
    /// are too many results or they do not match the proof.
    #[must_use]
    pub fn result_root(&self) -> Option<Digest> {
        let operations = self.results.iter().map(|result| result.operations.len()).sum::<usize>();
        // B1: an outcome takes only six bytes to send but several hashes to check, so without a
        // limit a lying replica could cheaply waste the client's CPU time.
        if operations > MAX_RESULTS_PER_BUNDLE {
            return None;
        }
        let mut leaves = Vec::with_capacity(operations);
        leaves.extend(self.results.iter().flat_map(ProvenResult::leaves));
        self.paths.root_from(leaves)
    }
}

/// One executed operation in the stream of committed operations.
///
/// An ordered query appears in the stream without its payload, as a rejection with the code
/// `withheld`.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct StreamedOperation {
    /// The operation's position among the block's result leaves.
    pub position: u32,
    /// The result leaf, which records whether the operation was executed.
    pub leaf: ResultLeaf,
    /// The public key of the operation's author.
    pub author: PublicKey,
    /// The operation's payload.
    pub payload: Blob<MAX_OPERATION_BYTES>,
    /// The operation's result.
    pub answer: Answer,
}

/// One replica's contribution to a receipt.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ReceiptParts {
    /// The operation's payload.
    pub payload: Blob<MAX_OPERATION_BYTES>,
    /// The operation's leaf in the block's payload Merkle tree.
    pub payload_leaf: PayloadLeaf,
    /// The Merkle path from `payload_leaf` to the header's payload root. For an operation of a
    /// nested request, see [`crate::nested::PayloadTree::prove`].
    pub payload_path: Path,
    /// The header of the operation's block, followed by its descendants up to the certified block.
    pub headers: BoundedVec<SignedHeader, MAX_PROOF_HEADERS>,
    /// The COMMIT certificate of the last of `headers`.
    pub certificate: Certificate,
    /// For a held request, which is executed in a later block than the one that contains it: that
    /// later block's header chain and commit certificate.
    pub released: Option<(BoundedVec<SignedHeader, MAX_PROOF_HEADERS>, Certificate)>,
    /// The operation's leaf in the result Merkle tree.
    pub result_leaf: ResultLeaf,
    /// The Merkle path from `result_leaf` to the result root.
    pub result_path: Path,
    /// The operation's result.
    pub answer: Answer,
    /// This replica's signature on the result root of the block that executed the operation.
    pub reply: Signed<Reply>,
}

/// A replica's report of its current view, view timeout and load. Hints are unsigned, so a client
/// only trusts values that at least `f + 1` replicas reach.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Hint {
    /// The current view, which tells the client who the leader is.
    pub view: View,
    /// The current view timeout in milliseconds, from which the client derives its retry timeout
    /// (R4).
    pub window_ms: u32,
    /// A backpressure signal: requests wait long for their turn at the replica, so sessions should
    /// keep fewer in flight (P5).
    pub is_crowded: bool,
}

impl Hint {
    /// Creates a hint. Note that the view timeout `window_us` is given in microseconds.
    #[must_use]
    pub fn new(view: View, window_us: u64, is_crowded: bool) -> Self {
        Self { view, window_ms: u32::try_from(window_us / 1000).unwrap_or(u32::MAX), is_crowded }
    }
}

/// A message from a replica to a client.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum ToClient {
    /// Results from one block, covered by one signature.
    Results {
        /// The replica's signature on the block's result root.
        reply: Signed<Reply>,
        /// The replica's current view, view timeout and load.
        hint: Hint,
        /// The results of the sessions that this connection watches.
        bundle: Bundle,
    },
    /// The replica is overloaded, and the client should retry later. This is never a reason to
    /// suspect the leader.
    Busy {
        /// The rejected request's session key.
        session: PublicKey,
        /// The rejected request's nonce.
        nonce: Nonce,
        /// How long to wait before retrying, in milliseconds.
        retry_after_ms: u32,
    },
    /// The request is invalid, so retrying will not help.
    Invalid {
        /// The rejected request's session key.
        session: PublicKey,
        /// The rejected request's nonce.
        nonce: Nonce,
        /// A description of the problem.
        reason: Blob<512>,
    },
    /// The state of a session.
    Session {
        /// The session key.
        session: PublicKey,
        /// The next nonce that will be executed; 1 for a new session.
        next: Nonce,
        /// The replica's last executed sequence number when it read the session.
        sequence: Sequence,
    },
    /// The response to a query.
    Answer {
        /// The query's ID.
        id: u64,
        /// The replica's signature on the digests of the query and the response.
        outcome: Signed<ResponseStatement>,
        /// The application's response.
        answer: Answer,
    },
    /// The response to a request for a receipt.
    Receipt {
        /// The ID that the client chose for its request.
        id: u64,
        /// The parts of the receipt, or `None` if the replica does not have them.
        parts: Option<alloc::boxed::Box<ReceiptParts>>,
    },
    /// A block in the stream of committed operations, with the data needed to verify it. Every
    /// block is sent, including empty ones. A block that exceeds the operation or size limit of one
    /// message is split into several messages, in order of position.
    Block {
        /// The block's signed header.
        header: alloc::boxed::Box<SignedHeader>,
        /// The replica's signature on the block's result root.
        reply: Signed<Reply>,
        /// The operations, in order.
        operations: BoundedVec<StreamedOperation, MAX_STREAM_PAGE>,
    },
    /// The replica has pruned the next blocks of the stream.
    StreamGone {
        /// The lowest sequence number that the replica can still serve, or [`NO_BLOCK_STREAM`].
        oldest: Sequence,
    },
    /// The JSON report requested by `Inspect`.
    Report {
        /// The ID that the client chose for its request.
        id: u64,
        /// The JSON text.
        json: Blob<{ 1024 * 1024 }>,
    },
    /// The response to `Behave`, which reports whether the replica adopted the behaviour.
    Behaved {
        /// The ID that the client chose for its request.
        id: u64,
        /// The reason for refusing, or empty on success.
        refusal: Blob<512>,
    },
    /// The first message that a replica sends on a new connection.
    Welcome {
        /// The cluster ID.
        cluster: Digest,
        /// The replica's current view, view timeout and load.
        hint: Hint,
        /// The replica's last executed sequence number.
        executed: Sequence,
    },
    /// This replica has no result yet for the request named in [`ToReplica::Ask`].
    NotYet(Hint),
    /// The response to [`ToReplica::GetGossip`].
    News(alloc::boxed::Box<GossipResponse>),
    /// The response to [`ToReplica::Copy`].
    Copied(alloc::boxed::Box<CopyResponse>),
    /// Responses to several queries under one signature. Used only for queries that set
    /// [`SHARES_SIGNATURE`].
    Answers {
        /// The replica's signature on the digests of all the queries and responses.
        outcomes: Signed<QueryResponses>,
        /// The responses, in the same order as `outcomes`.
        answers: BoundedVec<Answer, MAX_QUERY_RESPONSES>,
    },
    /// The response to [`ToReplica::Apply`].
    Applied(alloc::boxed::Box<JoinResponse>),
    /// The response to [`ToReplica::Blob`].
    Blob(alloc::boxed::Box<BlobResponse>),
    /// An unsigned hint that a watched query's response has changed. It ends the watch.
    Changed {
        /// The watch's ID.
        id: u64,
        /// The digest of the response that is outdated.
        known: Digest,
    },
    /// The connection or the replica has too many watches.
    WatchRefused {
        /// The watch's ID.
        id: u64,
    },
}

impl ToClient {
    /// Returns true if an encoded message is a `Blob`. Looks only at the first byte.
    #[must_use]
    pub fn is_blob(encoded: &[u8]) -> bool {
        // 16 is the discriminant of `Blob`.
        encoded.first() == Some(&16)
    }
}
