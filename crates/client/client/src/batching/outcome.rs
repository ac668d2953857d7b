//! The outcome of one command.

use crate::error::ClientError;
use outvote_session::{Rejected, RequestId};
use outvote_types::{Answer, Sequence};

/// The result of a command, confirmed by `f + 1` replicas, and its position in the log.
///
/// Pass it to [`Client::receipt_for`](crate::Client::receipt_for) to get a proof that others can
/// verify.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Executed {
    /// The application's result. [`Answer::Refused`] means that the command was rejected and had no
    /// effect.
    pub answer: Answer,
    /// The sequence number of the block that executed the command.
    pub sequence: Sequence,
    /// The command's position among the results of that block.
    pub position: u32,
    /// The ID of the request that carried the command. Other commands may share it.
    pub request_id: RequestId,
    /// The command's index within that request.
    pub index: u32,
}

/// The reason why a whole batch has no results.
#[derive(Clone, Debug)]
pub(crate) enum BatchError {
    Rejected(Rejected),
    Client(ClientError),
}
