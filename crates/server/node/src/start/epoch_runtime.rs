//! The threads and tasks that run for at most one epoch (a `EpochRuntime`). On a member, these are
//! the consensus core, the log, and the peer and client connections. On any other node, only the
//! client port runs.

use super::running::Shutdown;
use crate::config::Settings;
use crate::execution::{
    AuditThread, EpochContext, ExecutionJob, ExecutionOutputs, FetchQueues, FetchThread, NoReplica,
};
use crate::ordering::{
    CoreEvent, CoreOutputs, CoreParts, CoreReport, CoreRuntime, CoreSender, CoreThread, EpochEvent, Inbox,
    LedgerOutputs, LogJob, LogQueue, LogThread, inbox, send_to_core, start_links,
};
use crate::ordering::{Logs, OpenLog, last_replayed};
use crate::process::{BlockClock, Clock, ClockGuard, DiskWatch, NodeError, Workers};
use crate::replica_dir::NodeDir;
use crate::serving::{
    BlobService, ClientPorts, ConnectionContext, DispatcherJob, DispatcherSender, LookupJob,
    MembershipService, Replies, Services, ServingState, accept, answerers, poll_members, send_broadcasts,
    serve_outside,
};
use outvote_crypto::Scheme;
use outvote_ledger::Archive;
use outvote_replica::Tunables;
use outvote_storage::RealDisk;
use outvote_transport::{ClientConnection, LinkKey, Links, PeerSender};
use outvote_types::{FromLedger, Member, Sequence};
use outvote_wal::ReplicaLog;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::JoinHandle;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, oneshot};

/// The node's resources that persist across epochs.
pub(super) struct NodeResources {
    pub(super) home: NodeDir,
    pub(super) config: Settings,
    /// The `HOST:PORT` to announce for the web app, if the HTTPS settings determine it.
    pub(super) web_address: Option<String>,
    pub(super) state: Arc<ServingState>,
    pub(super) scheme: Arc<dyn Scheme>,
    pub(super) link: LinkKey,
    pub(super) logs: Logs,
    pub(super) execution: Sender<ExecutionJob>,
    pub(super) archive: Archive,
    pub(super) service: Arc<MembershipService>,
    pub(super) blobs: Arc<BlobService>,
    pub(super) workers: Workers,
    pub(super) clock: Clock,
    pub(super) watch: Arc<DiskWatch>,
    pub(super) shutdown: Shutdown,
}

/// The sending ends of the queues of a replica's threads.
#[derive(Clone)]
pub(crate) struct Ports {
    pub(crate) core: CoreSender,
    pub(crate) log: Sender<LogJob>,
    pub(crate) dispatcher: DispatcherSender,
    pub(crate) lookups: Sender<LookupJob>,
    pub(crate) fetches: Arc<FetchQueues>,
}

/// The receiving ends of the queues in `Ports`.
pub(crate) struct Receivers {
    pub(crate) core: Inbox,
    pub(crate) log: Receiver<LogJob>,
    pub(crate) dispatcher: mpsc::UnboundedReceiver<DispatcherJob>,
    pub(crate) lookups: Receiver<LookupJob>,
}

/// Creates the queues for a replica's threads.
pub(crate) fn queues() -> (Ports, Receivers) {
    let (core, core_inbox) = inbox();
    let (log, log_jobs) = channel();
    let (dispatcher, dispatcher_jobs) = mpsc::unbounded_channel();
    let (lookups, lookup_jobs) = channel();
    let receivers =
        Receivers { core: core_inbox, log: log_jobs, dispatcher: dispatcher_jobs, lookups: lookup_jobs };
    (Ports { core, log, dispatcher, lookups, fetches: Arc::default() }, receivers)
}

