//! The files of a home, and how one is made.

use super::atomic_file;
use super::config::NodeConfig;
use super::new_folder::NewFolder;
use super::roster::Roster;
use super::text_file::{self, read_of_home};
use crate::process::{Clock, NodeError};
use crate::serving::{NotedPlace, Place};
use outvote_crypto::{KeyFile, KeyFileError, KeyPair, KeyRole, Lineage};
use outvote_replica::Promise;
use outvote_session::CommitteeFile;
use outvote_session::borders::{self, lineage_in, with_lineage};
use outvote_session::handovers::{handovers_in, with_handovers};
use outvote_storage::{DataFolder, Log, LogOptions};
use outvote_types::{Digest, Epoch, Handovers, PublicKey, Rank, Sequence, View, WallTime, encode};
use std::fs;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A replica's own folder, its home, and where the files in it are.
#[derive(Clone, Debug)]
pub struct Home {
    root: PathBuf,
}

impl Home {
    /// A home at this folder; nothing is touched.
    pub fn new(root: impl Into<PathBuf>) -> Self {
        Self { root: root.into() }
    }

    /// The folder itself.
    #[must_use]
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// `config/config.toml`.
    #[must_use]
    pub fn config(&self) -> PathBuf {
        self.root.join("config/config.toml")
    }

    /// `config/committee.toml`.
    #[must_use]
    pub fn committee(&self) -> PathBuf {
        self.root.join("config/committee.toml")
    }

    /// The file that has the present committee and its proofs: `data/committee.toml` once the
    /// members or their addresses have changed, and [`Home::committee`] before.
    #[must_use]
    pub fn present_committee(&self) -> PathBuf {
        Roster::load(self).map_or_else(|_| self.committee(), |roster| roster.path)
    }

    /// The cluster's first committee, and the proofs that lead from there to the present one.
    ///
    /// # Errors
    /// When the committee file is missing or unsound.
    pub fn lineage(&self) -> Result<Arc<Lineage>, NodeError> {
        Ok(Arc::clone(&Roster::load(self)?.board.known().lineage))
    }

    fn address_file(&self) -> PathBuf {
        self.root.join("config/address")
    }

    /// H25: notes the address, page and name that this home tells the operators. As a newcomer it
    /// signs these, whatever a proposer says.
    ///
    /// # Errors
    /// When they are other ones than before, and cannot be written.
    pub fn note_address(&self, address: &str, http: &str, name: &str) -> Result<(), NodeError> {
        let (path, text) = (self.address_file(), format!("{address}\n{http}\n{name}\n"));
        if text_file::read_small(&path).is_ok_and(|noted| noted == text) {
            Ok(())
        } else {
            write(&path, &text)
        }
    }

    /// Whether [`Home::note_address`] was called for it. Older programs did not.
    #[must_use]
    pub fn has_address(&self) -> bool {
        self.address_file().exists()
    }

    pub(super) fn own_place(&self) -> Option<NotedPlace> {
        let text = text_file::read_small(&self.address_file()).ok()?;
        let mut lines = text.lines().map(String::from);
        let (address, http) = (lines.next()?, lines.next().unwrap_or_default());
        let age = fs::metadata(self.address_file()).ok()?.modified().ok()?.elapsed().unwrap_or_default();
        let written = WallTime(Clock::wall().0.saturating_sub(u64::try_from(age.as_micros()).ok()?));
        Some(NotedPlace { place: Place { address, http, name: lines.next().unwrap_or_default() }, written })
    }

    /// `keys/consensus.key`.
    #[must_use]
    pub fn consensus_key(&self) -> PathBuf {
        self.root.join("keys/consensus.key")
    }

    /// `keys/link.key`.
    #[must_use]
    pub fn link_key(&self) -> PathBuf {
        self.root.join("keys/link.key")
    }

