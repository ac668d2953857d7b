//! Divides a file into a blob's chunks, and encrypts them with the STREAM construction.
//!
//! Each chunk is encrypted separately, so a reader can decrypt any part of a file. A chunk's nonce
//! holds its number and marks the final chunk, so reordered or truncated blobs do not decrypt.

use super::file::{FileKey, padded_length};
use super::primitives::{GCM_TAG_BYTES, decrypt, encrypt};
use outvote_sdk::blobs::BLOB_CHUNK_BYTES;
use std::ops::Range;

/// Maps a plaintext of known length, which is a preview followed by a file, to a blob's chunks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BlobLayout {
    key: Option<FileKey>,
    length: usize,
}

impl BlobLayout {
    /// Creates the layout for a plaintext of `length` bytes. Without a key, the blob is the
    /// plaintext itself. A key must never encrypt two different plaintexts.
    #[must_use]
    pub const fn new(key: Option<FileKey>, length: u32) -> Self {
        Self { key, length: length as usize }
    }

    /// Returns the number of chunks. An encrypted blob has a chunk even if its plaintext is empty.
    #[must_use]
    pub fn chunk_count(&self) -> u32 {
        let count = self.padded().div_ceil(self.bytes_per_chunk()).max(usize::from(self.key.is_some()));
        u32::try_from(count).unwrap_or(u32::MAX)
    }

    /// Returns the blob's size in bytes, including padding and authentication tags.
    #[must_use]
    pub fn stored_size(&self) -> u64 {
        self.padded() as u64 + u64::from(self.chunk_count()) * self.tag_bytes() as u64
    }

    /// Returns the part of the plaintext that a chunk holds. It is empty for a chunk of padding.
    #[must_use]
    pub fn plaintext_range(&self, chunk: u32) -> Range<usize> {
        self.range_within(chunk, self.length)
    }

    /// Turns the bytes of a chunk's [plaintext range](Self::plaintext_range) into the stored chunk.
    /// Returns `None` if the chunk does not exist or `plaintext` has another length.
    #[must_use]
    pub fn encode_chunk(&self, chunk: u32, mut plaintext: Vec<u8>) -> Option<Vec<u8>> {
        if chunk >= self.chunk_count() || plaintext.len() != self.plaintext_range(chunk).len() {
            return None;
        }
        let Some(FileKey(key)) = &self.key else { return Some(plaintext) };
        plaintext.resize(self.range_within(chunk, self.padded()).len(), 0);
        Some(encrypt(key, self.nonce(chunk), &[], plaintext))
    }

    /// Returns the plaintext of a stored chunk without padding, or `None` if the bytes are not this
    /// chunk of this blob.
    #[must_use]
    pub fn decode_chunk(&self, chunk: u32, stored: Vec<u8>) -> Option<Vec<u8>> {
        let expected = self.range_within(chunk, self.padded()).len() + self.tag_bytes();
        if chunk >= self.chunk_count() || stored.len() != expected {
            return None;
        }
        let Some(FileKey(key)) = &self.key else { return Some(stored) };
        let mut plaintext = decrypt(key, self.nonce(chunk), &[], &stored)?;
        plaintext.truncate(self.plaintext_range(chunk).len());
        Some(plaintext)
    }

    const fn tag_bytes(&self) -> usize {
        if self.key.is_some() { GCM_TAG_BYTES } else { 0 }
    }

    const fn bytes_per_chunk(&self) -> usize {
        BLOB_CHUNK_BYTES - self.tag_bytes()
    }

    fn padded(&self) -> usize {
        if self.key.is_some() { padded_length(self.length) } else { self.length }
    }

    fn range_within(&self, chunk: u32, length: usize) -> Range<usize> {
        let start = (chunk as usize).saturating_mul(self.bytes_per_chunk()).min(length);
        start..start.saturating_add(self.bytes_per_chunk()).min(length)
    }

    /// Returns the chunk's number in 11 big-endian bytes, followed by 1 for the final chunk and 0
    /// for the others.
    fn nonce(&self, chunk: u32) -> [u8; 12] {
        let mut nonce = [0; 12];
        nonce[7..11].copy_from_slice(&chunk.to_be_bytes());
        nonce[11] = u8::from(chunk + 1 == self.chunk_count());
        nonce
    }
}
