//! Opens an outgoing TLS connection over TCP or the overlay, and explains handshake failures.

use crate::carrier::Carrier;
use crate::error::{TransportError, key_text};
use crate::first_to_answer::first_to_answer;
use crate::host_names::look_up;
use crate::limits::Limits;
use crate::overlay::Overlay;
use crate::socket::Socket;
use crate::tls::ClientSide;
use crate::wire_version::VersionMismatch;
use outvote_types::PublicKey;
use rustls::pki_types::ServerName;
use std::io;
use std::net::SocketAddr;
use tokio::time::timeout;
use tokio_rustls::{TlsConnector, TlsStream};

/// A TLS stream, either dialled or accepted.
pub(crate) type Stream = TlsStream<Socket>;
/// The read buffer size for a connection between replicas.
pub(crate) const LINK_READ_BYTES: usize = 64 * 1024;
/// The read buffer size for a client connection. It is smaller because there may be thousands.
pub(crate) const CLIENT_READ_BYTES: usize = 16 * 1024;

/// Why a key address cannot be dialled without an overlay.
const NO_OVERLAY: &str = "a key address needs NAT traversal, which this program does not have (install a \
     package, or build it with `--features overlay`; your own replica or client must also get \
     `NatTraversal` or your own transport through its method `transport`)";

/// Opens a stream to the endpoint `key`. Unless the overlay is an application's transport, a
/// host in `address` is tried besides the relays. The caller must apply a timeout.
pub(crate) async fn open_key(
    overlay: Option<&dyn Overlay>,
    key: PublicKey,
    address: &str,
    is_custom: bool,
    limits: &Limits,
) -> Result<Carrier, TransportError> {
    let unreachable = |source| TransportError::Unreachable { address: address.into(), source };
    let overlay =
        overlay.ok_or_else(|| unreachable(io::Error::new(io::ErrorKind::Unsupported, NO_OVERLAY)))?;
    let opening = async {
        // A relay may still reach a host whose name does not resolve.
        let hints = if is_custom { Vec::new() } else { resolve(address, limits).await.unwrap_or_default() };
        overlay.open(key, &hints).await
    };
    // Give up before the caller does, so that the error does not describe a frozen peer.
    let opened = timeout(limits.handshake_timeout.mul_f32(0.9), opening).await;
    let reason = if is_custom {
        "`Transport::open` did not return in time"
    } else {
        "no answer, directly or through a relay"
    };
    let silent = |_| Err(io::Error::new(io::ErrorKind::TimedOut, reason));
    opened.unwrap_or_else(silent).map(Carrier::Stream).map_err(unreachable)
}

/// Connects to `address` over TCP. The caller must apply a timeout.
pub(crate) async fn open_host(address: &str, limits: &Limits) -> Result<Carrier, TransportError> {
    let unreached = |source: io::Error| match source.kind() {
        io::ErrorKind::InvalidInput => {
            TransportError::BadAddress { address: address.into(), why: source.to_string() }
        }
        _ => TransportError::Unreachable { address: address.into(), source },
    };
    let found = resolve(address, limits).await.map_err(unreached)?;
    first_to_answer(&found, limits.handshake_timeout).await.map(Carrier::Tcp).map_err(unreached)
}

/// The DNS lookup has its own timeout, so that the error does not blame the peer.
async fn resolve(address: &str, limits: &Limits) -> io::Result<Vec<SocketAddr>> {
    let found = timeout(limits.handshake_timeout / 2, look_up(address)).await;
    found.unwrap_or_else(|_| Err(io::Error::other("no DNS server responded")))
}

/// Performs the TLS handshake on an existing connection. The caller must apply a timeout.
pub(crate) async fn secure(
    carrier: Carrier,
    address: &str,
    side: &ClientSide,
    ours: Option<PublicKey>,
    limits: &Limits,
) -> Result<Stream, TransportError> {
    let unreachable = |source| TransportError::Unreachable { address: address.into(), source };
    let socket = Socket::over(carrier, limits).map_err(unreachable)?;
    // The server name is a placeholder that is neither sent nor checked. Only the key matters.
    let name = ServerName::try_from("outvote")
        .map_err(|error| TransportError::BadAddress { address: address.into(), why: error.to_string() })?;
    let mut stream = TlsConnector::from(side.config.clone())
        .connect(name, socket)
        .await
        .map_err(|error| explain(address, side, ours, error))?;
    // M18: the handshake is complete, so the replica's key has signed the selected protocol.
    let selected = stream.get_ref().1.alpn_protocol();
    if let Some(mismatch) = VersionMismatch::BOTH.into_iter().find(|one| Some(one.alpn()) == selected) {
        return Err(TransportError::OtherVersion { address: address.into(), mismatch });
    }
    let read_bytes = if ours.is_some() { LINK_READ_BYTES } else { CLIENT_READ_BYTES };
    stream.get_mut().0.trust(read_bytes);
    Ok(TlsStream::Client(stream))
}

/// Converts a failed handshake into an error that an operator can act on.
pub(crate) fn explain(
    address: &str,
    side: &ClientSide,
    ours: Option<PublicKey>,
    error: io::Error,
) -> TransportError {
    let address = address.to_owned();
    let cause = error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>());
    match cause {
        Some(rustls::Error::InvalidCertificate(_)) => TransportError::WrongKey {
            address,
            expected: side.expected.to_hex(),
            found: key_text(side.pinned.take_refused()),
        },
        Some(rustls::Error::AlertReceived(alert)) => {
            TransportError::Refused { address, ours: key_text(ours), why: format!("{alert:?}") }
        }
        Some(other) => TransportError::NotOurs { address, why: other.to_string() },
        None if error.kind() == io::ErrorKind::InvalidData => {
            TransportError::NotOurs { address, why: error.to_string() }
        }
        None => TransportError::Interrupted { address, source: error },
    }
}
