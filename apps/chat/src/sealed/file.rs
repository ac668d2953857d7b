//! A file in a sealed room. It has a key of its own, which stands in its message.

use super::primitives::{GCM_TAG_BYTES, decrypt, encrypt, random};
use crate::content::{Attachment, Content};
use crate::operation::MAX_FILE_BYTES;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::encode;

/// Bytes of a file that can be sealed at most.
pub const MAX_SEALED_FILE_BYTES: usize = MAX_FILE_BYTES as usize - GCM_TAG_BYTES;
/// Each key encrypts one file.
const NONCE: [u8; 12] = [0; 12];

/// The key of one file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct FileKey(pub [u8; 32]);

impl FileKey {
    /// A new one, for one file and no other.
    #[must_use]
    pub fn generate() -> Self {
        Self(random())
    }

    /// What is stored in place of a file, longer by up to an eighth; `None` if it is too long.
    #[must_use]
    pub fn seal(&self, file: &[u8]) -> Option<Vec<u8>> {
        if file.len() > MAX_SEALED_FILE_BYTES {
            return None;
        }
        let step = (1 << file.len().max(1).ilog2() >> 3).max(256);
        let mut plain = file.to_vec();
        plain.resize(file.len().next_multiple_of(step).min(MAX_SEALED_FILE_BYTES), 0);
        Some(encrypt(&self.0, NONCE, &[], plain))
    }

    /// The file, of the size that its message says.
    #[must_use]
    pub fn open(&self, stored: &[u8], size: u32) -> Option<Vec<u8>> {
        let (mut file, size) = (decrypt(&self.0, NONCE, &[], stored)?, usize::try_from(size).ok()?);
        (size <= file.len()).then(|| {
            file.truncate(size);
            file
        })
    }

    /// The message of a file, whose digest is that of what is stored. The key is its last field.
    #[must_use]
    pub fn content(&self, file: Attachment) -> Vec<u8> {
        [Content::File(file).encode(), encode(&Some(self))].concat()
    }

    /// The key in a file's message, if it has one.
    #[must_use]
    pub fn read(mut content: &[u8]) -> Option<Self> {
        match Content::deserialize(&mut content) {
            Ok(Content::File(_)) => Option::deserialize(&mut content).ok().flatten(),
            _ => None,
        }
    }
}
