//! The view timeout and the other protocol timers (T rules).

use crate::agreement::Mode;
use crate::config::Tunables;
use crate::limits::STEADY_US;
use crate::output::{Draft, Recipients};
use crate::replica::Replica;
use outvote_types::{Heartbeat, Instant, View};

/// The maximum number of timeout increases. 1.5^40 is far above any configured limit.
const STEPS_MAX: u32 = 40;

/// A commit is fast if it takes at most the initial view timeout divided by this. Fast commits
/// count as steady even if they are far apart.
const QUICK: u64 = 4;

/// The polling interval for an expired timer that cannot act yet, in microseconds.
const IDLE_US: u64 = 10_000;

/// Timers that persist across views.
#[derive(Debug)]
pub(crate) struct Timers {
    /// How many times the view timeout has been multiplied by 1.5 (k).
    steps: u32,
    /// The resulting view timeout, cached because every step reads it several times.
    view_timeout_us: u64,
    /// The number of failed views since the last commit, which widens the timestamp tolerance (W4).
    pub(crate) failed_views: u32,
    /// The start of the current period of steady commits.
    steady_since: Option<Instant>,
    /// When the last block was committed.
    pub(crate) committed_at: Instant,
    /// The moving average of the time from PREPARE to commit, in microseconds.
    pub(crate) commit_time_us: u64,
    pub(crate) heartbeat_at: Instant,
    pub(crate) status_at: Instant,
    pub(crate) resend_at: Instant,
    pub(crate) proposed_at: Instant,
}

impl Timers {
    pub(crate) fn new(now: Instant, tunables: &Tunables) -> Self {
        Self {
            steps: 0,
            view_timeout_us: view_timeout_after(0, tunables),
            failed_views: 0,
            steady_since: None,
            committed_at: now,
            commit_time_us: 0,
            heartbeat_at: now,
            status_at: now,
            resend_at: now,
            proposed_at: now,
        }
    }

    fn set_steps(&mut self, steps: u32, tunables: &Tunables) {
        self.steps = steps;
        self.view_timeout_us = view_timeout_after(steps, tunables);
    }

    /// T1: increases the view timeout after a view without a commit. W4: also widens the timestamp
    /// tolerance.
    fn end_view(&mut self, has_committed: bool, tunables: &Tunables) {
        if !has_committed {
            self.set_steps(self.steps.saturating_add(1).min(STEPS_MAX), tunables);
            self.failed_views = self.failed_views.saturating_add(1);
        }
        self.steady_since = None;
    }

    /// Records a commit and returns the microseconds since the previous one.
    const fn on_commit(&mut self, now: Instant) -> u64 {
        // W4: a commit resets the timestamp tolerance.
        self.failed_views = 0;
        let gap_us = now.since(self.committed_at);
        self.committed_at = now;
        gap_us
    }

    /// T1: lowers the view timeout by one step at a view's first commit. Two seconds of steady
    /// commits reset it to its initial value, as do fast commits that are further apart.
    fn on_commit_of_view(&mut self, is_first: bool, gap_us: u64, now: Instant, tunables: &Tunables) {
        if is_first {
            self.set_steps(self.steps.saturating_sub(1), tunables);
        }
        let commit_us = self.commit_time_us;
        let is_quick = commit_us > 0 && commit_us.saturating_mul(QUICK) <= tunables.timeout_base_us;
        let is_steady = is_quick || gap_us <= tunables.timeout_max_us.min(STEADY_US);
        let since = self.steady_since.filter(|_| is_steady).unwrap_or(now);
        self.steady_since = Some(since);
        if now.since(since) >= STEADY_US {
            self.set_steps(0, tunables);
        }
    }

    /// V3: adds a sample to the moving average of the commit time.
    pub(super) const fn smooth_commit_time(&mut self, us: u64) {
        let old = self.commit_time_us;
        self.commit_time_us = if old == 0 { us } else { old.saturating_sub(old / 8).saturating_add(us / 8) };
    }
}

/// T1: returns the view timeout after `steps` increases by a factor of 1.5.
fn view_timeout_after(steps: u32, tunables: &Tunables) -> u64 {
    let max = tunables.timeout_max_us;
    let grow = |us: u64, _| us.saturating_add(us / 2).min(max);
    (0..steps.min(STEPS_MAX)).fold(tunables.timeout_base_us.min(max), grow)
}

