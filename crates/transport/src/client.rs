//! Connections between a client and a member, seen from either side: frames in, frames out.

use crate::admission::{ClientPlace, Displaced};
use crate::dial::{Stream, dial, secure};
use crate::error::TransportError;
use crate::frame::{FrameBuffer, HEADER_BYTES, write_frames};
use crate::key::key_of;
use crate::limits::{Limits, WRITE_BATCH_BYTES};
use crate::tls::ClientSide;
use crate::unfinished_frames::{AllUnfinished, Unfinished};
use outvote_types::PublicKey;
use std::collections::VecDeque;
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncWriteExt as _, ReadHalf, WriteHalf};
use tokio::net::TcpStream;

/// A client that came through the listener. It has shown no key: what it signs proves who it is.
#[derive(Debug)]
pub struct ClientConnection {
    /// Where it comes from.
    pub remote: SocketAddr,
    /// What it says.
    pub reader: FrameReader,
    /// What it is told.
    pub writer: FrameWriter,
    /// Ends when somebody else has its place (B1): this connection is to be closed then.
    pub displaced: Displaced,
}

impl ClientConnection {
    pub(crate) fn new(
        remote: SocketAddr,
        stream: Stream,
        (place, displaced): (ClientPlace, Displaced),
        [said, told]: &[AllUnfinished; 2],
        limits: &Limits,
    ) -> Self {
        let (mut reader, mut writer) = halves(stream, limits);
        let place = Arc::new(place);
        reader.client = Some((Unfinished::new(said, limits), Arc::clone(&place)));
        writer.client = Some((Unfinished::told(told, limits), place));
        Self { remote, reader, writer, displaced }
    }
}

fn halves(stream: Stream, limits: &Limits) -> (FrameReader, FrameWriter) {
    let (reader, writer) = tokio::io::split(stream);
    let reader = FrameReader {
        reader,
        buffer: FrameBuffer::new(limits.bulk_frame_max),
        ready: VecDeque::new(),
        client: None,
    };
    (reader, FrameWriter { writer, stall: limits.stall_timeout, client: None })
}

/// Frames that come in.
pub struct FrameReader {
    reader: ReadHalf<Stream>,
    buffer: FrameBuffer,
    ready: VecDeque<Vec<u8>>,
    /// Where it is a client that speaks: what it has begun to say, and its place.
    client: Option<(Unfinished, Arc<ClientPlace>)>,
}

impl fmt::Debug for FrameReader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FrameReader").field("ready", &self.ready.len()).finish_non_exhaustive()
    }
}

impl FrameReader {
    /// Whether [`Self::next`] has a frame without reading.
    #[must_use]
    pub fn has_next(&self) -> bool {
        !self.ready.is_empty()
    }

    /// The next frame; `None` when the other end closed the connection between two frames. May be
    /// cancelled and called again without losing a byte.
    ///
    /// # Errors
    /// When the connection breaks, or a frame is longer than allowed.
    pub async fn next(&mut self) -> Result<Option<Vec<u8>>, TransportError> {
        while self.ready.is_empty() {
            // B1: thousands of short ones may have come at once, and whoever sent them be silent
            // from now on.
            self.ready = VecDeque::new();
            let mut frames = Vec::new();
            let reading = self.buffer.read_frames(&mut self.reader, &mut frames);
            let open = match &mut self.client {
                Some((unfinished, place)) => {
                    let open = unfinished.read(reading).await;
                    place.note_use();
                    open
                }
                None => reading.await,
            };
            self.ready = frames.into();
            if !open? {
                break;
            }
            if let Some((unfinished, _)) = &mut self.client {
                unfinished.note(self.buffer.unfinished_bytes());
            }
        }
        Ok(self.ready.pop_front())
    }
}

/// Frames that go out.
pub struct FrameWriter {
    writer: WriteHalf<Stream>,
    stall: Duration,
    /// Where it is a client that listens: what it is being told, and its place.
    client: Option<(Unfinished, Arc<ClientPlace>)>,
}

impl fmt::Debug for FrameWriter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("FrameWriter")
    }
}

impl FrameWriter {
    /// Writes these frames, joined where they are small. They may take long as long as they move: a
    /// long one would else never pass a slow link. Not to be cancelled: half a frame would be on
    /// its way.
    ///
    /// # Errors
    /// When the connection breaks, or the other end reads too slowly.
    pub async fn send<F: AsRef<[u8]>>(&mut self, frames: &[F]) -> Result<(), TransportError> {
        let bytes = frames.iter().map(|frame| HEADER_BYTES + frame.as_ref().len()).sum::<usize>();
        // B1: not kept until the next time. Thousands may be connected, and most are told little
        // for long.
        let mut scratch = Vec::with_capacity(bytes.min(WRITE_BATCH_BYTES));
        let writing = write_frames(&mut self.writer, frames, &mut scratch, self.stall);
        let writing = async { writing.await.map_err(TransportError::from) };
        match &mut self.client {
            Some((unfinished, place)) => unfinished.write(bytes, writing, || place.note_use()).await,
            None => writing.await,
        }
    }

    /// Says goodbye, so that the other end sees an end and not a break.
    pub async fn close(&mut self) {
        // A connection that is broken already needs no goodbye.
        let _ = tokio::time::timeout(self.stall, self.writer.shutdown()).await;
    }
}

/// Connects a client to the member that owns the link key `expected`, and to nobody else.
///
/// # Errors
/// When nobody, somebody else or something else answers; each error names the address and the cure.
pub async fn connect_client(
    address: &str,
    expected: PublicKey,
    limits: &Limits,
) -> Result<(FrameReader, FrameWriter), TransportError> {
    let side = ClientSide::new(expected, None)?;
    Ok(halves(in_time(address, limits, dial(address, &side, None, limits)).await?, limits))
}

/// Connects a client to whoever answers at this address, and tells the link key that this one has
/// proven. For what proves itself: a newcomer may have the address of a member that is gone.
///
/// # Errors
/// See [`connect_client`].
pub async fn connect_anybody(
    address: &str,
    limits: &Limits,
) -> Result<(FrameReader, FrameWriter, PublicKey), TransportError> {
    let side = ClientSide::expecting(None, None)?;
    let stream = in_time(address, limits, dial(address, &side, None, limits)).await?;
    let shown = stream.get_ref().1.peer_certificates().and_then(|shown| key_of(shown.first()?));
    let shown =
        shown.ok_or_else(|| TransportError::NotOurs { address: address.into(), why: "no key".into() })?;
    let (reader, writer) = halves(stream, limits);
    Ok((reader, writer, shown))
}

/// The same over a TCP connection that stands already: for callers that choose where it comes from.
/// `address` is for errors alone.
///
/// # Errors
/// See [`connect_client`].
pub async fn connect_client_over(
    socket: TcpStream,
    address: &str,
    expected: PublicKey,
    limits: &Limits,
) -> Result<(FrameReader, FrameWriter), TransportError> {
    let side = ClientSide::new(expected, None)?;
    Ok(halves(in_time(address, limits, secure(socket, address, &side, None, limits)).await?, limits))
}

async fn in_time(
    address: &str,
    limits: &Limits,
    dialling: impl Future<Output = Result<Stream, TransportError>>,
) -> Result<Stream, TransportError> {
    tokio::time::timeout(limits.handshake_timeout, dialling).await.map_err(|_| {
        let limit_ms = u64::try_from(limits.handshake_timeout.as_millis()).unwrap_or(u64::MAX);
        TransportError::Deadline { address: address.into(), limit_ms }
    })?
}
