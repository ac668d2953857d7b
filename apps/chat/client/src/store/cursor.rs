//! The durable position of the event stream in each room.

use super::json_file::write_json;
use crate::error::{Error, ErrorKind};
use outvote_sdk::unstable::directory::files;
use outvote_util::os::Lock;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::TryLockError;
use std::path::PathBuf;

/// The most undecryptable messages that are remembered per room. Beyond that, the room's events
/// wait for the missing keys.
const DEFERRED_MAX: usize = 10_000;

/// The position of the event stream in one room.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RoomCursor {
    /// The index of the first entry that has not been examined.
    pub(crate) next: u64,
    /// The indices of earlier messages whose keys have not arrived yet.
    pub(crate) deferred: BTreeSet<u64>,
    /// The last block of the previous cluster when this position was checked, or 0 if the chat had
    /// never moved. Another value shows that it has moved since. Older versions stored none.
    pub(crate) origin: Option<u64>,
    /// The ID of the cluster in which this position was checked. It takes priority over `origin`,
    /// which two successors can have in common. Older versions stored none.
    pub(crate) cluster: String,
}

impl RoomCursor {
    /// Returns true if the entry will never be delivered again.
    pub(crate) fn is_handled(&self, index: u64) -> bool {
        index < self.next && !self.deferred.contains(&index)
    }

    pub(crate) fn mark_handled(&mut self, index: u64) {
        self.deferred.remove(&index);
        self.next = self.next.max(index.saturating_add(1));
    }

    /// Moves past an entry, but remembers it for later. Returns false if too many are remembered.
    pub(crate) fn defer(&mut self, index: u64) -> bool {
        if self.deferred.len() >= DEFERRED_MAX && !self.deferred.contains(&index) {
            return false;
        }
        self.mark_handled(index);
        self.deferred.insert(index)
    }
}

/// The cursor file. While this value exists, no other stream can read the same user's events.
pub(crate) struct EventCursor {
    path: PathBuf,
    pub(crate) rooms: BTreeMap<String, RoomCursor>,
    /// The contents of the file.
    saved: BTreeMap<String, RoomCursor>,
    _lock: Lock,
}

impl EventCursor {
    pub(crate) fn open(path: PathBuf) -> Result<Self, Error> {
        // Saving replaces the file, so the lock needs a file of its own.
        let lock_path = path.with_extension("events-lock");
        let lock =
            Lock::dedicated(&lock_path).map_err(|error| files::cannot("create", &lock_path, &error))?;
        if matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
            let message = "another event stream is open for this user in this directory. Stop the other process, \
                           or drop the other stream";
            return Err(Error::new(ErrorKind::Directory, message));
        }
        let text = files::read_secret(&path)?;
        let saved: BTreeMap<_, _> = serde_json::from_str(text.as_deref().unwrap_or("{}")).map_err(|error| {
            let message = format!(
                "{} is damaged: {error}. Restore it from a copy, or remove it to receive all messages again",
                path.display()
            );
            Error::new(ErrorKind::Directory, message)
        })?;
        Ok(Self { path, rooms: saved.clone(), saved, _lock: lock })
    }

    /// Saves the positions durably, if they have changed.
    pub(crate) fn save(&mut self) -> Result<(), Error> {
        if self.rooms != self.saved {
            write_json(&self.path, &self.rooms)?;
            self.saved.clone_from(&self.rooms);
        }
        Ok(())
    }
}
