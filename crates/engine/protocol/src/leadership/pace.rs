//! Slows down the periodic messages of an idle cluster, and restores them for the first request
//! (T8 to T11).

use crate::limits::{
    QUIET_INTERVAL_US, QUIET_STATUS_INTERVAL_US, STATUS_INTERVAL_US, STRANDED_RESEND_INTERVAL_US,
};
use crate::output::Recipients;
use crate::replica::Replica;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Instant, Message, Pace, ReplicaId};

/// How far a replica has slowed down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    /// The replica expects the normal pace.
    Awake,
    /// The follower has told its peers that it accepts the slow pace.
    Idle,
    /// The leader has slowed down, and so has this replica.
    Quiet,
    /// No quorum is reachable, and all reachable peers are idle too.
    Stranded,
}

/// The state behind this replica's PACE messages.
#[derive(Debug)]
pub(crate) struct Pacing {
    level: Level,
    /// When this replica last had a reason to be awake.
    active_at: Instant,
    /// When to repeat PACE.
    repeat_at: Instant,
}

impl Pacing {
    pub(crate) const fn new(now: Instant) -> Self {
        Self { level: Level::Awake, active_at: now, repeat_at: now }
    }
}

impl Replica {
    /// Returns true if this replica has slowed down its periodic messages because the cluster is
    /// idle (T9) or has no quorum (T11).
    #[must_use]
    pub fn is_quiet(&self) -> bool {
        matches!(self.pacing.level, Level::Quiet | Level::Stranded)
    }

    pub(crate) fn on_pace(&mut self, from: ReplicaId, pace: Pace) {
        let Some(peer) = self.peers.get_mut(from.index()) else { return };
        peer.pace = pace;
        match pace {
            Pace::Normal if injected_bugs::is_on(Bug::PeersStayQuiet) => {}
            Pace::Normal => self.wake(),
            // T9: a leader cannot slow down a follower that has not offered it.
            Pace::Slow if from == self.leader() && self.pacing.level != Level::Awake => {
                self.pacing.level = self.pacing.level.max(Level::Quiet);
                self.on_leader_alive();
            }
            Pace::Slow => {}
        }
    }

    /// T10: wakes a quiet replica that may have missed messages, which its STATUS then reveals.
    pub(super) fn wake_if_behind(&mut self, from: ReplicaId, message: &Message) {
        let Some(peer) = self.peers.get(from.index()).filter(|_| self.is_quiet()) else { return };
        let was_silent = self.now > peer.heard.plus(QUIET_INTERVAL_US).plus(self.view_timeout_us());
        let is_ahead = matches!(message, Message::Status(status)
            if status.body.view > self.current.view || status.body.committed > self.chain.committed);
        if was_silent || is_ahead {
            self.wake();
        }
    }

    /// T10: returns to the normal pace, and postpones slowing down.
    pub(crate) fn wake(&mut self) {
        self.pacing.active_at = self.now;
        let level = core::mem::replace(&mut self.pacing.level, Level::Awake);
        if level == Level::Stranded {
            // T11: the peers may have stopped counting this replica's SUSPECT (V25).
            self.timers.resend_at = self.now;
            self.view_change.suspect_at = self.now;
        }
        if level >= Level::Quiet {
            // V1: the leader has only as much time left as if a heartbeat were due right now.
            let due_since = Instant(self.now.0.saturating_sub(self.heartbeat_interval_us()));
            self.current.leader_heard = self.current.leader_heard.max(due_since);
            self.timers.status_at = self.timers.status_at.min(self.now.plus(STATUS_INTERVAL_US));
        }
        if level != Level::Awake {
            // Pass on even a peer's wish. A liar could otherwise wake only the followers, which
            // would then replace a leader that is rightly slow.
            self.send_pace(Pace::Normal);
        }
    }

    pub(super) fn pace_on_time(&mut self) {
        let Some(idle_after_us) = self.config.tunables.idle_after_us else { return };
        let has_work = self.has_work();
        if has_work || self.quiet_leader_late_at().is_some_and(|at| at <= self.now) {
            self.wake();
        } else if self.pacing.level == Level::Awake && self.now.since(self.pacing.active_at) >= idle_after_us
        {
            self.try_slow_down();
        }
        self.update_stranded();
        if self.pacing.repeat_at > self.now {
            return;
        }
        if self.pacing.level != Level::Awake {
            self.send_pace(Pace::Slow);
        } else if has_work {
            // T10: the peers stay awake for as long as this replica waits.
            self.send_pace(Pace::Normal);
        }
    }

