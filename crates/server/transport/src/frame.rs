//! Length-prefixed framing: each frame is a four-byte little-endian length followed by that many
//! bytes.

use crate::error::TransportError;
use crate::limits::WRITE_BATCH_BYTES;
use bytes::{Buf, BufMut as _, BytesMut};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

/// The size of the length prefix.
pub(crate) const HEADER_BYTES: usize = 4;
/// The allocation step, which limits how much memory a false length can reserve in advance.
const RESERVE_STEP_BYTES: usize = 64 * 1024;
/// A buffer larger than this is freed once it is empty.
const KEEP_BYTES: usize = 256 * 1024;
/// Frames of at least this size are read directly into their own buffer. Smaller ones are copied
/// out of a shared read buffer.
const LONG_FRAME_BYTES: usize = 16 * 1024;

/// Reassembles frames from a byte stream that may be split anywhere.
#[derive(Debug)]
pub struct FrameBuffer {
    bytes: BytesMut,
    /// The part of a large frame that [`Self::read_frames`] has read so far.
    long: Vec<u8>,
    /// The number of bytes missing from `long`, or 0 if no large frame is in progress.
    missing: usize,
    frame_max: usize,
}

impl FrameBuffer {
    /// Creates a buffer that accepts frames of up to `frame_max` bytes.
    #[must_use]
    pub fn new(frame_max: usize) -> Self {
        Self { bytes: BytesMut::new(), long: Vec::new(), missing: 0, frame_max }
    }

