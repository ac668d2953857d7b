//! The Tokio runtime of the core thread, which also serves the urgent peer connections.

use super::{CoreThread, Inbox};
use crate::process::NodeError;
use tokio::runtime::{Handle, Runtime};

/// A single-threaded runtime for the core and the urgent peer connections. A message is read and
/// processed on the same thread, so a vote wakes one thread instead of three.
pub(crate) struct CoreRuntime(Option<Runtime>);

impl CoreRuntime {
    pub(crate) fn new() -> Result<Self, NodeError> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().enable_time().build();
        Ok(Self(Some(runtime.map_err(NodeError::Thread)?)))
    }

    /// Returns the runtime's handle, for spawning the tasks of the urgent peer connections, which
    /// carry votes and the other messages that consensus waits for.
    pub(crate) fn handle(&self) -> Option<Handle> {
        self.0.as_ref().map(|runtime| runtime.handle().clone())
    }

    /// Runs the core on this thread until it is told to stop.
    ///
    /// # Errors
    /// Fails if the process must stop, because another process is running with the same keys.
    pub(crate) fn run(self, core: CoreThread, inbox: Inbox) -> Result<(), NodeError> {
        self.0.as_ref().map_or(Ok(()), |runtime| runtime.block_on(core.run(inbox)))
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
