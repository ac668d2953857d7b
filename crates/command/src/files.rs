//! Atomic writes and size-limited reads of small files.

use crate::failure::Failure;
use outvote_crypto::shell::shell_word;
use outvote_node::atomic_file;
use outvote_node::text_file::{self, Unread};
use rustix::process::geteuid;
use std::fmt::Display;
use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::Path;

/// The size limit of a configuration file in bytes, which matches the replica's own limit.
pub const CONFIG_BYTES_MAX: u64 = 1 << 20;
/// The size limit of a file with secret keys in bytes, which is enough for a million imported
/// nicks.
pub const SECRETS_BYTES_MAX: u64 = 256 << 20;
/// The size limit of a file in which the program notes a single name or number, in bytes.
pub(crate) const NOTE_BYTES_MAX: u64 = 4096;
/// The maximum number of JSON values in a receipt or a piece of evidence. Parsed values take many
/// times the memory of their text.
const PROOF_VALUES_MAX: usize = 200_000;

/// Creates a directory, with any missing parents, that only its owner can access.
pub fn create_private_folder(path: &Path) -> Result<(), Failure> {
    DirBuilder::new().recursive(true).mode(0o700).create(path).map_err(|error| cannot("create", path, &error))
}

/// Atomically replaces a file, making it readable only by its owner. It writes and syncs a
/// temporary file, renames it, and syncs the directory.
pub fn replace(path: &Path, content: &[u8]) -> Result<(), Failure> {
    put(path, content, 0o600)
}

/// Like [`replace`], but makes the file readable by everybody.
pub fn replace_public(path: &Path, content: &[u8]) -> Result<(), Failure> {
    put(path, content, 0o644)
}

fn put(path: &Path, content: &[u8], mode: u32) -> Result<(), Failure> {
    atomic_file::replace(path, content, mode).map_err(|error| cannot("write", path, &error))
}

/// Returns true if the file exists. Missing permission is an error, so that it is not mistaken for
/// a missing file.
pub fn is_there(path: &Path) -> Result<bool, Failure> {
    match fs::metadata(path) {
        Ok(found) => Ok(found.is_file()),
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Err(closed(path)),
        Err(_) => Ok(false),
    }
}

/// Returns the error for a path that this user may not access, naming the directory responsible and
/// its owner.
pub fn closed(path: &Path) -> Failure {
    let us = geteuid().as_raw();
    // The deepest ancestor whose metadata is readable is the one that denies access.
    let shown = path.ancestors().find_map(|place| Some((place, fs::metadata(place).ok()?.uid())));
    let what = shown.map_or_else(
        || path.display().to_string(),
        |(place, owner)| format!("{}, which belongs to user {owner},", place.display()),
    );
    Failure::usage(format!(
        "{what} is closed to user {us}: run this as its owner (`sudo -u`), make this user its owner (`chown`), or name another folder \
         with --home"
    ))
}

fn unread(path: &Path, error: &io::Error) -> Failure {
    Failure::usage(format!("cannot read {}: {error}: check the path", path.display()))
}

/// Reads a text file of at most `bytes_max` bytes.
pub fn read(path: &Path, bytes_max: u64) -> Result<String, Failure> {
    text_file::read(path, bytes_max).map_err(|error| match error {
        Unread::System(error) => unread(path, &error),
        unfit => Failure::usage(format!("cannot use {}: {unfit}; is it the right file?", path.display())),
    })
}

/// Reads a file that only saves the program some work. Returns `None` if the file is missing,
/// unreadable or longer than [`SECRETS_BYTES_MAX`].
#[must_use]
pub fn read_cache(path: &Path) -> Option<Vec<u8>> {
    text_file::read_bytes(path, SECRETS_BYTES_MAX).ok()
}

/// Reads a receipt or a piece of evidence. A file that cannot be one fails with exit code 1, as an
/// invalid proof does.
pub fn read_proof(path: &Path, bytes_max: usize) -> Result<String, Failure> {
    let no_proof = |why: &dyn Display| {
        Failure::failed(format!("{} is no proof: {why}; is it the right file?", path.display()))
    };
    // If an editor saved it as UTF-16, each character takes two bytes.
    let text = text_file::read(path, 2 * bytes_max as u64 + 2).map_err(|error| match error {
        Unread::System(error) => unread(path, &error),
        unfit => no_proof(&unfit),
    })?;
    if text.bytes().filter(|byte| matches!(byte, b',' | b'[' | b'{')).count() > PROOF_VALUES_MAX {
        return Err(no_proof(&format!("it has more than {PROOF_VALUES_MAX} JSON values")));
    }
    Ok(text)
}

/// Reads a file with secrets, or returns `None` if it does not exist. Like any key file, it is
/// rejected if other users can read it.
pub fn read_secret(path: &Path) -> Result<Option<String>, Failure> {
    let shown = path.display();
    let file = match File::open(path) {
        Ok(file) => file,
        // Only these errors mean that the file is missing. Treating others the same way could
        // overwrite existing keys.
        Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => {
            return Ok(None);
        }
        Err(error) => return Err(unread(path, &error)),
    };
    // Check the open file instead of the path, so that it cannot be swapped between the check and
    // the read.
    let metadata = file.metadata().map_err(|error| unread(path, &error))?;
    if !metadata.is_file() {
        return Err(Failure::usage(format!(
            "{shown} ought to be a file with secret keys and is none: move it away"
        )));
    }
    let mode = metadata.mode();
    if mode & 0o077 != 0 {
        let mode = mode & 0o7777;
        return Err(Failure::usage(format!(
            "{shown} holds secret keys and its mode is {mode:04o}, so others may read it: run `chmod 600 {}`",
            shell_word(path)
        )));
    }
    text_file::read_open(file, SECRETS_BYTES_MAX).map(Some).map_err(|error| match error {
        Unread::System(error) => unread(path, &error),
        unfit => Failure::usage(format!(
            "{shown} is damaged: {unfit}; put it back from a copy. Without it, the keys in it are lost"
        )),
    })
}

/// Returns the error for a failed file operation. `doing` is the verb, such as "write" or "open".
pub fn cannot(doing: &str, path: &Path, error: &io::Error) -> Failure {
    let path = path.display();
    Failure::failed(format!(
        "cannot {doing} {path}: {error}: check that the folder exists, its permissions and the free space"
    ))
}
