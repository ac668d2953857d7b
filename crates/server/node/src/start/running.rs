//! A running node and its shutdown, either on request or after the first failure.

use super::epoch_runtime::EpochRuntime;
use crate::execution::ExecutionJob;
#[cfg(feature = "http")]
use crate::http::HttpRuntime;
use crate::ordering::{CoreEvent, CoreSender};
use crate::process::{NodeError, Released, Supervisor, Workers};
use crate::serving::NodeHandle;
use outvote_transport::{PeerSender, Port};
use std::io;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, oneshot};

/// How long the core may take to finish its last blocks (E27), and to send its shutdown notice to
/// the peers.
const SHUTDOWN_NOTICE_TIMEOUT: Duration = Duration::from_secs(1);
/// How long to wait for the shutdown notice to be transmitted. A short time suffices, because the
/// connections run on the core's thread, which is idle by then.
const SHUTDOWN_NOTICE_DELAY: Duration = Duration::from_millis(10);
/// The timeout for switching a demo replica's behaviour.
const BEHAVE_TIMEOUT: Duration = Duration::from_secs(5);

/// A handle with which any thread can shut the node down.
#[derive(Clone)]
pub(super) struct Shutdown {
    execution: Sender<ExecutionJob>,
    parts: Arc<Mutex<Parts>>,
    failure: mpsc::UnboundedSender<NodeError>,
}

/// The resources that are stopped when the node shuts down.
#[derive(Default)]
struct Parts {
    /// The listening port, or `None` once shutdown has begun.
    port: Option<Port>,
    epoch_runtime: Option<EpochRuntime>,
    #[cfg(feature = "http")]
    http: Option<HttpRuntime>,
    workers: Option<Workers>,
    tasks: Vec<tokio::task::JoinHandle<()>>,
    execution: Option<JoinHandle<()>>,
}

impl Shutdown {
    pub(super) fn new(
        execution: Sender<ExecutionJob>,
        port: Port,
    ) -> (Self, mpsc::UnboundedReceiver<NodeError>) {
        let (failure, failures) = mpsc::unbounded_channel();
        let parts = Arc::new(Mutex::new(Parts { port: Some(port), ..Parts::default() }));
        (Self { execution, parts, failure }, failures)
    }

    /// Returns a supervisor for the replica's threads and tasks. If any of them fails or panics,
    /// the whole replica stops.
    pub(super) fn supervisor(&self) -> Supervisor {
        let shutdown = self.clone();
        Supervisor::new(move |error| shutdown.on_failure(error))
    }

    fn on_failure(&self, error: NodeError) {
        tracing::error!(%error, "the replica is stopping");
        self.end();
        let _ = self.failure.send(error);
    }

    /// Stops the node with this error. If the node is already shutting down, the error is a side
    /// effect of that and is ignored.
    pub(super) fn fail(&self, error: NodeError) {
        if self.parts().port.is_some() {
            self.on_failure(error);
        }
    }

    /// Spawns a task that is aborted when the node stops.
    pub(super) fn add_task(&self, work: impl Future<Output = ()> + Send + 'static) {
        let task = self.supervisor().task(&Handle::current(), work);
        let mut parts = self.parts();
        if parts.port.is_none() {
            task.abort();
        }
        parts.tasks.push(task);
    }

    /// Like `add_task`, but runs the task on the HTTP server's own runtime.
    #[cfg(feature = "http")]
    pub(super) fn add_http(&self, runtime: HttpRuntime, work: impl Future<Output = ()> + Send + 'static) {
        let task = runtime.handle().map(|handle| self.supervisor().task(handle, work));
        let mut parts = self.parts();
        parts.tasks.extend(task);
        parts.http = Some(runtime);
    }

    fn parts(&self) -> MutexGuard<'_, Parts> {
        // Each field is updated in a single step, so the data is valid even if the mutex is
        // poisoned.
        self.parts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Registers the signature verification workers to be stopped with the node.
    pub(super) fn add_workers(&self, workers: Workers) {
        self.parts().workers = Some(workers);
    }

    /// Registers the execution thread to be joined when the node stops.
    pub(super) fn add_execution(&self, thread: JoinHandle<()>) {
        self.parts().execution = Some(thread);
    }

