//! Building and parsing manifests.

use crate::Sample;
use outvote_blobs::{MAX_MANIFEST_BYTES, Manifest, ManifestBuilder, ManifestError};
use outvote_types::{BLOB_CHUNK_BYTES as CHUNK, Digest, MAX_BLOB_BYTES};

fn encoded(size: u64, digests: usize) -> Vec<u8> {
    [size.to_le_bytes().to_vec(), vec![7; 32 * digests]].concat()
}

#[test]
fn a_manifest_is_the_size_followed_by_the_digest_of_each_chunk() {
    for size in [0, 1, CHUNK - 1, CHUNK, CHUNK + 1, 2 * CHUNK] {
        let sample = Sample::new(1, size);
        let mut expected = (size as u64).to_le_bytes().to_vec();
        expected.extend(sample.bytes.chunks(CHUNK).flat_map(|chunk| Digest::of(chunk).0));
        assert_eq!(sample.manifest.as_bytes(), expected);
        assert_eq!(sample.manifest.digest(), Digest::of(&expected));
        assert_eq!(sample.manifest.chunk_count() as usize, size.div_ceil(CHUNK));
        assert_eq!(Manifest::parse_for(sample.id, &expected), Ok(sample.manifest));
    }
}

#[test]
fn the_length_of_the_pieces_does_not_change_the_manifest() {
    let sample = Sample::new(1, 2 * CHUNK + 5);
    for length in [1000, CHUNK - 1, CHUNK, CHUNK + 1] {
        let mut builder = ManifestBuilder::new();
        sample.bytes.chunks(length).for_each(|piece| builder.update(piece).unwrap());
        assert_eq!(builder.finish(), sample.manifest);
    }
}

#[test]
fn the_size_limit_is_exact() {
    assert_eq!(Manifest::parse(&encoded(MAX_BLOB_BYTES, 512)).unwrap().as_bytes().len(), MAX_MANIFEST_BYTES);
    assert_eq!(Manifest::parse(&encoded(MAX_BLOB_BYTES + 1, 513)), Err(ManifestError::TooLarge));
    assert_eq!(Manifest::parse(&encoded(u64::MAX, 0)), Err(ManifestError::TooLarge));

    let mut builder = ManifestBuilder::new();
    builder.update(b"x").unwrap();
    assert_eq!(builder.update(&vec![0; MAX_BLOB_BYTES as usize]), Err(ManifestError::TooLarge));
    assert_eq!(builder.finish(), Manifest::of(b"x").unwrap());
}

#[test]
fn a_manifest_with_missing_or_extra_bytes_is_refused() {
    let trailing_byte = [encoded(1, 1), vec![0]].concat();
    for bytes in [vec![], vec![0; 7], encoded(0, 1), encoded(1, 0), encoded(1, 2), trailing_byte] {
        assert_eq!(Manifest::parse(&bytes), Err(ManifestError::Malformed));
    }
    assert_eq!(Manifest::parse_for(Sample::new(1, 1).id, &encoded(1, 1)), Err(ManifestError::WrongManifest));
}

#[test]
fn a_chunk_needs_the_right_number_digest_and_length() {
    let sample = Sample::new(1, 2 * CHUNK);
    assert_eq!(sample.manifest.verify_chunk(1, sample.chunk(1)), Ok(()));
    assert_eq!(sample.manifest.verify_chunk(0, sample.chunk(1)), Err(ManifestError::WrongChunk { chunk: 0 }));
    for chunk in [2, u32::MAX] {
        assert_eq!(sample.manifest.verify_chunk(chunk, &[]), Err(ManifestError::NoSuchChunk { chunk }));
    }

    // An uploader could otherwise store a whole chunk while being charged for one byte.
    let understated = [&1_u64.to_le_bytes()[..], &Digest::of(sample.chunk(0)).0].concat();
    let refused = Manifest::parse(&understated).unwrap().verify_chunk(0, sample.chunk(0));
    assert_eq!(refused, Err(ManifestError::WrongChunk { chunk: 0 }));
}
