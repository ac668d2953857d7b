//! Admission control for handshakes and client connections. Replicas have reserved capacity that
//! unknown hosts (*strangers*) cannot use up.

use crate::limits::{Limits, network};
use crate::sync::atomic::{AtomicU64, Ordering};
use crate::sync::tasks::{OwnedSemaphorePermit, Semaphore, oneshot};
use crate::sync::{Arc, Mutex, MutexGuard, PoisonError};
use outvote_types::ReplicaId;
use outvote_util::bounds::largest_above;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::convert::Infallible;
use std::net::IpAddr;
use std::time::{Duration, Instant};

/// A client that sent or received data within this many seconds is not evicted as idle.
const IDLE_MIN_S: u64 = 10;
/// Even an active client can be evicted if its address has this many more connections than the
/// newcomer's, because an attacker can cheaply appear active.
const EXCESS_CONNECTIONS_MIN: usize = 64;
/// An address may use at most this multiple of the handshake capacity that it leaves free. The free
/// share is added on top of the per-address limit, so that many honest clients behind one address
/// still get the full limit.
const OWN_TO_OTHERS: usize = 3;

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A total count, and the count for each address.
#[derive(Debug, Default)]
struct Counts {
    all: usize,
    by_address: BTreeMap<IpAddr, usize>,
}

impl Counts {
    /// Counts one more for this address, and returns false if it is over its limit. B1: a lone
    /// address gets `max`, but never the whole capacity.
    fn add(&mut self, from: IpAddr, max: usize) -> bool {
        let own = self.by_address.get(&from).copied().unwrap_or_default();
        let free = max.saturating_add(max / OWN_TO_OTHERS).saturating_sub(self.all);
        let may = own < free.saturating_mul(OWN_TO_OTHERS);
        if may {
            self.all += 1;
            self.by_address.insert(from, own + 1);
        }
        may
    }

    fn remove(&mut self, from: IpAddr) {
        let Entry::Occupied(mut own) = self.by_address.entry(from) else { return };
        self.all -= 1;
        *own.get_mut() -= 1;
        if *own.get() == 0 {
            own.remove();
        }
    }
}

/// A rate limiter: the handshakes started in the current second, and when that second began.
#[derive(Debug)]
struct Rate {
    started: Counts,
    since: Instant,
}

impl Rate {
    fn new() -> Self {
        Self { started: Counts::default(), since: Instant::now() }
    }

    /// Counts a new handshake, and returns true if it is within the rate limit.
    fn allows(&mut self, from: IpAddr, max: u32) -> bool {
        let now = Instant::now();
        if now.duration_since(self.since) >= Duration::from_secs(1) {
            *self = Self { started: Counts::default(), since: now };
        }
        self.started.add(from, usize::try_from(max).unwrap_or(usize::MAX))
    }
}

/// The handshakes from addresses that belong to no replica.
#[derive(Debug)]
struct UnknownAddresses {
    under_way: Counts,
    rate: Rate,
}

/// A handshake slot, which is released on drop.
#[derive(Debug)]
pub(crate) struct HandshakePermit {
    /// Set if the slot is one of those reserved for a replica's address.
    _of_members: Option<OwnedSemaphorePermit>,
    /// Set if the slot is from the shared pool, with the address that it is counted against.
    shared_pool: Option<(Arc<Mutex<UnknownAddresses>>, IpAddr)>,
}

impl Drop for HandshakePermit {
    fn drop(&mut self) {
        if let Some((strangers, from)) = &self.shared_pool {
            lock(strangers).under_way.remove(*from);
        }
    }
}

/// The handshake capacity reserved for one replica address.
#[derive(Debug)]
struct Reserved {
    places: Arc<Semaphore>,
    rate: Rate,
}

/// The addresses from which replicas connect.
#[derive(Debug, Default)]
struct Members {
    reserved: BTreeMap<IpAddr, Reserved>,
    /// Each replica's most recent address that is not in the configuration.
    last_addresses: BTreeMap<ReplicaId, IpAddr>,
}

