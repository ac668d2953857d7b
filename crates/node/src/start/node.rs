//! Starts a replica's threads from its home.

use super::config::NodeConfig;
use super::disk::Disk;
use super::home::{Home, HomeKeys};
use super::running::{Bodies, Ends, Ports, RunningNode, queues};
use crate::execution::{ExecutionThread, LeadingQuestions};
use crate::http::{self, AppRoutes};
use crate::ordering::{
    CoreOutlets, CoreParts, CoreReport, CoreRuntime, CoreThread, LedgerOutlets, LogQueue, LogThread,
    start_links,
};
use crate::process::{Clock, DiskWatch, Identity, NodeError, Workers};
use crate::serving::{
    ClientPorts, ConnectionContext, ExecutedSender, NodeHandle, Replies, ServingState, accept, answerers,
    ask_members,
};
use outvote_crypto::{Ed25519, Scheme};
use outvote_ledger::Application;
use outvote_replica::Tunables;
use outvote_session::CommitteeFile;
use outvote_transport::{PeerSender, bind};
use outvote_types::ReplicaId;
use std::pin::Pin;
use std::sync::Arc;
use std::thread;
use tokio::net::TcpListener;

/// Executed blocks that wait for a slow route of the application.
const EXECUTED_BLOCKS_KEPT: usize = 256;

/// Makes the application's routes, given a handle to the node.
type MakeRoutes = Box<dyn FnOnce(&NodeHandle) -> AppRoutes + Send>;

/// A replica that is ready to start.
pub struct Node {
    home: Home,
    config: NodeConfig,
    application: Box<dyn Application>,
    routes: MakeRoutes,
    listeners: Option<Listeners>,
}

/// Sockets that listen already, for programs that must know the ports before the committee is made,
/// such as a test harness.
#[derive(Debug)]
pub struct Listeners {
    /// For replicas and clients.
    pub links: std::net::TcpListener,
    /// For the page, the API and the metrics.
    pub http: TcpListener,
}

impl Listeners {
    async fn or_bind(given: Option<Self>, config: &NodeConfig) -> Result<Self, NodeError> {
        match given {
            Some(listeners) => Ok(listeners),
            None => {
                Ok(Self { links: bind(config.network.listen)?, http: http::bind(config.network.http).await? })
            }
        }
    }
}

impl Node {
    /// A replica from a home whose `config/config.toml` says how.
    ///
    /// # Errors
    /// When the configuration is missing or wrong.
    pub fn open(home: Home, application: impl Application) -> Result<Self, NodeError> {
        let config = NodeConfig::load(&home.config())?;
        Ok(Self::with_config(home, config, application))
    }

    /// A replica from a home, configured in code.
    #[must_use]
    pub fn with_config(home: Home, config: NodeConfig, application: impl Application) -> Self {
        Self::with_boxed(home, config, Box::new(application))
    }

    /// As [`Node::with_config`], for an application whose type is not known here.
    #[must_use]
    pub fn with_boxed(home: Home, config: NodeConfig, application: Box<dyn Application>) -> Self {
        let routes: MakeRoutes = Box::new(|_| AppRoutes::default());
        Self { home, config, application, routes, listeners: None }
    }

    /// Adds the application's own routes to the HTTP side.
    #[must_use]
    pub fn routes(mut self, make: impl FnOnce(&NodeHandle) -> AppRoutes + Send + 'static) -> Self {
        self.routes = Box::new(make);
        self
    }

    /// Uses these sockets instead of the configured addresses.
    #[must_use]
    pub fn listeners(mut self, listeners: Listeners) -> Self {
        self.listeners = Some(listeners);
        self
    }

    /// The configuration.
    #[must_use]
    pub fn config(&self) -> &NodeConfig {
        &self.config
    }

    /// Starts the threads and tasks. Must be called inside a tokio runtime, which then drives links
    /// and clients: it has to last as long as the replica, and nothing may block its threads.
    ///
    /// What ails a replica it says through `tracing`, and nowhere else: a program without a
    /// subscriber, such as `tracing_subscriber::fmt().init()`, keeps it to itself.
    ///
    /// # Errors
    /// When the configuration, the committee, the keys, the data folder or an address cannot be
    /// used; nothing is left running then.
    pub async fn start(self) -> Result<RunningNode, NodeError> {
        self.starting().await
    }

    /// Boxed, so that the code of all that runs is built once, with this crate, and not again with
    /// each program that starts a replica.
    fn starting(self) -> Pin<Box<dyn Future<Output = Result<RunningNode, NodeError>> + Send>> {
        Box::pin(self.begin())
    }

