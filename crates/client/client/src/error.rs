//! The client's error type.

use outvote_session::{RequestId, SubmitError};
use outvote_types::{QuorumError, ReplicaId, Sequence};

/// An error from a client operation. A request that is rejected or misses its deadline is reported
/// as an `Outcome`, not as an error.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// Too few replicas answered in time.
    #[error("only {reached} of the {needed} required replicas can be reached. {details}")]
    TooFewReachable {
        /// The number of connected replicas.
        reached: usize,
        /// The number of replicas required.
        needed: usize,
        /// The remedy, and the connection error for each unreachable replica.
        details: String,
    },
    /// Enough replicas are connected, but they did not report the session's next nonce in time.
    #[error(
        "the replicas did not report this session's next nonce (request number) in time. They may still \
         be catching up. Try again in a moment, or call `Health::of` to find the cause"
    )]
    NotReady,
    /// A request to one specific replica received no response.
    #[error("replica {replica} does not respond: {details}")]
    Unreachable {
        /// The replica that did not respond.
        replica: ReplicaId,
        /// The last connection error, or another explanation.
        details: String,
    },
    /// The request could not be submitted.
    #[error(transparent)]
    Submit(#[from] SubmitError),
    /// The request's nonce has been used, but too few replicas agree on the result. Either more
    /// replicas disagree than could be liars, or they no longer store the result, for example after
    /// a migration to other replicas. In the latter case, a different request may have been
    /// executed with this nonce.
    #[error(
        "this request, or another one with the same nonce, was executed, but too few replicas agree on \
         the result. Check the application's state before you submit it again. If the request is recent, \
         the application may not be deterministic: test it with `Sandbox`"
    )]
    Contradicted {
        /// Identifies the request, so that you can pass it to `Client::retry`.
        ticket: RequestId,
    },
    /// Too many submissions are queued because this session's nonce window is full.
    #[error(
        "more than {limit} requests of this session are already queued. Wait for some of them to finish \
         before you submit more"
    )]
    TooManyWaiting {
        /// The maximum number of queued submissions.
        limit: usize,
    },
    /// The submissions that are queued behind this session's full nonce window use too much memory.
    #[error(
        "more than {limit} bytes of this session's requests are already queued. Wait for some of them to \
         finish before you submit more"
    )]
    TooMuchWaiting {
        /// The maximum size of the queued submissions, in bytes.
        limit: usize,
    },
    /// The query exceeds the size that replicas accept.
    #[error("the query exceeds 64 KiB. Make it shorter")]
    QuestionTooLong,
    /// Too few replicas sent matching responses before the deadline.
    #[error(
        "too few replicas sent matching responses before the deadline. Try again, or call `Health::of` \
         to find the cause"
    )]
    Deadline,
    /// The replicas no longer store the stream's next block, or the block of a receipt.
    #[error("the replicas no longer store the requested block. The oldest available block is {oldest}")]
    StreamGone {
        /// The oldest block that is still available.
        oldest: Sequence,
    },
    /// The client already has a block stream, and supports only one at a time.
    #[error("this client already has a block stream. Drop that stream first, or connect another client")]
    AlreadyFollowing,
    /// The client was built without a key.
    #[error("this client has no identity (signing key). Set one with `ClientBuilder::identity`")]
    NoIdentity,
    /// The replica refused the request.
    #[error("replica {replica} refused: {reason}")]
    Refused {
        /// The replica that refused.
        replica: ReplicaId,
        /// The reason for the refusal.
        reason: String,
    },
    /// The committee is invalid.
    #[error(transparent)]
    Committee(#[from] QuorumError),
    /// The client's background task has ended.
    #[error(
        "the client has shut down. Connect again. Requests that it had already submitted may still be \
         executed"
    )]
    Closed,
    /// The replicas sent conflicting proofs of membership changes.
    #[error(transparent)]
    Border(#[from] outvote_types::EpochChangeError),
    /// No replica proved that the known committee descends from the cluster's genesis.
    #[error(
        "no replica could prove the membership changes that led to this committee. Get the current \
         committee file from a running member"
    )]
    NoProofs,
}
