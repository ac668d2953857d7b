//! Decides when to compute a new state digest for status reports. Computing one requires hashing
//! everything that has changed since the last.
//!
//! Before a checkpoint, the execution thread hashes the changes in portions during the last few
//! blocks.

use crate::execution::Executor;
use outvote_types::{Instant, Sequence};

/// The idle time after the last block, in microseconds, before a digest is computed. Under load,
/// checkpoints provide digests for free, and at the same blocks on all replicas.
const AFTER_US: u64 = 250_000;
/// The maximum time, in microseconds, for which the reported digest may be outdated under
/// continuous load.
const WITHIN_US: u64 = 10_000_000;

/// The schedule for the next reported state digest.
#[derive(Default)]
pub(super) struct DigestSchedule {
    /// The time at which the digest is due if no more blocks arrive, and the time at which it is
    /// due in any case.
    due: Option<(Instant, Instant)>,
    /// The block whose state digest was reported last.
    shown: Sequence,
}

impl DigestSchedule {
    pub(super) fn on_executed(&mut self, now: Instant) {
        let latest = self.due.map_or_else(|| now.plus(WITHIN_US), |(_, latest)| latest);
        self.due = Some((now.plus(AFTER_US), latest));
    }

    /// Records a checkpoint's digest. Returns true if it is newer than the last reported digest.
    pub(super) fn on_checkpoint(&mut self, now: Instant, sequence: Sequence) -> bool {
        if sequence <= self.shown {
            return false;
        }
        self.shown = sequence;
        // Under continuous load a checkpoint's digest is as good as a freshly computed one, so
        // restart the deadline.
        self.due = self.due.map(|(at, _)| (at, now.plus(WITHIN_US)));
        true
    }

    /// Records that the digest of the current state has been reported.
    pub(super) const fn on_reported(&mut self, sequence: Sequence) {
        self.due = None;
        self.shown = sequence;
    }

    pub(super) fn is_due(&self, now: Instant, executor: &mut Executor) -> bool {
        // Under continuous load, do the hashing in small portions so that blocks are only delayed
        // briefly.
        self.due.is_some_and(|(at, latest)| at <= now || (latest <= now && executor.hash_ahead()))
    }

    pub(super) fn wake_at(&self) -> Option<Instant> {
        self.due.map(|(at, latest)| at.min(latest))
    }
}
