//! Chooses the network for each outgoing connection: TCP, the built-in NAT traversal, or an
//! application's own transport.

use crate::carrier::Carrier;
use crate::custom::{Absences, Adapter, Transport};
use crate::dial::{open_host, open_key};
use crate::error::TransportError;
use crate::limits::Limits;
use crate::overlay::{Overlay, key_in_address};
use outvote_types::PublicKey;
use std::collections::BTreeMap;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::{fmt, io};

/// Why a host address cannot be dialled through an application's transport.
const NO_KEY: &str = "a transport connects by key, and no link key is known for this address (use the \
     address that `outvote::transport::key_address` returns)";

/// Why a peer is not dialled.
const STILL_ABSENT: &str = "it has been unreachable for a while, and is dialled only a few times a minute";

#[derive(Clone, Default)]
enum Network {
    #[default]
    Tcp,
    /// The overlay carries the connections from and to key addresses, and TCP carries the others.
    Overlay(Arc<dyn Overlay>),
    /// The application's transport carries everything. Otherwise, a liar could announce a host
    /// address and learn this machine's IP address, which the transport may be meant to hide.
    Custom(Arc<Adapter>),
}

/// Where a peer is now, in place of the address that the committee lists.
struct Moved {
    listed: String,
    current: String,
}

/// The way in which a replica or a client reaches replicas. The default is TCP. Clones share
/// everything.
#[derive(Clone, Default)]
pub struct Connector {
    network: Network,
    moved: Arc<Mutex<BTreeMap<PublicKey, Moved>>>,
}

// A panic in a transport leaves nothing here half updated, so a client may cross `catch_unwind`.
impl UnwindSafe for Connector {}
impl RefUnwindSafe for Connector {}

impl fmt::Debug for Connector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.network {
            Network::Tcp => "Connector(TCP)",
            Network::Overlay(_) => "Connector(NAT traversal)",
            Network::Custom(_) => "Connector(custom)",
        })
    }
}

impl Connector {
    /// Connects through `transport`.
    #[must_use]
    pub fn new(transport: impl Transport) -> Self {
        Transport::connector(Arc::new(transport))
    }

    /// Connects through `overlay` where a key address is involved, and otherwise over TCP.
    #[must_use]
    pub fn with_overlay(overlay: Arc<dyn Overlay>) -> Self {
        Self { network: Network::Overlay(overlay), moved: Arc::default() }
    }

    pub(crate) fn adapting<T: Transport>(transport: Arc<T>) -> Self {
        Self { network: Network::Custom(Arc::new(Adapter::new(transport))), moved: Arc::default() }
    }

    /// Returns the connector for the replica with this link key, which must then run
    /// [`accept_streams`](Self::accept_streams).
    #[must_use]
    pub fn for_replica(&self, link_key: PublicKey) -> Self {
        let network = match &self.network {
            Network::Custom(adapter) => Network::Custom(Arc::new(adapter.for_replica(link_key))),
            other => other.clone(),
        };
        Self { network, moved: Arc::default() }
    }

    /// Passes the streams of an application's transport to the listener of each epoch. Returns at
    /// once on other networks.
    pub async fn accept_streams(self) {
        if let Network::Custom(adapter) = &self.network {
            adapter.accept_all().await;
        }
    }

    /// Returns true if an application's transport carries all connections.
    #[must_use]
    pub const fn is_custom(&self) -> bool {
        matches!(self.network, Network::Custom(_))
    }

    /// Returns true if others reach the replica with this address on a TCP port.
    #[must_use]
    pub fn needs_port(&self, own_address: &str) -> bool {
        match self.network {
            Network::Tcp => true,
            Network::Overlay(_) => key_in_address(own_address).is_none(),
            Network::Custom(_) => false,
        }
    }

