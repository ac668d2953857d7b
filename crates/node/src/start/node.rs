//! Starts a replica's threads from its home.

use super::config::NodeConfig;
use super::disk::Disk;
use super::epochs::Epochs;
use super::home::{Home, HomeKeys};
use super::roster::Roster;
use super::running::{EndOnDrop, Ends, RunningNode};
use super::stint::Seat;
use crate::execution::{Asker, ExecutionJob, ExecutionThread, LeadingQuestions, NoReplica};
use crate::http::{self, AppRoutes};
use crate::process::{Clock, DiskWatch, Identity, NO_PLACE, NodeError, Workers};
use crate::serving::{Attester, Desk, ExecutedSender, NodeHandle, ServingState, keep_telling};
use outvote_crypto::{Ed25519, KeyFile, KeyRole, Scheme};
use outvote_ledger::{Application, Ledger};
use outvote_transport::{LinkKey, bind};
use outvote_types::Member;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, channel};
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
    /// A home that its committee does not name starts, too. It waits until a member proposes it,
    /// copies the state, and is a member once the change has happened.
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
        let roster = Roster::load(&home)?;
        let keys = keys_of(&home, &roster)?;
        let identity = Arc::new(roster.identity(&home, &keys.consensus.public_key()));
        check_link_key(&home, &identity, &keys)?;
        // The sockets first: a port in use is found before anything is written.
        let sockets = Listeners::or_bind(listeners, &config).await?;
        let http_runtime = http::HttpRuntime::new()?;
        let (page, http_socket) = (sockets.http.local_addr().ok(), http_runtime.adopt(sockets.http)?);
        let clock = Clock::start();
        let watch = Arc::new(DiskWatch::new(clock));
        let (Disk { logs, log, ledger }, released) =
            Disk::open(&home, &config, &identity, &keys, application, &watch)?;
        let state = Arc::new(ServingState::new(&identity, roster.board));
        let scheme: Arc<dyn Scheme> = Arc::new(Ed25519::new(keys.consensus));
        let (execution, jobs) = channel();
        let executed = ExecutedSender::new(EXECUTED_BLOCKS_KEPT, identity.origin());
        let handle = NodeHandle::new(Arc::clone(&state), execution.clone(), &executed).signing_with(&scheme);
        let (ends, mut failures) = Ends::new(execution.clone(), sockets.links.into());
        // Also where this is given up, or the application's routes panic.
        let guard = EndOnDrop(ends.clone());
        let (hosts, link) = (config.network.http_hosts.clone(), LinkKey::new(keys.link));
        let (archive, own) = (ledger.archive().clone(), member(&*scheme, &link));
        state.attester.get_or_init(|| attester(&scheme, &link, page, &hosts));
        let desk = Arc::new(Desk::new(&state, execution.clone(), archive.clone(), link.public_key()));
        let starting = async {
            let (ends, state) = (ends.clone(), Arc::clone(&state));
            let workers = Workers::start(&scheme, verify_threads(), &ends.supervisor())?;
            ends.add_workers(workers.clone());
            let seat = Seat {
                home,
                config,
                state,
                scheme,
                link,
                logs,
                execution,
                archive,
                desk,
                workers,
                clock,
                watch,
                ends,
            };
            start_execution(&seat, ledger, executed, jobs)?;
            let mut epochs = Epochs::new(seat, log, roster.away);
            epochs.start().await.map(|()| epochs)
        };
        let started = tokio::select! {
            biased;
            started = starting => started,
            Some(error) = failures.recv() => Err(error),
        };
        match started {
            Ok(epochs) => ends.add_task(epochs.run()),
            Err(error) => {
                ends.stop().await;
                // It ends with an error, which is what is waited for: the folder is free again.
                let _ = released.await;
                return Err(error);
            }
        }
        ends.add_task(keep_telling(state, own));
        let node = RunningNode::new(handle, guard, (failures, released));
        let router = http::router(node.handle(), routes(node.handle()), &hosts, http::ANSWER_TIMEOUT);
        ends.add_http(http_runtime, http::serve(http_socket, router));
        Ok(node)
    }
}

