//! What can go wrong between a client and the world.

use outvote_session::{SubmitError, Ticket};
use outvote_types::{QuorumError, ReplicaId, Sequence};

/// A client that cannot do what it was asked. A rejection or a missed deadline is no error but an
/// outcome.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// Too few replicas answered in time.
    #[error(
        "only {reached} of the {needed} replicas that are needed can be reached. Start the others; if the members were replaced or have \
         moved, run `outvote committee fetch --from HOST:PORT` with the address of a current member. Details: {details}"
    )]
    TooFewReachable {
        /// Links that are up.
        reached: usize,
        /// Links that it takes.
        needed: usize,
        /// What is wrong with each of the others.
        details: String,
    },
    /// Replicas are reached but do not say where the session stands.
    #[error(
        "the replicas did not say in time where this session stands; they may still be catching up: try again in a moment, and \
         `outvote doctor` says what is wrong"
    )]
    NotReady,
    /// One particular replica was asked and does not answer.
    #[error("replica {replica} does not answer: {details}")]
    Unreachable {
        /// Which.
        replica: ReplicaId,
        /// What is known of its link.
        details: String,
    },
    /// The request was not taken.
    #[error(transparent)]
    Submit(#[from] SubmitError),
    /// The request was executed, and too few replicas agree on what came of it: more of them than
    /// may lie contradict each other, or they no longer keep it, as after a move to other replicas.
    /// Then another one may have been executed under its number.
    #[error(
        "the request was executed, or another one under its number, and too few replicas agree on what came of it: \
         look at what is there before you submit it anew. If it is not an old one, the application may not be deterministic: \
         its tests find out with `Sandbox`"
    )]
    Contradicted {
        /// Names the request, to ask again.
        ticket: Ticket,
    },
    /// Too much waits for this session's window.
    #[error("more than {limit} requests of this session wait already; take some outcomes first")]
    TooManyWaiting {
        /// The bound.
        limit: usize,
    },
    /// What waits for this session's window takes too much memory.
    #[error("requests of this session with more than {limit} bytes wait already; take some outcomes first")]
    TooMuchWaiting {
        /// The bound, in bytes.
        limit: usize,
    },
    /// A question that is longer than replicas take.
    #[error("the question exceeds 64 KiB; shorten it")]
    QuestionTooLong,
    /// No agreement, or no answer, until the deadline.
    #[error(
        "no answer that enough replicas agree on came before the deadline; try again, and `outvote doctor` says what is wrong"
    )]
    Deadline,
    /// The stream's next block is no longer kept.
    #[error(
        "the stream no longer reaches back to the block that was asked for; the oldest one served is {oldest}"
    )]
    StreamGone {
        /// The oldest block served.
        oldest: Sequence,
    },
    /// One stream at a time.
    #[error(
        "this client follows the stream already, and a connection carries one stream; connect another client"
    )]
    AlreadyFollowing,
    /// The client was built without a key.
    #[error("this client was built without an identity; give it one with `identity`")]
    NoIdentity,
    /// The replica refused.
    #[error("replica {replica} refused: {reason}")]
    Refused {
        /// Which.
        replica: ReplicaId,
        /// Why.
        reason: String,
    },
    /// The committee is unsound.
    #[error(transparent)]
    Committee(#[from] QuorumError),
    /// The client's own task has ended.
    #[error("the client is shut down: connect again; what it had submitted may still be executed")]
    Closed,
    /// The members' proofs of their changes contradict each other.
    #[error(transparent)]
    Border(#[from] outvote_types::BorderError),
    /// No machine has shown how the cluster came to the known committee.
    #[error(
        "no member shows how the cluster came to this committee: name one that runs, with `outvote committee fetch --from HOST:PORT`"
    )]
    NoProofs,
}