    /// Makes a home: fresh keys, the commented configuration, and the first promise. Nothing is
    /// ever overwritten, and what fails leaves nothing behind.
    ///
    /// # Errors
    /// When the folder is in use or cannot be written, or lies on a disk that shows the keys to
    /// everybody.
    pub fn init(
        root: impl Into<PathBuf>,
        listen: SocketAddr,
        http: SocketAddr,
    ) -> Result<(Self, HomeKeys), NodeError> {
        let (home, keys, folder) = Self::make(root, listen, http)?;
        folder.keep();
        Ok((home, keys))
    }

    /// As [`Home::init`], for who has more to do before the home is kept.
    ///
    /// # Errors
    /// As [`Home::init`].
    #[doc(hidden)]
    pub fn make(
        root: impl Into<PathBuf>,
        listen: SocketAddr,
        http: SocketAddr,
    ) -> Result<(Self, HomeKeys, NewFolder), NodeError> {
        Self::make_with(root, listen, http, |_, _| Ok(()))
    }

    /// The same with something more that must be there before the home is whole.
    ///
    /// # Errors
    /// As [`Home::init`], and what is said of the rest.
    #[doc(hidden)]
    pub fn make_with<E: From<NodeError>>(
        root: impl Into<PathBuf>,
        listen: SocketAddr,
        http: SocketAddr,
        more: impl FnOnce(&Self, &HomeKeys) -> Result<(), E>,
    ) -> Result<(Self, HomeKeys, NewFolder), E> {
        let (home, keys, mut folder) = Self::begin(root.into(), listen, http)?;
        more(&home, &keys)?;
        folder.finish()?;
        Ok((home, keys, folder))
    }

    fn begin(
        root: PathBuf,
        listen: SocketAddr,
        http: SocketAddr,
    ) -> Result<(Self, HomeKeys, NewFolder), NodeError> {
        let home = Self::new(root);
        let folder = NewFolder::begin(&home.root, |name| ["config", "keys", "data"].contains(&name))?;
        let keys = HomeKeys { consensus: generate()?, link: generate()? };
        write(&home.config(), &NodeConfig::commented(listen, http))?;
        create_folder_of(&home.link_key())?;
        KeyFile::save(&home.link_key(), KeyRole::Link, &keys.link)?;
        // D rules: the first promise is written together with the key; a key without one is a lost
        // disk. The promise goes first, so that a crash in between leaves no key that could ever
        // vote.
        home.write_first_promise(&keys.consensus.public_key())?;
        KeyFile::save(&home.consensus_key(), KeyRole::Consensus, &keys.consensus)?;
        home.check_disk()?;
        Ok((home, keys, folder))
    }

    /// Some disks (FAT, some on the network) forget who may read a file. No replica would start
    /// from there.
    fn check_disk(&self) -> Result<(), NodeError> {
        match self.keys() {
            Err(NodeError::Key(KeyFileError::TooOpen { .. } | KeyFileError::Foreign { .. })) => {
                let why = "this disk does not keep whose a file is and who may read it, and keys are to be secret: \
                           choose a folder on another disk";
                Err(NodeError::Write { path: self.root.clone(), source: io::Error::other(why) })
            }
            read => read.map(drop),
        }
    }

    fn write_first_promise(&self, key: &PublicKey) -> Result<(), NodeError> {
        let folder = DataFolder::open(&self.root)?;
        let (mut log, _) = Log::open(folder.log_disk()?, key.0, LogOptions::default())?;
        let promise = Promise {
            counter: 1,
            epoch: Epoch(0),
            view: View(0),
            lease: Sequence(0),
            high_rank: Rank::default(),
            high_id: Digest::ZERO,
        };
        log.init_promise(&encode(&promise))?;
        log.sync()?;
        Ok(())
    }

