//! A replica that runs: its queues, its threads, and how all of them end, in order or at the first
//! failure.

use crate::execution::{ExecutionJob, ExecutionThread, Questions};
use crate::http::HttpRuntime;
use crate::ordering::{
    CoreEvent, CoreRuntime, CoreSender, CoreThread, Inbox, LogJob, LogThread, inbox, tell_core,
};
use crate::process::{DataLock, NodeError, Released, Supervisor, Workers};
use crate::serving::{Gateway, GatewayJob, GatewaySender, LookupJob, Lookups, NodeHandle};
use outvote_replica::Action;
use outvote_transport::Links;
use std::sync::mpsc::{Receiver, Sender, channel};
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

/// The senders of all threads' queues.
#[derive(Clone)]
pub(crate) struct Ports {
    pub(crate) core: CoreSender,
    pub(crate) log: Sender<LogJob>,
    pub(crate) execution: Sender<ExecutionJob>,
    pub(crate) gateway: GatewaySender,
    pub(crate) lookups: Sender<LookupJob>,
    pub(crate) questions: Arc<Questions>,
}

/// The other ends.
pub(crate) struct Receivers {
    pub(crate) core: Inbox,
    pub(crate) log: Receiver<LogJob>,
    pub(crate) execution: Receiver<ExecutionJob>,
    pub(crate) gateway: mpsc::UnboundedReceiver<GatewayJob>,
    pub(crate) lookups: Receiver<LookupJob>,
}

/// Queues of all threads.
pub(crate) fn queues() -> (Ports, Receivers) {
    let (core, core_inbox) = inbox();
    let (log, log_jobs) = channel();
    let (execution, execution_jobs) = channel();
    let (gateway, gateway_jobs) = mpsc::unbounded_channel();
    let (lookups, lookup_jobs) = channel();
    let receivers = Receivers {
        core: core_inbox,
        log: log_jobs,
        execution: execution_jobs,
        gateway: gateway_jobs,
        lookups: lookup_jobs,
    };
    (Ports { core, log, execution, gateway, lookups, questions: Arc::default() }, receivers)
}

/// The threads of a replica.
pub(crate) struct Threads {
    pub(crate) core: JoinHandle<()>,
    pub(crate) execution: JoinHandle<()>,
    pub(crate) answers: JoinHandle<()>,
    pub(crate) lookups: JoinHandle<()>,
    pub(crate) log: JoinHandle<()>,
}

/// What the threads run, and one task.
pub(crate) struct Bodies {
    pub(crate) core_runtime: CoreRuntime,
    pub(crate) core_thread: CoreThread,
    pub(crate) first: Vec<Action>,
    pub(crate) log_thread: LogThread,
    pub(crate) execution_thread: ExecutionThread,
    pub(crate) gateway_task: Gateway,
    pub(crate) lookup_thread: Lookups,
}

impl Bodies {
    /// Starts them all. Where the system has no thread left for one, the others end, and the ports
    /// and the folder are free again.
    pub(crate) async fn start(
        self,
        ends: &Ends,
        receivers: Receivers,
        folder: Arc<DataLock>,
        released: &mut Released,
    ) -> Result<Threads, NodeError> {
        match self.spawn(ends, receivers, folder) {
            Ok(threads) => Ok(threads),
            Err(error) => {
                ends.end();
                ends.closed().await;
                // It ends with an error, which is what is waited for.
                let _ = released.await;
                Err(error)
            }
        }
    }

    fn spawn(self, ends: &Ends, receivers: Receivers, folder: Arc<DataLock>) -> Result<Threads, NodeError> {
        let Receivers { core, log, execution, gateway, lookups } = receivers;
        // Each writer holds the lock: the next process that opens the folder finds all of them
        // gone.
        let (execution_lock, log_lock) = (Arc::clone(&folder), folder);
        let supervisor = ends.supervisor();
        let (logged, core_sender) = (self.log_thread.logged_blocks(), ends.ports.core.clone());
        let tell = move |told| tell_core(&core_sender, told);
        let answer_thread = self.execution_thread.answer_thread(logged, tell);
        let threads = Threads {
            // The folder's lock goes last.
            execution: supervisor.thread_of(
                "execution",
                (self.execution_thread, execution_lock),
                move |(thread, _)| thread.run(&execution),
            )?,
            answers: supervisor.thread("answers", move || answer_thread.run())?,
            lookups: supervisor.thread("lookups", move || self.lookup_thread.run(&lookups))?,
            log: supervisor.thread("log", move || {
                let _locked = log_lock;
                self.log_thread.run(&log)
            })?,
            // Last: the others hear of this replica only when all that it needs is there.
            core: supervisor
                .thread("core", move || self.core_runtime.run(self.core_thread, core, self.first))?,
        };
        ends.add_task(self.gateway_task.run(gateway));
        Ok(threads)
    }
}

/// What ends a replica, from any thread.
#[derive(Clone)]
pub(crate) struct Ends {
    ports: Ports,
    outside: Arc<Mutex<Outside>>,
    failure: mpsc::UnboundedSender<NodeError>,
}

/// What lets others reach the replica.
#[derive(Default)]
struct Outside {
    links: Option<Links>,
    http: Option<HttpRuntime>,
    workers: Option<Workers>,
    tasks: Vec<tokio::task::JoinHandle<()>>,
}

