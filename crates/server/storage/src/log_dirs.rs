//! The log directories, one per epoch: `log` for the first and `log-N` for later ones. Each is
//! created and deleted atomically.

use outvote_directory::ReplicaFile;
use outvote_util::os;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use crate::data_dir::DataDir;
use crate::disk::real::{RealDisk, sync_dir};
use crate::error::StorageError;

/// The temporary name of a log that is being created. A crash may leave it behind.
const DRAFT: &str = ReplicaFile::LogDraft.name();
/// The temporary name of a log that is being deleted. A crash may leave it behind.
const DISCARDED: &str = ReplicaFile::DiscardedLog.name();

/// The name of the first epoch's log, and the start of the others' names.
const LOG: &str = ReplicaFile::Log.name();

/// Returns the path of an epoch's log in the data directory `data`, which need not be locked.
pub fn log_path(data: &Path, epoch: u64) -> PathBuf {
    data.join(if epoch == 0 { LOG.into() } else { format!("{LOG}-{epoch}") })
}

/// Returns the epochs that have a log in the data directory `data`, in ascending order.
pub fn log_epochs(data: &Path) -> Result<Vec<u64>, StorageError> {
    let failed = |error| StorageError::io("list", data.display(), &error);
    let mut epochs = Vec::new();
    for entry in fs::read_dir(data).map_err(failed)? {
        let entry = entry.map_err(failed)?;
        let name = entry.file_name();
        let number = name.to_str().and_then(|name| name.strip_prefix(LOG)?.strip_prefix('-')?.parse().ok());
        epochs.extend(Some(number.unwrap_or(0)).filter(|epoch| log_path(data, *epoch) == entry.path()));
    }
    epochs.sort_unstable();
    Ok(epochs)
}

impl DataDir {
    /// Returns the path of an epoch's log directory.
    pub fn log_path(&self, epoch: u64) -> PathBuf {
        log_path(self.path(), epoch)
    }

    /// Opens an epoch's log directory, creating it if necessary.
    pub fn log_disk_of(&self, epoch: u64) -> Result<RealDisk, StorageError> {
        RealDisk::open(self.log_path(epoch))
    }

    /// Returns the epochs that have a log, in ascending order.
    pub fn log_epochs(&self) -> Result<Vec<u64>, StorageError> {
        log_epochs(self.path())
    }

    /// Atomically creates an epoch's log, which must not exist yet. `fill` writes and syncs its
    /// initial contents.
    pub fn begin_log(
        &self,
        epoch: u64,
        fill: impl FnOnce(RealDisk) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let draft = self.path().join(DRAFT);
        remove(&draft)?;
        fill(RealDisk::open(&draft)?)?;
        self.rename(&draft, &self.log_path(epoch))
    }

    /// Deletes an epoch's log. The directory is renamed first, because a partly deleted log could
    /// lack its last voting state record and appear to allow voting.
    pub fn delete_log(&self, epoch: u64) -> Result<(), StorageError> {
        let discarded = self.path().join(DISCARDED);
        remove(&discarded)?;
        self.rename(&self.log_path(epoch), &discarded)?;
        remove(&discarded)
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<(), StorageError> {
        os::rename(from, to).map_err(|error| StorageError::io("rename", from.display(), &error))?;
        sync_dir(self.path())
    }
}

fn remove(directory: &Path) -> Result<(), StorageError> {
    let is_gone = |error: io::Error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) };
    os::remove_dir_all(directory)
        .or_else(is_gone)
        .map_err(|error| StorageError::io("remove", directory.display(), &error))
}
