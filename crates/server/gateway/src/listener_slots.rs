//! Limits the number of event stream listeners, and keeps a few IP addresses from occupying all
//! slots.

use axum::Extension;
use axum::extract::ConnectInfo;
use outvote_types::Digest;
use std::collections::{BTreeMap, VecDeque};
use std::convert::Infallible;
use std::net::{IpAddr, Ipv4Addr};
use tokio::sync::oneshot;

/// The maximum number of listeners per replica. It is half of the node's HTTP connection limit, so
/// that streams cannot starve other requests.
pub const LISTENERS_MAX: usize = 512;

/// A listener's slot. It resolves when the listener is evicted, and dropping it frees the slot.
pub type ListenerSlot = oneshot::Receiver<Infallible>;

/// A header that makes nginx forward each event immediately, instead of buffering a few kilobytes.
pub const UNBUFFERED: [(&str, &str); 1] = [("x-accel-buffering", "no")];

/// The caller's IP address, if it is known.
pub type Caller = Option<Extension<ConnectInfo<IpAddr>>>;

/// Returns the address under which a caller's slots are counted.
pub fn address_of(caller: Caller) -> IpAddr {
    caller.map_or(Ipv4Addr::LOCALHOST.into(), |Extension(ConnectInfo(from))| from)
}

/// An IP address and, behind a local proxy that hides its users' addresses, an account.
type Holder = (IpAddr, Option<Digest>);

/// The occupied slots of each holder, oldest first.
#[derive(Debug, Default)]
pub struct ListenerSlots(BTreeMap<Holder, VecDeque<oneshot::Sender<Infallible>>>);

impl ListenerSlots {
    /// Takes a slot for a listener from this address. Returns `None` if all slots are taken and no
    /// listener can be evicted.
    pub fn take(&mut self, from: IpAddr) -> Option<ListenerSlot> {
        self.take_as(from, None)
    }

    /// Like [`Self::take`], for a listener that may have proven an account. A real address takes
    /// precedence, because some applications give an account to anybody.
    pub(crate) fn take_as(&mut self, from: IpAddr, account: Option<Digest>) -> Option<ListenerSlot> {
        let from = (from, account.filter(|_| from.is_loopback()));
        self.0.retain(|_, taken| {
            taken.retain(|slot| !slot.is_closed());
            !taken.is_empty()
        });
        let all: usize = self.0.values().map(VecDeque::len).sum();
        if all >= LISTENERS_MAX && !self.make_room(from) {
            return None;
        }
        let (taken, slot) = oneshot::channel();
        self.0.entry(from).or_default().push_back(taken);
        Some(slot)
    }

    /// B1: evicts the oldest listener of the address with the most listeners, if that address has
    /// at least two more than `from`. Without eviction, two addresses could hold all slots forever.
    /// Only an account can evict anonymous loopback listeners, because a local proxy forwards all
    /// of its users from that address.
    fn make_room(&mut self, from: Holder) -> bool {
        let own = self.0.get(&from).map_or(0, VecDeque::len);
        let is_protected = |other: &Holder| other.0.is_loopback() && other.1.or(from.1).is_none();
        let others = self.0.iter_mut().filter(|(other, _)| !is_protected(other));
        let largest = others.map(|(_, taken)| taken).max_by_key(|taken| taken.len());
        largest.filter(|taken| taken.len() > own + 1).and_then(VecDeque::pop_front).is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::sync::oneshot::error::TryRecvError;

    #[test]
    fn an_account_behind_a_local_proxy_gets_its_share_from_strangers() {
        let mut slots = ListenerSlots::default();
        let proxy = Ipv4Addr::LOCALHOST.into();
        let held = [None, Some(Digest::ZERO), None]
            .map(|account| std::iter::from_fn(|| slots.take_as(proxy, account)).collect::<Vec<_>>());
        assert_eq!(held.map(|slots| slots.len()), [LISTENERS_MAX, LISTENERS_MAX / 2, 0]);
    }

    // B1: two addresses must not hold all slots permanently, or other users' web apps would get no
    // events.
    // Faults: F-X12
    #[test]
    fn the_oldest_listener_of_the_busiest_address_is_evicted_for_another_address() {
        let [one, other, newcomer, proxy] = ["192.0.2.1", "192.0.2.2", "198.51.100.1", "127.0.0.1"]
            .map(|from| from.parse::<IpAddr>().unwrap());
        let mut slots = ListenerSlots::default();
        let mut crowd: Vec<_> = (0..LISTENERS_MAX)
            .map(|number| slots.take(if number < 100 { one } else { other }).unwrap())
            .collect();
        let slot = slots.take(newcomer);
        assert!(slot.is_some());
        let mut ended =
            (0..LISTENERS_MAX).filter(|number| crowd[*number].try_recv() == Err(TryRecvError::Closed));
        assert_eq!((ended.next(), ended.next()), (Some(100), None));
        assert!(slots.take(other).is_none(), "a crowd pushes nobody else out");
        // A closed connection frees its slot.
        crowd.truncate(10);
        assert!(slots.take(other).is_some());
        // All that a proxy passes on comes from this machine.
        let mut slots = ListenerSlots::default();
        let _crowd: Vec<_> = (0..LISTENERS_MAX).map(|_| slots.take(proxy).unwrap()).collect();
        assert!(slots.take(newcomer).is_none());
    }
}
