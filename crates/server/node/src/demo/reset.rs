//! A request to reset a demo cluster, stored as a file in the directory that its replicas share.
//! Any replica can create or cancel the request, and `outvote demo` performs the reset.

use outvote_util::fs::atomic_file;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The file in a demo's directory that holds a pending reset request. `outvote demo` polls for it.
/// It contains the time of the reset, in milliseconds since the Unix epoch, and the requester's
/// name. An empty file requests an immediate reset.
pub const DEMO_RESET_FILE: &str = ".start-over";

/// A pending request to reset a demo cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DemoReset {
    /// The name of the requester, or an empty string if unknown.
    pub by: String,
    /// The time until the reset, during which it can still be cancelled.
    pub wait: Duration,
}

impl DemoReset {
    /// Reads the pending request in `directory`, if there is one.
    #[must_use]
    pub fn read(directory: &Path) -> Option<Self> {
        let text = crate::text_file::read_small(&directory.join(DEMO_RESET_FILE)).ok()?;
        let (due_ms, by) = text.split_once(' ').unwrap_or_default();
        let due = Duration::from_millis(due_ms.parse().unwrap_or(0));
        Some(Self { by: by.into(), wait: due.saturating_sub(since_1970()) })
    }

    /// Writes this request, replacing any earlier one.
    ///
    /// # Errors
    /// Fails if the directory is not writable.
    pub fn write(&self, directory: &Path) -> io::Result<()> {
        let text = format!("{} {}", since_1970().saturating_add(self.wait).as_millis(), self.by);
        // Write atomically, because a partial file would trigger an immediate reset.
        atomic_file::replace(&directory.join(DEMO_RESET_FILE), text.as_bytes(), 0o644)
    }

    /// Removes the request and returns true if there was one. If a reset races with a cancellation,
    /// only the first caller gets true.
    ///
    /// # Errors
    /// Fails if the directory is not writable.
    pub fn remove(directory: &Path) -> io::Result<bool> {
        match fs::remove_file(directory.join(DEMO_RESET_FILE)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
            removed => removed.map(|()| true),
        }
    }
}

fn since_1970() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}
