//! The app's own network, which Outvote does not change: an iroh endpoint, and a protocol that
//! carries one short notice on each connection.

use crate::Result;
use iroh::address_lookup::MemoryLookup;
use iroh::dns::DnsResolver;
use iroh::endpoint::{Connection, PortmapperConfig, presets};
use iroh::protocol::{AcceptError, ProtocolHandler};
use iroh::{Endpoint, EndpointId, RelayMode, SecretKey};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::net::{Ipv4Addr, SocketAddr};
use tokio::sync::mpsc;

/// The name of the app's own protocol.
pub(crate) const PROTOCOL: &[u8] = b"messenger/1";
const NOTICE_BYTES_MAX: usize = 64 << 10;

/// Binds an endpoint that finds its peers in `addresses`.
///
/// The example must not contact anything outside this machine. The endpoint therefore listens only
/// on loopback, and has no relays, name servers, discovery service or port mapping.
pub(crate) async fn bind(key: SecretKey, addresses: MemoryLookup) -> Result<Endpoint> {
    let builder = Endpoint::builder(presets::Minimal)
        .secret_key(key)
        .address_lookup(addresses)
        .relay_mode(RelayMode::Disabled)
        .dns_resolver(DnsResolver::builder().disable_fallback().build())
        .portmapper_config(PortmapperConfig::Disabled)
        .clear_ip_transports()
        .bind_addr(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)))?;
    Ok(builder.bind().await?)
}

/// Sends a notice to every friend who can be reached, and waits until they have received it.
pub(crate) async fn broadcast(
    endpoint: &Endpoint,
    friends: &[EndpointId],
    notice: &impl Serialize,
) -> Result<()> {
    let bytes = serde_json::to_vec(notice)?;
    for friend in friends.iter().filter(|friend| **friend != endpoint.id()) {
        // A friend who is offline misses the notice.
        let _ = send(endpoint, *friend, &bytes).await;
    }
    Ok(())
}

async fn send(endpoint: &Endpoint, friend: EndpointId, bytes: &[u8]) -> Result<()> {
    let connection = endpoint.connect(friend, PROTOCOL).await?;
    let mut stream = connection.open_uni().await?;
    stream.write_all(bytes).await?;
    stream.finish()?;
    connection.closed().await;
    Ok(())
}

/// Receives the notices of friends, each with its sender.
#[derive(Debug)]
pub(crate) struct Inbox<N> {
    friends: Vec<EndpointId>,
    notices: mpsc::Sender<(EndpointId, N)>,
}

impl<N> Inbox<N> {
    pub(crate) fn new(friends: &[EndpointId]) -> (Self, mpsc::Receiver<(EndpointId, N)>) {
        let (notices, receiver) = mpsc::channel(16);
        (Self { friends: friends.to_vec(), notices }, receiver)
    }
}

impl<N: DeserializeOwned + std::fmt::Debug + Send + Sync + 'static> ProtocolHandler for Inbox<N> {
    async fn accept(&self, connection: Connection) -> std::result::Result<(), AcceptError> {
        let sender = connection.remote_id();
        if !self.friends.contains(&sender) {
            return Ok(());
        }
        let mut stream = connection.accept_uni().await?;
        let bytes = stream.read_to_end(NOTICE_BYTES_MAX).await.map_err(AcceptError::from_err)?;
        let notice = serde_json::from_slice(&bytes).map_err(AcceptError::from_err)?;
        self.notices.send((sender, notice)).await.map_err(AcceptError::from_err)
    }
}
