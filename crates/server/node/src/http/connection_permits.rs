//! Limits HTTP connections with a fixed number of slots ("places"). There is a global limit, a
//! per-address limit, and a small reserve that serves only `/livez` and `/readyz`.

use super::open_connections::{OpenConnection, OpenConnections, RequestActivity};
use outvote_transport::limits::network;
use outvote_util::bounds::largest_above;
use std::cmp::Reverse;
use std::collections::HashMap;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::{Arc, Weak};
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tokio::task::AbortHandle;

/// The maximum number of concurrent connections, enough for five hundred open browser tabs and
/// their queries. When all slots are taken, a connection is evicted (see `make_room`).
pub(crate) const CONNECTIONS_MAX: usize = 640;
/// The maximum number of connections from one address, so that one client cannot lock out the
/// others. Loopback addresses are exempt, because all traffic from a local proxy comes from them.
pub(crate) const FROM_ONE_ADDRESS_MAX: usize = 256;
/// The number of additional slots reserved for health checks.
const HEALTH_SLOTS_MAX: usize = 32;
/// The number of tracked addresses at which unused entries are pruned. It exceeds the connection
/// limit, so pruning always frees some.
const ADDRESSES_MAX: usize = 2 * CONNECTIONS_MAX;
/// The maximum bytes of large unread responses, across all connections.
pub(crate) const UNREAD_BYTES_MAX: u32 = 64 << 20;
/// The maximum bytes of large unread responses for one address. Loopback addresses are exempt.
pub(crate) const UNREAD_FROM_ONE_ADDRESS_MAX: u32 = UNREAD_BYTES_MAX / 4;

/// Information about a connection, available to the middleware that handles its requests.
#[derive(Clone)]
pub(crate) struct Caller {
    /// The client's IP address. For IPv6, this is only the network prefix.
    pub(crate) from: IpAddr,
    /// The connection's request activity.
    pub(crate) activity: Arc<RequestActivity>,
    /// True if the connection uses a slot that is reserved for health checks.
    pub(crate) is_health_only: bool,
    /// The budget for unread responses that this connection's address may use.
    pub(crate) unread: Arc<Semaphore>,
    /// Notified to close the connection when other clients need the budget that its unread
    /// responses hold.
    pub(crate) evict_signal: Arc<Notify>,
    /// A weak reference that stays alive while the connection holds its slot.
    place: Weak<()>,
}

impl Caller {
    /// Creates a caller from the address `from` that holds no connection slot.
    pub(crate) fn of(from: IpAddr) -> Self {
        let unread = Arc::new(Semaphore::new(UNREAD_BYTES_MAX as usize));
        let activity = Arc::default();
        let evict_signal = Arc::default();
        Self { from, activity, is_health_only: false, unread, evict_signal, place: Weak::new() }
    }
}

impl Default for Caller {
    /// Creates a caller from localhost.
    fn default() -> Self {
        Self::of(Ipv4Addr::LOCALHOST.into())
    }
}

/// A connection's slot, which is released on drop.
pub(crate) struct ConnectionPermit {
    /// Declared first and so dropped first, so that a connection never appears to hold a slot that
    /// is already free.
    _mark: Arc<()>,
    _total: Option<OwnedSemaphorePermit>,
    _per_address: Option<OwnedSemaphorePermit>,
}

/// The connection slots and the response budget of one address.
struct AddressShare {
    pool: PermitPool,
    unread: Arc<Semaphore>,
}

/// A pool of slots and the connections that hold them.
struct PermitPool {
    places: Arc<Semaphore>,
    connections: OpenConnections,
}

/// All connection slots of the HTTP server.
pub(crate) struct ConnectionPermits {
    open: PermitPool,
    for_health: PermitPool,
    shares: HashMap<IpAddr, AddressShare>,
}

