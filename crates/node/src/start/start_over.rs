//! The wish that a demonstration begins again. It is a file in the folder that all its replicas
//! share: any of them announces it or takes it back, and `outvote demo` carries it out.

use super::atomic_file;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Stands in a demonstration's folder while somebody wants it to begin again: `outvote demo` looks
/// for it. It holds the time in milliseconds since 1970 and a name. An empty one is due at once.
pub const START_OVER_FILE: &str = ".start-over";

/// A wish that was not carried out yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StartOver {
    /// Who asked; empty if that is not known.
    pub by: String,
    /// How long the chat can still be kept.
    pub wait: Duration,
}

impl StartOver {
    /// The wish in this folder, if there is one.
    #[must_use]
    pub fn read(folder: &Path) -> Option<Self> {
        let text = super::text_file::read_small(&folder.join(START_OVER_FILE)).ok()?;
        let (due_ms, by) = text.split_once(' ').unwrap_or_default();
        let due = Duration::from_millis(due_ms.parse().unwrap_or(0));
        Some(Self { by: by.into(), wait: due.saturating_sub(since_1970()) })
    }

    /// Takes the place of an earlier wish.
    ///
    /// # Errors
    /// When the folder cannot be written.
    pub fn write(&self, folder: &Path) -> io::Result<()> {
        let text = format!("{} {}", since_1970().saturating_add(self.wait).as_millis(), self.by);
        // Half a file would be due at once.
        atomic_file::replace(&folder.join(START_OVER_FILE), text.as_bytes(), 0o644)
    }

    /// Removes the wish, and says whether there was one. Of one who carries it out and one who
    /// takes it back, only the first is told so.
    ///
    /// # Errors
    /// When the folder cannot be written.
    pub fn remove(folder: &Path) -> io::Result<bool> {
        match fs::remove_file(folder.join(START_OVER_FILE)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
            removed => removed.map(|()| true),
        }
    }
}

fn since_1970() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}
