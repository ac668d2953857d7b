//! C27: requests checkpoints for as long as this replica needs a stable one.

use super::Ledger;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{FromLedger, Instant, Sequence};

/// The time after a checkpoint during which a request could have no effect (C26).
const GAP_US: u64 = 1_000_000;
/// The pause after a request. It doubles, so that a slow cluster gets the time to sign.
const PAUSE_MIN_US: u64 = 2_000_000;
const PAUSE_MAX_US: u64 = 60_000_000;

/// The schedule of this replica's checkpoint requests.
#[derive(Default)]
pub(super) struct CheckpointRequests {
    /// The latest checkpoint that this process has taken, installed or started from, or 0.
    pub(super) own: Sequence,
    /// The earliest time of a request that can have an effect.
    gap_ends_at: Instant,
    /// The time of the last request and the pause after it, until the need ends.
    last: Option<(Instant, u64)>,
    pub(super) wake_at: Option<Instant>,
}

impl CheckpointRequests {
    pub(super) const fn on_checkpoint(&mut self, now: Instant, sequence: Sequence) {
        self.own = sequence;
        self.gap_ends_at = now.plus(GAP_US);
    }

    /// Ends the pause, because a new consensus instance does not have the last request.
    pub(super) const fn on_started(&mut self) {
        self.last = None;
    }

    /// Returns true if a request must be submitted now, and sets the next wake-up time.
    fn poll(&mut self, now: Instant, is_needed: bool) -> bool {
        if !is_needed {
            self.last = None;
            self.wake_at = None;
            return false;
        }
        let due = self.last.map_or(now, |(at, pause_us)| at.plus(pause_us)).max(self.gap_ends_at);
        if due > now {
            self.wake_at = Some(due);
            return false;
        }
        let pause_us = self.last.map_or(PAUSE_MIN_US, |(_, pause_us)| (2 * pause_us).min(PAUSE_MAX_US));
        self.last = Some((now, pause_us));
        self.wake_at = Some(now.plus(pause_us));
        true
    }
}

impl<T> Ledger<T> {
    pub(super) fn try_request_checkpoint(&mut self) {
        if self.executor.is_checkpoint_flushing() {
            // The votes for a checkpoint get their time only once it is durable.
            self.checkpoint_requests.gap_ends_at = self.now.plus(GAP_US);
        }
        let may_request = self.takes_part() && !self.logic.orders_only_declarations();
        let is_needed = may_request && (self.needs_early_checkpoint() || self.round_needs_checkpoint());
        if self.checkpoint_requests.poll(self.now, is_needed) {
            self.send_to_consensus(FromLedger::RequestCheckpoint);
        }
    }

    /// Returns true if this replica's latest checkpoint is not the stable one, and another request
    /// could change that.
    pub(super) fn is_checkpoint_unsettled(&self) -> bool {
        let own = self.checkpoint_requests.own;
        let stable = self.executor.logged_stable;
        if own > stable {
            !own.0.is_multiple_of(self.executor.config.parameters.checkpoint_interval)
                && !injected_bugs::is_on(Bug::CheckpointRequestedOnce)
        } else {
            own < stable && stable <= self.executor.executed()
        }
    }

    /// Returns true if this replica runs consensus and has a state. Otherwise it has neither a log
    /// to prune nor a way to get a checkpoint.
    pub(super) fn takes_part(&self) -> bool {
        self.has_started && self.executor.is_member && self.transfer.is_none()
    }
}
