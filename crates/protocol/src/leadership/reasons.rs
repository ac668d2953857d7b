//! When each reason to replace a leader holds (V1 to V9): worked out from what was seen of it, and
//! from nothing else.

use crate::suspicion::Suspicion;
use outvote_types::Instant;

/// What a replica has seen of the leader of its view.
#[derive(Clone, Copy, Debug)]
pub(super) struct Seen {
    /// Whether this replica follows; a leader judges itself by other reasons.
    pub(super) follows: bool,
    /// The window T, microseconds.
    pub(super) window_us: u64,
    /// The window for the first sign of life in a view (T2), microseconds.
    pub(super) first_window_us: u64,
    /// When the view was entered.
    pub(super) entered_at: Instant,
    /// When the leader last showed that it works.
    pub(super) heard_at: Instant,
    /// Since when a quorum has been within reach.
    pub(super) reachable_since: Option<Instant>,
    /// Whether it is proven to have broken a rule.
    pub(super) is_convicted: bool,
    /// When a request that it was given counts as left out.
    pub(super) bypassed_at: Option<Instant>,
    /// When the oldest block that was voted for has taken too long.
    pub(super) late_at: Option<Instant>,
    /// Whether the view does not get going, or has nothing to show for what waits.
    pub(super) is_stuck: bool,
    /// Since when work has waited for a leader that has no room to propose it.
    pub(super) full_since: Option<Instant>,
    /// Since when work has waited, if `f + 1` others suspect the leader.
    pub(super) shared_since: Option<Instant>,
    /// When the closed link to it becomes a reason.
    pub(super) link_lost_at: Option<Instant>,
    /// When it has had its turn (P12).
    pub(super) tenure_over_at: Option<Instant>,
    /// When it has kept a change of the members waiting for too long (H7).
    pub(super) change_overdue_at: Option<Instant>,
}

impl Seen {
    /// Each reason that only needs time, with the moment at which it holds.
    pub(super) fn reasons(&self) -> [(Suspicion, Option<Instant>); 10] {
        let followed = |at: Option<Instant>| at.filter(|_| self.follows);
        // Clocks about a lack of progress start when a quorum comes within reach: alone, no leader
        // is to blame.
        let reach = self.reachable_since.map(|since| since.plus(self.first_window_us));
        let after = |at: Option<Instant>| Some(at?.max(reach?));
        let silent = self.heard_at.plus(self.first_window_us);
        let stuck = self.entered_at.plus(self.first_window_us);
        let full = self.full_since.map(|since| since.plus(self.window_us));
        let shared = self.shared_since.map(|since| since.plus(self.window_us / 2));
        [
            // V4: whatever became of the suspicion when the proof came.
            (Suspicion::LeaderMisbehaved, followed(Some(self.entered_at)).filter(|_| self.is_convicted)),
            // V1
            (Suspicion::LeaderSilent, after(followed(Some(silent)))),
            // V2
            (Suspicion::RequestBypassed, after(followed(self.bypassed_at))),
            // V3
            (Suspicion::BlockStuck, after(self.late_at)),
            // V6
            (Suspicion::ViewStuck, after(Some(stuck).filter(|_| self.is_stuck))),
            // V6: a full leader suspects itself; the next view has room for one block.
            (Suspicion::ViewStuck, after(full)),
            // V8: a leader never suspects itself for this.
            (Suspicion::OthersSuspect, after(followed(shared))),
            // P12: the leader suspects itself as well, and V4 brings along replicas that counted
            // otherwise.
            (Suspicion::TenureOver, self.tenure_over_at),
            // H7
            (Suspicion::ChangeHeldBack, after(self.change_overdue_at)),
            // V9
            (Suspicion::LinkDown, followed(self.link_lost_at).filter(|_| reach.is_some())),
        ]
    }
}
