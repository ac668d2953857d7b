//! Deletes the consensus key of a replica that has left the committee (H21). The key could
//! otherwise sign messages for its old epoch forever.

use std::fs;
use std::io;
use std::path::Path;

/// Deletes the key file and logs the result. If `path` is a symbolic link, the file that it points
/// to is deleted as well.
pub(crate) fn delete(path: &Path) {
    // An earlier run has deleted it.
    if !path.exists() {
        return;
    }
    let file = fs::canonicalize(path).unwrap_or_else(|_| path.into());
    // The target goes first. If it cannot be deleted, the link still shows where the key is.
    let deleted = remove(&file).and_then(|()| if path.is_symlink() { remove(path) } else { Ok(()) });
    match deleted {
        Ok(()) => tracing::info!(file = %file.display(),
            "the current members have the state, so this former member's consensus key file was deleted. Also destroy every \
             backup, hard link or other copy of that file, because the key can still sign for its old committee"
        ),
        Err(error) => tracing::error!(file = %file.display(),
            %error,
            "cannot delete this former member's consensus key. Delete that file and every backup of it by hand, because the key \
             can still sign for its old committee"
        ),
    }
}

fn remove(path: &Path) -> io::Result<()> {
    fs::remove_file(path)?;
    outvote_util::fs::sync_directory(path.parent().unwrap_or(path))
}
