//! Creates a temporary file that other processes can tell from the leftover of a crash.

use super::lock::{Operation, apply};
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::Path;

/// Creates and locks a temporary file at `place`. Returns `None` if another writer is using that
/// name. Only the holder of the lock may delete or rename the file.
#[cfg(unix)]
pub(crate) fn claim_temporary(place: &Path, mode: u32) -> io::Result<Option<File>> {
    use super::lock::open;
    use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};

    let is_in_place = |file: &File| {
        let identity = |found: fs::Metadata| (found.dev(), found.ino());
        let found = fs::symlink_metadata(place).map(identity).ok();
        found.is_some() && file.metadata().map(identity).ok() == found
    };
    if is_regular_file(place)
        && let Ok(left) = open(place, false)
        && apply(&left, Operation::TryLock).is_ok()
    {
        // No process holds the lock, so the file is left over from a crash, or was just renamed.
        let removed = if is_in_place(&left) { fs::remove_file(place) } else { Ok(()) };
        release_temporary(&left);
        removed?;
    }
    let file = match File::options().write(true).create_new(true).mode(mode).open(place) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => return Ok(None),
        created => created?,
    };
    // Before we locked the file, another process may have mistaken it for a leftover and deleted
    // it.
    let is_taken = matches!(apply(&file, Operation::TryLock), Err(fs::TryLockError::WouldBlock));
    Ok((!is_taken && is_in_place(&file)).then_some(file))
}

/// Creates a temporary file at `place`. Returns `None` if another writer is using that name. The
/// open handle marks the file as used, because a lock would block its readers.
#[cfg(windows)]
pub(crate) fn claim_temporary(place: &Path, _mode: u32) -> io::Result<Option<File>> {
    use std::os::windows::fs::OpenOptionsExt as _;
    const FILE_FLAG_DELETE_ON_CLOSE: u32 = 0x0400_0000;

    if is_regular_file(place) {
        // Without sharing, this opens and deletes the file only if no process has it open.
        let _ = File::options().write(true).share_mode(0).custom_flags(FILE_FLAG_DELETE_ON_CLOSE).open(place);
    }
    // Windows denies access to the name of a directory, and of a file that is just being deleted.
    let is_taken = || !fs::symlink_metadata(place).is_err_and(|error| error.kind() == ErrorKind::NotFound);
    match File::create_new(place) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(None),
        Err(error) if error.kind() == ErrorKind::PermissionDenied && is_taken() => Ok(None),
        created => created.map(Some),
    }
}

/// Ends the claim on a temporary file. Closing it would not release its lock while a child process
/// is between fork and exec, so the finished file would seem to be in use.
pub(crate) fn release_temporary(file: &File) {
    if cfg!(unix) {
        let _ = apply(file, Operation::Unlock);
    }
}

/// Anything else is left alone, because a symbolic link could redirect the write.
fn is_regular_file(place: &Path) -> bool {
    fs::symlink_metadata(place).is_ok_and(|existing| existing.is_file())
}
