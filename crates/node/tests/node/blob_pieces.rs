//! Tests the assembly of chunks from pieces, and the limits on its memory.

#[path = "../../src/serving/blobs/pieces.rs"]
mod pieces;

use outvote_types::blob_transfer::BlobRefusal;
use outvote_types::{BLOB_CHUNK_BYTES, BlobId, Digest, Sequence};
use pieces::{CHUNKS_MAX, CHUNKS_PER_BLOB_MAX, ChunkAssembler, Piece, PieceError};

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
        assert_eq!(add(assembler, (0, chunk), offset, bytes.as_bytes()), Err(BlobRefusal::Invalid.into()));
    }
    assert_eq!(add(assembler, (0, LAST), 1, b"bc"), Ok(Some(b"abc".to_vec())));
}

#[test]
fn the_least_recently_used_chunk_is_dropped_beyond_each_limit() {
    let of_one_blob: Vec<_> = (0..).take(CHUNKS_PER_BLOB_MAX + 1).map(|chunk| (0, chunk)).collect();
    let of_many_blobs: Vec<_> = (0..=CHUNKS_MAX).map(|blob| (blob, 0)).collect();
    for chunks in [of_one_blob, of_many_blobs] {
        let (assembler, (extra, admitted)) = (&mut ChunkAssembler::default(), chunks.split_last().unwrap());
        assert!(admitted.iter().all(|chunk| add(assembler, *chunk, 0, b"a") == Ok(None)));
        assert_eq!(add(assembler, chunks[0], 1, b"b"), Ok(None));
        assert_eq!(add(assembler, *extra, 0, b"a"), Ok(None));
        assert_eq!(add(assembler, chunks[1], 1, b"b"), Err(PieceError::Misplaced));
        assert_eq!(add(assembler, chunks[0], 2, b"c"), Ok(None));
        assert!(chunks[2..].iter().all(|chunk| add(assembler, *chunk, 1, b"b") == Ok(None)));
    }
}
