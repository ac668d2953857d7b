//! Bounds a relay's connections and bandwidth. Each member has its own share, and all other
//! endpoints (*strangers*) share one, because keys cost nothing.

use crate::connections::eviction_victim;
use crate::shared::lock;
use outvote_transport::limits::network;
use outvote_types::PublicKey;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::Instant;

/// The connections that have not logged in yet.
const LOGINS_MAX: usize = 64;
const STRANGERS_MAX: usize = 128;
/// An endpoint's old connection lingers after its address has changed.
const PER_KEY_MAX: usize = 4;
/// The rate at which each member may send, and all strangers together.
const BYTES_PER_SECOND: u32 = 8 << 20;
/// A share may be used this far in advance.
const BURST: Duration = Duration::from_millis(250);
/// The rate at which all strangers together may send to one member. Their packets share the
/// member's line and its queue with votes. A download sends it only acknowledgements.
const TO_MEMBER_BYTES_PER_SECOND: u32 = 256 << 10;
/// This many of the smallest frames fill half of a member's queue.
const TO_MEMBER_BURST: Duration = Duration::from_millis(125);
/// One new stranger per interval may start sending to an endpoint, which then remembers its key.
/// This is half the rate at which `senders` blames a relay, so nobody can get this relay banned.
const NEW_SENDER_INTERVAL: Duration = Duration::from_millis(125);
/// This many new strangers may start at once.
const NEW_SENDERS_AT_ONCE: u32 = 256;
/// The receivers that one stranger's connection is known to. Beyond that, it counts as new again.
const RECEIVERS_MAX: usize = 256;
/// A small frame counts as this many bytes, because each one costs CPU time.
const FRAME_BYTES_MIN: usize = 256;

#[derive(Debug)]
struct Entry {
    from: IpAddr,
    /// The key that the endpoint proved, if it has logged in.
    key: Option<PublicKey>,
    /// The endpoints to which this stranger has sent a packet.
    receivers: BTreeSet<PublicKey>,
    /// The time until which new strangers have used their rate towards this endpoint.
    new_senders_until: Instant,
    /// Dropping this sender ends the connection.
    _keep: oneshot::Sender<Infallible>,
}

#[derive(Debug, Default)]
pub(super) struct Slots {
    /// The connections by number, which counts up.
    entries: BTreeMap<u64, Entry>,
    next: u64,
    members: Vec<PublicKey>,
    /// The time until which each member's share, and that of strangers, has been used.
    used_until: BTreeMap<Option<PublicKey>, Instant>,
    /// The time until which strangers have used their rate towards each member.
    to_member_until: BTreeMap<PublicKey, Instant>,
}

/// Returns the time that a frame uses up at this rate.
fn cost(bytes: usize, bytes_per_second: u32) -> Duration {
    Duration::from_secs(bytes.max(FRAME_BYTES_MIN) as u64) / bytes_per_second
}

impl Slots {
    pub(super) fn set_members(&mut self, members: &[PublicKey]) {
        self.members = members.to_vec();
        self.used_until.retain(|key, _| key.is_none_or(|key| members.contains(&key)));
        self.to_member_until.retain(|key, _| members.contains(key));
    }

    pub(super) fn keys(&self) -> Vec<PublicKey> {
        self.entries.values().filter_map(|entry| entry.key).collect()
    }

    fn member(&self, entry: &Entry) -> Option<PublicKey> {
        entry.key.filter(|key| self.members.contains(key))
    }

    /// Returns the address and number of each connection that `is_wanted`, oldest first.
    fn select(&self, is_wanted: impl Fn(&Entry) -> bool) -> Vec<(IpAddr, u64)> {
        let wanted = self.entries.iter().filter(|(_, entry)| is_wanted(entry));
        wanted.map(|(number, entry)| (entry.from, *number)).collect()
    }

    /// Returns false if the stranger on this connection is new to `receiver`, and must wait because
    /// too many others were.
    fn introduce(&mut self, number: u64, receiver: PublicKey, now: Instant) -> bool {
        if self.entries.get(&number).is_some_and(|entry| entry.receivers.contains(&receiver)) {
            return true;
        }
        let target = self.entries.values_mut().find(|entry| entry.key == Some(receiver));
        let latest = now + NEW_SENDER_INTERVAL * NEW_SENDERS_AT_ONCE;
        let Some(target) = target.filter(|target| target.new_senders_until < latest) else { return false };
        target.new_senders_until = now.max(target.new_senders_until) + NEW_SENDER_INTERVAL;
        if let Some(entry) = self.entries.get_mut(&number) {
            if entry.receivers.len() >= RECEIVERS_MAX {
                entry.receivers.clear();
            }
            entry.receivers.insert(receiver);
        }
        true
    }

