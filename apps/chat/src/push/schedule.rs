//! Decides when this replica sends a push to each device.
//!
//! Acknowledgements are kept only in memory. After a restart, a recent message can therefore cause
//! one more push.

use super::PushConfig;
use outvote_sdk::protocol::Sequence;
use outvote_sdk::{Digest, PublicKey};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// B1: the number of devices in the table. At this limit, the idle ones are forgotten.
const DEVICES_MAX: usize = 65_536;
/// The minimum time between two searches for idle devices, each of which scans the table.
const PURGE_INTERVAL: Duration = Duration::from_secs(60);
/// The upper limit of the doubling interval, and of a push service's `Retry-After`.
const INTERVAL_MAX: Duration = Duration::from_secs(3600);
/// How often a push is sent again after a temporary failure.
const RETRIES_MAX: u32 = 3;

/// Returns the position, from zero, of the replica `me` among the `reachable` replicas in the order
/// in which they notify `device`.
pub fn rank(device: &PublicKey, me: &PublicKey, reachable: &[PublicKey]) -> u32 {
    let score = |replica: &PublicKey| Digest::of_parts(&[&device.0, &replica.0]);
    let own = score(me);
    reachable.iter().map(|replica| u32::from(score(replica) < own)).sum()
}

/// The result of an attempt to send a push.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The push service accepted the push.
    Accepted,
    /// The push failed temporarily. The next attempt must wait at least this long.
    Retry(Duration),
    /// The push failed permanently, or the subscription no longer exists.
    Dropped,
}

/// The block of a message, and the time at which this replica's turn for it comes.
#[derive(Clone, Copy, Debug)]
struct Turn {
    block: Sequence,
    due: Instant,
}

/// One push, which announces all messages from `oldest` to `newest`.
#[derive(Clone, Copy, Debug)]
struct Push {
    oldest: Turn,
    newest: Turn,
    retries: u32,
}

impl Push {
    fn merged(self, other: Option<Self>) -> Self {
        let Some(other) = other else { return self };
        Self {
            oldest: std::cmp::min_by_key(self.oldest, other.oldest, |turn| turn.block),
            newest: std::cmp::max_by_key(self.newest, other.newest, |turn| turn.block),
            retries: self.retries.max(other.retries),
        }
    }

    /// Returns the part of the push that follows the block `acknowledged`. A remainder waits for
    /// the newest message's turn. Otherwise, later replicas would take over in every lively
    /// conversation.
    fn after(self, acknowledged: Sequence) -> Option<Self> {
        let oldest = if self.oldest.block <= acknowledged { self.newest } else { self.oldest };
        (oldest.block > acknowledged).then_some(Self { oldest, ..self })
    }
}

#[derive(Debug, Default)]
struct Device {
    /// The highest acknowledged block.
    acknowledged: Sequence,
    pending: Option<Push>,
    in_flight: Option<Push>,
    /// The time of the last accepted push.
    last_sent: Option<Instant>,
    /// The number of accepted pushes since the last acknowledgement.
    unacknowledged: u32,
    /// The end of the pause after a failure. An acknowledgement does not shorten it.
    not_before: Option<Instant>,
}

impl Device {
    fn due(&self, interval: Duration) -> Option<Instant> {
        let pending = self.pending.filter(|_| self.in_flight.is_none())?;
        let pause = doubled(interval, self.unacknowledged.saturating_sub(1));
        Some(pending.oldest.due).max(self.last_sent.map(|sent| sent + pause)).max(self.not_before)
    }
}

fn doubled(interval: Duration, times: u32) -> Duration {
    interval.saturating_mul(2u32.saturating_pow(times)).min(INTERVAL_MAX)
}

/// The pending pushes of one replica, at most one per device.
#[derive(Debug)]
pub struct Schedule {
    delay: Duration,
    takeover: Duration,
    interval: Duration,
    devices: BTreeMap<PublicKey, Device>,
    /// The devices that have a pending push, by the time at which it is due.
    timers: BTreeSet<(Instant, PublicKey)>,
    last_purge: Option<Instant>,
}

