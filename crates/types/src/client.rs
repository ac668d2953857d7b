//! What clients and replicas say to each other.

use crate::block::SignedHeader;
use crate::bounded::{Blob, BoundedVec};
use crate::digest::Digest;
use crate::id::{Epoch, Nonce, Sequence, View};
use crate::limits::{MAX_OPERATION_BYTES, MAX_OPERATIONS_PER_REQUEST, MAX_QUESTION_BYTES};
use crate::merkle::{Path, Paths};
use crate::news::{Copied, CopyQuestion, News, Tidings};
use crate::reply::{Answer, MAX_OUTCOMES, Outcome, Outcomes, PayloadLeaf, Reply, ResultKind, ResultLeaf};
use crate::request::Request;
use crate::signing::{PublicKey, Signed};
use crate::vote::Certificate;
use alloc::vec::Vec;
use borsh::{BorshDeserialize, BorshSerialize};

/// Sessions in one WATCH at most.
pub const MAX_WATCHED_SESSIONS: usize = 4096;
/// Requests in one message at most.
pub const MAX_REQUESTS_PER_MESSAGE: usize = 256;
/// Requests whose results are in one bundle at most, and operations of all of them.
pub const MAX_RESULTS_PER_BUNDLE: usize = 65_536;
/// Headers between a block and the nearest one with a commit certificate at most.
pub const MAX_PROOF_HEADERS: usize = 256;
/// Committed operations in one page of the stream at most.
pub const MAX_STREAM_PAGE: usize = 65_536;
/// Blocks that a replica sends on the stream beyond the last [`ToReplica::More`] (or the start) at
/// most.
pub const FOLLOW_WINDOW_BLOCKS: u64 = 64;

/// Blocks by which a question may lead at most (R11).
pub const MAX_LEAD: u16 = 256;
/// The bits of a question's id below its lead.
const ID_BITS: u32 = 48;
/// R12: the bit in a question's id by which its asker accepts [`ToClient::Answers`]. A replica that
/// does not know it signs the answer by itself.
pub const SHARES_SIGNATURE: u64 = 1 << (ID_BITS - 1);

/// R11: the id of a question that is to be answered exactly `lead` blocks behind its
/// `min_sequence`. A replica that knows no leads takes it for any id, and answers sooner.
#[must_use]
pub fn id_with_lead(id: u64, lead: u16) -> u64 {
    id | u64::from(lead) << ID_BITS
}

/// The asker's own number in a question's id, and its lead.
#[must_use]
pub fn id_and_lead(id: u64) -> (u64, u16) {
    (id & ((1 << ID_BITS) - 1), u16::try_from(id >> ID_BITS).unwrap_or(0))
}

/// From a client to a replica.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum ToReplica {
    /// Please order these.
    Submit(BoundedVec<Request, MAX_REQUESTS_PER_MESSAGE>),
    /// Send me the results of these sessions as their blocks are executed.
    Watch(BoundedVec<PublicKey, MAX_WATCHED_SESSIONS>),
    /// What became of this request? Answered by a [`ToClient::Results`] if it was executed, else by
    /// [`ToClient::NotYet`].
    Ask {
        /// The session.
        session: PublicKey,
        /// Its nonce.
        nonce: Nonce,
    },
    /// Where does this session stand? Answered by [`ToClient::Session`].
    Session(PublicKey),
    /// A question to the application, answered from the executed state without ordering.
    Query {
        /// Chosen by the client, comes back with the answer. See [`id_with_lead`] and
        /// [`SHARES_SIGNATURE`].
        id: u64,
        /// Answer only once this much is executed.
        min_sequence: Sequence,
        /// The application's bytes.
        question: Blob<MAX_QUESTION_BYTES>,
    },
    /// The parts of a receipt for an operation that this replica executed.
    Receipt {
        /// Chosen by the client, comes back with the answer.
        id: u64,
        /// The session.
        session: PublicKey,
        /// Its nonce.
        nonce: Nonce,
        /// The operation's index in its envelope.
        index: u32,
    },
    /// The parts of a receipt by place: the `position`-th result leaf of the block at `sequence`.
    ReceiptAt {
        /// Chosen by the client, comes back with the answer.
        id: u64,
        /// The block.
        sequence: Sequence,
        /// The result leaf.
        position: u32,
    },
    /// The committed operations from this place on, then as they come; flow-controlled by
    /// [`ToReplica::More`].
    Follow {
        /// The first block wanted.
        from: Sequence,
    },
    /// The follower has taken the pages up to this sequence.
    More {
        /// The last block taken.
        upto: Sequence,
    },
    /// The cluster as the replica sees it, as JSON (for `status`).
    Inspect {
        /// Chosen by the client, comes back with the answer.
        id: u64,
        /// The page of the report: `status`, `evidence`, or a [`crate::Challenge::report_name`].
        what: Blob<64>,
    },
    /// Makes a demo replica lie (or stop). Refused unless the genesis says demo.
    Behave {
        /// Chosen by the client, comes back with the answer.
        id: u64,
        /// The behaviour's name.
        behaviour: Blob<64>,
    },
    /// What is known of changes of the members? Answered by [`ToClient::News`]. A replica that
    /// knows no changes ends the connection at this, and at the next two.
    AskNews {
        /// The first epoch whose border proof is wanted.
        from: Epoch,
    },
    /// This is known of changes. There is no answer; a question behind it shows what was taken.
    Bring(alloc::boxed::Box<Tidings>),
    /// A member or a newcomer copies. Answered by [`ToClient::Copied`].
    Copy(alloc::boxed::Box<CopyQuestion>),
}

