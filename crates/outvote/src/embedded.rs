//! A single replica that runs inside your program and stores its data in one directory, like an
//! embedded database.

use crate::cluster::ports::{Ports, bind};
use crate::cluster::{ClusterError, entry, salt};
use crate::snapshot::{Snapshot, SnapshotError};
use outvote_client::{Client, CommitteeFile, SessionKey};
use outvote_crypto::KeyPair;
use outvote_ledger::Application;
use outvote_node::status::LogicStatus;
use outvote_node::{Network, Node, NodeDir, NodeError, NodeHandle, RunningNode, atomic_file, load_committee};
use outvote_types::{Mode, Parameters};
use outvote_util::os::Lock;
use std::fs::TryLockError;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// How often `open` checks whether the program's logic has become active.
const LOGIC_POLL: Duration = Duration::from_millis(5);

/// A cluster of one replica that runs inside your program and needs no setup.
///
/// An acknowledged operation is durable, even if the program is killed or the power fails. Every
/// operation has a receipt, and the log, status and metrics work as on any other replica. There is
/// no Byzantine fault tolerance: anyone who controls the directory can rewrite the history.
///
/// The directory holds the only copy of the data. To back it up, stop the replica and copy the
/// whole directory, or save a [`Snapshot`]. If the state database is damaged or missing, it is
/// rebuilt from the log, provided that the log still has every block. Otherwise the replica refuses
/// to start over on the remaining data, and the error explains how to recover.
///
/// The replica listens on free local ports. To give its HTTP server a fixed address, set
/// `network.http` in `config/config.toml`.
#[derive(Debug)]
#[must_use = "the replica stops when this is dropped"]
pub struct Embedded {
    node: RunningNode,
    http: SocketAddr,
    /// Holds an exclusive lock on the directory.
    _lock: Lock,
}

impl Embedded {
    /// Runs an application on the data in `dir`. On first use, creates the keys, the committee
    /// file and the configuration.
    ///
    /// # Errors
    /// Fails if the directory is in use, contains something other than a single-replica cluster, or
    /// has lost the replica's persisted voting state. Also fails if the previous program was not
    /// stopped cleanly, and has left blocks that only its logic may execute.
    pub async fn open<A: Application>(dir: impl AsRef<Path>, application: A) -> Result<Self, ClusterError> {
        Self::open_with(dir, |home| Node::open(home, application)).await
    }

    /// Like `open`, but `make` builds the node, for example to add your own [routes](Node::routes).
    ///
    /// # Errors
    /// See [`Embedded::open`].
    pub async fn open_with(
        dir: impl AsRef<Path>,
        make: impl FnOnce(NodeDir) -> Result<Node, NodeError>,
    ) -> Result<Self, ClusterError> {
        let home = NodeDir::new(dir.as_ref());
        let lock = if home.committee().is_file() {
            lock_directory(home.root())?
        } else {
            create_directory(home.root())?
        };
        let mut committee = load_committee(&home.present_committee())?;
        if committee.committee.members.len() != 1 {
            let n = committee.committee.members.len();
            let home = home.root().display();
            return Err(ClusterError::Committee(format!(
                "{home} belongs to a cluster of {n} replicas, but `Embedded` runs only one; open it with `Node::open`, or choose another directory"
            )));
        }
        let node = make(home.clone())?;
        // E16: the address has port 0 until the first start, so the cluster's ID is not in use yet.
        let is_new = committee.addresses.iter().all(|address| address.ends_with(":0"));
        if is_new && home.handovers()?.is_empty() {
            committee.committee.genesis_salt =
                node.initial_state().mark_salt(committee.committee.genesis_salt);
        }
        let network = &node.config().network;
        let mut ports =
            Ports::reserve(network.listen, network.http).map_err(|source| bind_error(network, source))?;
        let (address, http) = (ports.links.to_string(), ports.http);
        if committee.addresses != [address.as_str()] || committee.http != [http.to_string()] {
            // Record the actual addresses in the committee file, where the `outvote` program looks
            // for them.
            committee.addresses = vec![address];
            home.install(&committee.with_http([http.to_string()]))?;
        }
        let mut approving = node.approving_rules();
        let node = node.listeners(ports.listen()?).start().await?;
        let replica = Self { node, http, _lock: lock }.ensure_can_vote(&home).await?;
        let mut replica = replica.ensure_logic_is_active(&home).await?;
        // E17: no other replica has to approve, so the first command already gets the newest rules.
        tokio::select! {
            biased;
            _ = approving.changed() => Ok(replica),
            error = replica.node.failure() => {
                replica.stop().await;
                Err(error.into())
            }
        }
    }

    /// Creates a directory for [`Embedded::open`] that has new keys and continues from a snapshot's
    /// state.
    ///
    /// # Errors
    /// Fails if the directory already has contents, or if the snapshot is incomplete or corrupt. A
    /// failed call leaves no files behind.
    pub fn create_from(dir: impl AsRef<Path>, snapshot: &Snapshot) -> Result<(), SnapshotError> {
        let any = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        let (_, _, created) = NodeDir::make_with(dir.as_ref(), any, any, |home, keys| {
            let (members, parameters) = (vec![entry(keys, any)], Parameters::default());
            let text = snapshot.successor(Mode::Federated, members, false, parameters)?;
            let path = home.committee();
            atomic_file::replace(&path, text.as_bytes(), 0o644)
                .map_err(|source| NodeError::Write { path, source })?;
            snapshot.restore(home)
        })?;
        created.keep();
        Ok(())
    }

