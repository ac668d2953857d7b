//! Keeps a replica from blaming the leader for its own pause (V23).
//!
//! A process stands still when its machine is busy or asleep. Its first step afterwards finds
//! expired deadlines, while the messages that met them are still waiting to be read.

use crate::leadership::reasons::{LeaderObservations, earliest};
use crate::replica::Replica;
use outvote_types::Instant;
use outvote_types::injected_bugs::{self, Bug};

/// A step may be late by the initial view timeout divided by this without counting as a pause.
const TOLERANCE_DIVISOR: u64 = 10;

impl Replica {
    /// V23: postpones suspicions if the step at `now` comes much later than the replica asked for.
    /// This must run before the step changes anything, even the time.
    pub(crate) fn notice_own_pause(&mut self, now: Instant) {
        let tolerance_us = self.config.tunables.timeout_base_us / TOLERANCE_DIVISOR;
        // This runs at every step, and most steps follow each other closely.
        if now.since(self.now) <= tolerance_us || injected_bugs::is_on(Bug::OwnPauseIgnored) {
            return;
        }
        let late_us = self.next_deadline().map_or(0, |due| now.since(due));
        if late_us <= tolerance_us {
            return;
        }
        self.performance.excuse_pause(self.now, now);
        // V23: a liar may be able to cause pauses, so no deadline is postponed twice.
        if !self.has_expired_deadline() || injected_bugs::is_on(Bug::EveryPauseExcused) {
            let until = now.plus(late_us.min(self.view_timeout_us() / 2));
            self.view_change.excused_until = self.view_change.excused_until.max(until);
        }
    }

    /// Returns true if a reason to suspect the leader would apply but for an earlier pause.
    fn has_expired_deadline(&self) -> bool {
        let unexcused = LeaderObservations { excused_until: Instant(0), ..self.seen() };
        earliest(&unexcused.reasons()).is_some_and(|at| at <= self.now)
    }
}
