//! Starts a replica that is its cluster's only one.

use crate::cluster::ports::{Ports, bind};
use crate::cluster::{ClusterError, entry, salt};
use crate::snapshot::{Snapshot, SnapshotError};
use outvote_client::CommitteeFile;
use outvote_ledger::Application;
use outvote_node::status::LogicStatus;
use outvote_node::{
    DataDir, Network, Node, NodeDir, NodeError, NodeHandle, RunningNode, atomic_file, load_committee,
};
use outvote_types::{Mode, Parameters};
use outvote_util::os::Lock;
use std::fs::TryLockError;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::time::Duration;

/// How often a start checks whether the program's logic has become active.
const LOGIC_POLL: Duration = Duration::from_millis(5);

/// Starts a server that is a cluster of one, for browsers and the operator commands. On first use,
/// creates its keys, committee file and configuration in `dir`. A program that only calls its own
/// state machine needs no ports, and uses [`Peer::open_alone`](crate::Peer::open_alone).
///
/// An acknowledged operation is durable, even if the program is killed or the power fails. There is
/// no Byzantine fault tolerance: anyone who controls the directory can rewrite the history.
///
/// The directory holds the only copy of the data. To back it up, stop the replica and copy the
/// whole directory, or save a [`Snapshot`]. If the state database is damaged or missing, it is
/// rebuilt from the log, provided that the log still has every block. Otherwise the replica refuses
/// to start over on the remaining data, and the error explains how to recover.
///
/// The replica listens on free local ports, which [`NodeHandle::committee`] lists. To give its HTTP
/// server a fixed address, set `network.http` in `config/config.toml`.
///
/// # Errors
/// Fails if the directory is in use, contains something other than a single-replica cluster, or
/// has lost the replica's persisted voting state. Also fails if the previous program was not
/// stopped cleanly, and has left blocks that only its logic may execute.
pub async fn start_single(
    dir: impl AsRef<Path>,
    application: impl Application,
) -> Result<RunningNode, ClusterError> {
    start_single_with(dir, |home| Node::open(home, application)).await
}

/// Like [`start_single`], but `make` builds the node, for example to add your own routes.
///
/// # Errors
/// See [`start_single`].
pub async fn start_single_with(
    dir: impl AsRef<Path>,
    make: impl FnOnce(NodeDir) -> Result<Node, NodeError>,
) -> Result<RunningNode, ClusterError> {
    let home = NodeDir::new(dir.as_ref());
    let _lock = if home.committee().is_file() {
        lock_directory(home.root())?
    } else {
        create_directory(home.root())?
    };
    let mut committee = load_committee(&home.present_committee())?;
    if committee.committee.members.len() != 1 {
        let n = committee.committee.members.len();
        let home = home.root().display();
        return Err(ClusterError::Committee(format!(
            "{home} belongs to a cluster of {n} replicas, but `start_single` runs only one; open it with \
             `Node::open`, or choose another directory"
        )));
    }
    let node = make(home.clone())?;
    // E16: the address has port 0 until the first start, so the cluster's ID is not in use yet.
    let is_new = committee.addresses.iter().all(|address| address.ends_with(":0"));
    if is_new && home.handovers()?.is_empty() {
        committee.committee.genesis_salt = node.initial_state().mark_salt(committee.committee.genesis_salt);
    }
    let network = &node.config().network;
    let mut ports =
        Ports::reserve(network.listen, network.http).map_err(|source| bind_error(network, source))?;
    let address = ports.links.to_string();
    let http = ports.http;
    if committee.addresses != [address.as_str()] || committee.http != [http.to_string()] {
        // Record the actual addresses in the committee file, where the `outvote` program looks
        // for them.
        committee.addresses = vec![address];
        home.install(&committee.with_http([http.to_string()]))?;
    }
    Ok(start_checked(node.listeners(ports.listen()?)).await?)
}