impl ToReplica {
    /// Whether an encoded message brings requests. Its first byte tells, so this is known before
    /// any of it is decoded.
    #[must_use]
    pub fn brings_requests(encoded: &[u8]) -> bool {
        // The number of `Submit`.
        encoded.first() == Some(&0)
    }
}

/// What came of one operation.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct OperationOutcome {
    /// What became of it.
    pub kind: ResultKind,
    /// The answer whose digest its leaf carries.
    pub answer: Answer,
}

/// What came of one request, proven together with the others of its [`Bundle`]. All its operations
/// are there, and their leaves, which follow one another, are made from this: a request is named
/// once, and not with each of them.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ProvenResult {
    /// The position of the first operation among the block's result leaves.
    pub position: u32,
    /// The session.
    pub session: PublicKey,
    /// Its nonce.
    pub nonce: Nonce,
    /// The request's identity.
    pub request: Digest,
    /// What came of its operations, in order.
    pub operations: BoundedVec<OperationOutcome, MAX_OPERATIONS_PER_REQUEST>,
}

impl ProvenResult {
    /// The digests of its leaves, each with its position.
    fn leaves(&self) -> impl Iterator<Item = (u32, Digest)> + '_ {
        let mut last: Option<(&Answer, Digest)> = None;
        self.operations.iter().zip(0u32..).map(move |(OperationOutcome { kind, answer }, index)| {
            // Many say what the one before them said, whose digest is known.
            let known = last.filter(|(said, _)| *said == answer);
            let digest = known.map_or_else(|| answer.digest(), |(_, digest)| digest);
            last = Some((answer, digest));
            let leaf = ResultLeaf { request: self.request, index, kind: *kind, answer: digest };
            // Behind the last position there is no leaf: positions that do not rise prove nothing.
            (self.position.saturating_add(index), leaf.digest())
        })
    }
}

/// Results of one block with one proof for all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Bundle {
    /// The results, in the order of their leaves.
    pub results: BoundedVec<ProvenResult, MAX_RESULTS_PER_BUNDLE>,
    /// The way of their leaves to the root that the replica signed.
    pub paths: Paths,
}

impl Bundle {
    /// The result root to which all these results lead, or `None` if they are too many, or do not
    /// fit together with their paths.
    #[must_use]
    pub fn result_root(&self) -> Option<Digest> {
        let operations = self.results.iter().map(|result| result.operations.len()).sum::<usize>();
        // B1: an outcome takes six bytes and several hashes, so a lying replica could keep its
        // client busy with little.
        if operations > MAX_RESULTS_PER_BUNDLE {
            return None;
        }
        let mut leaves = Vec::with_capacity(operations);
        leaves.extend(self.results.iter().flat_map(ProvenResult::leaves));
        self.paths.root_from(leaves)
    }
}

/// One executed operation on the stream of committed operations.
///
/// A question that had to be ordered is shown alike, with the question as its payload, and anybody
/// may ask one whose bytes look like an operation. So go by the answer, which the application gave,
/// and let those to operations differ from those to questions.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct StreamedOperation {
    /// Its position among the block's result leaves.
    pub position: u32,
    /// What became of it.
    pub leaf: ResultLeaf,
    /// Who wrote it.
    pub author: PublicKey,
    /// Its payload.
    pub payload: Blob<MAX_OPERATION_BYTES>,
    /// The answer.
    pub answer: Answer,
}

