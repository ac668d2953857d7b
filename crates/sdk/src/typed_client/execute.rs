//! A typed command on its way through the cluster.

use crate::codec::CodecError;
use crate::state_machine::StateMachine;
use crate::typed_client::decode_output;
use crate::typed_client::error::CallError;
use outvote_client::{Executed, Execution, PendingExecution};
use std::fmt;
use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

/// The future that [`TypedClient::execute`](crate::TypedClient::execute) returns. Await it to get
/// the command's output.
///
/// Dropping it cancels the command if it has not been sent yet. Otherwise the command may still be
/// executed, at most once.
#[must_use = "dropping this future may cancel the command; await it"]
pub struct TypedExecution<M> {
    execution: Result<Execution, CodecError>,
    machine: PhantomData<fn() -> M>,
}

impl<M: StateMachine> TypedExecution<M> {
    pub(super) const fn new(execution: Result<Execution, CodecError>) -> Self {
        Self { execution, machine: PhantomData }
    }

    /// Sets how long to wait for this command before failing with [`CallError::TimedOut`]. Prefer
    /// this to `tokio::time::timeout`, which would lose the handle for resuming the command.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self::new(self.execution.map(|execution| execution.timeout(timeout)))
    }

    /// Waits for the output, and also returns the command's place in the log. Pass that to
    /// [`TypedClient::receipt`](crate::TypedClient::receipt) to get a receipt.
    ///
    /// # Errors
    /// Fails in the same cases as awaiting this future directly.
    pub async fn with_details(self) -> Result<(M::Output, Executed), CallError<M>> {
        let executed = self.execution.map_err(CallError::Encode)?.await?;
        Ok((decode_output(&executed.answer)?, executed))
    }
}

impl<M: StateMachine> Future for TypedExecution<M> {
    type Output = Result<M::Output, CallError<M>>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let execution = self.execution.as_mut().map_err(|error| CallError::Encode(error.clone()))?;
        let executed = ready!(Pin::new(execution).poll(context))?;
        Poll::Ready(decode_output(&executed.answer))
    }
}

impl<M> fmt::Debug for TypedExecution<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("TypedExecution").field(&self.execution).finish()
    }
}

/// A command whose outcome was still unknown when it timed out.
pub struct PendingCommand<M> {
    pending: PendingExecution,
    machine: PhantomData<fn() -> M>,
}

impl<M: StateMachine> PendingCommand<M> {
    pub(super) const fn new(pending: PendingExecution) -> Self {
        Self { pending, machine: PhantomData }
    }

    /// Waits for the same command again, with a fresh timeout. The command is never executed twice.
    pub fn resume(self) -> TypedExecution<M> {
        TypedExecution::new(Ok(self.pending.resume()))
    }
}

impl<M> fmt::Debug for PendingCommand<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("PendingCommand").field(&self.pending).finish()
    }
}