    async fn begin(self) -> Result<RunningNode, NodeError> {
        let Self { home, config, application, routes, listeners } = self;
        check(&config)?;
        let file = home.load_committee()?;
        let keys = home.keys()?;
        let me = membership(&home, &file, &keys)?;
        // The sockets first: a port in use is found before anything is written.
        let sockets = Listeners::or_bind(listeners, &config).await?;
        let http_runtime = http::HttpRuntime::new()?;
        let http_socket = http_runtime.adopt(sockets.http)?;
        let clock = Clock::start();
        let watch = Arc::new(DiskWatch::new(clock));
        let (handovers, root) = (home.handovers()?, home.root().into());
        let identity = Arc::new(Identity { me, committee: file, handovers, home: root });
        let (disk, mut released) = Disk::open(&home, &config, &identity, &keys, application, &watch)?;
        let state = Arc::new(ServingState::new(&identity));
        let scheme: Arc<dyn Scheme> = Arc::new(Ed25519::new(keys.consensus));
        let (ports, receivers) = queues();
        let (handle, executed) = handle(&state, &ports, &scheme);
        let core_runtime = CoreRuntime::new()?;
        let (urgent, clients_max) = (core_runtime.handle(), config.limits.client_connections);
        let started =
            start_links(&identity, keys.link, clients_max, sockets.links, ports.core.clone(), urgent)?;
        let links = started.links.sender();
        let (ends, failures) = Ends::new(ports.clone(), started.links);
        let workers = Workers::start(&scheme, verify_threads(), &ends.supervisor())?;
        ends.add_workers(workers.clone());
        let (archive, pace) = (disk.ledger.archive().clone(), config.limits.client_signatures_per_second);
        let context = ConnectionContext::new(client_ports(&ports), &state, &scheme, &workers, &archive, pace);
        ends.add_task(accept(started.clients, context));
        ends.add_task(ask_members(identity, Arc::clone(&state.status)));
        let parts = CoreParts {
            outlets: outlets(&ports, links, workers),
            report: report(&state),
            recorder: state.recorder.clone(),
            disk: Arc::clone(&watch),
            clock,
        };
        let (core_thread, first) = CoreThread::recover(tunables(&config), disk.recovered, &scheme, parts);
        let Ports { core, log, gateway, lookups, questions, .. } = ports;
        let log_thread = LogThread::new(disk.log, core.clone(), watch);
        let replies = Replies::new(&state, &scheme, gateway.clone(), executed);
        let execution_thread = ExecutionThread {
            ledger: disk.ledger,
            clock,
            status: Arc::clone(&state.status),
            policy: Arc::clone(&state.policy),
            activity: Arc::clone(&state.activity),
            outlets: Box::new(LedgerOutlets::new(replies, core, log)),
            questions,
            leading: LeadingQuestions::default(),
        };
        let (gateway_task, lookup_thread) = answerers(&state, &scheme, archive, (gateway, lookups));
        let bodies = Bodies {
            core_runtime,
            core_thread,
            first,
            log_thread,
            execution_thread,
            gateway_task,
            lookup_thread,
        };
        let threads = bodies.start(&ends, receivers, disk.folder, &mut released).await?;
        // It ends with this one, also where the application's routes panic.
        let node = RunningNode::new(handle, ends.clone(), threads, (failures, released));
        let (routes, hosts) = (routes(node.handle()), config.network.http_hosts);
        let router = http::router(node.handle(), routes, &hosts, http::ANSWER_TIMEOUT);
        ends.add_http(http_runtime, http::serve(http_socket, router));
        Ok(node)
    }
}

/// What no replica begins with.
fn check(config: &NodeConfig) -> Result<(), NodeError> {
    if cfg!(panic = "abort") {
        return Err(NodeError::PanicsAbort);
    }
    // Made in code, it was checked by nobody yet.
    config.check().map_err(NodeError::Unsound)
}

/// What routes and tests hold of the node, and where the blocks come from that it shows.
fn handle(
    state: &Arc<ServingState>,
    ports: &Ports,
    scheme: &Arc<dyn Scheme>,
) -> (NodeHandle, ExecutedSender) {
    let executed = ExecutedSender::new(EXECUTED_BLOCKS_KEPT, state.identity.origin());
    let handle = NodeHandle::new(Arc::clone(state), ports.execution.clone(), &executed);
    (handle.signing_with(scheme), executed)
}

/// Where the core's actions go.
fn outlets(ports: &Ports, links: PeerSender, workers: Workers) -> CoreOutlets {
    CoreOutlets {
        log: LogQueue::new(ports.log.clone()),
        execution: ports.execution.clone(),
        questions: Arc::clone(&ports.questions),
        gateway: ports.gateway.clone(),
        links,
        has_urgent: false,
        workers,
        core: ports.core.clone(),
    }
}

/// What the core says of itself, where all who serve clients look.
fn report(state: &ServingState) -> CoreReport {
    CoreReport {
        identity: Arc::clone(&state.identity),
        status: Arc::clone(&state.status),
        policy: Arc::clone(&state.policy),
        latency: Arc::clone(&state.queue_latency),
    }
}

/// Where what clients say goes.
fn client_ports(ports: &Ports) -> ClientPorts {
    ClientPorts {
        orderer: Arc::new(ports.core.clone()),
        gateway: ports.gateway.clone(),
        lookups: ports.lookups.clone(),
        execution: ports.execution.clone(),
    }
}

pub(super) fn membership(home: &Home, file: &CommitteeFile, keys: &HomeKeys) -> Result<ReplicaId, NodeError> {
    let consensus = keys.consensus.public_key();
    let found =
        file.committee.members.iter().zip(0u16..).find(|(member, _)| member.consensus_key == consensus);
    let Some((member, id)) = found else {
        return Err(NodeError::NotAMember { key: consensus.to_hex(), committee: home.committee() });
    };
    let (member, link, id) = (member.link_key, keys.link.public_key(), ReplicaId(id));
    if member != link {
        let (expected, found) = (member.to_hex(), link.to_hex());
        return Err(NodeError::WrongLinkKey { member: id, expected, found, committee: home.committee() });
    }
    Ok(id)
}

fn tunables(config: &NodeConfig) -> Tunables {
    Tunables {
        batch_count_max: config.batch.count_max,
        batch_growth: config.batch.growth,
        batch_bytes_max: config.batch.bytes_max,
        linger_us: config.batch.linger_us,
        timeout_base_us: config.timeouts.view_ms.saturating_mul(1000),
        pool_requests_max: config.limits.pool_requests,
        ..Tunables::default()
    }
}

/// Half of the cores, since the other threads need theirs too.
fn verify_threads() -> usize {
    thread::available_parallelism().map_or(1, |cores| (cores.get() / 2).clamp(1, 8))
}
