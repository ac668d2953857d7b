//! Remembers a replica's last backups in `data/backup.json`, for `status`, `doctor` and the next
//! backup.

use super::error::BackupError;
use super::index::{Index, Summary};
use super::{disk, files};
use crate::replica_dir::NodeDir;
use crate::text_file;
use outvote_directory::ReplicaFile;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The number of backups that a replica recognises, so that it can use several disks in turn.
const VERIFIED_MAX: usize = 32;

/// A completed backup.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LastBackup {
    /// The backup directory.
    pub dir: PathBuf,
    /// The backup's description.
    #[serde(flatten)]
    pub summary: Summary,
}

/// What a replica directory knows about its backups.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Record {
    /// The last completed backup.
    pub last: Option<LastBackup>,
    /// The error of the daily backup, if no backup has succeeded since.
    pub failure: Option<String>,
    /// Where the disks of the completed backups were mounted.
    #[serde(default)]
    pub(super) mount_points: BTreeSet<PathBuf>,
    /// The digests of the indexes of the last completed backups, newest first.
    #[serde(default)]
    verified: Vec<String>,
}

impl Record {
    /// Reads the record. A missing or unreadable one is empty.
    #[must_use]
    pub fn of(home: &NodeDir) -> Self {
        let text = text_file::read_small(&home.root().join(ReplicaFile::LastBackup)).unwrap_or_default();
        serde_json::from_str(&text).unwrap_or_default()
    }

    /// Returns true if this replica has written `index`, and so has verified the files that have
    /// its checksums. Any other index proves nothing, because a forger can correct checksums.
    pub(super) fn has_verified(&self, index: &Index) -> bool {
        self.verified.contains(&index.digest())
    }

    pub(super) fn note_success(home: &NodeDir, dir: &Path, index: &Index) {
        let last = LastBackup {
            dir: std::path::absolute(dir).unwrap_or_else(|_| dir.into()),
            summary: index.summary.clone(),
        };
        let Self { mut mount_points, mut verified, .. } = Self::of(home);
        mount_points.extend(disk::mount_point(dir).filter(|point| point.to_str().is_some()));
        verified.insert(0, index.digest());
        verified.truncate(VERIFIED_MAX);
        Self { last: Some(last), failure: None, mount_points, verified }.save(home);
    }

    pub(super) fn note_failure(home: &NodeDir, error: &BackupError) {
        Self { failure: Some(error.to_string()), ..Self::of(home) }.save(home);
    }

    fn save(&self, home: &NodeDir) {
        let json = serde_json::to_vec(self).unwrap_or_default();
        if let Err(error) = files::write_bytes(&home.root().join(ReplicaFile::LastBackup), &json) {
            tracing::warn!(%error, "the replica directory will not record the latest backup");
        }
    }
}
