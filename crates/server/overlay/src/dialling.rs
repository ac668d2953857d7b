//! Dials a peer, and decides when a replica needs all public relays to reach a member.
//!
//! If a connection starts on a direct path, iroh also opens a path through every relay that any
//! dial to that peer has named. Each of these costs about 10 MB a day, and cannot be closed. So a
//! replica first names only one of the public relays, which have one owner.

use crate::binding::ALPN;
use crate::error::with_causes;
use crate::handshakes::HANDSHAKE_TIMEOUT;
use crate::shared::Shared;
use iroh::endpoint::Connection;
use iroh::{Endpoint, EndpointAddr, TransportAddr};
use outvote_types::PublicKey;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

const NO_ANSWER: &str = "no answer, directly or through a relay";
/// How long a dial waits before it may name all relays.
const HEAD_START: Duration = Duration::from_secs(1);
/// After dials have been stuck for longer than a reboot takes, a relay may be the cause after all.
const OFFLINE_MAX: Duration = Duration::from_secs(600);

/// The addresses of a peer.
pub(crate) struct Target {
    pub(crate) all: EndpointAddr,
    /// The addresses to try first, if some relays can wait.
    pub(crate) first: Option<EndpointAddr>,
}

/// Connects to the peer. `stuck_since` is the time since which some replica has been unreachable.
pub(crate) async fn connect(
    shared: &Shared,
    endpoint: &Endpoint,
    target: Target,
    stuck_since: Option<Instant>,
) -> Result<Connection, String> {
    let tried = target.all.clone();
    tokio::select! {
        outcome = connect_to_target(shared, endpoint, target, stuck_since) => outcome,
        Ok(connection) = connect_to_trusted(shared, endpoint, tried) => Ok(connection),
    }
}

/// Tries the peer's trusted addresses if a dial is slow. Its relays may be broken, or its record
/// may have arrived since the dial began.
async fn connect_to_trusted(
    shared: &Shared,
    endpoint: &Endpoint,
    tried: EndpointAddr,
) -> Result<Connection, String> {
    loop {
        sleep(HEAD_START).await;
        let mut trusted = shared.trusted_addresses(&PublicKey(*tried.id.as_bytes())).unwrap_or_default();
        trusted.retain(|address| !tried.addrs.contains(&TransportAddr::Ip(*address)));
        if !trusted.is_empty() {
            let address = EndpointAddr::from_parts(tried.id, trusted.into_iter().map(TransportAddr::Ip));
            return handshake(endpoint, address).await;
        }
    }
}

async fn connect_to_target(
    shared: &Shared,
    endpoint: &Endpoint,
    Target { all, first }: Target,
    stuck_since: Option<Instant>,
) -> Result<Connection, String> {
    if let Some(first) = first {
        let is_overdue = stuck_since.is_some_and(|since| since.elapsed() >= OFFLINE_MAX);
        let mut attempt = Box::pin(handshake(endpoint, first));
        loop {
            match timeout(HEAD_START, &mut attempt).await {
                Ok(outcome) => return outcome,
                Err(_) if !is_overdue && seems_offline(shared, &PublicKey(*all.id.as_bytes())) => {}
                Err(_) => break,
            }
        }
    }
    handshake(endpoint, all).await
}

/// Returns true if a silent member has had a direct path, and most members are still connected.
/// More relays would hardly help then. If that member is running but cut off, it names all relays
/// itself, and its connection serves both directions.
fn seems_offline(shared: &Shared, member: &PublicKey) -> bool {
    let was_direct = !shared.peers().of(member).is_empty();
    was_direct && shared.connections().reaches_majority(&shared.key())
}

async fn handshake(endpoint: &Endpoint, address: EndpointAddr) -> Result<Connection, String> {
    let connected = timeout(HANDSHAKE_TIMEOUT, endpoint.connect(address, ALPN)).await;
    connected.map_err(|_| NO_ANSWER)?.map_err(|error| with_causes(&error))
}
