//! The layout of a client directory.

use crate::committee_file::{OF_CLUSTER, committee_text, load_verified};
use crate::error::Error;
use crate::files::{self, written_at};
use outvote_client::{Connector, Transport};
use outvote_directory::ReplicaFile;
use outvote_session::committee_file::machine_names;
use outvote_session::{CommitteeFile, handovers_in};
use outvote_types::handover::origin_of;
use outvote_types::{Digest, Handovers, SequenceOffset};
use std::path::{Path, PathBuf};

/// A directory from which a client talks to a cluster: a client's own directory, a replica
/// directory, or the directory of a whole demo cluster.
#[derive(Clone, Debug)]
pub struct ClientDir {
    path: PathBuf,
    is_for_replica: bool,
    connector: Connector,
}

impl From<&Self> for ClientDir {
    fn from(dir: &Self) -> Self {
        dir.clone()
    }
}

impl<P: AsRef<Path>> From<P> for ClientDir {
    fn from(path: P) -> Self {
        Self::new(path.as_ref())
    }
}

impl ClientDir {
    /// Refers to the directory at `path`, which need not exist yet.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into(), is_for_replica: false, connector: Connector::default() }
    }

    /// Like [`ClientDir::new`], but talks to the cluster of the directory's replica, even if the
    /// directory's users have followed a successor.
    pub fn of_replica(path: impl Into<PathBuf>) -> Self {
        Self { is_for_replica: true, ..Self::new(path) }
    }

    /// Reaches the cluster's replicas through `transport` instead of TCP.
    #[must_use]
    pub fn transport(self, transport: impl Transport) -> Self {
        self.through(Connector::new(transport))
    }

    /// Like `transport`, for one that is already in its internal form.
    #[doc(hidden)]
    #[must_use]
    pub fn through(self, connector: Connector) -> Self {
        Self { connector, ..self }
    }

    /// Returns the way in which this directory's clients reach replicas.
    #[doc(hidden)]
    pub const fn connector(&self) -> &Connector {
        &self.connector
    }

    /// Returns true if this is the directory of one replica.
    pub fn has_replica(&self) -> bool {
        self.path.join(ReplicaFile::InstalledCommittee).exists()
    }

    /// Returns true if the users have followed a successor without the directory's replica.
    pub fn has_left_replica(&self) -> bool {
        !self.is_for_replica && self.path.join(ReplicaFile::FollowedCommittee).exists()
    }

    /// Returns true if the directory contains no replica of its users' cluster. A replica gets its
    /// committee file from its operator, and never from a link.
    pub fn is_client_only(&self) -> bool {
        self.has_left_replica()
            || self.replica_dirs().iter().all(|replica| !replica.join(ReplicaFile::ConfigFolder).exists())
    }

    /// Switches the directory's users to another cluster. A replica's own files stay unchanged.
    pub(crate) fn switch_committee(&self, text: &str) -> Result<(), Error> {
        if !self.has_replica() && !self.has_left_replica() {
            return self.install_committee(text);
        }
        let path = self.path.join(ReplicaFile::FollowedCommittee);
        path.parent().map_or(Ok(()), files::create_private_dir)?;
        files::replace_public(&path, text.as_bytes())
    }

    /// Creates the directory if necessary, and writes its committee file.
    pub fn install_committee(&self, text: &str) -> Result<(), Error> {
        files::create_private_dir(&self.path)?;
        files::replace_public(&self.path.join(OF_CLUSTER), text.as_bytes())
    }

    /// Returns the web app's URL that [`ClientDir::set_web_address`] stored.
    pub fn web_address(&self) -> Option<String> {
        files::read(&self.path.join(ReplicaFile::ClientWebAddress), files::NOTE_BYTES_MAX)
            .ok()
            .map(|url| url.trim().into())
    }

    /// Stores the URL that the user's link led to, for the links that they make later.
    pub fn set_web_address(&self, url: &str) -> Result<(), Error> {
        let path = self.path.join(ReplicaFile::ClientWebAddress);
        path.parent().map_or(Ok(()), files::create_private_dir)?;
        files::replace(&path, format!("{url}\n").as_bytes())
    }

    /// Returns true if a committee file has been installed in this directory.
    pub fn has_committee(&self) -> Result<bool, Error> {
        Ok(self.has_left_replica()
            || files::exists(&self.path.join(OF_CLUSTER))?
            || files::exists(&self.path.join(ReplicaFile::InstalledCommittee))?)
    }

    /// The IDs of this cluster and of the earlier clusters whose state it took over.
    pub fn cluster_ids(&self) -> Result<Vec<Digest>, Error> {
        let mut clusters = vec![self.committee()?.committee.cluster_id()];
        clusters.extend(self.handovers().iter().map(|handover| handover.record.committee.cluster_id()));
        Ok(clusters)
    }

    /// Returns the latest committee that the files in this directory prove.
    pub fn committee(&self) -> Result<CommitteeFile, Error> {
        Ok(load_verified(&self.committee_path()?)?.file.clone())
    }

    /// Returns the handovers from earlier clusters, latest first. The list is empty unless the
    /// cluster started from a snapshot.
    pub fn handovers(&self) -> Handovers {
        let text = self.installed_path().and_then(|path| committee_text(&path));
        text.map(|text| handovers_in(&text)).unwrap_or_default()
    }

    /// Returns the point from which the application's block numbers continue.
    pub fn origin(&self) -> SequenceOffset {
        origin_of(&self.handovers())
    }

    /// Returns each replica's machine name, if the committee file has one.
    pub fn machine_names(&self) -> Vec<String> {
        let text = self.committee_path().and_then(|path| committee_text(&path));
        text.map(|text| machine_names(&text)).unwrap_or_default()
    }

    /// Returns the path of the latest committee file whose proof chain includes the installed
    /// committee (H12). If two files have the same committee, the more recently written one wins,
    /// because it has the newer addresses.
    pub fn committee_path(&self) -> Result<PathBuf, Error> {
        let installed = self.installed_path()?;
        let of_replicas = self.replica_dirs().into_iter().map(|dir| dir.join(ReplicaFile::CurrentCommittee));
        let saved: Vec<_> =
            of_replicas.chain([self.saved_committee_path()]).filter(|path| path.is_file()).collect();
        if saved.is_empty() {
            return Ok(installed);
        }
        // Return an invalid file unchanged, so that the caller reports the error when reading it.
        let Ok(known) = load_verified(&installed) else { return Ok(installed) };
        let known = &known.lineage;
        let proven = saved.into_iter().filter_map(|path| {
            let lineage = &load_verified(&path).ok()?.lineage;
            let is_later = lineage.committee(known.epoch()) == Some(known.present());
            is_later.then(|| (lineage.epoch(), written_at(&path), path))
        });
        Ok(proven.fold((known.epoch(), written_at(&installed), installed), Ord::max).2)
    }

    /// Returns the path at which clients save the committee after following a membership change.
    pub fn saved_committee_path(&self) -> PathBuf {
        self.path.join(ReplicaFile::ClientCommittee)
    }

    /// Returns the possible replica directories: this directory and its `replica-*` subdirectories.
    pub fn replica_dirs(&self) -> Vec<PathBuf> {
        let entries = std::fs::read_dir(&self.path).into_iter().flatten().flatten();
        let within = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with("replica-"));
        let mut dirs: Vec<_> = within.map(|entry| entry.path()).chain([self.path.clone()]).collect();
        dirs.sort();
        dirs
    }

    /// Returns the path of the committee file that was installed in this cluster or replica
    /// directory.
    fn installed_path(&self) -> Result<PathBuf, Error> {
        if self.has_left_replica() {
            return Ok(self.path.join(ReplicaFile::FollowedCommittee));
        }
        for path in [self.path.join(OF_CLUSTER), self.path.join(ReplicaFile::InstalledCommittee)] {
            if files::exists(&path)? {
                return Ok(path);
            }
        }
        Err(Error::NoCommittee { dir: self.path.clone() })
    }

    /// Returns the path of a file or folder that the application keeps for all identities. A
    /// replica's backups include it. Outvote's own names here are `identities`, `committee.toml`,
    /// `web-address`, `earlier-clusters`, `overlay.toml`, `peers`, `address-records` and `seen*`.
    pub fn application_path(&self, name: &str) -> PathBuf {
        self.path.join(ReplicaFile::ClientFolder).join(name)
    }

    /// Returns the directory's path.
    pub fn path(&self) -> &Path {
        &self.path
    }
}
