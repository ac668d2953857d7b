//! One replica inside a program, in a folder, as an embedded database is.

use crate::cluster::ports::{Ports, bound};
use crate::cluster::{ClusterError, entry, salt};
use crate::snapshot::{Snapshot, SnapshotError};
use outvote_client::{Client, CommitteeFile, SessionKey};
use outvote_crypto::KeyPair;
use outvote_ledger::Application;
use outvote_node::{Home, Network, Node, NodeError, NodeHandle, RunningNode, atomic_file, load_committee};
use outvote_types::{Mode, Parameters};
use std::fs::{File, TryLockError};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;

/// A replica that is a whole cluster: no other machine, and nothing to set up.
///
/// What was answered stands, also when the program is killed or the power fails. Each operation has
/// its receipt, and the log, the status and the metrics are those of any replica. Nobody outvotes
/// it: whoever controls the folder can write another history.
///
/// Nobody else has what the folder holds. To have a copy, stop the replica and copy all of it, or
/// save a [`Snapshot`]. Where its state is damaged or gone, it is built again from the log if that
/// has all blocks; if not, nothing is begun over what is left, and the error says what to do.
///
/// It listens on free ports of this machine. `network.http` in `config/config.toml` gives its page
/// a lasting address.
#[derive(Debug)]
#[must_use = "the replica stops when this is dropped"]
pub struct Embedded {
    node: RunningNode,
    http: SocketAddr,
    /// Keeps everybody else out of the folder.
    _held: File,
}

impl Embedded {
    /// Runs an application on what this folder holds. Where there is nothing yet, keys, committee
    /// and configuration are made first.
    ///
    /// # Errors
    /// When the folder is in use, holds something else, or has lost what the replica promised.
    pub async fn open<A: Application>(
        folder: impl AsRef<Path>,
        application: A,
    ) -> Result<Self, ClusterError> {
        Self::open_with(folder, |home| Node::open(home, application)).await
    }

    /// The same for a node that you make yourself, such as one with [routes](Node::routes) of its
    /// own.
    ///
    /// # Errors
    /// See [`Embedded::open`].
    pub async fn open_with(
        folder: impl AsRef<Path>,
        make: impl FnOnce(Home) -> Result<Node, NodeError>,
    ) -> Result<Self, ClusterError> {
        let home = Home::new(folder.as_ref());
        let held =
            if home.committee().is_file() { lock_folder(home.root())? } else { create_home(home.root())? };
        let mut committee = load_committee(&home.present_committee())?;
        if committee.committee.members.len() != 1 {
            let n = committee.committee.members.len();
            let home = home.root().display();
            return Err(ClusterError::Committee(format!(
                "{home} belongs to a member of a cluster of {n}: run it with `Node::open`, or choose another folder"
            )));
        }
        let node = make(home.clone())?;
        let network = &node.config().network;
        let mut ports =
            Ports::at(network.listen, network.http).map_err(|source| not_bound(network, source))?;
        let (address, http) = (ports.links.to_string(), ports.http);
        if committee.addresses != [address.as_str()] || committee.http != [http.to_string()] {
            // For the `outvote` program, which looks there.
            committee.addresses = vec![address];
            home.install(&committee.with_http([http.to_string()]))?;
        }
        let node = node.listeners(ports.listen()?).start().await?;
        Self { node, http, _held: held }.checked(&home).await
    }

    /// Makes a folder for [`Embedded::open`] that goes on from a snapshot, with keys of its own.
    ///
    /// # Errors
    /// When something is there already, or the snapshot is not whole; then nothing is left there.
    pub fn create_from(folder: impl AsRef<Path>, snapshot: &Snapshot) -> Result<(), SnapshotError> {
        let any = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        let (_, _, made) = Home::make_with(folder.as_ref(), any, any, |home, keys| {
            let (members, parameters) = (vec![entry(keys, any)], Parameters::default());
            let text = snapshot.successor(Mode::Federated, members, false, parameters)?;
            let path = home.committee();
            atomic_file::replace(&path, text.as_bytes(), 0o644)
                .map_err(|source| NodeError::Write { path, source })?;
            snapshot.restore(home)
        })?;
        made.keep();
        Ok(())
    }

