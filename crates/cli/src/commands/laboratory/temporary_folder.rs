//! A temporary directory for one run of a command.

use crate::output::note;
use outvote_operator::medium::unfit;
use std::path::{Path, PathBuf};

/// A directory inside the system's temporary directory. It is removed on drop, unless `mem::forget`
/// prevents that.
pub(crate) struct TemporaryFolder(PathBuf);

impl TemporaryFolder {
    /// Chooses the directory's path without creating it. Warns if the path is on a RAM file system,
    /// where measurements would omit the cost of fsync.
    pub(crate) fn of(command: &str) -> Self {
        let place = std::env::temp_dir();
        if let Some(medium) = unfit(&place).filter(|medium| medium.starts_with("memory")) {
            note(&format!(
                "{} lies in {medium}, where a sync does nothing: on a disk each vote waits for one, and the figures are worse. To measure a \
                 disk, name a folder on it: `TMPDIR=/var/tmp outvote {command}`",
                place.display()
            ));
        }
        Self(place.join(format!("outvote-{command}-{}", std::process::id())))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    /// Returns the subdirectory for one of several clusters.
    pub(crate) fn cluster(&self, number: usize) -> PathBuf {
        self.0.join(format!("cluster-{number}"))
    }
}

impl Drop for TemporaryFolder {
    fn drop(&mut self) {
        // Errors are ignored, since any leftovers are in the system's temporary directory.
        let _ = std::fs::remove_dir_all(&self.0);
    }
}