fn member(scheme: &dyn Scheme, link: &LinkKey) -> Member {
    Member { consensus_key: scheme.public_key(), link_key: link.public_key() }
}

fn attester(
    scheme: &Arc<dyn Scheme>,
    link: &LinkKey,
    http: Option<SocketAddr>,
    hosts: &[String],
) -> Attester {
    let hosts = hosts.iter().filter_map(|host| http::host_in_setting(host)).collect();
    Attester { scheme: Arc::clone(scheme), link_key: link.public_key(), http, hosts }
}

/// What no replica begins with.
fn check(config: &NodeConfig) -> Result<(), NodeError> {
    if cfg!(panic = "abort") {
        return Err(NodeError::PanicsAbort);
    }
    // Made in code, it was checked by nobody yet.
    config.check().map_err(NodeError::Unsound)
}

/// The thread that has the ledger, in all epochs.
fn start_execution(
    seat: &Seat,
    ledger: Ledger<Asker>,
    mut executed: ExecutedSender,
    jobs: Receiver<ExecutionJob>,
) -> Result<(), NodeError> {
    let thread = ExecutionThread {
        ledger,
        clock: seat.clock,
        status: Arc::clone(&seat.state.status),
        policy: Arc::clone(&seat.state.policy),
        activity: Arc::clone(&seat.state.activity),
        outlets: Box::new(NoReplica(None)),
        questions: Arc::default(),
        leading: LeadingQuestions::default(),
        on_executed: Box::new(move |block| executed.send(block)),
    };
    // The folder's lock goes last.
    let own = (thread, Arc::clone(&seat.logs.folder));
    seat.ends.add_execution(
        seat.ends.supervisor().thread_of("execution", own, move |(thread, _)| thread.run(&jobs))?,
    );
    Ok(())
}

/// The keys, or that one of them was deleted on purpose (H21).
fn keys_of(home: &Home, roster: &Roster) -> Result<HomeKeys, NodeError> {
    home.keys().map_err(|error| {
        let lineage = Arc::clone(&roster.board.known().lineage);
        let link = KeyFile::load(&home.link_key(), KeyRole::Link).ok().map(|key| key.public_key());
        let has_left =
            |key| lineage.base().former_keys.contains(&key) && lineage.present().keys().all(|own| own != key);
        if link.is_some_and(has_left) { NodeError::Left { home: home.root().into() } } else { error }
    })
}

/// A member's two keys belong together.
pub(super) fn check_link_key(home: &Home, identity: &Identity, keys: &HomeKeys) -> Result<(), NodeError> {
    let (link, committee) = (keys.link.public_key(), &identity.committee.committee);
    match committee.member(identity.me) {
        Some(member) if member.link_key != link => {
            let (expected, found) = (member.link_key.to_hex(), link.to_hex());
            Err(NodeError::WrongLinkKey {
                member: identity.me,
                expected,
                found,
                committee: home.present_committee(),
            })
        }
        // Half of a member's keys make no newcomer.
        None if committee.keys().any(|key| key == link) => check_member(home, identity, keys),
        _ => Ok(()),
    }
}

/// For what members alone can do.
pub(super) fn check_member(home: &Home, identity: &Identity, keys: &HomeKeys) -> Result<(), NodeError> {
    if identity.me == NO_PLACE {
        let key = keys.consensus.public_key().to_hex();
        return Err(NodeError::NotAMember { key, committee: home.present_committee() });
    }
    Ok(())
}

/// Half of the cores, since the other threads need theirs too.
fn verify_threads() -> usize {
    thread::available_parallelism().map_or(1, |cores| (cores.get() / 2).clamp(1, 8))
}
