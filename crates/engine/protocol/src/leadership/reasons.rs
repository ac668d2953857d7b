//! Computes when each reason to suspect the leader applies (V1 to V9), purely from the observations
//! in `LeaderObservations`.

use crate::suspicion::Suspicion;
use outvote_types::Instant;
use outvote_types::injected_bugs::{self, Bug};

/// This replica's observations of the current leader.
#[derive(Clone, Copy, Debug)]
pub(super) struct LeaderObservations {
    /// Whether this replica is a follower. Some reasons do not apply to the leader itself.
    pub(super) follows: bool,
    /// The view timeout T, in microseconds.
    pub(super) view_timeout_us: u64,
    /// The timeout for the leader's first sign of life in a view (T2), in microseconds.
    pub(super) first_view_timeout_us: u64,
    /// How long a block may stay uncommitted (V3), in microseconds.
    pub(super) slot_timeout_us: u64,
    /// How much longer than a follower this replica waits for a commit (V26), in microseconds.
    pub(super) patience_us: u64,
    /// The time before which no deadline expires, because this replica has just paused (V23).
    pub(super) excused_until: Instant,
    /// When this replica entered the view.
    pub(super) entered_at: Instant,
    /// When the leader last showed that it is alive, or `None` while it may be silent (T9).
    pub(super) heard_at: Option<Instant>,
    /// The time since which a quorum has been reachable.
    pub(super) reachable_since: Option<Instant>,
    /// Whether there is evidence that the leader broke a rule.
    pub(super) is_convicted: bool,
    /// Whether the leader has overdrawn its budget (V27).
    pub(super) is_overdrawn: bool,
    /// When a request relayed to the leader will count as skipped.
    pub(super) bypassed_at: Option<Instant>,
    /// When the oldest uncommitted block that this replica voted for will be overdue.
    pub(super) late_at: Option<Instant>,
    /// Whether the view has committed nothing, and either has not started or has pending work.
    pub(super) is_stuck: bool,
    /// The time since which requests have waited while this leader has no room to propose.
    pub(super) full_since: Option<Instant>,
    /// The time since which work has been pending, if `f + 1` other replicas suspect the leader.
    pub(super) shared_since: Option<Instant>,
    /// When the lost connection to the leader will become a reason to suspect it.
    pub(super) link_lost_at: Option<Instant>,
    /// When the leader's turn ends, if leaders rotate (P12).
    pub(super) tenure_over_at: Option<Instant>,
    /// When the leader will have delayed a membership change for too long (H7).
    pub(super) change_overdue_at: Option<Instant>,
}

impl LeaderObservations {
    /// Returns each time-based reason, together with the time at which it applies.
    pub(super) fn reasons(&self) -> [(Suspicion, Option<Instant>); 11] {
        let followed = |at: Option<Instant>| at.filter(|_| self.follows);
        // Progress timers start only once a quorum is reachable, because no leader can make
        // progress without one.
        let reach = self.reachable_since.map(|since| since.plus(self.first_view_timeout_us));
        let excused = |at: Option<Instant>| Some(at?.max(self.excused_until));
        let after = |at: Option<Instant>| excused(Some(at?.max(reach?)));
        let silent = self.heard_at.map(|at| at.plus(self.first_view_timeout_us));
        let stuck = self.entered_at.plus(self.first_view_timeout_us).plus(self.patience_us);
        let late = self.late_at.map(|at| at.plus(self.patience_us));
        let full = self.full_since.map(|since| since.plus(self.view_timeout_us));
        // V25: a replica that is only waiting for an ordinary commit does not join a suspicion.
        let is_fixed = injected_bugs::is_on(Bug::JoinsBeforeCommit);
        let commit_us = if is_fixed { self.view_timeout_us } else { self.slot_timeout_us };
        let shared = self.shared_since.map(|since| since.plus(commit_us / 2));
        [
            // V4: evidence keeps applying, regardless of the suspicion raised when it arrived.
            (Suspicion::LeaderMisbehaved, followed(Some(self.entered_at)).filter(|_| self.is_convicted)),
            // V27: a new turn brings the leader no new allowance.
            (Suspicion::LeaderOverdrawn, followed(Some(self.entered_at)).filter(|_| self.is_overdrawn)),
            // V1: the leader is silent.
            (Suspicion::LeaderSilent, after(followed(silent))),
            // V2: the leader skips a request.
            (Suspicion::RequestBypassed, after(followed(self.bypassed_at))),
            // V3: a block is not committed in time.
            (Suspicion::BlockStuck, after(late)),
            // V6: the view has committed nothing.
            (Suspicion::ViewStuck, after(self.is_stuck.then_some(stuck))),
            // V6: a leader with no room suspects itself, because a new view always allows one
            // block.
            (Suspicion::ViewStuck, after(full)),
            // V8: other replicas suspect the leader. A leader never suspects itself for this
            // reason.
            (Suspicion::OthersSuspect, after(followed(shared))),
            // P12: the leader suspects itself too, so that V4 moves any replica that counted
            // differently.
            (Suspicion::TenureOver, self.tenure_over_at),
            // H7: the leader delays a membership change.
            (Suspicion::ChangeHeldBack, after(self.change_overdue_at)),
            // V9: the connection to the leader is down.
            (Suspicion::LinkDown, excused(followed(self.link_lost_at)).filter(|_| reach.is_some())),
        ]
    }
}

/// Returns the earliest time at which any of these reasons applies.
pub(super) fn earliest(reasons: &[(Suspicion, Option<Instant>)]) -> Option<Instant> {
    reasons.iter().filter_map(|(_, at)| *at).min()
}
