//! The layout of a replica directory (a "home"), and its creation.

use super::membership_files::LoadedMembership;
use super::new_directory::NewDirectory;
use crate::config::Settings;
use crate::process::{Clock, NodeError};
use crate::text_file::{self, read_of_home};
use outvote_crypto::{CommitteeChain, KeyFile, KeyFileError, KeyPair, KeyRole};
use outvote_directory::ReplicaFile;
use outvote_membership::{NodeAddress, SavedAddress};
use outvote_replica::VotingState;
use outvote_session::CommitteeFile;
use outvote_session::epoch_changes::{self, lineage_in, with_lineage};
use outvote_session::handovers::{handovers_in, with_handovers};
use outvote_storage::{DataDir, Log, LogOptions};
use outvote_transport::overlay::key_in_address;
use outvote_types::{Digest, Epoch, Handovers, PublicKey, Rank, Sequence, View, WallTime, encode};
use outvote_util::fs::atomic_file;
use std::fs;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A replica directory (`--home`), which holds one replica's keys, configuration and data.
#[derive(Clone, Debug)]
pub struct NodeDir {
    root: PathBuf,
}

impl NodeDir {
    /// Refers to the replica directory at `root`, without accessing the file system.
    pub fn new(root: impl Into<PathBuf>) -> Self {
        Self { root: root.into() }
    }

    /// Returns the path of the directory.
    #[must_use]
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Returns the path of `config/config.toml`.
    #[must_use]
    pub fn config(&self) -> PathBuf {
        self.root.join(ReplicaFile::Settings)
    }

    /// Returns the path of `config/committee.toml`.
    #[must_use]
    pub fn committee(&self) -> PathBuf {
        self.root.join(ReplicaFile::InstalledCommittee)
    }

    /// Returns the path of the file with the current committee and its proofs. This is
    /// [`NodeDir::committee`] at first, and `data/committee.toml` once the members or their
    /// addresses have changed.
    #[doc(hidden)]
    #[must_use]
    pub fn present_committee(&self) -> PathBuf {
        LoadedMembership::load(self).map_or_else(|_| self.committee(), |roster| roster.path)
    }

    /// Returns the cluster's first committee and the proofs that lead from it to the current one.
    ///
    /// # Errors
    /// Fails if the committee file is missing or invalid.
    pub fn lineage(&self) -> Result<Arc<CommitteeChain>, NodeError> {
        Ok(Arc::clone(&LoadedMembership::load(self)?.membership.known().lineage))
    }

    fn address_file(&self) -> PathBuf {
        self.root.join(ReplicaFile::Address)
    }

    /// H25: records the address, HTTP address and name that this replica advertises to other
    /// operators. When it joins a cluster, it signs these values rather than those that the
    /// proposer entered.
    ///
    /// # Errors
    /// Fails if the values have changed and cannot be written.
    pub fn note_address(&self, address: &str, http: &str, name: &str) -> Result<(), NodeError> {
        let path = self.address_file();
        let text = format!("{address}\n{http}\n{name}\n");
        if text_file::read_small(&path).is_ok_and(|saved| saved == text) {
            Ok(())
        } else {
            write(&path, &text)
        }
    }

    /// Returns true if [`NodeDir::note_address`] has been called for this directory. Older versions
    /// did not call it.
    #[doc(hidden)]
    #[must_use]
    pub fn has_address(&self) -> bool {
        self.address_file().exists()
    }

    /// Returns true if [`NodeDir::note_address`] recorded a key address, which has no host.
    #[doc(hidden)]
    #[must_use]
    pub fn has_key_address(&self) -> bool {
        self.own_place().is_some_and(|own| key_in_address(&own.place.address).is_some())
    }

    /// Returns the address, HTTP address and name that [`NodeDir::note_address`] has recorded.
    #[doc(hidden)]
    #[must_use]
    pub fn saved_address(&self) -> Option<(String, String, String)> {
        self.own_place().map(|saved| (saved.place.address, saved.place.http, saved.place.name))
    }

    pub(crate) fn own_place(&self) -> Option<SavedAddress> {
        let text = text_file::read_small(&self.address_file()).ok()?;
        let mut lines = text.lines().map(String::from);
        let address = lines.next()?;
        let http = lines.next().unwrap_or_default();
        let age = fs::metadata(self.address_file()).ok()?.modified().ok()?.elapsed().unwrap_or_default();
        let written = WallTime(Clock::wall().0.saturating_sub(u64::try_from(age.as_micros()).ok()?));
        Some(SavedAddress {
            place: NodeAddress { address, http, name: lines.next().unwrap_or_default() },
            written,
        })
    }

    /// Returns the marker which says that this replica's state was saved in a snapshot, if there is
    /// one. A signature's marker takes precedence.
    #[doc(hidden)]
    #[must_use]
    pub fn snapshot_marker(&self) -> Option<ReplicaFile> {
        let markers = [ReplicaFile::SignedForSnapshot, ReplicaFile::SavedInSnapshot];
        markers.into_iter().find(|marker| self.root.join(marker).exists())
    }