/// Resolves when a client is evicted to make room for another.
pub(crate) type Evicted = oneshot::Receiver<Infallible>;

/// The listener's record of one client connection.
#[derive(Debug)]
struct ClientSlot {
    /// The second in which data was last sent or received.
    used_at_s: Arc<AtomicU64>,
    /// Dropping this sender resolves [`Evicted`].
    _taken: oneshot::Sender<Infallible>,
}

/// The client connections of each address, oldest first.
type ClientSlots = BTreeMap<IpAddr, Vec<ClientSlot>>;

#[derive(Debug, Default)]
struct Clients {
    slots: Mutex<ClientSlots>,
    /// A coarse clock in seconds, advanced by the listener, which avoids a clock call per frame.
    now_s: AtomicU64,
}

/// The listener's limits on handshakes and client connections.
#[derive(Debug)]
pub(crate) struct Admission {
    members: Mutex<Members>,
    member_handshakes_max: usize,
    strangers: Arc<Mutex<UnknownAddresses>>,
    handshakes_max: usize,
    rate_max: u32,
    clients: Arc<Clients>,
    clients_max: usize,
    per_ip_max: usize,
}

impl Admission {
    pub(crate) fn new(limits: &Limits) -> Self {
        Self {
            members: Mutex::default(),
            member_handshakes_max: limits.member_handshakes_max,
            strangers: Arc::new(Mutex::new(UnknownAddresses {
                under_way: Counts::default(),
                rate: Rate::new(),
            })),
            handshakes_max: limits.handshakes_max,
            rate_max: limits.handshakes_per_second_max,
            clients: Arc::default(),
            clients_max: limits.clients_max,
            per_ip_max: limits.clients_per_ip_max,
        }
    }

    /// Reserves handshake capacity for a replica's configured address.
    pub(crate) fn add_member(&self, ip: IpAddr) {
        let mut members = lock(&self.members);
        let ip = ip.to_canonical();
        // If a replica connected from here before the DNS lookup finished, keep the reservation
        // even when that replica moves.
        members.last_addresses.retain(|_, address| *address != ip);
        self.reserve(&mut members, ip);
    }

    fn reserve(&self, members: &mut Members, ip: IpAddr) {
        let places = Arc::new(Semaphore::new(self.member_handshakes_max));
        members.reserved.entry(ip).or_insert_with(|| Reserved { places, rate: Rate::new() });
    }

    /// Reserves capacity for the address from which a replica has authenticated. That address may
    /// differ from the configured one because of NAT, or the DNS lookup may have failed at startup.
    pub(crate) fn record_address(&self, member: ReplicaId, ip: IpAddr) {
        let mut members = lock(&self.members);
        let ip = ip.to_canonical();
        let is_listed = members.reserved.contains_key(&ip)
            && !members.last_addresses.values().any(|address| *address == ip);
        if is_listed {
            return;
        }
        // B1: keep one such address per replica, even if a liar has many. Release the old one only
        // if no other replica shares it.
        if let Some(before) = members.last_addresses.insert(member, ip)
            && !members.last_addresses.values().any(|address| *address == before)
        {
            members.reserved.remove(&before);
        }
        self.reserve(&mut members, ip);
    }

