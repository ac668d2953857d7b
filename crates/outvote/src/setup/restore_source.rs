//! Checks a backup, or a plain copy of `config` and `keys`, and turns it into a replica directory.

use super::listening::follow_address;
use super::{Refusal, SetupError, files};
use outvote_crypto::{KeyFile, KeyPair, KeyRole};
use outvote_directory::ReplicaFile;
use outvote_directory::restore::{Contents, Source};
use outvote_node::backup::{self, Backup, Staging, copy_entry};
use outvote_node::joining::Confirmation;
use outvote_node::new_directory::{self, NewDirectory};
use outvote_node::{NodeDir, NodeError, Settings, load_committee, renewal};
use outvote_session::CommitteeFile;
use outvote_session::committee_file::machine_names;
use outvote_transport::overlay::{key_address, key_in_address};
use outvote_types::PublicKey;
use std::path::Path;

/// A verified backup with a usable working copy of its settings and keys.
#[derive(Debug)]
pub struct OpenedBackup {
    /// The backup.
    pub backup: Backup,
    /// True if the working copy has new keys, which are no member's.
    pub has_lost_keys: bool,
}

/// The keys and settings of a member.
#[derive(Debug)]
pub struct RestoreSource {
    /// The directory that the owner has named.
    pub source: NodeDir,
    /// Its working copy, unless it is restored in place.
    pub home: NodeDir,
    /// The latest committee in `home`.
    pub file: CommitteeFile,
    /// The member's index in `file`, unless it joined after that file was written.
    pub index: Option<usize>,
    /// The whole backup, unless this is a plain copy.
    pub verified: Option<Backup>,
    /// The member's consensus key.
    key: PublicKey,
    has_lost_keys: bool,
    /// Holds the working copy of a plain copy.
    _staging: Option<Staging>,
}

impl RestoreSource {
    /// Checks `source`, and makes a working copy of it within `target`. `open` does that for a
    /// whole backup.
    pub(super) fn stage<E: From<SetupError>>(
        source: NodeDir,
        target: &NodeDir,
        open: impl FnOnce(&Path) -> Result<OpenedBackup, E>,
    ) -> Result<Self, E> {
        if backup::is_backup(source.root()) {
            let OpenedBackup { backup, has_lost_keys } = open(source.root())?;
            let copy = Self::open(backup.home())?;
            return Ok(Self { source, verified: Some(backup), has_lost_keys, ..copy });
        }
        check_settings(&source)?;
        let staging = Staging::begin(target.root()).map_err(SetupError::of_backup)?;
        copy_settings(&source, &staging.home())?;
        let copy = Self::open(staging.home())?;
        Ok(Self { source, _staging: Some(staging), ..copy })
    }

    /// Checks everything that can be checked without the other replicas.
    ///
    /// # Errors
    /// Fails if the settings, the committee file or the keys are missing or invalid.
    pub fn open(home: NodeDir) -> Result<Self, SetupError> {
        check_settings(&home)?;
        let file = load_committee(&home.present_committee())?;
        let keys = consensus_keys(&home)?;
        let index_of =
            |key: &PublicKey| file.committee.members.iter().position(|one| one.consensus_key == *key);
        let key =
            keys.iter().find(|key| index_of(key).is_some()).or(keys.last()).copied().unwrap_or_default();
        let index = index_of(&key);
        Ok(Self {
            source: home.clone(),
            home,
            file,
            key,
            index,
            verified: None,
            has_lost_keys: false,
            _staging: None,
        })
    }

    /// Reads the working copy's committee again, because a roll call may have found a later one.
    ///
    /// # Errors
    /// See [`RestoreSource::open`].
    pub fn reload_committee(self) -> Result<Self, SetupError> {
        let Self { file, key, index, .. } = Self::open(self.home.clone())?;
        Ok(Self { file, key, index, ..self })
    }

    pub(super) fn facts(&self, fits_program: bool) -> Source {
        let contents = match &self.verified {
            None => Contents::KeysOnly,
            Some(_) if self.has_lost_keys => Contents::HistoryOnly,
            Some(_) => Contents::Whole,
        };
        let is_alone = (self.index.is_some() || self.has_lost_keys) && self.file.committee.members.len() == 1;
        Source { contents, is_alone, fits_program }
    }

    /// Returns true if `home` is an earlier attempt to restore this backup.
    pub(super) fn is_copied_to(&self, home: &NodeDir) -> Result<bool, SetupError> {
        let keys = consensus_keys(home)?;
        let is_copied = if self.has_lost_keys {
            // Each attempt generates other keys.
            let committee = &self.file.committee;
            home.lineage()?.present() == committee && !keys.iter().any(|key| committee.has_key(key))
        } else {
            keys.contains(&self.key)
        };
        Ok(is_copied)
    }

