//! An in-process cluster for experiments and for users' tests.

pub(crate) mod lies;
mod network;
pub(crate) mod ports;

use outvote_client::{Client, ClientError, CommitteeFile, MemberEntry};
use outvote_ledger::{Application, InitialState};
use outvote_node::{Learner, Node, NodeDir, NodeError, NodeHandle, NodeKeys, RunningNode, Settings, Status};
use outvote_session::epoch_changes::with_lineage;
use outvote_types::{Member, Mode, Parameters, PublicKey, Quorum, ReplicaId, salt_with_rules_version};
use ports::Ports;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tempfile::TempDir;

/// An error in starting or using a cluster.
#[derive(Debug, thiserror::Error)]
pub enum ClusterError {
    /// A replica failed.
    #[error(transparent)]
    Node(#[from] NodeError),
    /// The client failed.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The committee is invalid or cannot run here, or a replica refused a requested behaviour.
    #[error("{0}")]
    Committee(String),
    /// A socket or a temporary directory could not be created.
    #[error(
        "cannot set up the cluster: {0}; check that ports are free and that the directory is writable and has space"
    )]
    Io(#[from] std::io::Error),
    /// The operating system's random number generator failed.
    #[error("the operating system's random number generator failed: {0}")]
    Randomness(String),
    /// The replica does not exist or is not running.
    #[error(
        "replica {0} does not exist or is not running; replicas are numbered from 0, and `start_replica` restarts a stopped one"
    )]
    NoSuchReplica(ReplicaId),
}

/// Creates a replica's application. Called each time a replica starts.
type MakeApplication = Box<dyn Fn() -> Box<dyn Application> + Send + Sync>;
/// Adds the HTTP routes to a replica. Called each time a replica starts.
type AddRoutes = Box<dyn Fn(Node) -> Node + Send + Sync>;

/// A callback that adjusts a replica's configuration. The mutex makes `Cluster` `Sync`.
type Configure = Mutex<Box<dyn Fn(&mut Settings) + Send>>;

/// A cluster of replicas that run in this process, each with its own keys, ports, database and
/// threads. The replica directories are deleted when the cluster is dropped.
///
/// Methods identify a replica by the order in which it was created, starting at 0. This number
/// equals the replica's index in the committee until the membership changes. After that,
/// [`NodeHandle::place`] returns the committee index.
#[must_use = "the replicas stop when this is dropped"]
pub struct Cluster {
    committee: CommitteeFile,
    replicas: Vec<LocalReplica>,
    make: MakeApplication,
    routes: AddRoutes,
    configure: Configure,
    directory: TempDir,
    network: network::Conditions,
}

struct LocalReplica {
    home: NodeDir,
    running: Option<RunningNode>,
    ports: Ports,
    key: PublicKey,
}

impl LocalReplica {
    /// Reserves free ports and creates a new replica directory that uses them.
    fn new(directory: &TempDir, index: usize) -> Result<(Self, MemberEntry), ClusterError> {
        let ports = Ports::any()?;
        let (home, keys) =
            NodeDir::init(directory.path().join(format!("replica-{index}")), ports.links, ports.http)?;
        let member = entry(&keys, ports.links);
        Ok((Self { home, running: None, ports, key: keys.consensus.public_key() }, member))
    }
}

/// Configures and starts a `Cluster`.
pub struct ClusterBuilder {
    mode: Mode,
    count: usize,
    parameters: Parameters,
    absent: Vec<ReplicaId>,
    initial_rules: Option<u16>,
    is_demo: bool,
    routes: AddRoutes,
    configure: Configure,
}

impl std::fmt::Debug for ClusterBuilder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ClusterBuilder").field("count", &self.count).finish_non_exhaustive()
    }
}

impl ClusterBuilder {
    /// Sets the fault tolerance mode. The default is [`Mode::Byzantine`]. In [`Mode::Federated`],
    /// which tolerates only crashes, every replica is trusted and a cluster may have just one
    /// replica.
    #[must_use]
    pub fn mode(mut self, mode: Mode) -> Self {
        self.mode = mode;
        self
    }

    /// Sets the number of blocks between checkpoints.
    #[must_use]
    pub fn checkpoint_interval(mut self, blocks: u64) -> Self {
        self.parameters.checkpoint_interval = blocks;
        self
    }