impl Default for ConnectionPermits {
    fn default() -> Self {
        let open = PermitPool::new(CONNECTIONS_MAX);
        let for_health = PermitPool::new(HEALTH_SLOTS_MAX);
        Self { open, for_health, shares: HashMap::new() }
    }
}

impl ConnectionPermits {
    /// Acquires a slot for a connection from `from`, falling back to the slots for health checks.
    /// This never waits long, because those slots are released quickly.
    pub(crate) async fn take(&mut self, from: IpAddr) -> (ConnectionPermit, Caller) {
        let from = network(from);
        let share = self.share(from);
        let unread = Arc::clone(&share.unread);
        let own = if share.pool.has_room() { share.pool.take().await } else { None };
        let is_health_only = own.is_none() || !self.make_room(from);
        if is_health_only {
            // Evict an idle connection if necessary. If none is idle, one of the health checks will
            // finish soon.
            self.for_health.has_room();
        }
        let item = self.pool(is_health_only).take().await;
        let mark = Arc::new(());
        let caller = Caller { is_health_only, unread, place: Arc::downgrade(&mark), ..Caller::of(from) };
        (ConnectionPermit { _mark: mark, _total: item, _per_address: own }, caller)
    }

    /// B1: returns true if a slot is free or about to be. If none is free, evicts the first of:
    ///
    /// 1. an idle connection of the address with the most connections,
    /// 2. any connection that is idle between two requests, which its client can simply reopen,
    /// 3. a busy connection of an address that has many more than `from`,
    /// 4. a new connection of an address that has at least as many as `from`.
    ///
    /// A few addresses that keep connecting therefore cannot abort other clients' TLS handshakes.
    fn make_room(&mut self, from: IpAddr) -> bool {
        if self.open.places.available_permits() > 0 {
            return true;
        }
        let shares = self.shares.iter_mut();
        let mut counts: Vec<_> =
            shares.map(|(address, share)| (share.pool.connections.count(), *address)).collect();
        counts.sort_unstable_by_key(|(count, _)| Reverse(*count));
        // A local proxy connects for many users, so it may evict a new connection of any address.
        let own = counts.iter().find(|(_, address)| *address == from && !from.is_loopback());
        let own = own.map_or(0, |(count, _)| *count);
        counts.first().is_some_and(|(_, address)| self.evict_idle(*address))
            || self.open.connections.dismiss_between_requests()
            || self.evict_oldest(from)
            || counts.iter().any(|(count, address)| *count >= own && self.evict_idle(*address))
    }

    fn evict_idle(&mut self, address: IpAddr) -> bool {
        self.shares.get_mut(&address).is_some_and(|share| share.pool.connections.dismiss_idle())
    }

    /// B1: evicts the oldest connection of the address with the most connections, provided that
    /// `from` has at least two fewer. Otherwise, a few addresses could hold all slots forever.
    /// Loopback addresses are never evicted, because all users behind a local proxy share them.
    fn evict_oldest(&mut self, from: IpAddr) -> bool {
        let own = self.shares.get_mut(&from).map_or(0, |share| share.pool.connections.count());
        let others = self.shares.iter_mut().filter(|(other, _)| !other.is_loopback());
        let by_address =
            others.map(|(_, share)| (share.pool.connections.count(), &mut share.pool.connections));
        largest_above(by_address, own + 1).is_some_and(OpenConnections::dismiss_oldest)
    }

    /// Registers a connection so that it can be evicted later.
    pub(crate) fn add(&mut self, task: AbortHandle, caller: &Caller) {
        let connection = OpenConnection::new(task, Weak::clone(&caller.place), Arc::clone(&caller.activity));
        if let Some(share) = self.shares.get_mut(&caller.from).filter(|_| !caller.is_health_only) {
            share.pool.connections.add(connection.clone());
        }
        self.pool(caller.is_health_only).connections.add(connection);
    }

    fn pool(&mut self, is_health_only: bool) -> &mut PermitPool {
        if is_health_only { &mut self.for_health } else { &mut self.open }
    }

