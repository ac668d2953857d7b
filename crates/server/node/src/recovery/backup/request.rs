//! Lets a command ask the running replica for a backup.
//!
//! The two talk through files in `data/`, so no request can come from the network or from another
//! user. Each side shows with a lock that it is alive: the command locks its request, and the
//! replica locks `data/` itself.

use super::error::{BackupError, Cause, cannot};
use super::files;
use super::index::Summary;
use crate::config::Options;
use crate::process::Clock;
use crate::replica_dir::NodeDir;
use crate::text_file;
use outvote_directory::ReplicaFile;
use outvote_util::os::{self, Lock, UnixMode as _};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(20);

#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Request {
    id: (u32, u64),
    pub(crate) dir: PathBuf,
    #[serde(default)]
    pub(super) options: Options,
}

#[derive(Serialize, Deserialize)]
struct Response {
    id: (u32, u64),
    outcome: Result<Summary, BackupError>,
}

/// Announces that this process serves requests, until the result is dropped.
pub(super) fn announce(home: &NodeDir) -> io::Result<Lock> {
    let directory = Lock::for_path(&home.root().join(ReplicaFile::DataFolder))?;
    directory.lock_shared().map(|()| directory)
}

pub(super) fn is_served(home: &NodeDir) -> bool {
    let directory = Lock::for_path(&home.root().join(ReplicaFile::DataFolder));
    directory.is_ok_and(|directory| matches!(directory.try_lock(), Err(TryLockError::WouldBlock)))
}

/// Asks the replica that runs in `home` to write a backup, and waits for it. Returns `None` if no
/// replica serves requests there. The replica cancels the backup if this process ends.
///
/// # Errors
/// Fails if this user does not own the replica, or if the backup fails.
pub fn request(home: &NodeDir, dir: &Path, options: Options) -> Result<Option<Summary>, BackupError> {
    // The replica would ignore any other user, even root.
    home.keys()?;
    if !is_served(home) {
        return Ok(None);
    }
    let response_path = home.root().join(ReplicaFile::BackupResponse);
    let request = Request {
        id: (std::process::id(), Clock::wall().0),
        dir: std::path::absolute(dir).map_err(cannot("find", dir))?,
        options,
    };
    let (file, _lock) = post(home, ReplicaFile::BackupRequest, &request)?;
    loop {
        let is_alive = is_served(home);
        let response = text_file::read_small(&response_path).ok();
        let response = response.and_then(|text| serde_json::from_str::<Response>(&text).ok());
        if let Some(response) = response.filter(|response| response.id == request.id) {
            // Leftovers do no harm, because each request has its own ID.
            let _ = (file.set_len(0), fs::remove_file(&response_path));
            return response.outcome.map(Some);
        }
        if !is_alive {
            let message = "the replica stopped during the backup. Any earlier backup is intact, so run this command again";
            return Err(BackupError::new(Cause::Failed, message));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Writes a request into the file `name`. The request is valid until the result is dropped.
pub(super) fn post(
    home: &NodeDir,
    name: ReplicaFile,
    request: &impl Serialize,
) -> Result<(File, Lock), BackupError> {
    let path = home.root().join(name);
    let failed = cannot("write", &path);
    let json = serde_json::to_vec(request).map_err(|error| failed(error.into()))?;
    let mut file = OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(false)
        .unix_mode(0o600)
        .open(&path)
        .map_err(failed)?;
    let lock = Lock::for_file(&file, &path).map_err(failed)?;
    // This waits for any other command's request.
    lock.lock().and_then(|()| file.set_len(0)).and_then(|()| file.write_all(&json)).map_err(failed)?;
    if !is_private(home, &file) {
        let message = format!("other users can change {}. Delete it, and try again", path.display());
        return Err(BackupError::new(Cause::Refused, message));
    }
    Ok((file, lock))
}

/// Returns the request in the file `name`, if its command is still waiting.
pub(super) fn posted<T: DeserializeOwned>(home: &NodeDir, name: ReplicaFile) -> Option<T> {
    let path = home.root().join(name);
    fs::symlink_metadata(&path).ok().filter(|found| found.is_file() && found.len() > 0)?;
    let file = File::open(&path).ok().filter(|file| is_private(home, file))?;
    let is_waiting =
        matches!(Lock::for_file(&file, &path).ok()?.try_lock_shared(), Err(TryLockError::WouldBlock));
    is_waiting.then(|| serde_json::from_reader(io::BufReader::new(file)).ok())?
}

/// Returns true if only the owner of the replica's keys can have written this file. On
/// Windows, the file inherits the same access list as the keys.
fn is_private(home: &NodeDir, file: &File) -> bool {
    let Ok(found) = file.metadata() else { return false };
    let Ok(key) = fs::metadata(home.link_key()) else { return false };
    os::owner(&found) == os::owner(&key) && os::mode(&found).is_none_or(|mode| mode & 0o022 == 0)
}

impl Request {
    /// Returns the request of a command that is still waiting.
    pub(super) fn pending(home: &NodeDir) -> Option<Self> {
        posted(home, ReplicaFile::BackupRequest)
    }

    pub(super) fn respond(
        &self,
        home: &NodeDir,
        outcome: Result<Summary, BackupError>,
    ) -> Result<(), BackupError> {
        let json = serde_json::to_vec(&Response { id: self.id, outcome }).unwrap_or_default();
        files::write_bytes(&home.root().join(ReplicaFile::BackupResponse), &json)
    }
}
