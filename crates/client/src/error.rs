//! The client's error type.

use outvote_session::{RequestId, SubmitError};
use outvote_types::{QuorumError, ReplicaId, Sequence};

/// An error from a client operation. A request that is rejected or misses its deadline is reported
/// as an `Outcome`, not as an error.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// Too few replicas answered in time.
    #[error(
        "only {reached} of the {needed} replicas that are needed can be reached. Start the others; if the members were replaced or have \
         moved, run `outvote committee fetch --from HOST:PORT` with the address of a current member. Details: {details}"
    )]
    TooFewReachable {
        /// The number of connected replicas.
        reached: usize,
        /// The number of replicas required.
        needed: usize,
        /// The connection error for each unreachable replica.
        details: String,
    },
    /// Enough replicas are connected, but they did not report the session's next nonce in time.
    #[error(
        "the replicas did not say in time where this session stands; they may still be catching up: try again in a moment, and \
         `outvote doctor` says what is wrong"
    )]
    NotReady,
    /// A request to one specific replica received no response.
    #[error("replica {replica} does not answer: {details}")]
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
        "the request was executed, or another one under its number, and too few replicas agree on what came of it: \
         look at what is there before you submit it anew. If it is not an old one, the application may not be deterministic: \
         its tests find out with `Sandbox`"
    )]
    Contradicted {
        /// Identifies the request, so that you can pass it to `Client::retry`.
        ticket: RequestId,
    },
    /// Too many submissions are queued because this session's nonce window is full.
    #[error("more than {limit} requests of this session wait already; take some outcomes first")]
    TooManyWaiting {
        /// The maximum number of queued submissions.
        limit: usize,
    },
    /// The submissions that are queued behind this session's full nonce window use too much memory.
    #[error("requests of this session with more than {limit} bytes wait already; take some outcomes first")]
    TooMuchWaiting {
        /// The maximum size of the queued submissions, in bytes.
        limit: usize,
    },
    /// The query exceeds the size that replicas accept.
    #[error("the question exceeds 64 KiB; shorten it")]
    QuestionTooLong,
    /// Too few replicas sent matching responses before the deadline.
    #[error(
        "no answer that enough replicas agree on came before the deadline; try again, and `outvote doctor` says what is wrong"
    )]
    Deadline,
    /// The replicas no longer store the stream's next block.
    #[error(
        "the stream no longer reaches back to the block that was asked for; the oldest one served is {oldest}"
    )]
    StreamGone {
        /// The oldest block that is still available.
        oldest: Sequence,
    },
    /// The client already has a block stream, and supports only one at a time.
    #[error(
        "this client follows the stream already, and a connection carries one stream; connect another client"
    )]
    AlreadyFollowing,
    /// The client was built without a key.
    #[error("this client was built without an identity; give it one with `identity`")]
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
    #[error("the client is shut down: connect again; what it had submitted may still be executed")]
    Closed,
    /// The replicas sent conflicting proofs of membership changes.
    #[error(transparent)]
    Border(#[from] outvote_types::BorderError),
    /// No replica proved that the known committee descends from the cluster's genesis.
    #[error(
        "no member shows how the cluster came to this committee: name one that runs, with `outvote committee fetch --from HOST:PORT`"
    )]
    NoProofs,
}
