//! A cluster directory, as created by `demo` and `testnet`, which contains the directories of all
//! replicas.

use crate::common::address::PublicAddress;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::home_dir::{committee_text, lineage_at};
use crate::snapshot_marker::SnapshotMarker;
use crate::snapshot_source::SnapshotSource;
use outvote::committee::Member;
use outvote::replica::{InitialState, NodeKeys};
use outvote::setup::steps::set_listen_addresses;
use outvote::{CommitteeFile, NodeDir, NodeError};
use outvote_client::MemberEntry;
use outvote_client_dir::ClientDir;
use outvote_directory::ReplicaFile;
use outvote_node::atomic_file::DRAFT_ENDING;
use outvote_node::new_directory::{self, NewDirectory};
use outvote_node::{DemoReset, Settings, renewal};
use outvote_session::committee_file::machine_names;
use outvote_session::epoch_changes::with_lineage;
use outvote_session::handovers::{handovers_in, with_handovers};
use outvote_types::{Handovers, Mode, Parameters, Quorum, salt_with_rules_version};
use outvote_util::os::Lock;
use std::fs::{self, TryLockError};
use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The offset from a replica's HTTP port to its peer port.
pub(crate) const PEER_PORT_OFFSET: u16 = 100;
/// The machine names that earlier releases gave to a demo's replicas. The web app shows numbers.
const FORMER_DEMO_NAMES: [&str; 4] = ["Mira", "Tove", "Jonas", "Sam"];
/// A file that a stored directory may have if its state was saved in a snapshot.
const SAVED_FILE: &str = "saved-in";
/// The maximum number of replicas in a cluster directory. With more, HTTP and peer ports would
/// overlap.
const REPLICAS_MAX: usize = 100;
/// The default HTTP port of the first replica.
pub const FIRST_PORT: u16 = 4000;
/// How long to wait for the replicas of a killed demo to release their ports. `POLL_INTERVAL` is
/// the polling interval.
const PORTS_TIMEOUT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The addresses on which a replica listens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ListenAddresses {
    /// The address for other replicas and clients.
    pub peer: SocketAddr,
    /// The address of the web server.
    pub http: SocketAddr,
}

/// The settings of a new cluster.
#[derive(Clone, Copy, Debug)]
pub struct ClusterSettings {
    pub mode: Mode,
    pub replicas: usize,
    /// The first replica's HTTP port. The others use the following ports.
    pub first_port: u16,
    /// True if `outvote traitor` may make the replicas lie.
    pub demo: bool,
    pub parameters: Parameters,
    /// The version of the application's rules with which the cluster starts.
    pub rules: u16,
}

impl ClusterSettings {
    /// Returns the settings of a Byzantine-mode cluster with default parameters and the first
    /// rules version.
    pub fn of(replicas: usize, first_port: u16) -> Self {
        let mode = Mode::Byzantine;
        let parameters = Parameters::default();
        Self { mode, replicas, first_port, demo: false, parameters, rules: 1 }
    }
}

/// A directory that contains a committee file and one subdirectory per replica.
#[derive(Clone, Debug)]
pub struct ClusterDir {
    root: PathBuf,
    /// The host of each new replica. If this is empty, all replicas share the loopback interface.
    hosts: Vec<String>,
    initial_state: InitialState,
}

impl ClusterDir {
    pub fn new(root: impl Into<PathBuf>) -> Self {
        Self { root: root.into(), hosts: Vec::new(), initial_state: InitialState::default() }
    }

    /// Makes a new cluster start with this state.
    pub(crate) fn with_initial_state(self, initial_state: InitialState) -> Self {
        Self { initial_state, ..self }
    }

    /// Makes new replicas listen on all interfaces, and reach each other at these hosts.
    pub(crate) fn with_hosts(self, hosts: Vec<String>) -> Self {
        Self { hosts, ..self }
    }

