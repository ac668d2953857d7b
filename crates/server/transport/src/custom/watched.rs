//! Copies bytes between TLS and an application's stream, and ends a stream that has gone silent.
//!
//! TCP notices a dead connection by itself, but an application's stream may swallow bytes for ever.
//! Each side therefore sends a keepalive while it has nothing else to send. The bytes travel in
//! pieces, each preceded by its length as a big-endian `u16`. An empty piece is a keepalive.
//!
//! The copying has its own task, so that the application's code never runs on the consensus thread.

use crate::overlay::OverlayStream;
use std::convert::Infallible;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, DuplexStream, ReadBuf};
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

/// The buffer in each direction between TLS and the copying task.
const BUFFER_BYTES: usize = 64 * 1024;
const PIECE_BYTES_MAX: usize = 16 * 1024;
const LENGTH_BYTES: usize = 2;
/// This length ends the stream, because not every transport passes on a shutdown.
const END: u16 = u16::MAX;
/// How long a stream is left unread after a keepalive. An honest peer sends them seconds apart.
const KEEPALIVE_PAUSE: Duration = Duration::from_millis(10);

#[derive(Clone, Copy, Debug)]
pub(super) struct Timing {
    /// The idle time after which a keepalive is sent.
    keepalive: Duration,
    /// A stream ends if nothing arrives for this long.
    silence: Duration,
    /// How long a closed stream may take to deliver its last bytes.
    linger: Duration,
}

pub(super) const TIMING: Timing = Timing {
    keepalive: Duration::from_secs(10),
    silence: Duration::from_secs(25),
    linger: Duration::from_secs(5),
};

/// The end of a stream that TLS uses.
#[derive(Debug)]
pub(super) struct LocalEnd {
    io: DuplexStream,
    /// Dropping this sender tells the copying task, which may be stuck in a write.
    _is_open: Option<oneshot::Sender<Infallible>>,
}

/// Returns both ends of a stream from a replica to itself.
pub(super) fn local_pair() -> [Box<dyn OverlayStream>; 2] {
    let ends: [_; 2] = tokio::io::duplex(BUFFER_BYTES).into();
    ends.map(|io| Box::new(LocalEnd { io, _is_open: None }) as _)
}

/// Starts the task that copies to and from `stream`.
pub(super) fn watch(
    stream: impl AsyncRead + AsyncWrite + Send + 'static,
    timing: Timing,
) -> Box<dyn OverlayStream> {
    let (io, inner) = tokio::io::duplex(BUFFER_BYTES);
    let (is_open, closed) = oneshot::channel();
    tokio::spawn(async move {
        let (from_peer, to_peer) = tokio::io::split(Box::pin(stream));
        let (from_tls, to_tls) = tokio::io::split(inner);
        let lingered = async {
            let _ = closed.await;
            sleep(timing.linger).await;
        };
        let ended = tokio::select! {
            ended = receive(from_peer, to_tls, timing.silence) => ended,
            ended = send(from_tls, to_peer, timing.keepalive) => ended,
            () = lingered => Ok(()),
        };
        if let Err(error) = ended {
            tracing::debug!(%error, "a stream of the application's transport ended");
        }
    });
    Box::new(LocalEnd { io, _is_open: Some(is_open) })
}

/// Passes on the peer's bytes until it ends the stream. The time during which TLS does not read is
/// not counted as silence.
async fn receive(
    peer: impl AsyncRead + Unpin,
    mut tls: impl AsyncWrite + Unpin,
    silence: Duration,
) -> io::Result<()> {
    let mut peer = tokio::io::BufReader::new(peer);
    let mut buffer = Vec::new();
    loop {
        let length = timeout(silence, peer.read_u16()).await??;
        if length == END {
            return Ok(());
        }
        if length == 0 {
            // Keepalives never reach TLS, so no other rate limit applies to them.
            tokio::time::sleep(KEEPALIVE_PAUSE).await;
        }
        let mut missing = usize::from(length);
        if missing > PIECE_BYTES_MAX {
            return Err(io::Error::new(io::ErrorKind::InvalidData, "the stream is corrupt"));
        }
        buffer.resize(missing, 0);
        while missing > 0 {
            let count = timeout(silence, peer.read(&mut buffer[..missing])).await??;
            if count == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            // This fails if TLS has closed the stream, whose last bytes may still be on their way.
            let _ = tls.write_all(&buffer[..count]).await;
            missing -= count;
        }
    }
}

