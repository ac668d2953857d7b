//! A node that runs, and how all of it ends: in order, or at the first failure.

use super::stint::Stint;
use crate::execution::ExecutionJob;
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

/// How long a busy core may take to say its farewell.
const FAREWELL_MAX: Duration = Duration::from_millis(500);
/// What was said leaves within this time; the links live on the core's thread, which has nothing
/// else to do any more.
const FAREWELL: Duration = Duration::from_millis(10);
/// How long a behaviour's switch may take.
const BEHAVE_TIMEOUT: Duration = Duration::from_secs(5);

/// What ends a node, from any thread.
#[derive(Clone)]
pub(super) struct Ends {
    execution: Sender<ExecutionJob>,
    parts: Arc<Mutex<Parts>>,
    failure: mpsc::UnboundedSender<NodeError>,
}

/// What ends with it.
#[derive(Default)]
struct Parts {
    /// `None` once it ends.
    port: Option<Port>,
    stint: Option<Stint>,
    http: Option<HttpRuntime>,
    workers: Option<Workers>,
    tasks: Vec<tokio::task::JoinHandle<()>>,
    execution: Option<JoinHandle<()>>,
}

impl Ends {
    pub(super) fn new(
        execution: Sender<ExecutionJob>,
        port: Port,
    ) -> (Self, mpsc::UnboundedReceiver<NodeError>) {
        let (failure, failures) = mpsc::unbounded_channel();
        let parts = Arc::new(Mutex::new(Parts { port: Some(port), ..Parts::default() }));
        (Self { execution, parts, failure }, failures)
    }

    /// Starts whatever works for this replica; when one of them fails or panics, the whole replica
    /// ends.
    pub(super) fn supervisor(&self) -> Supervisor {
        let ends = self.clone();
        Supervisor::new(move |error| ends.on_failure(error))
    }

    fn on_failure(&self, error: NodeError) {
        tracing::error!(%error, "the replica stops");
        self.end();
        let _ = self.failure.send(error);
    }

    /// Ends the node for this reason, unless it is one of its ending.
    pub(super) fn fail(&self, error: NodeError) {
        if self.parts().port.is_some() {
            self.on_failure(error);
        }
    }

    /// Starts a task that ends with the node.
    pub(super) fn add_task(&self, work: impl Future<Output = ()> + Send + 'static) {
        let task = self.supervisor().task(&Handle::current(), work);
        let mut parts = self.parts();
        if parts.port.is_none() {
            task.abort();
        }
        parts.tasks.push(task);
    }

    /// The same on the HTTP side's own threads.
    pub(super) fn add_http(&self, runtime: HttpRuntime, work: impl Future<Output = ()> + Send + 'static) {
        let task = runtime.handle().map(|handle| self.supervisor().task(handle, work));
        let mut parts = self.parts();
        parts.tasks.extend(task);
        parts.http = Some(runtime);
    }

    fn parts(&self) -> MutexGuard<'_, Parts> {
        // Each of them is put in or taken out whole.
        self.parts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// These end with the node.
    pub(super) fn add_workers(&self, workers: Workers) {
        self.parts().workers = Some(workers);
    }

    /// So does the thread that executes blocks.
    pub(super) fn add_execution(&self, thread: JoinHandle<()>) {
        self.parts().execution = Some(thread);
    }

    /// Lends the port for replicas and clients.
    pub(super) fn with_port<T>(
        &self,
        listen: impl FnOnce(&Port) -> Result<T, NodeError>,
    ) -> Result<T, NodeError> {
        self.parts()
            .port
            .as_ref()
            .map_or_else(|| Err(NodeError::Socket(io::ErrorKind::NotConnected.into())), listen)
    }

    /// This runs from now on, unless the node has ended meanwhile.
    pub(super) fn set_stint(&self, mut stint: Stint) {
        let mut parts = self.parts();
        if parts.port.is_none() {
            stint.end();
        }
        parts.stint = Some(stint);
    }

    pub(super) fn take_stint(&self) -> Option<Stint> {
        self.parts().stint.take()
    }

    /// The core, if a replica runs.
    pub(super) fn core(&self) -> Option<CoreSender> {
        self.parts().stint.as_ref()?.core()
    }

    pub(super) fn links(&self) -> Option<PeerSender> {
        self.parts().stint.as_ref()?.links()
    }

