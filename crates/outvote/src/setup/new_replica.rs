//! Creates a replica directory.

use super::identity::is_name;
use super::{PublicIdentity, Refusal, SetupError, files};
use outvote_crypto::KeyPair;
use outvote_ledger::Application;
use outvote_node::new_directory::{self, NewDirectory};
use outvote_node::{Learner, NodeDir, NodeError, Settings, load_committee};
use outvote_session::committee_file::is_address;
use outvote_transport::overlay::key_address;
use outvote_types::{Member, PublicKey};
use std::net::{Ipv6Addr, SocketAddr};
use std::path::PathBuf;

/// The settings of a new replica directory. [The module](super) has an example.
#[derive(Debug)]
#[must_use = "nothing is created until you call `open_or_create`"]
pub struct NewReplica {
    dir: NodeDir,
    name: String,
    link_key: Option<KeyPair>,
    address: Option<String>,
    listen: SocketAddr,
    http: Option<SocketAddr>,
}

impl NewReplica {
    /// The address on which a replica without a public address listens, if it opens ports.
    #[doc(hidden)]
    pub const DEFAULT_LISTEN: SocketAddr = SocketAddr::new(std::net::IpAddr::V6(Ipv6Addr::UNSPECIFIED), 4100);

    /// Describes a replica in `dir` that has no TCP address. The others reach it by its link key,
    /// through your transport.
    pub fn new(dir: impl Into<PathBuf>) -> Self {
        let listen = Self::DEFAULT_LISTEN;
        Self {
            dir: NodeDir::new(dir),
            name: String::new(),
            link_key: None,
            address: None,
            listen,
            http: None,
        }
    }

    /// Sets the name that the other members see: one word of at most 64 bytes, without `@`.
    pub fn name(self, name: impl Into<String>) -> Self {
        Self { name: name.into(), ..self }
    }

    /// Uses your key to authenticate the replica's connections, for example the Ed25519 key by
    /// which your network already knows this peer. The directory and its backups get a copy.
    ///
    /// The consensus key, which votes, is always generated together with the voting state. A new
    /// directory with an earlier one's link key therefore cannot vote in that one's place.
    pub fn link_key(self, key: KeyPair) -> Self {
        Self { link_key: Some(key), ..self }
    }

    /// Makes the replica reachable over TCP. The others connect to `public`, which is `HOST:PORT`,
    /// and the replica listens on `listen`.
    pub fn address(self, public: impl Into<String>, listen: SocketAddr) -> Self {
        Self { address: Some(public.into()), listen, ..self }
    }

    /// Like `address`, but `None` keeps the address by key.
    #[doc(hidden)]
    pub fn optional_address(self, public: Option<&str>, listen: SocketAddr) -> Self {
        Self { address: public.map(String::from), listen, ..self }
    }

    /// Sets the address of the HTTP server of a replica that opens ports. The default is
    /// `127.0.0.1:4000`.
    pub fn http(self, address: SocketAddr) -> Self {
        Self { http: Some(address), ..self }
    }

    /// Creates the directory unless it exists, and returns the replica's public identity. An
    /// existing directory keeps its keys, name and addresses, so you can call this at every start.
    ///
    /// # Errors
    /// Fails if the name or the address is invalid, if the directory has other files or another
    /// link key, or if it is not writable. A failed call leaves no files behind.
    pub fn open_or_create(self, application: &dyn Application) -> Result<PublicIdentity, SetupError> {
        let rules = newest_rules(application);
        if !files::exists(&self.dir.link_key())? || new_directory::is_unfinished(self.dir.root()) {
            let (identity, directory) = self.create(rules, |_| Ok::<_, SetupError>(()))?;
            directory.keep();
            return Ok(identity);
        }
        let identity = identity_in(&self.dir, rules)?;
        check_link_key(&self.dir, &identity, self.link_key.map(|key| key.public_key()))?;
        Ok(identity)
    }

    /// Creates the directory, to which `more` may add files. It is deleted again unless the caller
    /// keeps the returned `NewDirectory`.
    ///
    /// # Errors
    /// Fails like `open_or_create`, or if the directory exists, or with the error from `more`.
    #[doc(hidden)]
    pub fn create<E: From<SetupError> + From<NodeError>>(
        self,
        rules: u16,
        more: impl FnOnce(&NodeDir) -> Result<(), E>,
    ) -> Result<(PublicIdentity, NewDirectory), E> {
        self.check()?;
        let generate = || KeyPair::generate().map_err(|error| NodeError::Randomness(error.to_string()));
        let link_key = self.link_key.map_or_else(generate, Ok)?;
        let address = self.address.unwrap_or_else(|| key_address(&link_key.public_key()));
        let http = self.http.map(|http| http.to_string()).unwrap_or_default();
        let http_socket = self.http.unwrap_or(Settings::default().network.http);
        let (dir, _, directory) =
            NodeDir::make_with_link_key(self.dir.root(), self.listen, http_socket, link_key, |dir, _| {
                dir.note_address(&address, &http, &self.name)?;
                more(dir)
            })?;
        Ok((identity_in(&dir, rules)?, directory))
    }

    fn check(&self) -> Result<(), SetupError> {
        if !self.name.is_empty() && !is_name(&self.name) {
            let rule = "a replica's name must be one word of at most 64 bytes, without @";
            return Err(SetupError::Refused(
                Refusal::InvalidInput,
                format!("{:?} cannot be used, because {rule}", self.name),
            ));
        }
        self.address.as_deref().map_or(Ok(()), check_address)
    }
}

pub(super) fn check_address(address: &str) -> Result<(), SetupError> {
    let is_unreachable =
        address.ends_with(":0") || address.parse().is_ok_and(|one: SocketAddr| one.ip().is_unspecified());
    if !is_address(address) || address.contains('@') || is_unreachable {
        return Err(SetupError::Refused(
            Refusal::InvalidInput,
            format!(
                "other replicas cannot connect to {address:?}; pass HOST:PORT, such as ada.example.org:4100"
            ),
        ));
    }
    Ok(())
}

/// Fails if the caller has passed another link key than the directory's.
pub(super) fn check_link_key(
    dir: &NodeDir,
    identity: &PublicIdentity,
    given: Option<PublicKey>,
) -> Result<(), SetupError> {
    if given.is_some_and(|given| given != identity.member().link_key) {
        return Err(SetupError::Refused(
            Refusal::OtherKeys,
            format!(
                "the replica in {} has the link key {}, and keys are never overwritten; pass that key, or choose \
             another directory",
                dir.root().display(),
                identity.member().link_key.to_hex()
            ),
        ));
    }
    Ok(())
}

pub(super) fn newest_rules(application: &dyn Application) -> u16 {
    application.newest_rules().unwrap_or(1).max(1)
}

/// Reads the public identity of the replica in `dir`.
pub(super) fn identity_in(dir: &NodeDir, rules: u16) -> Result<PublicIdentity, SetupError> {
    let keys = dir.keys()?;
    let member = Member { consensus_key: keys.consensus.public_key(), link_key: keys.link.public_key() };
    // A directory from `NodeDir::init` records no address of its own.
    let listed = || {
        let file = load_committee(&dir.present_committee()).ok()?;
        file.addresses.get(file.committee.members.iter().position(|one| *one == member)?).cloned()
    };
    let (address, local_http, name) = dir.saved_address().unwrap_or_else(|| {
        (listed().unwrap_or_else(|| key_address(&member.link_key)), String::new(), String::new())
    });
    Ok(PublicIdentity { learner: Learner { member, address, http: String::new(), name }, local_http, rules })
}
