//! The outputs of a `Pool`: messages to send, outcomes, and errors.

use outvote_types::client::ToReplica;
use outvote_types::reply::ResponseStatement;
use outvote_types::{
    Answer, Digest, Nonce, PublicKey, ReplicaId, Reply, Request, ResultKind, Sequence, Signed,
};

/// Identifies a request by its session and nonce. Retrying with the same request ID never executes
/// the request twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId {
    /// The session's public key.
    pub session: PublicKey,
    /// The request's nonce.
    pub nonce: Nonce,
}

/// Identifies a query within its pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct QueryId(pub u64);

/// Identifies a request for a receipt within its pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ReceiptId(pub u64);

/// An action that a pool requests, or an event that it reports.
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
    /// Send a message to a replica. Losing the message is harmless, because the pool retries.
    Send {
        /// The recipient.
        to: ReplicaId,
        /// The message to send.
        message: ToReplica,
    },
    /// A submission has finished. Reported exactly once per submission, and once more for each call
    /// to `Pool::retry`.
    Finished {
        /// The request's ID.
        request_id: RequestId,
        /// The request's outcome.
        outcome: Outcome,
    },
    /// A request from `Pool::submit_batch` was executed. Replaces [`Output::Finished`].
    BatchExecuted(BatchResults),
    /// A request that no caller is waiting for has progressed, so its session may have room for
    /// more requests.
    ///
    /// The request was already reported as pending. It has now passed another deadline, or has an
    /// outcome that `Pool::retry` will deliver.
    Late {
        /// The request's ID.
        request_id: RequestId,
    },
    /// The session's next nonce is known, so the session now accepts submissions.
    Ready {
        /// The session's public key.
        session: PublicKey,
        /// The nonce of the session's next request.
        next: Nonce,
    },
    /// A query has finished.
    Answered {
        /// The query's ID.
        query: QueryId,
        /// The response on which `f + 1` replicas agree, or `None` if the deadline passed first.
        answer: Option<QueryResponse>,
    },
    /// A request for a receipt has finished.
    Receipt {
        /// The ID returned when the receipt was requested.
        receipt: ReceiptId,
        /// The verified receipt, or `None` if `f + 1` matching parts did not arrive before the
        /// deadline.
        result: Option<Box<crate::receipt::Receipt>>,
    },
    /// A replica sent a message that no honest replica would send. This is only for logging and
    /// diagnostics: the pool ignores the message and carries on.
    Misbehaviour {
        /// The misbehaving replica.
        replica: ReplicaId,
        /// A description of the misbehaviour.
        why: &'static str,
    },
}

/// The result of one operation in a committed request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OperationResult {
    /// The operation's index within its request.
    pub index: u32,
    /// Whether the application applied or rejected the operation.
    pub kind: ResultKind,
    /// The application's result.
    pub answer: Answer,
}

/// A request that has been committed and executed, with its results.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Committed {
    /// The sequence number of the block that executed the request.
    pub sequence: Sequence,
    /// The ID of the block that executed the request.
    pub block: Digest,
    /// The request's ID.
    pub request: Digest,
    /// One result per operation, in order. At least one operation was applied.
    pub results: Vec<OperationResult>,
    /// Matching replies from `f + 1` replicas, with verified signatures.
    pub proof: Vec<Signed<Reply>>,
}

impl Committed {
    /// Returns the first operation's result. This is convenient for requests with a single
    /// operation.
    #[must_use]
    pub fn answer(&self) -> Option<&Answer> {
        self.results.first().map(|result| &result.answer)
    }
}

/// The results of a request whose operations belong to different callers. Unlike [`Outcome`], it
/// keeps each operation's result even if the application rejected all of them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BatchResults {
    /// The request's ID.
    pub request_id: RequestId,
    /// The request itself.
    pub request: Request,
    /// The sequence number of the block that executed the request.
    pub sequence: Sequence,
    /// The position of the first operation among that block's results.
    pub position: u32,
    /// One result per operation, in order.
    pub answers: Vec<Answer>,
}

/// A request that `f + 1` replicas have rejected. None of its operations took effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejected {
    /// A stable, machine-readable error code, such as `no-such-account` or `nonce-reused`.
    pub code: String,
    /// A human-readable explanation.
    pub reason: String,
}

/// The outcome of a submitted request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The request was committed and executed.
    Committed(Committed),
    /// The request was rejected, for a reason on which all honest replicas agree.
    Rejected(Rejected),
    /// The deadline passed without a result, but the request may still be executed. Retrying with
    /// the same request ID is safe and never executes it twice. Submitting a later request in the
    /// same session also resends this one, because a session's requests are executed in order.
    Pending,
}

/// The verified response to a query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueryResponse {
    /// The application's response.
    pub answer: Answer,
    /// The response reflects the state at this sequence number or later.
    pub sequence: Sequence,
    /// The signed statements of the replicas that agreed. Empty if the query was made with
    /// `read_stale` or `read_latest`. [`QueryResponse::signed`] converts them to a proof that can
    /// be shared.
    pub proof: Vec<Signed<ResponseStatement>>,
}

/// The reason why a request could not be submitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SubmitError {
    /// The session is not open in this pool.
    #[error("no session is open for this key. Open the session first")]
    UnknownSession,
    /// The session's next nonce is not known yet.
    #[error("the replicas have not reported this session's next nonce yet. Wait until the session is ready")]
    NotReady,
    /// The session has too many requests without an outcome.
    #[error("the session has too many requests in flight. Wait for one to finish, or retry the pending ones")]
    WindowFull,
    /// The request has no operations.
    #[error("the request has no operations. Add at least one")]
    Empty,
    /// The request exceeds the replicas' size limits.
    #[error(
        "the request exceeds 1 MiB or 1024 operations, or one of its operations exceeds 68 KiB. Split it"
    )]
    TooLarge,
    /// An operation has its `query` flag set.
    #[error(
        "the request has an operation with `query` set, which replicas no longer order. Use \
         `query_latest` for a linearizable read"
    )]
    OrderedQuery,
    /// The nonce already belongs to a different request.
    #[error("this nonce already belongs to another request")]
    NonceTaken,
    /// The pool knows no request with this ID.
    #[error("no request with this ID is known. Submit the signed request again")]
    UnknownTicket,
}
