//! Tracks which replicas suspect the leader, and for how long their suspicions count (V8, V10,
//! V11).

use crate::suspicion::Suspicion;
use alloc::collections::BTreeMap;
use outvote_types::{Instant, ReplicaId, Signed, Suspect, View, ViewChange};

/// The SUSPECT and VIEWCHANGE messages received, and this replica's own suspicion.
#[derive(Debug, Default)]
pub(crate) struct ViewChangeState {
    /// The newest SUSPECT from each sender.
    pub(crate) suspects: BTreeMap<ReplicaId, Signed<Suspect>>,
    /// SUSPECTs for the current view from senders that have also suspected a later view.
    pub(crate) overtaken: BTreeMap<ReplicaId, Signed<Suspect>>,
    /// The newest VIEWCHANGE from each sender, for views that this replica leads.
    pub(crate) received: BTreeMap<ReplicaId, ViewChange>,
    /// This replica's reason for suspecting the current leader, if any.
    pub(crate) reason: Option<Suspicion>,
    /// This replica's signed SUSPECT, kept for retransmission.
    pub(crate) my_suspect: Option<Signed<Suspect>>,
    /// When to repeat SUSPECT.
    pub(super) suspect_at: Instant,
    /// The time since which work has been pending without a commit.
    pub(super) busy_since: Option<Instant>,
    /// When each peer last sent a SUSPECT for this view. A peer repeats it every half view timeout
    /// while it suspects the leader (V10).
    heard: BTreeMap<ReplicaId, Instant>,
    /// The time since which enough peers to include an honest one have continuously suspected the
    /// leader.
    shared_since: Option<Instant>,
    /// Whether a lost connection has already been used as a reason in this view (V9).
    pub(super) link_used: bool,
    /// The time since which a quorum has been reachable. Without one, a new leader would not help.
    pub(crate) reachable_since: Option<Instant>,
    /// The number of views entered since startup.
    pub(crate) views_entered: u64,
    /// No deadline expires before this time, because the replica itself has just paused (V23).
    pub(super) excused_until: Instant,
    /// When the next reason to suspect the leader will apply, as computed in the last step.
    pub(super) due: Option<Instant>,
}

impl ViewChangeState {
    /// Resets the state for a new view.
    pub(crate) fn begin(&mut self, view: View, now: Instant) {
        self.suspects.retain(|_, suspect| suspect.body.view >= view);
        self.overtaken.clear();
        self.received.retain(|_, change| change.head.body.view >= view);
        self.reason = None;
        self.my_suspect = None;
        self.suspect_at = now;
        self.busy_since = None;
        // Peers that entered this view earlier may already have suspected its leader.
        self.heard = self
            .suspects
            .values()
            .filter(|suspect| suspect.body.view == view)
            .map(|suspect| (suspect.body.replica, now))
            .collect();
        self.shared_since = None;
        self.link_used = false;
        self.views_entered = self.views_entered.saturating_add(1);
    }

    /// Returns true if a SUSPECT is new information for a replica in view `own`.
    pub(crate) fn is_new(&self, suspect: &Suspect, own: View) -> bool {
        let view = suspect.view;
        let sender = suspect.replica;
        match self.suspects.get(&sender).map(|held| held.body.view) {
            None => view >= own,
            Some(held) if held < view => true,
            // D26: a replica in a later view may help to end the current one.
            Some(held) => held > view && view == own && !self.overtaken.contains_key(&sender),
        }
    }

    /// B2: stores a SUSPECT. For each sender, only its newest view and the view `own` are kept.
    pub(crate) fn keep(&mut self, suspect: Signed<Suspect>, own: View) {
        if !self.is_new(&suspect.body, own) {
            return;
        }
        let sender = suspect.body.replica;
        let is_newest = self.suspects.get(&sender).is_none_or(|held| held.body.view < suspect.body.view);
        let older = if is_newest { self.suspects.insert(sender, suspect) } else { Some(suspect) };
        if let Some(older) = older.filter(|older| older.body.view == own) {
            self.overtaken.insert(sender, older);
        }
    }

    /// Iterates over the SUSPECTs for `view`, one per sender.
    pub(crate) fn suspects_of(&self, view: View) -> impl Iterator<Item = &Signed<Suspect>> {
        self.suspects.values().chain(self.overtaken.values()).filter(move |suspect| suspect.body.view == view)
    }

    /// Iterates over the SUSPECTs that count against the current leader (V11). A peer's counts if
    /// it was sent within `us` microseconds or the peer has left the view (D26). This replica's own
    /// counts while its reason applies.
    pub(crate) fn counting_suspects(
        &self,
        own: View,
        me: ReplicaId,
        us: u64,
        now: Instant,
    ) -> impl Iterator<Item = &Signed<Suspect>> {
        let counts = move |suspect: &Signed<Suspect>| {
            let sender = suspect.body.replica;
            let is_overtaken = self.overtaken.contains_key(&sender);
            let is_fresh = self.heard.get(&sender).is_some_and(|at| now.since(*at) <= us);
            if sender == me { self.reason.is_some() } else { is_fresh || is_overtaken }
        };
        self.suspects_of(own).filter(move |suspect| counts(suspect))
    }

    /// Records that `sender` currently suspects this view's leader.
    pub(crate) fn record_suspect(&mut self, sender: ReplicaId, now: Instant) {
        self.heard.insert(sender, now);
    }

    /// Returns how many peers have suspected the leader within the last `us` microseconds.
    pub(super) fn heard_within(&self, us: u64, now: Instant) -> usize {
        self.heard.values().filter(|at| now.since(**at) <= us).count()
    }

    /// Updates the time since which at least `overruling` peers have suspected the leader.
    pub(super) fn note_shared(&mut self, overruling: usize, counts_us: u64, now: Instant) {
        let is_shared = self.heard_within(counts_us, now) >= overruling;
        self.shared_since = is_shared.then(|| self.shared_since.unwrap_or(now));
    }

    /// Updates the time since which work has been pending.
    pub(super) fn note_busy(&mut self, is_busy: bool, now: Instant) {
        self.busy_since = is_busy.then(|| self.busy_since.unwrap_or(now));
    }

    /// Returns true if `f + 1` peers have continuously suspected the leader for `us` microseconds.
    pub(crate) fn is_shared_for(&self, us: u64, now: Instant) -> bool {
        self.shared_since.is_some_and(|since| since.plus(us) <= now)
    }

    /// Withdraws a suspicion that a commit resolves (V10).
    pub(crate) fn on_commit(&mut self, now: Instant) {
        self.busy_since = self.busy_since.map(|_| now);
        self.reason.take_if(|reason| reason.ends_with_a_commit());
    }
}
