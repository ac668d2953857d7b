//! Who may start a handshake, and who may stay: bounds that strangers cannot use up for members.

use crate::limits::{Limits, network};
use crate::sync::atomic::{AtomicU64, Ordering};
use crate::sync::tasks::{OwnedSemaphorePermit, Semaphore, oneshot};
use crate::sync::{Arc, Mutex, MutexGuard, PoisonError};
use outvote_bounds::largest_above;
use outvote_types::ReplicaId;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::convert::Infallible;
use std::net::IpAddr;
use std::time::{Duration, Instant};

/// A client that said or was told something in the last so many seconds keeps its place.
const IDLE_MIN_S: u64 = 10;
/// Where so many more come from there than from where the newcomer does, that is no excuse: to say
/// something now and then costs nothing.
const CROWD_MIN: usize = 64;
/// An address has no more than so many times as many of strangers' handshakes as it leaves to the
/// others. That part comes on top of what one may have: an honest crowd behind one address has no
/// less where nobody else is there.
const OWN_TO_OTHERS: usize = 3;

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// How many of something there are, and how many of them from each address.
#[derive(Debug, Default)]
struct Counts {
    all: usize,
    by_address: BTreeMap<IpAddr, usize>,
}

impl Counts {
    /// Counts one more from there, if it may have one more. B1: an address has `max` where it is
    /// alone, and never all that there are.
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

/// Handshakes that were begun in the current second, and when that began.
#[derive(Debug)]
struct Rate {
    begun: Counts,
    since: Instant,
}

impl Rate {
    fn new() -> Self {
        Self { begun: Counts::default(), since: Instant::now() }
    }

    /// Counts one more that begins; whether there may be so many a second.
    fn allows(&mut self, from: IpAddr, max: u32) -> bool {
        let now = Instant::now();
        if now.duration_since(self.since) >= Duration::from_secs(1) {
            *self = Self { begun: Counts::default(), since: now };
        }
        self.begun.add(from, usize::try_from(max).unwrap_or(usize::MAX))
    }
}

/// Strangers' handshakes.
#[derive(Debug)]
struct Strangers {
    under_way: Counts,
    rate: Rate,
}

/// A place for a handshake, given back when it is dropped.
#[derive(Debug)]
pub(crate) struct HandshakePlace {
    /// One of those that are kept for members.
    _of_members: Option<OwnedSemaphorePermit>,
    /// One of strangers', and where it is counted.
    of_strangers: Option<(Arc<Mutex<Strangers>>, IpAddr)>,
}

impl Drop for HandshakePlace {
    fn drop(&mut self) {
        if let Some((strangers, from)) = &self.of_strangers {
            lock(strangers).under_way.remove(*from);
        }
    }
}

/// What is kept for an address from which members dial.
#[derive(Debug)]
struct Reserved {
    places: Arc<Semaphore>,
    rate: Rate,
}

/// Where members dial from.
#[derive(Debug, Default)]
struct Members {
    reserved: BTreeMap<IpAddr, Reserved>,
    /// Addresses that nobody listed, one for each member: where it was met last.
    met: BTreeMap<ReplicaId, IpAddr>,
}

/// Ends when a client has to give its place to somebody else.
pub(crate) type Displaced = oneshot::Receiver<Infallible>;

/// A client's place, as the listener sees it.
#[derive(Debug)]
struct Seat {
    /// In which second something was said there last, by either side.
    used_at_s: Arc<AtomicU64>,
    /// Dropped with the place: [`Displaced`] ends.
    _taken: oneshot::Sender<Infallible>,
}

/// The places that are taken from each address, the oldest first.
type Seats = BTreeMap<IpAddr, Vec<Seat>>;

#[derive(Debug, Default)]
struct Clients {
    seats: Mutex<Seats>,
    /// Seconds that the listener has counted: nobody has to look at a clock for each frame.
    now_s: AtomicU64,
}

/// The listener's places.
#[derive(Debug)]
pub(crate) struct Admission {
    members: Mutex<Members>,
    member_handshakes_max: usize,
    strangers: Arc<Mutex<Strangers>>,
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
            strangers: Arc::new(Mutex::new(Strangers { under_way: Counts::default(), rate: Rate::new() })),
            handshakes_max: limits.handshakes_max,
            rate_max: limits.handshakes_per_second_max,
            clients: Arc::default(),
            clients_max: limits.clients_max,
            per_ip_max: limits.clients_per_ip_max,
        }
    }

    /// Members may dial from here.
    pub(crate) fn add_member(&self, ip: IpAddr) {
        let (mut members, ip) = (lock(&self.members), ip.to_canonical());
        // Who was met here before the name was looked up takes these places nowhere else.
        members.met.retain(|_, met| *met != ip);
        self.reserve(&mut members, ip);
    }

    fn reserve(&self, members: &mut Members, ip: IpAddr) {
        let places = Arc::new(Semaphore::new(self.member_handshakes_max));
        members.reserved.entry(ip).or_insert_with(|| Reserved { places, rate: Rate::new() });
    }

    /// This member has shown its key from here: behind a router it comes from elsewhere than where
    /// it listens, and its name may have been unknown when we started.
    pub(crate) fn meet(&self, member: ReplicaId, ip: IpAddr) {
        let (mut members, ip) = (lock(&self.members), ip.to_canonical());
        let is_listed = members.reserved.contains_key(&ip) && !members.met.values().any(|met| *met == ip);
        if is_listed {
            return;
        }
        // B1: one address each, whatever a liar has. Another member may be behind the same router,
        // and keeps its places there.
        if let Some(before) = members.met.insert(member, ip)
            && !members.met.values().any(|met| *met == before)
        {
            members.reserved.remove(&before);
        }
        self.reserve(&mut members, ip);
    }

    /// A place for a handshake; `None` when all are taken, and the connection is closed unread.
    /// `is_here` says that it comes from this very machine.
    pub(crate) fn handshake(&self, ip: IpAddr, is_here: bool) -> Option<HandshakePlace> {
        let (mut members, from) = (lock(&self.members), network(ip));
        let own = members.reserved.get_mut(&ip.to_canonical());
        let is_member = own.is_some();
        if let Some(own) = own {
            // F-X02: a member may flood, too. A process on this machine can take its CPU anyway.
            if !is_here && !own.rate.allows(from, self.rate_max) {
                return None;
            }
            // F-X01: each member's address has places of its own, whatever strangers and other
            // members do.
            if let Ok(place) = own.places.clone().try_acquire_owned() {
                return Some(HandshakePlace { _of_members: Some(place), of_strangers: None });
            }
        }
        drop(members);
        // F-X02: a flood of handshakes costs strangers their places, not the members their CPU.
        let mut strangers = lock(&self.strangers);
        if !strangers.under_way.add(from, self.handshakes_max) {
            return None;
        }
        if !is_member && !strangers.rate.allows(from, self.rate_max) {
            strangers.under_way.remove(from);
            return None;
        }
        let of_strangers = Some((Arc::clone(&self.strangers), from));
        Some(HandshakePlace { _of_members: None, of_strangers })
    }

    /// To be called once a second.
    pub(crate) fn tick(&self) {
        self.clients.now_s.fetch_add(1, Ordering::Relaxed);
    }

    /// A client's place; `None` when all are taken, in total or from this address, and nobody has
    /// to give way.
    pub(crate) fn client(&self, ip: IpAddr) -> Option<(ClientPlace, Displaced)> {
        let (from, now_s) = (network(ip), self.clients.now_s.load(Ordering::Relaxed));
        let mut seats = lock(&self.clients.seats);
        let own = seats.get(&from).map_or(0, Vec::len);
        if own >= self.per_ip_max {
            return None;
        }
        let all: usize = seats.values().map(Vec::len).sum();
        if all >= self.clients_max && !make_room(&mut seats, own, now_s) {
            return None;
        }
        let (taken, displaced) = oneshot::channel();
        let used_at_s = Arc::new(AtomicU64::new(now_s));
        seats.entry(from).or_default().push(Seat { used_at_s: Arc::clone(&used_at_s), _taken: taken });
        Some((ClientPlace { clients: Arc::clone(&self.clients), from, used_at_s }, displaced))
    }
}

