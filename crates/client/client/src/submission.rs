//! A submitted request and its outcome.

use crate::error::ClientError;
use outvote_session::{Outcome, RequestId};
use tokio::sync::oneshot;

/// The outcome of a submission, with the ID that you need to retry it or to fetch its receipt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubmitResult {
    /// Identifies the request.
    pub ticket: RequestId,
    /// Committed, rejected or pending.
    pub outcome: Outcome,
}

/// A submitted request whose outcome can be awaited. A session's submissions are executed in the
/// order in which they were started.
///
/// Dropping a submission does not cancel the request. Keep a clone of the `Client` until the
/// submission has finished.
#[derive(Debug)]
pub struct Submission(pub(crate) oneshot::Receiver<Result<SubmitResult, ClientError>>);

impl Submission {
    /// Waits for the outcome.
    ///
    /// # Errors
    /// Fails if the request could not be submitted, replicas disagree on its result, or the client
    /// has shut down.
    pub async fn finished(self) -> Result<SubmitResult, ClientError> {
        self.0.await.unwrap_or(Err(ClientError::Closed))
    }
}
