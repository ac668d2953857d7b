//! `Client::execute`, the future that it returns, and its errors.

use crate::batching::outcome::{BatchError, Executed};
use crate::batching::queue::CommandQueues;
use crate::client::Client;
use crate::command::Command;
use crate::error::ClientError;
use outvote_session::{Receipt, Rejected};
use outvote_types::limits::MAX_OPERATION_BYTES;
use outvote_types::{Blob, PublicKey};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Sleep;

impl Client {
    /// Executes one command exactly once and returns the application's result.
    ///
    /// Commands that are waiting at the same moment, from any task or clone of this client, are
    /// sent under one signature. The client waits for more commands only while four batches are in
    /// flight, so a single command is as fast as with [`Client::submit`]. A command that is
    /// rejected, too large or cancelled does not affect the others.
    ///
    /// A batch has at most 256 commands or 256 KiB, and fewer commands while results are long. At
    /// most 64 batches are in flight. Beyond 16, a new batch waits until it is full, or has an
    /// eighth as many commands as are in flight.
    ///
    /// The client keeps retrying, also across leader changes, until the timeout. The default is 30
    /// seconds. Change it with [`Execution::timeout`] for one command, or with
    /// [`execute_timeout`](crate::ClientBuilder::execute_timeout) for the client.
    ///
    /// ```no_run
    /// # use outvote_client::{Client, ExecuteError};
    /// # async fn post(client: Client) -> Result<(), ExecuteError> {
    /// let mut outcome = client.execute("hello").await;
    /// while let Err(ExecuteError::TimedOut(pending)) = outcome {
    ///     // Calling `execute` again could post the message twice. Resuming cannot.
    ///     outcome = pending.resume().await;
    /// }
    /// println!("executed in block {}", outcome?.sequence);
    /// # Ok(()) }
    /// ```
    ///
    /// # Order
    /// A command is queued when you call this method, not when you await the result. A session's
    /// commands are executed in the order of these calls, even if the leader lies or is replaced.
    /// There is no order between commands and concurrent calls to `submit` or `start`.
    ///
    /// Results longer than 256 bytes may total 1 MiB per request and 16 MiB per block. A command
    /// whose result does not fit has no effect. The client sends it again, up to 16 times, unless a
    /// later command has already been sent. Otherwise, the result is the rejection
    /// `answers-too-long` or `no-room-for-answer`, and you may issue the command again. Block
    /// streams show each rejected attempt.
    ///
    /// # Cancellation and memory
    /// Dropping the future removes the command if it has not been sent yet. Otherwise it is still
    /// executed, at most once. A session has at most 16,384 commands or 16 MiB in flight. Further
    /// commands wait, and the client holds them only for as long as you hold their futures.
    ///
    /// # Errors
    /// See [`ExecuteError`]. If the application rejects the command, the result is `Ok` with
    /// [`Answer::Refused`](outvote_types::Answer::Refused).
    pub fn execute(&self, command: impl Into<Vec<u8>>) -> Execution {
        let state = self.enqueue(command.into());
        Execution { state: Some(state), timeout: self.timeouts.execute, timer: None }
    }

    fn enqueue(&self, command: Vec<u8>) -> Result<Waiter, ExecuteError> {
        let session = self.session().ok_or(ClientError::NoIdentity)?;
        let size = command.len();
        let payload =
            Blob::new(command).ok_or(ExecuteError::TooLarge { size, limit: MAX_OPERATION_BYTES })?;
        let (reply, outcome) = oneshot::channel();
        let (id, must_wake) = self.queues.push(session, payload, reply);
        if must_wake {
            // Sending fails only if the driver has ended, and the driver then closes the queues.
            let _ = self.commands.send(Command::CommandsQueued { session });
        }
        let queues = Some(Arc::clone(&self.queues));
        Ok(Waiter { outcome, session, id, queues, _driver: self.commands.clone() })
    }

    /// Fetches and verifies the receipt for one command, which proves its execution to anyone who
    /// has the committee file. If the application conceals the command's bytes, use
    /// [`Client::receipt_with_payloads`] instead.
    ///
    /// # Errors
    /// See [`Client::receipt`].
    pub async fn receipt_for(&self, executed: &Executed) -> Result<Receipt, ClientError> {
        self.receipt(executed.request_id, executed.index).await
    }
}