    fn share(&mut self, from: IpAddr) -> &mut AddressShare {
        if self.shares.len() >= ADDRESSES_MAX {
            // Each outstanding permit also holds a reference, so this keeps the addresses that have
            // connections.
            self.shares.retain(|_, share| Arc::strong_count(&share.pool.places) > 1);
        }
        let (places, unread) = if from.is_loopback() {
            // Do not limit loopback addresses at all. A limit equal to the global one would be
            // reached first, and would hide that idle connections can be evicted.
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

    /// Returns true if a slot is free or about to be. If none is free, evicts the connection that
    /// has been idle longest.
    fn has_room(&mut self) -> bool {
        self.places.available_permits() > 0 || self.connections.dismiss_idle()
    }

    /// Waits for a free slot and takes it.
    async fn take(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.places).acquire_owned().await.ok()
    }
}

#[cfg(test)]
mod tests {
    use super::{CONNECTIONS_MAX, Caller, ConnectionPermit, ConnectionPermits, FROM_ONE_ADDRESS_MAX};
    use std::net::IpAddr;
    use std::sync::Arc;
    use std::time::Duration;
    use tokio::task::JoinHandle;

    async fn take(places: &mut ConnectionPermits, from: &str) -> (ConnectionPermit, Caller) {
        places.take(from.parse::<IpAddr>().unwrap()).await
    }

    /// A connection that closes when it has to, with its request if one is in progress.
    fn stay(
        places: &mut ConnectionPermits,
        place: ConnectionPermit,
        caller: &Caller,
        request: Option<Arc<()>>,
    ) -> JoinHandle<()> {
        let task = tokio::spawn(async move {
            std::future::pending::<()>().await;
            drop((place, request));
        });
        places.add(task.abort_handle(), caller);
        task
    }

    // B1, B3
    // Faults: F-K12, F-X13
    #[tokio::test]
    async fn one_address_cannot_take_all_connection_slots() {
        let mut places = ConnectionPermits::default();
        for (greedy, neighbour, other) in [
            ("192.0.2.1", "::ffff:192.0.2.1", "192.0.2.2"),
            ("2001:db8:0:1::1", "2001:db8:0:1:ffff::2", "2001:db8:0:2::1"),
        ] {
            let mut taken = Vec::new();
            for _ in 0..FROM_ONE_ADDRESS_MAX {
                let (place, caller) = take(&mut places, greedy).await;
                assert!(!caller.is_health_only);
                taken.push(place);
            }
            assert!(take(&mut places, greedy).await.1.is_health_only, "{greedy} has all that it may have");
            assert!(take(&mut places, neighbour).await.1.is_health_only, "{neighbour} is the same");
            assert!(!take(&mut places, other).await.1.is_health_only, "{other} is somebody else");
            taken.pop();
            assert!(!take(&mut places, greedy).await.1.is_health_only, "a place was given back");
        }
    }

    // B3: all traffic through a proxy comes from this machine.
    #[tokio::test]
    async fn localhost_may_use_all_slots_except_those_for_health_checks() {
        for local in ["127.0.0.1", "::1", "::ffff:127.0.0.1"] {
            let mut places = ConnectionPermits::default();
            let mut taken = Vec::new();
            for _ in 0..CONNECTIONS_MAX {
                let (place, caller) = take(&mut places, local).await;
                assert!(!caller.is_health_only, "{local} has {} places", taken.len());
                taken.push(place);
            }
            assert!(take(&mut places, local).await.1.is_health_only);
            assert!(take(&mut places, "192.0.2.1").await.1.is_health_only);
            taken.pop();
            assert!(!take(&mut places, "192.0.2.1").await.1.is_health_only);
        }
    }