    /// Fills an empty directory. If this is interrupted, the next attempt starts again.
    pub(super) fn copy_to(&self, home: &NodeDir) -> Result<(), SetupError> {
        if has_only_unused_keys(home) {
            new_directory::abandon(home.root())?;
        }
        let mut directory = NewDirectory::begin(home.root(), is_restored_entry)?;
        copy_settings(&self.home, home)?;
        // The state comes from the other replicas, but the blobs need not cross the network again.
        self.verified.iter().try_for_each(|backup| backup.copy_blobs(home)).map_err(SetupError::of_backup)?;
        directory.finish()?;
        directory.keep();
        Ok(())
    }

    /// Gives this directory new keys. It keeps its address, unless the owner names another one.
    pub(super) fn renew_keys(
        &self,
        moved: Option<&str>,
        link_key: Option<KeyPair>,
    ) -> Result<(), SetupError> {
        let (address, http, name) = self.address()?;
        moved.map_or(Ok(()), |new| follow_address(&self.home, &address, new))?;
        let address = moved.map_or(address, String::from);
        if address.is_empty() {
            let remedy = "Pass it to `Restore::address`";
            return Err(SetupError::Refused(
                Refusal::InvalidInput,
                format!("this backup records no address. {remedy}"),
            ));
        }
        if files::exists(&self.home.consensus_key())?
            && consensus_keys(&self.home)?.first() != Some(&self.key)
        {
            renewal::set_key_aside(&self.home)?;
        }
        Ok(renewal::renew_keys(&self.home, link_key, |link_key| {
            let address = if key_in_address(&address).is_some() { key_address(&link_key) } else { address };
            self.home.note_address(&address, &http, &name)
        })?)
    }

    /// Returns the member's address, the address of its web app, and its name.
    fn address(&self) -> Result<(String, String, String), SetupError> {
        let Some(index) = self.index else { return Ok(self.home.saved_address().unwrap_or_default()) };
        let names = machine_names(&files::read_committee_text(&self.home.present_committee())?);
        let own = |all: &[String]| all.get(index).cloned().unwrap_or_default();
        Ok((own(&self.file.addresses), own(&self.file.http), own(&names)))
    }
}

/// Returns the directory's consensus key, and then those from before an unfinished restore. The
/// list is never empty.
pub(super) fn consensus_keys(home: &NodeDir) -> Result<Vec<PublicKey>, NodeError> {
    let path = home.consensus_key();
    let previous = renewal::previous_keys(home)?;
    let is_needed = previous.is_empty() || files::exists(&path)?;
    let own = is_needed.then(|| KeyFile::load(&path, KeyRole::Consensus)).transpose()?;
    Ok(own.iter().chain(&previous).map(KeyPair::public_key).collect())
}

/// H29: returns true if `gather` has created this directory, but its owner has never agreed to join
/// a cluster. No cluster can count on its keys, so a restore replaces them.
#[must_use]
pub fn has_only_unused_keys(home: &NodeDir) -> bool {
    use ReplicaFile as File;
    let root = home.root();
    let signs_of_use = [File::InstalledCommittee, File::CurrentCommittee, File::State, File::ClientFolder];
    // Deleting a link to another disk would move the replica to this one.
    let folders = [File::ConfigFolder, File::KeysFolder, File::DataFolder];
    Confirmation::load(root) == Confirmation::Pending
        && !signs_of_use.iter().any(|file| root.join(file).symlink_metadata().is_ok())
        && !folders.iter().any(|folder| root.join(folder).is_symlink())
        && new_directory::unexpected_entry(root, is_restored_entry).is_ok_and(|entry| entry.is_none())
}

/// Returns true if a restore creates an entry with this name in the replica directory.
#[must_use]
pub fn is_restored_entry(name: &str) -> bool {
    ReplicaFile::restored().any(|file| Path::new(file.path()).starts_with(name))
}

fn check_settings(home: &NodeDir) -> Result<(), SetupError> {
    if !files::exists(&home.committee())? {
        return Err(SetupError::Refused(
            Refusal::NoReplica,
            format!(
                "{} has no config/committee.toml. Pass a backup, or a directory with copies of the replica's \
             `config` and `keys`",
                home.root().display()
            ),
        ));
    }
    Settings::load(&home.config())?;
    Ok(home.lineage().map(drop)?)
}

fn copy_settings(from: &NodeDir, to: &NodeDir) -> Result<(), SetupError> {
    let copy = |file: ReplicaFile| copy_entry(from.root(), to.root(), file.as_ref());
    ReplicaFile::restored().try_for_each(copy).map_err(SetupError::of_backup)
}
