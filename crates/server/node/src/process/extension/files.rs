//! An application's own files in the replica directory.

use crate::process::locked;
use outvote_directory::{Entry, Forgetting, ReplicaFile, Successor};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

/// The registered files of the data folder, by their names.
static IN_DATA_FOLDER: Mutex<BTreeMap<&str, AppFile>> = Mutex::new(BTreeMap::new());

/// A file or folder that an application keeps in the replica directory, outside the replicated
/// state. The constructor decides how the commands treat it.
///
/// The same treatment applies to every entry whose name begins with this name, such as a draft.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AppFile {
    folder: ReplicaFile,
    name: &'static str,
    forgetting: Forgetting,
}

impl AppFile {
    /// A secret in `keys/`, a folder that only the directory's owner can open. A backup copies the
    /// file, a restore returns it, and it stays when the directory continues in a successor
    /// cluster.
    #[must_use]
    pub const fn secret(name: &'static str) -> Self {
        Self { folder: ReplicaFile::KeysFolder, name, forgetting: Forgetting::NoHistory }
    }

    /// Data in `data/` that is valid in one cluster only, and that the application can do without
    /// or get again. A backup omits it, and a successor cluster starts without it, because it moves
    /// to the folder of the retired cluster.
    #[must_use]
    pub const fn cache(name: &'static str) -> Self {
        Self { folder: ReplicaFile::DataFolder, name, forgetting: Forgetting::NoHistory }
    }

    /// Like [`Self::cache`], for data that contains users' commands. The application erases the old
    /// ones while it runs, and a replica with `limits.forget_after` deletes a retired copy once it
    /// is old.
    #[must_use]
    pub const fn cache_of_commands(name: &'static str) -> Self {
        Self { forgetting: Forgetting::ByWriter, ..Self::cache(name) }
    }

    /// Returns the file's path in the replica directory `home`.
    #[must_use]
    pub fn path(self, home: &Path) -> PathBuf {
        home.join(self.folder).join(self.name)
    }
}

/// Tells this process about an application's files. Registering a file again changes nothing.
///
/// # Panics
/// Panics unless each name is a plain file name that none of the replica's own files could have.
pub fn register_files(files: &[AppFile]) {
    for &file in files {
        let AppFile { folder, name, .. } = file;
        let path = format!("{folder}/{name}");
        let overlaps = ReplicaFile::ALL.iter().any(|own| own.path().starts_with(&path));
        assert!(
            !overlaps && folder.child(name) == folder && !name.contains(['/', '\\']),
            "{path} is not a free file name in the replica directory: choose another name"
        );
        if folder == ReplicaFile::DataFolder {
            locked(&IN_DATA_FOLDER).insert(name, file);
        }
    }
}

/// Returns the row for the entry with this name in `folder`, which may be the application's.
pub(crate) fn entry_in(folder: ReplicaFile, name: &str) -> Entry {
    let own = folder.child(name);
    let files = locked(&IN_DATA_FOLDER);
    // Of the names that begin this one, the longest is the last.
    match files.values().rfind(|file| file.folder == own && name.starts_with(file.name)) {
        Some(file) => Entry { successor: Successor::Retired, forgetting: file.forgetting, ..*own.entry() },
        None => *own.entry(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_overlaps_with_a_file_of_the_replica_is_refused() {
        for name in ["log", "log-of-prices", "stat", "", "../prices"] {
            let registered = std::panic::catch_unwind(|| register_files(&[AppFile::cache(name)]));
            assert!(registered.is_err(), "{name}");
        }
    }
}
