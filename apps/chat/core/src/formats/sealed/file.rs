//! File encryption in encrypted rooms. Each file has its own key, which is stored in the file's
//! encrypted message.

use super::primitives::{GCM_TAG_BYTES, decrypt, encrypt, random};
use crate::formats::{Attachment, Content, MAX_FILE_BYTES};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::encode;

/// The maximum size in bytes of a file before encryption.
pub const MAX_SEALED_FILE_BYTES: usize = MAX_FILE_BYTES as usize - GCM_TAG_BYTES;
/// A fixed nonce is safe, because each key encrypts only one file.
const NONCE: [u8; 12] = [0; 12];

/// Rounds a file's length up by at most an eighth, or to a multiple of 256 bytes.
pub(crate) fn padded_length(length: usize) -> usize {
    length.next_multiple_of((1 << length.max(1).ilog2() >> 3).max(256))
}

/// The AES-256-GCM key of a single file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct FileKey(pub [u8; 32]);

impl FileKey {
    /// Generates a random key, which must be used for only one file.
    #[must_use]
    pub fn generate() -> Self {
        Self(random())
    }

    /// Pads a file to hide its exact size, by up to an eighth or to a multiple of 256 bytes, and
    /// encrypts it. Returns `None` if the file is too large.
    #[must_use]
    pub fn seal(&self, file: &[u8]) -> Option<Vec<u8>> {
        if file.len() > MAX_SEALED_FILE_BYTES {
            return None;
        }
        let mut plain = file.to_vec();
        plain.resize(padded_length(file.len()).min(MAX_SEALED_FILE_BYTES), 0);
        Some(encrypt(&self.0, NONCE, &[], plain))
    }

    /// Decrypts a file and removes its padding. `size` is the original size, as stated in the
    /// file's message.
    #[must_use]
    pub fn open(&self, stored: &[u8], size: u32) -> Option<Vec<u8>> {
        let mut file = decrypt(&self.0, NONCE, &[], stored)?;
        let size = usize::try_from(size).ok()?;
        (size <= file.len()).then(|| {
            file.truncate(size);
            file
        })
    }

    /// Encodes a file's message with this key as its last field. The digest in `file` must be that
    /// of the ciphertext.
    #[must_use]
    pub fn content(&self, file: Attachment) -> Vec<u8> {
        [Content::File(file).encode(), encode(&Some(self))].concat()
    }

    /// Extracts the file key from a file's message, if it has one.
    #[must_use]
    pub fn read(mut content: &[u8]) -> Option<Self> {
        match Content::deserialize(&mut content) {
            Ok(Content::File(_)) => Option::deserialize(&mut content).ok().flatten(),
            _ => None,
        }
    }
}