/// The reason why [`Client::execute`] returned no result.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ExecuteError {
    /// The command is too large, and was not sent.
    #[error("the command has {size} bytes, but the limit is {limit}. Split it into smaller commands")]
    #[non_exhaustive]
    TooLarge {
        /// The command's size in bytes.
        size: usize,
        /// The maximum size in bytes.
        limit: usize,
    },
    /// No result arrived in time. The command may have been executed, or may be executed later.
    #[error(
        "the command timed out and may still be executed. Check that enough replicas are online. Call \
         `resume` on this error's handle to keep waiting, because a new command could be executed twice"
    )]
    TimedOut(PendingExecution),
    /// The replicas rejected the request that carried the command, so the command was not executed.
    /// The usual cause is that two clients use the same key (`nonce-reused`).
    #[error("the command was not executed ({}): {}", .0.code, .0.reason)]
    Rejected(Rejected),
    /// The client has no key, has shut down, or cannot determine the result.
    #[error(transparent)]
    Client(#[from] ClientError),
}

/// The caller's side of a command that is queued or in flight.
#[derive(Debug)]
struct Waiter {
    outcome: oneshot::Receiver<Result<Executed, BatchError>>,
    session: PublicKey,
    id: u64,
    /// `None` once the outcome has arrived, because there is then nothing to cancel.
    queues: Option<Arc<CommandQueues>>,
    /// Keeps the driver running after the last `Client` has been dropped.
    _driver: mpsc::UnboundedSender<Command>,
}

impl Drop for Waiter {
    fn drop(&mut self) {
        if let Some(queues) = &self.queues {
            self.outcome.close();
            queues.cancel(&self.session, self.id);
        }
    }
}

/// A command that has been issued with [`Client::execute`]. Await it to get the result.
#[derive(Debug)]
#[must_use = "dropping an `Execution` cancels the command unless it has already been sent"]
pub struct Execution {
    /// The command, or the reason why it was not queued. `None` once the future has completed.
    state: Option<Result<Waiter, ExecuteError>>,
    timeout: Duration,
    /// Started when the future first has to wait.
    timer: Option<Pin<Box<Sleep>>>,
}

impl Execution {
    /// Sets the timeout for this command. It runs from the moment at which you await the result.
    /// Use [`Duration::MAX`] to wait indefinitely.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout, timer: None, ..self }
    }
}

impl Future for Execution {
    type Output = Result<Executed, ExecuteError>;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.get_mut();
        let mut waiter = this.state.take().unwrap_or_else(|| Err(ClientError::Closed.into()))?;
        if let Poll::Ready(outcome) = Pin::new(&mut waiter.outcome).poll(context) {
            waiter.queues = None;
            return Poll::Ready(match outcome {
                Ok(Ok(executed)) => Ok(executed),
                Ok(Err(BatchError::Rejected(rejected))) => Err(ExecuteError::Rejected(rejected)),
                Ok(Err(BatchError::Client(error))) => Err(error.into()),
                Err(_) => Err(ClientError::Closed.into()),
            });
        }
        let timeout = this.timeout;
        let timer = this.timer.get_or_insert_with(|| Box::pin(tokio::time::sleep(timeout)));
        if timer.as_mut().poll(context).is_ready() {
            return Poll::Ready(Err(ExecuteError::TimedOut(PendingExecution { waiter, timeout })));
        }
        this.state = Some(Ok(waiter));
        Poll::Pending
    }
}

/// A command that timed out. The client keeps retrying it, and keeps its result for you.
///
/// Dropping this handle removes the command if it has not been sent yet. Otherwise the command is
/// still executed, at most once.
#[derive(Debug)]
pub struct PendingExecution {
    waiter: Waiter,
    timeout: Duration,
}

impl PendingExecution {
    /// Waits for the same command again, with a new timeout of the same length. The command is
    /// never executed twice.
    pub fn resume(self) -> Execution {
        Execution { state: Some(Ok(self.waiter)), timeout: self.timeout, timer: None }
    }
}