    /// Appends received bytes, for callers that do not use [`Self::read_frames`].
    pub fn extend(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// Returns the next complete frame, or `None` if more bytes are needed.
    ///
    /// # Errors
    /// Fails if a frame exceeds the size limit. The stream is unusable afterwards.
    pub fn next_frame(&mut self) -> Result<Option<Vec<u8>>, TransportError> {
        let Some((length, rest)) = self.partial_frame()? else { return Ok(None) };
        let Some(frame) = rest.get(..length).map(<[u8]>::to_vec) else { return Ok(None) };
        self.bytes.advance(HEADER_BYTES + length);
        Ok(Some(frame))
    }

    /// Returns the next frame's length and the buffered bytes after its prefix.
    fn partial_frame(&self) -> Result<Option<(usize, &[u8])>, TransportError> {
        let Some((length, rest)) = self.bytes.split_first_chunk::<HEADER_BYTES>() else {
            return Ok(None);
        };
        let found = u32::from_le_bytes(*length);
        let length = usize::try_from(found)
            .ok()
            .filter(|length| *length <= self.frame_max)
            .ok_or(TransportError::FrameTooLong { found: u64::from(found), limit: self.frame_max })?;
        Ok(Some((length, rest)))
    }

    /// Returns how many bytes of an incomplete large frame have been received.
    pub(crate) const fn unfinished_bytes(&self) -> usize {
        self.long.len()
    }

    /// Reads from the stream once, and appends all complete frames to `frames`. Returns false if
    /// the stream ended between frames. This method is cancel-safe.
    ///
    /// # Errors
    /// Fails if the stream breaks, ends inside a frame, or has a frame above the size limit.
    pub async fn read_frames<R: AsyncRead + Unpin>(
        &mut self,
        reader: &mut R,
        frames: &mut Vec<Vec<u8>>,
    ) -> Result<bool, TransportError> {
        if self.missing > 0 {
            return self.read_long(reader, frames).await;
        }
        if self.bytes.is_empty() && self.bytes.capacity() > KEEP_BYTES {
            self.bytes = BytesMut::new();
        }
        self.bytes.reserve(RESERVE_STEP_BYTES);
        if reader.read_buf(&mut self.bytes).await? == 0 {
            return self.ended();
        }
        while let Some(frame) = self.next_frame()? {
            frames.push(frame);
        }
        self.begin_long()?;
        Ok(true)
    }

    /// Moves a partly received frame into its own buffer if it is large.
    fn begin_long(&mut self) -> Result<(), TransportError> {
        let Some((length, part)) = self.partial_frame()? else { return Ok(()) };
        let missing = length.saturating_sub(part.len());
        if missing == 0 || length < LONG_FRAME_BYTES {
            return Ok(());
        }
        let mut long = Vec::with_capacity(part.len() + bytes_to_reserve(part.len(), missing));
        long.extend_from_slice(part);
        self.long = long;
        self.missing = missing;
        self.bytes.clear();
        Ok(())
    }

    /// Reads more of the large frame, without reading past its end.
    async fn read_long<R: AsyncRead + Unpin>(
        &mut self,
        reader: &mut R,
        frames: &mut Vec<Vec<u8>>,
    ) -> Result<bool, TransportError> {
        if self.long.len() == self.long.capacity() {
            self.long.reserve_exact(bytes_to_reserve(self.long.len(), self.missing));
        }
        let mut rest = (&mut self.long).limit(self.missing);
        let count = reader.read_buf(&mut rest).await?;
        if count == 0 {
            return self.ended();
        }
        self.missing = self.missing.saturating_sub(count);
        if self.missing == 0 {
            frames.push(std::mem::take(&mut self.long));
        }
        Ok(true)
    }

    /// Handles the end of the stream, which is an error inside a frame.
    fn ended(&self) -> Result<bool, TransportError> {
        let is_whole = self.bytes.is_empty() && self.missing == 0;
        if is_whole {
            return Ok(false);
        }
        let ended = "the peer closed the connection in the middle of a frame";
        Err(io::Error::new(io::ErrorKind::UnexpectedEof, ended).into())
    }
}

/// M1: returns how much to allocate ahead for a large frame. A false length can reserve only as
/// much as has actually arrived, or one step.
fn bytes_to_reserve(received: usize, missing: usize) -> usize {
    missing.min(received.max(RESERVE_STEP_BYTES))
}

/// Writes frames, combining small ones into one TLS record and system call.
///
/// The `stall` timeout applies to each chunk of [`WRITE_BATCH_BYTES`], not to a whole frame.
/// Otherwise a large frame could never be delivered over a slow connection.
///
/// # Errors
/// Fails if the stream breaks, the receiver reads too slowly, or a frame exceeds 4 GiB.
pub async fn write_frames<W: AsyncWrite + Unpin, F: AsRef<[u8]>>(
    writer: &mut W,
    frames: &[F],
    scratch: &mut Vec<u8>,
    stall: Duration,
) -> io::Result<()> {
    scratch.clear();
    for frame in frames {
        let frame = frame.as_ref();
        scratch.extend_from_slice(&header_of(frame)?);
        let room = WRITE_BATCH_BYTES.saturating_sub(scratch.len());
        if frame.len() <= room {
            scratch.extend_from_slice(frame);
            continue;
        }
        // Write a large frame without copying it. Send its length together with its first bytes, to
        // avoid a TLS record, a system call and a wake-up for only four bytes.
        let (beginning, rest) = frame.split_at(room);
        in_time(stall, writer.write_all_buf(&mut Buf::chain(&scratch[..], beginning))).await?;
        scratch.clear();
        for piece in rest.chunks(WRITE_BATCH_BYTES) {
            in_time(stall, writer.write_all(piece)).await?;
        }
    }
    in_time(stall, writer.write_all(scratch)).await?;
    in_time(stall, writer.flush()).await
}

/// Writes one frame in pieces, each after its `turn`. The `stall` timeout applies to each piece.
pub(crate) async fn write_paced<W: AsyncWrite + Unpin, T: Future<Output = ()>>(
    writer: &mut W,
    frame: &[u8],
    piece_bytes: usize,
    turn: impl Fn(usize) -> T,
    stall: Duration,
) -> io::Result<()> {
    in_time(stall, writer.write_all(&header_of(frame)?)).await?;
    for piece in frame.chunks(piece_bytes.max(1)) {
        turn(piece.len()).await;
        in_time(stall, writer.write_all(piece)).await?;
        in_time(stall, writer.flush()).await?;
    }
    Ok(())
}

fn header_of(frame: &[u8]) -> io::Result<[u8; HEADER_BYTES]> {
    let too_long = |_| io::Error::new(io::ErrorKind::InvalidInput, "the frame exceeds 4 GiB");
    u32::try_from(frame.len()).map(u32::to_le_bytes).map_err(too_long)
}

/// F-N13: times out a write, because a very slow reader could otherwise hold memory forever.
async fn in_time(stall: Duration, writing: impl Future<Output = io::Result<()>>) -> io::Result<()> {
    let written = tokio::time::timeout(stall, writing).await;
    written.unwrap_or_else(|_| Err(io::Error::new(io::ErrorKind::TimedOut, "the peer reads too slowly")))
}
