//! A private working copy of a backup's settings and keys. The backup itself may be read-only, have
//! damaged or stray files, or lack permissions, so it is never used as a replica directory.

use super::error::{BackupError, Cause, cannot};
use super::{UNPACED, files};
use crate::replica_dir::NodeDir;
use outvote_directory::ReplicaFile;
use outvote_util::os::{self, LOCK_FILE_ENDING, Lock};
use std::fs::{self, TryLockError};
use std::path::{Path, PathBuf};

/// A directory that is deleted when this value is dropped. It lies within the directory that is
/// being restored, so that a killed command leaves no keys anywhere else.
#[derive(Debug)]
pub struct Staging {
    root: PathBuf,
    /// The parents that had to be created, innermost first.
    created: Vec<PathBuf>,
    lock: Option<Lock>,
}

impl Staging {
    /// Creates an empty directory within `target`.
    ///
    /// # Errors
    /// Fails if `target` is not writable, or if another process is restoring it.
    pub fn begin(target: &Path) -> Result<Self, BackupError> {
        let created = target.ancestors().take_while(|path| !path.exists()).map(PathBuf::from).collect();
        fs::create_dir_all(target).map_err(cannot("create", target))?;
        let root = target.join(ReplicaFile::Staging);
        files::create_dir(&root)?;
        let lock = Lock::for_path(&root).map_err(cannot("read", &root))?;
        if root.is_symlink() || matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
            let message = format!("{} is in use. Stop the other restore, or delete it", root.display());
            return Err(BackupError::new(Cause::Refused, message));
        }
        files::remove_stale(&root, |name| name != LOCK_FILE_ENDING)?;
        // A killed command must not leave keys that `git add` would publish.
        files::write_bytes(&root.join(ReplicaFile::GitIgnore), b"*\n")?;
        Ok(Self { root, created, lock: Some(lock) })
    }

    /// Deletes the copy that a killed command has left in `target`.
    pub fn clean_up(target: &Path) {
        if target.join(ReplicaFile::Staging).exists() {
            drop(Self::begin(target));
        }
    }

    /// Returns the directory.
    #[must_use]
    pub fn home(&self) -> NodeDir {
        NodeDir::new(&self.root)
    }
}

impl Drop for Staging {
    fn drop(&mut self) {
        // The next attempt tries again. A parent stays if it has been filled in the meantime.
        if fs::remove_dir_all(&self.root).is_err() {
            // Windows may keep the deleted lock file in the directory until it is closed.
            drop(self.lock.take());
            let _ = os::remove_dir_all(&self.root);
        }
        self.created.iter().for_each(|parent| drop(fs::remove_dir(parent)));
    }
}

/// Durably copies the file or directory with the relative path `name`, if it exists, from one
/// directory to another. Only the owner can read the copy.
///
/// # Errors
/// Fails if a file cannot be read or written.
pub fn copy_entry(from: &Path, to: &Path, name: &Path) -> Result<(), BackupError> {
    let mut parent = to.to_path_buf();
    for part in name.parent().into_iter().flatten() {
        parent.push(part);
        files::create_dir(&parent)?;
    }
    files::copy(from, to, name, UNPACED, &mut Vec::new())
}
