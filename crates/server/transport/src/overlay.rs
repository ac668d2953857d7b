//! The interface to an *overlay*: a network that connects by key, also between machines behind NAT.
//!
//! An overlay provides only byte streams. TLS with pinned keys, the greeting and the detection of
//! duplicate processes run inside each stream as they do over TCP, so safety never depends on the
//! overlay. The crate `outvote-overlay` implements it, and so does the adapter for an
//! application's [`Transport`](crate::Transport).

use outvote_types::PublicKey;
use std::net::SocketAddr;
use std::pin::Pin;
use std::{fmt, io};
use tokio::io::{AsyncRead, AsyncWrite};

pub use crate::key_address::{key_address, key_in_address};

/// The future that an asynchronous method of [`Overlay`] returns.
pub type OverlayFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// One endpoint of an overlay. Its methods may be called from any Tokio runtime.
pub trait Overlay: Send + Sync {
    /// Opens a stream to the endpoint with the key `remote`, which may be at one of the addresses
    /// in `hints`. The caller must apply a timeout.
    fn open<'a>(
        &'a self,
        remote: PublicKey,
        hints: &'a [SocketAddr],
    ) -> OverlayFuture<'a, io::Result<Box<dyn OverlayStream>>>;

    /// Waits for a stream that another endpoint opened. This is cancel-safe, and streams wait while
    /// nobody calls it.
    fn accept(&self) -> OverlayFuture<'_, IncomingStream>;

    /// Sets the link keys of the current members, whose connections other endpoints cannot evict.
    fn set_members(&self, members: &[PublicKey]);

    /// Returns the path that data to `remote` currently takes, or `None` if it is not connected.
    fn path(&self, remote: &PublicKey) -> Option<Path>;

    /// Returns the state of every relay that this endpoint may use.
    fn relays(&self) -> Vec<RelayState>;

    /// Returns the addresses at which others may reach this endpoint without a relay.
    fn direct_addresses(&self) -> OverlayFuture<'_, io::Result<Vec<SocketAddr>>> {
        Box::pin(async { Ok(Vec::new()) })
    }
}

/// A reliable, ordered stream of bytes. It works on any Tokio runtime.
pub trait OverlayStream: AsyncRead + AsyncWrite + fmt::Debug + Send + Sync + Unpin {
    /// Marks this stream as part of a link between replicas, which must stay open even while it is
    /// silent. An urgent stream's data is sent before that of other streams to the same endpoint.
    fn carry_link(&self, is_urgent: bool);
}

/// A stream that another endpoint opened.
#[derive(Debug)]
pub struct IncomingStream {
    pub(crate) stream: Box<dyn OverlayStream>,
    pub(crate) key: Option<PublicKey>,
    pub(crate) address: Option<SocketAddr>,
}

impl IncomingStream {
    /// Describes a stream from the endpoint that proved `key`. `address` is `None` if the stream
    /// came through a relay.
    #[must_use]
    pub fn new(stream: Box<dyn OverlayStream>, key: PublicKey, address: Option<SocketAddr>) -> Self {
        Self { stream, key: Some(key), address }
    }

    /// Returns the stream, and the key of the endpoint that opened it.
    #[must_use]
    pub fn into_parts(self) -> (Box<dyn OverlayStream>, Option<PublicKey>) {
        (self.stream, self.key)
    }
}

/// The way that data takes to a peer.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Path {
    /// Plain TCP connections, without the overlay.
    Tcp,
    /// The overlay, directly between the two machines.
    Direct,
    /// The overlay, through the relay with this host name.
    Relay(String),
    /// The application's own transport.
    Custom,
}

impl fmt::Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tcp => f.write_str("tcp"),
            Self::Direct => f.write_str("direct"),
            Self::Relay(host) => write!(f, "relay {host}"),
            Self::Custom => f.write_str("custom"),
        }
    }
}

/// What an endpoint knows about one relay.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RelayState {
    /// The relay's URL.
    pub url: String,
    /// Whether this is one of the public relays, which all have the same operator.
    pub is_public: bool,
    /// Whether this is the relay at which the endpoint waits for connections.
    pub is_home: bool,
    /// Whether the relay has been tried yet.
    pub is_checked: bool,
    /// Why the last attempt to use the relay failed.
    pub error: Option<String>,
}