    /// Sets how many bytes of blocks trigger an additional checkpoint before the interval has
    /// ended.
    #[must_use]
    pub fn checkpoint_bytes(mut self, bytes: u64) -> Self {
        self.parameters.checkpoint_bytes = bytes;
        self
    }

    /// Rotates the leader after it has proposed `blocks` blocks, or `time` after its first work. A
    /// value of zero disables that limit.
    #[must_use]
    pub fn tenure(mut self, blocks: u64, time: Duration) -> Self {
        self.parameters.tenure_blocks = blocks;
        self.parameters.tenure_ms = u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        self
    }

    /// Leaves replica `id` offline. It is still a member of the committee.
    #[must_use]
    pub fn without(mut self, id: ReplicaId) -> Self {
        self.absent.push(id);
        self
    }

    /// Applies `change` to the settings from a replica's `config/config.toml`, each time that a
    /// replica starts. Changes to the listen addresses are ignored.
    #[must_use]
    pub fn configure(mut self, change: impl Fn(&mut Settings) + Send + 'static) -> Self {
        self.configure = Mutex::new(Box::new(change));
        self
    }

    /// Makes every replica serve the application's own HTTP routes, as [`Node::routes`] does.
    #[must_use]
    #[cfg(feature = "http")]
    pub fn routes(mut self, make: impl Fn(&NodeHandle) -> crate::AppRoutes + Send + Sync + 'static) -> Self {
        let make = std::sync::Arc::new(make);
        self.routes = Box::new(move |node| {
            let make = make.clone();
            node.routes(move |handle| make(handle))
        });
        self
    }

    /// Starts the cluster with this rules version instead of the newest one, so that you can test
    /// an upgrade.
    #[must_use]
    pub fn initial_rules(mut self, rules: u16) -> Self {
        self.initial_rules = Some(rules);
        self
    }

    /// Creates an ordinary committee, whose replicas cannot be made to lie.
    #[doc(hidden)]
    #[must_use]
    pub fn outside_demo(mut self) -> Self {
        self.is_demo = false;
        self
    }

    /// Starts the replicas on free ports of the loopback interface. `make` creates the application.
    /// It is called once for each replica, in order, and again whenever a replica restarts. The
    /// cluster starts with the [newest rules version](Application::newest_rules) that all replicas
    /// support. This also raises the process's limit on open files as far as the system allows.
    ///
    /// # Errors
    /// Fails if there are fewer than 4 replicas (fewer than 1 in crash-tolerant mode), or if ports,
    /// keys or temporary files cannot be created.
    pub async fn start<A: Application>(
        self,
        make: impl Fn() -> A + Send + Sync + 'static,
    ) -> Result<Cluster, ClusterError> {
        self.start_boxed(Box::new(move || Box::new(make()))).await
    }

    async fn start_boxed(self, make: MakeApplication) -> Result<Cluster, ClusterError> {
        Quorum::of(self.mode, self.count).map_err(|error| ClusterError::Committee(error.to_string()))?;
        // Four replicas hold over 100 files, tests run in parallel, and macOS allows 256 at first.
        outvote_util::os::raise_open_file_limit();
        let directory = TempDir::with_prefix("outvote-cluster-")?;
        let mut replicas = Vec::new();
        let mut members = Vec::new();
        for index in 0..self.count {
            let (replica, member) = LocalReplica::new(&directory, index)?;
            members.push(member);
            replicas.push(replica);
        }
        let is_present = |index: &usize| self.absent.iter().all(|id| id.index() != *index);
        let present: Vec<_> = (0..self.count).filter(is_present).map(|index| (index, make())).collect();
        let rules = present.iter().map(|(_, application)| application.newest_rules().unwrap_or(1)).min();
        let salt = salt_with_rules_version(salt()?, self.initial_rules.or(rules).unwrap_or(1));
        let salt = present.first().map_or(salt, |(_, first)| InitialState::of(&**first).mark_salt(salt));
        let http_addresses: Vec<String> =
            replicas.iter().map(|replica| replica.ports.http.to_string()).collect();
        let committee = CommitteeFile::create_in(self.mode, members, salt, self.is_demo, self.parameters)
            .map_err(|error| ClusterError::Committee(error.to_string()))?
            .with_http(http_addresses);
        for (index, replica) in replicas.iter_mut().enumerate() {
            std::fs::write(replica.home.committee(), committee.to_toml())?;
            if !is_present(&index) {
                replica.ports.on_offline();
            }
        }
        let mut cluster = Cluster {
            committee,
            replicas,
            make,
            routes: self.routes,
            configure: self.configure,
            directory,
            network: network::Conditions::default(),
        };
        for (index, application) in present {
            cluster.run(index, application).await?;
        }
        Ok(cluster)
    }
}

