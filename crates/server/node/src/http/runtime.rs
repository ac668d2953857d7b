//! The HTTP server's dedicated Tokio runtime.

use crate::process::{NodeError, lower_priority};
use std::thread;
use tokio::net::TcpListener;
use tokio::runtime::{Builder, Handle, Runtime};

/// The maximum number of threads. Serving the web app and its event streams is light work.
const THREADS_MAX: usize = 4;

/// The HTTP server's runtime. Its threads have a lower priority than the replica's, so a flood of
/// requests uses only the processor time that consensus leaves over (B3).
pub(crate) struct HttpRuntime(Option<Runtime>);

impl HttpRuntime {
    pub(crate) fn new() -> Result<Self, NodeError> {
        let threads =
            thread::available_parallelism().map_or(1, |cores| (cores.get() / 2).clamp(1, THREADS_MAX));
        let runtime = Builder::new_multi_thread()
            .worker_threads(threads)
            .thread_name("http")
            .on_thread_start(lower_priority)
            .enable_all()
            .build();
        Ok(Self(Some(runtime.map_err(NodeError::Thread)?)))
    }

    /// Moves a listening socket from the runtime that created it to this runtime.
    pub(crate) fn adopt(&self, socket: TcpListener) -> Result<TcpListener, NodeError> {
        let _inside = self.handle().map(Handle::enter);
        socket.into_std().and_then(TcpListener::from_std).map_err(NodeError::Socket)
    }

    /// Returns the handle for spawning tasks, or `None` after shutdown.
    pub(crate) fn handle(&self) -> Option<&Handle> {
        self.0.as_ref().map(Runtime::handle)
    }
}

impl Drop for HttpRuntime {
    fn drop(&mut self) {
        // Do not wait for the shutdown, because this may be dropped inside an async task, which
        // must not block.
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}
