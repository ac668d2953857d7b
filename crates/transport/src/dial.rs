//! Opens an outgoing TCP and TLS connection, and explains handshake failures.

use crate::error::{TransportError, key_text};
use crate::first_to_answer::first_to_answer;
use crate::host_names::look_up;
use crate::limits::Limits;
use crate::socket::Socket;
use crate::tls::ClientSide;
use outvote_types::PublicKey;
use rustls::pki_types::ServerName;
use std::io;
use tokio::net::TcpStream;
use tokio_rustls::{TlsConnector, TlsStream};

/// A TLS stream, either dialled or accepted.
pub(crate) type Stream = TlsStream<Socket>;
/// The read buffer size for a connection between replicas.
pub(crate) const LINK_READ_BYTES: usize = 64 * 1024;
/// The read buffer size for a client connection. It is smaller because there may be thousands.
pub(crate) const CLIENT_READ_BYTES: usize = 16 * 1024;

/// Connects to `address` and authenticates the server. The caller must apply a timeout.
pub(crate) async fn dial(
    address: &str,
    side: &ClientSide,
    ours: Option<PublicKey>,
    limits: &Limits,
) -> Result<Stream, TransportError> {
    let unreached = |source: io::Error| match source.kind() {
        io::ErrorKind::InvalidInput => {
            TransportError::BadAddress { address: address.into(), why: source.to_string() }
        }
        _ => TransportError::Unreachable { address: address.into(), source },
    };
    // The DNS lookup has its own timeout, so that the error does not blame the peer.
    let found = tokio::time::timeout(limits.handshake_timeout / 2, look_up(address)).await;
    let found =
        found.unwrap_or_else(|_| Err(io::Error::other("no DNS server responded"))).map_err(unreached)?;
    let socket = first_to_answer(&found, limits.handshake_timeout).await.map_err(unreached)?;
    secure(socket, address, side, ours, limits).await
}

/// Performs the TLS handshake on an existing connection. The caller must apply a timeout.
pub(crate) async fn secure(
    socket: TcpStream,
    address: &str,
    side: &ClientSide,
    ours: Option<PublicKey>,
    limits: &Limits,
) -> Result<Stream, TransportError> {
    let unreachable = |source| TransportError::Unreachable { address: address.into(), source };
    let socket = Socket::new(socket, limits).map_err(unreachable)?;
    // The server name is a placeholder that is neither sent nor checked. Only the key matters.
    let name = ServerName::try_from("outvote")
        .map_err(|error| TransportError::BadAddress { address: address.into(), why: error.to_string() })?;
    let mut stream = TlsConnector::from(side.config.clone())
        .connect(name, socket)
        .await
        .map_err(|error| explain(address, side, ours, error))?;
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
        None => TransportError::NotOurs { address, why: error.to_string() },
    }
}