    /// Takes a slot for a new connection. It may be a member's, so it is never refused. An older
    /// one that has not logged in yet gives way instead.
    pub(super) fn take(shared: &Arc<Mutex<Self>>, from: IpAddr) -> Slot {
        let mut slots = lock(shared);
        let from = network(from);
        let waiting = slots.select(|entry| entry.key.is_none());
        if waiting.len() >= LOGINS_MAX {
            let own_oldest = waiting.iter().find(|(other, _)| *other == from).unwrap_or(&waiting[0]).1;
            slots.entries.remove(&eviction_victim(&waiting, from).unwrap_or(own_oldest));
        }
        let (keep, evicted) = oneshot::channel();
        let number = slots.next;
        slots.next += 1;
        let receivers = BTreeSet::new();
        let new_senders_until = Instant::now();
        slots.entries.insert(number, Entry { from, key: None, receivers, new_senders_until, _keep: keep });
        Slot { slots: Arc::clone(shared), number, evicted: Some(evicted) }
    }
}

/// One connection's slot, which is released on drop.
#[derive(Debug)]
pub(super) struct Slot {
    slots: Arc<Mutex<Slots>>,
    number: u64,
    /// `None` once the eviction has been noticed.
    evicted: Option<oneshot::Receiver<Infallible>>,
}

impl Slot {
    /// Records the key that the endpoint proved. Returns whether it is a member's, or `None` if
    /// there is no room.
    pub(super) fn identify(&self, key: PublicKey) -> Option<bool> {
        let mut slots = lock(&self.slots);
        let from = slots.entries.get(&self.number)?.from;
        let is_member = slots.members.contains(&key);
        let same_key = slots.select(|entry| entry.key == Some(key));
        let strangers = slots.select(|entry| entry.key.is_some() && slots.member(entry).is_none());
        if same_key.len() >= PER_KEY_MAX {
            slots.entries.remove(&same_key[0].1);
        } else if !is_member && strangers.len() >= STRANGERS_MAX {
            slots.entries.remove(&eviction_victim(&strangers, from)?);
        }
        slots.entries.get_mut(&self.number)?.key = Some(key);
        Some(is_member)
    }

    /// Counts a received frame. Returns the time until which reading must pause, if any.
    pub(super) fn charge(&self, bytes: usize) -> Option<Instant> {
        let mut slots = lock(&self.slots);
        let now = Instant::now();
        let share = slots.entries.get(&self.number).and_then(|entry| slots.member(entry));
        let used_until = slots.used_until.entry(share).or_insert(now);
        *used_until = now.max(*used_until) + cost(bytes, BYTES_PER_SECOND);
        (*used_until > now + BURST).then(|| *used_until - BURST)
    }

    /// Counts a packet for `receiver`. Returns false if it must be dropped, which makes QUIC slow
    /// down. A pause would not do, because each new connection could send a packet before it.
    pub(super) fn may_forward(&self, receiver: PublicKey, bytes: usize) -> bool {
        let mut slots = lock(&self.slots);
        let now = Instant::now();
        let is_member = slots.entries.get(&self.number).and_then(|entry| slots.member(entry)).is_some();
        if !is_member && !slots.introduce(self.number, receiver, now) {
            return false;
        }
        if is_member || !slots.members.contains(&receiver) {
            return true;
        }
        let used_until = slots.to_member_until.entry(receiver).or_insert(now);
        let has_room = *used_until < now + TO_MEMBER_BURST;
        if has_room {
            *used_until = now.max(*used_until) + cost(bytes, TO_MEMBER_BYTES_PER_SECOND);
        }
        has_room
    }

    /// Returns true if the connection must end to make room, and otherwise wakes `cx` when it must.
    pub(super) fn is_evicted(&mut self, cx: &mut Context<'_>) -> bool {
        self.evicted.take_if(|evicted| matches!(std::pin::Pin::new(evicted).poll(cx), Poll::Ready(_)));
        self.evicted.is_none()
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        lock(&self.slots).entries.remove(&self.number);
    }
}
