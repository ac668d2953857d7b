//! Retransmits the messages that progress depends on, and sends lagging peers what they are missing
//! (T3 to T6).

use crate::agreement::{Mode, Slot};
use crate::limits::{ANSWER_INTERVAL_US, RESENT_SLOTS};
use crate::output::{Draft, Recipients};
use crate::record::Justification;
use crate::replica::Replica;
use alloc::vec::Vec;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Instant, Message, ReplicaId, Status};

impl Replica {
    pub(crate) fn send_status(&mut self, to: Recipients) {
        let status = Status {
            view: self.current.view,
            rank: self.lock.claimed_rank(),
            committed: self.chain.committed,
            stable: self.checkpoints.stable_sequence(),
            // D10: a replica that is shutting down will abstain after its restart, so announce that
            // now.
            sitting_out: self.current.sitting_out
                || (self.is_leaving && self.quorum.sits_out_after_restart()),
            replica: self.config.me,
        };
        self.remind_before_status(to);
        self.send(to, Draft::Status(status), None);
    }

    pub(crate) fn on_status(&mut self, from: ReplicaId, status: Status) {
        if from == self.config.me || status.replica != from {
            return;
        }
        let now = self.now;
        let Some(peer) = self.peers.get_mut(from.index()) else { return };
        // C8: a STATUS is only a hint, and never advances this replica's view, lock or log.
        peer.status = Some(status);
        let answered = peer.answered.is_some_and(|at| now.since(at) < ANSWER_INTERVAL_US);
        if !answered
            && self.answer(from, &status)
            && let Some(peer) = self.peers.get_mut(from.index())
        {
            peer.answered = Some(now);
        }
        self.check_abstentions();
    }

    /// Sends a peer the messages that its STATUS shows it is missing. Returns true if any were
    /// sent.
    fn answer(&mut self, to: ReplicaId, status: &Status) -> bool {
        // D22: send reminders first, before the rest of the response lets the peer vote.
        let mut answers = self.reminders_for(status);
        if status.view < self.current.view {
            // T4: this view's justification lets the peer enter the view too. It is stored on disk,
            // so this also works after a restart.
            answers.extend(justification_message(&self.current.justification));
        }
        let may_lack_opening = status.rank.view < self.current.view && status.view <= self.current.view;
        if let Some(new_view) = self.current.new_view.as_ref().filter(|_| may_lack_opening) {
            answers.push(Message::NewView(new_view.clone().into()));
        }
        if status.committed < self.chain.committed {
            answers.extend(self.chain.last_commit.clone().map(Message::Certificate));
        }
        if status.rank < self.lock.rank {
            // T5: this spreads a certificate that only one replica completed.
            answers.extend(self.lock.certificate.clone().map(Message::Certificate));
        }
        if status.stable < self.checkpoints.stable_sequence() {
            answers.extend(self.checkpoints.stable().cloned().map(Message::Stable));
        }
        let has_any = !answers.is_empty();
        for answer in answers {
            self.send_ready(Recipients::One(to), answer);
        }
        self.suspect_for(to, status.view) || has_any
    }

    pub(crate) const fn resend_due(&self) -> Instant {
        self.timers.resend_at
    }

    pub(crate) fn resend_on_time(&mut self) {
        if self.timers.resend_at > self.now {
            return;
        }
        let half = (self.view_timeout_us() / 2).max(1);
        self.timers.resend_at = self.now.plus(self.resend_interval_us());
        let quiet = self.now.since(self.timers.committed_at) >= half;
        let open = self.slots.above(self.current.view, self.chain.committed).next().is_some();
        if quiet && (open || (self.current.mode == Mode::Changing && self.awaits_view_start())) {
            self.resend_to(Recipients::Others);
            self.send_status(Recipients::Others);
        } else {
            self.resend_checkpoints(Recipients::Others);
        }
        self.resend_relays();
    }

    /// T6: retransmits all of this replica's messages that progress still depends on.
    pub(crate) fn resend_to(&mut self, to: Recipients) {
        let mut messages: Vec<Message> = Vec::new();
        // D17: an observer must not repeat its earlier votes either.
        let max = if self.may_vote() && !injected_bugs::is_on(Bug::VotesSentOnce) { RESENT_SLOTS } else { 0 };
        // Count only slots with this replica's own votes, because a liar can vote in any slot.
        let has_own = |slot: &&Slot| slot.my_prepare.is_some() || slot.my_commit.is_some();
        for slot in self.slots.above(self.current.view, self.chain.committed).filter(has_own).take(max) {
            messages.extend(slot.my_prepare.clone().map(Message::Prepare));
            messages.extend(slot.my_commit.clone().map(Message::Commit));
        }
        if let Some(suspect) =
            self.view_change.my_suspect.as_ref().filter(|_| self.view_change.reason.is_some())
        {
            messages.push(Message::Suspect(suspect.clone()));
        }
        if self.current.leads
            && self.may_vote()
            && !self.current.has_committed
            && let Some(new_view) = &self.current.new_view
        {
            messages.push(Message::NewView(new_view.clone().into()));
        }
        for message in messages {
            self.send_ready(to, message);
        }
        // V14: repeat VIEWCHANGE, possibly with a higher lock, until the view starts. D8: this also
        // applies after a restart.
        if self.current.mode == Mode::Changing
            && !injected_bugs::is_on(Bug::ViewChangeSentOnce)
            && let Justification::Timeout(timeout) = &self.current.justification
        {
            let timeout = timeout.clone();
            self.send_view_change(timeout);
        }
        self.resend_checkpoints(to);
    }

    fn resend_checkpoints(&mut self, to: Recipients) {
        let mine: Vec<Message> = self.checkpoints.unstable_votes_of(self.config.me);
        for message in mine {
            self.send_ready(to, message);
        }
    }
}

/// Converts a justification into the message that carries it.
fn justification_message(justification: &Justification) -> Option<Message> {
    match justification {
        Justification::Genesis => None,
        Justification::Timeout(timeout) => Some(Message::Timeout(timeout.clone())),
        Justification::NewView(new_view) => Some(Message::NewView(new_view.clone())),
        Justification::Certificate(certificate) => Some(Message::Certificate(certificate.clone())),
    }
}