/// The runtime of one epoch: its threads, tasks and connections. Dropping it signals all of them to
/// stop.
#[derive(Default)]
pub(super) struct EpochRuntime {
    links: Option<Links>,
    tasks: Vec<tokio::task::JoinHandle<()>>,
    ports: Option<Ports>,
    core: Option<JoinHandle<()>>,
    threads: Vec<JoinHandle<()>>,
    /// Stops the audit thread when it is dropped.
    audit: Option<Sender<()>>,
    /// Receives the log back after its thread has stopped cleanly.
    log: Option<oneshot::Receiver<ReplicaLog<RealDisk>>>,
}

impl EpochRuntime {
    pub(super) fn core(&self) -> Option<CoreSender> {
        self.ports.as_ref().map(|ports| ports.core.clone())
    }

    pub(super) fn links(&self) -> Option<PeerSender> {
        self.links.as_ref().map(Links::sender)
    }

    /// Spawns a task that is aborted when this runtime ends.
    pub(super) fn add_task(&mut self, shutdown: &Shutdown, work: impl Future<Output = ()> + Send + 'static) {
        self.tasks.push(shutdown.supervisor().task(&Handle::current(), work));
    }

    /// Closes the connections and aborts the tasks, so that no further message is received or sent.
    pub(super) fn close(&mut self) {
        self.tasks.extend(self.links.take().map(Links::close));
        self.tasks.iter().for_each(tokio::task::JoinHandle::abort);
    }

    /// Signals all threads and tasks to stop, without waiting for them. Data that is not yet
    /// durable is lost, as in a crash. This is safe because no sent message depends on such data.
    pub(super) fn end(&mut self) {
        self.close();
        self.audit = None;
        if let Some(ports) = &self.ports {
            // Sending fails only if the thread has already exited.
            let _ = ports.core.send(CoreEvent::Stop);
            ports.fetches.end();
            let _ = ports.lookups.send(LookupJob::Stop);
            let _ = ports.log.send(LogJob::Stop);
        }
    }

    /// Shuts down gracefully: first the connections, then the core, then the log. Returns the log,
    /// fsynced and sealed.
    pub(super) async fn stop(mut self) -> Option<ReplicaLog<RealDisk>> {
        self.close();
        for task in std::mem::take(&mut self.tasks) {
            // The task was aborted, so its result does not matter.
            let _ = task.await;
        }
        let ending = move || {
            // Ignore the threads' results, because any panic was reported when it happened.
            let _ = self.core().map(|core| core.send(CoreEvent::Stop));
            let _ = self.core.take().map(JoinHandle::join);
            self.end();
            self.threads.drain(..).for_each(|thread| drop(thread.join()));
            self.log.take()?.try_recv().ok()
        };
        tokio::task::spawn_blocking(ending).await.ok()?
    }
}

impl Drop for EpochRuntime {
    fn drop(&mut self) {
        self.end();
    }
}

impl NodeResources {
    /// Returns this node's public keys.
    pub(super) fn own(&self) -> Member {
        Member { consensus_key: self.scheme.public_key(), link_key: self.link.public_key() }
    }