    /// Returns a new replica's listen addresses, and the address at which others connect to it.
    fn new_addresses(&self, first_port: u16, id: usize) -> Result<(ListenAddresses, String), Failure> {
        let Some(host) = self.hosts.get(id) else {
            return addresses(first_port, id).map(|local| (local, local.peer.to_string()));
        };
        let ListenAddresses { peer, http } = addresses(first_port, 0)?;
        let public = PublicAddress::parse(&format!("{host}:{}", peer.port())).map_err(Failure::usage)?;
        Ok((ListenAddresses { peer: public.listen(), http }, public.as_str().into()))
    }

    pub fn committee_path(&self) -> PathBuf {
        self.root.join("committee.toml")
    }

    /// Returns the existing replica directories in order.
    pub fn homes(&self) -> Vec<PathBuf> {
        self.numbered_replica_dirs().into_iter().map(|(_, home)| home).collect()
    }

    /// Like `homes`, but with each directory's number, so that a missing directory does not shift
    /// the others.
    pub fn numbered_replica_dirs(&self) -> Vec<(usize, PathBuf)> {
        (0..REPLICAS_MAX).map(|id| (id, self.home(id))).filter(|(_, home)| home.is_dir()).collect()
    }

    /// Returns the directories of this committee's members, with their replica IDs. After a
    /// membership change, an ID can differ from the number in the directory's name. A directory
    /// that is replacing its keys (H33) belongs to the member with its previous key.
    pub fn member_dirs(&self, file: &CommitteeFile) -> Vec<(usize, PathBuf)> {
        if file.committee.epoch.0 == 0 {
            return self.numbered_replica_dirs();
        }
        let placed = |home: PathBuf| {
            let dir = NodeDir::new(&home);
            let present = dir.keys().ok().map(|keys| keys.consensus.public_key());
            let previous = renewal::previous_key(&dir).ok().flatten().map(|key| key.public_key());
            let is_own = |member: &Member| [present, previous].contains(&Some(member.consensus_key));
            Some((file.committee.members.iter().position(is_own)?, home))
        };
        let mut homes: Vec<_> = self.homes().into_iter().filter_map(placed).collect();
        homes.sort();
        homes
    }

    fn home(&self, id: usize) -> PathBuf {
        self.root.join(format!("replica-{id}"))
    }

    /// Creates all replica directories, or none if anything fails.
    pub fn create(&self, cluster_settings: ClusterSettings) -> Result<CommitteeFile, Failure> {
        let (file, dir) = self.make(cluster_settings, None)?;
        dir.keep();
        Ok(file)
    }

    /// Like `create`, but the directories are removed again unless the caller keeps the returned
    /// `NewDirectory`. If a snapshot is given, the replicas start from its state.
    pub fn make(
        &self,
        cluster_settings: ClusterSettings,
        from: Option<&SnapshotSource>,
    ) -> Result<(CommitteeFile, NewDirectory), Failure> {
        let count = cluster_settings.replicas;
        // Reject too many replicas for any cluster, or too few for this mode.
        Quorum::of(cluster_settings.mode, count).map_err(Failure::usage)?;
        if count > REPLICAS_MAX {
            return Err(Failure::usage(format!(
                "cannot run {count} replicas on one machine. The maximum is {REPLICAS_MAX}"
            )));
        }
        // Check the last replica's ports, which are the highest, before creating anything.
        self.new_addresses(cluster_settings.first_port, count - 1)?;
        let refused =
            |what| Failure::usage(format!("{} {what}. Choose another directory", self.root.display()));
        if self.committee_path().is_file() {
            return Err(refused("already contains a cluster"));
        }
        let mut dir =
            NewDirectory::begin(&self.root, belongs_in_cluster_dir).map_err(|error| match error {
                NodeError::HomeExists { .. } => refused("is not empty and does not contain a cluster"),
                other => other.into(),
            })?;
        from.map_or(Ok(()), |from| from.check_disk_space(&self.root, count))?;
        let file = self.fill(cluster_settings, from)?;
        dir.finish()?;
        Ok((file, dir))
    }

