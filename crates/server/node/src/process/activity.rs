//! Tracks whether the replica is executing blocks, so that background work can yield to execution.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// How long a replica counts as busy after it has executed a block, in milliseconds.
const AT_WORK_MS: u64 = 100;

/// Records when the last block was executed.
#[derive(Debug)]
pub(crate) struct Activity {
    started: Instant,
    /// The time of the last executed block, in milliseconds since `started`.
    worked_at_ms: AtomicU64,
}

impl Default for Activity {
    fn default() -> Self {
        Self { started: Instant::now(), worked_at_ms: AtomicU64::new(0) }
    }
}

impl Activity {
    fn uptime_ms(&self) -> u64 {
        u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    /// Records that a block was just executed.
    pub(crate) fn note_work(&self) {
        self.worked_at_ms.store(self.uptime_ms(), Ordering::Relaxed);
    }

    /// Returns true if a block was executed within the last `AT_WORK_MS`.
    pub(crate) fn is_at_work(&self) -> bool {
        self.uptime_ms().saturating_sub(self.worked_at_ms.load(Ordering::Relaxed)) < AT_WORK_MS
    }
}
