//! QUIC address discovery: tells an endpoint from which public address its packets arrive. Two
//! machines behind NAT need that address to connect directly.

use crate::connections::{Source, eviction_victim};
use crate::error::{OverlayError, with_causes};
use crate::handshakes::{HANDSHAKE_TIMEOUT, Handshakes, Sender, Verdict};
use iroh_relay::defaults::DEFAULT_RELAY_QUIC_PORT;
use iroh_relay::quic::ALPN_QUIC_ADDR_DISC;
use noq::crypto::rustls::QuicServerConfig;
use outvote_transport::limits::network;
use rustls::server::ResolvesServerCert;
use std::error::Error;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::timeout;

/// The UDP port at which endpoints ask a relay for their address.
pub const DISCOVERY_PORT: u16 = DEFAULT_RELAY_QUIC_PORT;
/// An endpoint keeps its connection open, to learn when its address changes.
const CONNECTIONS_MAX: usize = 256;

/// A running server for address discovery. Dropping it stops the server.
#[derive(Debug)]
pub struct AddressDiscovery {
    address: SocketAddr,
    task: JoinHandle<()>,
}

impl AddressDiscovery {
    /// Listens on the UDP address `listen`, on the current Tokio runtime, with the relay's HTTPS
    /// certificate.
    ///
    /// # Errors
    /// Fails if the port is in use or the operating system refuses it.
    pub fn start(listen: SocketAddr, certificate: Arc<dyn ResolvesServerCert>) -> Result<Self, OverlayError> {
        let bound = server_config(certificate).and_then(|config| {
            let bind = |address| noq::Endpoint::server(config.clone(), address);
            match bind(listen) {
                // Fall back to IPv4 on a machine without IPv6.
                Err(_) if listen.ip() == Ipv6Addr::UNSPECIFIED => {
                    Ok(bind((Ipv4Addr::UNSPECIFIED, listen.port()).into())?)
                }
                bound => Ok(bound?),
            }
        });
        let endpoint =
            bound.map_err(|error| OverlayError::Discovery { address: listen, why: with_causes(&*error) })?;
        Ok(Self { address: endpoint.local_addr().unwrap_or(listen), task: tokio::spawn(serve(endpoint)) })
    }

    /// Returns the address that the server listens on.
    #[must_use]
    pub const fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for AddressDiscovery {
    fn drop(&mut self) {
        self.task.abort();
    }
}

fn server_config(certificate: Arc<dyn ResolvesServerCert>) -> Result<noq::ServerConfig, Box<dyn Error>> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let mut tls = rustls::ServerConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .with_no_client_auth()
        .with_cert_resolver(certificate);
    tls.alpn_protocols = vec![ALPN_QUIC_ADDR_DISC.to_vec()];
    let mut transport = noq::TransportConfig::default();
    transport
        .max_concurrent_bidi_streams(0u32.into())
        .max_concurrent_uni_streams(0u32.into())
        .datagram_receive_buffer_size(None)
        // Probes for larger packets are useless on a connection without data.
        .mtu_discovery_config(None)
        .send_observed_address_reports(true);
    let mut config = noq::ServerConfig::with_crypto(Arc::new(QuicServerConfig::try_from(tls)?));
    config.transport_config(Arc::new(transport));
    Ok(config)
}

/// QUIC itself reports the address, so this only keeps connections open, within bounds.
async fn serve(endpoint: noq::Endpoint) {
    let mut handshakes = Handshakes::default();
    let mut attempts = JoinSet::new();
    let mut open: Vec<(Source, noq::Connection)> = Vec::new();
    let mut seconds = tokio::time::interval(Duration::from_secs(1));
    loop {
        tokio::select! {
            Some(incoming) = endpoint.accept() => {
                let from = network(incoming.remote_address().ip());
                let source = Source::Network(from);
                match handshakes.admit(Sender::Network(from), incoming.remote_address_validated()) {
                    Verdict::Accept => {
                        attempts.spawn(async move { (source, timeout(HANDSHAKE_TIMEOUT, incoming).await) });
                    }
                    Verdict::Validate => drop(incoming.retry()),
                    Verdict::Ignore => incoming.ignore(),
                }
            }
            Some(attempt) = attempts.join_next() => {
                if let Ok((source, Ok(Ok(connection)))) = attempt {
                    keep(&mut open, source, connection);
                }
            }
            _ = seconds.tick() => {
                handshakes = Handshakes::default();
                open.retain(|(_, connection)| connection.close_reason().is_none());
            }
        }
    }
}

/// Adds a connection if there is room for it. Dropping a connection closes it.
fn keep(open: &mut Vec<(Source, noq::Connection)>, source: Source, connection: noq::Connection) {
    if open.len() >= CONNECTIONS_MAX {
        let sources: Vec<_> = open.iter().map(|(source, _)| *source).zip(0..).collect();
        let Some(victim) = eviction_victim(&sources, source) else { return };
        open.remove(victim);
    }
    open.push((source, connection));
}
