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
pub(crate) struct Piece<'a> {
    pub(crate) chunk: u32,
    /// The position of the first byte within the chunk.
    pub(crate) offset: u32,
    pub(crate) bytes: &'a [u8],
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum PieceError {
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
        let chunk = piece.chunk;
        let offset = piece.offset as usize;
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

#[cfg(test)]
mod tests {
    use super::{CHUNKS_MAX, CHUNKS_PER_BLOB_MAX, ChunkAssembler, Piece, PieceError};
    use outvote_types::blob_transfer::BlobRefusal;
    use outvote_types::{BLOB_CHUNK_BYTES, BlobId, Digest, Sequence};

    /// The number of a blob's last chunk, which has three bytes.
    const LAST: u32 = 9;

    fn add(
        assembler: &mut ChunkAssembler,
        (blob, chunk): (usize, u32),
        offset: u32,
        bytes: &[u8],
    ) -> Result<Option<Vec<u8>>, PieceError> {
        let id = BlobId::new(Sequence(blob as u64), 0, Digest::ZERO);
        assembler.add(id, u64::from(LAST) * BLOB_CHUNK_BYTES as u64 + 3, Piece { chunk, offset, bytes })
    }

    #[test]
    fn pieces_must_follow_each_other_and_stay_within_their_chunk() {
        let assembler = &mut ChunkAssembler::default();
        assert_eq!(add(assembler, (0, LAST), 0, b"xy"), Ok(None));
        assert_eq!(add(assembler, (0, LAST), 0, b"a"), Ok(None), "offset 0 starts the chunk again");
        assert_eq!(add(assembler, (0, LAST), 2, b"c"), Err(PieceError::Misplaced));
        for (chunk, offset, bytes) in
            [(LAST, 1, "bcd"), (LAST, 1, ""), (LAST, u32::MAX, "a"), (LAST + 1, 0, "a"), (u32::MAX, 0, "a")]
        {
            assert_eq!(
                add(assembler, (0, chunk), offset, bytes.as_bytes()),
                Err(BlobRefusal::Invalid.into())
            );
        }
        assert_eq!(add(assembler, (0, LAST), 1, b"bc"), Ok(Some(b"abc".to_vec())));
    }

    #[test]
    fn the_least_recently_used_chunk_is_dropped_beyond_each_limit() {
        let of_one_blob: Vec<_> = (0..).take(CHUNKS_PER_BLOB_MAX + 1).map(|chunk| (0, chunk)).collect();
        let of_many_blobs: Vec<_> = (0..=CHUNKS_MAX).map(|blob| (blob, 0)).collect();
        for chunks in [of_one_blob, of_many_blobs] {
            let assembler = &mut ChunkAssembler::default();
            let (extra, admitted) = chunks.split_last().unwrap();
            assert!(admitted.iter().all(|chunk| add(assembler, *chunk, 0, b"a") == Ok(None)));
            assert_eq!(add(assembler, chunks[0], 1, b"b"), Ok(None));
            assert_eq!(add(assembler, *extra, 0, b"a"), Ok(None));
            assert_eq!(add(assembler, chunks[1], 1, b"b"), Err(PieceError::Misplaced));
            assert_eq!(add(assembler, chunks[0], 2, b"c"), Ok(None));
            assert!(chunks[2..].iter().all(|chunk| add(assembler, *chunk, 1, b"b") == Ok(None)));
        }
    }
}