impl Cluster {
    /// Starts `count` replicas of an application on free ports of the loopback interface.
    ///
    /// # Errors
    /// Fails if `count` is less than 4, or if ports, keys or temporary files cannot be created.
    pub async fn start<A: Application>(
        count: usize,
        make: impl Fn() -> A + Send + Sync + 'static,
    ) -> Result<Self, ClusterError> {
        Self::of(count).start(make).await
    }

    /// Returns a builder for a cluster of `count` replicas.
    #[must_use]
    pub fn of(count: usize) -> ClusterBuilder {
        let configure: Configure = Mutex::new(Box::new(|_| ()));
        let mode = Mode::default();
        let parameters = Parameters::default();
        let routes = Box::new(|node: Node| node);
        ClusterBuilder {
            mode,
            count,
            parameters,
            absent: Vec::new(),
            initial_rules: None,
            is_demo: true,
            routes,
            configure,
        }
    }

    async fn run(&mut self, index: usize, mut application: Box<dyn Application>) -> Result<(), ClusterError> {
        if cfg!(debug_assertions) {
            // All replicas run this build, so they agree on the rejection.
            application.set_write_check(outvote_ledger::schema::WriteCheck::Reject);
        }
        let replica = &mut self.replicas[index];
        let mut settings = Settings::load_with(&replica.home.config(), [])?;
        self.configure.lock().unwrap_or_else(PoisonError::into_inner)(&mut settings);
        settings.network.listen = replica.ports.links;
        settings.network.http = replica.ports.http;
        let mut node = (self.routes)(Node::with_settings(replica.home.clone(), settings, application));
        // If listening fails, the node tries to bind the ports itself and reports an error that
        // names the setting.
        if let Ok(listeners) = replica.ports.listen() {
            node = node.listeners(listeners);
        }
        replica.running = Some(node.start().await?);
        self.apply_partition();
        Ok(())
    }

    /// Returns the latest committee that any running replica knows. Clients need it to connect and
    /// to verify receipts.
    #[must_use]
    pub fn committee(&self) -> &CommitteeFile {
        let known = self.handles().map(NodeHandle::committee);
        known.chain([&self.committee]).max_by_key(|file| file.committee.epoch()).unwrap_or(&self.committee)
    }

    fn handles(&self) -> impl Iterator<Item = &NodeHandle> {
        self.replicas.iter().filter_map(|replica| Some(replica.running.as_ref()?.handle()))
    }

    /// Returns a running replica's handle, which can propose and approve membership changes.
    #[must_use]
    pub fn handle(&self, id: ReplicaId) -> Option<&NodeHandle> {
        Some(self.replicas.get(id.index())?.running.as_ref()?.handle())
    }

    /// Starts an additional replica with the current committee file. The replica does not vote
    /// until a membership change adds it. Returns its number, and the description to put in a
    /// [`MembershipChangeRequest`](crate::membership::MembershipChangeRequest).
    ///
    /// # Errors
    /// Fails if ports, keys or temporary files cannot be created.
    pub async fn add_machine(&mut self) -> Result<(ReplicaId, Learner), ClusterError> {
        let index = self.replicas.len();
        let id = ReplicaId(u16::try_from(index).map_err(|_| {
            ClusterError::Committee("the cluster has too many replicas to add another".into())
        })?);
        let (replica, MemberEntry { member, address }) = LocalReplica::new(&self.directory, index)?;
        let latest = self.handles().max_by_key(|handle| handle.committee().committee.epoch());
        let with_proofs =
            |handle: &NodeHandle| with_lineage(&handle.committee().to_toml(), &handle.lineage());
        std::fs::write(
            replica.home.committee(),
            latest.map_or_else(|| self.committee.to_toml(), with_proofs),
        )?;
        let newcomer = Learner { member, address, http: replica.ports.http.to_string(), name: String::new() };
        replica.home.note_address(&newcomer.address, &newcomer.http, "")?;
        self.replicas.push(replica);
        self.start_replica(id).await?;
        Ok((id, newcomer))
    }

