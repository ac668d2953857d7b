//! Framed connections between a client and a replica, for use on either side.

use crate::admission::{ClientPermit, Evicted};
use crate::carrier::Carrier;
use crate::connector::Connector;
use crate::dial::{Stream, secure};
use crate::error::TransportError;
use crate::frame::{FrameBuffer, HEADER_BYTES, write_frames, write_paced};
use crate::key::key_of;
use crate::limits::{Limits, WRITE_BATCH_BYTES};
use crate::overlay::key_in_address;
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

/// An accepted client connection. TLS does not authenticate clients, because they sign their
/// requests.
#[derive(Debug)]
pub struct ClientConnection {
    /// The client's address.
    pub remote: SocketAddr,
    /// The frames that the client sends.
    pub reader: FrameReader,
    /// The frames sent to the client.
    pub writer: FrameWriter,
    /// Resolves when the client is evicted (B1). The connection must then be closed.
    pub displaced: Evicted,
}

impl ClientConnection {
    pub(crate) fn new(
        remote: SocketAddr,
        stream: Stream,
        (place, displaced): (ClientPermit, Evicted),
        [incoming, outgoing]: &[AllUnfinished; 2],
        limits: &Limits,
    ) -> Self {
        let (mut reader, mut writer) = halves(stream, limits);
        let place = Arc::new(place);
        reader.client = Some((Unfinished::new(incoming, limits), Arc::clone(&place)));
        writer.client = Some((Unfinished::outgoing(outgoing, limits), place));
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

/// The receiving half of a connection.
pub struct FrameReader {
    reader: ReadHalf<Stream>,
    buffer: FrameBuffer,
    ready: VecDeque<Vec<u8>>,
    /// On a replica: the accounting for the client's partly received frame, and its connection
    /// slot.
    client: Option<(Unfinished, Arc<ClientPermit>)>,
}

impl fmt::Debug for FrameReader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FrameReader").field("ready", &self.ready.len()).finish_non_exhaustive()
    }
}

impl FrameReader {
    /// Returns true if [`Self::next`] can return a frame without reading from the socket.
    #[must_use]
    pub fn has_next(&self) -> bool {
        !self.ready.is_empty()
    }

