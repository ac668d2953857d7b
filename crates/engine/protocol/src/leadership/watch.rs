//! Observes the leader: its signs of life, and the signs that it is failing (V1 to V9).

use crate::leadership::reasons::LeaderObservations;
use crate::replica::Replica;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Instant, Message, ReplicaId};

/// The maximum number of view timeouts for which a slot may stay uncommitted, however slow recent
/// commits were (V3).
const SLOT_WINDOWS_MAX: u64 = 8;

impl Replica {
    /// Records that a peer is alive, because it has sent a message.
    pub(crate) fn on_heard(&mut self, from: ReplicaId, message: &Message) {
        self.wake_if_behind(from, message);
        if let Some(peer) = self.peers.get_mut(from.index()) {
            peer.heard = self.now;
            peer.has_sent_message = true;
        }
        let view = match message {
            Message::Propose(propose) => propose.header.body.view,
            Message::Prepare(prepare) => prepare.vote.body.view,
            Message::Commit(vote) => vote.body.view,
            Message::NewView(new_view) => new_view.signed.body.view,
            Message::Heartbeat(heartbeat) if heartbeat.body.replica == from => heartbeat.body.view,
            _ => return,
        };
        if view == self.current.view && from == self.leader() {
            self.on_leader_alive();
        }
    }

    /// Records a sign that the leader is working (V1).
    pub(crate) fn on_leader_alive(&mut self) {
        self.current.leader_heard = self.now;
        self.current.first_view_timeout_us = None;
        self.view_change.reason.take_if(|reason| reason.is_resolved_by_heartbeat());
    }

    /// Returns an upper bound on the number of uncommitted slots that this replica has voted for.
    pub(crate) fn open_slots(&self) -> u64 {
        self.current.voted.map_or(0, |tip| tip.sequence.since(self.known_final()))
    }

    /// Returns when this replica voted for the oldest uncommitted slot.
    fn oldest_open(&self) -> Option<Instant> {
        let max = usize::try_from(self.open_slots()).unwrap_or(usize::MAX);
        if max == 0 {
            return None;
        }
        // N10: votes are cast in slot order, so the lowest slot has the oldest vote.
        self.slots.above(self.current.view, self.known_final()).take(max).find_map(|slot| slot.voted_at)
    }

    /// Returns true if there are pending requests or uncommitted slots.
    pub(super) fn is_busy(&self) -> bool {
        self.pending() > 0 || self.open_slots() > 0
    }

    /// Collects the current observations of the leader.
    pub(super) fn seen(&self) -> LeaderObservations {
        let follows = !self.is_leader();
        let view_timeout_us = self.view_timeout_us();
        let slot_timeout_us = self.slot_timeout_us();
        let late_at = self.oldest_open().map(|at| at.plus(slot_timeout_us));
        let busy_since = self.view_change.busy_since;
        // V8: ignore peers that have stopped repeating their SUSPECT (V10).
        let suspects = self.view_change.heard_within(self.suspect_counts_us(), self.now);
        LeaderObservations {
            follows,
            view_timeout_us,
            first_view_timeout_us: self.first_view_timeout_us(),
            slot_timeout_us,
            patience_us: self.patience_us(suspects),
            excused_until: self.view_change.excused_until,
            entered_at: self.current.entered_at,
            heard_at: (!self.is_quiet()).then_some(self.current.leader_heard),
            reachable_since: self.view_change.reachable_since,
            is_convicted: self.charges.is_convicted(self.leader()),
            is_overdrawn: self.is_overdrawn(self.leader()),
            bypassed_at: self.bypassed_at(),
            late_at: late_at.filter(|_| !injected_bugs::is_on(Bug::OpenSlotTolerated)),
            is_stuck: !self.current.has_committed && (self.awaits_view_start() || self.is_busy()),
            full_since: busy_since.filter(|_| !follows && self.is_window_full()),
            shared_since: busy_since.filter(|_| suspects >= self.quorum.overruling()),
            link_lost_at: self.link_lost_at(),
            tenure_over_at: self.tenure_over_at(),
            change_overdue_at: self.change_overdue_at(),
        }
    }

    /// V3: returns how long a slot may stay uncommitted. The limit grows with recent commit times
    /// but is capped, because liars control the commit time whenever their votes are needed.
    pub(crate) fn slot_timeout_us(&self) -> u64 {
        let window = self.view_timeout_us();
        let max = window.saturating_mul(SLOT_WINDOWS_MAX);
        self.timers.commit_time_us.saturating_mul(4).min(max).max(window)
    }

    /// V26: returns how much longer than a follower this replica waits for a commit. A leader's
    /// SUSPECT ends its view (V4), so the leader does not act on a delay that only it has seen.
    fn patience_us(&self, suspects: usize) -> u64 {
        let completes_quorum = suspects.saturating_add(1) >= self.quorum.quorum();
        let waits = self.is_proposer() && !completes_quorum && !injected_bugs::is_on(Bug::LeaderGivesUpAlone);
        if waits { self.view_timeout_us() } else { 0 }
    }

    /// V9: returns when the lost connection to the leader becomes a reason to suspect it. This
    /// reason is used at most once per view.
    fn link_lost_at(&self) -> Option<Instant> {
        if self.view_change.link_used {
            return None;
        }
        let down = self.peers.get(self.leader().index())?.down_since?;
        let time_limit =
            (self.view_timeout_us() / 10).max(self.performance.round_trip_us().saturating_mul(3));
        Some(down.max(self.current.entered_at).plus(time_limit))
    }
}