    /// Nothing comes in and nothing goes out from here on. The tasks that were told to end stay,
    /// for a caller that waits for them.
    fn close(&self) -> MutexGuard<'_, Parts> {
        let mut parts = self.parts();
        parts.stint.iter_mut().for_each(Stint::close);
        drop(parts.port.take());
        if let Some(workers) = parts.workers.take() {
            workers.end();
        }
        parts.tasks.iter().for_each(tokio::task::JoinHandle::abort);
        drop(parts.http.take());
        parts
    }

    /// Tells everything to end, without waiting. What was not made durable is lost, as in a crash,
    /// and nothing that was sent rests on it. A later stop can still wait until the sockets are
    /// closed.
    pub(super) fn end(&self) {
        self.close().stint.iter_mut().for_each(Stint::end);
        // A thread that is gone already needs no telling.
        let _ = self.execution.send(ExecutionJob::Stop);
    }

    /// Ends everything in order, and waits until nobody listens on the ports.
    pub(super) async fn stop(&self) {
        let tasks = std::mem::take(&mut self.close().tasks);
        for task in tasks {
            // It was told to end; how it ended does not matter.
            let _ = task.await;
        }
        if let Some(stint) = self.take_stint() {
            stint.stop().await;
        }
        let _ = self.execution.send(ExecutionJob::Stop);
        let thread = self.parts().execution.take();
        // Its panic was reported when it happened.
        let _ = tokio::task::spawn_blocking(move || thread.map(JoinHandle::join)).await;
    }
}

/// Ends a node when it is dropped.
pub(super) struct EndOnDrop(pub(super) Ends);

impl Drop for EndOnDrop {
    fn drop(&mut self) {
        self.0.end();
    }
}

/// A replica that runs. It stops when this is dropped, as in a crash, or in order with
/// [`RunningNode::stop`].
///
/// It also stops by itself, for instance when its disk is full. Wait for [`RunningNode::failure`]
/// beside whatever else your program does, or it will not know.
#[must_use = "the replica stops when this is dropped"]
pub struct RunningNode {
    handle: NodeHandle,
    ends: EndOnDrop,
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
        ends: EndOnDrop,
        (failures, released): (mpsc::UnboundedReceiver<NodeError>, Released),
    ) -> Self {
        Self { handle, ends, failures, released }
    }

    /// A handle for routes and tests.
    #[must_use]
    pub fn handle(&self) -> &NodeHandle {
        &self.handle
    }

    /// Makes this replica lie, or stop lying. Works in demonstration clusters only.
    ///
    /// # Errors
    /// Why it was refused.
    pub fn behave(&self, behaviour: &str) -> Result<(), String> {
        let (sender, verdict) = channel();
        let answer = Box::new(move |said: Result<(), String>| drop(sender.send(said)));
        let core = self.ends.0.core().ok_or("no replica runs here: this node is no member, or is behind")?;
        if !core.send(CoreEvent::Behave { behaviour: behaviour.into(), answer }) {
            return Err("the replica is stopping".into());
        }
        verdict.recv_timeout(BEHAVE_TIMEOUT).unwrap_or_else(|_| Err("the replica does not answer".into()))
    }

    /// Waits until a thread fails; all others are stopping then. Never returns while all is well.
    pub async fn failure(&mut self) -> NodeError {
        match self.failures.recv().await {
            Some(error) => error,
            // All senders are gone only after the threads ended.
            None => std::future::pending().await,
        }
    }

    /// Stops in order: a farewell to the peers; no more input, and no more clients; then the core;
    /// then the log, which is synced and sealed; then what was given to execution is finished. Once
    /// this returns, nobody has a file of the data folder open or listens on its ports.
    pub async fn stop(mut self) {
        self.take_leave().await;
        self.ends.0.stop().await;
        // Connections were told to end, and a verdict may just be looking something up: they let go
        // within a moment. It ends with an error, which is what is waited for.
        let _ = (&mut self.released).await;
    }

    /// Ends as dropping does, at whatever it is doing, and waits until the folder and the ports are
    /// free. For tests.
    pub async fn kill(self) {
        self.ends.0.end();
        self.stop().await;
    }

    /// D10: a leader hands over, any other replica says that it will sit out, and its word gets a
    /// moment to leave. Without it the others see the link end, and wait a little.
    async fn take_leave(&self) {
        let (said, farewell) = oneshot::channel();
        let sent = self.ends.0.core().is_some_and(|core| core.send(CoreEvent::Leave(said)));
        if sent && tokio::time::timeout(FAREWELL_MAX, farewell).await.is_ok_and(|said| said.is_ok()) {
            tokio::time::sleep(FAREWELL).await;
        }
    }
}
