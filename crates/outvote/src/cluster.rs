//! A whole cluster in this process, for trying out and for users' own tests.

pub(crate) mod ports;

use outvote_client::{Client, ClientError, CommitteeFile, MemberEntry, SessionKey};
use outvote_crypto::KeyPair;
use outvote_ledger::Application;
use outvote_node::{
    AppRoutes, Home, HomeKeys, Newcomer, Node, NodeConfig, NodeError, NodeHandle, Report, RunningNode,
};
use outvote_session::borders::with_lineage;
use outvote_types::{Member, Mode, Parameters, Quorum, ReplicaId, marked_salt};
use ports::Ports;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tempfile::TempDir;

/// Why a cluster could not be started or used.
#[derive(Debug, thiserror::Error)]
pub enum ClusterError {
    /// A replica failed.
    #[error(transparent)]
    Node(#[from] NodeError),
    /// The client failed.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The committee cannot be, or cannot run here.
    #[error("{0}")]
    Committee(String),
    /// A socket or a temporary folder could not be made.
    #[error("cannot prepare the cluster: {0}; check free ports and the space for temporary files")]
    Io(#[from] std::io::Error),
    /// The system gives no random bytes.
    #[error("no random bytes from the system: {0}")]
    Randomness(String),
    /// There is no such replica, or it does not run.
    #[error("no replica {0} runs here: they are numbered from 0, and `start_replica` starts one again")]
    NoSuchReplica(ReplicaId),
}

/// Makes a replica's application; called once per start of a replica.
type MakeApplication = Box<dyn Fn() -> Box<dyn Application> + Send + Sync>;
/// Makes its HTTP routes, as often.
type MakeRoutes = Arc<dyn Fn(&NodeHandle) -> AppRoutes + Send + Sync>;

/// Changes a replica's configuration. Behind a lock, so that a cluster can be shared.
type Configure = Mutex<Box<dyn Fn(&mut NodeConfig) + Send>>;

/// Replicas in this process, each with its own keys, ports, database and threads. Their homes are
/// deleted at the end.
///
/// Methods name a replica by the number of its machine. That is its place in the committee until
/// the members change; [`NodeHandle::place`] tells it afterwards.
#[must_use = "the replicas stop when this is dropped"]
pub struct Cluster {
    committee: CommitteeFile,
    places: Vec<LocalReplica>,
    make: MakeApplication,
    routes: MakeRoutes,
    configure: Configure,
    folder: TempDir,
}

struct LocalReplica {
    home: Home,
    config: NodeConfig,
    running: Option<RunningNode>,
    ports: Ports,
}

impl LocalReplica {
    /// A new home on free ports.
    fn new(
        folder: &TempDir,
        index: usize,
        configure: &Configure,
    ) -> Result<(Self, MemberEntry), ClusterError> {
        let (ports, mut config) = (Ports::take()?, NodeConfig::default());
        configure.lock().unwrap_or_else(PoisonError::into_inner)(&mut config);
        (config.network.listen, config.network.http) = (ports.links, ports.http);
        let (home, keys) =
            Home::init(folder.path().join(format!("replica-{index}")), ports.links, ports.http)?;
        let member = entry(&keys, ports.links);
        Ok((Self { home, config, running: None, ports }, member))
    }
}

/// How a cluster is made.
pub struct ClusterBuilder {
    mode: Mode,
    count: usize,
    parameters: Parameters,
    absent: Vec<ReplicaId>,
    initial_rules: Option<u16>,
    routes: MakeRoutes,
    configure: Configure,
}

impl std::fmt::Debug for ClusterBuilder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ClusterBuilder").field("count", &self.count).finish_non_exhaustive()
    }
}

impl ClusterBuilder {
    /// How far the replicas trust each other: [`Mode::Byzantine`] unless told otherwise. In
    /// [`Mode::Federated`] one is enough, and each is believed.
    #[must_use]
    pub fn mode(mut self, mode: Mode) -> Self {
        self.mode = mode;
        self
    }

    /// A checkpoint every so many blocks.
    #[must_use]
    pub fn checkpoint_interval(mut self, blocks: u64) -> Self {
        self.parameters.checkpoint_interval = blocks;
        self
    }

    /// A checkpoint in between wherever so many bytes of blocks come together.
    #[must_use]
    pub fn checkpoint_bytes(mut self, bytes: u64) -> Self {
        self.parameters.checkpoint_bytes = bytes;
        self
    }

    /// Leaders take turns after so many blocks, or so long after their first work; 0 for never.
    #[must_use]
    pub fn tenure(mut self, blocks: u64, time: Duration) -> Self {
        self.parameters.tenure_blocks = blocks;
        self.parameters.tenure_ms = u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        self
    }

    /// This replica is a member that does not start.
    #[must_use]
    pub fn without(mut self, id: ReplicaId) -> Self {
        self.absent.push(id);
        self
    }

    /// Changes every replica's local configuration, but not its addresses.
    #[must_use]
    pub fn configure(mut self, change: impl Fn(&mut NodeConfig) + Send + 'static) -> Self {
        self.configure = Mutex::new(Box::new(change));
        self
    }

