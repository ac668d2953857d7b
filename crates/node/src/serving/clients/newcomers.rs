//! Gives established sessions priority over a crowd of new ones (P14).
//!
//! A connection that must wait is simply not read. Its further requests stay in its socket, where
//! they cost no decryption, verification or memory.

use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{Nonce, PublicKey};
use outvote_util::bounds::RecentMap;
use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The minimum number of sessions remembered. A forgotten session is recognised again once its next
/// request is executed.
const REMEMBERED: usize = 16_384;
/// A session is established once this nonce is executed. A new key cannot have more in flight.
const ESTABLISHED_FROM: Nonce = Nonce(NONCE_WINDOW);
/// A newcomer's request never waits if it is at most this far beyond its session's last executed
/// nonce. A client with one outstanding request is two ahead if other replicas answered it first.
const LEAD_MAX: u64 = 2;
/// Newcomers wait only if an established session has sent a request within this time, which is
/// longer than a change of leader takes.
const ACTIVE_FOR: Duration = Duration::from_secs(2);
/// The number of established requests that earn the waiting newcomers one turn.
const PRIORITY_TURNS: usize = 9;
/// The maximum number of turns that newcomers can save up, and that one message needs.
const SAVED_TURNS_MAX: usize = 64;
/// The maximum number of newcomers' requests that a connection can earn the right to bring.
const CREDIT_MAX: usize = 1_024;
/// The minimum, initial and maximum number of unused turns that newcomers may hold at once.
const WINDOW: (usize, usize, usize) = (16, 128, 4_096);
/// Newcomers' requests are late after the view timeout divided by this.
const LATE_DIVISOR: u32 = 5;
/// The minimum and maximum time after which they are late.
const LATE_AFTER: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(1));
/// After a late request, the window does not grow for this many times that limit. Otherwise it
/// would regrow at once, and newcomers would take far more than their share during a storm.
const GROWTH_PAUSE_FACTOR: u32 = 10;
/// How often the first waiting connection checks whether its turn has come.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// A request's session and nonce.
type Name = (PublicKey, Nonce);

/// The turns that one message needs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Demand {
    turns: usize,
    /// The last request that has to wait. Its execution ends the turns.
    last: Name,
}

/// The number of newcomers' requests that one connection may bring without waiting. Established
/// sessions earn it, so that a newcomer does not hold them up if they share a connection.
#[derive(Debug, Default)]
pub(crate) struct NewcomerCredit {
    earned: usize,
    has_submitted: bool,
}

/// The sessions' history, and the turns that newcomers have been given.
#[derive(Debug)]
pub(crate) struct Schedule {
    /// The last executed nonce of each session.
    executed: RecentMap<PublicKey, Nonce>,
    /// When an established session was last active.
    active_at: Option<Instant>,
    /// The established requests that have not been converted into newcomers' turns yet.
    earned: usize,
    /// The admitted messages that are neither known to be executed nor late, oldest first.
    admitted: VecDeque<(Instant, Demand)>,
    /// The total turns in `admitted`.
    in_flight: usize,
    /// The limit on `in_flight`, beyond which newcomers get only the turns that `earned` pays for.
    /// It grows while the cluster keeps up, and each late message halves it.
    window: usize,
    /// When an admitted message last became late.
    late_at: Option<Instant>,
}

impl Default for Schedule {
    fn default() -> Self {
        let (executed, admitted) = (RecentMap::new(REMEMBERED), VecDeque::new());
        Self { executed, active_at: None, earned: 0, admitted, in_flight: 0, window: WINDOW.1, late_at: None }
    }
}

impl Schedule {
    /// Records the requests that a block has executed.
    pub(crate) fn note_executed(&mut self, now: Instant, names: impl Iterator<Item = Name>) {
        // These two nonces are invalid, and are refused whatever the session's history.
        for (session, nonce) in names.filter(|(_, nonce)| !matches!(nonce.0, 0 | u64::MAX)) {
            self.executed.insert(session, nonce);
            if nonce >= ESTABLISHED_FROM {
                self.active_at = Some(now);
            }
        }
    }

