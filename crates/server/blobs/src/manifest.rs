//! A blob's manifest: its size as a little-endian `u64`, followed by the SHA-256 of each chunk.

use outvote_types::{BLOB_CHUNK_BYTES, BlobId, Digest, MAX_BLOB_BYTES};
use std::fmt;
use std::ops::Range;

const SIZE_BYTES: usize = size_of::<u64>();
const DIGEST_BYTES: usize = size_of::<Digest>();
const CHUNK_BYTES: u64 = BLOB_CHUNK_BYTES as u64;

/// The number of chunks in the largest blob.
pub const MAX_BLOB_CHUNKS: u32 = (MAX_BLOB_BYTES / CHUNK_BYTES) as u32;
/// The length of the largest blob's manifest.
pub const MAX_MANIFEST_BYTES: usize = SIZE_BYTES + DIGEST_BYTES * MAX_BLOB_CHUNKS as usize;

/// The reason why a blob, a manifest or a chunk was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ManifestError {
    /// The blob exceeds [`MAX_BLOB_BYTES`].
    #[error("the blob is larger than the limit of {} MiB", MAX_BLOB_BYTES >> 20)]
    TooLarge,
    /// The manifest's length does not fit the size that it states.
    #[error("the manifest must consist of an 8-byte size and one 32-byte digest for each chunk")]
    Malformed,
    /// The manifest belongs to another blob.
    #[error("the manifest does not match the digest in the blob's ID")]
    WrongManifest,
    /// The chunk number is too high.
    #[error("the blob has no chunk {chunk}")]
    NoSuchChunk {
        /// The chunk's number.
        chunk: u32,
    },
    /// The chunk has the wrong length or the wrong content.
    #[error("chunk {chunk} does not match its digest in the manifest")]
    WrongChunk {
        /// The chunk's number.
        chunk: u32,
    },
}

/// The size of a blob and the digest of each of its chunks, which are numbered from 0.
#[derive(Clone, PartialEq, Eq)]
pub struct Manifest {
    size: u64,
    encoded: Vec<u8>,
}

impl Manifest {
    /// Computes the manifest of a blob that is in memory. [`ManifestBuilder`] reads one in pieces.
    ///
    /// # Errors
    /// Fails if the blob is too large.
    pub fn of(blob: &[u8]) -> Result<Self, ManifestError> {
        let mut builder = ManifestBuilder::new();
        builder.update(blob)?;
        Ok(builder.finish())
    }

    /// Decodes a manifest. Use [`Manifest::parse_for`] if the blob's ID is known.
    ///
    /// # Errors
    /// Fails if the size exceeds the limit, or if there is not exactly one digest for each chunk.
    pub fn parse(bytes: &[u8]) -> Result<Self, ManifestError> {
        let (size, digests) = bytes.split_first_chunk().ok_or(ManifestError::Malformed)?;
        let size = u64::from_le_bytes(*size);
        if size > MAX_BLOB_BYTES {
            return Err(ManifestError::TooLarge);
        }
        if digests.len() as u64 != size.div_ceil(CHUNK_BYTES) * DIGEST_BYTES as u64 {
            return Err(ManifestError::Malformed);
        }
        Ok(Self { size, encoded: bytes.to_vec() })
    }

    /// Decodes the manifest of the blob `id`.
    ///
    /// # Errors
    /// Fails like [`Manifest::parse`], or if the manifest belongs to another blob.
    pub fn parse_for(id: BlobId, bytes: &[u8]) -> Result<Self, ManifestError> {
        let manifest = Self::parse(bytes)?;
        if manifest.digest() == id.digest() { Ok(manifest) } else { Err(ManifestError::WrongManifest) }
    }

    /// Returns the encoded manifest.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.encoded
    }

    /// Computes the digest that is part of the blob's ID.
    #[must_use]
    pub fn digest(&self) -> Digest {
        Digest::of(&self.encoded)
    }

    /// Returns the size of the blob in bytes.
    #[must_use]
    pub const fn size(&self) -> u64 {
        self.size
    }

    /// Returns the number of chunks. An empty blob has none.
    #[must_use]
    pub const fn chunk_count(&self) -> u32 {
        self.size.div_ceil(CHUNK_BYTES) as u32
    }

    /// Returns the positions of a chunk's bytes in the blob, or `None` if there is no such chunk.
    #[must_use]
    pub fn chunk_range(&self, chunk: u32) -> Option<Range<u64>> {
        let start = u64::from(chunk) * CHUNK_BYTES;
        (start < self.size).then(|| start..self.size.min(start + CHUNK_BYTES))
    }

    /// Checks that `bytes` are the content of a chunk.
    ///
    /// # Errors
    /// Fails if there is no such chunk, or if the length or the digest is wrong.
    pub fn verify_chunk(&self, chunk: u32, bytes: &[u8]) -> Result<(), ManifestError> {
        let range = self.chunk_range(chunk).ok_or(ManifestError::NoSuchChunk { chunk })?;
        let expected = &self.encoded[SIZE_BYTES + chunk as usize * DIGEST_BYTES..][..DIGEST_BYTES];
        // The uploader chooses the digests, so a matching digest does not imply the right length.
        let is_valid = bytes.len() as u64 == range.end - range.start && Digest::of(bytes).0 == expected;
        if is_valid { Ok(()) } else { Err(ManifestError::WrongChunk { chunk }) }
    }
}

impl fmt::Debug for Manifest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Manifest({} bytes, {:?})", self.size, self.digest())
    }
}

/// Computes a manifest from consecutive pieces of a blob, and buffers at most one chunk.
#[derive(Clone, Debug, Default)]
pub struct ManifestBuilder {
    size: u64,
    digests: Vec<u8>,
    unfinished_chunk: Vec<u8>,
}

impl ManifestBuilder {
    /// Starts with an empty blob.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Appends a piece of any length to the blob.
    ///
    /// # Errors
    /// Fails, and appends nothing, if the blob would become too large.
    pub fn update(&mut self, mut bytes: &[u8]) -> Result<(), ManifestError> {
        if bytes.len() as u64 > MAX_BLOB_BYTES - self.size {
            return Err(ManifestError::TooLarge);
        }
        self.size += bytes.len() as u64;
        while let Some((end, rest)) = bytes.split_at_checked(BLOB_CHUNK_BYTES - self.unfinished_chunk.len()) {
            self.digests.extend(Digest::of_parts(&[&self.unfinished_chunk, end]).0);
            self.unfinished_chunk.clear();
            bytes = rest;
        }
        self.unfinished_chunk.extend_from_slice(bytes);
        Ok(())
    }

    /// Returns the manifest of all the pieces.
    #[must_use]
    pub fn finish(mut self) -> Manifest {
        if !self.unfinished_chunk.is_empty() {
            self.digests.extend(Digest::of(&self.unfinished_chunk).0);
        }
        Manifest { size: self.size, encoded: [&self.size.to_le_bytes()[..], &self.digests].concat() }
    }
}