    /// Every replica serves the application's own HTTP routes, as with [`Node::routes`].
    #[must_use]
    pub fn routes(mut self, make: impl Fn(&NodeHandle) -> AppRoutes + Send + Sync + 'static) -> Self {
        self.routes = Arc::new(make);
        self
    }

    /// The cluster begins with these rules instead of the newest, for tests of an upgrade.
    #[must_use]
    pub fn initial_rules(mut self, rules: u16) -> Self {
        self.initial_rules = Some(rules);
        self
    }

    /// Starts the replicas of an application on free ports of the loopback interface. `make` is
    /// called once for each replica, in order, and again whenever one is started again. The cluster
    /// begins with the [newest rules](Application::newest_rules) that all of them know.
    ///
    /// # Errors
    /// When there are fewer than 4 replicas (than 1 in the federated mode), or ports, keys or
    /// temporary files cannot be had.
    pub async fn start<A: Application>(
        self,
        make: impl Fn() -> A + Send + Sync + 'static,
    ) -> Result<Cluster, ClusterError> {
        self.start_boxed(Box::new(move || Box::new(make()))).await
    }

    async fn start_boxed(self, make: MakeApplication) -> Result<Cluster, ClusterError> {
        Quorum::of(self.mode, self.count).map_err(|error| ClusterError::Committee(error.to_string()))?;
        let folder = TempDir::with_prefix("outvote-cluster-")?;
        let (mut places, mut members) = (Vec::new(), Vec::new());
        for index in 0..self.count {
            let (place, member) = LocalReplica::new(&folder, index, &self.configure)?;
            members.push(member);
            places.push(place);
        }
        let is_present = |index: &usize| self.absent.iter().all(|id| id.index() != *index);
        let present: Vec<_> = (0..self.count).filter(is_present).map(|index| (index, make())).collect();
        let rules = present.iter().map(|(_, application)| application.newest_rules().unwrap_or(1)).min();
        let salt = marked_salt(salt()?, self.initial_rules.or(rules).unwrap_or(1));
        let pages: Vec<String> = places.iter().map(|place| place.config.network.http.to_string()).collect();
        let committee = CommitteeFile::create_in(self.mode, members, salt, true, self.parameters)
            .map_err(|error| ClusterError::Committee(error.to_string()))?
            .with_http(pages);
        for place in &places {
            std::fs::write(place.home.committee(), committee.to_toml())?;
        }
        let mut cluster =
            Cluster { committee, places, make, routes: self.routes, configure: self.configure, folder };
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
    /// When `count` is below 4, or ports, keys or temporary files cannot be had.
    pub async fn start<A: Application>(
        count: usize,
        make: impl Fn() -> A + Send + Sync + 'static,
    ) -> Result<Self, ClusterError> {
        Self::of(count).start(make).await
    }

    /// A cluster of so many replicas that is still to be configured.
    #[must_use]
    pub fn of(count: usize) -> ClusterBuilder {
        let configure: Configure = Mutex::new(Box::new(|_| ()));
        let (mode, parameters) = (Mode::default(), Parameters::default());
        let routes = Arc::new(|_: &NodeHandle| AppRoutes::default());
        ClusterBuilder { mode, count, parameters, absent: Vec::new(), initial_rules: None, routes, configure }
    }

    async fn run(&mut self, index: usize, application: Box<dyn Application>) -> Result<(), ClusterError> {
        let place = &mut self.places[index];
        let routes = Arc::clone(&self.routes);
        let mut node = Node::with_boxed(place.home.clone(), place.config.clone(), application)
            .routes(move |handle| routes(handle));
        // Where somebody listens there all the same, the node says so, and names the setting.
        if let Ok(listeners) = place.ports.listen() {
            node = node.listeners(listeners);
        }
        place.running = Some(node.start().await?);
        Ok(())
    }

    /// The committee, as clients and receipts know it: the latest that a running replica has.
    #[must_use]
    pub fn committee(&self) -> &CommitteeFile {
        let known = self.handles().map(NodeHandle::committee);
        known.chain([&self.committee]).max_by_key(|file| file.committee.epoch()).unwrap_or(&self.committee)
    }

    fn handles(&self) -> impl Iterator<Item = &NodeHandle> {
        self.places.iter().filter_map(|place| Some(place.running.as_ref()?.handle()))
    }

    /// A running replica's handle, with which it proposes and approves changes of the members.
    #[must_use]
    pub fn handle(&self, id: ReplicaId) -> Option<&NodeHandle> {
        Some(self.places.get(id.index())?.running.as_ref()?.handle())
    }

    /// Starts another machine with the present committee's file. It is no member until a change
    /// brings it. Tells its number, and what a [`Wish`](crate::Wish) needs of it.
    ///
    /// # Errors
    /// When ports, keys or temporary files cannot be had.
    pub async fn add_machine(&mut self) -> Result<(ReplicaId, Newcomer), ClusterError> {
        let index = self.places.len();
        let id =
            ReplicaId(u16::try_from(index).map_err(|_| ClusterError::Committee("too many machines".into()))?);
        let (place, MemberEntry { member, address }) =
            LocalReplica::new(&self.folder, index, &self.configure)?;
        let latest = self.handles().max_by_key(|handle| handle.committee().committee.epoch());
        let with_proofs =
            |handle: &NodeHandle| with_lineage(&handle.committee().to_toml(), &handle.lineage());
        std::fs::write(place.home.committee(), latest.map_or_else(|| self.committee.to_toml(), with_proofs))?;
        let newcomer = Newcomer { member, address, http: place.ports.http.to_string(), name: String::new() };
        place.home.note_address(&newcomer.address, &newcomer.http, "")?;
        self.places.push(place);
        self.start_replica(id).await?;
        Ok((id, newcomer))
    }

    /// A client with a fresh key.
    ///
    /// # Errors
    /// When fewer than a quorum of replicas can be reached.
    pub async fn client(&self) -> Result<Client, ClusterError> {
        let keys = KeyPair::generate().map_err(|error| ClusterError::Randomness(error.to_string()))?;
        let signer: SessionKey = Arc::new(keys);
        Ok(Client::builder(self.committee().clone()).identity(signer).connect().await?)
    }

    /// Stops one replica cleanly.
    ///
    /// # Errors
    /// When there is no such replica.
    pub async fn stop_replica(&mut self, id: ReplicaId) -> Result<(), ClusterError> {
        let place = self.places.get_mut(id.index()).ok_or(ClusterError::NoSuchReplica(id))?;
        if let Some(running) = place.running.take() {
            running.stop().await;
            place.ports.hold();
        }
        Ok(())
    }

    /// Ends one replica at whatever it is doing, without a farewell.
    ///
    /// # Errors
    /// When there is no such replica.
    pub async fn kill_replica(&mut self, id: ReplicaId) -> Result<(), ClusterError> {
        let place = self.places.get_mut(id.index()).ok_or(ClusterError::NoSuchReplica(id))?;
        if let Some(running) = place.running.take() {
            running.kill().await;
            place.ports.hold();
        }
        Ok(())
    }

    /// Starts a stopped replica again, from its own disk. One that failed by itself is to be
    /// stopped first.
    ///
    /// # Errors
    /// When there is no such replica, or its home cannot be used.
    pub async fn start_replica(&mut self, id: ReplicaId) -> Result<(), ClusterError> {
        let place = self.places.get_mut(id.index()).ok_or(ClusterError::NoSuchReplica(id))?;
        if place.running.is_none() {
            let application = (self.make)();
            self.run(id.index(), application).await?;
        }
        Ok(())
    }

    /// Makes a replica lie in one of the ways of `outvote traitor`, such as `mute`, `equivocate` or
    /// `corrupt-answers`, or `honest` again; the error at any other word lists them all. Needs the
    /// feature `demo`.
    ///
    /// # Errors
    /// When the replica is not running or refuses.
    pub fn behave(&self, id: ReplicaId, behaviour: &str) -> Result<(), ClusterError> {
        let place = self.places.get(id.index()).ok_or(ClusterError::NoSuchReplica(id))?;
        let running = place.running.as_ref().ok_or(ClusterError::NoSuchReplica(id))?;
        running.behave(behaviour).map_err(ClusterError::Committee)
    }

    /// The cluster as one running replica sees it.
    #[must_use]
    pub fn report(&self, id: ReplicaId) -> Option<Report> {
        Some(self.handle(id)?.report())
    }

    /// Where a replica serves HTTP.
    #[must_use]
    pub fn http(&self, id: ReplicaId) -> Option<SocketAddr> {
        self.places.get(id.index()).map(|place| place.config.network.http)
    }

    /// Waits until a replica fails by itself. `None` if it is not running.
    pub async fn failure(&mut self, id: ReplicaId) -> Option<NodeError> {
        Some(self.places.get_mut(id.index())?.running.as_mut()?.failure().await)
    }

    /// A replica's home folder, for tests that damage it.
    #[must_use]
    pub fn home(&self, id: ReplicaId) -> Option<PathBuf> {
        self.places.get(id.index()).map(|place| place.home.root().to_path_buf())
    }

    /// Stops all replicas cleanly and deletes their homes.
    pub async fn stop(mut self) {
        for place in &mut self.places {
            if let Some(running) = place.running.take() {
                running.stop().await;
            }
        }
    }
}

/// Random bytes that make a new cluster differ from every other.
pub(crate) fn salt() -> Result<[u8; 32], NodeError> {
    let mut salt = [0; 32];
    getrandom::fill(&mut salt).map_err(|error| NodeError::Randomness(error.to_string()))?;
    Ok(salt)
}

pub(crate) fn entry(keys: &HomeKeys, address: SocketAddr) -> MemberEntry {
    let member = Member { consensus_key: keys.consensus.public_key(), link_key: keys.link.public_key() };
    MemberEntry { member, address: address.to_string() }
}
