//! The identifier and the size limits of blobs, which are large values stored outside the log.

use crate::codec::DecodeError;
use crate::digest::Digest;
use crate::id::Sequence;
use borsh::{BorshDeserialize, BorshSerialize};
use core::fmt;
use core::str::FromStr;

/// The size of every chunk of a blob except the last, which may be shorter.
pub const BLOB_CHUNK_BYTES: usize = 256 * 1024;
/// The maximum size of a blob.
pub const MAX_BLOB_BYTES: u64 = 128 * 1024 * 1024;

/// Identifies a blob by the log position of the operation that reserved it, and by the digest of
/// its manifest. An ID therefore never repeats, and IDs sort from the oldest to the newest.
///
/// The text form consists of 88 lower-case hexadecimal digits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
pub struct BlobId {
    // The numbers are big-endian, so that encoded IDs sort in log order when used as state keys.
    sequence: [u8; 8],
    position: [u8; 4],
    digest: Digest,
}

impl BlobId {
    /// The length of an encoded ID.
    pub const BYTES: usize = 44;
    /// The ID that sorts before all others.
    pub const MIN: Self = Self::new(Sequence(0), 0, Digest::ZERO);

    /// Returns the ID of the blob that operation `position` of block `sequence` reserves.
    #[must_use]
    pub const fn new(sequence: Sequence, position: u32, manifest_digest: Digest) -> Self {
        Self { sequence: sequence.0.to_be_bytes(), position: position.to_be_bytes(), digest: manifest_digest }
    }

    /// Returns the number of the block that reserved the blob.
    #[must_use]
    pub const fn sequence(&self) -> Sequence {
        Sequence(u64::from_be_bytes(self.sequence))
    }

    /// Returns the position of the reserving operation in its block.
    #[must_use]
    pub const fn position(&self) -> u32 {
        u32::from_be_bytes(self.position)
    }

    /// Returns the digest of the blob's manifest.
    #[must_use]
    pub const fn digest(&self) -> Digest {
        self.digest
    }

    /// Returns the statement that a replica approves once it has stored the whole blob durably.
    #[must_use]
    pub fn approval_statement(&self) -> Digest {
        Digest::of_prefixed(b"outvote blob", self)
    }

    /// Encodes the ID. The encodings sort in the same order as the IDs.
    #[must_use]
    pub fn to_bytes(&self) -> [u8; Self::BYTES] {
        let mut bytes = [0; Self::BYTES];
        bytes[..8].copy_from_slice(&self.sequence);
        bytes[8..12].copy_from_slice(&self.position);
        bytes[12..].copy_from_slice(&self.digest.0);
        bytes
    }

    /// Decodes an ID, or returns `None` if `bytes` has the wrong length.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        Self::try_from_slice(bytes).ok()
    }
}

impl fmt::Display for BlobId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}{:08x}{}", self.sequence().0, self.position(), self.digest)
    }
}

impl fmt::Debug for BlobId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "BlobId({}, {}, {:?})", self.sequence().0, self.position(), self.digest)
    }
}

impl FromStr for BlobId {
    type Err = DecodeError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let invalid = || DecodeError {
            expected: "blob ID",
            reason: "a blob ID consists of 88 lower-case hexadecimal digits".into(),
        };
        // IDs name files, so each ID has only one spelling.
        let is_digit = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
        if text.len() != 2 * Self::BYTES || !text.bytes().all(is_digit) {
            return Err(invalid());
        }
        let sequence = u64::from_str_radix(&text[..16], 16).map_err(|_| invalid())?;
        let position = u32::from_str_radix(&text[16..24], 16).map_err(|_| invalid())?;
        let digest = Digest::from_hex(&text[24..]).ok_or_else(invalid)?;
        Ok(Self::new(Sequence(sequence), position, digest))
    }
}
