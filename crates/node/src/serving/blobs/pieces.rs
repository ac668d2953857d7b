//! Assembles chunks that a client uploads in several pieces. A browser cannot pace the body of one
//! request, so it keeps its router's queue short by sending small requests.

use outvote_types::blob_transfer::BlobRefusal;
use outvote_types::{BLOB_CHUNK_BYTES, BlobId};
use std::collections::VecDeque;

/// The maximum number of unfinished chunks, of one blob and in total. The least recently used one
/// is dropped, and its client sends it again.
pub(super) const CHUNKS_PER_BLOB_MAX: usize = 4;
pub(super) const CHUNKS_MAX: usize = 64;

/// Consecutive bytes of a chunk.
#[derive(Clone, Copy)]
pub struct Piece<'a> {
    pub(crate) chunk: u32,
    /// The position of the first byte within the chunk.
    pub(crate) offset: u32,
    pub bytes: &'a [u8],
}

#[derive(Debug, PartialEq, Eq)]
pub enum PieceError {
    /// The piece neither starts a chunk nor follows the chunk's previous piece.
    Misplaced,
    Refused(BlobRefusal),
}

impl From<BlobRefusal> for PieceError {
    fn from(refusal: BlobRefusal) -> Self {
        Self::Refused(refusal)
    }
}

/// The unfinished chunks, with the least recently used one first. They are kept only in memory.
#[derive(Default)]
pub(super) struct ChunkAssembler(VecDeque<Unfinished>);

struct Unfinished {
    id: BlobId,
    chunk: u32,
    bytes: Vec<u8>,
}

impl ChunkAssembler {
    /// Adds a piece to a blob of `size` bytes. Returns the unverified chunk if it is now whole.
    pub(super) fn add(
        &mut self,
        id: BlobId,
        size: u64,
        piece: Piece<'_>,
    ) -> Result<Option<Vec<u8>>, PieceError> {
        let (chunk, offset) = (piece.chunk, piece.offset as usize);
        let start = u64::from(chunk) * BLOB_CHUNK_BYTES as u64;
        let length = size.saturating_sub(start).min(BLOB_CHUNK_BYTES as u64) as usize;
        if piece.bytes.is_empty() || piece.bytes.len() > length.saturating_sub(offset) {
            return Err(BlobRefusal::Invalid.into());
        }
        let at = self.0.iter().position(|unfinished| (unfinished.id, unfinished.chunk) == (id, chunk));
        if offset > 0 && at.is_none_or(|at| self.0[at].bytes.len() != offset) {
            return Err(PieceError::Misplaced);
        }
        let earlier = at.and_then(|at| self.0.remove(at));
        let mut bytes = earlier.map_or_else(|| Vec::with_capacity(length), |earlier| earlier.bytes);
        bytes.truncate(offset);
        bytes.extend_from_slice(piece.bytes);
        if bytes.len() == length {
            return Ok(Some(bytes));
        }
        self.make_room_for(id);
        self.0.push_back(Unfinished { id, chunk, bytes });
        Ok(None)
    }

    fn make_room_for(&mut self, id: BlobId) {
        let of_blob: Vec<usize> = (0..self.0.len()).filter(|at| self.0[*at].id == id).collect();
        if of_blob.len() >= CHUNKS_PER_BLOB_MAX {
            self.0.remove(of_blob[0]);
        } else if self.0.len() >= CHUNKS_MAX {
            self.0.pop_front();
        }
    }
}