    /// Returns the path of `keys/consensus.key`.
    #[must_use]
    pub fn consensus_key(&self) -> PathBuf {
        self.root.join(ReplicaFile::ConsensusKey)
    }

    /// Returns the path of `keys/link.key`.
    #[must_use]
    pub fn link_key(&self) -> PathBuf {
        self.root.join(ReplicaFile::LinkKey)
    }

    /// Creates a replica directory with new keys, a commented configuration file and the initial
    /// voting state. Never overwrites existing files, and leaves no files behind if it fails.
    ///
    /// # Errors
    /// Fails if the directory is in use or not writable, or if its file system cannot keep the keys
    /// private.
    pub fn init(
        root: impl Into<PathBuf>,
        listen: SocketAddr,
        http: SocketAddr,
    ) -> Result<(Self, NodeKeys), NodeError> {
        let (home, keys, directory) = Self::make(root, listen, http)?;
        directory.keep();
        Ok((home, keys))
    }

    /// Like [`NodeDir::init`], but the directory is deleted again unless the caller keeps the
    /// returned `NewDirectory`.
    ///
    /// # Errors
    /// See [`NodeDir::init`].
    #[doc(hidden)]
    pub fn make(
        root: impl Into<PathBuf>,
        listen: SocketAddr,
        http: SocketAddr,
    ) -> Result<(Self, NodeKeys, NewDirectory), NodeError> {
        Self::make_with(root, listen, http, |_, _| Ok(()))
    }

    /// Like `make`, but calls `more` to add further files before the directory is marked as
    /// complete.
    ///
    /// # Errors
    /// Fails like [`NodeDir::init`], or with the error from `more`.
    #[doc(hidden)]
    pub fn make_with<E: From<NodeError>>(
        root: impl Into<PathBuf>,
        listen: SocketAddr,
        http: SocketAddr,
        more: impl FnOnce(&Self, &NodeKeys) -> Result<(), E>,
    ) -> Result<(Self, NodeKeys, NewDirectory), E> {
        Self::make_with_link_key(root, listen, http, generate()?, more)
    }

    /// Like `make_with`, but only the consensus key is generated.
    ///
    /// # Errors
    /// Fails like [`NodeDir::init`], or with the error from `more`.
    #[doc(hidden)]
    pub fn make_with_link_key<E: From<NodeError>>(
        root: impl Into<PathBuf>,
        listen: SocketAddr,
        http: SocketAddr,
        link: KeyPair,
        more: impl FnOnce(&Self, &NodeKeys) -> Result<(), E>,
    ) -> Result<(Self, NodeKeys, NewDirectory), E> {
        let (home, keys, mut directory) = Self::begin(root.into(), listen, http, link)?;
        more(&home, &keys)?;
        directory.finish()?;
        Ok((home, keys, directory))
    }

    fn begin(
        root: PathBuf,
        listen: SocketAddr,
        http: SocketAddr,
        link: KeyPair,
    ) -> Result<(Self, NodeKeys, NewDirectory), NodeError> {
        let home = Self::new(root);
        let directory = NewDirectory::begin(&home.root, is_top_folder)?;
        let keys = NodeKeys { consensus: generate()?, link };
        write(&home.config(), &Settings::commented(listen, http))?;
        create_parent_dir(&home.link_key())?;
        KeyFile::save(&home.link_key(), KeyRole::Link, &keys.link)?;
        // Durability rules: the initial voting state is created together with the key, because a
        // key without voting state indicates a lost disk. Write the voting state first, so that a
        // crash in between leaves no key that could vote.
        Self::write_first_promise(&DataDir::open(&home.root)?, &keys.consensus.public_key())?;
        KeyFile::save(&home.consensus_key(), KeyRole::Consensus, &keys.consensus)?;
        home.check_disk()?;
        Ok((home, keys, directory))
    }

    /// Checks that the key files kept their owner and permissions. FAT and some network file
    /// systems do not preserve them, and a replica would refuse to start there.
    fn check_disk(&self) -> Result<(), NodeError> {
        match self.keys() {
            Err(NodeError::Key(KeyFileError::TooOpen { .. } | KeyFileError::Foreign { .. })) => {
                let reason = "this file system does not support file owners and permissions, so it cannot protect \
                        secret keys: choose a directory on another disk";
                Err(NodeError::Write { path: self.root.clone(), source: io::Error::other(reason) })
            }
            read => read.map(drop),
        }
    }

    pub(crate) fn write_first_promise(directory: &DataDir, key: &PublicKey) -> Result<(), NodeError> {
        let (mut log, _) = Log::open(directory.log_disk()?, key.0, LogOptions::default())?;
        let promise = VotingState {
            counter: 1,
            epoch: Epoch(0),
            view: View(0),
            lease: Sequence(0),
            high_rank: Rank::default(),
            high_id: Digest::ZERO,
        };
        log.init_voting_state(&encode(&promise))?;
        log.sync()?;
        Ok(())
    }

