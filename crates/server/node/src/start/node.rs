//! Starts a replica's threads from its replica directory.

use super::backups;
use super::epoch_runtime::NodeResources;
use super::epochs::Epochs;
use super::execution::start_execution;
use super::rejoining::Rejoining;
use super::running::{RunningNode, Shutdown, ShutdownOnDrop};
use super::sockets::{Listeners, Sockets, own_address};
use super::start_thread::on_own_thread;
use super::web::Web;
use crate::config::Settings;
use crate::process::{Clock, DiskWatch, NodeError, Released, Workers};
use crate::recovery::{Disk, record_types_after_switch, record_types_unless_waiting};
use crate::replica_dir::{NodeDir, load_identity};
use crate::serving::{
    Attester, BlobService, BlobWorkers, ExecutedSender, MembershipService, NodeHandle, RulesTask,
    ServingState, drive_membership,
};
use outvote_crypto::{Ed25519, Scheme};
use outvote_ledger::Application;
use outvote_transport::{Connector, LinkKey, Port, Transport};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::mpsc::channel;
use std::thread;
use tokio::sync::mpsc::UnboundedReceiver;

/// The number of executed blocks that are buffered for a slow subscriber, such as an application's
/// HTTP route.
const EXECUTED_BLOCKS_KEPT: usize = 256;

/// A replica that is ready to start.
pub struct Node {
    home: NodeDir,
    pub(super) settings: Settings,
    application: Box<dyn Application>,
    rules: RulesTask,
    pub(super) web: Web,
    listeners: Option<Listeners>,
    connector: Connector,
    /// Whether the configured ports are opened even if the transport does not need them.
    opens_ports: bool,
    /// Whether the replica starts although its state was saved in a snapshot.
    ignores_snapshot: bool,
    saves_eagerly: bool,
    web_address: Option<String>,
}

impl Node {
    /// Creates a replica from its directory, using the settings in `config/config.toml`.
    ///
    /// # Errors
    /// Fails if the configuration is missing or invalid.
    pub fn open(home: NodeDir, application: impl Application) -> Result<Self, NodeError> {
        let settings = Settings::load(&home.config())?;
        Ok(Self::with_settings(home, settings, Box::new(application)))
    }

    /// Creates a replica from its directory, using `settings` instead of the configuration file.
    #[must_use]
    pub fn with_settings(home: NodeDir, settings: Settings, application: Box<dyn Application>) -> Self {
        Self {
            home,
            settings: settings.with_https_host(),
            rules: RulesTask::of(&*application),
            application,
            web: Web::default(),
            listeners: None,
            connector: Connector::default(),
            opens_ports: false,
            ignores_snapshot: false,
            saves_eagerly: false,
            web_address: None,
        }
    }

    /// Returns the application's initial state, for a committee that is being created.
    #[doc(hidden)]
    #[must_use]
    pub fn initial_state(&self) -> outvote_ledger::InitialState {
        outvote_ledger::InitialState::of(&*self.application)
    }

    /// Returns a channel that closes once the started replica has no newer rules left to approve.
    #[doc(hidden)]
    #[must_use]
    pub fn approving_rules(&self) -> tokio::sync::watch::Receiver<()> {
        self.rules.running.subscribe()
    }

    /// Uses these sockets instead of the configured addresses.
    #[must_use]
    pub fn listeners(mut self, listeners: Listeners) -> Self {
        self.listeners = Some(listeners);
        self
    }

    /// Connects to the other replicas, and accepts them and the clients, through `transport`. All
    /// members of a cluster and its clients must use the same kind of transport.
    ///
    /// The replica then opens no port, and so has no HTTP server, unless you also call
    /// [`open_ports`](Self::open_ports) or [`listeners`](Self::listeners), or enable HTTPS. Connect
    /// this program's clients with [`NodeHandle::client_builder`].
    #[must_use]
    pub fn transport(self, transport: impl Transport) -> Self {
        self.connector(Connector::new(transport))
    }

    /// Like `transport`, for one that is already in its internal form.
    #[doc(hidden)]
    #[must_use]
    pub fn connector(mut self, connector: Connector) -> Self {
        self.connector = connector;
        self
    }

    /// Returns true if the application has set a transport of its own.
    #[doc(hidden)]
    #[must_use]
    pub const fn has_custom_transport(&self) -> bool {
        self.connector.is_custom()
    }

    /// Listens on `network.listen` and `network.http` although the replica has a
    /// [transport](Self::transport), for TCP clients, your HTTP routes and the metrics.
    #[must_use]
    pub const fn open_ports(mut self) -> Self {
        self.opens_ports = true;
        self
    }