    fn fill(
        &self,
        cluster_settings: ClusterSettings,
        from: Option<&SnapshotSource>,
    ) -> Result<CommitteeFile, Failure> {
        let ClusterSettings { mode, replicas, first_port, demo, parameters, rules } = cluster_settings;
        let mut members = Vec::new();
        let mut http_addresses = Vec::new();
        for id in 0..replicas {
            let (ListenAddresses { peer, http }, address) = self.new_addresses(first_port, id)?;
            let (_, keys) = NodeDir::init(self.home(id), peer, http)?;
            members.push(entry(&keys, address));
            http_addresses.push(http.to_string());
        }
        let (file, handovers) = match from {
            Some(from) => from.successor(mode, members, demo, parameters)?,
            None => {
                let file = CommitteeFile::create_in(
                    mode,
                    members,
                    salt(rules, &self.initial_state)?,
                    demo,
                    parameters,
                );
                (file.map_err(Failure::usage)?, Handovers::default())
            }
        };
        let file = file.with_http(http_addresses);
        // Copy the state before writing the committee file, which marks the cluster as complete.
        if let Some(from) = from {
            from.fill(&self.homes(), &file.committee, &handovers)?;
        }
        self.install(&with_handovers(&file.to_toml_with_names(&[]), &handovers))?;
        Ok(file)
    }

    /// Writes the committee file into every replica directory, and into the cluster directory for
    /// clients.
    fn install(&self, text: &str) -> Result<(), Failure> {
        let own = self.homes().into_iter().map(|home| NodeDir::new(home).committee());
        // The top-level file marks the cluster as complete, so it is written last.
        for path in own.chain([self.committee_path()]) {
            // Skip unchanged files, so that a normal start needs no fsync.
            if committee_text(&path).is_ok_and(|existing| existing == text) {
                continue;
            }
            files::replace_public(&path, text.as_bytes())?;
        }
        files::create_private_dir(&self.root.join(ReplicaFile::ClientIdentities))
    }

    /// Returns true if a request to restart the demo from scratch is due, and consumes that
    /// request.
    pub fn take_reset_request(&self) -> bool {
        DemoReset::read(&self.root).is_some_and(|request| request.wait.is_zero())
            && self.clear_reset_request()
    }

    /// Removes any request to start over, even one that is not due yet. Returns true if there was
    /// one.
    pub fn clear_reset_request(&self) -> bool {
        DemoReset::remove(&self.root).unwrap_or(false)
    }

    /// Asks before a cluster runs again whose state was saved in a snapshot.
    ///
    /// # Errors
    /// Fails unless the operator agrees in a terminal.
    pub fn confirm_restart(&self) -> Result<(), Failure> {
        let homes = self.homes();
        if let Some(marked) = homes.iter().find(|home| NodeDir::new(home).snapshot_marker().is_some()) {
            SnapshotMarker::confirm_local(marked)?;
        }
        homes.iter().for_each(|home| SnapshotMarker::clear(home));
        Ok(())
    }

    /// Marks the directory as a complete cluster, clearing any marker left by a process that was
    /// killed while creating or abandoning it.
    pub fn confirm(&self) {
        new_directory::confirm(&self.root);
    }

    /// Marks the cluster for replacement by the next one created here. Fails, leaving the cluster
    /// intact, if no new cluster could be created in this directory.
    pub fn abandon(&self) -> Result<(), Failure> {
        // Take the lock, because another demo may have started here.
        let _held = self.lock()?;
        if let Some(unrelated_file) = new_directory::unexpected_entry(&self.root, belongs_in_cluster_dir)? {
            let unrelated_file = unrelated_file.display();
            return Err(Failure::failed(format!(
                "cannot reset the demo, because {unrelated_file} does not belong to it. Move that file \
                 elsewhere and try again"
            )));
        }
        new_directory::abandon(&self.root)?;
        let path = self.committee_path();
        fs::remove_file(&path).map_err(|error| files::cannot("remove", &path, &error))
    }

