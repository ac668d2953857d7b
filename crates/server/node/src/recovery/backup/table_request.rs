//! Lets a command read a table from the running replica, one page at a time.
//!
//! The requests travel through private files like those for backups, and the same thread serves
//! them, so that nobody can read a private application's tables over the network.

use super::error::{BackupError, Cause};
use super::files;
use super::request::{POLL_INTERVAL, is_served, post, posted};
use crate::process::Clock;
use crate::replica_dir::NodeDir;
use crate::upgrade::{RawEntry, read_entries};
use outvote_directory::ReplicaFile;
use outvote_ledger::{ExecutionError, Executor};
use serde::{Deserialize, Serialize};
use std::fs;
use std::time::{Duration, Instant};

/// A page ends when it reaches either size, because no block is executed while it is read.
const PAGE_ENTRIES: usize = 1000;
const PAGE_BYTES: usize = 256 << 10;
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct TableRequest {
    id: (u32, u64),
    table: String,
    position: Vec<u8>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Page {
    entries: Vec<RawEntry>,
    next_position: Vec<u8>,
}

#[derive(Serialize, Deserialize)]
struct Response {
    id: (u32, u64),
    page: Option<Page>,
}

/// Returns the next entries of a table from the replica that runs in `home`, or none at the table's
/// end. `position` must be empty at first, and advances with each call.
///
/// # Errors
/// Fails if this user does not own the replica, or if the replica does not return the entries.
pub fn request_entries(
    home: &NodeDir,
    table: &str,
    position: &mut Vec<u8>,
) -> Result<Vec<RawEntry>, BackupError> {
    // The replica would ignore any other user, even root.
    home.keys()?;
    let failed = |reason| BackupError::new(Cause::Failed, format!("cannot read table `{table}`: {reason}"));
    let id = (std::process::id(), Clock::wall().0);
    let (file, _lock) = post(
        home,
        ReplicaFile::TableRequest,
        &TableRequest { id, table: table.into(), position: position.clone() },
    )?;
    let path = home.root().join(ReplicaFile::TableResponse);
    let started = Instant::now();
    let mut was_served = false;
    while started.elapsed() < RESPONSE_TIMEOUT {
        let is_alive = is_served(home);
        let response = fs::read(&path).ok().and_then(|json| serde_json::from_slice::<Response>(&json).ok());
        if let Some(Response { page, .. }) = response.filter(|response| response.id == id) {
            // Leftovers do no harm, because each request has its own ID.
            let _ = (file.set_len(0), fs::remove_file(&path));
            let page = page
                .ok_or_else(|| failed("the replica is stopping or restoring its state. Try again later"))?;
            *position = page.next_position;
            return Ok(page.entries);
        }
        if was_served && !is_alive {
            return Err(failed("the replica has stopped. Run this command again"));
        }
        was_served = is_alive;
        std::thread::sleep(POLL_INTERVAL);
    }
    Err(failed(
        "the replica did not respond within a minute. It may be writing a backup, or have a full disk. \
         Try again later, or stop the replica first",
    ))
}

impl TableRequest {
    /// Returns the request of a command that is still waiting.
    pub(super) fn pending(home: &NodeDir) -> Option<Self> {
        posted(home, ReplicaFile::TableRequest)
    }

    /// Reads the requested page. Returns `None` if the state refuses the read.
    pub(crate) fn read(self, executor: &Executor) -> Result<Option<Page>, ExecutionError> {
        let mut page = Page { entries: Vec::new(), next_position: self.position };
        let mut bytes = 0;
        while page.entries.len() < PAGE_ENTRIES && bytes < PAGE_BYTES {
            let more =
                executor.read_guarded(|state| read_entries(state, &self.table, &mut page.next_position))?;
            let Some(more) = more else { return Ok(None) };
            if more.is_empty() {
                break;
            }
            bytes += more.iter().map(|(key, value, _)| key.len() + value.len()).sum::<usize>();
            page.entries.extend(more);
        }
        Ok(Some(page))
    }

    pub(super) fn respond(&self, home: &NodeDir, page: Option<Page>) {
        let json = serde_json::to_vec(&Response { id: self.id, page }).unwrap_or_default();
        if let Err(error) = files::write_bytes(&home.root().join(ReplicaFile::TableResponse), &json) {
            tracing::warn!(%error, "cannot respond to `state dump`");
        }
    }
}
