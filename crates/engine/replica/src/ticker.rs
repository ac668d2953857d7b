//! Decides when to submit a *tick*: a request whose only purpose is to cause a block, so that the
//! application's due timers fire on an idle cluster (E15).

use crate::replica::StepTime;
use outvote_protocol::Status;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{
    Blob, BoundedVec, Instant, Nonce, Operation, PublicKey, RequestBody, Sequence, WallTime,
};

/// How long a follower waits for the leader's tick before it submits its own.
const FOLLOWER_DELAY_US: u64 = 100_000;
/// The pause between ticks that fire nothing. It grows, because a replica whose clock is far ahead
/// would otherwise cause ten blocks per second.
const PAUSE_MIN_US: u64 = 100_000;
const PAUSE_MAX_US: u64 = 5_000_000;
/// How often to check whether the committed blocks have been executed.
const BACKLOG_POLL_US: u64 = 20_000;
/// The longest wait without a look at the wall clock, which may be set forward at any time.
const SLEEP_MAX_US: u64 = 250_000;
/// The same for a time that is more than `DISTANT_US` away, as it is for weeks before C23's rounds.
const DISTANT_SLEEP_US: u64 = 5_000_000;
const DISTANT_US: u64 = 24 * 3_600_000_000;

/// The schedule of this replica's ticks.
#[derive(Debug, Default)]
pub(crate) struct Ticker {
    /// The time of the earliest timer.
    due: Option<WallTime>,
    /// When the ledger reported that timer.
    reported_at: Instant,
    /// When the first tick for that timer was submitted.
    first_tick_at: Option<Instant>,
    /// The end of the pause after the last tick.
    paused_until: Instant,
    pub(crate) wake_at: Option<Instant>,
}

impl Ticker {
    /// Starts to wait for a timer that the ledger has reported.
    pub(crate) fn new(due: Option<WallTime>, now: Instant) -> Self {
        Self { due, reported_at: now, wake_at: due.map(|_| now), ..Self::default() }
    }

    /// Returns true if a tick must be submitted now, and sets the next wake-up time.
    pub(crate) fn poll(&mut self, StepTime { now, wall }: StepTime, status: &Status, leads: bool) -> bool {
        let Some(due) = self.due else { return false };
        let delay_us = if leads { 0 } else { FOLLOWER_DELAY_US };
        let earliest = self.reported_at.plus(delay_us).max(self.paused_until);
        let wait_us = due.plus(delay_us).since(wall).max(earliest.since(now));
        if wait_us > 0 {
            let sleep_us = if wait_us > DISTANT_US { DISTANT_SLEEP_US } else { wait_us.min(SLEEP_MAX_US) };
            self.wake_at = Some(now.plus(sleep_us));
            return false;
        }
        // A block that is waiting for execution may fire the timer.
        if status.executed < status.committed {
            self.wake_at = Some(now.plus(BACKLOG_POLL_US));
            return false;
        }
        let late_us = now.since(*self.first_tick_at.get_or_insert(now));
        self.paused_until = now.plus((late_us / 4).clamp(PAUSE_MIN_US, PAUSE_MAX_US));
        self.wake_at = Some(self.paused_until);
        // E15: followers tick too, because a lying leader could otherwise hold a timer back.
        let is_forgotten = !leads && injected_bugs::is_on(Bug::OnlyLeaderTicks);
        !status.observer && !status.diverged && !is_forgotten
    }
}

/// Returns the tick that follows the block `committed`, given the lowest nonce of its kind. It
/// stays the same until another block is committed, so ticks do not pile up while the cluster has
/// no quorum.
pub(crate) fn tick(session: PublicKey, first: Nonce, committed: Sequence) -> RequestBody {
    let nothing = Operation { author: None, query: false, payload: Blob::default() };
    let operations = BoundedVec::truncated(vec![nothing]);
    RequestBody { session, nonce: first.plus(committed.0), salt: None, operations }
}