impl Snapshot {
    /// Creates the directory of a single replica that has new keys and continues from this state.
    ///
    /// # Errors
    /// Fails if the directory already has contents, or if the snapshot is incomplete or corrupt. A
    /// failed call leaves no files behind.
    pub fn restore_single(&self, dir: impl AsRef<Path>) -> Result<(), SnapshotError> {
        let any = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        let (_, _, created) = NodeDir::make_with(dir.as_ref(), any, any, |home, keys| {
            let members = vec![entry(keys, any)];
            let parameters = Parameters::default();
            let text = self.successor(Mode::Federated, members, false, parameters)?;
            let path = home.committee();
            atomic_file::replace(&path, text.as_bytes(), 0o644)
                .map_err(|source| NodeError::Write { path, source })?;
            self.restore(home)
        })?;
        created.keep();
        Ok(())
    }
}

/// Starts a replica. If it is its cluster's only one, waits until it can execute commands, and
/// fails if it never will, because no peer can help it.
pub(crate) async fn start_checked(node: Node) -> Result<RunningNode, NodeError> {
    let mut approving = node.approving_rules();
    let mut node = node.start().await?;
    let handle = node.handle().clone();
    if handle.committee().committee.members.len() > 1 || handle.place().is_none() {
        return Ok(node);
    }
    let ready = async {
        ensure_can_vote(&handle).await?;
        ensure_logic_is_active(&handle).await?;
        // E17: no other replica has to approve, so the first command already gets the newest rules.
        let _ = approving.changed().await;
        Ok::<(), String>(())
    };
    let error = tokio::select! {
        biased;
        ready = ready => match ready {
            Ok(()) => return Ok(node),
            Err(message) => NodeError::Config { path: handle.home().into(), line: 0, message },
        },
        error = node.failure() => error,
    };
    node.stop().await;
    Err(error)
}

/// A replica that has lost its persisted voting state may only follow other replicas.
async fn ensure_can_vote(node: &NodeHandle) -> Result<(), String> {
    let mut reports = node.reports();
    let report = reports.wait_for(|report| report.replicas.iter().any(|own| own.may_vote.is_some())).await;
    if report.is_ok_and(|report| report.replicas.iter().any(|own| own.observer)) {
        return Err(
            "the directory has lost this replica's voting state, so it cannot commit any more blocks. The \
             remaining files were left unchanged. Continue from them or from the latest backup in a \
             successor cluster (docs/recovery.md), put back your latest copy of the whole data/ directory, \
             or use `Node::open` to read the remaining data"
                .into(),
        );
    }
    Ok(())
}

/// E26: a replica that skips blocks of another logic would wait for a peer that has executed them.
async fn ensure_logic_is_active(node: &NodeHandle) -> Result<(), String> {
    // The status describes the logic once the execution thread has started.
    let _ = node.read_state(|_| ()).await;
    while let Some(logic) = node.status().logic.filter(LogicStatus::is_waiting) {
        if let Some(active) = logic.active.filter(|_| logic.skips_after.is_some()) {
            return Err(format!(
                "the directory has blocks that only the logic {active} may execute, because that program was not \
                 stopped cleanly. The data is intact. Run the previous program once more, and let it await \
                 `stop()`. If your edit changes no command's outcome, you can instead return \
                 `Logic::named(\"{active}\")` from `logic` for that run"
            ));
        }
        tokio::time::sleep(LOGIC_POLL).await;
    }
    Ok(())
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
    let salt = salt()?;
    let any = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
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

/// Keeps other starts away from the committee file until the result is dropped. By then, the
/// replica has its own lock.
fn lock_directory(dir: &Path) -> Result<Lock, ClusterError> {
    let lock = Lock::for_path(dir)?;
    // Opening the data waits briefly for a replica that this process has just dropped.
    let is_running = || DataDir::is_locked(dir).unwrap_or(false) && DataDir::open(dir).is_err();
    if matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) || is_running() {
        let message = format!("{} is already in use; stop the other program that has it open", dir.display());
        return Err(ClusterError::Committee(message));
    }
    Ok(lock)
}
