//! The typed client's error type.

use crate::codec::CodecError;
use crate::state_machine::StateMachine;
use crate::typed_client::execute::PendingCommand;
use outvote_client::{ClientError, ExecuteError, OutboxError, Rejected, SignedResponseError, WatchError};
use std::fmt;

/// The reason why a command or query of the state machine `M` returned no result.
///
/// After `Application`, `Rejected`, `Encode` or `TooLarge`, the command has changed nothing. After
/// any other variant, it may have been executed.
#[derive(thiserror::Error)]
#[non_exhaustive]
pub enum CallError<M: StateMachine> {
    /// The state machine returned this error. The command changed nothing.
    #[error("the application returned an error: {0:?}")]
    Application(M::Error),
    /// The replicas rejected the command or query, for example because the state machine panicked
    /// or exceeded a limit. The command changed nothing. [`StateMachine`] lists the codes.
    #[error("the replicas rejected the request: {} ({})", .0.reason, .0.code)]
    Rejected(Rejected),
    /// The command's outcome is still unknown. Call [`PendingCommand::resume`] to keep waiting.
    /// Executing the command again instead could apply it twice.
    #[error(
        "the command timed out and may still be executed; check that enough replicas are running, \
         and call `resume` on this error's handle to keep waiting"
    )]
    TimedOut(PendingCommand<M>),
    /// The command or query cannot be encoded, so it was not sent.
    #[error("the request cannot be encoded: {0}")]
    Encode(CodecError),
    /// The result cannot be decoded. The command may have been executed.
    #[error("the result cannot be decoded: {0}; check that the client and the replicas use the same types")]
    Decode(CodecError),
    /// The encoded command is too large, so it was not sent.
    #[error("the command has {size} bytes but the limit is {limit}; split it into smaller commands")]
    #[non_exhaustive]
    TooLarge {
        /// The encoded command's size in bytes.
        size: usize,
        /// The maximum size in bytes.
        limit: usize,
    },
    /// The replicas' responses came without a transferable proof.
    #[error("the replicas did not sign matching responses in time, so there is no proof; query again")]
    NoProof,
    /// The proof passed to [`ProvenResponse::verify`](crate::proofs::ProvenResponse::verify) is
    /// invalid.
    #[error(transparent)]
    InvalidProof(SignedResponseError),
    /// A watch exceeds a limit.
    #[error(transparent)]
    Watch(WatchError),
    /// The client failed. A query that times out reports [`ClientError::Deadline`].
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The client reported a failure for which this type has no variant.
    #[error(transparent)]
    Other(ExecuteError),
    /// The replicas have another [`QUERY_VERSION`](StateMachine::QUERY_VERSION) than this client.
    #[error("the application's types have changed; build this client with the same types as the replicas")]
    TypesChanged,
    /// A `Peer` has stopped before the command was confirmed. Do not send the command again.
    #[error("the peer has stopped; the command is stored, and will be sent when the peer is opened again")]
    Postponed,
    /// A `Peer` could not store the command, or could not learn its outcome.
    #[error(transparent)]
    Outbox(OutboxError),
}

impl<M: StateMachine> From<ExecuteError> for CallError<M> {
    fn from(error: ExecuteError) -> Self {
        match error {
            ExecuteError::TooLarge { size, limit, .. } => Self::TooLarge { size, limit },
            ExecuteError::TimedOut(pending) => Self::TimedOut(PendingCommand::new(pending)),
            ExecuteError::Rejected(rejected) => Self::Rejected(rejected),
            ExecuteError::Client(error) => Self::Client(error),
            other => Self::Other(other),
        }
    }
}

/// Shows the message, because `unwrap` and a `main` that returns an error print this form.
impl<M: StateMachine> fmt::Debug for CallError<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