    /// Reads the committee file that is installed in this directory.
    ///
    /// # Errors
    /// Fails if the file is missing or invalid.
    pub fn load_committee(&self) -> Result<CommitteeFile, NodeError> {
        load_committee(&self.committee()).map_err(|error| match error {
            NodeError::NoCommittee { path, source }
                if self.root.join(ReplicaFile::InstalledCommittee.name()).is_file() =>
            {
                let reason = format!(
                    "{source}; there is a committee.toml in the parent directory, so move that file into \
                     the config directory"
                );
                NodeError::NoCommittee { path, source: io::Error::new(source.kind(), reason) }
            }
            other => other,
        })
    }

    /// Writes the committee file atomically and durably. For a committee that succeeded another
    /// one, copy the original file instead, because `CommitteeFile` does not include the proofs of
    /// succession.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn install(&self, committee: &CommitteeFile) -> Result<(), NodeError> {
        // Preserve the existing file's proofs about earlier committees, because the replica cannot
        // start without them.
        let mut handovers = self.handovers().unwrap_or_default();
        let lineage = committee_text(&self.committee()).ok().and_then(|text| lineage_in(&text).ok());
        let lineage = lineage.filter(|lineage| *lineage.present() == committee.committee);
        let first = lineage.as_ref().map_or(&committee.committee, CommitteeChain::first);
        if handovers.first().is_none_or(|latest| latest.record.digest().0 != first.genesis_salt) {
            handovers = Handovers::default();
        }
        let text = with_handovers(&committee.to_toml(), &handovers);
        write(
            &self.committee(),
            &lineage.map_or_else(|| text.clone(), |lineage| with_lineage(&text, &lineage)),
        )
    }

    /// Returns the signed handovers from the clusters that preceded the installed committee. The
    /// list is empty for a cluster that did not start from a snapshot.
    ///
    /// # Errors
    /// Fails if the committee file cannot be read.
    pub fn handovers(&self) -> Result<Handovers, NodeError> {
        Ok(handovers_in(&committee_text(&self.committee())?))
    }

    /// Reads the replica's consensus key and link key.
    ///
    /// # Errors
    /// Fails if a key file is missing, malformed, or readable by other users.
    pub fn keys(&self) -> Result<NodeKeys, NodeError> {
        let consensus = KeyFile::load(&self.consensus_key(), KeyRole::Consensus)?;
        let link = KeyFile::load(&self.link_key(), KeyRole::Link)?;
        Ok(NodeKeys { consensus, link })
    }
}

/// A replica's two keys.
#[derive(Debug)]
pub struct NodeKeys {
    /// Signs votes, headers and replies.
    pub consensus: KeyPair,
    /// Authenticates connections.
    pub link: KeyPair,
}

/// Reads the committee file at `path`. If `path` is a directory, reads the `committee.toml` in it.
///
/// # Errors
/// Fails if the file is missing or invalid.
pub fn load_committee(path: &Path) -> Result<CommitteeFile, NodeError> {
    let path = if path.is_dir() { &path.join(ReplicaFile::InstalledCommittee.name()) } else { path };
    CommitteeFile::parse(&committee_text(path)?)
        .map_err(|error| NodeError::Committee { path: path.into(), error })
}

/// Reads the text of a committee file. A file that contains proofs of membership changes may exceed
/// the usual size limit.
pub(crate) fn committee_text(path: &Path) -> Result<String, NodeError> {
    read_of_home(path, |source| NodeError::NoCommittee { path: path.into(), source }).or_else(|error| {
        let is_long = matches!(error, NodeError::TooLong { .. });
        let whole =
            is_long.then(|| text_file::read(path, epoch_changes::MAX_CHARACTERS as u64).ok()).flatten();
        whole.filter(|text| epoch_changes::has_epoch_change_proofs(text)).ok_or(error)
    })
}

fn is_top_folder(name: &str) -> bool {
    [ReplicaFile::ConfigFolder, ReplicaFile::KeysFolder, ReplicaFile::DataFolder]
        .map(ReplicaFile::path)
        .contains(&name)
}

pub(crate) fn generate() -> Result<KeyPair, NodeError> {
    KeyPair::generate().map_err(|error| NodeError::Randomness(error.to_string()))
}

/// Writes a file atomically and durably, creating its directory. This matters because a
/// configuration file truncated by a crash would be valid, but would use the default addresses.
fn write(path: &Path, text: &str) -> Result<(), NodeError> {
    create_parent_dir(path)?;
    atomic_file::replace(path, text.as_bytes(), 0o644)
        .map_err(|source| NodeError::Write { path: path.into(), source })
}

fn create_parent_dir(path: &Path) -> Result<(), NodeError> {
    let directory = path.parent().unwrap_or(path);
    fs::create_dir_all(directory).map_err(|source| NodeError::Write { path: directory.into(), source })
}
