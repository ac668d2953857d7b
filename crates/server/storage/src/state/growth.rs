//! Predicts the disk space that the database takes when its file grows.
//!
//! redb doubles its file whenever that is full, by at most 4 GiB. That costs nothing on a file
//! system with sparse files, but others, such as NTFS and exFAT, allocate the whole length at once.

use outvote_util::os;
use std::fs::File;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The largest step by which redb grows its file, including the checksums of the new blocks.
const STEP_MAX_BYTES: u64 = (4 << 30) + (8 << 20);
/// The length of the file with which the file system is tried.
const PROBE_BYTES: u64 = 1 << 20;

/// A database file, and what is known about its file system.
#[derive(Clone, Debug)]
pub struct Growth {
    path: PathBuf,
    allocates_at_once: bool,
}

impl Growth {
    /// Tries the file system of the state database in a data directory.
    #[must_use]
    pub fn in_data_dir(directory: &Path) -> Self {
        Self::of(directory.join(crate::data_dir::STATE_FILE))
    }

    pub(super) fn of(path: PathBuf) -> Self {
        // The database may be a link to another disk.
        let path = path.canonicalize().unwrap_or(path);
        let allocates_at_once =
            cfg!(windows) || probe(&path).unwrap_or_else(|error| error.kind() == ErrorKind::StorageFull);
        Self { path, allocates_at_once }
    }

    /// Returns the space that the file's next two extensions will each take at once.
    #[must_use]
    pub fn next_steps(&self) -> [u64; 2] {
        let file = self.path.metadata().ok().filter(|_| self.allocates_at_once);
        steps_after(file.map_or(0, |file| file.len()))
    }
}

fn steps_after(length: u64) -> [u64; 2] {
    [length, length.saturating_mul(2)].map(|step| step.min(STEP_MAX_BYTES))
}

/// Returns true if a file beside `path` takes space for bytes that were never written.
fn probe(path: &Path) -> io::Result<bool> {
    let probe = path.with_file_name(format!(".probe-{}", std::process::id()));
    let file = File::create(&probe)?;
    // The open file needs no name, and a crash then leaves nothing behind.
    os::remove_file(&probe)?;
    file.set_len(PROBE_BYTES)?;
    Ok(os::allocated_bytes(&file.metadata()?) >= PROBE_BYTES / 2)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Change, StateOptions, StateStore};

    // D29
    #[test]
    fn the_database_grows_by_the_predicted_steps() {
        let directory = tempfile::tempdir().unwrap();
        let growth = Growth { allocates_at_once: true, ..Growth::in_data_dir(directory.path()) };
        assert_eq!(directory.path().read_dir().unwrap().count(), 0, "the probe is gone");
        let mut store = StateStore::open(&growth.path, StateOptions::default()).unwrap();
        let length = || growth.path.metadata().unwrap().len();
        let mut extensions = 0;
        for row in 0..100u8 {
            let before = length();
            let [predicted, _] = growth.next_steps();
            store.commit([Change { table: "table", key: &[row], value: Some(&vec![row; 60_000]) }]).unwrap();
            // The alarm's own margin covers a small file, which can grow twice in one commit.
            if before > 1 << 20 && length() > before {
                assert!(length() - before <= predicted, "from {before} to {}", length());
                extensions += 1;
            }
        }
        assert!(extensions >= 2, "the file grew {extensions} times");
    }
}