/// B1: where most come from, the client that was idle for longest gives way to one whose address
/// has `own` places. It has no more than the other one then: a flood pushes nobody out, and no two
/// addresses push each other out in turn.
fn make_room(seats: &mut Seats, own: usize, now_s: u64) -> bool {
    let crowds = seats.values_mut().map(|crowd| (crowd.len(), crowd));
    let Some(crowd) = largest_above(crowds, own + 1) else { return false };
    let idlest =
        crowd.iter().enumerate().map(|(at, seat)| (seat.used_at_s.load(Ordering::Relaxed), at)).min();
    let Some((used_at_s, at)) = idlest else { return false };
    let may = now_s.saturating_sub(used_at_s) > IDLE_MIN_S || crowd.len() > own + CROWD_MIN;
    if may {
        crowd.remove(at);
    }
    may
}

/// A client's place, given back when both halves of its connection are dropped.
#[derive(Debug)]
pub(crate) struct ClientPlace {
    clients: Arc<Clients>,
    from: IpAddr,
    used_at_s: Arc<AtomicU64>,
}

impl ClientPlace {
    /// Something is said there, by either side.
    pub(crate) fn note_use(&self) {
        self.used_at_s.store(self.clients.now_s.load(Ordering::Relaxed), Ordering::Relaxed);
    }
}

impl Drop for ClientPlace {
    fn drop(&mut self) {
        let mut seats = lock(&self.clients.seats);
        if let Some(crowd) = seats.get_mut(&self.from) {
            // Not there any more where it was given to somebody else.
            crowd.retain(|seat| !Arc::ptr_eq(&seat.used_at_s, &self.used_at_s));
            if crowd.is_empty() {
                seats.remove(&self.from);
            }
        }
    }
}