    /// Stops the replica and fails if it has lost its persisted voting state. Such a replica may
    /// only follow other replicas, and this cluster has no others.
    async fn ensure_can_vote(mut self, home: &NodeDir) -> Result<Self, ClusterError> {
        let mut reports = self.node.handle().reports();
        let has_lost_voting_state = tokio::select! {
            error = self.node.failure() => Err(error),
            report = reports.wait_for(|report| report.replicas.iter().any(|own| own.may_vote.is_some())) => {
                Ok(report.is_ok_and(|report| report.replicas.iter().any(|own| own.observer)))
            }
        };
        let error = match has_lost_voting_state {
            Ok(false) => return Ok(self),
            // There is no other replica from which the lost data could be recovered.
            Ok(true) => ClusterError::Committee(format!(
                "{} has lost this replica's voting state, so it cannot commit any more blocks. The remaining files were left \
                 unchanged. Continue from them or from the latest backup in a successor cluster (docs/recovery.md), put back \
                 your latest copy of the whole data/ directory, or use `Node::open` to read the remaining data",
                home.root().display()
            )),
            Err(error) => error.into(),
        };
        self.stop().await;
        Err(error)
    }

    /// E26: stops the replica and fails if it skips blocks of another logic. It would wait for ever
    /// for a peer that has executed them.
    async fn ensure_logic_is_active(mut self, home: &NodeDir) -> Result<Self, ClusterError> {
        // The status describes the logic once the execution thread has started.
        let _ = self.handle().read_state(|_| ()).await;
        let error = loop {
            let Some(logic) = self.handle().status().logic.filter(LogicStatus::is_waiting) else {
                return Ok(self);
            };
            if let Some(active) = logic.active.filter(|_| logic.skips_after.is_some()) {
                break ClusterError::Committee(format!(
                    "{} has blocks that only the logic {active} may execute, because that program was not stopped \
                     cleanly. The data is intact. Run the previous program once more, and let it await `stop()`. If your \
                     edit changes no command's outcome, you can instead return `Logic::named(\"{active}\")` from `logic` \
                     for that run",
                    home.root().display()
                ));
            }
            if let Ok(error) = tokio::time::timeout(LOGIC_POLL, self.node.failure()).await {
                break error.into();
            }
        };
        self.stop().await;
        Err(error)
    }

    /// Connects a new client with a newly generated key. To keep the same identity across runs,
    /// store a key and use [`NodeHandle::client_builder`] instead.
    ///
    /// # Errors
    /// Fails if the replica does not respond.
    pub async fn client(&self) -> Result<Client, ClusterError> {
        let keys = KeyPair::generate().map_err(|error| ClusterError::Randomness(error.to_string()))?;
        let signer: SessionKey = Arc::new(keys);
        Ok(self.handle().client_builder().identity(signer).connect().await?)
    }

    /// Returns the handle through which HTTP routes and your program access the replica.
    #[must_use]
    pub fn handle(&self) -> &NodeHandle {
        self.node.handle()
    }

    /// Returns the address of the HTTP server, which serves the web app, the API and the metrics.
    #[must_use]
    pub const fn http(&self) -> SocketAddr {
        self.http
    }

    /// Waits until the replica fails, for example because its disk is full, and returns the error.
    pub async fn failure(&mut self) -> NodeError {
        self.node.failure().await
    }

    /// Shuts the replica down gracefully.
    pub async fn stop(self) {
        self.node.stop().await;
    }
}

/// Builds an error that names the address that could not be bound and its configuration key.
fn bind_error(network: &Network, source: io::Error) -> NodeError {
    let is_http = bind(network.listen).is_ok();
    let (address, key) =
        if is_http { (network.http, "network.http") } else { (network.listen, "network.listen") };
    NodeError::Listen { address, key, source }
}

/// Atomically creates the replica directory for a committee with one member, and returns its lock.
fn create_directory(dir: &Path) -> Result<Lock, ClusterError> {
    let (salt, any) = (salt()?, SocketAddr::from((Ipv4Addr::LOCALHOST, 0)));
    let (_, _, created) = NodeDir::make_with(dir, any, any, |home, keys| {
        let members = vec![entry(keys, any)];
        let file = CommitteeFile::create_in(Mode::Federated, members, salt, false, Parameters::default());
        home.install(&file.map_err(|error| NodeError::Committee { path: home.committee(), error })?)
    })?;
    match created.keep() {
        Some(lock) => Ok(lock),
        None => lock_directory(dir),
    }
}

/// Locks the directory exclusively until the result is dropped.
fn lock_directory(dir: &Path) -> Result<Lock, ClusterError> {
    let lock = Lock::for_path(dir)?;
    match lock.try_lock() {
        Err(TryLockError::WouldBlock) => Err(ClusterError::Committee(format!(
            "{} is already in use; stop the other program or `Embedded` that has it open",
            dir.display()
        ))),
        // If the file system cannot lock the directory, the replica's own lock still protects its
        // data.
        Err(TryLockError::Error(_)) | Ok(()) => Ok(lock),
    }
}