    /// Starts the threads and tasks of a member. If a thread cannot be spawned, `epoch_runtime`
    /// holds those that have already started.
    pub(super) fn start_replica(
        &self,
        epoch_runtime: &mut EpochRuntime,
        log: OpenLog,
        epoch: mpsc::UnboundedSender<EpochEvent>,
    ) -> Result<(), NodeError> {
        let Self { state, scheme, shutdown, .. } = self;
        self.start_audit(epoch_runtime, last_replayed(&log.recovered))?;
        let (ports, receivers) = queues();
        epoch_runtime.ports = Some(ports.clone());
        let runtime = CoreRuntime::new()?;
        let (links, clients) = self.listen(epoch_runtime, Some((ports.core.clone(), runtime.handle())))?;
        let pace = self.config.limits.client_signatures_per_second;
        let context = ConnectionContext::new(
            self.client_ports(&ports),
            state,
            scheme,
            &self.workers,
            &self.archive,
            pace,
        );
        let parts = self.core_parts(&ports, links, epoch, self.guard_clock(epoch_runtime));
        let tunables = tunables(&self.config, self.state.identity().committee.committee.demo);
        let (mut core_thread, first) = CoreThread::recover(tunables, log.recovered, scheme, parts);
        let Ports { core, log: log_jobs, dispatcher, lookups, fetches } = ports;
        let log_thread = LogThread::new(log.log, core.clone(), Arc::clone(&self.watch));
        let sinks =
            LedgerOutputs::new(Replies::new(state, scheme, dispatcher.clone()), core.clone(), log_jobs);
        self.begin_run(Box::new(sinks), Arc::clone(&fetches))?;
        let answer_thread = FetchThread {
            logged: log_thread.logged_blocks(),
            archive: self.archive.clone(),
            fetches,
            activity: Arc::clone(&state.activity),
            on_result: Box::new(move |message| send_to_core(&core, message)),
        };
        let (dispatcher_task, lookup_thread) =
            answerers(state, scheme, self.archive.clone(), dispatcher, lookups);
        let Receivers { core: inbox, log: log_jobs, dispatcher, lookups } = receivers;
        let supervisor = shutdown.supervisor();
        let directory = Arc::clone(&self.logs.data_dir);
        let (give_back, given_back) = oneshot::channel();
        epoch_runtime.log = Some(given_back);
        epoch_runtime.threads.push(supervisor.thread("answers", move || answer_thread.run())?);
        epoch_runtime.threads.push(supervisor.thread("lookups", move || lookup_thread.run(&lookups))?);
        epoch_runtime.threads.push(supervisor.thread("log", move || {
            // Each writing thread holds the directory lock, so the next process cannot open the
            // directory until all writers have exited.
            let _locked = directory;
            log_thread.run(&log_jobs).map(|log| drop(give_back.send(log)))
        })?);
        // Start the core last, so that peers hear from this replica only after everything it needs
        // is running.
        core_thread.begin(first);
        epoch_runtime.core = Some(supervisor.thread("core", move || runtime.run(core_thread, inbox))?);
        epoch_runtime.add_task(shutdown, dispatcher_task.run(dispatcher));
        epoch_runtime.add_task(shutdown, accept(clients, context));
        epoch_runtime.add_task(shutdown, send_broadcasts(Arc::clone(state)));
        epoch_runtime.add_task(shutdown, poll_members(Arc::clone(state), Arc::clone(scheme)));
        Ok(())
    }

    /// X6: starts the thread that verifies the client signatures which the core skips.
    fn start_audit(&self, epoch_runtime: &mut EpochRuntime, last_logged: Sequence) -> Result<(), NodeError> {
        let thread = AuditThread {
            archive: self.archive.clone(),
            record: Arc::clone(&self.state.audit),
            identity: Arc::clone(self.state.identity()),
            scheme: Arc::clone(&self.scheme),
            activity: Arc::clone(&self.state.activity),
        };
        let (stop, stopped) = channel();
        epoch_runtime.audit = Some(stop);
        let run = move || thread.run(last_logged, &stopped);
        epoch_runtime.threads.push(self.shutdown.supervisor().thread("audit", run)?);
        Ok(())
    }

    /// Opens the client port without starting the consensus core. The ledger's state transfer
    /// messages are forwarded to `copier`.
    pub(super) fn start_outside(
        &self,
        epoch_runtime: &mut EpochRuntime,
        copier: Option<mpsc::UnboundedSender<FromLedger>>,
    ) -> Result<(), NodeError> {
        let (_, clients) = self.listen(epoch_runtime, None)?;
        epoch_runtime.add_task(
            &self.shutdown,
            serve_outside(clients, Arc::clone(&self.state), self.services(), Arc::clone(&self.blobs)),
        );
        self.begin_run(Box::new(NoReplica(copier)), Arc::default())
    }

    fn listen(
        &self,
        epoch_runtime: &mut EpochRuntime,
        core: Option<(CoreSender, Option<Handle>)>,
    ) -> Result<(PeerSender, mpsc::Receiver<ClientConnection>), NodeError> {
        let identity = self.state.identity();
        let clients_max = self.config.limits.client_connections;
        let started =
            self.shutdown.with_port(|port| start_links(identity, &self.link, clients_max, port, core))?;
        Ok((epoch_runtime.links.insert(started.links).sender(), started.clients))
    }

