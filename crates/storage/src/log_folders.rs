//! The logs of a data folder: one for each epoch, `log` for the first and `log-N` for the others.
//! Each comes whole or not at all, and goes so.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use crate::disk::real::{RealDisk, sync_folder};
use crate::error::StorageError;
use crate::folder::DataFolder;

/// A log that is being made. A crash may leave it.
const DRAFT: &str = "log.new";
/// A log that is being deleted. So may this.
const DISCARDED: &str = "log.old";

impl DataFolder {
    /// Where an epoch's log lies.
    pub fn log_path(&self, epoch: u64) -> PathBuf {
        self.path().join(if epoch == 0 { "log".into() } else { format!("log-{epoch}") })
    }

    /// The folder of an epoch's log; made if it is missing.
    pub fn log_disk_of(&self, epoch: u64) -> Result<RealDisk, StorageError> {
        RealDisk::open(self.log_path(epoch))
    }

    /// The epochs that have a log here, rising.
    pub fn log_epochs(&self) -> Result<Vec<u64>, StorageError> {
        let failed = |error| StorageError::io("list", self.path().display(), &error);
        let mut epochs = Vec::new();
        for entry in fs::read_dir(self.path()).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            let name = entry.file_name();
            let number = name.to_str().and_then(|name| name.strip_prefix("log-")?.parse().ok());
            epochs.extend(Some(number.unwrap_or(0)).filter(|epoch| self.log_path(*epoch) == entry.path()));
        }
        epochs.sort_unstable();
        Ok(epochs)
    }

    /// Makes the log of an epoch that has none, with what `fill` makes durable in it.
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

    /// Deletes an epoch's log. It loses its name first: without its last promise, what a crash
    /// leaves of it could pass for a log that may vote.
    pub fn delete_log(&self, epoch: u64) -> Result<(), StorageError> {
        let discarded = self.path().join(DISCARDED);
        remove(&discarded)?;
        self.rename(&self.log_path(epoch), &discarded)?;
        remove(&discarded)
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<(), StorageError> {
        fs::rename(from, to).map_err(|error| StorageError::io("rename", from.display(), &error))?;
        sync_folder(self.path())
    }
}

fn remove(folder: &Path) -> Result<(), StorageError> {
    let is_gone = |error: io::Error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) };
    fs::remove_dir_all(folder)
        .or_else(is_gone)
        .map_err(|error| StorageError::io("remove", folder.display(), &error))
}
