//! Sends, repeats and withdraws SUSPECT messages, which ask for a new leader (V10).

use crate::leadership::reasons::earliest;
use crate::output::{Draft, Note, Recipients};
use crate::replica::Replica;
use crate::suspicion::Suspicion;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Instant, Message, ReplicaId, Suspect, View};

impl Replica {
    /// V10: asks for a new leader. This is not binding, so the replica keeps voting in the view.
    pub(crate) fn suspect(&mut self, reason: Suspicion) {
        // H16, D2: send nothing in a view before this process has entered the epoch.
        if !self.may_vote() || self.entering.is_some() || injected_bugs::is_on(Bug::NeverSuspects) {
            return;
        }
        if let Some(held) = &mut self.view_change.reason {
            // V10: a permanent reason replaces one that could expire.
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
        self.view_change.suspect_at = self.now.plus(self.resend_interval_us());
        if let Some(suspect) = self.view_change.my_suspect.clone() {
            self.send_ready(Recipients::Others, Message::Suspect(suspect));
            // V11: this replica's SUSPECT counts again, which may complete a timeout certificate.
            return self.try_timeout(self.current.view);
        }
        let suspect = Suspect { view: self.current.view, replica: self.config.me };
        // D2: the view must be durable before its SUSPECT is sent.
        let gate = self.view_gate();
        self.send(Recipients::Others, Draft::Suspect(suspect), gate);
    }

    /// D26: helps a peer to leave an earlier view by sending a SUSPECT for it, if this replica has
    /// lost its own view's justification. Returns true if one was sent.
    pub(crate) fn suspect_for(&mut self, to: ReplicaId, view: View) -> bool {
        if view >= self.current.view || !self.current.lacks_justification() || !self.may_vote() {
            return false;
        }
        // V10, X3: this is safe, because SUSPECT is not binding and this replica has left that
        // view.
        let gate = self.view_gate();
        self.send(Recipients::One(to), Draft::Suspect(Suspect { view, replica: self.config.me }), gate);
        true
    }

    /// V25: returns how long a peer's SUSPECT counts against the leader. A peer that still has its
    /// reason repeats the message twice in that time (V10).
    pub(crate) fn suspect_counts_us(&self) -> u64 {
        let timeouts = if injected_bugs::is_on(Bug::StaleSuspectsCount) { 4 } else { 1 };
        self.view_timeout_us().saturating_mul(timeouts)
    }

    /// Raises, repeats or withdraws a suspicion. This runs last in each step, so its results stay
    /// valid until the next step.
    pub(crate) fn suspect_on_time(&mut self) {
        self.view_change.note_shared(self.quorum.overruling(), self.suspect_counts_us(), self.now);
        self.view_change.note_busy(self.is_busy(), self.now);
        if let Some(reason) = self.view_change.reason {
            if self.view_change.suspect_at > self.now {
                return;
            }
            if self.is_resolved(reason) {
                self.view_change.reason = None;
                self.view_change.due = earliest(&self.seen().reasons());
            } else {
                // V10: repeat SUSPECT until the view ends or the reason no longer applies.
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

    /// V10: returns true if the reason for a suspicion no longer applies.
    fn is_resolved(&self, reason: Suspicion) -> bool {
        match reason {
            Suspicion::RequestBypassed => self.bypassed_at().is_none_or(|at| at > self.now),
            Suspicion::ChangeHeldBack => self.change_overdue_at().is_none_or(|at| at > self.now),
            Suspicion::LeaderOverdrawn => !self.is_overdrawn(self.leader()),
            Suspicion::TooManyAbstain => !self.too_many_abstain(),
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

    /// V7: suspects the leader if so many replicas abstain that this view can never prepare a
    /// block. A replica that is shutting down skips this, because it would abstain in the next view
    /// too.
    pub(crate) fn check_abstentions(&mut self) {
        if !self.is_leaving && self.too_many_abstain() {
            self.suspect(Suspicion::TooManyAbstain);
        }
    }

    fn too_many_abstain(&self) -> bool {
        let view = self.current.view;
        let others = self.peers.iter().filter_map(|peer| peer.status.as_ref());
        let abstaining = others.filter(|status| status.view == view && status.sitting_out).count();
        let all = abstaining.saturating_add(usize::from(self.current.sitting_out));
        all > self.quorum.away()
    }
}
