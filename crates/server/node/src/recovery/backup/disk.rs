//! Notices when a backup would land on another disk than its owner intends.

use super::error::{BackupError, Cause};
use super::index::is_backup;
use super::record::Record;
use crate::replica_dir::NodeDir;
use outvote_directory::ReplicaFile;
use outvote_util::os::volume_id;
use std::fs;
use std::path::{Path, PathBuf};

/// Returns the real path of `path`, or of its deepest ancestor that exists.
#[must_use]
pub fn existing_part(path: &Path) -> Option<PathBuf> {
    std::path::absolute(path).ok()?.ancestors().find_map(|part| fs::canonicalize(part).ok())
}

/// Returns the directory at which the file system of `path` is mounted.
pub(super) fn mount_point(path: &Path) -> Option<PathBuf> {
    let path = existing_part(path)?;
    let own = volume_id(&path)?;
    path.ancestors().take_while(|above| volume_id(above) == Some(own)).last().map(PathBuf::from)
}

/// Returns true if `dir` is on the same file system as the replica's data.
#[must_use]
pub fn shares_disk(home: &NodeDir, dir: &Path) -> bool {
    volume_id(dir).is_some_and(|own| volume_id(&home.root().join(ReplicaFile::DataFolder)) == Some(own))
}

/// Fails if a new backup would be created below the empty mount point of an earlier backup's disk.
pub(super) fn check_is_mounted(home: &NodeDir, dir: &Path) -> Result<(), BackupError> {
    let Some(path) = existing_part(dir) else { return Ok(()) };
    let Some(mounted) = mount_point(dir) else { return Ok(()) };
    let is_unmounted = |known: &PathBuf| path.starts_with(known) && !mounted.starts_with(known);
    let unmounted = Record::of(home).mount_points.into_iter().find(is_unmounted);
    let Some(point) = unmounted.filter(|_| !is_backup(dir)) else { return Ok(()) };
    let message = format!(
        "no backup was made, because the disk of the earlier backups is not mounted at {}. Mount it. If you no \
         longer use that disk, delete {}",
        point.display(),
        home.root().join(ReplicaFile::LastBackup).display()
    );
    Err(BackupError::new(Cause::Failed, message))
}