    /// T11: strands an idle replica that has no quorum, and wakes it when that may have changed.
    fn update_stranded(&mut self) {
        if self.pacing.level == Level::Awake {
            return;
        }
        if !self.reaches_quorum() && self.are_peers_idle() {
            self.pacing.level = Level::Stranded;
        } else if self.pacing.level == Level::Stranded {
            self.wake();
        }
    }

    /// Returns true if every reachable peer has announced that it is idle.
    fn are_peers_idle(&self) -> bool {
        self.peers.iter().filter(|peer| peer.is_reachable(self.now)).all(|peer| peer.pace == Pace::Slow)
    }

    /// T6, V10, T11: returns the time until this replica repeats its messages.
    pub(crate) fn resend_interval_us(&self) -> u64 {
        let is_stranded = self.pacing.level == Level::Stranded;
        if is_stranded { STRANDED_RESEND_INTERVAL_US } else { (self.view_timeout_us() / 2).max(1) }
    }

    /// T8: returns true if this replica is waiting for anything that it can get.
    fn has_work(&self) -> bool {
        if !self.reaches_quorum() {
            // T11: a single peer can supply committed blocks, but everything else needs a quorum.
            return self.is_lagging();
        }
        self.is_busy()
            || self.awaits_view_start()
            || self.is_lagging()
            || self.view_change.reason.is_some()
            || self.change_overdue_at().is_some()
            || (self.is_leader() && !self.is_proposer())
    }

    /// V6: returns true if the view is not known to have started. A restarted replica goes by its
    /// lock, or its suspicion would keep an idle cluster awake until the next commit. An open slot
    /// ends this exception: a replica that abstains is not busy, but its SUSPECT may be needed.
    pub(crate) fn awaits_view_start(&self) -> bool {
        let rank = self.lock.rank;
        let has_committed = rank.view == self.current.view && rank.sequence <= self.chain.committed;
        let is_at_rest = || self.slots.above(self.current.view, self.chain.committed).next().is_none();
        !(self.is_open() || (has_committed && self.config.tunables.idle_after_us.is_some() && is_at_rest()))
    }

    fn try_slow_down(&mut self) {
        if self.is_leader() {
            // T9: a peer that has not offered the slow pace still expects heartbeats.
            if !self.are_peers_idle() && !injected_bugs::is_on(Bug::SlowsDownUnasked) {
                return;
            }
            self.pacing.level = Level::Quiet;
        } else {
            self.pacing.level = Level::Idle;
        }
        self.send_pace(Pace::Slow);
    }

    fn send_pace(&mut self, pace: Pace) {
        let interval_us = if pace == Pace::Slow { QUIET_INTERVAL_US } else { STATUS_INTERVAL_US };
        self.pacing.repeat_at = self.now.plus(interval_us);
        self.send_ready(Recipients::Others, Message::Pace(pace));
    }

    /// T10: returns when a quiet follower stops waiting for the leader's next PACE.
    fn quiet_leader_late_at(&self) -> Option<Instant> {
        (self.pacing.level == Level::Quiet && !self.is_leader())
            .then(|| self.current.leader_heard.plus(QUIET_INTERVAL_US).plus(self.view_timeout_us()))
    }

    /// T3, T9: returns the time between two STATUS messages.
    pub(super) fn status_interval_us(&self) -> u64 {
        if self.is_quiet() { QUIET_STATUS_INTERVAL_US } else { STATUS_INTERVAL_US }
    }

    /// Returns when the pace next needs attention. An awake replica takes steps often enough.
    pub(super) fn pace_due(&self) -> Option<Instant> {
        let repeat_at = (self.pacing.level != Level::Awake).then_some(self.pacing.repeat_at)?;
        Some(self.quiet_leader_late_at().map_or(repeat_at, |at| at.min(repeat_at)))
    }
}
