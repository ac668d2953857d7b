//! Returns the database's free space to the file system.

use std::os::unix::fs::MetadataExt as _;
use std::sync::PoisonError;
use std::time::{Duration, Instant};

use redb::CompactionError;

use super::StateStore;
use crate::error::StorageError;

/// The unit in which the operating system counts a file's blocks.
const STAT_BLOCK_BYTES: u64 = 512;
/// How often to check whether the open snapshots have been dropped.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

impl StateStore {
    /// Returns the disk space that the file takes, or 0 if that is unknown. The file is sparse, so
    /// its length can be much greater.
    pub fn disk_bytes(&self) -> u64 {
        let metadata = self.path.as_ref().and_then(|path| path.metadata().ok());
        metadata.map_or(0, |metadata| metadata.blocks() * STAT_BLOCK_BYTES)
    }

    /// Moves the data to the start of the file in atomic commits, and truncates the file. This
    /// reads the whole database, and new readers wait meanwhile. Returns false without a change if
    /// a savepoint exists, or if a snapshot stays open for longer than `patience`.
    pub fn compact(&mut self, patience: Duration) -> Result<bool, StorageError> {
        self.poison.check()?;
        let mut database = self.reader.database.write().unwrap_or_else(PoisonError::into_inner);
        let started = Instant::now();
        let is_compacted = self.poison.keep(self.reader.guard.run("compact", || {
            loop {
                match self.barrier.during(|| database.compact()) {
                    Ok(_) => return Ok(true),
                    Err(CompactionError::Storage(error)) => return Err(error),
                    Err(CompactionError::TransactionInProgress) if started.elapsed() < patience => {
                        std::thread::sleep(POLL_INTERVAL);
                    }
                    Err(_) => return Ok(false),
                }
            }
        }))?;
        drop(database);
        if is_compacted {
            // Until the next ordinary commit, opening after a crash would scan the whole file.
            self.commit([])?;
        }
        Ok(is_compacted)
    }
}
