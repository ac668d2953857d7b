//! Slows the dials to a peer that stays unreachable through an application's transport, where each
//! dial may cost a lookup, a relay's bandwidth or a phone's battery.
//!
//! A replica and its clients share one record, so the rate holds for all of them together. A peer
//! that returns dials this replica at once, which ends the slowdown.

use outvote_types::PublicKey;
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};
use tokio::sync::Notify;
use tokio::time::{Instant, timeout};

/// Dials are not slowed during a shorter absence, such as a restart.
const GRACE: Duration = Duration::from_secs(20);
/// The pause between dials is the absence divided by this. After a partition in which both sides
/// have slowed down, that is the most by which the outage gets longer.
const PAUSE_DIVISOR: u32 = 10;
const PAUSE_MAX: Duration = Duration::from_secs(20);
/// Failures that are older than this prove nothing, for example after this machine has slept.
const MEMORY: Duration = Duration::from_secs(60);

/// A series of dials that have not succeeded.
struct Absence {
    since: Instant,
    /// The latest dial. The monotonic clock stops during sleep on some systems.
    dialled: (Instant, SystemTime),
    /// True if the next dial need not wait.
    has_extra_turn: bool,
}

impl Absence {
    fn is_current(&self) -> bool {
        let (monotonic, wall) = self.dialled;
        monotonic.elapsed().max(wall.elapsed().unwrap_or_default()) <= MEMORY
    }

    fn is_long(&self) -> bool {
        self.dialled.0 - self.since >= GRACE
    }

    fn remaining_pause(&self) -> Duration {
        if self.has_extra_turn || !self.is_long() {
            return Duration::ZERO;
        }
        let pause = PAUSE_MAX.min((self.dialled.0 - self.since) / PAUSE_DIVISOR);
        pause.saturating_sub(self.dialled.0.elapsed())
    }
}

#[derive(Default)]
pub(crate) struct Absences {
    peers: Mutex<BTreeMap<PublicKey, Absence>>,
    /// Wakes the callers that wait for a turn.
    changed: Notify,
}

impl Absences {
    /// Records a dial, which counts as failed until `on_present`. If the dial must not be made yet,
    /// returns the time to wait instead.
    pub(crate) fn try_turn(&self, peer: PublicKey) -> Result<(), Duration> {
        let mut peers = self.peers();
        let known = peers.len();
        peers.retain(|_, absence| absence.is_current());
        if peers.len() < known {
            self.changed.notify_waiters();
        }
        let pause = peers.get(&peer).map_or(Duration::ZERO, Absence::remaining_pause);
        if !pause.is_zero() {
            return Err(pause);
        }
        let now = Instant::now();
        let since = peers.get(&peer).map_or(now, |absence| absence.since);
        peers.insert(peer, Absence { since, dialled: (now, SystemTime::now()), has_extra_turn: false });
        Ok(())
    }

    /// Waits until the peer may be dialled, and records that dial.
    pub(crate) async fn turn(&self, peer: PublicKey) {
        loop {
            let changed = self.changed.notified();
            let Err(pause) = self.try_turn(peer) else { return };
            // Either outcome is a reason to look again.
            let _ = timeout(pause, changed).await;
        }
    }

    /// Records that the peer has answered a dial, or has dialled this replica.
    pub(crate) fn on_present(&self, peer: &PublicKey) {
        let ended = self.peers().remove(peer);
        // It may have been this machine's own network that was down.
        if ended.is_some_and(|absence| absence.is_long()) {
            self.grant_extra_turns();
        }
    }

    /// Lets every absent peer be dialled once without waiting.
    pub(crate) fn grant_extra_turns(&self) {
        self.peers().values_mut().for_each(|absence| absence.has_extra_turn = true);
        self.changed.notify_waiters();
    }

    fn peers(&self) -> MutexGuard<'_, BTreeMap<PublicKey, Absence>> {
        // Ignoring poisoning is safe, because no panic can leave an entry half updated.
        self.peers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::{Absences, GRACE, MEMORY};
    use outvote_types::PublicKey;
    use std::time::{Duration, SystemTime};
    use tokio::time::Instant;

    #[test]
    fn a_machine_that_has_slept_dials_at_once() {
        let peer = PublicKey([1; 32]);
        let absences = Absences::default();
        absences.try_turn(peer).unwrap();
        absences.peers().get_mut(&peer).unwrap().since = Instant::now() - 2 * GRACE;
        assert!(absences.try_turn(peer).is_err());
        absences.peers().get_mut(&peer).unwrap().dialled.1 =
            SystemTime::now() - MEMORY - Duration::from_secs(1);
        assert_eq!([absences.try_turn(peer), absences.try_turn(peer)], [Ok(()); 2]);
    }
}