    /// Calls `listen` with the port on which replicas and clients connect. Fails if the node is
    /// shutting down.
    pub(super) fn with_port<T>(
        &self,
        listen: impl FnOnce(&Port) -> Result<T, NodeError>,
    ) -> Result<T, NodeError> {
        self.parts()
            .port
            .as_ref()
            .map_or_else(|| Err(NodeError::Socket(io::ErrorKind::NotConnected.into())), listen)
    }

    /// Registers the current epoch's runtime. If the node has begun to shut down, stops the runtime
    /// immediately.
    pub(super) fn set_runtime(&self, mut epoch_runtime: EpochRuntime) {
        let mut parts = self.parts();
        if parts.port.is_none() {
            epoch_runtime.end();
        }
        parts.epoch_runtime = Some(epoch_runtime);
    }

    pub(super) fn take_runtime(&self) -> Option<EpochRuntime> {
        self.parts().epoch_runtime.take()
    }

    /// Returns the core's queue, or `None` if the consensus core is not running.
    pub(super) fn core(&self) -> Option<CoreSender> {
        self.parts().epoch_runtime.as_ref()?.core()
    }

    pub(super) fn links(&self) -> Option<PeerSender> {
        self.parts().epoch_runtime.as_ref()?.links()
    }

    /// Closes all connections and aborts all tasks, so that no further message is received or sent.
    /// The task handles are kept so that a caller can wait for them.
    fn close(&self) -> MutexGuard<'_, Parts> {
        let mut parts = self.parts();
        parts.epoch_runtime.iter_mut().for_each(EpochRuntime::close);
        drop(parts.port.take());
        if let Some(workers) = parts.workers.take() {
            workers.end();
        }
        parts.tasks.iter().for_each(tokio::task::JoinHandle::abort);
        #[cfg(feature = "http")]
        drop(parts.http.take());
        parts
    }

    /// Signals everything to stop, without waiting. Data that is not yet durable is lost, as in a
    /// crash. This is safe because no sent message depends on such data. A later call to `stop` can
    /// still wait for the sockets to close.
    pub(super) fn end(&self) {
        self.close().epoch_runtime.iter_mut().for_each(EpochRuntime::end);
        // Sending fails only if the thread has already exited.
        let _ = self.execution.send(ExecutionJob::Stop);
    }

    /// Like `stop`, but does not wait for the execution thread.
    async fn stop_consensus(&self) {
        let tasks = std::mem::take(&mut self.close().tasks);
        for task in tasks {
            // The task was aborted, so its result does not matter.
            let _ = task.await;
        }
        if let Some(runtime) = self.take_runtime() {
            runtime.stop().await;
        }
        // E18: after `end`, the thread exits before it gets to this job.
        let _ = self.execution.send(ExecutionJob::With(Box::new(outvote_ledger::Ledger::save)));
        let _ = self.execution.send(ExecutionJob::Stop);
    }

    /// Shuts down gracefully, and waits until the ports are closed.
    pub(super) async fn stop(&self) {
        self.stop_consensus().await;
        let thread = self.parts().execution.take();
        // Ignore the result, because any panic was reported when it happened.
        let _ = tokio::task::spawn_blocking(move || thread.map(JoinHandle::join)).await;
    }
}

/// A guard that stops the node when it is dropped.
pub(super) struct ShutdownOnDrop(pub(super) Shutdown);

impl Drop for ShutdownOnDrop {
    fn drop(&mut self) {
        self.0.end();
    }
}

/// A running replica. Call [`RunningNode::stop`] to shut it down gracefully. Dropping it stops the
/// replica abruptly, like a crash.
///
/// The replica also stops by itself after a fatal error, such as a full disk. Await
/// [`RunningNode::failure`] alongside your program's other work, or your program will not notice.
#[must_use = "the replica stops when this is dropped"]
pub struct RunningNode {
    handle: NodeHandle,
    shutdown: ShutdownOnDrop,
    failures: mpsc::UnboundedReceiver<NodeError>,
    released: Released,
}

impl std::fmt::Debug for RunningNode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RunningNode").field("handle", &self.handle).finish_non_exhaustive()
    }
}