    /// Reads the committee that is installed in this home.
    ///
    /// # Errors
    /// When the file is missing or unsound.
    pub fn load_committee(&self) -> Result<CommitteeFile, NodeError> {
        load_committee(&self.committee()).map_err(|error| match error {
            NodeError::NoCommittee { path, source } if self.root.join("committee.toml").is_file() => {
                let why = format!("{source}; there is one in the folder above it: move it there");
                NodeError::NoCommittee { path, source: io::Error::new(source.kind(), why) }
            }
            other => other,
        })
    }

    /// Puts a committee's file in its place, whole and durably. For a committee that followed
    /// another one, copy the file itself: this type does not hold what it says of that.
    ///
    /// # Errors
    /// When it cannot be written.
    pub fn install(&self, committee: &CommitteeFile) -> Result<(), NodeError> {
        // What it says of the committees before stays: without that a replica does not go on.
        let mut handovers = self.handovers().unwrap_or_default();
        let lineage = committee_text(&self.committee()).ok().and_then(|text| lineage_in(&text).ok());
        let lineage = lineage.filter(|lineage| *lineage.present() == committee.committee);
        let first = lineage.as_ref().map_or(&committee.committee, Lineage::first);
        if handovers.first().is_none_or(|latest| latest.record.digest().0 != first.genesis_salt) {
            handovers = Handovers::default();
        }
        let text = with_handovers(&committee.to_toml(), &handovers);
        write(
            &self.committee(),
            &lineage.map_or_else(|| text.clone(), |lineage| with_lineage(&text, &lineage)),
        )
    }

    /// The committees before the installed one, and what their members signed of it. A cluster's
    /// first committee has none.
    ///
    /// # Errors
    /// When the committee file cannot be read.
    pub fn handovers(&self) -> Result<Handovers, NodeError> {
        Ok(handovers_in(&committee_text(&self.committee())?))
    }

    /// Reads the keys.
    ///
    /// # Errors
    /// When a key file is missing, malformed, or readable by others.
    pub fn keys(&self) -> Result<HomeKeys, NodeError> {
        let consensus = KeyFile::load(&self.consensus_key(), KeyRole::Consensus)?;
        let link = KeyFile::load(&self.link_key(), KeyRole::Link)?;
        Ok(HomeKeys { consensus, link })
    }
}

/// A replica's two keys.
#[derive(Debug)]
pub struct HomeKeys {
    /// Signs votes, headers and replies.
    pub consensus: KeyPair,
    /// Authenticates connections.
    pub link: KeyPair,
}

/// Reads a committee file, or the one in this folder.
///
/// # Errors
/// When the file is missing or unsound.
pub fn load_committee(path: &Path) -> Result<CommitteeFile, NodeError> {
    let path = if path.is_dir() { &path.join("committee.toml") } else { path };
    CommitteeFile::parse(&committee_text(path)?)
        .map_err(|error| NodeError::Committee { path: path.into(), error })
}

/// The text of a committee file. One with proofs may be longer than any other file of a home.
pub(super) fn committee_text(path: &Path) -> Result<String, NodeError> {
    read_of_home(path, |source| NodeError::NoCommittee { path: path.into(), source }).or_else(|error| {
        let is_long = matches!(error, NodeError::TooLong { .. });
        let whole = is_long.then(|| text_file::read(path, borders::MAX_CHARACTERS as u64).ok()).flatten();
        whole.filter(|text| borders::has_borders(text)).ok_or(error)
    })
}

fn generate() -> Result<KeyPair, NodeError> {
    KeyPair::generate().map_err(|error| NodeError::Randomness(error.to_string()))
}

/// Writes a new file with its folder, durably: an empty configuration is a sound one, with other
/// addresses.
fn write(path: &Path, text: &str) -> Result<(), NodeError> {
    create_folder_of(path)?;
    atomic_file::replace(path, text.as_bytes(), 0o644)
        .map_err(|source| NodeError::Write { path: path.into(), source })
}

fn create_folder_of(path: &Path) -> Result<(), NodeError> {
    let folder = path.parent().unwrap_or(path);
    fs::create_dir_all(folder).map_err(|source| NodeError::Write { path: folder.into(), source })
}