    /// H25: announces this `HOST:PORT` as the address of the web app. An empty text withdraws it.
    #[doc(hidden)]
    #[must_use]
    pub fn web_address(mut self, address: String) -> Self {
        self.web_address = Some(address);
        self
    }

    /// Starts the replica even if its state was saved in a snapshot. The caller must have asked the
    /// operator.
    #[doc(hidden)]
    #[must_use]
    pub const fn despite_snapshot(mut self) -> Self {
        self.ignores_snapshot = true;
        self
    }

    /// E18: saves the state after every write, so that the next program can have another logic even
    /// if this one is killed.
    #[doc(hidden)]
    #[must_use]
    pub const fn saving_eagerly(mut self) -> Self {
        self.saves_eagerly = true;
        self
    }

    /// Returns the replica directory.
    #[must_use]
    pub const fn home(&self) -> &NodeDir {
        &self.home
    }

    /// Returns the replica's settings.
    #[must_use]
    pub const fn config(&self) -> &Settings {
        &self.settings
    }

    /// Starts the replica's threads and tasks. Must be called inside a Tokio runtime, which will
    /// drive the peer and client connections. The runtime must outlive the replica, and its threads
    /// must not be blocked. The data is opened on another thread, so this call does not block them.
    ///
    /// A node that is not in its committee also starts. It waits until a member proposes to add it,
    /// copies the state, and becomes a member when the membership change takes effect.
    ///
    /// The replica reports problems only through `tracing`. Install a subscriber, such as
    /// `tracing_subscriber::fmt().init()`, or you will not see them.
    ///
    /// # Errors
    /// Fails if the configuration, the committee, the keys, the data directory or an address is
    /// unusable. Nothing is left running after a failure.
    pub async fn start(self) -> Result<RunningNode, NodeError> {
        self.starting().await
    }

    /// The future is boxed so that the node's code is compiled once, in this crate, instead of in
    /// every program that starts a replica.
    fn starting(self) -> Pin<Box<dyn Future<Output = Result<RunningNode, NodeError>> + Send>> {
        Box::pin(on_own_thread(Box::pin(self.begin())))
    }

    async fn begin(self) -> Result<RunningNode, NodeError> {
        let Self { home, settings, application, rules, mut web, listeners, ignores_snapshot, .. } = self;
        let check_marker = || if ignores_snapshot { Ok(()) } else { refuse_after_snapshot(&home) };
        // Refuse early, because the new cluster may have taken the ports, and that error would
        // mislead. Until the directory is locked, a snapshot can still be saved, so `open_to_run`
        // has to check again.
        check_marker()?;
        check_settings(&settings)?;
        let (roster, keys, identity) = load_identity(&home)?;
        let age = settings.limits.history_age(&*application, &identity);
        let rejoining = Rejoining::load(&home, settings.recovery.clone())?;
        let link_key = keys.link.public_key();
        let connector = self.connector.for_replica(link_key);
        // Bind the sockets first, so that a port conflict is detected before anything is written.
        let needs_ports = self.opens_ports || connector.needs_port(&own_address(&home, &identity));
        let Sockets { links, page } = Sockets::open(listeners, needs_ports, &settings, &mut web).await?;
        let clock = Clock::start();
        let watch = Arc::new(DiskWatch::new(clock));
        let is_private = identity.is_private(&*application);
        let (Disk { logs, log, mut ledger, upgrade, monitor }, released) =
            Disk::open_to_run(&home, &settings, &identity, &keys, application, &watch, check_marker)?;
        ledger.save_eagerly(self.saves_eagerly);
        let upgrade = record_types_unless_waiting(upgrade, ledger.executor())?;
        let state =
            Arc::new(ServingState::new(&identity, roster.membership).private(is_private).through(&connector));
        state.extension.sections.get_or_init(|| settings.app_sections.clone());
        state.monitor.get_or_init(|| Arc::downgrade(&monitor));
        monitor.log_previous_exit().await;
        let scheme: Arc<dyn Scheme> = Arc::new(Ed25519::new(keys.consensus));
        let (execution, jobs) = channel();
        let executed = ExecutedSender::new(EXECUTED_BLOCKS_KEPT, identity.origin());
        let (shutdown, mut failures) = Shutdown::new(execution.clone(), Port::new(links, connector.clone()));
        // The guard also stops the node if this future is cancelled or `routes` panics.
        let guard = ShutdownOnDrop(shutdown.clone());
        let hosts = settings.network.http_hosts.clone();
        let link = LinkKey::new(keys.link);
        let archive = ledger.archive().clone();
        state.attester.get_or_init(|| attester(&scheme, &link, page, &hosts));
        let service =
            MembershipService::new(&state, execution.clone(), archive.clone(), link_key, Arc::clone(&scheme));
        let handle = NodeHandle::new(Arc::clone(&state), execution.clone(), &executed).signing_with(&scheme);
        let workers = BlobWorkers::new(&settings.blobs, shutdown.supervisor(), Arc::clone(&logs.data_dir));
        let blob_config = settings.blobs.sweeping_within(age);
        let blobs = BlobService::new(blob_config, &state, &scheme, link_key, &execution, workers);
        shutdown.add_task(state.status.space.monitor(logs.data_dir.path().into(), settings.disk.min_free));
        shutdown.add_task(connector.accept_streams());
        shutdown.add_task(blobs.run());
        shutdown.add_task(Arc::clone(&monitor).run());
        shutdown.add_task(record_types_after_switch(upgrade, Arc::clone(&state), execution.clone()));
        let membership = drive_membership(Arc::clone(&state), execution.clone());
        let starting = async {
            let workers = Workers::start(&scheme, verify_threads(), &shutdown.supervisor())?;
            shutdown.add_workers(workers.clone());
            let resources = NodeResources {
                home,
                config: settings.clone(),
                web_address: self.web_address,
                state: Arc::clone(&state),
                scheme,
                link,
                logs,
                execution,
                archive,
                service: Arc::new(service),
                blobs: Arc::clone(&blobs),
                workers,
                clock,
                watch,
                shutdown: shutdown.clone(),
            };
            start_execution(&resources, ledger, age, monitor, executed, jobs)?;
            let mut epochs = Epochs::new(resources, log, roster.offline_since, rejoining);
            epochs.start().await?;
            backups::start(epochs.resources(), settings.backup).map(|()| epochs)
        };
        match unless_failed(starting, &mut failures).await {
            Ok(epochs) => shutdown.add_task(epochs.run()),
            Err(error) => return Err(abandon(&shutdown, released, error).await),
        }
        shutdown.add_task(membership);
        shutdown.add_task(rules.run(handle.clone()));
        let node = RunningNode::new(handle.with_blobs(&blobs), guard, failures, released);
        web.serve(node.handle(), &hosts, &shutdown);
        Ok(node)
    }
}

