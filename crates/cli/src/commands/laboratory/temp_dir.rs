//! A temporary directory for one run of a command.

use crate::output::note;
use outvote_operator::file_system::unsuitable_file_system;
use std::path::{Path, PathBuf};

/// A directory inside the system's temporary directory. It is removed on drop, unless `mem::forget`
/// prevents that.
pub(crate) struct TempDir(PathBuf);

impl TempDir {
    /// Chooses the directory's path without creating it. Warns if the path is on a RAM file system,
    /// where measurements would omit the cost of fsync.
    pub(crate) fn of(command: &str) -> Self {
        let place = std::env::temp_dir();
        if let Some(medium) = unsuitable_file_system(&place).filter(|medium| medium.starts_with("memory")) {
            note(&format!(
                "warning: {} is in {medium}, where fsync does nothing. On a disk, each vote waits for \
                 an fsync, so real results are slower. To measure a disk, choose a directory on it: \
                 `TMPDIR=/var/tmp outvote {command}`",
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

impl Drop for TempDir {
    fn drop(&mut self) {
        // Errors are ignored, since any leftovers are in the system's temporary directory.
        let _ = std::fs::remove_dir_all(&self.0);
    }
}