impl Schedule {
    /// Creates an empty schedule with the configured delays.
    #[must_use]
    pub fn new(config: &PushConfig) -> Self {
        Self {
            delay: Duration::from_millis(config.delay_ms),
            takeover: Duration::from_millis(config.takeover_ms),
            interval: Duration::from_millis(config.interval_ms),
            devices: BTreeMap::new(),
            timers: BTreeSet::new(),
            last_purge: None,
        }
    }

    /// Schedules a push for a message in `block`, which this replica executed at `executed`.
    pub fn on_message(&mut self, executed: Instant, device: PublicKey, block: Sequence, rank: u32) {
        let turn = Turn { block, due: executed + self.delay + self.takeover * rank };
        self.update(executed, device, |device| {
            if block > device.acknowledged {
                device.pending = Some(Push { oldest: turn, newest: turn, retries: 0 }.merged(device.pending));
            }
        });
    }

    /// Records an authenticated acknowledgement of all messages up to `block`. A repeated or older
    /// one has no effect, so replaying it suppresses nothing.
    pub fn on_seen(&mut self, now: Instant, device: PublicKey, block: Sequence) {
        self.update(now, device, |device| {
            if block > device.acknowledged {
                device.acknowledged = block;
                device.unacknowledged = 0;
                device.pending = device.pending.and_then(|push| push.after(block));
            }
        });
    }

    /// Returns the time at which the next push is due.
    #[must_use]
    pub fn next_due(&self) -> Option<Instant> {
        self.timers.first().map(|(due, _)| *due)
    }

    /// Returns a device whose push is due. It gets no other push until [`Self::on_outcome`].
    pub fn take_due(&mut self, now: Instant) -> Option<PublicKey> {
        let (_, key) = *self.timers.first().filter(|(due, _)| *due <= now)?;
        self.update(now, key, |device| device.in_flight = device.pending.take());
        Some(key)
    }

    /// Records the outcome of a device's push. Returns true if the push will be retried.
    pub fn on_outcome(&mut self, now: Instant, device: PublicKey, outcome: Outcome) -> bool {
        let interval = self.interval;
        let mut is_retried = false;
        self.update(now, device, |device| {
            let Some(push) = device.in_flight.take() else { return };
            let remainder = push.after(device.acknowledged);
            match outcome {
                Outcome::Accepted => {
                    device.last_sent = Some(now);
                    device.unacknowledged = device.unacknowledged.saturating_add(remainder.is_some().into());
                }
                Outcome::Retry(after) => {
                    device.not_before =
                        Some(now + doubled(interval, push.retries).max(after.min(INTERVAL_MAX)));
                    if let Some(push) = remainder.filter(|push| push.retries < RETRIES_MAX) {
                        device.pending =
                            Some(Push { retries: push.retries + 1, ..push }.merged(device.pending));
                        is_retried = true;
                    }
                }
                Outcome::Dropped => device.not_before = Some(now + interval),
            }
        });
        is_retried
    }

    /// Changes a device's entry and its timer. Does nothing if the table has no room for it.
    fn update(&mut self, now: Instant, key: PublicKey, change: impl FnOnce(&mut Device)) {
        if !self.devices.contains_key(&key) && !self.make_room(now) {
            return;
        }
        let device = self.devices.entry(key).or_default();
        if let Some(due) = device.due(self.interval) {
            self.timers.remove(&(due, key));
        }
        change(device);
        self.timers.extend(device.due(self.interval).map(|due| (due, key)));
    }

    fn make_room(&mut self, now: Instant) -> bool {
        if self.devices.len() >= DEVICES_MAX
            && self.last_purge.is_none_or(|last| now >= last + PURGE_INTERVAL)
        {
            self.last_purge = Some(now);
            self.devices.retain(|_, device| device.pending.is_some() || device.in_flight.is_some());
        }
        self.devices.len() < DEVICES_MAX
    }
}