    fn last_executed(&self, session: &PublicKey) -> Nonce {
        self.executed.get(session).copied().unwrap_or(Nonce(0))
    }

    /// Classifies the requests of one message. Returns the turns for which it must wait, if any.
    pub(crate) fn demand(
        &mut self,
        now: Instant,
        credit: &mut NewcomerCredit,
        names: impl Iterator<Item = Name>,
    ) -> Option<Demand> {
        let (mut established, mut ahead, mut last) = (0, 0usize, None);
        for (session, nonce) in names {
            let executed = self.last_executed(&session);
            if executed >= ESTABLISHED_FROM {
                established += usize::from(nonce > executed);
            } else if nonce.0 > executed.0 + LEAD_MAX {
                (ahead, last) = (ahead + 1, Some((session, nonce)));
            }
        }
        if established > 0 {
            self.active_at = Some(now);
            self.earned = (self.earned + established).min(SAVED_TURNS_MAX * PRIORITY_TURNS);
            credit.earned = (credit.earned + established).min(CREDIT_MAX);
        }
        // A connection's first request may come from a session that this replica has forgotten.
        let free = usize::from(!std::mem::replace(&mut credit.has_submitted, true));
        if let Some(rest) = credit.earned.checked_sub(ahead.saturating_sub(free)) {
            credit.earned = rest;
            return None;
        }
        let is_active = self.active_at.is_some_and(|at| now.saturating_duration_since(at) < ACTIVE_FOR);
        // The extra turn pays for the following request, which `LEAD_MAX` will let pass.
        last.filter(|_| is_active).map(|last| Demand { turns: ahead + 1, last })
    }

    /// Admits a waiting message if its turn has come.
    pub(crate) fn try_admit(&mut self, now: Instant, view_timeout: Duration, demand: Demand) -> bool {
        self.release(now, (view_timeout / LATE_DIVISOR).clamp(LATE_AFTER.0, LATE_AFTER.1));
        let price = demand.turns.min(SAVED_TURNS_MAX) * PRIORITY_TURNS;
        if self.in_flight >= self.window && self.earned < price {
            return false;
        }
        self.earned = self.earned.saturating_sub(price);
        self.in_flight += demand.turns;
        self.admitted.push_back((now, demand));
        true
    }

    /// Ends the turns of messages that are executed or late, and adjusts the window. Turns always
    /// end, so requests that are never executed cannot block the other newcomers.
    fn release(&mut self, now: Instant, late_after: Duration) {
        let is_window_used = self.in_flight * 2 >= self.window;
        while let Some(&(since, Demand { turns, last: (session, nonce) })) = self.admitted.front() {
            if self.last_executed(&session) >= nonce {
                let is_paused = self.late_at.is_some_and(|at| now < at + late_after * GROWTH_PAUSE_FACTOR);
                self.window += if is_window_used && !is_paused { turns } else { 0 };
            } else if now.saturating_duration_since(since) >= late_after {
                (self.window, self.late_at) = (self.window / 2, Some(since + late_after));
            } else {
                break;
            }
            self.window = self.window.clamp(WINDOW.0, WINDOW.2);
            self.in_flight -= turns;
            self.admitted.pop_front();
        }
    }
}

/// The schedule that all connections share, and the queue of those that wait.
#[derive(Debug, Default)]
pub(crate) struct Newcomers {
    schedule: Mutex<Schedule>,
    /// Held by the first waiting connection. Tokio grants the lock in order of arrival.
    queue: tokio::sync::Mutex<()>,
}

impl Newcomers {
    pub(crate) fn schedule(&self) -> MutexGuard<'_, Schedule> {
        // The schedule only affects timing, so it is usable even if the mutex is poisoned.
        self.schedule.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits until a message with this demand may be processed.
    pub(crate) async fn wait(&self, view_timeout: Duration, demand: Demand) {
        let _first = self.queue.lock().await;
        while !self.schedule().try_admit(Instant::now(), view_timeout, demand) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
