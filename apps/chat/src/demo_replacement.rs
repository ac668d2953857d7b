//! Requests to replace a demo replica that has lost its vote. The web app's route and `outvote
//! traitor` create them as files in the demo's directory, and `outvote demo` carries them out.
//!
//! A request names a consensus key instead of a replica's number. It stays until that key has left
//! the committee, so an interrupted replacement continues, and a late request replaces nobody else.

use outvote_sdk::committee::Committee;
use outvote_sdk::{Mode, PublicKey};
use outvote_util::os::Lock;
use std::fs::{self, TryLockError};
use std::io;
use std::path::Path;

/// The start of a request's file name. The key follows in hexadecimal, and the file is empty.
const PREFIX: &str = ".replace-";

/// Returns true if this committee's replicas may be replaced on request. In crash-tolerant mode, a
/// lie can fork the log, which new keys do not repair.
#[must_use]
pub fn is_allowed(committee: &Committee) -> bool {
    committee.demo && committee.mode == Mode::Byzantine
}

/// Returns true if a request would be carried out, which needs `outvote demo` to run in
/// `directory`. Replicas that were started one by one have no such supervisor.
#[must_use]
pub fn is_available(committee: &Committee, directory: &Path) -> bool {
    let is_held = |lock: Lock| matches!(lock.try_lock(), Err(TryLockError::WouldBlock));
    is_allowed(committee) && Lock::for_path(directory).is_ok_and(is_held)
}

/// Asks for the replacement of the member with this consensus key.
///
/// # Errors
/// Fails if the directory is not writable.
pub fn request(directory: &Path, key: &PublicKey) -> io::Result<()> {
    fs::write(directory.join(file_name(key)), "")
}

/// Returns true if the replacement of this key was requested and is not complete.
#[must_use]
pub fn is_requested(directory: &Path, key: &PublicKey) -> bool {
    directory.join(file_name(key)).exists()
}

/// Returns true if any request exists.
#[must_use]
pub fn has_requests(directory: &Path) -> bool {
    file_names(directory).next().is_some()
}

/// Removes all requests except those for the keys in `kept`.
pub fn retain(directory: &Path, kept: &[PublicKey]) {
    for name in file_names(directory).filter(|name| kept.iter().all(|key| file_name(key) != *name)) {
        // A request that cannot be removed has no effect, because its key is no member's.
        let _ = fs::remove_file(directory.join(name));
    }
}

fn file_name(key: &PublicKey) -> String {
    format!("{PREFIX}{}", key.to_hex())
}

fn file_names(directory: &Path) -> impl Iterator<Item = String> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().into_string().ok()).filter(|name| name.starts_with(PREFIX))
}