/// Sends the bytes from TLS. After the last of them, this keeps the stream open for the peer to
/// close, because dropping a stream may discard the bytes that it has not delivered yet.
async fn send(
    mut tls: impl AsyncRead + Unpin,
    mut peer: impl AsyncWrite + Unpin,
    keepalive: Duration,
) -> io::Result<()> {
    let mut piece = Vec::with_capacity(LENGTH_BYTES + PIECE_BYTES_MAX);
    let mut has_sent = false;
    loop {
        piece.clear();
        piece.extend_from_slice(&[0; LENGTH_BYTES]);
        let mut limited = (&mut tls).take(PIECE_BYTES_MAX as u64);
        let count = match timeout(keepalive, limited.read_buf(&mut piece)).await {
            Ok(Ok(0) | Err(_)) => break,
            Ok(Ok(count)) => count,
            Err(_) => 0,
        };
        piece[..LENGTH_BYTES].copy_from_slice(&u16::try_from(count).unwrap_or(END).to_be_bytes());
        peer.write_all(&piece).await?;
        peer.flush().await?;
        has_sent = true;
    }
    // B1: a stream that was refused unread must not linger.
    if !has_sent {
        return Ok(());
    }
    peer.write_u16(END).await?;
    peer.flush().await?;
    peer.shutdown().await?;
    std::future::pending().await
}

impl OverlayStream for LocalEnd {
    fn carry_link(&self, _: bool) {}
}

impl AsyncRead for LocalEnd {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, out: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().io).poll_read(cx, out)
    }
}

impl AsyncWrite for LocalEnd {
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

#[cfg(test)]
mod tests {
    use super::{TIMING, Timing, watch};
    use std::time::Duration;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufStream, duplex};
    use tokio::time::timeout;

    const PATIENCE: Duration = Duration::from_secs(20);
    const SHORT: Duration = Duration::from_millis(10);

    #[tokio::test]
    async fn all_bytes_cross_a_narrow_buffered_stream_although_the_sender_closes_at_once() {
        let (near, far) = duplex(7);
        let mut sender = watch(BufStream::new(near), TIMING);
        let mut receiver = watch(BufStream::new(far), TIMING);
        let sent: Vec<u8> = (0..100_000u32).map(|at| (at % 251) as u8).collect();
        let mut received = Vec::new();
        let bytes = &sent;
        let sending = async move { sender.write_all(bytes).await.unwrap() };
        let both = async { tokio::join!(sending, receiver.read_to_end(&mut received)) };
        timeout(PATIENCE, both).await.unwrap().1.unwrap();
        assert!(received == sent);
    }

    #[tokio::test]
    async fn an_idle_stream_sends_keepalives_that_the_other_side_hides() {
        let (near, mut far) = duplex(64);
        let mut stream = watch(near, Timing { keepalive: SHORT, ..TIMING });
        let mut keepalives = [1; 6];
        timeout(PATIENCE, far.read_exact(&mut keepalives)).await.unwrap().unwrap();
        assert_eq!(keepalives, [0; 6]);
        far.write_all(&[0, 0, 0, 1, 9]).await.unwrap();
        assert_eq!(stream.read_u8().await.unwrap(), 9);
    }

    #[tokio::test]
    async fn a_stream_that_falls_silent_ends() {
        // It falls silent between pieces, inside a length, and inside a piece.
        for last_bytes in [&[][..], &[0], &[0, 5, 1]] {
            let (near, mut far) = duplex(64);
            far.write_all(last_bytes).await.unwrap();
            let mut stream = watch(near, Timing { silence: SHORT, ..TIMING });
            timeout(PATIENCE, stream.read_to_end(&mut Vec::new())).await.unwrap().unwrap();
        }
    }

    #[tokio::test]
    async fn a_closed_stream_is_released_although_its_last_write_hangs() {
        let (near, mut far) = duplex(8);
        let mut stream = watch(near, Timing { linger: SHORT, silence: PATIENCE * 2, ..TIMING });
        stream.write_all(&[1; 100]).await.unwrap();
        drop(stream);
        let keepalives = async { while far.write_u16(0).await.is_ok() {} };
        timeout(PATIENCE, keepalives).await.unwrap();
    }
}
