//! Reads and writes frames.

use std::io;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::mpsc;

/// A client's operation.
pub const PUT: u8 = 0;
/// Asks for the leader. The response body is the leader's index as one byte.
pub const WHO_LEADS: u8 = 1;
/// The first of the kinds reserved for messages between members.
pub const OWN: u8 = 16;
/// A successful response.
pub const DONE: u8 = 0;
/// A response that this member could not perform the request.
pub const NOT_DONE: u8 = 1;

/// The maximum size of a frame.
const FRAME_MAX: usize = 64 << 20;
/// The size of the read buffer.
pub(crate) const READ_BYTES: usize = 1 << 18;
/// The approximate number of bytes written at once.
const WRITE_BYTES: usize = 1 << 18;

/// A request or a response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// Matches a response with its request.
    pub id: u64,
    /// The type of the request or response.
    pub kind: u8,
    /// The payload.
    pub body: Vec<u8>,
}

impl Frame {
    fn encode(&self, out: &mut Vec<u8>) {
        let length = u32::try_from(self.body.len() + 9).unwrap_or(u32::MAX);
        out.extend_from_slice(&length.to_le_bytes());
        out.extend_from_slice(&self.id.to_le_bytes());
        out.push(self.kind);
        out.extend_from_slice(&self.body);
    }

    pub(crate) async fn read(from: &mut BufReader<OwnedReadHalf>) -> io::Result<Self> {
        let length = from.read_u32_le().await? as usize;
        if !(9..=FRAME_MAX).contains(&length) {
            return Err(io::Error::new(io::ErrorKind::InvalidData, "a frame of a forbidden length"));
        }
        let id = from.read_u64_le().await?;
        let kind = from.read_u8().await?;
        let mut body = vec![0; length - 9];
        from.read_exact(&mut body).await?;
        Ok(Self { id, kind, body })
    }
}

pub(crate) async fn write(mut half: OwnedWriteHalf, mut frames: mpsc::UnboundedReceiver<Frame>) {
    let mut bytes = Vec::with_capacity(WRITE_BYTES);
    while let Some(frame) = frames.recv().await {
        bytes.clear();
        frame.encode(&mut bytes);
        while bytes.len() < WRITE_BYTES
            && let Ok(frame) = frames.try_recv()
        {
            frame.encode(&mut bytes);
        }
        if half.write_all(&bytes).await.is_err() {
            return;
        }
    }
}