    /// Locks the directory until the result is dropped or the process exits.
    pub fn lock(&self) -> Result<Lock, Failure> {
        let dir = Lock::for_path(&self.root).map_err(|error| files::cannot("open", &self.root, &error))?;
        match dir.try_lock() {
            Err(TryLockError::WouldBlock) => Err(Failure::failed(format!(
                "a demo is already running in {}. Stop it, or choose another --home and another --port",
                self.root.display()
            ))),
            // If the file system cannot lock the directory, each replica's own lock still prevents
            // duplicate processes.
            Err(TryLockError::Error(_)) | Ok(()) => Ok(dir),
        }
    }

    /// Returns the replicas' listen addresses, derived from `first_port` if given and otherwise
    /// from their configurations.
    pub fn listen_addresses(&self, first_port: Option<u16>) -> Result<Vec<ListenAddresses>, Failure> {
        let one = |(id, home): (usize, PathBuf)| match first_port {
            Some(port) => addresses(port, id),
            None => configured_addresses(&home),
        };
        self.numbered_replica_dirs().into_iter().map(one).collect()
    }

    /// Writes these addresses into the replicas' configurations and the committee files. Addresses
    /// are not part of the committee's identity, so they can change freely.
    pub fn move_to(&self, listen_addrs: &[ListenAddresses]) -> Result<(), Failure> {
        let mut path = self.committee_path();
        let is_moved = |(home, wanted): (&PathBuf, &ListenAddresses)| {
            configured_addresses(home).is_ok_and(|configured| configured != *wanted)
        };
        if outvote_node::load_committee(&path)?.committee.demo
            && self.homes().iter().zip(listen_addrs).any(is_moved)
        {
            // The first committee lacks the replicas that have joined since.
            path = ClientDir::new(&self.root).committee_path()?;
            self.forget_announced_addresses(listen_addrs)?;
        }
        let mut file = outvote_node::load_committee(&path)?;
        let text = committee_text(&path)?;
        let lineage = lineage_at(&path)?;
        let members = self.member_dirs(&file);
        let mut names = machine_names(&text);
        let handovers = handovers_in(&text);
        if file.committee.demo {
            let invented = names.iter_mut().zip(FORMER_DEMO_NAMES).filter(|(name, former)| name == former);
            invented.for_each(|(name, _)| name.clear());
        }
        for (home, listen_addr) in self.homes().into_iter().zip(listen_addrs) {
            if configured_addresses(&home)? != *listen_addr {
                set_listen_addresses(&NodeDir::new(&home), listen_addr.peer, listen_addr.http)?;
            }
            let Some(&(id, _)) = members.iter().find(|(_, member)| *member == home) else { continue };
            if let Some(address) = file.addresses.get_mut(id)
                && let Some(http_address) = file.http.get_mut(id)
            {
                *address = connect_address(listen_addr.peer);
                *http_address = connect_address(listen_addr.http);
            }
        }
        self.install(&with_lineage(&with_handovers(&file.to_toml_with_names(&names), &handovers), &lineage))
    }

    /// H25: a replica that joined later has signed its address, which overrides the committee file.
    /// The stopped replicas therefore forget their membership gossip, and it signs the new address.
    fn forget_announced_addresses(&self, listen_addrs: &[ListenAddresses]) -> Result<(), Failure> {
        for (home, listen_addr) in self.homes().into_iter().zip(listen_addrs) {
            let gossip = home.join(ReplicaFile::MembershipGossip);
            if files::exists(&gossip)? {
                fs::remove_file(&gossip).map_err(|error| files::cannot("remove", &gossip, &error))?;
            }
            let home = NodeDir::new(home);
            if let Some((_, _, name)) = home.saved_address() {
                home.note_address(
                    &connect_address(listen_addr.peer),
                    &connect_address(listen_addr.http),
                    &name,
                )?;
            }
        }
        Ok(())
    }
}