/// Awaits `starting`, unless one of the node's threads fails first.
async fn unless_failed<T>(
    starting: impl Future<Output = Result<T, NodeError>>,
    failures: &mut UnboundedReceiver<NodeError>,
) -> Result<T, NodeError> {
    tokio::select! {
        biased;
        started = starting => started,
        Some(error) = failures.recv() => Err(error),
    }
}

/// Stops a node that failed to start, and returns `error` once its directory is unlocked.
async fn abandon(shutdown: &Shutdown, released: Released, error: NodeError) -> NodeError {
    shutdown.stop().await;
    // Unlocking the directory closes this channel with an error.
    let _ = released.await;
    error
}

fn attester(
    scheme: &Arc<dyn Scheme>,
    link: &LinkKey,
    http: Option<SocketAddr>,
    hosts: &[String],
) -> Attester {
    let hosts = Web::hosts(hosts);
    Attester { scheme: Arc::clone(scheme), link_key: link.public_key(), http, hosts }
}

/// Rejects build settings and configurations with which a replica must not start.
fn check_settings(settings: &Settings) -> Result<(), NodeError> {
    if cfg!(panic = "abort") {
        return Err(NodeError::PanicsAbort);
    }
    if cfg!(overflow_wraps) {
        return Err(NodeError::OverflowWraps);
    }
    // A configuration that was built in code has not been validated yet.
    settings.check().map_err(NodeError::Unsound)
}

/// Returns the number of signature verification threads: half the cores, between 1 and 8. The
/// remaining cores are left for the other threads.
fn verify_threads() -> usize {
    thread::available_parallelism().map_or(1, |cores| (cores.get() / 2).clamp(1, 8))
}

/// Fails if another cluster may have continued from this replica's state, because that cluster
/// would lack whatever this one confirms.
fn refuse_after_snapshot(home: &NodeDir) -> Result<(), NodeError> {
    let Some(marker) = home.snapshot_marker() else { return Ok(()) };
    let path = home.root().join(marker);
    let message = "this replica's state was saved in a snapshot, so restarting it could create a second, \
        conflicting history. Start the new cluster instead. If no new cluster uses the snapshot, delete this file";
    Err(NodeError::Config { path, line: 0, message: message.into() })
}