impl RunningNode {
    pub(super) fn new(
        handle: NodeHandle,
        shutdown: ShutdownOnDrop,
        failures: mpsc::UnboundedReceiver<NodeError>,
        released: Released,
    ) -> Self {
        Self { handle, shutdown, failures, released }
    }

    /// Returns the handle through which HTTP routes and tests access the replica.
    #[must_use]
    pub fn handle(&self) -> &NodeHandle {
        &self.handle
    }

    /// Connects a new client with a newly generated key. To keep the same identity across runs,
    /// store a key and use [`NodeHandle::client_builder`] instead.
    ///
    /// # Errors
    /// Fails if too few replicas respond.
    pub async fn client(&self) -> io::Result<outvote_client::Client> {
        let key = crate::replica_dir::generate().map_err(io::Error::other)?;
        self.handle.client_builder().identity(Arc::new(key)).connect().await.map_err(io::Error::other)
    }

    /// Makes this replica lie, or stop lying. Works only in demo clusters.
    ///
    /// # Errors
    /// Returns the reason if the behaviour cannot be switched.
    #[doc(hidden)]
    pub fn behave(&self, behaviour: &str) -> Result<(), String> {
        if self.handle.blobs().map_or(Ok(false), |blobs| blobs.behaviour.switch(behaviour))? {
            return Ok(());
        }
        let (sender, verdict) = channel();
        let answer = Box::new(move |result: Result<(), String>| drop(sender.send(result)));
        let core = self.shutdown.0.core().ok_or(
            "cannot change the behaviour, because no replica is running in this process: this node is \
             not a member of the committee, or is still catching up",
        )?;
        if !core.send(CoreEvent::Behave { behaviour: behaviour.into(), answer }) {
            return Err("the replica is stopping".into());
        }
        verdict.recv_timeout(BEHAVE_TIMEOUT).unwrap_or_else(|_| Err("the replica does not answer".into()))
    }

    /// Waits until one of the replica's threads fails, and returns the error. The other threads are
    /// already stopping by then. Never returns while the replica is healthy.
    pub async fn failure(&mut self) -> NodeError {
        match self.failures.recv().await {
            Some(error) => error,
            // The channel closes only after all threads have exited.
            None => std::future::pending().await,
        }
    }

    /// Shuts down gracefully. Notifies the peers, closes the peer and client connections, stops the
    /// core, fsyncs and seals the log, executes the queued blocks, and saves the state. When this
    /// returns, all data files are closed and the ports are free.
    pub async fn stop(mut self) {
        self.announce_shutdown().await;
        self.shutdown.0.stop().await;
        // An aborted connection or a verification callback may still use the database for a moment.
        // Wait for the directory lock to be released, which closes this channel with an error.
        let _ = (&mut self.released).await;
    }

    /// Like [`stop`](Self::stop), but also returns if the application is stuck in a command or a
    /// query for several seconds. That loses no data. A stuck thread cannot be stopped and keeps
    /// the replica directory locked, so let the process exit afterwards.
    #[doc(hidden)]
    pub async fn stop_before_exit(mut self) {
        let Some(monitor) = self.handle.monitor() else { return self.stop().await };
        self.announce_shutdown().await;
        self.shutdown.0.stop_consensus().await;
        tokio::select! {
            _ = &mut self.released => {}
            () = monitor.until_stalled() => tracing::warn!("stopping without waiting for the application"),
        }
    }

    /// Stops the replica abruptly, as dropping it does, and waits until its directory and ports are
    /// free. Intended for tests.
    pub async fn kill(self) {
        self.shutdown.0.end();
        self.stop().await;
    }

    /// D10: notifies the peers of the shutdown, and waits briefly for the message to be sent. A
    /// leader hands over to the next one, and any other replica announces that it will abstain.
    /// Without this notice, the peers would see the connection close and wait a short time.
    async fn announce_shutdown(&self) {
        let (result, shutdown_result) = oneshot::channel();
        let sent = self.shutdown.0.core().is_some_and(|core| core.send(CoreEvent::Leave(result)));
        if sent
            && tokio::time::timeout(SHUTDOWN_NOTICE_TIMEOUT, shutdown_result)
                .await
                .is_ok_and(|result| result.is_ok())
        {
            tokio::time::sleep(SHUTDOWN_NOTICE_DELAY).await;
        }
    }
}