    /// Where its promises are lost a replica may only follow, and here it would follow nobody.
    async fn checked(mut self, home: &Home) -> Result<Self, ClusterError> {
        let mut reports = self.node.handle().reports();
        let has_lost = tokio::select! {
            error = self.node.failure() => Err(error),
            told = reports.wait_for(|report| report.replicas.iter().any(|own| own.may_vote.is_some())) => {
                Ok(told.is_ok_and(|report| report.replicas.iter().any(|own| own.observer)))
            }
        };
        let error = match has_lost {
            Ok(false) => return Ok(self),
            // Nobody else remembers them.
            Ok(true) => ClusterError::Committee(format!(
                "{} has lost what its replica promised, so it agrees on nothing more, and nothing new was begun over what is left: put the \
                 latest copy of its folder data/ back. `Node::open` still serves what there is to read",
                home.root().display()
            )),
            Err(error) => error.into(),
        };
        self.stop().await;
        Err(error)
    }

    /// A client with a fresh key. One that is to be the same person tomorrow keeps its key, and is
    /// made with [`Client::builder`] of `self.handle().committee()`.
    ///
    /// # Errors
    /// When the replica does not answer.
    pub async fn client(&self) -> Result<Client, ClusterError> {
        let keys = KeyPair::generate().map_err(|error| ClusterError::Randomness(error.to_string()))?;
        let signer: SessionKey = Arc::new(keys);
        Ok(Client::builder(self.handle().committee().clone()).identity(signer).connect().await?)
    }

    /// What routes and programs may ask the replica.
    #[must_use]
    pub fn handle(&self) -> &NodeHandle {
        self.node.handle()
    }

    /// Where the page, the API and the metrics are.
    #[must_use]
    pub const fn http(&self) -> SocketAddr {
        self.http
    }

    /// Waits until the replica fails by itself, for instance when its disk is full.
    pub async fn failure(&mut self) -> NodeError {
        self.node.failure().await
    }

    /// Stops in order.
    pub async fn stop(self) {
        self.node.stop().await;
    }
}

/// Names the address that cannot be had, and its key.
fn not_bound(network: &Network, source: io::Error) -> NodeError {
    let is_http = bound(network.listen).is_ok();
    let (address, key) =
        if is_http { (network.http, "network.http") } else { (network.listen, "network.listen") };
    NodeError::Listen { address, key, source }
}

/// Makes the home of a committee of one, whole or not at all.
fn create_home(folder: &Path) -> Result<File, ClusterError> {
    let (salt, any) = (salt()?, SocketAddr::from((Ipv4Addr::LOCALHOST, 0)));
    let (_, _, made) = Home::make_with(folder, any, any, |home, keys| {
        let members = vec![entry(keys, any)];
        let file = CommitteeFile::create_in(Mode::Federated, members, salt, false, Parameters::default());
        home.install(&file.map_err(|error| NodeError::Committee { path: home.committee(), error })?)
    })?;
    match made.keep() {
        Some(held) => Ok(held),
        None => lock_folder(folder),
    }
}

/// Keeps the folder for this replica until the file is dropped.
fn lock_folder(folder: &Path) -> Result<File, ClusterError> {
    let held = File::open(folder)?;
    match held.try_lock() {
        Err(TryLockError::WouldBlock) => Err(ClusterError::Committee(format!(
            "{} is open already: one program at a time runs what is in it",
            folder.display()
        ))),
        // Where the file system knows no locks, the replica's own still keeps its data.
        Err(TryLockError::Error(_)) | Ok(()) => Ok(held),
    }
}
