//! Performs the TLS handshakes of the HTTPS listener, with a deadline and at a limited rate.

use outvote_transport::limits::network;
use outvote_util::bounds::{RecentMap, TokenBucket};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::server::TlsStream;

/// The time limit for a handshake. It allows for a few lost packets on a mobile network.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// The handshakes per second for all addresses together. Further connections wait in the backlog.
const TOTAL_PER_SECOND: u32 = 1000;
/// The handshakes per second for one address. Further connections are closed.
const ADDRESS_PER_SECOND: u32 = 20;
/// An idle address may use this much time's worth of handshakes at once, for example when a whole
/// office opens the web app.
const ADDRESS_BURST: Duration = Duration::from_secs(10);
/// The number of recent addresses whose rate is remembered.
const ADDRESSES_MAX: usize = 16_384;

/// The TLS side of a listener.
pub(crate) struct Tls {
    pub(super) acceptor: TlsAcceptor,
    total: TokenBucket,
    addresses: HandshakeRates,
}

impl Tls {
    pub(super) fn new(config: Arc<ServerConfig>) -> Self {
        let total = TokenBucket::new(TOTAL_PER_SECOND, Duration::from_secs(1), Instant::now());
        Self { acceptor: config.into(), total, addresses: HandshakeRates::default() }
    }

    /// Returns false if `from` has exceeded its rate. Otherwise waits until the total rate permits
    /// another handshake.
    pub(super) async fn admit(&mut self, from: IpAddr) -> bool {
        let now = Instant::now();
        if !self.addresses.try_take(from, now) {
            return false;
        }
        if let Some(wait) = self.total.charge(now, 1) {
            tokio::time::sleep(wait).await;
        }
        true
    }
}

/// The handshake rates of recent addresses. An IPv6 network counts as one address.
#[derive(Debug)]
pub(crate) struct HandshakeRates(RecentMap<IpAddr, TokenBucket>);

impl Default for HandshakeRates {
    fn default() -> Self {
        Self(RecentMap::new(ADDRESSES_MAX))
    }
}

impl HandshakeRates {
    /// Counts a handshake and returns true if `from` is within its rate. Refused attempts are not
    /// counted, so an address recovers as soon as it slows down.
    pub(crate) fn try_take(&mut self, from: IpAddr, now: Instant) -> bool {
        let from = network(from);
        let known = self.0.renew(&from).copied();
        let mut bucket = known.unwrap_or_else(|| TokenBucket::new(ADDRESS_PER_SECOND, ADDRESS_BURST, now));
        let is_allowed = bucket.charge(now, 1).is_none();
        if is_allowed {
            self.0.insert(from, bucket);
        }
        is_allowed
    }
}

/// Performs the handshake. Returns `None` if it fails, or if the client does not want HTTP.
pub(super) async fn handshake(acceptor: &TlsAcceptor, stream: TcpStream) -> Option<TlsStream<TcpStream>> {
    let result = tokio::time::timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await.ok()?;
    let stream = result.inspect_err(|error| tracing::debug!(%error, "a TLS handshake failed")).ok()?;
    stream.get_ref().1.alpn_protocol().is_none_or(|protocol| protocol == b"http/1.1").then_some(stream)
}

#[cfg(test)]
mod tests {
    use super::HandshakeRates;
    use std::net::IpAddr;
    use std::time::{Duration, Instant};

    #[test]
    fn each_network_has_its_own_handshake_rate() {
        let mut rates = HandshakeRates::default();
        let start = Instant::now();
        let mut allowed = |from: &str, now| {
            let from: IpAddr = from.parse().unwrap();
            (0..1000).filter(|_| rates.try_take(from, now)).count()
        };
        assert_eq!(allowed("2001:db8::1", start), 200);
        assert_eq!(allowed("2001:db8::2", start), 0);
        assert_eq!(allowed("192.0.2.1", start), 200);
        assert_eq!(allowed("2001:db8::1", start + Duration::from_secs(1)), 20);
    }
}
