//! Who gets a place: so many connections at once, so many of them from one address, and a few more
//! on which `/livez` and `/readyz` are answered and nothing else.

use super::open_connections::{OpenConnection, OpenConnections, RequestActivity};
use outvote_bounds::largest_above;
use outvote_transport::limits::network;
use std::collections::HashMap;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::{Arc, Weak};
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tokio::task::AbortHandle;

/// Connections at the same time at most: five hundred pages, and their questions. When all places
/// are taken, the one that has asked nothing for longest gives way.
pub(crate) const CONNECTIONS_MAX: usize = 640;
/// Those from one address at most, so that nobody alone keeps the others out. This machine's own
/// addresses have no such bound: whatever a proxy passes on comes from there.
pub(crate) const FROM_ONE_ADDRESS_MAX: usize = 256;
/// Places for questions about health, beyond all these.
const FOR_HEALTH_MAX: usize = 32;
/// Addresses that are remembered at most; there are fewer connections.
const ADDRESSES_MAX: usize = 2 * CONNECTIONS_MAX;
/// Bytes of long answers that wait to be taken at most, all connections together.
pub(crate) const UNREAD_BYTES_MAX: u32 = 64 << 20;
/// Those for one address, with the same exception.
pub(crate) const UNREAD_FROM_ONE_ADDRESS_MAX: u32 = UNREAD_BYTES_MAX / 4;

/// What is known of a connection where its requests are answered.
#[derive(Clone)]
pub(crate) struct Caller {
    /// Where it comes from; of IPv6, the network.
    pub(crate) from: IpAddr,
    /// What is asked there.
    pub(crate) activity: Arc<RequestActivity>,
    /// Its place is one of those that are kept for questions about health.
    pub(crate) is_for_health: bool,
    /// What its address may leave unread, of the room that all share.
    pub(crate) unread: Arc<Semaphore>,
    /// Told when others need the room of what it leaves unread: its connection ends.
    pub(crate) gives_way: Arc<Notify>,
    /// Its place's mark.
    place: Weak<()>,
}

impl Caller {
    /// Somebody from there, who has no place.
    pub(crate) fn of(from: IpAddr) -> Self {
        let unread = Arc::new(Semaphore::new(UNREAD_BYTES_MAX as usize));
        let (activity, gives_way) = (Arc::default(), Arc::default());
        Self { from, activity, is_for_health: false, unread, gives_way, place: Weak::new() }
    }
}

impl Default for Caller {
    /// Somebody on this machine.
    fn default() -> Self {
        Self::of(Ipv4Addr::LOCALHOST.into())
    }
}

/// A connection's place, given back when it is dropped.
pub(crate) struct ConnectionPermit {
    /// Goes first, so that nobody is taken for one who has a place that is free.
    _mark: Arc<()>,
    _in_all: Option<OwnedSemaphorePermit>,
    _of_its_address: Option<OwnedSemaphorePermit>,
}

/// What an address may have.
struct AddressShare {
    pool: PermitPool,
    unread: Arc<Semaphore>,
}

/// Places, and who has them.
struct PermitPool {
    places: Arc<Semaphore>,
    connections: OpenConnections,
}

/// All places.
pub(crate) struct ConnectionPermits {
    open: PermitPool,
    for_health: PermitPool,
    shares: HashMap<IpAddr, AddressShare>,
}

impl Default for ConnectionPermits {
    fn default() -> Self {
        let (open, for_health) = (PermitPool::new(CONNECTIONS_MAX), PermitPool::new(FOR_HEALTH_MAX));
        Self { open, for_health, shares: HashMap::new() }
    }
}

impl ConnectionPermits {
    /// A place for a connection from there. It never takes long: the places for health are soon
    /// free again.
    pub(crate) async fn take(&mut self, from: IpAddr) -> (ConnectionPermit, Caller) {
        let from = network(from);
        let share = self.share(from);
        let unread = Arc::clone(&share.unread);
        let own = if share.pool.has_room() { share.pool.take().await } else { None };
        let is_for_health = own.is_none() || !(self.open.has_room() || self.make_room(from));
        if is_for_health {
            // Where a request is under way on all of them, one is about to end.
            self.for_health.has_room();
        }
        let one = self.pool(is_for_health).take().await;
        let mark = Arc::new(());
        let caller = Caller { is_for_health, unread, place: Arc::downgrade(&mark), ..Caller::of(from) };
        (ConnectionPermit { _mark: mark, _in_all: one, _of_its_address: own }, caller)
    }

    /// B1: where most come from, the oldest connection gives way to somebody whose address has
    /// fewer by two at least. Otherwise a few addresses could have all places for good. This
    /// machine gives way to nobody: a proxy passes everybody on from there.
    fn make_room(&mut self, from: IpAddr) -> bool {
        let own = self.shares.get_mut(&from).map_or(0, |share| share.pool.connections.count());
        let others = self.shares.iter_mut().filter(|(other, _)| !other.is_loopback());
        let crowds = others.map(|(_, share)| (share.pool.connections.count(), &mut share.pool.connections));
        largest_above(crowds, own + 1).is_some_and(OpenConnections::dismiss_oldest)
    }

    /// Takes note of who may have to give way.
    pub(crate) fn add(&mut self, task: AbortHandle, caller: &Caller) {
        let connection = OpenConnection::new(task, Weak::clone(&caller.place), Arc::clone(&caller.activity));
        if let Some(share) = self.shares.get_mut(&caller.from).filter(|_| !caller.is_for_health) {
            share.pool.connections.add(connection.clone());
        }
        self.pool(caller.is_for_health).connections.add(connection);
    }

    fn pool(&mut self, is_for_health: bool) -> &mut PermitPool {
        if is_for_health { &mut self.for_health } else { &mut self.open }
    }

    fn share(&mut self, from: IpAddr) -> &mut AddressShare {
        if self.shares.len() >= ADDRESSES_MAX {
            // A permit holds it, too.
            self.shares.retain(|_, share| Arc::strong_count(&share.pool.places) > 1);
        }
        let (places, unread) = if from.is_loopback() {
            // With as many as there are, the last one would hide that silent connections give way.
            (Semaphore::MAX_PERMITS, UNREAD_BYTES_MAX)
        } else {
            (FROM_ONE_ADDRESS_MAX, UNREAD_FROM_ONE_ADDRESS_MAX)
        };
        self.shares.entry(from).or_insert_with(|| AddressShare {
            pool: PermitPool::new(places),
            unread: Arc::new(Semaphore::new(unread as usize)),
        })
    }
}

impl PermitPool {
    fn new(max: usize) -> Self {
        Self { places: Arc::new(Semaphore::new(max)), connections: OpenConnections::default() }
    }

    /// Whether a place is free, or is about to be since the connection on which nothing has been
    /// asked for longest gives way.
    fn has_room(&mut self) -> bool {
        self.places.available_permits() > 0 || self.connections.dismiss_idle()
    }

    /// A place, once one is free.
    async fn take(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.places).acquire_owned().await.ok()
    }
}
