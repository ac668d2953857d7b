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

#[cfg(test)]
mod tests {
    //! Tests which requests wait while established sessions are active, and for how long (P14).

    use super::{Demand, NewcomerCredit, Newcomers, Schedule};
    use outvote_types::{Nonce, PublicKey};
    use std::time::{Duration, Instant};

    const VIEW_TIMEOUT: Duration = Duration::from_millis(500);
    /// Requests are late after this time.
    const LATE: Duration = Duration::from_millis(100);
    const ESTABLISHED: PublicKey = PublicKey([1; 32]);
    const NEW: PublicKey = PublicKey([2; 32]);

    fn one(session: PublicKey, nonce: u64) -> impl Iterator<Item = (PublicKey, Nonce)> {
        std::iter::once((session, Nonce(nonce)))
    }

    fn with_established_session(now: Instant) -> Schedule {
        let mut schedule = Schedule::default();
        schedule.note_executed(now, one(ESTABLISHED, 64));
        schedule
    }

    /// Returns the demand of a request that is not its connection's first.
    fn demand(schedule: &mut Schedule, now: Instant, session: PublicKey, nonce: u64) -> Option<Demand> {
        let mut credit = NewcomerCredit::default();
        assert!(schedule.demand(now, &mut credit, std::iter::empty()).is_none());
        schedule.demand(now, &mut credit, one(session, nonce))
    }

    /// Admits messages with this demand until one has to wait, and returns their number.
    fn admit_all(schedule: &mut Schedule, now: Instant, demand: Demand) -> usize {
        (0..10_000).take_while(|_| schedule.try_admit(now, VIEW_TIMEOUT, demand)).count()
    }

    #[test]
    fn only_a_newcomer_with_several_outstanding_requests_waits_and_only_beside_established_sessions() {
        let now = Instant::now();
        assert!(demand(&mut Schedule::default(), now, NEW, 9).is_none());
        let mut schedule = with_established_session(now);
        schedule.note_executed(now, one(NEW, 5).chain(one(NEW, u64::MAX)));
        for (nonce, waits) in [(1, false), (6, false), (7, false), (8, true), (1_000, true)] {
            assert_eq!(demand(&mut schedule, now, NEW, nonce).is_some(), waits, "nonce {nonce}");
        }
        assert!(demand(&mut schedule, now, ESTABLISHED, 128).is_none());
        assert!(demand(&mut schedule, now + Duration::from_secs(2), NEW, 8).is_none());
    }

    #[test]
    fn a_connection_earns_one_newcomer_request_by_connecting_and_one_per_established_request() {
        let now = Instant::now();
        let (mut schedule, mut credit) = (with_established_session(now), NewcomerCredit::default());
        let mut waits = |session, nonce| schedule.demand(now, &mut credit, one(session, nonce)).is_some();
        assert!(!waits(NEW, 10) && waits(NEW, 11));
        assert!(!waits(ESTABLISHED, 64) && waits(NEW, 12), "a replayed request earns nothing");
        assert!(!waits(ESTABLISHED, 65) && !waits(NEW, 13) && waits(NEW, 14));
    }

    #[test]
    fn an_overloaded_cluster_gives_newcomers_one_turn_in_ten_and_never_starves_them() {
        let now = Instant::now();
        let mut schedule = with_established_session(now);
        // A message with one request takes two turns.
        let message = demand(&mut schedule, now, NEW, 3).unwrap();
        assert_eq!(admit_all(&mut schedule, now, message), 64);
        for round in 1..4 {
            assert_eq!(admit_all(&mut schedule, now + LATE * round, message), 8, "nothing was executed");
        }
        let (now, mut admitted) = (now + LATE * 3, 0);
        for nonce in 65..65 + 900 {
            assert!(demand(&mut schedule, now, ESTABLISHED, nonce).is_none());
            admitted += admit_all(&mut schedule, now, message);
        }
        assert_eq!(2 * admitted, 100);
    }

    #[test]
    fn newcomers_get_more_turns_while_the_cluster_keeps_up() {
        let now = Instant::now();
        let mut schedule = with_established_session(now);
        for (nonce, expected) in [(3, 64), (6, 128), (9, 256), (12, 512)] {
            let message = demand(&mut schedule, now, NEW, nonce).unwrap();
            assert_eq!(admit_all(&mut schedule, now, message), expected);
            schedule.note_executed(now, one(NEW, nonce));
        }
    }

    #[test]
    fn late_requests_halve_the_newcomers_turns_and_pause_their_growth() {
        let start = Instant::now();
        let mut schedule = with_established_session(start);
        let lost = demand(&mut schedule, start, PublicKey([3; 32]), 3).unwrap();
        assert!(schedule.try_admit(start, VIEW_TIMEOUT, lost));
        for (nonce, lates, expected) in [(3, 1, 32), (6, 2, 32), (9, 10, 32), (12, 11, 64)] {
            let now = start + LATE * lates;
            let message = demand(&mut schedule, now, NEW, nonce).unwrap();
            assert_eq!(admit_all(&mut schedule, now, message), expected, "nonce {nonce}");
            schedule.note_executed(now, one(NEW, nonce));
        }
    }

    #[tokio::test]
    async fn a_waiting_connection_continues_when_earlier_requests_are_executed() {
        // No turn can end by being late, because the admissions are dated an hour ahead.
        let (newcomers, now) = (Newcomers::default(), Instant::now() + Duration::from_secs(3_600));
        *newcomers.schedule() = with_established_session(now);
        let message = demand(&mut newcomers.schedule(), now, NEW, 3).unwrap();
        admit_all(&mut newcomers.schedule(), now, message);
        let mut waiting = std::pin::pin!(newcomers.wait(VIEW_TIMEOUT, message));
        assert!(tokio::time::timeout(Duration::from_millis(10), &mut waiting).await.is_err());
        newcomers.schedule().note_executed(now, one(NEW, 3));
        waiting.await;
    }
}
