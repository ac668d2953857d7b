//! Decides whether rewriting the state database is worth its cost, and logs each rewrite (C24).

use outvote_ledger::RewriteProgress;
use outvote_storage::{StateStore, StorageError};
use std::time::{Duration, Instant};

/// A rewrite reads the whole database, so it must promise to save a fifth, and this many bytes.
const RECLAIMED_BYTES_MIN: u64 = 8 << 20;
/// How long the switch to the new file waits for other threads to finish their reads.
const READERS_PATIENCE: Duration = Duration::from_secs(1);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(30);

/// The database's size when it was opened or last rewritten.
pub(super) struct Reclaimer {
    disk_bytes: u64,
    added_bytes: i64,
    /// When the rewrite in progress was last logged.
    logged_at: Option<Instant>,
}

/// Returns true if shrinking the file to `expected_bytes` is worth a rewrite.
pub(super) fn exceeds(store: &StateStore, expected_bytes: u64) -> bool {
    store.disk_bytes() >= expected_bytes + RECLAIMED_BYTES_MIN.max(expected_bytes / 4)
}

impl Reclaimer {
    pub(super) fn new(store: &StateStore) -> Self {
        Self { disk_bytes: store.disk_bytes(), added_bytes: store.added_bytes(), logged_at: None }
    }

    /// Compares the file's growth with that of its rows, because counting its free pages would read
    /// all of it. Even in a new file, rows take about a quarter more than their size.
    pub(super) fn is_wasteful(&self, store: &StateStore) -> bool {
        let added = store.added_bytes() - self.added_bytes;
        exceeds(store, self.disk_bytes.saturating_add_signed(added + added / 4))
    }

    pub(super) fn poll(&mut self, store: &mut StateStore) -> RewriteProgress {
        match store.poll_rewrite() {
            Ok(true) => RewriteProgress::Copied,
            Ok(false) => {
                if self.logged_at.is_none_or(|at| at.elapsed() >= PROGRESS_INTERVAL) {
                    self.logged_at = Some(Instant::now());
                    let mib = store.disk_bytes() >> 20;
                    let copied_mib = store.rewritten_bytes() >> 20;
                    tracing::info!(mib, copied_mib, "copying the state database to a new file");
                }
                RewriteProgress::Copying
            }
            Err(error) => {
                tracing::warn!(%error, "cannot copy the state database, so its file keeps deleted data for now");
                *self = Self::new(store);
                RewriteProgress::Failed
            }
        }
    }

    pub(super) fn finish(&mut self, store: &mut StateStore) -> Result<bool, StorageError> {
        let is_done = store.finish_rewrite(READERS_PATIENCE)?;
        *self = Self::new(store);
        if is_done {
            tracing::info!(mib = self.disk_bytes >> 20, "replaced the state database with its copy");
        } else {
            tracing::info!("the state database is in use, so its copy cannot replace it yet");
        }
        Ok(is_done)
    }

    /// Performs a whole rewrite on this thread.
    pub(super) fn rewrite_now(&mut self, store: &mut StateStore) -> Result<(), StorageError> {
        loop {
            match self.poll(store) {
                RewriteProgress::Copying => store.continue_rewrite(),
                RewriteProgress::Copied => return self.finish(store).map(|_| store.cancel_rewrite()),
                RewriteProgress::Failed => return Ok(()),
            }
        }
    }
}
