//! The Tokio runtime of the core thread, which also serves the urgent peer connections.

use super::{CoreThread, Inbox};
use crate::process::NodeError;
use std::task::Poll;
use tokio::runtime::{Handle, Runtime};

/// A single-threaded runtime for the core and the urgent peer connections. A message is read and
/// processed on the same thread, so a vote wakes one thread instead of three.
pub struct CoreRuntime(Option<Runtime>);

impl CoreRuntime {
    pub fn new() -> Result<Self, NodeError> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().enable_time().build();
        Ok(Self(Some(runtime.map_err(NodeError::Thread)?)))
    }

    /// Returns the runtime's handle, for spawning the tasks of the urgent peer connections, which
    /// carry votes and the other messages that consensus waits for.
    pub fn handle(&self) -> Option<Handle> {
        self.0.as_ref().map(|runtime| runtime.handle().clone())
    }

    /// Runs the core on this thread until it is told to stop.
    ///
    /// # Errors
    /// Fails if the process must stop, because another process is running with the same keys.
    pub fn run(self, core: CoreThread, inbox: Inbox) -> Result<(), NodeError> {
        let Some(runtime) = &self.0 else { return Ok(()) };
        // The core is a task, because Tokio polls the sockets once more before it resumes the
        // future that `block_on` was given. That would cost a system call for each message.
        runtime.block_on(runtime.spawn(core.run(inbox))).unwrap_or(Err(NodeError::Panicked))
    }
}

impl Drop for CoreRuntime {
    /// Shuts the runtime down without waiting, because it may be dropped in an async context, where
    /// blocking is not allowed.
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}

/// Lets the tasks that are already woken run, such as connections with a frame to send. Unlike
/// `yield_now`, this does not poll the sockets, so it needs no system call.
pub(super) async fn run_woken_tasks() {
    let mut has_yielded = false;
    let yielding = std::future::poll_fn(|context| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    });
    yielding.await;
}
