//! Frames on a stream: four bytes of length, little endian, and so many bytes.

use crate::error::TransportError;
use crate::limits::WRITE_BATCH_BYTES;
use bytes::{Buf, BufMut as _, BytesMut};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

/// Bytes of a length field.
pub(crate) const HEADER_BYTES: usize = 4;
/// How much a lying length may make us reserve ahead of the bytes themselves.
const RESERVE_STEP_BYTES: usize = 64 * 1024;
/// A buffer that grew beyond this is given back when it is empty.
const KEEP_BYTES: usize = 256 * 1024;
/// From so many bytes on, the rest of a frame is read to where the frame stays. Shorter ones are
/// copied there, many from one read.
const LONG_FRAME_BYTES: usize = 16 * 1024;

/// Takes frames out of a stream of bytes, however it was cut.
#[derive(Debug)]
pub struct FrameBuffer {
    bytes: BytesMut,
    /// A long frame of which [`Self::read_frames`] has read a part.
    long: Vec<u8>,
    /// What is missing of it; 0 when there is none.
    missing: usize,
    frame_max: usize,
}

impl FrameBuffer {
    /// For frames of at most so many bytes.
    #[must_use]
    pub fn new(frame_max: usize) -> Self {
        Self { bytes: BytesMut::new(), long: Vec::new(), missing: 0, frame_max }
    }

    /// Appends bytes that came in. For callers that do not use [`Self::read_frames`].
    pub fn extend(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// The next whole frame, or `None` until more bytes come.
    ///
    /// # Errors
    /// When a length is above the bound: the stream can never be understood again.
    pub fn next_frame(&mut self) -> Result<Option<Vec<u8>>, TransportError> {
        let Some((length, rest)) = self.begun()? else { return Ok(None) };
        let Some(frame) = rest.get(..length).map(<[u8]>::to_vec) else { return Ok(None) };
        self.bytes.advance(HEADER_BYTES + length);
        Ok(Some(frame))
    }

    /// The length of the next frame, and the bytes behind it.
    fn begun(&self) -> Result<Option<(usize, &[u8])>, TransportError> {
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

    /// Bytes of a long frame that is not whole yet.
    pub(crate) const fn unfinished_bytes(&self) -> usize {
        self.long.len()
    }

    /// Reads once, then takes out all whole frames. `false` when the stream has ended between two
    /// frames. May be cancelled and called again without losing a byte.
    ///
    /// # Errors
    /// When the stream breaks, ends inside a frame, or holds a length above the bound.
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

    /// Gives the frame of which only a part is here a place of its own, if it is a long one.
    fn begin_long(&mut self) -> Result<(), TransportError> {
        let Some((length, part)) = self.begun()? else { return Ok(()) };
        let missing = length.saturating_sub(part.len());
        if missing == 0 || length < LONG_FRAME_BYTES {
            return Ok(());
        }
        let mut long = Vec::with_capacity(part.len() + room_ahead(part.len(), missing));
        long.extend_from_slice(part);
        (self.long, self.missing) = (long, missing);
        self.bytes.clear();
        Ok(())
    }

    /// Reads once of what is missing of the long frame, and nothing behind it.
    async fn read_long<R: AsyncRead + Unpin>(
        &mut self,
        reader: &mut R,
        frames: &mut Vec<Vec<u8>>,
    ) -> Result<bool, TransportError> {
        if self.long.len() == self.long.capacity() {
            self.long.reserve_exact(room_ahead(self.long.len(), self.missing));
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

    /// The stream has ended, which is an error inside a frame.
    fn ended(&self) -> Result<bool, TransportError> {
        let is_whole = self.bytes.is_empty() && self.missing == 0;
        if is_whole {
            return Ok(false);
        }
        let ended = "the other end closed it inside a frame";
        Err(io::Error::new(io::ErrorKind::UnexpectedEof, ended).into())
    }
}

/// M1: how much room is made for a long frame ahead of its bytes: a lying length gets as much as
/// has come, or one step.
fn room_ahead(came: usize, missing: usize) -> usize {
    missing.min(came.max(RESERVE_STEP_BYTES))
}

/// Writes frames so that many small ones share one record and one system call. The other end takes
/// [`WRITE_BATCH_BYTES`] within `stall`, and a long frame piece by piece: behind a slow link it
/// would otherwise break off each time that it is sent.
///
/// # Errors
/// When the stream breaks, the other end reads too slowly, or a frame is longer than a length field
/// can say.
pub async fn write_frames<W: AsyncWrite + Unpin, F: AsRef<[u8]>>(
    writer: &mut W,
    frames: &[F],
    scratch: &mut Vec<u8>,
    stall: Duration,
) -> io::Result<()> {
    scratch.clear();
    for frame in frames {
        let frame = frame.as_ref();
        let length = u32::try_from(frame.len())
            .map_err(|_| io::Error::new(io::ErrorKind::InvalidInput, "a frame above 4 GiB"))?;
        scratch.extend_from_slice(&length.to_le_bytes());
        let room = WRITE_BATCH_BYTES.saturating_sub(scratch.len());
        if frame.len() <= room {
            scratch.extend_from_slice(frame);
            continue;
        }
        // A long frame is not copied first. Its length goes along with its beginning: alone it
        // would be a record and a system call, and would wake the other end for four bytes.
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

/// F-N13: a peer that reads a byte a second holds memory for ever; it is dropped.
async fn in_time(stall: Duration, writing: impl Future<Output = io::Result<()>>) -> io::Result<()> {
    let written = tokio::time::timeout(stall, writing).await;
    written.unwrap_or_else(|_| Err(io::Error::new(io::ErrorKind::TimedOut, "the other end reads too slowly")))
}
