//! Saying that another leader would be better, and taking it back (V10).

use crate::output::{Draft, Note, Recipients};
use crate::replica::Replica;
use crate::suspicion::Suspicion;
use outvote_types::planted::{self, Bug};
use outvote_types::{Instant, Message, ReplicaId, Suspect, View};

/// For how many windows a SUSPECT counts against the leader (V11).
const COUNTS_WINDOWS: u64 = 4;

impl Replica {
    /// V10: says that another leader would be better; binds to nothing.
    pub(crate) fn suspect(&mut self, reason: Suspicion) {
        // H16, D2: the view is not this process's before it has entered.
        if !self.may_vote() || self.entering.is_some() || planted::is_on(Bug::NeverSuspects) {
            return;
        }
        if let Some(held) = &mut self.view_change.reason {
            // V10: what nothing resolves takes the place of what something may.
            if reason.is_final() {
                *held = reason;
            }
            return;
        }
        self.view_change.reason = Some(reason);
        self.note(Note::Suspected { view: self.current.view, reason });
        self.send_suspect();
    }

    pub(crate) fn send_suspect(&mut self) {
        self.view_change.suspect_at = self.now.plus(self.window_us() / 2);
        if let Some(suspect) = self.view_change.my_suspect.clone() {
            self.send_ready(Recipients::Others, Message::Suspect(suspect));
            // V11: it counts again.
            return self.try_timeout(self.current.view);
        }
        let suspect = Suspect { view: self.current.view, replica: self.config.me };
        // D2: the view is durable before it is suspected.
        let gate = self.view_gate();
        self.send(Recipients::Others, Draft::Suspect(suspect), gate);
    }

    /// D26: helps a peer to end a view that we have left, where we cannot show it what let us into
    /// ours. Says whether it did.
    pub(crate) fn suspect_for(&mut self, to: ReplicaId, view: View) -> bool {
        if view >= self.current.view || !self.current.lacks_justification() || !self.may_vote() {
            return false;
        }
        // V10, X3: it is not binding, and we vote in that view no more.
        let gate = self.view_gate();
        self.send(Recipients::One(to), Draft::Suspect(Suspect { view, replica: self.config.me }), gate);
        true
    }

    /// For how long a SUSPECT counts.
    pub(crate) fn suspect_counts_us(&self) -> u64 {
        self.window_us().saturating_mul(COUNTS_WINDOWS)
    }

    /// Runs last in each step, so what it finds stands until the next one.
    pub(crate) fn suspect_on_time(&mut self) {
        let (is_busy, window_us) = (self.is_busy(), self.window_us());
        self.view_change.note_shared(self.quorum.overruling(), window_us, self.now);
        self.view_change.note_busy(is_busy, self.now);
        if let Some(reason) = self.view_change.reason {
            if self.view_change.suspect_at > self.now {
                return;
            }
            if self.is_resolved(reason) {
                self.view_change.reason = None;
                self.view_change.due = earliest(&self.seen().reasons());
            } else {
                // V10: repeated until the view ends or the suspicion is resolved.
                self.send_suspect();
            }
            return;
        }
        if !self.may_vote() {
            return;
        }
        let reasons = self.seen().reasons();
        self.view_change.due = earliest(&reasons);
        let now = self.now;
        let holds = |(_, at): &(Suspicion, Option<Instant>)| at.is_some_and(|at| at <= now);
        if let Some((reason, _)) = reasons.into_iter().find(holds) {
            self.view_change.link_used |= reason == Suspicion::LinkDown;
            self.suspect(reason);
        }
    }

    /// V10: whether the reason to suspect has gone away by itself.
    fn is_resolved(&self, reason: Suspicion) -> bool {
        match reason {
            Suspicion::RequestBypassed => self.bypassed_at().is_none_or(|at| at > self.now),
            Suspicion::ChangeHeldBack => self.change_overdue_at().is_none_or(|at| at > self.now),
            Suspicion::TooManySitOut => !self.too_many_sit_out(),
            _ => false,
        }
    }

    pub(crate) fn suspicion_due(&self) -> Option<Instant> {
        if !self.may_vote() {
            return None;
        }
        if self.view_change.reason.is_some() {
            return Some(self.view_change.suspect_at);
        }
        self.view_change.due
    }

    /// V7: so many replicas sit out that this view can never again prepare anything. A replica that
    /// is about to stop needs no other view: it would sit out there as well.
    pub(crate) fn check_sitting_out(&mut self) {
        if !self.is_leaving && self.too_many_sit_out() {
            self.suspect(Suspicion::TooManySitOut);
        }
    }

    fn too_many_sit_out(&self) -> bool {
        let view = self.current.view;
        let others = self.peers.iter().filter_map(|peer| peer.status.as_ref());
        let sitting = others.filter(|status| status.view == view && status.sitting_out).count();
        let all = sitting.saturating_add(usize::from(self.current.sitting_out));
        all > self.quorum.away()
    }
}

/// When the next of these reasons holds.
fn earliest(reasons: &[(Suspicion, Option<Instant>)]) -> Option<Instant> {
    reasons.iter().filter_map(|(_, at)| *at).min()
}