/// Checks that all ports are free before starting, because a replica would report the failure only
/// in its log.
pub fn check_ports(listen_addrs: &[ListenAddresses]) -> Result<(), Failure> {
    let started = Instant::now();
    let first = listen_addrs.first().map_or(FIRST_PORT, |listen_addr| listen_addr.http.port());
    // Suggest a port that is far enough away for a hundred replicas' HTTP and peer ports.
    let other = if first < 60_000 { first + 1000 } else { FIRST_PORT };
    for address in listen_addrs.iter().flat_map(|listen_addr| [listen_addr.http, listen_addr.peer]) {
        while let Err(error) = TcpListener::bind(address) {
            if error.kind() != ErrorKind::AddrInUse {
                return Err(Failure::failed(format!(
                    "cannot listen on {address}: {error}. Choose other ports, such as --port {other}"
                )));
            }
            if started.elapsed() > PORTS_TIMEOUT {
                return Err(Failure::failed(format!(
                    "port {} is already in use, perhaps by another Outvote cluster. Choose other \
                     ports, such as --port {other}",
                    address.port()
                )));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
    Ok(())
}

/// Returns the listen addresses in a replica's configuration file, ignoring environment variables.
pub(crate) fn configured_addresses(home: &Path) -> Result<ListenAddresses, Failure> {
    let network = Settings::load_with(&NodeDir::new(home).config(), [])?.network;
    Ok(ListenAddresses { peer: network.listen, http: network.http })
}

/// Returns the address with which this machine can connect to a local listen address.
pub(crate) fn connect_address(address: SocketAddr) -> String {
    if address.ip().is_unspecified() {
        SocketAddr::from((Ipv4Addr::LOCALHOST, address.port())).to_string()
    } else {
        address.to_string()
    }
}

/// Returns true if a file with this name belongs in a cluster directory.
fn belongs_in_cluster_dir(name: &str) -> bool {
    let is_home = name.strip_prefix("replica-").is_some_and(|id| id.parse::<usize>().is_ok());
    let is_draft = name.strip_prefix("committee.toml").is_some_and(|rest| rest.starts_with(DRAFT_ENDING));
    is_home
        || is_draft
        || ["committee.toml", "committee.toml.new", ReplicaFile::ClientFolder.name(), SAVED_FILE]
            .contains(&name)
}

fn addresses(first_port: u16, id: usize) -> Result<ListenAddresses, Failure> {
    if first_port == 0 {
        return Err(Failure::usage(
            "port 0 is not supported, because each replica needs a fixed port. Choose a port such as 4000",
        ));
    }
    let too_high = || {
        Failure::usage(format!(
            "port {first_port} is too high: the last replica's port would exceed 65535. Choose a lower port"
        ))
    };
    let id = u16::try_from(id).map_err(|_| too_high())?;
    let http = first_port.checked_add(id).ok_or_else(too_high)?;
    let peer = http.checked_add(PEER_PORT_OFFSET).ok_or_else(too_high)?;
    let [peer, http] = [peer, http].map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
    Ok(ListenAddresses { peer, http })
}

fn entry(keys: &NodeKeys, address: String) -> MemberEntry {
    MemberEntry { member: public_keys(keys), address }
}

pub(crate) fn public_keys(keys: &NodeKeys) -> Member {
    Member { consensus_key: keys.consensus.public_key(), link_key: keys.link.public_key() }
}

/// Generates the random salt that makes this cluster's ID unique, marked with the application's
/// initial rules version and initial state.
pub(crate) fn salt(rules: u16, state: &InitialState) -> Result<[u8; 32], Failure> {
    Ok(state.mark_salt(salt_with_rules_version(random_bytes()?, rules)))
}

pub(crate) fn random_bytes<const N: usize>() -> Result<[u8; N], Failure> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|error| {
        Failure::failed(format!("cannot get random bytes from the operating system: {error}"))
    })?;
    Ok(bytes)
}
