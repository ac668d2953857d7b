//! Atomic writes and size-limited reads of small files.

use crate::error::Error;
use outvote_util::fs::atomic_file;
use outvote_util::fs::text_file::{self, TextFileError};
use outvote_util::os::{self, UnixMode as _};
use std::fs::{self, DirBuilder, File};
use std::io;
use std::path::Path;
use std::time::SystemTime;

/// The size limit of a file with secret keys in bytes, which is enough for a million keys.
pub const SECRETS_BYTES_MAX: u64 = 256 << 20;
/// The size limit of a file in which the program notes a single name or number, in bytes.
pub(crate) const NOTE_BYTES_MAX: u64 = 4096;

/// Creates a directory, with any missing parents, that only its owner can access.
pub fn create_private_dir(path: &Path) -> Result<(), Error> {
    DirBuilder::new()
        .recursive(true)
        .unix_mode(0o700)
        .create(path)
        .map_err(|error| cannot("create", path, &error))
}

/// Atomically replaces a file, making it readable only by its owner. It writes and syncs a
/// temporary file, renames it, and syncs the directory.
pub fn replace(path: &Path, content: &[u8]) -> Result<(), Error> {
    put(path, content, 0o600)
}

/// Like [`replace`], but makes the file readable by everybody.
pub fn replace_public(path: &Path, content: &[u8]) -> Result<(), Error> {
    put(path, content, 0o644)
}

fn put(path: &Path, content: &[u8], mode: u32) -> Result<(), Error> {
    atomic_file::replace(path, content, mode).map_err(|error| cannot("write", path, &error))
}

/// Returns true if the file exists. Missing permission is an error, so that it is not mistaken for
/// a missing file.
pub fn exists(path: &Path) -> Result<bool, Error> {
    match fs::metadata(path) {
        Ok(found) => Ok(found.is_file()),
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Err(access_denied(path)),
        Err(_) => Ok(false),
    }
}

/// Returns the error for a path that this user may not access, naming the directory responsible and
/// its owner.
pub fn access_denied(path: &Path) -> Error {
    let Some(user) = os::user_id() else {
        return cannot("access", path, &io::ErrorKind::PermissionDenied.into());
    };
    // The deepest ancestor whose metadata is readable is the one that denies access.
    let found = path.ancestors().find_map(|place| Some((place, os::owner(&fs::metadata(place).ok()?))));
    let (path, owner) = found.unwrap_or((path, None));
    Error::AccessDenied { path: path.into(), owner, user }
}

fn read_error(path: &Path, source: io::Error) -> Error {
    Error::Read { path: path.into(), source }
}

fn invalid(path: &Path, reason: impl Into<String>) -> Error {
    Error::InvalidFile { path: path.into(), reason: reason.into() }
}

/// Reads a text file of at most `bytes_max` bytes.
pub fn read(path: &Path, bytes_max: u64) -> Result<String, Error> {
    text_file::read(path, bytes_max).map_err(|error| match error {
        TextFileError::System(error) => read_error(path, error),
        defect => invalid(path, format!("{defect}. Check that it is the right file")),
    })
}

/// Reads a file that only saves the program some work. Returns `None` if the file is missing,
/// unreadable or longer than [`SECRETS_BYTES_MAX`].
#[must_use]
pub fn read_cache(path: &Path) -> Option<Vec<u8>> {
    text_file::read_bytes(path, SECRETS_BYTES_MAX).ok()
}

/// Reads a file with secrets, or returns `None` if it does not exist. Like any key file, it is
/// rejected if other users can read it.
pub fn read_secret(path: &Path) -> Result<Option<String>, Error> {
    let file = match File::open(path) {
        Ok(file) => file,
        // Only these errors mean that the file is missing. Treating others the same way could
        // overwrite existing keys.
        Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => {
            return Ok(None);
        }
        Err(error) => return Err(read_error(path, error)),
    };
    // Check the open file instead of the path, so that it cannot be swapped between the check and
    // the read.
    let metadata = file.metadata().map_err(|error| read_error(path, error))?;
    if !metadata.is_file() {
        return Err(invalid(
            path,
            "it should be a file with secret keys, but is not a regular file. Move it away",
        ));
    }
    if let Some(mode) = os::mode(&metadata).filter(|mode| mode & 0o077 != 0) {
        return Err(Error::SecretExposed { path: path.into(), mode });
    }
    if os::is_outside_profile(path) {
        return Err(Error::KeyFile(outvote_crypto::KeyFileError::OutsideProfile { path: path.into() }));
    }
    text_file::read_open(file, SECRETS_BYTES_MAX).map(Some).map_err(|error| match error {
        TextFileError::System(error) => read_error(path, error),
        defect => {
            invalid(path, format!("it is damaged ({defect}). Restore it from a backup, or its keys are lost"))
        }
    })
}

/// Returns the error for a failed file operation. `action` is the verb, such as "write" or "open".
pub fn cannot(action: &'static str, path: &Path, error: &io::Error) -> Error {
    // `io::Error` is not `Clone`.
    Error::Io { action, path: path.into(), source: io::Error::new(error.kind(), error.to_string()) }
}

/// Returns a file's modification time, or `None` if it does not exist.
pub(crate) fn written_at(path: &Path) -> Option<SystemTime> {
    fs::metadata(path).and_then(|file| file.modified()).ok()
}
