//! When people are shown a new digest of the state: it costs a hash of whatever changed since.

use crate::execution::Executor;
use outvote_types::{Instant, Sequence};

/// How long no block must have come before, microseconds. Checkpoints bring a digest for nothing,
/// and at places that replicas have in common.
const AFTER_US: u64 = 250_000;
/// How long it may stay behind where blocks never cease to come, microseconds.
const WITHIN_US: u64 = 10_000_000;

/// The next digest that is shown.
#[derive(Default)]
pub(super) struct DigestSchedule {
    /// When it is due, and by when at the latest.
    due: Option<(Instant, Instant)>,
    /// The block whose state was shown last.
    shown: Sequence,
}

impl DigestSchedule {
    pub(super) fn on_executed(&mut self, now: Instant) {
        let latest = self.due.map_or_else(|| now.plus(WITHIN_US), |(_, latest)| latest);
        self.due = Some((now.plus(AFTER_US), latest));
    }

    /// A checkpoint's digest is known; says whether it is a later one.
    pub(super) fn on_checkpoint(&mut self, now: Instant, sequence: Sequence) -> bool {
        if sequence <= self.shown {
            return false;
        }
        self.shown = sequence;
        // Where blocks never cease to come, this is as good as one that has to be summed up for.
        self.due = self.due.map(|(at, _)| (at, now.plus(WITHIN_US)));
        true
    }

    /// The state's digest as of now is shown.
    pub(super) const fn on_shown(&mut self, sequence: Sequence) {
        (self.due, self.shown) = (None, sequence);
    }

    pub(super) fn is_due(&self, now: Instant, executor: &mut Executor) -> bool {
        // Where blocks never cease to come, they wait for a part of the work at a time.
        self.due.is_some_and(|(at, latest)| at <= now || (latest <= now && executor.sum_up_some()))
    }

    pub(super) fn wake_at(&self) -> Option<Instant> {
        self.due.map(|(at, latest)| at.min(latest))
    }
}