    /// Acquires a handshake slot. If it returns `None`, the caller closes the connection unread.
    /// `is_local` means that the connection comes from this machine.
    pub(crate) fn handshake(&self, ip: IpAddr, is_local: bool) -> Option<HandshakePermit> {
        let mut members = lock(&self.members);
        let from = network(ip);
        let own = members.reserved.get_mut(&ip.to_canonical());
        let is_member = own.is_some();
        if let Some(own) = own {
            // F-X02: rate-limit replicas too, because they may be faulty. A local process is
            // exempt, since it can use up the CPU anyway.
            if !is_local && !own.rate.allows(from, self.rate_max) {
                return None;
            }
            // F-X01: each replica's address has its own slots, which no other host can take.
            if let Ok(place) = own.places.clone().try_acquire_owned() {
                return Some(HandshakePermit { _of_members: Some(place), shared_pool: None });
            }
        }
        drop(members);
        // F-X02: limit strangers' handshakes, so that a flood cannot take CPU time from consensus.
        let mut strangers = lock(&self.strangers);
        if !strangers.under_way.add(from, self.handshakes_max) {
            return None;
        }
        if !is_member && !strangers.rate.allows(from, self.rate_max) {
            strangers.under_way.remove(from);
            return None;
        }
        let shared_pool = Some((Arc::clone(&self.strangers), from));
        Some(HandshakePermit { _of_members: None, shared_pool })
    }

    /// Advances the idle clock. Call this once per second.
    pub(crate) fn tick(&self) {
        self.clients.now_s.fetch_add(1, Ordering::Relaxed);
    }

    /// Acquires a client connection slot, evicting another client if necessary. Returns `None` if
    /// this address is at its limit, or if all slots are taken and nobody can be evicted.
    pub(crate) fn client(&self, ip: IpAddr) -> Option<(ClientPermit, Evicted)> {
        let from = network(ip);
        let now_s = self.clients.now_s.load(Ordering::Relaxed);
        let mut slots = lock(&self.clients.slots);
        let own = slots.get(&from).map_or(0, Vec::len);
        if own >= self.per_ip_max {
            return None;
        }
        let all: usize = slots.values().map(Vec::len).sum();
        if all >= self.clients_max && !evict_idle(&mut slots, own, now_s) {
            return None;
        }
        let (taken, displaced) = oneshot::channel();
        let used_at_s = Arc::new(AtomicU64::new(now_s));
        slots.entry(from).or_default().push(ClientSlot { used_at_s: Arc::clone(&used_at_s), _taken: taken });
        Some((ClientPermit { clients: Arc::clone(&self.clients), from, used_at_s }, displaced))
    }
}

/// B1: evicts the longest-idle client of the address with the most connections, for a newcomer
/// whose address has `own`. The newcomer's address never ends up with more than the other, so a
/// flood cannot evict anybody and two addresses cannot keep evicting each other.
fn evict_idle(slots: &mut ClientSlots, own: usize, now_s: u64) -> bool {
    let by_address = slots.values_mut().map(|of_address| (of_address.len(), of_address));
    let Some(of_address) = largest_above(by_address, own + 1) else { return false };
    let idlest =
        of_address.iter().enumerate().map(|(at, slot)| (slot.used_at_s.load(Ordering::Relaxed), at)).min();
    let Some((used_at_s, at)) = idlest else { return false };
    let may = now_s.saturating_sub(used_at_s) > IDLE_MIN_S || of_address.len() > own + EXCESS_CONNECTIONS_MIN;
    if may {
        of_address.remove(at);
    }
    may
}

/// A client connection slot, which is released when both halves of the connection are dropped.
#[derive(Debug)]
pub(crate) struct ClientPermit {
    clients: Arc<Clients>,
    from: IpAddr,
    used_at_s: Arc<AtomicU64>,
}

impl ClientPermit {
    /// Records that the connection has sent or received data.
    pub(crate) fn record_activity(&self) {
        self.used_at_s.store(self.clients.now_s.load(Ordering::Relaxed), Ordering::Relaxed);
    }
}

impl Drop for ClientPermit {
    fn drop(&mut self) {
        let mut slots = lock(&self.clients.slots);
        if let Some(of_address) = slots.get_mut(&self.from) {
            // The entry is already gone if this client was evicted.
            of_address.retain(|slot| !Arc::ptr_eq(&slot.used_at_s, &self.used_at_s));
            if of_address.is_empty() {
                slots.remove(&self.from);
            }
        }
    }
}