impl Ends {
    pub(crate) fn new(ports: Ports, links: Links) -> (Self, mpsc::UnboundedReceiver<NodeError>) {
        let (failure, failures) = mpsc::unbounded_channel();
        let outside = Arc::new(Mutex::new(Outside { links: Some(links), ..Outside::default() }));
        (Self { ports, outside, failure }, failures)
    }

    /// Starts whatever works for this replica; when one of them fails or panics, the whole replica
    /// ends.
    pub(crate) fn supervisor(&self) -> Supervisor {
        let ends = self.clone();
        Supervisor::new(move |error| {
            tracing::error!(%error, "the replica stops");
            ends.end();
            let _ = ends.failure.send(error);
        })
    }

    /// Starts a task that ends with the replica.
    pub(crate) fn add_task(&self, work: impl Future<Output = ()> + Send + 'static) {
        let task = self.supervisor().task(&Handle::current(), work);
        self.outside().tasks.push(task);
    }

    /// The same on the HTTP side's own threads.
    pub(crate) fn add_http(&self, runtime: HttpRuntime, work: impl Future<Output = ()> + Send + 'static) {
        let task = runtime.handle().map(|handle| self.supervisor().task(handle, work));
        let mut outside = self.outside();
        outside.tasks.extend(task);
        outside.http = Some(runtime);
    }

    fn outside(&self) -> MutexGuard<'_, Outside> {
        // Each of its parts is put in or taken out whole.
        self.outside.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// These end with the replica.
    pub(crate) fn add_workers(&self, workers: Workers) {
        self.outside().workers = Some(workers);
    }

    /// Nothing comes in and nothing goes out from here on. The tasks that were told to end stay,
    /// for a caller that waits for them.
    fn close(&self) -> MutexGuard<'_, Outside> {
        let mut outside = self.outside();
        if let Some(links) = outside.links.take() {
            outside.tasks.push(links.close());
        }
        if let Some(workers) = outside.workers.take() {
            workers.end();
        }
        outside.tasks.iter().for_each(tokio::task::JoinHandle::abort);
        drop(outside.http.take());
        outside
    }

    /// Tells everything to end, without waiting. What was not made durable is lost, as in a crash,
    /// and nothing that was sent rests on it. A later stop can still wait until the sockets are
    /// closed.
    fn end(&self) {
        drop(self.close());
        // Threads that are gone already need no telling.
        let _ = self.ports.core.send(CoreEvent::Stop);
        let _ = self.ports.execution.send(ExecutionJob::Stop);
        self.ports.questions.end();
        let _ = self.ports.lookups.send(LookupJob::Stop);
        let _ = self.ports.log.send(LogJob::Stop);
    }

    /// Closes, and waits until nobody listens on the ports.
    async fn closed(&self) {
        let tasks = std::mem::take(&mut self.close().tasks);
        for task in tasks {
            // It was told to end; how it ended does not matter.
            let _ = task.await;
        }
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
    ends: Ends,
    threads: Option<Threads>,
    failures: mpsc::UnboundedReceiver<NodeError>,
    released: Released,
}

impl std::fmt::Debug for RunningNode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RunningNode").field("handle", &self.handle).finish_non_exhaustive()
    }
}

impl RunningNode {
    pub(crate) fn new(
        handle: NodeHandle,
        ends: Ends,
        threads: Threads,
        (failures, released): (mpsc::UnboundedReceiver<NodeError>, Released),
    ) -> Self {
        Self { handle, ends, threads: Some(threads), failures, released }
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
        if !self.ends.ports.core.send(CoreEvent::Behave { behaviour: behaviour.into(), answer }) {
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
    /// then what it gave to execution is finished; then the log, which is synced and sealed. Once
    /// this returns, nobody has a file of the data folder open or listens on its ports.
    pub async fn stop(mut self) {
        self.take_leave().await;
        self.ends.closed().await;
        let Some(threads) = self.threads.take() else { return };
        let ports = self.ends.ports.clone();
        let ending = move || {
            // A thread that is gone already needs no telling, and its panic was reported when it
            // happened.
            let _ = ports.core.send(CoreEvent::Stop);
            let _ = threads.core.join();
            let _ = ports.execution.send(ExecutionJob::Stop);
            let _ = threads.execution.join();
            ports.questions.end();
            let _ = threads.answers.join();
            let _ = ports.lookups.send(LookupJob::Stop);
            let _ = threads.lookups.join();
            let _ = ports.log.send(LogJob::Stop);
            let _ = threads.log.join();
        };
        let _ = tokio::task::spawn_blocking(ending).await;
        // Connections were told to end, and a verdict may just be looking something up: they let go
        // within a moment. It ends with an error, which is what is waited for.
        let _ = (&mut self.released).await;
    }

    /// D10: a leader hands over, any other replica says that it will sit out, and its word gets a
    /// moment to leave. Without it the others see the link end, and wait a little.
    async fn take_leave(&self) {
        let (said, farewell) = oneshot::channel();
        let sent = self.ends.ports.core.send(CoreEvent::Leave(said));
        if sent && tokio::time::timeout(FAREWELL_MAX, farewell).await.is_ok_and(|said| said.is_ok()) {
            tokio::time::sleep(FAREWELL).await;
        }
    }
}

impl Drop for RunningNode {
    fn drop(&mut self) {
        self.ends.end();
    }
}