/// All that one replica can say toward a receipt.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ReceiptParts {
    /// The operation's payload.
    pub payload: Blob<MAX_OPERATION_BYTES>,
    /// The operation's leaf under its header's payload root.
    pub payload_leaf: PayloadLeaf,
    /// Its way to the payload root.
    pub payload_path: Path,
    /// The operation's header, then its descendants up to the certified one.
    pub headers: BoundedVec<SignedHeader, MAX_PROOF_HEADERS>,
    /// The COMMIT certificate of the last of `headers`.
    pub certificate: Certificate,
    /// Where the result stands, if not in the operation's own block (a held request): the releasing
    /// block's headers.
    pub released: Option<(BoundedVec<SignedHeader, MAX_PROOF_HEADERS>, Certificate)>,
    /// The result's leaf.
    pub result_leaf: ResultLeaf,
    /// Its way to the result root.
    pub result_path: Path,
    /// The answer.
    pub answer: Answer,
    /// This replica's signed word on the block that executed it.
    pub reply: Signed<Reply>,
}

/// What a replica says of its term. It is not signed, and a client believes what `f + 1` replicas
/// reach.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Hint {
    /// The current view: whom to send to.
    pub view: View,
    /// The current window, milliseconds: how long to be patient (R4).
    pub window_ms: u32,
    /// Whether so many requests wait that some will soon be refused: sessions had better have fewer
    /// under way (P5).
    pub is_crowded: bool,
}

impl Hint {
    /// A replica's view, its window in microseconds, and whether much waits there.
    #[must_use]
    pub fn new(view: View, window_us: u64, is_crowded: bool) -> Self {
        Self { view, window_ms: u32::try_from(window_us / 1000).unwrap_or(u32::MAX), is_crowded }
    }
}

/// From a replica to a client.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum ToClient {
    /// Results of one block, under one signature.
    Results {
        /// The replica's word.
        reply: Signed<Reply>,
        /// Its term.
        hint: Hint,
        /// The results of the sessions that this connection watches.
        bundle: Bundle,
    },
    /// Too much at once: try again later. Never the leader's fault.
    Busy {
        /// The session.
        session: PublicKey,
        /// The nonce.
        nonce: Nonce,
        /// When to try again, milliseconds.
        retry_after_ms: u32,
    },
    /// The bytes are not a valid request; trying again is useless.
    Invalid {
        /// The session.
        session: PublicKey,
        /// The nonce.
        nonce: Nonce,
        /// What is wrong.
        reason: Blob<512>,
    },
    /// Where a session stands.
    Session {
        /// The session.
        session: PublicKey,
        /// The next nonce that will be executed; 1 for a new session.
        next: Nonce,
        /// The executed sequence at which this was read.
        sequence: Sequence,
    },
    /// An answer to a question.
    Answer {
        /// The question's id.
        id: u64,
        /// The replica's signed word.
        outcome: Signed<Outcome>,
        /// The answer.
        answer: Answer,
    },
    /// Toward a receipt; `None` if the replica does not have it.
    Receipt {
        /// The question's id.
        id: u64,
        /// The parts.
        parts: Option<alloc::boxed::Box<ReceiptParts>>,
    },
    /// A block of the stream of committed operations, with enough to check it. Every block is sent,
    /// empty ones too; one with more operations than a page or a message holds comes as several of
    /// these, in order of position.
    Block {
        /// The header.
        header: alloc::boxed::Box<SignedHeader>,
        /// The replica's word on its results.
        reply: Signed<Reply>,
        /// The operations, in order.
        operations: BoundedVec<StreamedOperation, MAX_STREAM_PAGE>,
    },
    /// The stream's next blocks are gone here; the earliest that is left.
    StreamGone {
        /// The earliest sequence served.
        oldest: Sequence,
    },
    /// A report as JSON.
    Report {
        /// The question's id.
        id: u64,
        /// The JSON text.
        json: Blob<{ 1024 * 1024 }>,
    },
    /// Whether the behaviour was taken, and if not why.
    Behaved {
        /// The question's id.
        id: u64,
        /// Empty, or why not.
        refusal: Blob<512>,
    },
    /// The replica's first word on a connection.
    Welcome {
        /// The cluster.
        cluster: Digest,
        /// Its term.
        hint: Hint,
        /// Executed up to here.
        executed: Sequence,
    },
    /// What [`ToReplica::Ask`] asked about has no result here yet.
    NotYet(Hint),
    /// The answer to [`ToReplica::AskNews`]. Never sent unasked: older clients cannot read it.
    News(alloc::boxed::Box<News>),
    /// The answer to [`ToReplica::Copy`].
    Copied(alloc::boxed::Box<Copied>),
    /// Answers under one signature, to questions with [`SHARES_SIGNATURE`] alone: older clients
    /// cannot read it.
    Answers {
        /// The replica's signed word.
        outcomes: Signed<Outcomes>,
        /// The answers, in the same order.
        answers: BoundedVec<Answer, MAX_OUTCOMES>,
    },
}
