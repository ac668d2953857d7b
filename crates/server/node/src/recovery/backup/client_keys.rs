//! Chooses the files of `client/` that a backup contains.
//!
//! A user's keys open their encrypted conversations, so a backup has them only as long as they are
//! that user's only way into their account. It never has a user's queues.

use super::error::{BackupError, cannot};
use super::{Pace, files};
use outvote_directory::{RECOVERABLE, ReplicaFile};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The extensions of a user's data files whose contents a client sends without being asked again.
const QUEUES: [&str; 3] = ["outbox", "unsent", "uploads"];

/// Returns true if a path in a replica directory is one of a user's queues, a draft of one, or a
/// file in one. Its requests may be committed after the copy was made, and may then be undone. A
/// restored queue would repeat them, and could for example invite a removed member again.
pub(super) fn is_queue(path: &Path) -> bool {
    let entry = path.strip_prefix(ReplicaFile::ClientIdentities).ok().and_then(|rest| rest.iter().next());
    entry.is_some_and(|name| name.to_string_lossy().split('.').skip(1).any(|part| QUEUES.contains(&part)))
}

/// Copies `client/` without the files of the users who can recover otherwise, and adds the names of
/// the files to `copied`. It copies nothing if no user is left.
pub(super) fn copy(
    from: &Path,
    to: &Path,
    pace: Pace<'_>,
    copied: &mut Vec<PathBuf>,
) -> Result<(), BackupError> {
    let identities: &Path = ReplicaFile::ClientIdentities.as_ref();
    let all = entries(from, identities)?;
    let is_needed = |file: &&PathBuf| {
        // The names of a user's files agree up to the first dot.
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        let user = name.split('.').next().unwrap_or_default();
        !all.contains(&identities.join(format!("{user}.{RECOVERABLE}")))
    };
    let mut needed: Vec<PathBuf> = all.iter().filter(is_needed).cloned().collect();
    if !needed.iter().any(|file| file.extension().is_some_and(|extension| extension == "key")) {
        return Ok(());
    }
    let others = entries(from, ReplicaFile::ClientFolder.as_ref())?;
    needed.extend(others.into_iter().filter(|file| file != identities));
    files::create_dir(&to.join(ReplicaFile::ClientFolder))?;
    files::create_dir(&to.join(identities))?;
    needed.iter().try_for_each(|name| files::copy(from, to, name, pace, copied))
}

/// Lists a folder of a replica directory, by paths that are relative to that directory.
fn entries(home: &Path, folder: &Path) -> Result<Vec<PathBuf>, BackupError> {
    let path = home.join(folder);
    let unreadable = cannot("read", &path);
    match fs::read_dir(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        found => {
            let found = found.map_err(unreadable)?;
            found.map(|entry| Ok(folder.join(entry.map_err(unreadable)?.file_name()))).collect()
        }
    }
}