    /// Returns the next frame, or `None` if the other side closed the connection between frames.
    /// This method is cancel-safe.
    ///
    /// # Errors
    /// Fails if the connection breaks or a frame exceeds the size limit.
    pub async fn next(&mut self) -> Result<Option<Vec<u8>>, TransportError> {
        while self.ready.is_empty() {
            // B1: free the queue, which may have grown large for a client that now stays idle.
            self.ready = VecDeque::new();
            let mut frames = Vec::new();
            let reading = self.buffer.read_frames(&mut self.reader, &mut frames);
            let open = match &mut self.client {
                Some((unfinished, place)) => {
                    let open = unfinished.read(reading).await;
                    place.record_activity();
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

/// The sending half of a connection.
pub struct FrameWriter {
    writer: WriteHalf<Stream>,
    stall: Duration,
    /// On a replica: the accounting for data being sent to the client, and its connection slot.
    client: Option<(Unfinished, Arc<ClientPermit>)>,
}

impl fmt::Debug for FrameWriter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("FrameWriter")
    }
}

impl FrameWriter {
    /// Writes the frames, combining small ones. The timeout applies only to a lack of progress, so
    /// that large frames work on slow connections. This method is not cancel-safe, because it could
    /// leave half a frame sent.
    ///
    /// # Errors
    /// Fails if the connection breaks or the other side reads too slowly.
    pub async fn send<F: AsRef<[u8]>>(&mut self, frames: &[F]) -> Result<(), TransportError> {
        let bytes = frames.iter().map(|frame| HEADER_BYTES + frame.as_ref().len()).sum::<usize>();
        // B1: do not keep this buffer, because there may be thousands of mostly idle clients.
        let mut scratch = Vec::with_capacity(bytes.min(WRITE_BATCH_BYTES));
        let writing = write_frames(&mut self.writer, frames, &mut scratch, self.stall);
        let writing = async { writing.await.map_err(TransportError::from) };
        match &mut self.client {
            Some((unfinished, place)) => unfinished.write(bytes, writing, || place.record_activity()).await,
            None => writing.await,
        }
    }

    /// Writes one frame in pieces of `piece_bytes`, and awaits `turn` with each piece's length
    /// first. A rate limit can thus keep a large frame from filling the network's queues at once.
    ///
    /// # Errors
    /// Fails in the same cases as [`send`](Self::send).
    pub async fn send_paced<T: Future<Output = ()>>(
        &mut self,
        frame: &[u8],
        piece_bytes: usize,
        turn: impl Fn(usize) -> T,
    ) -> Result<(), TransportError> {
        let writing = write_paced(&mut self.writer, frame, piece_bytes, turn, self.stall);
        let writing = async { writing.await.map_err(TransportError::from) };
        match &mut self.client {
            Some((unfinished, place)) => {
                unfinished.write(frame.len(), writing, || place.record_activity()).await
            }
            None => writing.await,
        }
    }

    /// Closes the connection cleanly, so that the other side sees no error.
    pub async fn close(&mut self) {
        // Ignore errors, because a broken connection needs no clean shutdown.
        let _ = tokio::time::timeout(self.stall, self.writer.shutdown()).await;
    }
}

impl Connector {
    /// Connects as a client, and verifies that the replica owns the link key `expected`.
    ///
    /// # Errors
    /// Fails if the address is unreachable, has a different key, or is not an Outvote node. The
    /// error names the address and suggests a fix.
    pub async fn connect(
        &self,
        address: &str,
        expected: PublicKey,
        limits: &Limits,
    ) -> Result<(FrameReader, FrameWriter), TransportError> {
        self.try_turn(address, Some(expected))?;
        let side = ClientSide::new(expected, None)?;
        Ok(halves(self.dial(address, Some(expected), &side, limits).await?, limits))
    }

    /// Like `connect`, for a loop that keeps a connection open. If the replica has long been
    /// unreachable, this waits until it may be dialled again, instead of failing.
    ///
    /// # Errors
    /// See [`Connector::connect`].
    pub async fn reconnect(
        &self,
        address: &str,
        expected: PublicKey,
        limits: &Limits,
    ) -> Result<(FrameReader, FrameWriter), TransportError> {
        self.turn(expected).await;
        let side = ClientSide::new(expected, None)?;
        Ok(halves(self.dial(address, Some(expected), &side, limits).await?, limits))
    }

    /// Connects as a client without expecting a particular key, and returns the link key that the
    /// server proved. `listed` is the link key that a committee lists with this address. It only
    /// helps to find the replica.
    ///
    /// Use this only for self-authenticating data. It is needed because a new replica may have
    /// taken over a former member's address.
    ///
    /// # Errors
    /// See [`Connector::connect`].
    pub async fn connect_unpinned(
        &self,
        address: &str,
        listed: Option<PublicKey>,
        limits: &Limits,
    ) -> Result<(FrameReader, FrameWriter, PublicKey), TransportError> {
        self.try_turn(address, listed.or_else(|| key_in_address(address)))?;
        let side = ClientSide::expecting(None, None)?;
        let stream = self.dial(address, listed, &side, limits).await?;
        let shown = stream.get_ref().1.peer_certificates().and_then(|shown| key_of(shown.first()?));
        let shown = shown.ok_or_else(|| TransportError::NotOurs {
            address: address.into(),
            why: "it presented no key".into(),
        })?;
        let (reader, writer) = halves(stream, limits);
        Ok((reader, writer, shown))
    }

    async fn dial(
        &self,
        listed: &str,
        link_key: Option<PublicKey>,
        side: &ClientSide,
        limits: &Limits,
    ) -> Result<Stream, TransportError> {
        let current = &*self.locate(listed, link_key);
        let dialling = async {
            let carrier = self.open_for_client(listed, current, link_key, limits).await?;
            secure(carrier, current, side, None, limits).await
        };
        let dialled = in_time(current, limits, dialling).await;
        if let Ok(_) | Err(TransportError::OtherVersion { .. }) = &dialled
            && let Some(key) = link_key.or_else(|| key_in_address(listed))
        {
            self.on_present(&key);
        }
        dialled
    }
}

/// Like [`Connector::connect`], with the default connector.
///
/// # Errors
/// See [`Connector::connect`].
pub async fn connect_client(
    address: &str,
    expected: PublicKey,
    limits: &Limits,
) -> Result<(FrameReader, FrameWriter), TransportError> {
    Connector::default().connect(address, expected, limits).await
}

/// Like `connect_client`, but uses an existing TCP connection, so that the caller can choose the
/// source address. `address` is used only in error messages.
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
    let securing = secure(Carrier::Tcp(socket), address, &side, None, limits);
    Ok(halves(in_time(address, limits, securing).await?, limits))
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
