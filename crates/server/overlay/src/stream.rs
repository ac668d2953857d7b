//! The streams that the transport gets from the overlay.

use iroh::endpoint::{RecvStream, SendStream};
use outvote_transport::overlay::OverlayStream;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};
use std::{fmt, io};
use tokio::io::{AsyncRead, AsyncWrite, Join, ReadBuf};

/// The buffer in each direction of a replica's stream to itself.
const LOCAL_BUFFER_BYTES: usize = 128 * 1024;

/// Counts the open streams of a connection: each of them holds a clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct StreamCount(Arc<LinkCount>);

/// Counts the streams of links in the same way.
#[derive(Clone, Debug, Default)]
struct LinkCount(Arc<()>);

impl StreamCount {
    pub(crate) fn is_zero(&self) -> bool {
        Arc::strong_count(&self.0) == 1
    }

    /// Returns true if one of the streams belongs to a link between replicas.
    pub(crate) fn has_link(&self) -> bool {
        Arc::strong_count(&self.0.0) > 1
    }
}

#[derive(Debug)]
struct Stream<T> {
    io: T,
    prioritize: fn(&T),
    count: StreamCount,
    link: OnceLock<LinkCount>,
}

impl<T> Stream<T> {
    const fn new(io: T, prioritize: fn(&T), count: StreamCount) -> Self {
        Self { io, prioritize, count, link: OnceLock::new() }
    }
}

/// Wraps the two halves of a QUIC stream.
pub(crate) fn over_quic(
    (send, receive): (SendStream, RecvStream),
    count: StreamCount,
) -> Box<dyn OverlayStream> {
    // Setting the priority fails only on a closed stream, which the next write reports.
    let prioritize = |io: &Join<RecvStream, SendStream>| drop(io.writer().set_priority(1));
    Box::new(Stream::new(tokio::io::join(receive, send), prioritize, count))
}

/// Returns both ends of a stream in memory. A replica is also its own client, and iroh cannot dial
/// its own key.
pub(crate) fn local_pair() -> [Box<dyn OverlayStream>; 2] {
    let ends: [_; 2] = tokio::io::duplex(LOCAL_BUFFER_BYTES).into();
    ends.map(|io| Box::new(Stream::new(io, |_| (), StreamCount::default())) as _)
}

/// Wraps a connection that a replica on this machine forwards.
pub(crate) fn over_tcp(io: tokio::net::TcpStream) -> Box<dyn OverlayStream> {
    Box::new(Stream::new(io, |_| (), StreamCount::default()))
}

impl<T: AsyncRead + AsyncWrite + fmt::Debug + Send + Sync + Unpin> OverlayStream for Stream<T> {
    fn carry_link(&self, is_urgent: bool) {
        if is_urgent {
            (self.prioritize)(&self.io);
        }
        self.link.get_or_init(|| LinkCount::clone(&self.count.0));
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for Stream<T> {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, out: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().io).poll_read(cx, out)
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for Stream<T> {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.get_mut().io).poll_write(cx, bytes)
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().io).poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().io).poll_shutdown(cx)
    }
}