    pub(crate) fn overlay(&self) -> Option<&dyn Overlay> {
        match &self.network {
            Network::Tcp => None,
            Network::Overlay(overlay) => Some(&**overlay),
            Network::Custom(adapter) => Some(&**adapter),
        }
    }

    /// Only dials through an application's transport are slowed. A TCP dial costs one packet, and
    /// NAT traversal needs its failed dials to notice a broken relay.
    fn absences(&self) -> Option<&Absences> {
        match &self.network {
            Network::Custom(adapter) => Some(&adapter.absences),
            Network::Tcp | Network::Overlay(_) => None,
        }
    }

    /// Waits until the replica with this link key may be dialled again.
    pub(crate) async fn turn(&self, link_key: PublicKey) {
        if let Some(absences) = self.absences() {
            absences.turn(link_key).await;
        }
    }

    /// Like `turn`, but fails instead of waiting.
    pub(crate) fn try_turn(&self, address: &str, link_key: Option<PublicKey>) -> Result<(), TransportError> {
        match self.absences().zip(link_key).map(|(absences, key)| absences.try_turn(key)) {
            Some(Err(_)) => Err(TransportError::Unreachable {
                address: address.into(),
                source: io::Error::other(STILL_ABSENT),
            }),
            _ => Ok(()),
        }
    }

    /// Records that the replica with this link key has completed a handshake.
    pub(crate) fn on_present(&self, link_key: &PublicKey) {
        if let Some(absences) = self.absences() {
            absences.on_present(link_key);
        }
    }

    /// Lets each replica that has long been unreachable be dialled once more without waiting.
    pub fn retry_absent(&self) {
        if let Some(absences) = self.absences() {
            absences.grant_extra_turns();
        }
    }

    /// Dials the replica with this link key at `current`, for as long as its address is `listed`.
    pub fn set_moved(&self, link_key: PublicKey, listed: String, current: String) {
        self.moved().insert(link_key, Moved { listed, current });
    }

    /// Forgets the moves for which `is_listed` returns false, given the key and the listed address.
    pub fn retain_moved(&self, is_listed: impl Fn(&PublicKey, &str) -> bool) {
        self.moved().retain(|key, moved| is_listed(key, &moved.listed));
    }

    /// Returns the address at which to dial a replica that is listed at `address`.
    pub(crate) fn locate(&self, address: &str, link_key: Option<PublicKey>) -> String {
        let all = self.moved();
        let moved = link_key.and_then(|key| all.get(&key)).filter(|moved| moved.listed == address);
        moved.map_or(address, |moved| &moved.current).to_owned()
    }

    fn moved(&self) -> MutexGuard<'_, BTreeMap<PublicKey, Moved>> {
        // Ignoring poisoning is safe, because no panic can leave an entry half updated.
        self.moved.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Opens a client's connection to the replica that is listed with this address and link key,
    /// and is now at `current`. The caller must apply a timeout.
    pub(crate) async fn open_for_client(
        &self,
        listed: &str,
        current: &str,
        link_key: Option<PublicKey>,
        limits: &Limits,
    ) -> Result<Carrier, TransportError> {
        let unreachable = |source| TransportError::Unreachable { address: current.into(), source };
        match (&self.network, key_in_address(listed)) {
            (Network::Custom(_), in_address) => {
                let no_key = || unreachable(io::Error::new(io::ErrorKind::InvalidInput, NO_KEY));
                self.open_by_key(link_key.or(in_address).ok_or_else(no_key)?, current, limits).await
            }
            (_, None) => open_host(current, limits).await,
            (_, Some(key)) => self.open_by_key(key, current, limits).await,
        }
    }

    /// Opens a stream to the replica with this link key. The caller must apply a timeout.
    pub(crate) async fn open_by_key(
        &self,
        link_key: PublicKey,
        address: &str,
        limits: &Limits,
    ) -> Result<Carrier, TransportError> {
        open_key(self.overlay(), link_key, address, self.is_custom(), limits).await
    }
}