    // B3: this also holds if all clients come from this machine, as they do behind a proxy.
    // Faults: F-X01
    #[tokio::test]
    async fn a_silent_connection_is_evicted_for_the_next_one_from_its_address() {
        let mut places = ConnectionPermits::default();
        let mut silent = Vec::new();
        for number in 0..=CONNECTIONS_MAX {
            let (place, caller) = take(&mut places, "127.0.0.1").await;
            assert!(!caller.is_health_only, "{number} others have said nothing");
            silent.push(stay(&mut places, place, &caller, None));
        }
        assert!(silent.swap_remove(0).await.unwrap_err().is_cancelled(), "the oldest one");
    }

    // B3: proxies and browsers keep connections open for minutes, and reuse them at any time.
    #[tokio::test]
    async fn the_longest_idle_connection_is_evicted_but_not_one_that_awaits_a_response() {
        for (from, max) in [("127.0.0.1", CONNECTIONS_MAX), ("192.0.2.1", FROM_ONE_ADDRESS_MAX)] {
            let mut places = ConnectionPermits::default();
            let mut here = Vec::new();
            let mut idle = Vec::new();
            for number in 0..max {
                let (place, caller) = take(&mut places, from).await;
                let request = caller.activity.begin();
                here.push(stay(&mut places, place, &caller, (number > 2).then_some(request)));
                idle.push(caller.activity);
            }
            drop(idle[0].begin());
            for gone in [1, 2, 0] {
                assert!(!here[gone].is_finished(), "{from}: {gone} is not the next one");
                let (place, caller) = take(&mut places, from).await;
                assert!(!caller.is_health_only && here[gone].is_finished(), "{from}: {gone}");
                stay(&mut places, place, &caller, Some(caller.activity.begin()));
            }
            assert!(take(&mut places, from).await.1.is_health_only, "all others wait for an answer");
            assert_eq!(here.iter().filter(|one| one.is_finished()).count(), 3, "{from}");
        }
    }

    // B1: otherwise four addresses could hold all slots indefinitely by sending an occasional
    // request.
    // Faults: F-X13
    #[tokio::test]
    async fn the_oldest_connection_of_the_busiest_address_is_evicted_for_another_address() {
        let mut places = ConnectionPermits::default();
        let mut here = Vec::new();
        for number in 0..CONNECTIONS_MAX {
            let (place, caller) = take(&mut places, &format!("192.0.2.{}", number % 4)).await;
            here.push(stay(&mut places, place, &caller, Some(caller.activity.begin())));
        }
        let newcomer = take(&mut places, "198.51.100.1").await;
        assert!(!newcomer.1.is_health_only);
        let ended: Vec<usize> = (0..here.len()).filter(|number| here[*number].is_finished()).collect();
        assert!(matches!(ended[..], [0..4]), "the first one of an address: {ended:?}");
        assert!(take(&mut places, "192.0.2.1").await.1.is_health_only, "a crowd pushes nobody else out");
    }

    // B3: a slot becomes free just before its connection's task ends. If the listener waited for
    // that task, all clients would wait for the listener.
    #[tokio::test]
    async fn no_connection_waits_for_the_slot_of_a_closed_one() {
        let mut places = ConnectionPermits::default();
        for number in 0..CONNECTIONS_MAX {
            // Most come from the first address.
            let from = if number < CONNECTIONS_MAX / 4 { 1 } else { 2 + number % 4 };
            let (place, caller) = take(&mut places, &format!("192.0.2.{from}")).await;
            let request = caller.activity.begin();
            let task = tokio::spawn(async move {
                // The first one has left, and its task has not ended.
                let place = (number > 0).then_some(place);
                std::future::pending::<()>().await;
                drop((place, request));
            });
            places.add(task.abort_handle(), &caller);
        }
        tokio::task::yield_now().await;
        let newcomer = "198.51.100.1";
        let first = take(&mut places, newcomer).await;
        let second =
            tokio::time::timeout(Duration::from_secs(10), take(&mut places, newcomer)).await.unwrap();
        assert!(!first.1.is_health_only && !second.1.is_health_only);
    }
}
