//! Watching the leader: signs of life, and what speaks against it (V1 to V9).

use crate::agreement::Mode;
use crate::leadership::reasons::Seen;
use crate::replica::Replica;
use outvote_types::planted::{self, Bug};
use outvote_types::{Instant, Message, ReplicaId};

/// For how many windows a SUSPECT brings others along (V8): it is repeated every half (V10), and
/// the sender's window may be longer.
const JOINS_WINDOWS: u64 = 2;
/// For how many windows a slot may stay open at most, however slow commits have been (V3).
const SLOT_WINDOWS_MAX: u64 = 8;

impl Replica {
    /// Takes note of a sign of life.
    pub(crate) fn on_heard(&mut self, from: ReplicaId, message: &Message) {
        if let Some(peer) = self.peers.get_mut(from.index()) {
            peer.heard = self.now;
            peer.has_spoken = true;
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

    /// The leader did something that only a working leader does (V1).
    pub(crate) fn on_leader_alive(&mut self) {
        self.current.leader_heard = self.now;
        self.current.first_window_us = None;
        self.view_change.reason.take_if(|reason| reason.ends_with_a_sign_of_life());
    }

    /// So many slots at most were voted for here and are not agreed on.
    fn open_slots(&self) -> u64 {
        self.current.voted.map_or(0, |tip| tip.sequence.since(self.known_final()))
    }

    /// When the oldest of them was voted for.
    fn oldest_open(&self) -> Option<Instant> {
        let most = usize::try_from(self.open_slots()).unwrap_or(usize::MAX);
        if most == 0 {
            return None;
        }
        // N10: votes rise with their slots, so the lowest open one was voted for first.
        self.slots.above(self.current.view, self.known_final()).take(most).find_map(|slot| slot.voted_at)
    }

    /// Whether there is something to commit.
    pub(super) fn is_busy(&self) -> bool {
        self.pending() > 0 || self.open_slots() > 0
    }

    /// What was seen of the leader up to now.
    pub(super) fn seen(&self) -> Seen {
        let follows = !self.is_leader();
        let window_us = self.window_us();
        let late_at = self.oldest_open().map(|at| at.plus(self.slot_patience_us()));
        let busy_since = self.view_change.busy_since;
        // V8: those who have fallen silent since count for nothing (V10).
        let suspects = self.view_change.heard_within(window_us.saturating_mul(JOINS_WINDOWS), self.now);
        Seen {
            follows,
            window_us,
            first_window_us: self.first_window_us(),
            entered_at: self.current.entered_at,
            heard_at: self.current.leader_heard,
            reachable_since: self.view_change.reachable_since,
            is_convicted: self.charges.is_convicted(self.leader()),
            bypassed_at: self.bypassed_at(),
            late_at: late_at.filter(|_| !planted::is_on(Bug::OpenSlotTolerated)),
            is_stuck: !self.current.has_committed && (self.current.mode != Mode::Normal || self.is_busy()),
            full_since: busy_since.filter(|_| !follows && self.is_window_full()),
            shared_since: busy_since.filter(|_| suspects >= self.quorum.overruling()),
            link_lost_at: self.link_lost_at(),
            tenure_over_at: self.tenure_over_at(),
            change_overdue_at: self.change_overdue_at(),
        }
    }

    /// V3: how long a slot may stay open. Where the votes of liars are needed, they decide how long
    /// each one takes, so what commits have taken lately excuses no more than so much.
    fn slot_patience_us(&self) -> u64 {
        let window = self.window_us();
        let most = window.saturating_mul(SLOT_WINDOWS_MAX);
        self.timers.commit_time_us.saturating_mul(4).min(most).max(window)
    }

    /// V9: when the closed link to the leader becomes a reason; at most once per view.
    fn link_lost_at(&self) -> Option<Instant> {
        if self.view_change.link_used {
            return None;
        }
        let down = self.peers.get(self.leader().index())?.down_since?;
        let patience = (self.window_us() / 10).max(self.performance.round_trip_us().saturating_mul(3));
        Some(down.max(self.current.entered_at).plus(patience))
    }
}