    fn begin_run(
        &self,
        sinks: Box<dyn ExecutionOutputs>,
        fetches: Arc<FetchQueues>,
    ) -> Result<(), NodeError> {
        let identity = self.state.identity();
        let quorum = identity.committee.committee.quorum().map_err(NodeError::Size)?;
        let run = EpochContext {
            sinks,
            fetches,
            me: identity.me,
            quorum,
            committees: identity.lineage.committees(),
        };
        // Sending fails only if the node is stopping.
        let _ = self.execution.send(ExecutionJob::Begin(Box::new(run)));
        Ok(())
    }

    /// W8: returns the core's wall clock, and starts to check it if the replica is alone.
    fn guard_clock(&self, epoch_runtime: &mut EpochRuntime) -> BlockClock {
        let members = self.state.identity().committee.committee.members.len();
        let Some(guard) = ClockGuard::open(&self.logs.data_dir, self.clock, members) else {
            return BlockClock::default();
        };
        let block_clock = guard.block_clock();
        epoch_runtime.add_task(&self.shutdown, guard.run());
        block_clock
    }

    /// Builds the core's output channels and status reporting.
    fn core_parts(
        &self,
        ports: &Ports,
        links: PeerSender,
        epoch: mpsc::UnboundedSender<EpochEvent>,
        block_clock: BlockClock,
    ) -> CoreParts {
        let sinks = CoreOutputs {
            log: LogQueue::new(ports.log.clone()),
            execution: self.execution.clone(),
            fetches: Arc::clone(&ports.fetches),
            dispatcher: ports.dispatcher.clone(),
            links,
            has_urgent: false,
            workers: self.workers.clone(),
            core: ports.core.clone(),
            epoch,
            retention: Arc::clone(&self.state.retention),
            admission: Arc::clone(&self.state.admission),
        };
        let report = CoreReport {
            identity: Arc::clone(self.state.identity()),
            status: Arc::clone(&self.state.status),
            policy: Arc::clone(&self.state.policy),
            audit: Arc::clone(&self.state.audit),
        };
        let recorder = self.state.recorder.clone();
        let disk = Arc::clone(&self.watch);
        CoreParts { sinks, report, recorder, disk, clock: self.clock, block_clock }
    }

    /// Builds the channels to which client connections forward their messages.
    fn client_ports(&self, ports: &Ports) -> ClientPorts {
        ClientPorts {
            orderer: Arc::new(ports.core.clone()),
            dispatcher: ports.dispatcher.clone(),
            lookups: ports.lookups.clone(),
            execution: self.execution.clone(),
            services: self.services(),
            blobs: Arc::clone(&self.blobs),
        }
    }

    fn services(&self) -> Services {
        Services { membership: Arc::clone(&self.service), blobs: Arc::clone(&self.blobs) }
    }
}

/// T8: how long a replica must be idle before it offers the slow pace, in microseconds.
const IDLE_AFTER_US: u64 = 5_000_000;
/// C21: fewer client signatures than this are verified sooner than a verifier's PREPARE arrives.
const DELEGATION_SIGNATURES_MIN: usize = 16;

fn tunables(config: &Settings, is_demo: bool) -> Tunables {
    Tunables {
        batch_count_max: config.batch.count_max,
        batch_growth: config.batch.growth,
        batch_bytes_max: config.batch.bytes_max,
        linger_us: config.batch.linger_us,
        timeout_base_us: config.timeouts.view_ms.saturating_mul(1000),
        pool_requests_max: config.limits.pool_requests,
        pool_bytes_max: outvote_admission::POOL_BYTES,
        // The demo shows its heartbeats, and people watch it replace an idle leader.
        idle_after_us: (!is_demo).then_some(IDLE_AFTER_US),
        delegation_signatures_min: Some(DELEGATION_SIGNATURES_MIN),
        ..Tunables::default()
    }
}