    /// Connects a new client with a newly generated key.
    ///
    /// # Errors
    /// Fails if fewer than a quorum of replicas are reachable.
    pub async fn client(&self) -> Result<Client, ClusterError> {
        network::connect(self.committee().clone()).await
    }

    /// Stops one replica cleanly.
    ///
    /// # Errors
    /// Fails if the replica does not exist.
    pub async fn stop_replica(&mut self, id: ReplicaId) -> Result<(), ClusterError> {
        let replica = self.replicas.get_mut(id.index()).ok_or(ClusterError::NoSuchReplica(id))?;
        if let Some(running) = replica.running.take() {
            running.stop().await;
            replica.ports.on_offline();
        }
        Ok(())
    }

    /// Stops one replica abruptly, without a graceful shutdown, to simulate a crash.
    ///
    /// # Errors
    /// Fails if the replica does not exist.
    pub async fn kill_replica(&mut self, id: ReplicaId) -> Result<(), ClusterError> {
        let replica = self.replicas.get_mut(id.index()).ok_or(ClusterError::NoSuchReplica(id))?;
        if let Some(running) = replica.running.take() {
            running.kill().await;
            replica.ports.on_offline();
        }
        Ok(())
    }

    /// Restarts a stopped replica from its data on disk. If the replica has failed, call
    /// `stop_replica` first.
    ///
    /// # Errors
    /// Fails if the replica does not exist or its directory is unusable.
    pub async fn start_replica(&mut self, id: ReplicaId) -> Result<(), ClusterError> {
        let replica = self.replicas.get_mut(id.index()).ok_or(ClusterError::NoSuchReplica(id))?;
        if replica.running.is_none() {
            let application = (self.make)();
            self.run(id.index(), application).await?;
        }
        Ok(())
    }

    /// Makes a replica lie. `behaviour` is a name that `outvote traitor` accepts, such as `mute`,
    /// `equivocate` or `corrupt-answers`, or `honest` to stop lying. The error for an unknown name
    /// lists all valid names. Requires the `demo` feature: see [`testing`](crate::testing).
    /// [`start_lying`](Self::start_lying) does the same with typed names.
    ///
    /// # Errors
    /// Fails if the replica is not running or refuses the behaviour.
    pub fn behave(&self, id: ReplicaId, behaviour: &str) -> Result<(), ClusterError> {
        let replica = self.replicas.get(id.index()).ok_or(ClusterError::NoSuchReplica(id))?;
        let running = replica.running.as_ref().ok_or(ClusterError::NoSuchReplica(id))?;
        running.behave(behaviour).map_err(ClusterError::Committee)
    }

    /// Returns one running replica's report on the cluster's status.
    #[must_use]
    pub fn report(&self, id: ReplicaId) -> Option<Status> {
        Some(self.handle(id)?.report())
    }

    /// Returns the address of a replica's HTTP server.
    #[must_use]
    #[cfg(feature = "http")]
    pub fn http(&self, id: ReplicaId) -> Option<SocketAddr> {
        self.replicas.get(id.index()).map(|replica| replica.ports.http)
    }

    /// Waits until a replica fails and returns the error. Returns `None` if the replica is not
    /// running.
    pub async fn failure(&mut self, id: ReplicaId) -> Option<NodeError> {
        Some(self.replicas.get_mut(id.index())?.running.as_mut()?.failure().await)
    }

    /// Returns the path of a replica's directory, for example so that a test can corrupt its files.
    #[must_use]
    pub fn home(&self, id: ReplicaId) -> Option<PathBuf> {
        self.replicas.get(id.index()).map(|replica| replica.home.root().to_path_buf())
    }

    /// Stops all replicas cleanly and deletes their directories.
    pub async fn stop(mut self) {
        for replica in &mut self.replicas {
            if let Some(running) = replica.running.take() {
                running.stop().await;
            }
        }
    }
}

/// Generates the random salt that gives a new cluster a unique ID.
pub(crate) fn salt() -> Result<[u8; 32], NodeError> {
    let mut salt = [0; 32];
    getrandom::fill(&mut salt).map_err(|error| NodeError::Randomness(error.to_string()))?;
    Ok(salt)
}

pub(crate) fn entry(keys: &NodeKeys, address: SocketAddr) -> MemberEntry {
    let member = Member { consensus_key: keys.consensus.public_key(), link_key: keys.link.public_key() };
    MemberEntry { member, address: address.to_string() }
}
