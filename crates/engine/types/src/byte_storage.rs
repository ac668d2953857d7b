//! The storage of a [`Blob`](crate::Blob), which avoids an allocation for each payload and result.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cmp::Ordering;
use core::hash::{Hash, Hasher};
use core::ops::{Deref, Range};

/// The most bytes that can be stored inline without making the storage larger than a `Vec`.
pub(crate) const INLINE_BYTES_MAX: usize = 15;

/// A buffer that several byte strings share. Unlike `Arc<[u8]>`, it is a single pointer, and it
/// takes over a vector without copying it.
pub(crate) type SharedBuffer = Arc<Vec<u8>>;

/// An immutable byte string. It compares and hashes like a `Vec`, whichever variant holds it.
pub(crate) enum ByteStorage {
    Inline { bytes: [u8; INLINE_BYTES_MAX], length: u8 },
    Owned(Vec<u8>),
    Slice { buffer: SharedBuffer, range: Range<u32> },
}

const _: () = assert!(size_of::<ByteStorage>() <= 24, "every operation and result holds a byte string");

impl ByteStorage {
    /// Copies `short` into inline storage, or returns `None` if it is too long.
    #[inline]
    fn inline(short: &[u8]) -> Option<Self> {
        let mut bytes = [0; INLINE_BYTES_MAX];
        bytes.get_mut(..short.len())?.copy_from_slice(short);
        Some(Self::Inline { bytes, length: u8::try_from(short.len()).ok()? })
    }

    #[inline]
    pub(crate) fn copy_of(bytes: &[u8]) -> Self {
        Self::inline(bytes).unwrap_or_else(|| Self::Owned(bytes.to_vec()))
    }

    #[inline]
    pub(crate) fn from_vec(bytes: Vec<u8>) -> Self {
        Self::inline(&bytes).unwrap_or(Self::Owned(bytes))
    }

    pub(crate) fn into_vec(self) -> Vec<u8> {
        match self {
            Self::Owned(bytes) => bytes,
            other => other.to_vec(),
        }
    }

    #[inline]
    pub(crate) fn shrink_to_fit(&mut self) {
        if let Self::Owned(bytes) = self {
            bytes.shrink_to_fit();
        }
    }
}

impl Deref for ByteStorage {
    type Target = [u8];
    #[inline]
    fn deref(&self) -> &[u8] {
        match self {
            Self::Inline { bytes, length } => &bytes[..usize::from(*length)],
            Self::Owned(bytes) => bytes,
            Self::Slice { buffer, range } => &buffer[range.start as usize..range.end as usize],
        }
    }
}

impl Clone for ByteStorage {
    #[inline]
    fn clone(&self) -> Self {
        match self {
            Self::Inline { bytes, length } => Self::Inline { bytes: *bytes, length: *length },
            // B1: a clone may outlive its request, and is charged only for its own length. If it
            // shared the buffer, a few bytes could keep a megabyte in memory.
            Self::Owned(_) | Self::Slice { .. } => Self::copy_of(self),
        }
    }
}

impl Default for ByteStorage {
    #[inline]
    fn default() -> Self {
        Self::Inline { bytes: [0; INLINE_BYTES_MAX], length: 0 }
    }
}

impl PartialEq for ByteStorage {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl Eq for ByteStorage {}

impl PartialOrd for ByteStorage {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for ByteStorage {
    fn cmp(&self, other: &Self) -> Ordering {
        (**self).cmp(other)
    }
}

impl Hash for ByteStorage {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (**self).hash(state);
    }
}