impl Replica {
    /// T1: returns the current view timeout T.
    pub(crate) const fn view_timeout_us(&self) -> u64 {
        self.timers.view_timeout_us
    }

    /// T2: returns the timeout for the leader's first sign of life in a view.
    pub(crate) fn first_view_timeout_us(&self) -> u64 {
        self.current
            .first_view_timeout_us
            .map_or_else(|| self.view_timeout_us(), |us| us.min(self.view_timeout_us()))
    }

    pub(crate) const fn heartbeat_interval_us(&self) -> u64 {
        self.config.tunables.timeout_base_us / 5
    }

    /// Updates the view timeout when the current view ends.
    pub(crate) fn on_view_ended(&mut self) {
        // H41: every view commits its first block, but the final block may need a longer timeout.
        let has_succeeded = self.current.has_committed && !self.is_draining();
        self.timers.end_view(has_succeeded, &self.config.tunables);
    }

    /// Updates the timers after a block of `view` was committed.
    pub(crate) fn on_progress(&mut self, view: View) {
        let gap_us = self.timers.on_commit(self.now);
        self.view_change.on_commit(self.now);
        self.wake();
        if view == self.current.view {
            self.current.first_view_timeout_us = None;
            let is_first = !core::mem::replace(&mut self.current.has_committed, true);
            if !self.is_draining() {
                self.timers.on_commit_of_view(is_first, gap_us, self.now, &self.config.tunables);
            }
        }
    }

    /// Checks all timers and acts on the expired ones.
    pub(crate) fn on_time(&mut self) {
        self.pace_on_time();
        self.heartbeat_on_time();
        self.status_on_time();
        self.share_on_time();
        self.resend_on_time();
        self.fetch_on_time();
        self.relay_on_time();
        self.performance_on_time();
        self.suspect_on_time();
    }

    fn heartbeat_on_time(&mut self) {
        if !self.is_proposer() || self.is_quiet() || self.timers.heartbeat_at > self.now {
            return;
        }
        // T3: send heartbeats even without requests, until the cluster is quiet (T9).
        self.timers.heartbeat_at = self.now.plus(self.heartbeat_interval_us());
        let proposed = self.current.voted.map_or(self.chain.committed, |tip| tip.sequence);
        let heartbeat = Heartbeat {
            view: self.current.view,
            proposed,
            committed: self.chain.committed,
            replica: self.config.me,
        };
        let gate = self.view_gate();
        self.send(Recipients::Others, Draft::Heartbeat(heartbeat), gate);
    }

    pub(crate) fn status_on_time(&mut self) {
        if self.timers.status_at > self.now {
            return;
        }
        self.timers.status_at = self.now.plus(self.status_interval_us());
        self.send_status(Recipients::Others);
    }

    /// Returns when the next timer expires.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        if self.entering.is_some() {
            return Some(self.timers.status_at);
        }
        let mut due = self.timers.status_at.min(self.resend_due());
        let mut add = |at: Option<Instant>| due = at.map_or(due, |at| due.min(at));
        if self.is_proposer() {
            add((!self.is_quiet()).then_some(self.timers.heartbeat_at));
            let has_room = self
                .current
                .voted
                .is_some_and(|tip| tip.sequence < self.slots_end() && !self.is_tenure_over(tip.sequence));
            add(self
                .batch_deadline()
                .filter(|_| has_room && !self.is_execution_behind() && !self.is_closing()));
        }
        add(self.current.unshared.as_ref().map(|unshared| unshared.due));
        add(self.catch_up.next_due());
        add(self.batches_due());
        add(self.relay_due());
        add(self.performance_due());
        add(self.suspicion_due());
        add(self.pace_due());
        // A timer that is still expired is waiting for something else. Return a future time, so
        // that the caller does not busy-loop.
        Some(if due > self.now { due } else { self.now.plus(IDLE_US) })
    }

    /// Returns true if the view change has finished and the view is in normal mode.
    pub(crate) fn is_open(&self) -> bool {
        self.current.mode == Mode::Normal
    }
}
