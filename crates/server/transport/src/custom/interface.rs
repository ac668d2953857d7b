//! The trait through which an application carries Outvote's traffic.

use crate::connector::Connector;
use outvote_types::PublicKey;
use std::io;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncWrite};

/// Opens and accepts byte streams by key, in place of TCP. Implement both methods with `async fn`.
///
/// A stream should deliver its bytes in order, like a TCP connection or a QUIC stream. All streams
/// are alike, whether they carry votes, a client's requests or blobs. The side that opens a stream
/// writes first.
///
/// The transport is not trusted. Outvote runs TLS inside each stream and checks the replica's link
/// key, so a transport that corrupts, cuts or misroutes streams can only delay the cluster. Outvote
/// also applies the timeouts, replaces silent streams, and retries with a backoff.
///
/// The methods and the streams run in Tokio tasks, and must not block their thread.
pub trait Transport: Send + Sync + 'static {
    /// One bidirectional stream. [`tokio::io::join`] makes one from two halves.
    type Stream: AsyncRead + AsyncWrite + Send + 'static;

    /// Opens a new stream to the replica with this link key. Several calls run at once, and Outvote
    /// cancels those that take more than a few seconds.
    ///
    /// # Errors
    /// Fails if the replica is unknown or unreachable. The error appears in the log or in the
    /// client's error, and Outvote tries again later.
    fn open(&self, replica: PublicKey) -> impl Future<Output = io::Result<Self::Stream>> + Send;

    /// Waits for the next stream that a replica or a client has opened to this replica. Only a
    /// replica calls this. It makes one call at a time, and cancels it only when it stops. Do your
    /// own handshakes in separate tasks, so that a slow peer cannot hold up the others.
    ///
    /// Also return the link key of the replica at the other end, if your network has authenticated
    /// it. Members then have reserved capacity, which a flood of strangers cannot use up. A wrong
    /// key grants nothing else.
    ///
    /// # Errors
    /// The replica logs the error, and calls this method again after a short pause.
    fn accept(&self) -> impl Future<Output = io::Result<(Self::Stream, Option<PublicKey>)>> + Send;

    /// Converts the transport to its internal form. The built-in NAT traversal overrides this,
    /// because it also prioritises votes and shares a cluster with TCP.
    #[doc(hidden)]
    fn connector(self: Arc<Self>) -> Connector
    where
        Self: Sized,
    {
        Connector::adapting(self)
    }
}

impl<T: Transport> Transport for Arc<T> {
    type Stream = T::Stream;

    fn open(&self, replica: PublicKey) -> impl Future<Output = io::Result<Self::Stream>> + Send {
        T::open(self, replica)
    }

    fn accept(&self) -> impl Future<Output = io::Result<(Self::Stream, Option<PublicKey>)>> + Send {
        T::accept(self)
    }

    fn connector(self: Arc<Self>) -> Connector {
        T::connector(Arc::unwrap_or_clone(self))
    }
}
