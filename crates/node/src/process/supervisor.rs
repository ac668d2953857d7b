//! Supervises a replica's threads and tasks. If any of them fails or panics, the whole replica
//! stops instead of running in a degraded state.

use super::NodeError;
use futures_util::FutureExt as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use tokio::runtime::Handle;

/// Spawns threads and tasks, and reports any failure or panic in them.
#[derive(Clone)]
pub struct Supervisor {
    on_failure: Arc<dyn Fn(NodeError) + Send + Sync>,
}

impl Supervisor {
    /// Creates a supervisor that calls `on_failure` with the error, on the thread or task that
    /// failed.
    pub fn new(on_failure: impl Fn(NodeError) + Send + Sync + 'static) -> Self {
        Self { on_failure: Arc::new(on_failure) }
    }

    /// Spawns a supervised thread.
    ///
    /// # Errors
    /// Fails if the operating system cannot create a thread.
    pub fn thread(
        &self,
        name: &str,
        body: impl FnOnce() -> Result<(), NodeError> + Send + 'static,
    ) -> Result<JoinHandle<()>, NodeError> {
        self.thread_of(name, (), |()| body())
    }

    /// Spawns a supervised thread that owns `own`. A failure is reported before `own` is dropped,
    /// because dropping it may block forever on a hung disk.
    ///
    /// # Errors
    /// Fails if the operating system cannot create a thread.
    pub fn thread_of<T: Send + 'static>(
        &self,
        name: &str,
        mut own: T,
        body: impl FnOnce(&mut T) -> Result<(), NodeError> + Send + 'static,
    ) -> Result<JoinHandle<()>, NodeError> {
        let supervisor = self.clone();
        let run = move || {
            // Unwind safety does not matter, because the replica stops after a panic and never
            // reads the data again.
            match catch_unwind(AssertUnwindSafe(|| body(&mut own))) {
                Ok(Ok(())) => {}
                // D20: a failed write or flush stops the node.
                Ok(Err(error)) => (supervisor.on_failure)(error),
                Err(_) => (supervisor.on_failure)(NodeError::Panicked),
            }
            drop(own);
        };
        thread::Builder::new().name(name.into()).spawn(run).map_err(NodeError::Thread)
    }

    /// Spawns a supervised task on `runtime`. Aborting the task does not count as a failure.
    pub fn task(
        &self,
        runtime: &Handle,
        work: impl Future<Output = ()> + Send + 'static,
    ) -> tokio::task::JoinHandle<()> {
        let supervisor = self.clone();
        runtime.spawn(async move {
            if AssertUnwindSafe(work).catch_unwind().await.is_err() {
                (supervisor.on_failure)(NodeError::Panicked);
            }
        })
    }
}
